"""A default timeout must not decide a latency in silence.

The oracle is the same run with timeouts so long that they never expire.
"""

import json
import pathlib

import pytest

import simulator
from notes import notes_in, require_note

CODE = "short_timeout"
LONG = "60s"
ELECTION = {"election_timeout": ["3s", "6s"]}
PAXOS = {"retransmit": LONG, "inquiry_interval": LONG}


def case(part, algorithm, patient, count=7, config=None, others=None, **group):
    """`patient` has the long timeouts, and `others` the groups that the algorithm needs."""
    nodes = {"server": {"count": count, "algorithm": algorithm, "config": config or {}, **group},
             **(others or {})}
    return pytest.param(nodes, patient, id=algorithm, marks=pytest.mark.needs(part))


CASES = [
    case("raft", "raft", ELECTION),
    case("raft", "raft", ELECTION, count=3, config={"like": "etcd"}),
    case("multi_paxos", "multi_paxos", ELECTION),
    case("viewstamped_replication", "viewstamped_replication", {"view_change_timeout": LONG}),
    case("epaxos", "epaxos", {"resend_interval": "30s", "recovery_timeout": LONG}),
    case("paxos", "paxos", PAXOS),
    case("fast_paxos", "fast_paxos", {**PAXOS, "takeover_timeout": LONG}),
    case("example", "echo", {"retry": LONG}),
    case("example", "two_phase_commit", {"timeout": LONG}),
    case("replication", "quorum_store", {"timeout": LONG}),
    case("replication", "replica", {"max_lag": LONG, "detector": {"timeout": LONG}}, count=3,
         others={"monitor": {"count": 3, "algorithm": "replica_monitor"}}),
    case("balancing", "balancer", {"timeout": LONG, "probe_failures": 1000}, count=1,
         members=["back"],
         others={"back": {"count": 3, "algorithm": "endpoint", "config": {"service": "1ms"}}}),
    case("placement", "shard_server", {"retransmit": "3s"}, count=3,
         others={"directory": {"algorithm": "shard_directory",
                               "config": {"detector": {"timeout": LONG}}}}),
    case("placement", "shard_router", {"suspect_after": "30s", "timeout": LONG}, count=1,
         members=["back"],
         others={"back": {"count": 3, "algorithm": "raft", "config": ELECTION}}),
]


def run(nodes, network, options=None):
    server = {**nodes["server"], "config": {**nodes["server"].get("config", {}), **(options or {})}}
    load = {"arrivals": {"closed": {"think": "333ms"}}}
    if server["algorithm"] in ("paxos", "fast_paxos"):  # Only the first request needs a decision.
        load["stop"] = "15500ms"
    pathlib.Path("s.json").write_text(json.dumps({
        "duration": "30s", "nodes": {**nodes, "server": server}, "network": network,
        "disk": {"flush": {"uniform": ["100us", "200us"]}},
        "workload": {"clients": 1, "start": "15s", "keys": 1000000, "retry_after": "4s",
                     **load}}))
    return json.loads(simulator.ballast("run", "s.json", "--trace", "none", "--out", "out",
                                        "--json", code=(0, 2)).stdout)


def noted_options(summary):
    return {note["setting"].removeprefix("nodes.server.config.")
            for note in notes_in(summary, CODE)}


def figures(summary):
    """A repeated message shifts the draws of the disks, so two runs agree only within those."""
    return summary["metrics"]["p50_ns"] / 1e6, summary["metrics"]["failed"] * 1000


@pytest.mark.area
@pytest.mark.parametrize("latency", [2, 40, 70, 95, 140, 240, 600])
@pytest.mark.parametrize("nodes, patient", CASES)
def test_defaults_give_the_latency_of_long_timeouts_or_a_note(nodes, patient, latency):
    network = {"latency": f"{latency}ms"}
    default, oracle = run(nodes, network), run(nodes, network, patient)
    assert not noted_options(oracle)
    if latency == 2:
        assert not noted_options(default)
    if not noted_options(default):
        assert figures(default) == pytest.approx(figures(oracle), abs=1)


@pytest.mark.needs("epaxos")
def test_epaxos_waits_for_a_fast_quorum_that_is_as_far_as_the_majority():
    summary = run({"server": {"count": 7, "algorithm": "epaxos"}}, {"latency": "40ms"})
    assert not noted_options(summary)
    assert figures(summary) == pytest.approx((4 * 40, 0), abs=1)


@pytest.mark.needs("epaxos")
@pytest.mark.parametrize("count, noted", [(5, set()), (7, {"resend_interval"})])
def test_a_fast_quorum_far_beyond_the_majority_gets_a_note(count, noted):
    far = {"from": [1, 2, 3, 4], "to": list(range(5, count + 1)), "latency": "70ms"}
    summary = run({"server": {"count": count, "algorithm": "epaxos"}}, {"links": [far]})
    assert noted_options(summary) == noted


@pytest.mark.needs("raft")
def test_the_note_has_the_round_trip_of_the_longest_path():
    ring = {"latency": "30ms", "topology": "ring"}
    note = require_note(run({"server": {"count": 7, "algorithm": "raft"}}, ring), CODE,
                        setting="nodes.server.config.election_timeout")
    assert note["values"].pop("slowest_link") == ["n1", "n4"]
    assert note["values"] == pytest.approx(
        {"timeout_ns": 150e6, "needed_ns": 2 * (3 * 30e6 + 199e3)}, abs=10)
