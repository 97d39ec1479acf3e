"""No seeds are wasted on forcing the elections of nodes that cannot be made to hold one."""

import csv
import json

import pytest

import simulator


@pytest.mark.needs("raft")
@pytest.mark.parametrize("config", [{"like": "etcd"}, {"ticks": True},
                                    {"reads": "lease", "check_quorum": True}])
def test_runs_reach_a_verdict_although_no_election_can_be_forced(folder, config):
    (folder / "s.json").write_text(json.dumps({
        "duration": "20s",
        "nodes": {"server": {"count": 3, "algorithm": "raft", "config": config}},
        "workload": {"clients": 3, "arrivals": {"poisson": "20/s"},
                     "operations": {"read": 1, "write": 1}}}))
    simulator.ballast("sweep", "s.json", "--seeds", "1..60", "--jobs", "1", "--out", "out")
    runs = list(csv.DictReader((folder / "out/runs.csv").read_text().splitlines()))
    assert sum(run["verdict"] == "held" for run in runs) >= 0.9 * len(runs)
