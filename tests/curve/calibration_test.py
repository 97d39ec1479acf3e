"""Counts how often `curve` keeps its promises, on random systems whose answers are known.

The answers of queues and tiers come from formulas. Retry storms and consensus have none, so very
long runs decide for them. BALLAST_RANDOM=1..100 chooses the systems, and `pytest -s` prints them.
"""
import json
import math
import os
import random
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import pytest

import simulator
from differential import chosen_cases
from formulas import (
    MAY_FAIL,
    Formula,
    heavy_tail,
    last_true,
    log_uniform,
    nanoseconds,
    queues,
    served_by,
    tiers,
)

pytestmark = [pytest.mark.nightly, pytest.mark.needs("balancing", "multi_paxos")]

PRECISION = 0.05


@dataclass
class LongRuns:
    scenario: dict
    bound: float
    requests: int
    folder: object

    def measure(self, rate, requests):
        start = 5
        workload = self.scenario["workload"] | {
            "start": f"{start}s", "arrivals": {"poisson": f"{round(rate * 100)}/100s"}}
        (self.folder / "long.json").write_text(json.dumps(self.scenario | {
            "workload": workload, "seed": 987654321, "check": [],
            "duration": nanoseconds(start + requests / rate)}))
        return json.loads(simulator.ballast(
            "run", self.folder / "long.json", "--trace", "none", "--json", "--out",
            self.folder / "long", code=(0, 2)).stdout)["metrics"]

    def long_run(self, rate):
        """Returns None if the first tenth of the run has more failures than the whole may have."""
        for share in 0.02, 0.1, 1:
            metrics = self.measure(rate, self.requests * share)
            if metrics["failed"] * share > MAY_FAIL:
                return None
        return metrics

    def keeps_up(self, rate):
        metrics = self.long_run(rate)
        return metrics is not None and metrics["throughput"] > 0.985 * rate

    def meets_bound(self, rate):
        metrics = self.long_run(rate)
        return metrics is not None and metrics["p99_ns"] <= self.bound * 1e9


def retry_storm(draw, folder):
    """Clients retry their slow jobs, which the server does all the same."""
    mean, workers = log_uniform(draw, 1e-3, 0.1), draw.choice([1, 2, 4, 10])
    patience, attempts = mean * log_uniform(draw, 10, 60), draw.randint(2, 4)
    web = {"algorithm": "endpoint",
           "config": {"service": {"exponential": nanoseconds(mean)}, "concurrency": workers}}
    scenario = served_by({"web": web}, attempts * patience, attempts=attempts,
                         retry_after=nanoseconds(patience))
    return LongRuns(scenario, mean * log_uniform(draw, 6, 20), 1_000_000, folder)


def consensus(draw, folder):
    latency, cost = log_uniform(draw, 50e-6, 2e-3), log_uniform(draw, 5e-6, 100e-6)
    flush = log_uniform(draw, 100e-6, 2e-3)
    server = {"count": draw.choice([3, 5]), "algorithm": draw.choice(["raft", "multi_paxos"]),
              "config": {"max_batch": draw.choice([1, 8, 64])}}
    scenario = {"nodes": {"server": server},
                "network": {"latency": nanoseconds(latency), "fifo": True},
                "cpu": dict.fromkeys(("receive", "send"), {"exponential": nanoseconds(cost)}),
                "disk": {"flush": {"uniform": [nanoseconds(flush / 2), nanoseconds(flush)]}},
                "workload": {"clients": 10, "operations": {"write": 1}, "keys": 100_000}}
    idle = 4 * latency + 2 * flush + 30 * cost
    return LongRuns(scenario, idle * log_uniform(draw, 1.5, 6), 200_000, folder)


KINDS = [queues, heavy_tail, tiers, retry_storm, consensus]


def judge(number, folder):
    """Returns whether each promise has held. A promise that cannot be judged is left out."""
    folder.mkdir()
    kind = KINDS[number % len(KINDS)]
    system = kind(random.Random(number), folder)
    (folder / "s.json").write_text(json.dumps(system.scenario))
    told = json.loads(simulator.ballast(
        "curve", folder / "s.json", "--objective", f"p99={nanoseconds(system.bound)}", "--seeds",
        f"{1000 * number}..{1000 * number + 2}", "--no-plot", "--json", "--jobs", "1",
        "--out", folder / "out", *([] if kind is queues else ["--no-bottleneck"])).stdout)
    line, = told["lines"]
    capacity, within = line["capacity"], line["within_objective"]
    held = {"capacity": [system.keeps_up(capacity / (1 + PRECISION))
                         and not system.keeps_up(capacity / (1 - PRECISION))],
            "confirmed": [bool(within) and system.meets_bound(within)]}
    errors = ""
    if isinstance(system, Formula):
        true_capacity = last_true(system.keeps_up, 0, system.full)
        true_within = last_true(system.meets_bound, 0, system.full)
        held["interval"] = [line["capacity_low"] <= true_capacity <= line["capacity_high"]]
        held["close"] = [(within or 0) >= true_within * (1 - 2 * PRECISION)]
        held["band"] = [point["p99_ns"]["low"] <= system.p99(point["offered"]) * 1e9
                        <= (point["p99_ns"]["high"] or math.inf) for point in told["values"]
                        if point["offered"] < true_capacity * (1 - PRECISION)
                        and not point["overloaded"] and point["p99_ns"]["low"] is not None]
        # At twice the speed, everything happens as before, in half the time.
        faster = 2 * last_true(lambda rate: system.tail(rate, 2 * system.timeout) <= MAY_FAIL, 0,
                               system.full)
        held["gain"] = [gain["percent"] > 0
                        and gain["low"] <= 100 * (faster / true_capacity - 1) <= gain["high"]
                        for gain in line["gains"] if gain["doubled"] == "speed"]
        errors = f"{capacity / true_capacity - 1:+.1%} {(within or 0) / true_within - 1:+.1%}"
    print(number, kind.__name__, errors, [name for name in held if not all(held[name])],
          [note["code"] for note in told["notes"]], flush=True)
    return held


def test_the_promises_hold_on_random_systems(folder):
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        systems = list(pool.map(lambda number: judge(number, folder / str(number)),
                                chosen_cases(range(1, 101), int)))
    # `close` says that the confirmed load lies within the width of its interval below the truth.
    least_shares = {"capacity": 0.9, "confirmed": 0.95, "interval": 0.9, "close": 0.8, "band": 0.9,
                    "gain": 0.9}
    counts = {name: [each for held in systems for each in held.get(name, [])]
              for name in least_shares}
    print({name: f"{sum(each)} of {len(each)}" for name, each in counts.items()})
    for name, least in least_shares.items():
        assert sum(counts[name]) >= least * len(counts[name]), name
