"""The probes on which Ballast's TCP and Linux's must agree, and their runs on loopback.

A sender writes numbered messages at a fixed period, and connects anew after an error. A socket
filter drops the packets.
"""
import asyncio
import contextlib
import dataclasses
import socket
import struct

from packet_filter import drop_packets

FAULT_AT = 0.99  # Just before a message, which is the first to meet the fault.


@dataclasses.dataclass
class Probe:
    name: str
    fault: str
    figures: tuple
    lasts: float = 0
    until: float = 5  # The sender stops.
    begins: float = 0  # The sender starts.
    period: float = 0.05
    loss: float = 0
    timeout: float = 0  # TCP_USER_TIMEOUT
    trials: int = 1

    def count(self):
        return round((self.until - self.begins) / self.period)


GAP = ("resumes", "lost")
PROBES = [
    Probe("5 % loss, a message every 500 ms", "loss", ("p99", "lost"), 99, 30, period=0.5,
          loss=0.05, trials=20),
    *(Probe(f"{loss} % loss, a message every 20 ms", "loss", ("p99", "lost"), 99, 30, period=0.02,
            loss=loss / 100, trials=5) for loss in (2, 5, 10)),
    *(Probe(f"cut for {lasts} s, a single message", "cut", GAP, lasts, 1.05)
      for lasts in (0.1, 0.3, 1)),
    *(Probe(f"cut for {lasts} s", "cut", GAP, lasts, 2 * lasts + 2)
      for lasts in (0.12, 0.28, 0.6, 1, 3, 15, 17, 20)),
    Probe("acknowledgements cut for 2 s", "cut back", GAP, 2),
    *(Probe(f"connecting during a cut of {lasts} s", "cut", GAP, lasts, 2 * lasts + 2, begins=1)
      for lasts in (0.5, 1.5, 6, 15)),
    Probe("cut for 7 s, timeout of 5 s", "cut", (*GAP, "error"), 7, 12, timeout=5),
    Probe("killed for 2 s", "kill", (*GAP, "error"), 2),
    Probe("frozen for 2 s, timeout of 1 s", "freeze", (*GAP, "error"), 2, timeout=1),
    Probe("connecting while frozen for 2.5 s", "freeze", (*GAP, "error"), 2.5, begins=1),
    Probe("no power for 2 s", "power loss", (*GAP, "error"), 2),
]
# Ballast has no congestion window, which lets Linux send little after frequent losses.
KNOWN_MISSES = {f"{loss} % loss, a message every 20 ms": "p99" for loss in (5, 10)}


class Trial:
    """Both ends of a probe. They poll, so that a frozen receiver is one that does not."""

    def __init__(self, probe):
        self.probe, self.frozen, self.sender, self.unsent = probe, False, None, b""
        self.receivers = [socket.create_server(("127.0.0.2", 0))]  # The listener comes first.
        self.address = self.receivers[0].getsockname()
        self.arrivals, self.errors = {}, []

    def set_fault(self, holds):
        fault = self.probe.fault
        self.frozen = holds and fault == "freeze"
        if fault in ("cut", "loss", "power loss"):
            for each in self.receivers:
                drop_packets(each, holds * (self.probe.loss or 1))
        if fault == "cut back":
            drop_packets(self.sender, holds)
        if fault == "kill" and holds:
            while self.receivers:
                self.receivers.pop().close()
        if fault == "kill" and not holds:
            self.receivers = [socket.create_server(self.address)]
        if fault == "power loss" and not holds:  # Forgets the connection, unheard by the sender.
            drop_packets(self.sender, 1)
            self.receivers[1].setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                                         struct.pack("ii", 1, 0))
            self.receivers.pop().close()
            drop_packets(self.sender, 0)

    def write(self, number):
        self.unsent += struct.pack("I", number)
        if not self.sender:
            self.sender = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
            self.sender.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.sender.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT,
                                   1000 * self.probe.timeout)
            self.sender.connect_ex(self.address)

    def poll(self, now):
        try:
            if self.unsent:
                self.unsent = self.unsent[self.sender.send(self.unsent):]
            if self.sender and not self.sender.recv(1):
                raise ConnectionResetError
        except BlockingIOError:
            pass
        except OSError:
            self.errors.append(now)
            self.sender, self.unsent = self.sender.close(), b""
        for each in [] if self.frozen else self.receivers:
            each.setblocking(False)
            with contextlib.suppress(OSError):
                if each is self.receivers[0]:
                    self.receivers.append(each.accept()[0])
                else:
                    for number, in struct.iter_unpack("I", each.recv(65536)):
                        self.arrivals[number] = now

    async def run(self):
        probe, loop = self.probe, asyncio.get_running_loop()
        zero = loop.time() + 0.5
        loop.call_at(zero + FAULT_AT, self.set_fault, True)
        loop.call_at(zero + FAULT_AT + probe.lasts, self.set_fault, False)
        for number in range(probe.count()):
            loop.call_at(zero + probe.begins + number * probe.period, self.write, number)
        while loop.time() < zero + probe.until + 2:
            self.poll(loop.time() - zero)
            await asyncio.sleep(0.0005)
        return self.arrivals, self.errors


async def run_all():
    """For each probe and trial: when each message arrived, and when the sender saw errors."""
    return await asyncio.gather(*(asyncio.gather(*(Trial(probe).run() for _ in range(probe.trials)))
                                  for probe in PROBES))


def figures(probe, trials):
    """Times count from the first message that meets the fault."""
    delays = sorted(at - probe.begins - number * probe.period
                    for arrivals, _ in trials for number, at in arrivals.items())
    arrivals, errors = trials[0]
    found = {"p99": delays[len(delays) * 99 // 100],
             "lost": probe.count() * len(trials) - len(delays),
             "resumes": min((at - 1 for at in arrivals.values() if at >= FAULT_AT + probe.lasts),
                            default=None),
             "error": max(errors[0] - 1, 0) if errors else None}
    return {name: found[name] and round(found[name], 3) for name in probe.figures}
