"""An ordinary job queue on Redis, which knows nothing of Ballast.

    app_jobs.py REDIS_HOST api PORT
    app_jobs.py REDIS_HOST worker NAME

Every accepted job runs at least once, and is billed at most once."""
import socket
import sys
import time

redis_host, role, argument = sys.argv[1:]


def redis(*words):
    """Returns Redis's answer as a number, or None. After an OSError, the outcome is unknown."""
    with socket.create_connection((redis_host, 6379), timeout=1) as connection:
        connection.sendall(" ".join(map(str, words)).encode() + b"\r\n")
        with connection.makefile("rb") as answer:
            line = answer.readline()
            if line in (b"$-1\r\n", b"*-1\r\n"):
                return None
            if line.startswith(b"$"):
                line = answer.readline()
    if line.startswith(b"-") or not line.endswith(b"\n"):
        raise OSError(f"Redis answered {line}")
    return int(line.lstrip(b":"))


def serve_api(port):
    import http.server  # A worker starts sooner without it.

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            try:
                job = redis("INCR", "last_job")
                redis("LPUSH", "jobs", job)
            except OSError as error:
                self.send_error(503, str(error))
                return
            sys.stdout.write(f"accepted job {job}\n")  # print() would mix the lines of threads.
            self.send_response(202)
            self.end_headers()

    http.server.ThreadingHTTPServer(("", port), Handler).serve_forever()


def work_once(claimed):
    """Runs one job. It stays in the worker's list `claimed` until it is done, so that the worker
    finds it again after a crash or a lost answer."""
    job = redis("LINDEX", claimed, 0) or redis("BRPOPLPUSH", "jobs", claimed, 0.5)
    if job is None:
        return
    time.sleep(0.2)  # This stands for the work.
    print(f"ran job {job}")
    if redis("LREM", claimed, 1, job) == 1:
        print(f"billed job {job}")


def serve_worker(name):
    print("waiting for jobs")
    while True:
        try:
            work_once(f"claimed:{name}")
        except OSError as error:
            print(error)
            time.sleep(0.2)


if role == "api":
    serve_api(int(argument))
else:
    serve_worker(argument)
