"""Every kind of replicated log has a catch_up_time, or leaves a bound on it unjudged."""
import json
import pathlib
import random
import sys

import pytest

import everyday
import simulator
from catch_up_oracle import catch_up_time
from notes import require_reason

pytestmark = [pytest.mark.area, pytest.mark.needs("epaxos", "replication", "programs", "paxos")]

PROGRAM = {"program": f'"{sys.executable}" "{pathlib.Path(__file__).with_name("decided_log.py")}"'}
LOGS = pytest.mark.parametrize("log", [
    PROGRAM, {"algorithm": "epaxos"},
    *({"algorithm": "replica", "config": config} for config in (
        {"scheme": "asynchronous"}, {"scheme": "semi_synchronous", "semi_sync_timeout": "200ms"},
        {"scheme": "in_sync_replicas", "acks": "leader"}, {"unclean_election": True},
        {"flush_interval": "500ms"}))])
CUT = {"at": "1s", "isolate": 3}


def run(log, *faults, code=0, **more):
    nodes = {"db": {"count": 3, **log}}
    if log.get("algorithm") == "replica":
        nodes["watch"] = {"algorithm": "replica_monitor"}
    pathlib.Path("s.json").write_text(json.dumps({
        "duration": "5s", "nodes": nodes, "faults": faults,
        "workload": {"arrivals": {"poisson": "30/s"}, "timeout": "1s"}, **more}))
    return json.loads(simulator.ballast("run", "s.json", "--out", "out", "--trace", "facts",
                                        "--json", "--allow-programs", code=code).stdout)


def nodes_behind(summary):
    return [each["values"]["node"] for each in summary["findings"]
            if each["code"] == "replica_behind"]


@LOGS
@pytest.mark.parametrize("number", everyday.NUMBERS[:max(1, len(everyday.NUMBERS) // 6)])
def test_the_value_follows_from_the_trace(log, number):
    chance = random.Random(number)
    victims = [2, 3] if log is PROGRAM else [1, 1, 2, 3, [2, 3]]
    kinds = ["isolate", "pause"] + ["crash"] * (log is not PROGRAM)
    faults = [{"at": f"{at}ms", chance.choice(kinds): chance.choice(victims),
               "for": chance.choice(["80ms", "700ms"])} for at in (1000, 1500, 2500)]
    summary = run(log, *faults, seed=number, code=(0, 2))
    trace = [json.loads(line) for line in pathlib.Path("out/trace.jsonl").read_text().splitlines()]
    assert summary["metrics"]["catch_up_time_ns"] == catch_up_time(
        trace[1:], summary, ["n1", "n2", "n3"], log)


@LOGS
def test_only_a_replica_that_returns_meets_a_limit(log):
    limit = {"catch_up_time": "<6s"}
    assert nodes_behind(run(log, CUT, expect=limit, code=3)) == ["n3"]
    assert nodes_behind(run(log, CUT | {"for": "1s"}, expect=limit)) == []


@LOGS
def test_a_rolling_restart_waits_for_the_log(log):
    restart = {"at": "2s", "rolling_restart": {
        "nodes": [2, 3], "order": "descending", "down": "300ms", "wait_until": "caught_up"}}
    run(log, restart, duration="8s")
    require_reason(run(log, CUT, restart, code=2), "rolling_restart_unfinished", remaining=1)


def test_over_a_busy_link_the_entries_of_the_meantime_count_too():
    raft = {"algorithm": "raft", "config": {"election_timeout": ["2s", "3s"], "heartbeat": "500ms"}}
    busy = {"duration": "60s", "nic": {"bandwidth": "100Mbit/s", "backlog": None},
            "network": {"latency": "200us", "transport": "tcp"},
            "workload": {"start": "4s", "arrivals": {"periodic": "45/s"}, "value_size": 100_000,
                         "operations": {"write": 1}, "timeout": "20s", "retry_after": None}}
    # The link has 28 Mbit/s to spare for the 36 Mbit/s of five seconds.
    summary = run(raft, {"at": "5s", "crash": "follower", "for": "5s"}, **busy)
    assert summary["metrics"]["catch_up_time_ns"] > 0.9 * 5e9 * 36 / 28
    restart = {"nodes": "db", "order": "leader_last", "down": "5s", "wait_until": "caught_up"}
    summary = run(raft, {"at": "5s", "rolling_restart": restart}, **busy)
    assert summary["metrics"]["longest_outage_ns"] < 0.5e9


def test_a_snapshot_counts_only_if_the_node_states_it():
    def skipping(how, code):
        return run(PROGRAM | {"config": {"skips": how}}, CUT | {"for": "1s"},
                   expect={"catch_up_time": "<2s"}, code=code)
    assert skipping("openly", 0)["metrics"]["catch_up_time_ns"] == pytest.approx(1e9, abs=0.15e9)
    summary = skipping("silently", 2)
    require_reason(summary, "catch_up_unknown")
    assert summary["metrics"].get("catch_up_time_ns") is None and not nodes_behind(summary)


@pytest.mark.parametrize("algorithm", ["paxos", "quorum_store"])
def test_a_bound_without_a_log_is_not_judged(algorithm):
    summary = run({"algorithm": algorithm}, expect={"catch_up_time": "<1s"}, code=2)
    require_reason(summary, "catch_up_unknown")
