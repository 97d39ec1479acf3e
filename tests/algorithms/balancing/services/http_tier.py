"""A small HTTP service with a thread pool, which may call another. It reads options.json."""
import contextlib
import json
import math
import queue
import socket
import threading
import time

with open("options.json", encoding="utf-8") as file:
    OPTIONS = json.load(file)
STARTED = time.monotonic()


def work():
    """A slowdown also hits a request that has begun, and so does its end."""
    begin, end, factor = OPTIONS["slowdown"]
    left = OPTIONS["service"]
    for until, slowness in ((begin, 1), (end, factor), (math.inf, 1)):
        pause = min(left * slowness, STARTED + until - time.monotonic())
        if pause > 0:
            time.sleep(pause)
            left -= pause / slowness


def read_head(connection):
    head = b""
    while not head.endswith(b"\r\n\r\n") and (more := connection.recv(4096)):
        head += more
    return head


def call(to, retries, per_try_timeout, backoff):
    for retry in range(retries + 1):
        if retry:
            time.sleep(backoff * 2 ** (retry - 1))
        try:
            with socket.create_connection((to, 80), per_try_timeout) as connection:
                connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
                if b" 200 " in read_head(connection):
                    return True
        except OSError:
            continue
    return False


def serve(connection):
    with connection:
        read_head(connection)
        work()
        is_ok = "call" not in OPTIONS or call(**OPTIONS["call"])
        connection.sendall(b"HTTP/1.1 %s\r\ncontent-length: 0\r\nconnection: close\r\n\r\n"
                           % (b"200 OK" if is_ok else b"503 Service Unavailable"))


def worker():
    while True:
        with contextlib.suppress(OSError):  # The caller may have hung up.
            serve(accepted.get())


accepted = queue.Queue()
for _ in range(OPTIONS["workers"]):
    threading.Thread(target=worker).start()
listener = socket.create_server(("", 80))
while True:
    accepted.put(listener.accept()[0])
