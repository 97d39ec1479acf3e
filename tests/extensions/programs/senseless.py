"""The node of senseless_test.py. Its seed chooses answers from the file in its argument."""
import json
import random
import sys

with open(sys.argv[1], encoding="utf-8") as file:
    plan = json.load(file)
for line in sys.stdin:
    event = json.loads(line)
    answer = {}
    if event["event"] == "hello":
        answer = {"protocol": 1, "name": "senseless", "timers": ["next", "other"]}
    elif event["event"] == "boot":
        chance = random.Random(event["seed"])
        left = chance.sample(plan["answers"], min(3, len(plan["answers"])))
    if event["event"] == "boot" or event.get("timer") == "next":
        effects = left.pop() if event["event"] == "timer" else []
        timer = {"do": "timer", "timer": "next", "after": 0, "max_after": plan["within"] // 3}
        answer = {"effects": effects + ([timer] if left else [])}
    print(json.dumps(answer), flush=True)
