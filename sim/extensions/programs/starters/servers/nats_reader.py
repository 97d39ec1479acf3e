"""Appends numbered records to a log in JetStream, reads them back, and purges what it has read.

    nats_reader.py MAX_BYTES SERVER...

Each consumer lives only for a few records, and the next one begins where it has ended. A record
whose append got no answer may be missing, but no other. The reader saves its position before it
reports a record, so a crash repeats none."""
import itertools
import random
import sys
import time

import nats_api
import reader_position

MAX_BYTES, SERVERS = int(sys.argv[1]), sys.argv[2:]
# In version 2.15.1, a value that max_msgs_per_subject has removed can return after a purge and a
# kill. Remove that limit to look past this bug, to a rarer one of the same kind.
STREAMS = {"keys": {"subjects": ["k.*"], "max_msgs_per_subject": 2}, "log": {"subjects": ["log"]}}
saved = reader_position.load({"position": 1, "starts": 0})
numbers = itertools.count(saved["starts"] * 1_000_000 + 1)
saved["starts"] += 1
reader_position.save(saved)
unread = {}  # This maps the position of each acknowledged record in the stream to its number.
position = saved["position"]  # The next consumer begins here.


def create_streams():
    """A stream that exists stays as it is. One that a server has lost comes back empty, which the
    clients then notice."""
    for name, config in STREAMS.items():
        nats_api.ask(SERVERS, f"$JS.API.STREAM.CREATE.{name}",
                     {"name": name, "num_replicas": len(SERVERS), "max_bytes": MAX_BYTES,
                      "discard": "new", **config})


def append():
    number = next(numbers)
    place = nats_api.ask(SERVERS, "log", b"%d " % number + bytes(random.randrange(4000)))["seq"]
    if place < position or place in unread:
        print(f"missed record {number}, which got the position {place} of an earlier one")
    unread[place] = number


def read():
    global position
    with nats_api.Connection(SERVERS) as connection:
        nats_api.ask(SERVERS, "$JS.API.CONSUMER.CREATE.log", {"stream_name": "log", "config": {
            "deliver_subject": connection.inbox, "ack_policy": "none",
            "deliver_policy": "by_start_sequence", "opt_start_seq": position}})
        for expected in itertools.count(1):
            if not unread:
                return
            words, body = connection.receive()
            # The subject for an acknowledgement is $JS.ACK.stream.consumer.tries.position.delivery.
            place, delivery = map(int, words[3].split(".")[5:7])
            # A broken route may drop a delivery, and a replica that lags may begin too early.
            if len(SERVERS) > 1 and (delivery != expected or (delivery == 1 and place < position)):
                raise ConnectionError("the consumer must be made anew")
            first, number = min(unread), int(body.split()[0])
            if first < place or (first == place and unread.pop(place) != number):
                print(f"missed record at position {first}, and got {number} at {place}")
            position = saved["position"] = place + 1
            reader_position.save(saved)
            print(f"read record {number}")


has_streams = False
while True:
    try:
        if not has_streams:
            create_streams()
            print("the streams exist")
            has_streams = True
        for _ in range(random.randint(1, 4)):
            time.sleep(random.uniform(0, 0.5))
            append()
        read()
        nats_api.ask(SERVERS, "$JS.API.STREAM.PURGE.log", {"seq": position})
    except OSError as error:
        print(repr(error))
        has_streams = False
        time.sleep(0.5)
