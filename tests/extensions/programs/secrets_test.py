"""A value from the user's environment is in no file of a result, wherever a program puts it."""
import json
import shlex
import sys

import pytest

import simulator

pytestmark = pytest.mark.gate

# Nodes pass the token around in every text that the protocol has, and insist on getting it back.
NODE = """
import json, os, sys
token = os.environ["TOKEN"]
body = {token: token}
for e in map(json.loads, sys.stdin):
    effects = []
    if e["event"] == "hello":
        print(json.dumps(dict(protocol=1, name=token, summary=token, timers=[token],
                              options=body, operations=["write"])), flush=True)
        continue
    if e["event"] == "boot":
        me, is_restart = e["self"], bool(e["journal"])
        assert all(each == dict(type=token, body=body) for each in e["journal"])
        effects.append(dict(do="timer", timer=token, after="100ms"))
    if e["event"] == "timer":
        assert e["timer"] == token
        effects += [dict(do="persist", type=token, body=body),
                    dict(do="send", to=3 - me, type=token, body=body),
                    dict(do="observe", fact={token: body})]
    if e["event"] == "message":
        assert (e["type"], e["body"]) == (token, body)
    if e["event"] == "timer" and is_restart:
        effects = [dict(do="fail", sentence="done with " + token)]
    print(token, file=sys.stderr, flush=True)
    print(json.dumps(dict(effects=effects, state={"role": token, **body})), flush=True)
"""


@pytest.mark.parametrize("command", ["run", "sweep"])
def test_no_text_of_the_protocol_carries_a_secret_into_a_result(folder, command):
    (folder / "node.py").write_text(NODE)
    (folder / "s.json").write_text(json.dumps({
        "duration": "2s", "faults": [{"at": "1s", "crash": 1, "for": "100ms"}],
        "nodes": {"app": {"count": 2, "environment": ["TOKEN"],
                          "program": shlex.join([sys.executable, "-S", "node.py"])}}}))
    more = ["--seeds", "1..20", "--profile", "default"] if command == "sweep" else []
    done = simulator.ballast(command, "s.json", "--allow-programs", "--out", "out", *more, code=1,
                             env={"TOKEN": "hunter2-xyzzy"})
    assert "done with $TOKEN" in done.stdout and "hunter" not in done.stdout + done.stderr
    files = [each for each in (folder / "out").rglob("*") if each.is_file()]
    assert [each.name for each in files if b"hunter" in each.read_bytes()] == []


MAELSTROM_NODE = """
import json, os, sys
for message in map(json.loads, sys.stdin):
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "generate":
        reply["id"] = f"{os.environ['TOKEN']} {message['src']} {body['msg_id']}"
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
"""


def test_no_reply_of_a_maelstrom_node_carries_a_secret_into_a_result(folder):
    (folder / "node.py").write_text(MAELSTROM_NODE)
    (folder / "s.json").write_text(json.dumps({
        "duration": "1s", "workload": {"arrivals": {"poisson": "20/s"}},
        "nodes": {"app": {"environment": ["TOKEN"], "protocol": "maelstrom",
                          "config": {"workload": "unique-ids"},
                          "program": shlex.join([sys.executable, "-S", "node.py"])}}}))
    simulator.ballast("run", "s.json", "--allow-programs", "--out", "out",
                      env={"TOKEN": "hunter2-xyzzy"})
    assert "$TOKEN" in (folder / "out/history.jsonl").read_text()
    files = [each for each in (folder / "out").rglob("*") if each.is_file()]
    assert [each.name for each in files if b"hunter" in each.read_bytes()] == []
