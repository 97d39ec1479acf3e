"""Holds the endpoint's cache to formulas, to real servers behind the real HAProxy, and to a paper.

With BALLAST_RANDOM=FIRST..LAST, the systems are those of these seeds.
"""
import collections
import contextlib
import http.server
import math
import pathlib
import random
import socket
import socketserver
import subprocess
import threading
import time

import pytest

from differential import chosen_cases, for_each
from service_runs import Run, balancer, endpoint
from simulator import ROOT

HAPROXY = ROOT / "build/tools/haproxy"
pytestmark = [pytest.mark.area, pytest.mark.heavy]


def che(shares, size):
    """Che, Tung and Wang, IEEE JSAC 2002: a key stays for one characteristic time after its use."""
    low, high = 0, 1e12
    while high - low > 1e-3 * high:
        middle = (low + high) / 2
        is_full = sum(-math.expm1(-share * middle) for share in shares) > size
        low, high = (low, middle) if is_full else (middle, high)
    return sum(share * -math.expm1(-share * high) for share in shares)


class System:
    def __init__(self, seed):
        chance = random.Random(seed)
        self.seed, self.servers = seed, chance.randint(1, 6)
        self.keys, self.exponent = chance.randint(2000, 8000), chance.choice([0, 0.6, 0.8, 1, 1.2])
        self.size = round(self.keys * chance.uniform(0.05, 0.7) / self.servers)
        self.hashing = chance.choice(["maglev", "rendezvous", "jump_hash", "map_hash"])
        weights = [rank ** -self.exponent for rank in range(1, self.keys + 1)]
        total = sum(weights)
        self.shares = [weight / total for weight in weights]
        self.name = f"{seed}: {self.servers} x {self.size} of {self.keys}, zipf {self.exponent}"

    def modelled(self, policy, **options):
        """The hit ratio of the last two thirds of 150,000 requests."""
        web = endpoint("10us", self.servers, cache={"keys": self.size}, calls=[{"to": "db"}])
        run = Run({"lb": balancer("web", policy=policy, **options), "web": web,
                   "db": endpoint("10us")}, trace="none", seed=self.seed, duration="30s",
                  workload={"arrivals": {"poisson": "5000/s"}, "keys": self.keys,
                            "popularity": {"zipf": self.exponent}})
        late = [row for row in run.intervals("web") if row["from_ns"] >= 10e9]
        return sum(row["hits"] for row in late) / sum(row["lookups"] for row in late)


@for_each(chosen_cases([System(seed) for seed in range(1, 7)], System))
def test_hashing_joins_the_caches_and_round_robin_does_not(case):
    assert case.modelled("round_robin") == pytest.approx(che(case.shares, case.size), abs=0.01)
    assert case.modelled(case.hashing) == pytest.approx(
        che(case.shares, case.size * case.servers), abs=0.01)


def test_with_uniform_keys_the_formula_is_the_share_of_the_keys():
    assert che([1 / 500] * 500, 100) == pytest.approx(0.2, abs=0.001)


def test_an_entry_serves_the_requests_that_arrive_before_it_expires():
    """Jung, Berger and Balakrishnan, INFOCOM 2003: each miss is followed by rate * ttl hits."""
    run = Run({"web": endpoint("10us", cache={"keys": 1000, "ttl": "300ms"}, calls=[{"to": "db"}]),
               "db": endpoint("10us")}, trace="none", duration="60s",
              workload={"arrivals": {"poisson": "1000/s"}, "keys": 100})
    assert run.tiers["web"]["hit_ratio"] == pytest.approx(3 / 4, abs=0.01)


class LruHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        held = self.server.held
        is_hit = held.pop(self.path, False)
        held[self.path] = True
        if len(held) > self.server.size:
            held.popitem(last=False)
        self.wfile.write(b"HTTP/1.0 %d -\r\ncontent-length: 0\r\n\r\n" % (200 if is_hit else 201))


def get(path):
    with socket.socket(socket.AF_UNIX) as peer:
        peer.connect("front")
        peer.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        return int(peer.makefile("rb").readline().split()[1])


def real_hit_ratio(system, balance):
    """Sends one request at a time, so that the machine's speed does not matter."""
    lines = ["global", "nbthread 1", "maxconn 100", "listen pool", "mode http", "bind unix@front",
             "timeout connect 60s", "timeout client 60s", "timeout server 60s",
             f"balance {balance}"]
    with contextlib.ExitStack() as stack:
        for number in range(system.servers):
            server = stack.enter_context(socketserver.UnixStreamServer(f"s{number}", LruHandler))
            server.held, server.size = collections.OrderedDict(), system.size
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            stack.callback(server.shutdown)
            lines.append(f"server s{number} unix@s{number}")
        pathlib.Path("conf").write_text("\n".join(lines) + "\n")
        proxy = stack.enter_context(subprocess.Popen([HAPROXY, "-db", "-f", "conf"]))
        stack.callback(proxy.kill)
        while proxy.poll() is None:
            with contextlib.suppress(FileNotFoundError, ConnectionRefusedError):
                get("/")
                break
            time.sleep(0.01)
        keys = random.Random(system.seed).choices(range(system.keys), system.shares, k=30_000)
        hits = [get(f"/item/{key}") == 200 for key in keys][15_000:]
    return sum(hits) / len(hits)


@pytest.mark.long
@pytest.mark.skipif(not HAPROXY.exists(), reason="scripts/setup --servers")
@pytest.mark.parametrize("balance, policy", [("uri", "map_hash"),
                                             ("roundrobin", "haproxy_round_robin")])
@for_each(chosen_cases([System(seed) for seed in (5, 6)], System))
def test_real_caches_behind_haproxy_hit_as_often(case, balance, policy):
    real, model = real_hit_ratio(case, balance), case.modelled(policy, like="haproxy")
    print(f"\n| {case.name} | {balance} | {real:.1%} | {model:.1%} |")
    assert model == pytest.approx(real, abs=0.03)


@pytest.mark.parametrize("rate, recovers", [(3000, False), (280, True)])
def test_an_emptied_look_aside_cache_stays_down_above_the_capacity_of_its_database(rate, recovers):
    """Bronson et al., "Metastable Failures in Distributed Systems", HotOS 2021, section 2.2: the
    database serves 300 a second, and a hit ratio above 90 % lets the service carry 3,000."""
    web = endpoint("100us", cache={"keys": 20_000}, calls=[{"to": "db", "timeout": "200ms"}],
                   **{"async": True})
    ramp = [{"at": "0s", "rate": "250/s"}, {"at": "130s", "rate": "250/s"},
            {"at": "150s", "rate": f"{rate}/s"}]
    run = Run({"web": web, "db": endpoint("10ms", concurrency=3)}, trace="none", duration="240s",
              workload={"arrivals": {"curve": ramp}, "keys": 10_000},
              faults=[{"at": "170s", "for": "10ms", "crash": "web"}])

    def served(begin, end):
        rows = [row for row in run.intervals("web") if begin <= row["from_ns"] / 1e9 < end]
        return sum(row["good"] for row in rows) / sum(row["attempts"] for row in rows)

    assert served(155, 165) > 0.99
    assert served(220, 240) > 0.99 if recovers else served(220, 240) < 0.1
