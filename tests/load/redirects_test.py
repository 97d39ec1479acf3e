"""Clients reach every server, whatever stale redirects they get."""

import json

import pytest

import simulator


@pytest.mark.needs("raft")
@pytest.mark.parametrize("sticky", [False, True])
@pytest.mark.parametrize("retry_after", ["250ms", None])
@pytest.mark.parametrize("follower", [2, 3, 4, 5])
def test_clients_leave_a_leader_in_a_minority(folder, follower, retry_after, sticky):
    majority = [node for node in range(2, 6) if node != follower]
    (folder / "s.json").write_text(json.dumps({
        "duration": "20s", "nodes": {"server": {"count": 5, "algorithm": "raft"}},
        "workload": {"clients": 1, "arrivals": {"poisson": "20/s"}, "timeout": "2s",
                     "retry_after": retry_after, "sticky": sticky},
        "faults": [{"at": "1ms", "fire_timer": {"nodes": 1, "timer": "election"}},
                   {"at": "1s", "partition": [[1, follower], majority]}],
        "check": ["quorum_liveness"]}))
    simulator.ballast("run", "s.json", "--trace", "none", "--out", "out")
