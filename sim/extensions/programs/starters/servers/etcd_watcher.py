"""Follows all keys of etcd as a cache would, and compacts the revisions that it has seen.

    etcd_watcher.py KEPT_REVISIONS MEMBER...

Each watch is short, and the next one goes on at another member, because a watch that must catch up
takes other paths than one that is up to date. Each revision of this workload has one event.
The watcher saves its position before it reports an event, so a crash repeats none."""
import json
import random
import socket
import sys
import time

import reader_position

KEPT_REVISIONS, MEMBERS = int(sys.argv[1]), sys.argv[2:]
ALL_KEYS = {"key": "AA==", "range_end": "AA=="}
wanted = reader_position.load({"revision": 2})["revision"]  # An empty store has the revision 1.


def post(path, body, seconds):
    """Yields the messages of a member's answer. Raises TimeoutError once the time is over."""
    end, text = time.monotonic() + seconds, json.dumps(body)
    with socket.create_connection((random.choice(MEMBERS), 2379), timeout=seconds) as member:
        member.sendall(f"POST /v3/{path} HTTP/1.0\r\nContent-Length: {len(text)}\r\n\r\n{text}"
                       .encode())
        for line in member.makefile():
            if line.startswith("{"):
                yield json.loads(line)
            if time.monotonic() > end:
                raise TimeoutError


def watch():
    global wanted
    request = {"create_request": {**ALL_KEYS, "start_revision": wanted}}
    try:
        for message in post("watch", request, random.uniform(0.2, 1)):
            result = message.get("result", {})
            if int(result.get("compact_revision", 0)) > wanted:
                print(f"missed revision {wanted}, which nobody has compacted")
            if events := result.get("events", []):
                reader_position.save({"revision": int(events[-1]["kv"]["mod_revision"]) + 1})
            for event in events:
                revision = int(event["kv"]["mod_revision"])
                if revision > wanted:
                    print(f"missed revision {wanted}; the watch went on with {revision}")
                print(f"saw revision {revision}")
                wanted = revision + 1
    except (TimeoutError, socket.timeout):
        pass


def compact():
    """etcd refuses a revision that it does not have yet, or has compacted already."""
    if wanted > KEPT_REVISIONS:
        list(post("kv/compaction", {"revision": wanted - KEPT_REVISIONS}, 1))


last_error = None
while True:
    try:
        before = wanted
        watch()
        if last_error and wanted > before:
            print(f"resumed after {last_error!r}")
            last_error = None
        time.sleep(random.uniform(0, 0.5))
        compact()
    except (OSError, ValueError) as error:  # A broken connection may end in the middle of a line.
        last_error = error
        time.sleep(0.2)
