"""A default sweep finds a store that mishandles a value which it has seen before."""
import json

import pytest

import simulator

STORE = """import json, sys
values, seen = {}, set()
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "write" and (body["key"], body["value"]) not in seen:
        values[body["key"]] = body["value"]
        if sys.argv[1] == "drops":
            seen.add((body["key"], body["value"]))
    if body["type"] == "read" and body["key"] in values:
        reply["value"] = values[body["key"]]
    elif body["type"] == "read":
        reply.update(type="error", code=20)
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
"""


@pytest.mark.needs("programs")
@pytest.mark.parametrize("kind, code", [("drops", 1), ("correct", 0)])
def test_a_store_that_drops_a_repeated_value_is_found(kind, code, folder):
    (folder / "store.py").write_text(STORE)
    (folder / "s.json").write_text(json.dumps({
        "duration": "5s",
        "nodes": {"server": {"program": f"python3 -S store.py {kind}", "protocol": "maelstrom",
                             "config": {"workload": "lin-kv"}}},
        "workload": {"clients": 2, "arrivals": {"poisson": "10/s"},
                     "operations": {"read": 1, "write": 1}}}))
    simulator.ballast("sweep", "s.json", "--profile", "maelstrom", "--seeds", "1..40",
                      "--fail-fast", "--shrink", "0s", "--allow-programs", code=code)
