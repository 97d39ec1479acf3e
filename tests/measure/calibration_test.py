"""Counts how often equal systems get a winner, and how often a 95 % interval covers the truth.

The truth is the value of thousands of other seeds. BALLAST_TRIALS sets the number of comparisons,
and BALLAST_FIRST their first seed; `pytest -s` prints the shares.
"""
import collections
import json
import math
import os
import pathlib

import pytest

import everyday
from simulator import ballast

pytestmark = [pytest.mark.long, pytest.mark.needs("raft", "balancing")]

TRIALS = int(os.environ.get("BALLAST_TRIALS", 60))
SEEDS = 10  # This is the default of `compare`.
RAFT = {"count": 3, "algorithm": "raft",
        "config": {"election_timeout": ["1s", "2s"], "heartbeat": "300ms"}}
POOL = {"lb": {"algorithm": "balancer", "members": ["web"], "config": {"policy": "random"}},
        "web": {"count": 4, "algorithm": "endpoint",
                "config": {"service": {"exponential": "20ms"}}}}
# In each of these it makes no difference whether n2 or n3 crashes. In the first two, a third of the
# runs thereby lose their leader. With seven nodes, it often happens in none of the ten runs.
SYSTEMS = {
    "failover": {"nodes": {"db": RAFT}, "workload": {
        "start": "3s", "arrivals": {"poisson": "10/s"}}},
    "closed loop": {"nodes": {"db": RAFT}, "workload": {
        "start": "3s", "timeout": "500ms", "arrivals": {"closed": {"think": "50ms"}}}},
    "rare failover": {"nodes": {"db": RAFT | {"count": 7}}, "workload": {
        "start": "3s", "arrivals": {"poisson": "10/s"}}},
    "pool": {"nodes": POOL, "workload": {"timeout": "1s", "arrivals": {"poisson": "100/s"}}}}


def exceeds(count, trials, share):
    """Whether so many events are too many for this share, beyond a chance of 1 in 1,000."""
    def log_chance(k):
        return (math.log(math.comb(trials, k)) + k * math.log(share)
                + (trials - k) * math.log(1 - share))
    return sum(math.exp(log_chance(k)) for k in range(count, trials + 1)) < 1e-3


def ask(*words):
    return json.loads(ballast(*words, "-j1", "--json", code=(0, 2)).stdout)


def covers(estimate, truth):
    truth = math.inf if truth is None else truth  # The latency lands on a failed request.
    return estimate["low"] <= truth and (estimate["high"] is None or truth <= estimate["high"])


@pytest.mark.parametrize("name", SYSTEMS)
def test_equal_systems_seldom_get_a_winner_and_intervals_cover(name):
    pathlib.Path("s.json").write_text(
        json.dumps(SYSTEMS[name] | {"duration": "8s", "faults": [{"at": "4s", "crash": 2}]}))
    starts = range(everyday.FIRST, everyday.FIRST + TRIALS * SEEDS, SEEDS)
    other_seeds = f"{starts.stop}..{starts.stop + 2 * TRIALS * SEEDS}"
    truth = ask("sweep", "s.json", "--seeds", other_seeds)["values"][0]
    truth = {key: each for key, each in truth.items() if isinstance(each, dict) and "unit" in each}
    winners, covered = 0, collections.defaultdict(list)
    for start in starts:
        compared = ask("compare", "s.json", "--vary", "faults.0.crash=2,3",
                       "--seeds", f"{start}..{start + SEEDS - 1}")
        winners += compared["winner"] is not None
        for key, exact in truth.items():
            if compared["values"][0][key]["low"] is not None:
                covered[key].append(covers(compared["values"][0][key], exact["value"]))
        for pair in compared["differences"]:
            if pair["difference"]["low"] is not None:
                covered["difference of " + pair["metric"]].append(covers(pair["difference"], 0))

    print(f"\n{name}: a winner in {winners} of {TRIALS} comparisons")
    for key, hits in covered.items():
        print(f"  {key}: {sum(hits)} of {len(hits)} intervals cover")
    assert not exceeds(winners, TRIALS, 0.05)
    assert all(len(covered[key]) > TRIALS / 2 for key in ("mean_ns", "p99_ns", "longest_outage_ns"))
    assert not [key for key, hits in covered.items() if exceeds(hits.count(False), len(hits), 0.1)]


# None of these settings makes a difference to the clients, but each gives other runs.
EQUAL_CELLS = ("--vary", "faults.0.crash=2,3,4,5", "--vary", "faults.0.at=4s,4001ms,4002ms")


@pytest.mark.parametrize("name, metric", [("rare failover", "longest_outage"), ("pool", "mean")])
def test_a_grid_of_equal_cells_seldom_has_a_winner_and_its_choice_is_not_flattered(name, metric):
    pathlib.Path("s.json").write_text(
        json.dumps(SYSTEMS[name] | {"duration": "8s", "faults": [{"at": "4s", "crash": 2}]}))
    seeds_of_trial = 4 * SEEDS  # The choice takes three fresh seeds for each of the first ones.
    trials = TRIALS // 2
    starts = range(everyday.FIRST, everyday.FIRST + trials * seeds_of_trial, seeds_of_trial)
    other_seeds = f"{starts.stop}..{starts.stop + 2 * TRIALS * SEEDS}"
    key = metric + "_ns"
    truth = ask("sweep", "s.json", "--seeds", other_seeds)["values"][0][key]["value"]
    winners, covered, first_values, fresh_values = 0, [], [], []
    for start in starts:
        told = ask("compare", "s.json", *EQUAL_CELLS, "--metrics", metric,
                   "--seeds", f"{start}..{start + SEEDS - 1}")
        winners += told["winner"] is not None
        fresh = told["confirmation"][key]
        if fresh["low"] is not None:
            covered.append(covers(fresh, truth))
        fresh_values.append(fresh["value"])
        first_values += [row[key]["value"] for row in told["values"] if row["of"] == told["choice"]]

    first_bias = sum(first_values) / trials / truth - 1
    fresh_bias = sum(fresh_values) / trials / truth - 1
    print(f"\n{name}: a winner in {winners} of {trials} grids; {sum(covered)} of {len(covered)} "
          f"intervals cover; bias {first_bias:+.1%} with the first seeds, {fresh_bias:+.1%} with "
          "fresh ones")
    assert not exceeds(winners, trials, 0.05)
    assert len(covered) > trials / 2 and not exceeds(covered.count(False), len(covered), 0.1)
    assert first_bias < fresh_bias
