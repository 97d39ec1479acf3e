#!/usr/bin/env python3
"""Compares Ballast's TCP with Linux's, as recorded in recorded.json."""
import argparse
import asyncio
import json
import os
import pathlib
import platform
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(str(HERE.parents[1] / "support"))
from probes import FAULT_AT, KNOWN_MISSES, PROBES, figures, run_all  # noqa: E402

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


def simulate(ballast, probe, seed, folder):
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
    done = subprocess.run([ballast, "run", "probe.json", "--allow-programs", "--out", "out"],
                          cwd=folder, text=True, capture_output=True, check=False)
    assert done.returncode in (0, 2), done.stdout + done.stderr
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


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ballast", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("--record", action="store_true", help="first measure Linux anew (45 s)")
    given = parser.parse_args()
    if "programs" in os.environ.get("BALLAST_ABSENT", "").split(","):
        print("skipped: needs the part programs")
        return 77
    if given.record:
        found = {"linux": platform.release().split("-")[0]}
        for probe, trials in zip(PROBES, asyncio.run(run_all())):
            found[probe.name] = figures(probe, trials)
        (HERE / "recorded.json").write_text("{\n" + ",\n".join(
            f"{json.dumps(name)}: {json.dumps(value)}" for name, value in found.items()) + "\n}\n")
    record, wrong = json.loads((HERE / "recorded.json").read_text()), []
    published = (HERE.parents[2] / "results/products.md").read_text().splitlines()
    for probe in PROBES:
        with tempfile.TemporaryDirectory() as folder:
            ours = figures(probe, [simulate(given.ballast, probe, 1 + n, pathlib.Path(folder))
                                   for n in range(probe.trials)])
        real = record[probe.name]
        missed = ", ".join(name for name in ours if not agrees(name, real[name], ours[name]))
        print(row := f"| {probe.name} | {shown(real)} | {shown(ours)} | {missed} |")
        if missed != KNOWN_MISSES.get(probe.name, "") or row not in published:
            wrong.append(probe.name)
    return f"these differ from Linux or from results/products.md: {wrong}" if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
