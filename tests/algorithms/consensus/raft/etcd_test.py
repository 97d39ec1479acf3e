"""Compares Raft under `like` with measured failovers of etcd, and prints both as a table.

A failover lasts from kill -9 of the leader until another member logs "became leader". The real
members ran on loopback and had no clients. A pre-vote and a vote took 1.9 ms together there, so a
simulated message takes 500 us.
"""
import csv
import json
import math
import pathlib
import statistics

import pytest

import simulator

pytestmark = pytest.mark.area

SEEDS = 1000
SHARES = (0.1, 0.5, 0.9)
# Version, members, --heartbeat-interval and --election-timeout; then the number of trials, their
# mean, p10, p50, p90, maximum and share above twice the election timeout. Times are milliseconds.
MEASURED = [
    (("3.4.23", 3, 100, 1000), (100, 1404, 1007, 1299, 2007, 2840, 0.1)),
    (("3.4.16", 3, 200, 1000), (200, 1295, 828, 1110, 2155, 2605, 0.13)),
    (("3.4.16", 5, 100, 1000), (200, 1226, 941, 1072, 2000, 2598, 0.095)),
    (("3.5.16", 3, 100, 1000), (200, 1270, 970, 1222, 1647, 1837, 0.0)),
    (("3.5.16", 3, 60, 300), (200, 341, 252, 321, 465, 754, 0.02)),
]


def simulate(version, members, heartbeat, timeout, **options):
    """The sorted times of the failovers. The first election is over when the leader is killed."""
    config = {"like": f"etcd {version[:3]}", **options}
    if (heartbeat, timeout) != (100, 1000):
        config.update(heartbeat=f"{heartbeat}ms", election_timeout=f"{timeout}ms")
    kill = 8 * timeout
    scenario = {"name": "failover", "duration": f"{2 * kill}ms", "network": {"latency": "500us"},
                "nodes": {"server": {"count": members, "algorithm": "raft", "config": config}},
                "faults": [{"at": f"{kill}ms", "crash": {"nodes": "leader", "refuse": True}}],
                "check": ["election_safety"]}
    pathlib.Path("etcd.json").write_text(json.dumps(scenario))
    simulator.ballast("sweep", "etcd.json", "--seeds", f"1..{SEEDS}", "--out", "out")
    runs = csv.DictReader(pathlib.Path("out/runs.csv").read_text().splitlines())
    return sorted(int(run["leader_since_ns"]) / 1e6 - kill for run in runs)


def share_above(times, limit):
    return sum(time > limit for time in times) / len(times)


def agrees(timeout, real, times):
    """Whether each real figure lies within three standard errors of the simulated distribution."""
    trials, mean, *percentiles, _, slow = real
    error = 3 * math.sqrt(1 / trials + 1 / SEEDS)
    shares = [(1 - share, share_above(times, time)) for share, time in zip(SHARES, percentiles)]
    shares.append((share_above(times, 2 * timeout), slow))
    return abs(mean - statistics.fmean(times)) <= error * statistics.stdev(times) and all(
        abs(expected - found) <= error * math.sqrt(expected * (1 - expected))
        for expected, found in shares)


def row(setting, side, figures):
    trials, *times, slow = figures
    cells = (*setting, side, trials, *(round(time) for time in times), f"{100 * slow:.1f} %")
    return "| " + " | ".join(map(str, cells)) + " |"


def test_failovers_agree_with_etcd():
    wrong = []
    print("| etcd | members | heartbeat | timeout | | trials | mean | p10 | p50 | p90 | max "
          "| over two timeouts |\n" + "|---" * 12 + "|")
    for setting, real in MEASURED:
        times, timeout = simulate(*setting), setting[-1]
        print(row(setting, "real", real))
        print(row([""] * 4, "Ballast", (
            SEEDS, statistics.fmean(times), *(times[int(share * SEEDS)] for share in SHARES),
            times[-1], share_above(times, 2 * timeout))))
        if not agrees(timeout, real, times):
            wrong.append(setting)
    assert not wrong


def test_the_comparison_rejects_a_raft_without_ticks():
    setting, real = MEASURED[0]
    assert not agrees(setting[-1], real, simulate(*setting, ticks=False))
