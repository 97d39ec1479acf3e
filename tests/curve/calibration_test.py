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

pytestmark = [pytest.mark.nightly, pytest.mark.needs("balancing", "multi_paxos")]

PRECISION = 0.05
MAY_FAIL = 0.01  # A load is within the capacity if at most this share of the requests fails.


def nanoseconds(seconds):
    return f"{round(seconds * 1e9)}ns"


def log_uniform(draw, low, high):
    return math.exp(draw.uniform(math.log(low), math.log(high)))


def last_true(is_true, low, high):
    for _ in range(14):
        middle = (low + high) / 2
        low, high = (middle, high) if is_true(middle) else (low, middle)
    return low


def served_by(nodes, timeout, **workload):
    return {"network": {"latency": "1us"}, "nodes": nodes,
            "workload": {"target": next(iter(nodes)), "timeout": nanoseconds(timeout), **workload}}


@dataclass
class Formula:
    """`tail(rate, seconds)` is the share of slower requests, for any rate below `full`."""
    scenario: dict
    timeout: float
    bound: float
    full: float
    tail: callable

    def keeps_up(self, rate):
        return rate < self.full and self.tail(rate, self.timeout) <= MAY_FAIL

    def meets_bound(self, rate):
        return rate < self.full and self.tail(rate, self.bound) <= 0.01

    def p99(self, rate):
        return last_true(lambda seconds: self.tail(rate, seconds) > 0.01, 0, self.timeout)


def with_bounds(draw, scenario_for, mean, full, tail):
    """Draws a timeout and an objective, as multiples of the p99 of an idle system."""
    idle = last_true(lambda seconds: tail(full * 1e-6, seconds) > 0.01, 0, 100 * mean)
    timeout = idle * log_uniform(draw, 5, 200)
    return Formula(scenario_for(timeout), timeout, idle * log_uniform(draw, 1.5, 4.5), full, tail)


def erlang_tail(rate, seconds, workers, service_rate):
    """The response time of M/M/c (Kleinrock, Queueing Systems 1, section 3.5)."""
    offered = rate / service_rate
    all_busy = offered**workers / math.factorial(workers) / (1 - offered / workers)
    waits = all_busy / (all_busy + sum(offered**k / math.factorial(k) for k in range(workers)))
    drain = workers * service_rate - rate
    served, drained = math.exp(-service_rate * seconds), math.exp(-drain * seconds)
    if math.isclose(drain, service_rate):
        return served * (1 + waits * service_rate * seconds)
    return (1 - waits) * served + waits * (drain * served - service_rate * drained) / (
        drain - service_rate)


def queues(draw, _):
    """One M/M/c queue, or several that share the requests at random."""
    count, workers = draw.choice([1, 1, 3, 10]), draw.choice([1, 1, 2, 4, 16, 64])
    mean = log_uniform(draw, 1e-3, 0.3)
    web = {"count": count, "algorithm": "endpoint",
           "config": {"service": {"exponential": nanoseconds(mean)}, "concurrency": workers}}
    return with_bounds(draw, lambda timeout: served_by({"web": web}, timeout), mean,
                       count * workers / mean,
                       lambda rate, seconds: erlang_tail(rate / count, seconds, workers, 1 / mean))


def mg1_tail(rate, seconds, mean, slower_than):
    """By Pollaczek and Khinchine, a wait is a geometric sum of residual service times. Panjer's
    recursion gives its distribution on a grid, whose cells keep the mean of each residual."""
    cells, parts = 300, 8
    width = seconds / cells
    residual = [0.0] * (cells + 2)
    for i in range(cells + 1):
        # The density falls steeply in the first cells, if they are wider than a service time.
        count = parts * (32 if i < 4 else 1)
        for part in range(count):
            place = (part + 0.5) / count
            mass = slower_than((i + place) * width) * width / count / mean
            residual[i] += mass * (1 - place)
            residual[i + 1] += mass * place
    busy = rate * mean
    wait = [(1 - busy) / (1 - busy * residual[0])]
    for i in range(1, cells + 1):
        earlier = sum(residual[k] * wait[i - k] for k in range(1, i + 1))
        wait.append(busy * earlier / (1 - busy * residual[0]))
    return 1 - sum(share * (1 - slower_than(seconds - i * width)) for i, share in enumerate(wait))


def heavy_tail(draw, _):
    """M/G/1 with lognormal or Pareto service times."""
    scale = log_uniform(draw, 1e-3, 0.1)
    if draw.random() < 0.5:
        sigma = round(draw.uniform(1, 1.8), 2)
        service = {"lognormal": {"median": nanoseconds(scale), "sigma": sigma}}
        mean = scale * math.exp(sigma**2 / 2)

        def slower_than(time):
            return math.erfc(math.log(max(time, 1e-12) / scale) / sigma / math.sqrt(2)) / 2
    else:
        shape = round(draw.uniform(2.1, 3), 2)
        service = {"pareto": {"min": nanoseconds(scale), "max": "1d", "alpha": shape}}
        mean = scale * shape / (shape - 1)

        def slower_than(time):
            return (scale / max(time, scale))**shape
    web = {"algorithm": "endpoint", "config": {"service": service}}
    return with_bounds(draw, lambda timeout: served_by({"web": web}, timeout), mean, 1 / mean,
                       lambda rate, seconds: mg1_tail(rate, seconds, mean, slower_than))


def tiers(draw, _):
    """M/M/1 queues in a row. By Burke's theorem, their response times are independent."""
    scale = log_uniform(draw, 1e-3, 0.05)
    means = [scale * draw.uniform(0.3, 1) for _ in range(draw.randint(2, 4))]
    nodes = {f"tier{i}": {"algorithm": "endpoint", "config": {
        "service": {"exponential": nanoseconds(mean)},
        **({"async": True, "calls": [{"to": f"tier{i + 1}", "timeout": "1h"}]}
           if i + 1 < len(means) else {})}} for i, mean in enumerate(means)}

    def tail(rate, seconds):
        drains = [1 / mean - rate for mean in means]
        return sum(math.exp(-own * seconds) * math.prod(other / (other - own) for other in drains
                                                        if other != own) for own in drains)
    return with_bounds(draw, lambda timeout: served_by(nodes, timeout), sum(means), 1 / max(means),
                       tail)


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
                        and not point["overloaded"]]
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
