"""Large values fill the NIC. Overload must be refused, and slowness must be explained."""
import json
from pathlib import Path

import pytest

import simulator
from notes import notes_in

pytestmark = [pytest.mark.area, pytest.mark.needs(
    "raft", "multi_paxos", "viewstamped_replication", "epaxos", "replication")]

LEADERS = ["raft", "multi_paxos", "viewstamped_replication"]


def group(algorithm, transport, value_size, rate, **config):
    """Three nodes can each send 12.5 MB a second."""
    nodes = {"s": {"count": 3, "algorithm": algorithm, "config": config}}
    if algorithm == "replica":
        nodes["monitor"] = {"count": 1, "algorithm": "replica_monitor"}
    return {"duration": "25s", "nodes": nodes, "disk": {"flush": "1ms"},
            "network": {"transport": transport}, "nic": {"bandwidth": "100Mbit/s"},
            "workload": {"start": "1s", "retry_after": None, "clients": 1, "timeout": "5s",
                         "arrivals": {"periodic": f"{rate}/s"}, "operations": {"write": 1},
                         "keys": 5, "value_size": value_size}}


def run(scenario, code=0, **more):
    Path("s.json").write_text(json.dumps({**scenario, **more}))
    simulator.ballast("run", "s.json", "--out", "out", code=code)
    return json.loads(Path("out/summary.json").read_text())


def crash(nodes):
    return [{"at": "2s", "crash": {"nodes": nodes, "refuse": True}, "for": "10s"}]


@pytest.mark.parametrize("algorithm", LEADERS)
def test_a_value_that_outlasts_the_election_timeout_gets_a_note(algorithm):
    for value_size, count in (600_000, 0), (1_000_000, 1):
        summary = run(group(algorithm, "tcp", value_size, 1), code=(0, 2), duration="3s")
        assert len(notes_in(summary, "short_timeout")) == count


@pytest.mark.parametrize("algorithm, config, faults", [
    ("raft", {}, []), ("raft", {}, [{"at": "900ms", "crash": "follower"}]),
    ("multi_paxos", {"thrifty": True}, []), ("replica", {"scheme": "chain"}, [])])
def test_a_node_with_an_overloaded_nic_refuses_requests(algorithm, config, faults):
    scenario = group(algorithm, "tcp", 100_000, 200, max_pending=None, **config)
    summary = run(scenario, duration="4s", faults=faults)
    # The NIC sends at most 125 of the 200 values of each second.
    assert summary["nodes"]["refused"] > 200


@pytest.mark.parametrize("algorithm", LEADERS)
def test_the_backlog_of_a_slow_link_is_no_stall(algorithm):
    # Each value that is sent during the fault blocks its link for two minutes.
    fault = {"at": "2s", "bandwidth": {"rate": "5000/s", "queue": 10}, "for": "100ms"}
    scenario = group(algorithm, "datagram", 600_000, 20)
    scenario["workload"]["retry_after"] = "250ms"
    run(scenario, code=(0, 2), duration="5s", nic={}, network={"fifo": True}, check=["liveness"],
        faults=[fault])


def test_a_sweep_draws_no_election_timeout_that_one_value_outlasts():
    Path("s.json").write_text(json.dumps(group("raft", "datagram", 600_000, 1)))
    for seed in range(1, 21):
        simulator.ballast("run", "s.json", "--profile", "default", "--seed", seed, "--until", "1ms",
                          "--out", "out", code=2)
        told = simulator.ballast("validate", "out/scenario.resolved.json", "--json").stdout
        notes = notes_in(json.loads(told)["files"][0], "short_timeout")
        assert not [each for each in notes if each["setting"].endswith("election_timeout")], seed


@pytest.mark.parametrize("algorithm", [*LEADERS, "epaxos", "replica"])
@pytest.mark.parametrize("value_size", [5_000, 100_000])
def test_the_return_of_a_replica_is_harmless_or_has_a_note(algorithm, value_size):
    scenario = group(algorithm, "tcp", value_size, 20)
    scenario["workload"]["retry_after"] = "1s"
    summary = run(scenario, faults=crash("follower" if algorithm in LEADERS else "n3"))
    assert bool(notes_in(summary, "slow_catch_up")) == (value_size == 100_000)
    assert value_size == 100_000 or summary["metrics"]["failed"] == 0


def test_a_limit_on_the_bytes_of_a_message_cures_raft():
    scenario = group("raft", "tcp", 100_000, 20, max_batch_bytes=300_000, empty_heartbeats=True)
    summary = run(scenario, faults=crash("follower"))
    assert (summary["metrics"]["failed"], summary["metrics"]["elections"]) == (0, 1)
    assert not notes_in(summary, "slow_catch_up")
