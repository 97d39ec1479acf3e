"""A client of NATS JetStream. Ballast's requests arrive on standard input, and the servers are
reached over ordinary sockets, so any client library can take the place of ask()."""
import base64
import json
import os
import random
import socket
import sys
import threading

SERVERS = sys.argv[1:]
NO_MESSAGE, NO_STREAM = 10037, 10059
has_stream = threading.Event()


def ask(subject, body):
    inbox, text = f"inbox.{os.urandom(8).hex()}", json.dumps(body)
    with socket.create_connection((random.choice(SERVERS), 4222), timeout=1) as server:
        server.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {inbox} 1\r\n'
                       f"PUB {subject} {inbox} {len(text)}\r\n{text}\r\n".encode())
        return next(json.loads(line) for line in server.makefile() if line.startswith("{"))


def execute(request):
    """Returns the result. The value of a key is the last message of its subject."""
    if not has_stream.is_set():
        stream = {"name": "s", "subjects": ["k.*"], "num_replicas": len(SERVERS)}
        if "config" in ask("$JS.API.STREAM.CREATE.s", stream):
            has_stream.set()
    subject = f"k.{request['key']}"
    if request["operation"] == "write":
        reply = ask(subject, request["value"])
    else:
        reply = ask("$JS.API.STREAM.MSG.GET.s", {"last_by_subj": subject})
    code = reply.get("error", {}).get("err_code")
    if code == NO_STREAM:
        has_stream.clear()
    if "error" in reply and code != NO_MESSAGE:
        raise OSError(reply["error"])
    return int(base64.b64decode(reply["message"]["data"])) if "message" in reply else 0


def say(**members):
    os.write(1, (json.dumps(members) + "\n").encode())


def serve(request):
    try:
        say(do="reply", request=request["request"], value=execute(request))
    except (OSError, StopIteration, ValueError) as error:
        print(repr(error), file=sys.stderr)
        say(do="reply", request=request["request"], outcome="unknown")


for event in map(json.loads, sys.stdin):
    if event["event"] == "hello":
        say(protocol=1, name="nats client", operations=["read", "write"])
    elif event["event"] == "request":
        threading.Thread(target=serve, args=[event]).start()
