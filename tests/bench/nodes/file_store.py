"""Registers on one server: a write-ahead log in segments, and a thread that writes checkpoints.

The checkpoint names the first segment that it does not cover. The log rolls to a new segment at a
checkpoint, and when the active segment is full. Between checkpoints, the thread compacts the sealed
segments one by one.
"""
import collections
import json
import os
import sys
import threading
import zlib

# A record whose value is None is a tombstone. The result is the reply, which a retry gets too.
Record = collections.namedtuple("Record", "session sequence key value result")


def say(**members):
    os.write(1, json.dumps(members).encode() + b"\n")


def segment_name(number):
    return f"wal/{number}"


def encode(record):
    line = json.dumps(record).encode() + b"\n"
    return b"%08x" % zlib.crc32(line) + line


class Store:
    def __init__(self, options):
        self.every = options.get("checkpoint_every", 50)
        self.segment_records = options.get("segment_records", 10)
        self.values, self.sessions, self.compacted = {}, {}, set()
        self.first_segment, self.segment = 0, 0
        self.since_checkpoint, self.since_roll = 0, 0
        self.lock, self.is_due = threading.Lock(), threading.Event()
        self.recover()
        threading.Thread(target=self.maintain, daemon=True).start()

    def recover(self):
        for folder in "wal", "data":
            os.makedirs(folder, exist_ok=True)
        name = self.checkpoint_name()
        if os.path.exists(name):
            with open(name, encoding="ascii") as file:
                self.first_segment, self.values, self.sessions = json.load(file)
        self.segment = self.first_segment
        for number in self.segments_to_replay():
            if number >= self.first_segment:
                self.segment, self.since_roll = number, 0
                for record in self.read(segment_name(number)):
                    self.apply(record)
        self.open_segment()
        self.sync_recovered()

    def checkpoint_name(self):
        """A checkpoint that was not renamed yet may be incomplete."""
        return "data/checkpoint"

    def segments_to_replay(self):
        """A crash during a checkpoint leaves more than one segment that is not covered."""
        return self.segments()

    def segments(self):
        return sorted(int(name) for name in os.listdir("wal") if name.isdigit())

    def read(self, name):
        with open(name, "rb") as file:
            size = 0
            for line in file:
                if line[:8] != b"%08x" % zlib.crc32(line[8:]) or not line.endswith(b"\n"):
                    self.cut_torn_tail(name, size)
                    return
                yield Record(*json.loads(line[8:]))
                size += len(line)

    def cut_torn_tail(self, name, size):
        """The next recovery would stop here, and miss all later records."""
        os.truncate(name, size)

    def sync_recovered(self):
        """After a kill, the files may hold data that is not durable yet."""
        os.sync()

    def open_segment(self):
        self.log = os.open(segment_name(self.segment), os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        self.sync_segment_name()

    def sync_segment_name(self):
        """A sync of the segment makes its records durable, but not its name."""
        self.sync("wal")

    def sync(self, name):
        descriptor = os.open(name, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)

    def apply(self, record):
        if record.value is None:
            self.values.pop(record.key, None)
        else:
            self.values[record.key] = record.value
        self.sessions[record.session] = record.sequence, record.result
        self.since_checkpoint += 1
        self.since_roll += 1

    def on_request(self, event):
        client, session, sequence = event["request"]
        session, key = f"{client}.{session}", str(event["key"])
        with self.lock:
            if event["operation"] == "read":
                return self.values.get(key, 0)
            if sequence > self.sessions.get(session, [0])[0]:
                if event["operation"] == "delete":
                    self.write(Record(session, sequence, key, None, int(key in self.values)))
                else:
                    self.write(Record(session, sequence, key, event["value"], 0))
            return self.sessions[session][1]

    def write(self, record):
        os.write(self.log, encode(record))
        os.fsync(self.log)
        self.apply(record)
        if self.since_checkpoint >= self.every:
            self.is_due.set()
        elif self.since_roll >= self.segment_records:
            self.roll()
            self.is_due.set()

    def roll(self):
        self.segment, self.since_roll = self.segment + 1, 0
        os.close(self.log)
        self.open_segment()

    def maintain(self):
        while self.is_due.wait():
            self.is_due.clear()
            if self.since_checkpoint >= self.every:
                self.checkpoint()
            else:
                self.compact_segments()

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
        self.roll()
        self.first_segment, self.since_checkpoint = self.segment, 0

    def publish(self, content):
        with open("data/new", "w", encoding="ascii") as file:
            file.write(content)
        self.sync("data/new")
        os.rename("data/new", "data/checkpoint")
        self.sync("data")

    def remove_old_segments(self):
        for number in self.segments():
            if number < self.first_segment:
                os.remove(segment_name(number))

    def compact_segments(self):
        active = self.segment
        # The host switches threads at a write, but not at the listing of a folder.
        os.write(2, b"compacting up to segment %d\n" % active)
        for number in self.sealed_segments(active):
            if number not in self.compacted:
                self.compact(segment_name(number))
                self.compacted.add(number)

    def sealed_segments(self, active):
        """The log may have rolled since this thread noted the active segment."""
        return [number for number in self.segments() if number < active]

    def compact(self, name):
        records = list(self.read(name))
        needed = self.last_of_keys(records) | self.last_of_sessions(records)
        if len(needed) < len(records):
            with self.open_output("wal/compacted") as file:
                file.writelines(encode(record) for record in records if record in needed)
            self.sync("wal/compacted")
            os.rename("wal/compacted", name)
            self.sync("wal")

    def last_of_keys(self, records):
        """Tombstones stay, because an older segment or the checkpoint may hold their keys."""
        return set({record.key: record for record in records}.values())

    def last_of_sessions(self, records):
        """The recovery needs these records to recognize a retry, even if they are overwritten."""
        return set({record.session: record for record in records}.values())

    def open_output(self, name):
        """A compaction that crashed may have left this file behind."""
        return open(name, "wb")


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


# The mistakes that show only after a roll or a compaction.

class RollNotSynced(Store):
    def sync_segment_name(self):
        pass  # sync_recovered() still covers the segment that the recovery opens


class SortsSegmentsAsText(Store):
    def segments(self):
        return sorted(super().segments(), key=str)


class CompactionDropsTombstones(Store):
    def last_of_keys(self, records):
        return {record for record in super().last_of_keys(records) if record.value is not None}


class CompactionForgetsSessions(Store):
    def last_of_sessions(self, records):
        return set()


class ReusesUnfinishedCompaction(Store):
    def open_output(self, name):
        return open(name, "ab")


class CompactsActiveSegment(Store):
    def sealed_segments(self, active):
        return [number for number in self.segments() if number != active]


def main():
    for event in map(json.loads, sys.stdin):
        if event["event"] == "hello":
            say(protocol=1, name="file_store", operations=["read", "write", "delete"],
                max_timeout="200ms",
                vary={"checkpoint_every": {"min": 1, "max": 100},
                      "segment_records": {"min": 2, "max": 20}})
        elif event["event"] == "boot":
            bug = event["options"].get("bug", "none")
            kind = Store if bug == "none" else globals()[bug.title().replace("_", "")]
            store = kind(event["options"])
        elif event["event"] == "request":
            say(do="reply", request=event["request"], value=store.on_request(event))


main()
