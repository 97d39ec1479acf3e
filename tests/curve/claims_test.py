"""The claims of `curve` and `frontier` hold for a queue whose formulas are known."""
import json

import pytest

import simulator
from formulas import erlang_tail

pytestmark = [pytest.mark.long, pytest.mark.needs("balancing")]

SERVICE_RATE = 100  # of one worker, per second


def queue(workers):
    """An M/M/c queue."""
    config = {"service": {"exponential": "10ms"}, "concurrency": workers}
    return {"duration": "20s", "network": {"latency": "1us"},
            "nodes": {"server": {"algorithm": "endpoint", "config": config}},
            "workload": {"arrivals": {"poisson": "50/s"}}}


def ask(folder, scenario, *words):
    (folder / "s.json").write_text(json.dumps(scenario))
    return json.loads(simulator.ballast(words[0], "s.json", *words[1:], "--json").stdout)


@pytest.mark.parametrize("workers", [1, 4, 8])
@pytest.mark.parametrize("first_seed", [1, 101])
def test_the_load_within_an_objective_meets_it_in_theory(folder, workers, first_seed):
    line, = ask(folder, queue(workers), "curve", "--objective", "p99=200ms", "--no-plot",
                "--no-bottleneck", "--seeds", f"{first_seed}..{first_seed + 2}")["lines"]
    capacity = workers * SERVICE_RATE
    exact = max(rate for rate in range(1, capacity)
                if erlang_tail(rate, 0.2, workers, SERVICE_RATE) < 0.01)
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


def test_a_frontier_says_that_its_bounds_are_not_judged_under_random_faults(folder):
    found = ask(folder, queue(1), "frontier", "--vary", "network.loss=0%:1%", "--seeds", "1",
                "--profile", "default", "--require", "failed<=100%", "--set", "duration=1s")
    assert "bounds_judged_as_written" in [each["code"] for each in found["warnings"]]


def test_a_looser_objective_allows_no_less_load(folder):
    loads = [ask(folder, queue(1), "curve", "--objective", objective, "--no-plot",
                 "--no-bottleneck")["lines"][0]["within_objective"]
             for objective in ("p999=1s", "p999=4s", "p99=4s")]
    assert loads == sorted(loads) and 0.85 * SERVICE_RATE <= loads[1] < SERVICE_RATE
