"""Small servers in Python, for the tests that need none of the real ones."""
import json
import os
import shlex
import sys

import pytest

import simulator

PYTHON = shlex.join([os.path.realpath(sys.executable), "-Su"])
# A store in memory, which answers each request on a connection of its own.
STORE = """values = dict()
print('starting empty')
while True:
    with own.accept()[0] as peer:
        words = peer.recv(999).decode().split()
        if not words: continue
        print(*words[:2])
        key, _, value = words[1].partition('=')
        if value: values[key] = value
        peer.sendall(('HTTP/1.0 ' + ANSWER).encode())"""
USUAL = r"('200 OK\r\n\r\n' + values[key] if key in values else '404 No\r\n\r\n')"
CLIENT = {"operations": {"write": {"send": "PUT /{key}={value}"}, "read": {
    "send": "GET /{key}", "value": r"^200 (\d+)", "absent": "^404"}}}
SCRIPT = {"script": [{"at": "100ms", "write": 7}, {"at": "900ms", "read": 0}]}
RESTART = [{"at": "500ms", "crash": 1, "for": "10ms"}]


def server(code, **keys):
    """A group that listens on port 80 as `own`, runs the code, and then sleeps."""
    lines = ["import errno, os, select, time", "from socket import *",
             "own = create_server(('', 80))", *code.splitlines(), "time.sleep(9999)"]
    return {"server": f"{PYTHON} main.py", **keys,
            "files": {"main.py": lines, **keys.get("files", {})}}


def shell(*lines, **keys):
    """A group that runs these lines of a shell script with its node's name as $1, then sleeps."""
    return {"server": "sh app.sh {name}", "ready": {"log": "started"}, **keys,
            "files": {"app.sh": ["echo started", *lines, "exec sleep 9999"]}}


def store(answer=USUAL, before="", **keys):
    group = server(before + "\n" + STORE.replace("ANSWER", answer), **{"client": CLIENT, **keys})
    return {"duration": "3s", "nodes": {"s": group}, "workload": {}}


@pytest.mark.needs("host")
class ServerCase(simulator.Case):
    def log(self, node):
        """Without the times."""
        path = self.folder / f"out/n{node}.log"
        lines = path.read_text().splitlines() if path.exists() else []
        return "\n".join(line.split("  ", 1)[1] for line in lines)

    def errors_in_history(self):
        lines = (self.folder / "out/history.jsonl").read_text().splitlines()
        return [each["error"] for each in map(json.loads, lines) if "error" in each]

    def logs(self, *groups, code=2, **more):
        """The log of n1. Without a workload, a run that goes well is inconclusive."""
        nodes = {f"g{i}": server(each) if isinstance(each, str) else each
                 for i, each in enumerate(groups)}
        self.play({"duration": "60s", "nodes": nodes}, code, **more)
        return self.log(1) if code in (1, 2) else ""


def commands_group(commands, **keys):
    """An idle group whose folder `tests` has these shell scripts, each given by name and text."""
    files = {f"tests/{name}": ["#!/bin/sh", *text.splitlines()] for name, text in commands.items()}
    return {"server": "sleep infinity", "ready": True, **keys,
            "files": files | keys.get("files", {})}


def template(commands, **workload):
    """A scenario of one node that runs these commands."""
    return {"duration": "5s", "nodes": {"tester": commands_group(commands)},
            "workload": {"template": "tests", **workload}}


def sends(message):
    """A line of a shell script that sends this message as an SDK would."""
    return f"echo {shlex.quote(json.dumps(message))} >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"
