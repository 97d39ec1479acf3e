"""Passes Ballast's requests to a client library. They arrive as lines of JSON on standard input,
and the library reaches the servers over ordinary sockets."""
import json
import os
import sys
import threading


class NotSent(Exception):
    """The request has certainly had no effect, for example because no server could be reached."""


def serve(name, read, write, errors):
    """Serves each request in a thread of its own, until the node stops.

    `read(key)` returns an integer, which is 0 for a missing key, and `write(key, value)` stores
    one. `errors` is a tuple of the exceptions after which the outcome of a request is unknown.
    Neither function may repeat a write, because the server might then apply it twice."""
    def answer(request):
        try:
            if request["operation"] == "read":
                result = {"value": read(request["key"])}
            else:
                write(request["key"], request["value"])
                result = {"value": 0}
        except (NotSent, *errors) as error:
            print(repr(error), file=sys.stderr)
            result = {"outcome": "failed" if isinstance(error, NotSent) else "unknown"}
        say(do="reply", request=request["request"], **result)

    for event in map(json.loads, sys.stdin):
        if event["event"] == "hello":
            say(protocol=1, name=name, operations=["read", "write"])
        elif event["event"] == "request":
            threading.Thread(target=answer, args=[event]).start()


def say(**members):
    """Writes a line with a single call, so that the lines of two threads cannot mix."""
    os.write(1, (json.dumps(members) + "\n").encode())
