"""The claims of `curve` and `frontier` hold for a queue whose formulas are known."""
import json
import math

import pytest

import simulator

pytestmark = [pytest.mark.long, pytest.mark.needs("balancing")]

SERVICE_RATE = 100  # of one worker, per second


def queue(workers):
    """An M/M/c queue."""
    config = {"service": {"exponential": "10ms"}, "concurrency": workers}
    return {"duration": "20s", "network": {"latency": "1us"},
            "nodes": {"server": {"algorithm": "endpoint", "config": config}},
            "workload": {"arrivals": {"poisson": "50/s"}}}


def share_slower_than(seconds, rate, workers):
    """The tail of the response time of M/M/c (Kleinrock, Queueing Systems 1, section 3.5)."""
    offered = rate / SERVICE_RATE
    all_busy = offered**workers / math.factorial(workers) / (1 - offered / workers)
    waits = all_busy / (all_busy + sum(offered**k / math.factorial(k) for k in range(workers)))
    drain = workers * SERVICE_RATE - rate
    served, drained = math.exp(-SERVICE_RATE * seconds), math.exp(-drain * seconds)
    if math.isclose(drain, SERVICE_RATE):
        return served * (1 + waits * SERVICE_RATE * seconds)
    return (1 - waits) * served + waits * (drain * served - SERVICE_RATE * drained) / (
        drain - SERVICE_RATE)


def ask(folder, scenario, *words):
    (folder / "s.json").write_text(json.dumps(scenario))
    return json.loads(simulator.ballast(words[0], "s.json", *words[1:], "--json").stdout)


@pytest.mark.parametrize("workers", [1, 4, 8])
@pytest.mark.parametrize("first_seed", [1, 101])
def test_the_load_within_an_objective_meets_it_in_theory(folder, workers, first_seed):
    line, = ask(folder, queue(workers), "curve", "--objective", "p99=200ms", "--no-plot",
                "--no-bottleneck", "--seeds", f"{first_seed}..{first_seed + 2}")["lines"]
    capacity = workers * SERVICE_RATE
    exact = max(rate for rate in range(1, capacity) if share_slower_than(0.2, rate, workers) < 0.01)
    print(f"\nM/M/{workers}: {line['within_objective']}/s within the objective; theory {exact}/s")
    assert 0.85 * exact <= line["within_objective"] <= exact + 1
    assert line["capacity_low"] <= capacity <= line["capacity_high"] < 1.2 * capacity


@pytest.mark.parametrize("first_seed", [1, 101, 201])
def test_a_frontier_holds_for_other_seeds_and_is_round(folder, first_seed):
    bound = {"expect": {"p99": "<=200ms"}}
    found = ask(folder, queue(4), "frontier", "--vary", "workload.arrivals.poisson=100/s:399/s",
                "--require", "p99<=200ms", "--seeds", f"{first_seed}..{first_seed + 19}")
    holds, breaks = (float(found[end].removesuffix("/s")) for end in ("holds_at", "breaks_at"))
    assert breaks - holds >= 1
    (folder / "s.json").write_text(json.dumps(queue(4) | bound))
    others = json.loads(simulator.ballast(
        "sweep", "s.json", "--profile", "none", "--seeds", "1001..1200", "--json",
        "--set", f"workload.arrivals.poisson={found['holds_at']}", code=(0, 3)).stdout)
    assert others["missed"] <= 0.075 * others["runs"]


@pytest.mark.parametrize("first_seed", [1, 101, 201])
def test_a_blurred_frontier_is_not_rounded_to_zero(folder, first_seed):
    # Runs begin to break at about 5 %, but only at twice that loss do all of them.
    found = ask(folder, simulator.shipped("guide/first"), "frontier", "--require", "p99<=600ms",
                "--vary", "network.loss=0%:60%", "--seeds", f"{first_seed}..{first_seed + 4}")
    assert float(found["holds_at"].removesuffix("%")) > 0


def test_a_looser_objective_allows_no_less_load(folder):
    loads = [ask(folder, queue(1), "curve", "--objective", objective, "--no-plot",
                 "--no-bottleneck")["lines"][0]["within_objective"]
             for objective in ("p999=1s", "p999=4s", "p99=4s")]
    assert loads == sorted(loads) and 0.85 * SERVICE_RATE <= loads[1] < SERVICE_RATE
