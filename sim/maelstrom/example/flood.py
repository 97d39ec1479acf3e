"""A first attempt at Maelstrom's broadcast workload: each node passes a new message on, once."""
import json
import sys

messages, neighbours = set(), []

for line in sys.stdin:
    request = json.loads(line)
    me, body = request["dest"], request["body"]

    def send(dest, **members):
        print(json.dumps({"src": me, "dest": dest, "body": members}), flush=True)

    result = {}
    if body["type"] == "topology":
        neighbours = body["topology"][me]
    elif body["type"] == "read":
        result = {"messages": sorted(messages)}
    elif body["type"] == "broadcast" and body["message"] not in messages:
        messages.add(body["message"])
        for neighbour in neighbours:
            send(neighbour, type="broadcast", message=body["message"])
    if "msg_id" in body:
        send(request["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"], **result)
