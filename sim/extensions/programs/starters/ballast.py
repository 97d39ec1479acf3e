"""Speaks Ballast's protocol: reads one event per line, and answers each with one line of effects.

Standard output belongs to the protocol, so log to sys.stderr.
"""
import json
import sys

_effects = []


def send(to, kind, **body):
    """Sends a message to a node or a list of nodes. It may be lost, late or duplicated."""
    _effects.append({"do": "send", "to": to, "type": kind, "body": body})


def persist(kind, **body):
    """Writes a record to the journal. Messages, replies and facts wait until it is on disk."""
    _effects.append({"do": "persist", "type": kind, "body": body})


def set_timer(name, after, max_after):
    """Fires the timer once, at a random time between the two durations."""
    _effects.append({"do": "timer", "timer": name, "after": after, "max_after": max_after})


def reply(request, value):
    """Answers a client."""
    _effects.append({"do": "reply", "request": request, "value": value})


def observe(fact, **fields):
    """States a fact for the checks."""
    _effects.append({"do": "observe", "fact": {fact: fields}})


def serve(make_node, **hello):
    node = None
    for line in sys.stdin:
        event = json.loads(line)
        if event["event"] == "hello":
            print(json.dumps({"protocol": 1, **hello}), flush=True)
            continue
        if event["event"] == "boot":  # Ballast reuses the process, so nothing may survive a boot
            node = make_node(event["self"], event["members"], event["journal"])
        elif event["event"] == "request":
            node.on_request(event["request"], event["value"])
        elif event["event"] == "message":
            node.on_message(event["from"], event["type"], event["body"])
        elif event["event"] == "timer":
            node.on_timer()
        print(json.dumps({"effects": _effects}), flush=True)
        _effects.clear()
