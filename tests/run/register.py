"""A store of registers for trust_test.py. Each word in the file `flaws` changes its behaviour."""
import json
import sys

with open("flaws", encoding="utf-8") as file:
    FLAWS = file.read().split()


def on_request(event):
    key, is_write = event["key"], event["operation"] == "write"
    if "only_n1" in FLAWS and me != 1 or "stuck_writes" in FLAWS and is_write and has_restarted:
        return
    if "redirects" in FLAWS and me != 1:
        yield {"do": "reply", "request": event["request"], "outcome": "redirect", "leader": 1}
        return
    history = values.setdefault(key, [0, 0])
    if is_write and "forgets" not in FLAWS and event["request"] not in seen:
        history.append(event["value"])
        seen.extend([event["request"]] * ("dedupes" in FLAWS))
        if "volatile" not in FLAWS:
            yield {"do": "persist", "type": "Put",
                   "body": {name: event[name] for name in ("key", "value", "request")}}
    for _ in range(20 * ("chatty" in FLAWS)):
        yield {"do": "send", "to": me, "type": "Chat", "body": {}}
    value = 0 if is_write else history[-2 if "lags" in FLAWS else -1]
    yield {"do": "reply", "request": event["request"], "value": value}


print(json.dumps({"protocol": 1, "name": "register", "operations": ["read", "write"],
                  "max_timeout": "100ms", **json.loads(input())["options"]}), flush=True)
for line in map(json.loads, sys.stdin):
    effects = list(on_request(line)) if line["event"] == "request" else []
    if line["event"] == "boot":
        me, has_restarted = line["self"], line["now"] > 0
        seen = [each["body"]["request"] for each in line["journal"] if "dedupes" in FLAWS]
        values = {each["body"]["key"]: [0, each["body"]["value"]] for each in line["journal"]}
        effects = [json.loads(word) for word in FLAWS if word.startswith("{")]
        with open("boots", "a", encoding="utf-8") as file:
            file.write(".")
    print(json.dumps({"effects": effects}), flush=True)
