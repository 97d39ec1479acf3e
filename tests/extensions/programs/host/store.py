"""Maelstrom's g-set in a file, for one node: store.py STYLE. Each function below is a style."""
import json
import os
import sys


def write(path, mode, elements, sync=True):
    with open(path, mode, encoding="ascii") as file:
        # Two elements do not fit into one block.
        file.write("".join(f"{each:>3000}\n" for each in elements))
        file.flush()
        if sync:
            os.fsync(file.fileno())


def append(elements):
    write("data/set", "a", elements[-1:])


def append_without_sync(elements):
    write("data/set", "a", elements[-1:], sync=False)


def rewrite(elements):
    write("data/set", "w", elements)


def rename(elements, sync=True):
    write("data/new", "w", elements, sync)
    os.rename("data/new", "data/set")
    os.fsync(os.open("data", os.O_RDONLY))


def rename_without_sync(elements):
    rename(elements, sync=False)


os.makedirs("data", exist_ok=True)
with open("data/set", "a+b") as saved:
    saved.seek(0)
    whole = saved.read().split(b"\n")[:-1]
    saved.truncate(3001 * len(whole))
os.sync()
kept = [int(each) for each in whole if each.strip(b" \0")]
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "add":
        kept.append(body["element"])
        globals()[sys.argv[1]](kept)
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "read":
        reply["value"] = sorted(set(kept))
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
