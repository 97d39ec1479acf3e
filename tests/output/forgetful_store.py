"""A store for lost_write_test.py. It loses a write in the way that the option `loses` names."""
import json
import sys

LOSSES = {"replaced": {"type": "Saved", "body": {"value": 0}, "replaces": True},
          "overwritten": {"type": "Saved", "body": {"slot": 1, "value": 0}},
          "superseded": {"type": "Saved", "body": {"value": 0}},
          "other_slot": {"type": "Saved", "body": {"slot": 2, "value": 0}},
          "same_sender": {"type": "Saved", "body": {"from": 1, "value": 0}},
          "other_key": {"type": "Saved", "body": {"key": 2, "value": 0}}}

options = json.loads(input())["options"]
loses = options["loses"]
print(json.dumps({"protocol": 1, "name": "forgetful", "timers": ["compact", "answer"],
                  "operations": ["read", "write"]}), flush=True)
for event in map(json.loads, sys.stdin):
    effects = []
    if event["event"] == "boot":
        value = 0
    elif event["event"] == "request" and event["operation"] == "read":
        effects = [{"do": "reply", "request": event["request"], "value": value}]
    elif event["event"] == "request":
        value, waiting = event["value"], event["request"]
        effects = [{"do": "timer", "timer": "compact", "after": "10ms"},
                   {"do": "timer", "timer": "answer", "after": options["answers_after"]}]
        if loses in LOSSES:
            position = {name: 1 for name in LOSSES[loses]["body"]}
            effects.append({"do": "persist", "type": "Saved", "body": position | {"value": value}})
    elif event["timer"] == "compact":
        value = 0
        effects = [{"do": "persist", **LOSSES[loses]}] if loses in LOSSES else []
    else:
        effects = [{"do": "reply", "request": waiting}]
    state = {"value": value} if loses == "state" else {}
    print(json.dumps({"effects": effects, "state": state}), flush=True)
