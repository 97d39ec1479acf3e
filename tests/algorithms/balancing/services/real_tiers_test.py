"""Holds the model to two tiers of a real HTTP service behind the real HAProxy, inside Ballast.

With BALLAST_RANDOM=FIRST..LAST, the cases are those of these seeds.
"""
import json
import pathlib
import statistics
import sys

import pytest

from differential import Chance, chosen_cases, for_each, misses, row, seconds
from service_runs import Run, balancer, endpoint
from simulator import ROOT

HAPROXY = ROOT / "build/tools/haproxy"
SERVICE = pathlib.Path(__file__).with_name("http_tier.py")
pytestmark = [pytest.mark.long, pytest.mark.needs("programs"),
              pytest.mark.skipif(not HAPROXY.exists(), reason="scripts/setup --servers")]


class Case:
    """The backend serves 20 requests a second, and one of the tiers slows down at 5 s."""
    figures = ("failed", "mean", "slowest")

    def __init__(self, seed):
        one = Chance(seed).one
        self.seed, self.rate = seed, one(6, 9, 12, 15)
        self.workers = {"front": one(3, 6, 20), "back": one(1, 2, 4)}
        self.service = {"front": one(0.01, 0.04), "back": self.workers["back"] / 20}
        self.call = {"retries": one(0, 1, 2), "per_try_timeout": one(0.43, 0.87, 1.73),
                     "backoff": one(0, 0, 0.2)}
        self.timeout = one(2, 4)
        self.victim, self.lasts = one("back", "back", "back", "front"), one(1, 3, 6)
        self.factor = one(3, 5, 10) * (5 if self.victim == "front" else 1)
        self.name = (f"{seed}: {self.rate}/s, {self.call['retries']} retries, "
                     f"{self.victim} x{self.factor} for {self.lasts} s")

    @staticmethod
    def agrees(_name, real, model):
        return abs(model - real) <= 0.2 * real

    @staticmethod
    def show(name, value):
        return str(value) if name == "failed" else f"{value * 1000:.0f} ms"

    def measure(self, nodes, faults):
        """Both sides get the same arrivals. The latencies are those of the successes."""
        requests = Run(nodes, seed=self.seed, duration="30s", faults=faults,
                       network={"latency": "200us", "transport": "tcp"},
                       workload={"arrivals": {"poisson": f"{self.rate}/s"}, "start": "1s",
                                 "stop": "25s", "retry_after": None}).requests()
        latencies = [(end - begin) / 1e9 for begin, end, is_ok in requests if is_ok]
        return {"failed": len(requests) - len(latencies), "mean": statistics.fmean(latencies),
                "slowest": max(latencies)}

    def real_tier(self, name, count, **options):
        options |= {"workers": self.workers[name], "service": self.service[name],
                    "slowdown": [5, 5 + self.lasts, self.factor if name == self.victim else 1]}
        return {"count": count, "server": f"'{sys.executable}' -S '{SERVICE}'",
                "files": {"options.json": [json.dumps(options)]}}

    def real(self):
        conf = ["global", "nbthread 1", "maxconn 400", "listen front", "mode http", "bind :80",
                "timeout connect 1s", "timeout client 60s", f"timeout server {self.timeout}s",
                "server one n2:80", "server two n3:80"]
        proxy = {"server": f"'{HAPROXY}' -db -f conf", "files": {"conf": conf}, "client": "http"}
        return self.measure({"lb": proxy,
                             "front": self.real_tier("front", 2, call={"to": "n4", **self.call}),
                             "back": self.real_tier("back", 1)}, [])

    def model(self):
        call = {"to": "back", "retries": self.call["retries"], "timeout": "60s",
                "per_try_timeout": seconds(self.call["per_try_timeout"]),
                "backoff": {"base": seconds(self.call["backoff"]), "max": "9s", "jitter": "none"}}
        nodes = {"lb": balancer("front", like="haproxy", per_try_timeout=f"{self.timeout}s"),
                 "front": endpoint(seconds(self.service["front"]), 2, self.workers["front"],
                                   calls=[call]),
                 "back": endpoint(seconds(self.service["back"]), 1, self.workers["back"])}
        return self.measure(nodes, [{"at": "5s", "for": f"{self.lasts}s",
                                     "slow_node": {"nodes": self.victim, "factor": self.factor}}])


@for_each(chosen_cases([Case(seed) for seed in (1, 2, 3)], Case))
def test_the_model_agrees_with_the_real_tiers(case):
    real, model = case.real(), case.model()
    print("\n" + row(case, real, model))
    assert not misses(case, real, model)
