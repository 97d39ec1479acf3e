"""Speaks protocol 1 (scenarios/guide/reference/protocol.md) for the programs of the benchmark."""
import json
import sys

MS = 1_000_000


class Program:
    """One incarnation of a node. A message of the type Vote calls on_vote() with its fields."""

    def __init__(self, boot):
        self.me, self.members = boot["self"], boot["members"]
        self.others = [member for member in self.members if member != self.me]
        self.majority = len(self.members) // 2 + 1

    def handle(self, event):
        self.now, self.monotonic, self.effects = event["now"], event["monotonic"], []
        if event["event"] == "boot":
            self.on_boot(event["journal"])
        elif event["event"] == "request":
            self.on_request(event)
        elif event["event"] == "timer":
            self.on_timer(event["timer"])
        elif event["event"] == "message":
            getattr(self, "on_" + event["type"].lower())(event["from"], **event["body"])
        return {"effects": self.effects, "state": self.state()}

    def state(self):
        return None

    def persist(self, kind, body, **options):
        self.effects.append({"do": "persist", "type": kind, "body": body, **options})

    def send(self, to, kind, **body):
        self.effects.append({"do": "send", "to": to, "type": kind, "body": body})

    def set_timer(self, timer, after, max_after=None):
        self.effects.append({"do": "timer", "timer": timer, "after": after, "max_after": max_after})

    def reply(self, request, **response):
        self.effects.append({"do": "reply", "request": request, **response})

    def forward(self, to, event):
        request = {name: event[name] for name in ("request", "operation", "key", "value")}
        self.effects.append({"do": "request", "to": to, **request})


def serve(correct, mistakes):
    """Answers events until the input ends. The option `bug` selects the class of the node."""
    classes = {"none": correct, **mistakes}
    options = {"bug": "The planted mistake: " + ", ".join(classes) + "."}
    node = None
    for line in sys.stdin:
        event = json.loads(line)
        if event["event"] == "hello":
            answer = {"protocol": 1, "operations": ["read", "write"], "options": options,
                      **correct.HELLO}
            if event["options"].get("bug", "none") not in classes:
                answer["error"] = "bug must be one of " + ", ".join(classes)
        else:
            if event["event"] == "boot":
                node = classes[event["options"].get("bug", "none")](event)
            answer = node.handle(event)
        print(json.dumps(answer), flush=True)
