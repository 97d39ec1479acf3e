"""A Maelstrom node for g-set that sends its set to all others every second: gossip.py WAIT.

The node survives all faults but crashes. WAIT chooses the call in which it waits.
"""
import json
import select
import sys
import time

epoll, poll = select.epoll(), select.poll()
for each in (epoll, poll):
    each.register(0, select.POLLIN)
wait = {
    "select": lambda seconds: select.select([0], [], [], seconds)[0],
    "poll": lambda seconds: poll.poll(seconds * 1000),
    "epoll": epoll.poll,
    "busy": lambda seconds: poll.poll(0),
    "sleep": lambda seconds: poll.poll(0) or time.sleep(0.05),
}[sys.argv[1]]


def send(dest, **members):
    print(json.dumps({"src": me, "dest": dest, "body": members}), flush=True)


elements, others, due = set(), [], time.monotonic() + 1
while True:
    if time.monotonic() >= due:
        due = time.monotonic() + 1
        for other in others:
            send(other, type="gossip", elements=sorted(elements))
    if not wait(due - time.monotonic()):
        continue
    message = json.loads(sys.stdin.readline())
    me, body = message["dest"], message["body"]
    if body["type"] == "init":
        others = [node for node in body["node_ids"] if node != me]
    elements.update([body["element"]] if body["type"] == "add" else body.get("elements", []))
    if "msg_id" in body:
        result = {"value": sorted(elements)} if body["type"] == "read" else {}
        send(message["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"], **result)
