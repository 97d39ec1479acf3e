"""A store for no_facts_test.py that states no facts. Its options change its behaviour."""
import json
import sys


def on_request(event):
    key = 0 if options.get("one_register") else event["key"]
    if event["operation"] != "read" and event["request"] not in seen:
        body = {name: event[name] for name in ("operation", "value", "request")} | {"key": key}
        apply(body)
        yield {"do": "persist", "type": "Put", "body": body}
        yield {"do": "send", "to": others, "type": "Store", "body": body}
    result = values.get(key, 0) if event["operation"] == "read" else 0
    yield {"do": "reply", "request": event["request"], "value": result}


def apply(body):
    key, value = body["key"], body["value"]
    values[key] = values.get(key, []) + [value] if body["operation"] == "append" else value
    if not options.get("repeats"):
        seen.append(body["request"])


options = json.loads(input())["options"]
print(json.dumps({"protocol": 1, "name": "plain", "operations": ["read", "write"],
                  "max_timeout": "20ms", **options.get("hello", {})}), flush=True)
for line in map(json.loads, sys.stdin):
    effects = list(on_request(line)) if line["event"] == "request" else []
    if line["event"] == "message":
        apply(line["body"])
    if line["event"] == "boot":
        values, seen, states = {}, [], list(options.get("states", [{}]))
        others = [each for each in line["members"] if each != line["self"]]
        for record in line["journal"][options.get("skips", 0):]:
            apply(record["body"])
    state = states.pop(0) if len(states) > 1 else states[0]
    print(json.dumps({"effects": effects, "state": state}), flush=True)
