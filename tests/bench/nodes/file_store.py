"""Registers on one server: a write-ahead log in segments, and a thread that writes checkpoints.

The checkpoint names the first segment that it does not cover.
"""
import json
import os
import sys
import threading
import zlib


def say(**members):
    os.write(1, json.dumps(members).encode() + b"\n")


def segment_name(number):
    return f"wal/{number}"


class Store:
    def __init__(self, options):
        self.every = options.get("checkpoint_every", 50)
        self.values, self.sessions, self.segment, self.records = {}, {}, 0, 0
        self.lock, self.is_due = threading.Lock(), threading.Event()
        self.recover()
        threading.Thread(target=self.write_checkpoints, daemon=True).start()

    def recover(self):
        for folder in "wal", "data":
            os.makedirs(folder, exist_ok=True)
        name = self.checkpoint_name()
        if os.path.exists(name):
            with open(name, encoding="ascii") as file:
                self.segment, self.values, self.sessions = json.load(file)
        for number in self.segments_to_replay():
            if number >= self.segment:
                self.segment = number
                self.replay(segment_name(number))
        self.open_segment()
        self.sync_recovered()

    def checkpoint_name(self):
        """A checkpoint that was not renamed yet may be incomplete."""
        return "data/checkpoint"

    def segments_to_replay(self):
        """A crash during a checkpoint leaves more than one segment that is not covered."""
        return self.segments()

    def segments(self):
        return sorted(map(int, os.listdir("wal")))

    def replay(self, name):
        with open(name, "rb") as file:
            size = 0
            for line in file:
                if line[:8] != b"%08x" % zlib.crc32(line[8:]) or not line.endswith(b"\n"):
                    self.cut_torn_tail(name, size)
                    return
                self.apply(*json.loads(line[8:]))
                size += len(line)

    def cut_torn_tail(self, name, size):
        """The next recovery would stop here, and miss all later records."""
        os.truncate(name, size)

    def sync_recovered(self):
        """After a kill, the files may hold data that is not durable yet."""
        os.sync()

    def open_segment(self):
        self.log = os.open(segment_name(self.segment), os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        self.sync("wal")

    def sync(self, name):
        descriptor = os.open(name, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)

    def apply(self, session, sequence, key, value):
        self.values[key], self.sessions[session] = value, sequence
        self.records += 1

    def on_request(self, event):
        client, session, sequence = event["request"]
        session, key = f"{client}.{session}", str(event["key"])
        with self.lock:
            if event["operation"] == "read":
                return self.values.get(key, 0)
            if sequence > self.sessions.get(session, 0):
                self.write([session, sequence, key, event["value"]])
            if self.records >= self.every:
                self.is_due.set()
            return 0

    def write(self, record):
        line = json.dumps(record).encode() + b"\n"
        os.write(self.log, b"%08x" % zlib.crc32(line) + line)
        os.fsync(self.log)
        self.apply(*record)

    def write_checkpoints(self):
        while self.is_due.wait():
            self.checkpoint()

    def checkpoint(self):
        """The copy and the change of segments are one step. The old segments go last."""
        with self.lock:
            content = self.content()
            self.next_segment()
        self.publish(content)
        self.remove_old_segments()

    def content(self):
        return json.dumps([self.segment + 1, self.values, self.sessions])

    def next_segment(self):
        self.is_due.clear()
        self.segment, self.records = self.segment + 1, 0
        os.close(self.log)
        self.open_segment()

    def publish(self, content):
        with open("data/new", "w", encoding="ascii") as file:
            file.write(content)
        self.sync("data/new")
        os.rename("data/new", "data/checkpoint")
        self.sync("data")

    def remove_old_segments(self):
        for number in self.segments():
            if number < self.segment:
                os.remove(segment_name(number))


# The mistakes.

class RenameNotSynced(Store):
    def sync(self, name):
        if name != "data":
            super().sync(name)


class RenamesBeforeSync(Store):
    def sync(self, name):
        if name != "data/new":
            super().sync(name)
        if name == "data":
            super().sync("data/checkpoint")


class KeepsTornTail(Store):
    def cut_torn_tail(self, name, size):
        pass


class RefusesTornTail(Store):
    def cut_torn_tail(self, name, size):
        raise ValueError("bad checksum")


class RemovesLogFirst(Store):
    def publish(self, content):
        self.remove_old_segments()
        super().publish(content)


class DropsWritesDuringCheckpoint(Store):
    def checkpoint(self):
        with self.lock:
            content = self.content()
        self.publish(content)
        with self.lock:
            self.next_segment()
        self.remove_old_segments()


# The mistakes that were held out.

class ReplaysOnlyLastSegment(Store):
    def segments_to_replay(self):
        return self.segments()[-1:]


class LoadsUnfinishedCheckpoint(Store):
    def checkpoint_name(self):
        return "data/" + max(os.listdir("data"), default="checkpoint")


class RecoveryNotSynced(Store):
    def sync_recovered(self):
        self.sync(".")  # only the names of the two folders


def main():
    for event in map(json.loads, sys.stdin):
        if event["event"] == "hello":
            say(protocol=1, name="file_store", operations=["read", "write"], max_timeout="200ms",
                vary={"checkpoint_every": {"min": 1, "max": 100}})
        elif event["event"] == "boot":
            bug = event["options"].get("bug", "none")
            kind = Store if bug == "none" else globals()[bug.title().replace("_", "")]
            store = kind(event["options"])
        elif event["event"] == "request":
            say(do="reply", request=event["request"], value=store.on_request(event))


main()
