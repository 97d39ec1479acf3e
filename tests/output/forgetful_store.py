"""A store for whole_story_test.py. It loses a write in the way that the option `loses` names."""
import json
import sys

LOSSES = {"replaced": {"type": "Saved", "body": {"value": 0}, "replaces": True},
          "cut": {"type": "Cut", "body": {"length": 0}}}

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
                   {"do": "timer", "timer": "answer", "after": "5ms"}]
        if loses in LOSSES:
            effects.append({"do": "persist", "type": "Saved", "body": {"value": value}})
        if "note" in options:
            effects.append({"do": "persist", "type": "Note", "body": {"text": options["note"]}})
    elif event["timer"] == "compact":
        value = 0
        effects = [{"do": "persist", **LOSSES[loses]}] if loses in LOSSES else []
    else:
        effects = [{"do": "reply", "request": waiting}]
    state = {"value": value} if loses == "state" else {}
    print(json.dumps({"effects": effects, "state": state}), flush=True)
