"""Six small applications, each with one planted bug: planted.py ROLE TWIN [PEER]."""
import os
import socket
import sys
import time

role, twin, *peers = sys.argv[1:]
IS_BROKEN = twin == "broken"


def lines_of(name):
    if not os.path.exists(name):
        return []
    with open(name) as file:
        return [line.split() for line in file if line.endswith("\n") and "\0" not in line]


def rewrite(name, lines):
    with open("draft", "w") as file:
        file.writelines(" ".join(each) + "\n" for each in lines)
        file.flush()
        os.fsync(file.fileno())
    os.rename("draft", name)
    os.sync()


def append(name, *words):
    rewrite(name, [*lines_of(name), [str(each) for each in words]])


def ask(path):
    """Returns the body of the peer's answer, or None if the outcome is unknown."""
    try:
        with socket.create_connection((peers[0], 80), timeout=0.3) as peer:
            peer.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
            answer = peer.makefile().read()
    except OSError as error:
        print("WARNING", path, error)
        return None
    return answer.partition("\n\n")[2] if answer.endswith(".") else None


def path_from(peer):
    """A request may arrive in pieces, or end early."""
    request = b""
    while b"\r\n\r\n" not in request:
        if not (piece := peer.recv(999)):
            raise ConnectionError
        request += piece
    return request.decode().split()[1]


def serve(handle, when_idle=lambda: None):
    own = socket.create_server(("", 80))
    own.settimeout(0.25)
    while True:
        try:
            with own.accept()[0] as peer:
                peer.settimeout(0.1)
                body = handle(*path_from(peer).split("/")[1:])
                peer.sendall(f"HTTP/1.0 200 OK\r\n\r\n{body}.".encode())
        except (OSError, IndexError):
            pass
        when_idle()


def accept_job():
    job = len(lines_of("jobs")) + 1
    append("jobs", job)
    print("accepted", job)
    return job


def undone():
    return [job for job in lines_of("jobs") if job not in lines_of("done")]


def queue():
    def handle(verb, job=None):
        if verb == "done":
            append("done", job)
        return accept_job() if verb == "submit" else (undone() or [[""]])[0][0]
    serve(handle)


def mailer():
    """The bug: it remembers a mail only after it has sent it."""
    print("polling")
    while True:
        job = (ask("/next") or "").rstrip(".")
        if job and [job] not in lines_of("sent"):
            if not IS_BROKEN:
                append("sent", job)
            print("mailed", job)
            time.sleep(0.05)
            append("sent", job)
        ask(f"/done/{job}") if job else time.sleep(0.25)


def sink():
    serve(lambda job: print("delivered", job))


def relay():
    """The bug: it gives a job up when one attempt fails."""
    def forward():
        for job, in undone()[:1]:
            if ask(f"/{job}") or IS_BROKEN:
                append("done", job)
    serve(lambda verb: accept_job(), forward)


def spooler():
    """The bug: a job that waits for its retry is only in memory."""
    retries = []

    def forward():
        for job, in undone()[:1]:
            if IS_BROKEN and not ask(f"/{job}"):
                retries.append(job)
            if IS_BROKEN or ask(f"/{job}"):
                append("done", job)
        if retries and ask(f"/{retries[0]}"):
            retries.pop(0)
    serve(lambda verb: accept_job(), forward)


def store(values, save):
    def handle(key, value=None):
        if value:
            values[key] = value
            save(key, value)
        return values.get(key, "0")
    return handle


def ledger():
    """The bug: it acknowledges a write that it syncs only when it is next idle."""
    values, unsaved = dict(lines_of("log")), []

    def save(*write):
        unsaved.append((time.monotonic(), write)) if IS_BROKEN else append("log", *write)

    def flush():
        while unsaved and time.monotonic() > unsaved[0][0] + 0.1:
            append("log", *unsaved.pop(0)[1])
    serve(store(values, save), flush)


def compactor():
    """The bug: a recovery empties the log a second before it writes the snapshot."""
    values = dict(lines_of("snapshot") + lines_of("log"))
    due = [time.monotonic() + IS_BROKEN]

    def snapshot():
        if due and time.monotonic() >= due[0]:
            due.pop()
            rewrite("snapshot", values.items())
    snapshot()
    rewrite("log", [])
    serve(store(values, lambda *write: append("log", *write)), snapshot)


def bank():
    """The bug: a transfer changes its two accounts one after the other."""
    def handle(verb):
        left, right = map(int, (lines_of("accounts") or [[0, 0]])[0])
        if verb == "transfer":
            if IS_BROKEN:
                rewrite("accounts", [[str(left - 1), str(right)]])
            time.sleep(0.1)
            rewrite("accounts", [[str(left - 1), str(right + 1)]])
        return left + right
    serve(handle)


def driver():
    ask("/transfer")


def auditor():
    total = next(filter(None, (ask("/total") or time.sleep(0.2) for _ in range(100))))
    assert total == "0.", "money is lost"


globals()[role]()
