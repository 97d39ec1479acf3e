"""A log that states only `decided`. Node 1 decides a slot every 100 ms, and tells the others.

With the option `skips`, a node that has missed slots jumps over them, as a snapshot would.
"""
import json
import sys

TICK = {"do": "timer", "timer": "tick", "after": "100ms"}


class Node:
    def __init__(self, boot):
        self.me, self.members = boot["self"], boot["members"]
        self.skips = boot["options"].get("skips")
        self.slots = set()

    def decide(self, slot):
        self.slots.add(slot)
        return {"do": "observe", "fact": {"decided": {"slot": slot, "value": slot}}}

    def on_boot(self, _):
        if self.me == self.members[0]:
            yield TICK

    def on_timer(self, _):
        yield {"do": "observe", "fact": {"proposed": {"value": len(self.slots) + 1}}}
        yield self.decide(len(self.slots) + 1)
        yield {"do": "send", "to": self.members[1:], "type": "End", "body": {"at": len(self.slots)}}
        yield TICK

    def on_message(self, event):
        """Learns the three newest slots that it lacks, so that the log has holes for a while."""
        end = event["body"]["at"]
        missing = [slot for slot in range(end, 0, -1) if slot not in self.slots]
        if not self.skips:
            yield from map(self.decide, missing[:3])
        elif self.skips == "openly" and len(missing) > 1:
            self.slots.update(missing)
            yield {"do": "observe",
                   "fact": {"checkpointed": {"slot": end, "content": end, "taken_over": True}}}
        else:
            yield self.decide(end)

    def on_request(self, event):
        yield {"do": "reply", "request": event["request"], "value": 0}


def main():
    for event in map(json.loads, sys.stdin):
        if event["event"] == "hello":
            answer = {"protocol": 1, "name": "log", "timers": ["tick"], "operations": ["work"],
                      "options": {"skips": "Either openly or silently."}}
        else:
            if event["event"] == "boot":
                node = Node(event)
            answer = {"effects": list(getattr(node, "on_" + event["event"])(event))}
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    main()
