"""A durable server of registers and locks, or a balancer. The option `flaw` makes it misbehave."""
import json
import os
import sys
import time

HELLO = {
    "protocol": 1, "name": "service", "summary": "A server for tests.", "max_timeout": "100ms",
    "timers": ["tick"], "operations": ["read", "write", "acquire", "release", "work"],
    "options": {"flaw": "The mistake to make.", "reuse": "The answer to hello."}}
boots = 0


class Node:
    def __init__(self, boot):
        self.me, self.members = boot["self"], boot["members"]
        self.flaw = boot["options"].get("flaw")
        self.values, self.holders, self.sessions, self.jobs = {}, {}, {}, {}
        self.count = 0
        for record in boot["journal"]:
            self.execute(**record["body"])

    def execute(self, request, operation, key, value):
        self.count += 1
        session, result = tuple(request[:2]), 0
        if operation == "write":
            self.values[key] = value
        elif operation == "read" or operation == "acquire" and self.holders.get(key) == session:
            result = self.values.get(key, 0)
        elif operation == "acquire" and (key not in self.holders or self.flaw == "generous"):
            self.holders[key] = session
            result = self.values[key] = self.values.get(key, 0) + 1
        elif operation == "release" and self.holders.get(key) == session:
            del self.holders[key]
            result = 1
        self.sessions[session] = (request[2], result)

    def on_boot(self, _):
        if self.flaw == "panics" and self.count > 0:
            raise IndexError(f"tocommit({self.count}) is out of range")
        yield {"do": "timer", "timer": "tick", "after": "100ms"}

    def on_timer(self, _):
        if self.flaw == "hangs" or self.flaw == "hangs_once" and not os.path.exists("hung"):
            with open("hung", "a", encoding="utf-8") as file:
                file.write("x")
            time.sleep(600)
        if self.flaw in ("loops", "computes"):
            end = time.process_time() + (0.3 if self.flaw == "computes" else 600)
            while time.process_time() < end:
                pass
        odd = {"random": time.time_ns(), "leaks": boots}.get(self.flaw, 0)
        yield {"do": "send", "to": self.me, "type": "Tick", "body": {"odd": odd}}
        yield {"do": "timer", "timer": "tick", "after": 100_000_000}

    def on_message(self, _):
        return []

    def on_request(self, event):
        request = event["request"]
        if event["operation"] == "work":
            job = event["now"]  # unique across incarnations
            self.jobs[job] = request
            yield {"do": "request", "to": self.members[job % len(self.members)],
                   "request": [self.me, 0, job], "operation": "work", "work": event["work"]}
            return
        session = tuple(request[:2])
        if self.sessions.get(session, (0, 0))[0] < request[2]:
            body = {name: event[name] for name in ("request", "operation", "key", "value")}
            self.execute(**body)
            value = event["digest"]
            yield {"do": "persist", "type": "Command", "body": body, "facts": [
                {"proposed": {"value": value}}, {"decided": {"slot": self.count, "value": value}}]}
        if self.sessions[session][0] == request[2]:
            yield {"do": "reply", "request": request, "value": self.sessions[session][1]}

    def on_reply(self, event):
        request = self.jobs[event["request"][2]]
        yield {"do": "reply", "request": request, "outcome": event["outcome"]}


def main():
    global boots
    reuse = json.loads(sys.stdin.readline())["options"].get("reuse", True)
    print(json.dumps({**HELLO, "reuse": reuse}), flush=True)
    for line in sys.stdin:
        event = json.loads(line)
        if event["event"] == "boot":
            boots += 1
            node = Node(event)
        effects = list(getattr(node, "on_" + event["event"])(event))
        print(json.dumps({"effects": effects, "state": {"count": node.count}}), flush=True)


main()
