"""A client of NATS JetStream. The value of a key is the last message of its subject. Any client
library can take the place of ask()."""
import base64
import json
import os
import random
import socket
import sys
import threading

import ballast_client

SERVERS = sys.argv[1:]
NO_MESSAGE, NO_STREAM = 10037, 10059
has_stream = threading.Event()


def ask(subject, body):
    inbox, text = f"inbox.{os.urandom(8).hex()}", json.dumps(body)
    with socket.create_connection((random.choice(SERVERS), 4222), timeout=1) as server:
        server.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {inbox} 1\r\n'
                       f"PUB {subject} {inbox} {len(text)}\r\n{text}\r\n".encode())
        return next(json.loads(line) for line in server.makefile() if line.startswith("{"))


def ask_stream(subject, body):
    if not has_stream.is_set():
        stream = {"name": "s", "subjects": ["k.*"], "num_replicas": len(SERVERS)}
        if "config" in ask("$JS.API.STREAM.CREATE.s", stream):
            has_stream.set()
    reply = ask(subject, body)
    code = reply.get("error", {}).get("err_code")
    if code == NO_STREAM:
        has_stream.clear()
    if "error" in reply and code != NO_MESSAGE:
        raise OSError(reply["error"])
    return reply


def read(key):
    reply = ask_stream("$JS.API.STREAM.MSG.GET.s", {"last_by_subj": f"k.{key}"})
    return int(base64.b64decode(reply["message"]["data"])) if "message" in reply else 0


def write(key, value):
    ask_stream(f"k.{key}", value)


ballast_client.serve("nats client", read, write, (OSError, StopIteration, ValueError))
