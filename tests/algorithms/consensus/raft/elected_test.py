"""The checks hear of every leader before its followers do."""
import json

import pytest

import simulator


@pytest.mark.parametrize("config", [{}, {"heartbeats": "independent"}, {"parallel_writes": True}])
def test_a_leader_that_dies_with_its_first_message_was_elected(folder, config):
    (folder / "s.json").write_text(json.dumps({
        "duration": "2s", "disk": {"flush": "10ms"}, "check": ["election_safety"],
        "nodes": {"s": {"count": 3, "algorithm": "raft", "config": config}},
        "faults": [{"at": "0s", "when": {"what": "sent", "of": "AppendEntries"},
                    "crash": "trigger"}]}))
    simulator.ballast("run", "s.json", "--trace", "messages", "--out", "out")
    elected, seen = set(), set()
    for record in map(json.loads, (folder / "out/trace.jsonl").read_text().splitlines()[1:]):
        if record.get("name") == "elected":
            elected.add((record["node"], record["fields"]["term"]))
        elif (record["what"], record.get("name")) == ("sent", "AppendEntries"):
            seen.add((record["node"], record["fields"]["term"]))
            assert seen <= elected
    assert len(seen) >= 2
