"""A replicated log recovers from crashes even if its values are large and its NICs are slow."""
import json
import pathlib

import pytest

import simulator

pytestmark = [pytest.mark.area, pytest.mark.needs("raft", "multi_paxos", "viewstamped_replication")]

LOGS = pytest.mark.parametrize("algorithm", ["raft", "multi_paxos", "viewstamped_replication"])
# Either load takes about 30 % of the leader's NIC.
LOADS = pytest.mark.parametrize("size, rate", [(100_000, 20), (600_000, 3)])


def run(algorithm, size, rate, victim, transport="datagram", **config):
    pathlib.Path("s.json").write_text(json.dumps({
        "duration": "30s", "nic": {"bandwidth": "100Mbit/s"},
        "network": {"latency": "200us", "transport": transport},
        "nodes": {"db": {"count": 3, "algorithm": algorithm, "config": config}},
        "workload": {"start": "1s", "arrivals": {"periodic": f"{rate}/s"}, "value_size": size,
                     "operations": {"write": 1}, "timeout": "2s"},
        "faults": [{"at": "3s", "crash": victim, "for": "10s"}]}))
    done = simulator.ballast("run", "s.json", "--out", "out", "--trace", "none", "--json")
    return json.loads(done.stdout)["metrics"]


@LOGS
@LOADS
@pytest.mark.parametrize("transport", ["datagram", "tcp"])
@pytest.mark.parametrize("victim", ["follower", "leader"])
def test_a_node_that_returns_catches_up_and_costs_few_requests(algorithm, size, rate, transport,
                                                               victim):
    metrics = run(algorithm, size, rate, victim, transport)
    assert metrics["failed"] < 0.05
    # It lacks 160 Mbit, and the leader has about 70 Mbit/s to spare.
    assert 1.4e9 < metrics["catch_up_time_ns"] < 8e9


@LOGS
def test_without_the_limit_its_return_is_an_outage(algorithm):
    assert run(algorithm, 100_000, 20, "follower", max_batch_bytes=None)["failed"] > 0.05
