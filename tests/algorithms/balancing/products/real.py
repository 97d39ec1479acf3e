"""Runs one trial of a case on the real proxy, on loopback, with back ends in other processes."""
import asyncio
import collections
import contextlib
import ctypes
import multiprocessing
import os
import pathlib
import re
import signal
import socket
import subprocess
import tempfile
import time
import traceback

from cases import CASES, PORT
from packet_filter import drop_packets

TOOLS = pathlib.Path(__file__).resolve().parents[4] / "build/tools/servers"
ENVIRONMENT = {"LD_LIBRARY_PATH": str(TOOLS)}
FORK = multiprocessing.get_context("fork")
STARTING = FORK.Lock()  # One proxy starts at a time, so that the start of its checks is known.
LIBC = ctypes.CDLL(None)


class Disturbed(Exception):
    """The trial says nothing about the product."""


def version(product):
    said = subprocess.run([TOOLS / product, "-v"], env=ENVIRONMENT, text=True, check=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
    return re.search(r"\d+\.\d+\.\d+", said)[0]


def configuration(case, trial):
    if case.text:
        return re.sub(r"@(\d)", lambda n: f"{case.host(trial, int(n[1]))}:{PORT}", case.text)
    lines = [line.strip() for line in case.directives.split(";") if line.strip()]
    common = " ".join(line.split(" ", 1)[1] for line in lines if line.startswith("default-server"))
    lines = [line for line in lines if not line.startswith("default-server")]
    front = case.host(trial, 0)
    servers = [(f"{case.host(trial, n)}:{PORT}", weight,
                common + " backup" * (n > len(case.weights) - case.backups)
                + {"haproxy": " disabled", "nginx": " down"}[case.product] * (n == case.disabled))
               for n, weight in enumerate(case.weights, 1)]
    if case.product == "haproxy":
        return "\n".join([
            "global", "nbthread 1", "maxconn 400", "noreuseport", "defaults", "mode http",
            "timeout connect 5s", "timeout client 60s", "timeout server 30s",
            "frontend ready", f"bind {front}:{PORT + 1}", "listen pool", f"bind {front}:{PORT}",
            *lines, *(f"server s{n} {address} weight {weight} {rest}"
                      for n, (address, weight, rest) in enumerate(servers, 1)), ""])
    upstream = [line for line in lines if not line.startswith("proxy_")]
    upstream += [f"server {address} weight={weight} {rest}" for address, weight, rest in servers]
    location = ["proxy_pass http://pool", *(line for line in lines if line.startswith("proxy_"))]
    paths = "".join(f"{name}_temp_path {name};"
                    for name in ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"])
    return ("daemon off; master_process off; pid pid; error_log stderr emerg; events {}\n"
            f"http {{ access_log off; {paths}\nupstream pool {{ {'; '.join(upstream)}; }}\n"
            f"server {{ listen {front}:{PORT}; listen {front}:{PORT + 1};\n"
            f"location / {{ {'; '.join(location)}; }} }} }}\n")


class BackEnd:
    """Sleeps as long as a request says, with a limited number of workers."""
    failing = False

    def __init__(self, loop, number, host, case):
        self.loop, self.number, self.queue = loop, number, collections.deque()
        self.idle, self.checks_wait = case.workers, case.checks_wait
        self.listener = socket.create_server((host, PORT), backlog=1024)
        loop.add_reader(self.listener, self.accept)

    def accept(self):
        peer = self.listener.accept()[0]
        self.loop.add_reader(peer.fileno(), self.read, peer)

    def read(self, peer):
        self.loop.remove_reader(peer.fileno())
        text = receive(peer)
        job = re.match(rb"GET /([\d.]+)(/keep)?", text)
        if not text:
            peer.close()
        elif not job and self.checks_wait:
            self.queue.append((peer, 0, False))
            self.work()
        elif not job:
            self.answer(peer, 200, False)
        elif self.failing:
            self.answer(peer, 503, job[2])
        else:
            self.queue.append((peer, float(job[1]), job[2]))
            self.work()

    def work(self):
        if self.idle and self.queue:
            self.idle -= 1
            peer, service, keep = self.queue.popleft()
            # The loop rounds its waits up to whole milliseconds.
            self.loop.call_later(service - 0.0005, self.finish, peer, keep)

    def finish(self, peer, keep):
        self.answer(peer, 200, keep)
        self.idle += 1
        self.work()

    def answer(self, peer, status, keep):
        with contextlib.suppress(OSError):
            peer.send(b"HTTP/1.0 %d -\r\nback-end: %d\r\ncontent-length: 0\r\n\r\n"
                      % (status, self.number))
        if keep:
            self.loop.add_reader(peer.fileno(), self.read, peer)
        else:
            peer.close()


def lose_packets(back_ends, fault):
    """Acts as a lossy network or as a lost machine. New connections inherit the filter."""
    for each in back_ends:
        drop_packets(each.listener, 1 if fault == "lose" else float(fault[:-1]) / 100)
    if fault == "lose":
        signal.raise_signal(signal.SIGSTOP)


def receive(peer):
    """A whole message, since all are small; nothing if the connection has ended."""
    try:
        return peer.recv(4096)
    except OSError:
        return b""


def die_with_parent():
    LIBC.prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG


def fork_back_ends(stack, case, trial, numbers, stopped=False):
    """Returns the process of these back ends. SIGUSR1 turns their 503s on and off, and SIGUSR2
    makes them lose packets."""
    if process := os.fork():
        stack.callback(os.waitpid, process, 0)
        stack.callback(os.kill, process, signal.SIGKILL)
        return process
    try:
        die_with_parent()
        if stopped:
            signal.raise_signal(signal.SIGSTOP)
        loop = asyncio.new_event_loop()
        loop.add_signal_handler(signal.SIGUSR1,
                                lambda: setattr(BackEnd, "failing", not BackEnd.failing))
        back_ends = [BackEnd(loop, number, case.host(trial, number), case) for number in numbers]
        loop.add_signal_handler(signal.SIGUSR2, lose_packets, back_ends, case.fault)
        loop.run_forever()
    except OSError:
        traceback.print_exc()
    finally:
        os._exit(1)


def listens(host, port):
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) == 0


def await_listener(host, port):
    deadline = time.monotonic() + 5
    while not listens(host, port):
        if time.monotonic() > deadline:
            raise Disturbed(f"nothing listens on {host}:{port}")
        time.sleep(0.002)


class Driver:
    """Sends each request at its time, and notes what becomes of it."""

    def __init__(self, case, trial, zero):
        self.case, self.front, self.zero = case, (case.host(trial, 0), PORT), zero
        self.loop = asyncio.new_event_loop()
        self.requests = case.requests(trial)
        self.answers, self.health, self.late, self.kept = {}, [], [], {}
        for index, (at, _, _) in enumerate(self.requests):
            self.at(at, self.send, index)
        self.loop.call_at(zero + self.requests[-1][0] + 20, self.loop.stop)

    def now(self):
        return self.loop.time() - self.zero

    def at(self, when, action, *arguments):
        def act():
            self.late.append(self.now() - when)
            action(*arguments)
        self.loop.call_at(self.zero + when, act)

    def connection(self, index):
        """A client's old connection, unless that has ended or is too old; else a new one."""
        client = index % self.case.clients if self.case.clients else None
        peer, opened = self.kept.pop(client, (None, 0))
        if peer:
            try:
                peer.recv(1, socket.MSG_DONTWAIT)
            except BlockingIOError:
                if not 0 < self.case.max_age <= self.now() - opened:
                    return peer, opened
            except OSError:
                pass
            peer.close()
        peer, key = socket.socket(), self.requests[index][2]
        if key.startswith("127."):
            peer.bind((key, 0))
        peer.connect(self.front)
        return peer, self.now()

    def send(self, index):
        _, service, key = self.requests[index]
        try:
            peer, opened = self.connection(index)
            peer.send(f"GET /{service:f}{'/keep' * bool(self.case.clients)} HTTP/1.0\r\n"
                      f"key: {key}\r\n\r\n".encode())
        except OSError:
            return  # The trial ends without this answer, and is discarded.
        self.loop.add_reader(peer.fileno(), self.read, index, peer, opened)

    def read(self, index, peer, opened):
        self.loop.remove_reader(peer.fileno())
        served = re.match(rb"HTTP/1.. 200 .*back-end: (\d)", receive(peer), re.DOTALL)
        at = self.requests[index][0]
        self.answers[index] = (at, self.now() - at, int(served[1]) if served else 0)
        if served and self.case.clients:
            self.kept[index % self.case.clients] = (peer, opened)
        else:
            peer.close()
        if len(self.answers) == len(self.requests):
            self.loop.stop()

    def read_log(self, log):
        text = os.read(log, 65536)
        if not text:
            self.loop.stop()
        for server, state in re.findall(rb"Server pool/s(\d) is (UP|DOWN)", text):
            self.health.append((self.now(), int(server), state == b"UP"))


def start_proxy(stack, case, trial):
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
    (folder / "conf").write_text(configuration(case, trial))
    words = ["-db", "-f"] if case.product == "haproxy" else ["-e", "stderr", "-p", folder, "-c"]
    proxy = stack.enter_context(subprocess.Popen(
        [TOOLS / case.product, *words, folder / "conf"], env=ENVIRONMENT,
        stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, preexec_fn=die_with_parent))
    stack.callback(proxy.kill)
    try:
        await_listener(case.host(trial, 0), PORT + 1)
    except Disturbed:
        proxy.kill()
        raise Disturbed(f"the proxy did not start: {proxy.stderr.read().decode()}") from None
    return proxy


def run(index, trial):
    """Returns the answers, each (time sent, latency, server or 0 if it failed); the changes of
    health, each (time, server, up); and how late the requests and the fault were, in order."""
    case = CASES[index]
    with contextlib.ExitStack() as stack:
        with STARTING:
            if any(listens(case.host(trial, n), PORT) for n in [0, *case.servers()]):
                raise Disturbed("its addresses are in use")
            victim = fork_back_ends(stack, case, trial, case.victims)
            fork_back_ends(stack, case, trial, set(case.servers()) - set(case.victims))
            if case.fault in ("kill", "lose"):
                successor = fork_back_ends(stack, case, trial, case.victims, stopped=True)
            for number in case.servers():
                await_listener(case.host(trial, number), PORT)
            proxy = start_proxy(stack, case, trial)
            # HAProxy times its checks from its start; nginx counts the seconds of the wall clock.
            zero = time.monotonic() + (-time.time() % 1 if case.product == "nginx" else 0)
        driver = Driver(case, trial, zero)
        stack.callback(driver.loop.close)
        driver.loop.add_reader(proxy.stderr, driver.read_log, proxy.stderr.fileno())
        if case.fault:
            begin, end = case.period(trial)
            first, last = {"kill": (signal.SIGKILL, signal.SIGCONT), "503": (signal.SIGUSR1,) * 2,
                           "freeze": (signal.SIGSTOP, signal.SIGCONT),
                           }.get(case.fault, (signal.SIGUSR2, signal.SIGCONT))
            driver.at(begin, os.kill, victim, first)
            if case.fault == "lose":
                driver.at(end - 0.03, os.kill, victim, signal.SIGKILL)  # Frees the address.
            driver.at(end, os.kill, successor if case.fault in ("kill", "lose") else victim, last)
        driver.loop.run_forever()
        for peer, _ in driver.kept.values():
            peer.close()
    if len(driver.answers) < len(driver.requests):
        raise Disturbed("some requests came to no end")
    return sorted(driver.answers.values()), driver.health, sorted(driver.late)
