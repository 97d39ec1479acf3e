"""Compares Ballast's TCP with Linux's, as recorded in recorded.json.

With BALLAST_RECORD=1, the test first measures this machine (45 s) and rewrites that file.
"""
import asyncio
import json
import os
import pathlib
import platform
import sys

import pytest

import simulator
from differential import csv_line, published
from probes import FAULT_AT, KNOWN_MISSES, PROBES, figures, run_all

pytestmark = [pytest.mark.area, pytest.mark.needs("programs")]

RECORD = pathlib.Path(__file__).with_name("recorded.json")

# Node 1 sends to node 2.
NODE = """\
import json, sys
begins, period, count = map(int, sys.argv[1:])
for line in sys.stdin:
    event, answer = json.loads(line), {}
    if event["event"] == "hello":
        answer = {"protocol": 1, "name": "probe", "timers": ["write"],
                  "handles_connection_errors": True}
    elif event["event"] == "boot" and event["self"] == 1:
        number = 0
        answer = {"effects": [{"do": "timer", "timer": "write", "after": begins}]}
    elif event["event"] == "timer" and number < count:
        number += 1
        answer = {"effects": [{"do": "send", "to": 2, "type": "Data"},
                              {"do": "timer", "timer": "write", "after": period}]}
    print(json.dumps(answer), flush=True)
"""


def ns(seconds):
    return round(seconds * 1e9)


def simulate(probe, seed, folder):
    fault = {"loss": {"loss": {"rate": f"{probe.loss:.0%}", "to": 2}},
             "cut": {"cut": {"from": 1, "to": 2}}, "cut back": {"cut": {"from": 2, "to": 1}},
             "kill": {"crash": {"nodes": 2, "refuse": True}}, "freeze": {"pause": 2},
             "power loss": {"crash": 2}}[probe.fault]
    program = f"{sys.executable} -S node.py {ns(probe.begins)} {ns(probe.period)} {probe.count()}"
    (folder / "node.py").write_text(NODE)
    (folder / "probe.json").write_text(json.dumps({
        "seed": seed, "duration": f"{ns(probe.until + 2)}ns",
        "nodes": {"server": {"count": 2, "program": program}},
        "network": {"transport": "tcp", "latency": "50us",
                    **({"tcp_timeout": f"{probe.timeout}s"} if probe.timeout else {})},
        "faults": [{"at": f"{FAULT_AT}s", **fault, "for": f"{probe.lasts}s"}]}))
    simulator.ballast("run", "probe.json", "--allow-programs", "--out", "out", code=(0, 2))
    numbers, arrivals, errors = {}, {}, []
    for record in map(json.loads, (folder / "out/trace.jsonl").read_text().splitlines()[1:]):
        kind = record["what"], record.get("name")
        if kind == ("sent", "Data"):
            numbers[record["message"]] = len(numbers)
        elif kind == ("received", "Data"):
            arrivals[numbers[record["message"]]] = record["time"] / 1e9
        elif kind == ("received", "ConnectionError") and record["node"] == "n1":
            errors.append(record["time"] / 1e9)
    return arrivals, errors


def agrees(name, real, simulated):
    """A percentile is a sample. Linux's timers may be late by a few per cent."""
    if None in (real, simulated):
        return real == simulated
    return abs(real - simulated) <= (0.2 if name == "p99" else 0.07) * real + 0.005


def shown(found):
    return ", ".join(f"no {name}" if value is None else f"lost {value}" if name == "lost"
                     else f"{name} {value:.2f} s" for name, value in found.items())


@pytest.fixture(scope="module")
def record():
    if os.environ.get("BALLAST_RECORD"):
        found = {"linux": platform.release().split("-")[0]}
        for probe, trials in zip(PROBES, asyncio.run(run_all())):
            found[probe.name] = figures(probe, trials)
        RECORD.write_text("{\n" + ",\n".join(
            f"{json.dumps(name)}: {json.dumps(value)}" for name, value in found.items()) + "\n}\n")
    return json.loads(RECORD.read_text())


@pytest.mark.parametrize("probe", PROBES, ids=lambda probe: probe.name)
def test_a_probe_agrees_with_linux_and_with_the_published_table(probe, record, folder):
    ours = figures(probe, [simulate(probe, 1 + trial, folder) for trial in range(probe.trials)])
    real = record[probe.name]
    missed = ", ".join(name for name in ours if not agrees(name, real[name], ours[name]))
    row = csv_line(probe.name, shown(real), shown(ours), missed)
    print(f"\n{row}", end="")
    assert missed == KNOWN_MISSES.get(probe.name, "")
    assert row in published("linux-tcp")
