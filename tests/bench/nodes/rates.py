#!/usr/bin/env python3
"""Measures how often each row of the table of random faults finds each mistake.

Prints CSV. A cell has several trials, each of which ends at its first find or at its budget, so its
rate is its finds over its CPU time. A row that does not suit a mistake's scenario has no line.
"""
import argparse
import concurrent.futures
import csv
import json
import os
import pathlib
import subprocess
import sys

ROWS = sorted(each.stem for each in
              (pathlib.Path(__file__).resolve().parents[3] / "sim/nemesis/rows").glob("*.cc"))


def measure(mistake, row, options):
    """Returns the finds and the CPU-seconds, or None."""
    command = [options.ballast, "bugs", "run", mistake, "--json", "--jobs=1",
               f"--trials={options.trials}", f"--budget={options.budget}"]
    if row != "default":
        command.append(f"--profile=only-{row}")
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        text = process.stdout.read()
        usage = os.wait4(process.pid, 0)[2]
    [result] = [each for each in json.loads(text)["bugs"] if each["id"] == mistake]
    if result["p95_events"] == 0:
        return None
    return result["killed"], round(usage.ru_utime + usage.ru_stime, 2)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ballast", help="the program ballast_nodes")
    parser.add_argument("only", nargs="*", help="ids of mistakes, or their beginnings")
    parser.add_argument("--rows", default=",".join(ROWS), help="default is the whole table")
    parser.add_argument("--trials", type=int, default=4)
    parser.add_argument("--budget", type=int, default=250_000, help="events of a trial")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    options = parser.parse_args()
    listed = subprocess.check_output([options.ballast, "bugs", "list", *options.only, "--json"])
    cells = [(each["id"], row) for each in json.loads(listed) if not each["equivalent"]
             for row in options.rows.split(",")]
    out = csv.writer(sys.stdout, lineterminator="\n")
    out.writerow(["mistake", "row", "finds", "CPU-s"])
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        for cell, result in zip(cells, pool.map(lambda cell: measure(*cell, options), cells)):
            if result is not None:
                out.writerow([*cell, *result])
                sys.stdout.flush()


if __name__ == "__main__":
    main()
