"""An acquire that takes longer than renewal_timeout fails, and leaves no lock behind."""
import json
import pathlib

import pytest

import simulator


@pytest.mark.needs("locks", "raft")
def test_a_late_grant_is_released_again(folder):
    script = [{"at": "8s", "client": 1, "server": 5, "acquire": 0},
              {"at": "30s", "client": 2, "server": 6, "acquire": 0}]
    (folder / "s.json").write_text(json.dumps({
        "duration": "35s",
        "nodes": {"store": {"count": 3, "algorithm": "raft"},
                  "cell": {"algorithm": "lock_service", "config": {"renewal_timeout": "50ms"}},
                  "app": {"count": 2, "algorithm": "lock_client"}},
        "workload": {"target": "app", "clients": 2, "timeout": "10s", "script": script},
        "faults": [{"at": "7900ms", "for": "1s",
                    "slow_disk": {"nodes": "store", "flush": "40ms"}}]}))
    simulator.ballast("run", "s.json", "--out", "out", code=(0, 2))
    history = map(json.loads, pathlib.Path("out/history.jsonl").read_text().splitlines())
    answers = [(each["type"], each.get("applied")) for each in history if each["type"] != "invoke"]
    assert answers == [("fail", None), ("ok", True)]
