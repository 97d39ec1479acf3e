"""A counter in protocol 1, with a thread for each request: counter.py locked|racy|deadlocked."""
import json
import os
import sys
import threading

lock = threading.Lock()
total = 0


def say(**members):
    os.write(1, f"{json.dumps(members)}\n".encode())


def add(request):
    global total
    before = total
    os.write(2, b"adding\n")
    total = before + request["value"]
    say(do="reply", request=request["request"], value=before + request["value"])


def locked(request):
    with lock:
        add(request)


def deadlocked(request):
    lock.acquire()
    add(request)


for event in map(json.loads, sys.stdin):
    if event["event"] == "hello":
        say(protocol=1, name="counter", operations=["add"], max_timeout="100ms")
    elif event["event"] == "request":
        serve = {"locked": locked, "racy": add, "deadlocked": deadlocked}[sys.argv[1]]
        threading.Thread(target=serve, args=(event,)).start()
