"""A value that is written twice makes no correct read stale."""
import json

import pytest

import simulator


@pytest.mark.needs("replication")
def test_a_read_may_see_the_second_write_before_it_is_answered(folder):
    script = [{"at": "1s", "write": {"key": 0, "value": 1}},
              {"at": "2s", "write": {"key": 0, "value": 2}},
              {"at": "3s", "write": {"key": 0, "value": 1}},
              {"at": "3100ms", "client": 2, "read": 0}]
    (folder / "s.json").write_text(json.dumps({
        "duration": "4s",
        "nodes": {"replica": {"count": 3, "algorithm": "replica", "config": {"scheme": "chain"}},
                  "monitor": {"algorithm": "replica_monitor"}},
        "workload": {"clients": 2, "script": script}, "expect": {"stale_reads": "<=0%"},
        "faults": [{"at": "2500ms", "latency": {"to": "c1", "add": "200ms"}}]}))
    simulator.ballast("run", "s.json", "--trace", "none")
