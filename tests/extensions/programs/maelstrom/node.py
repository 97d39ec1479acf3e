"""A Maelstrom node for every workload: node.py WORKLOAD STORE [CHANGE].

With the store lin-kv, the node keeps all state in one key of that service, and is correct under
every fault. A weaker service, or the store "memory", makes it wrong. CHANGE is Python code that
spoils each `reply` to a client before it is sent.
"""
import json
import sys

WORKLOAD, STORE, *CHANGES = sys.argv[1:]


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def execute(state, body):
    """Changes the state, and returns the members of the reply."""
    kind, key = body["type"], str(body.get("key"))
    if WORKLOAD == "lin-kv":
        if kind != "write" and key not in state:
            return {"type": "error", "code": 20}
        if kind == "cas" and state[key] != body["from"]:
            return {"type": "error", "code": 22}
        if kind == "read":
            return {"value": state[key]}
        state[key] = body["value" if kind == "write" else "to"]
    elif kind == "echo":
        return {"echo": body["echo"]}
    elif kind == "generate":
        state["id"] = state.get("id", 0) + 1
        return {"id": state["id"]}
    elif kind in ("add", "broadcast"):
        state.setdefault("all", []).extend(
            body[each] for each in ("message", "element", "delta") if each in body)
    elif kind == "read":
        added = state.get("all", [])
        value = sum(added) if WORKLOAD.endswith("counter") else sorted(set(added))
        return {"messages" if WORKLOAD == "broadcast" else "value": value}
    elif kind == "send":
        log = state.setdefault(key, [])
        log.append([10 + 2 * len(log), body["msg"]])  # offsets may have gaps
        return {"offset": log[-1][0]}
    elif kind == "poll":
        return {"msgs": {k: [pair for pair in state.get(k, []) if pair[0] >= offset][:3]
                         for k, offset in body["offsets"].items()}}
    elif kind == "commit_offsets":
        state.setdefault("committed", {}).update(body["offsets"])
    elif kind == "list_committed_offsets":
        return {"offsets": state.get("committed", {})}
    elif kind == "txn":
        done = []
        for f, k, value in body["txn"]:
            if f != "r":
                state[str(k)] = value if f == "w" else state.get(str(k), []) + [value]
            done.append([f, k, state.get(str(k)) if f == "r" else value])
        return {"txn": done}
    return {}


def serve(client, body):
    """Yields requests to the store, and receives its replies."""
    result = execute(memory, body) if STORE == "memory" else None
    while result is None:
        before = (yield {"type": "read"}).get("value", "{}")
        state = json.loads(before)
        result = execute(state, body)
        swap = {"type": "cas", "from": before, "to": json.dumps(state),
                "create_if_not_exists": True}
        if swap["to"] != before and (yield swap)["type"] == "error":
            result = None
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **result}
    for change in CHANGES:
        exec(change)
    send(client, reply)


def resume(task, reply):
    try:
        send(STORE, {"key": "state", "msg_id": len(tasks), **task.send(reply)})
        tasks.append(task)
    except StopIteration:
        pass


memory, tasks = {}, []
for line in sys.stdin:
    message = json.loads(line)
    me, got = message["dest"], message["body"]
    if got["type"] in ("init", "topology"):
        print(json.dumps(got), file=sys.stderr, flush=True)
        send(message["src"], {"type": got["type"] + "_ok", "in_reply_to": got["msg_id"]})
    elif message["src"] == STORE:
        resume(tasks[got["in_reply_to"]], got)
    else:
        resume(serve(message["src"], got), None)
