#!/usr/bin/env python3
"""Prints a table of mutants as CSV, from the output of `ballast bugs run --json`.

  scripts/reports/bugs_table.py all.json [clients.json ...] [shrunk.json] [other.json ...]
      > results/mutants.csv

The first file is a run with all checks. Further files may be runs with only the client checks, or
with --shrink. Any other file that repeats earlier mutants compares profiles, the default one
first; a file with new mutants adds them to the table. The totals go to standard error.
"""
import csv
import json
import sys


def load(path):
    with open(path, encoding="utf-8") as file:
        return json.load(file)


def events(bug):
    """The median, or nothing unless most trials found the mutant."""
    return bug["median_events"] if bug and 2 * bug["killed"] > bug["trials"] else ""


def command(run):
    algorithms = sorted({bug["id"].split(".")[0] for bug in run["bugs"]})
    text = f"ballast bugs run {' '.join(algorithms)}"
    text += f" --trials {run['trials']} --budget {run['budget']}"
    if run["checks"] != "all":
        text += f" --checks {run['checks']}"
    if any("items" in bug for bug in run["bugs"]):
        text += " --shrink 10s"
    if run["profile"] != "default":
        text += f" --profile {run['profile']}"
    return text


def geometric_mean(bugs):
    """The geometric mean of the medians that exist."""
    product, count = 1, 0
    for bug in bugs:
        if 2 * bug["killed"] > bug["trials"] and not bug["equivalent"]:
            product *= max(1, bug["median_events"])
            count += 1
    if count == 0:
        return "-"
    low, high = 1, product
    while low < high:  # the integer root: no floating point, the same everywhere
        middle = (low + high + 1) // 2
        low, high = (middle, high) if middle**count <= product else (low, middle - 1)
    return f"{low:,}"


def totals(run):
    real = [bug for bug in run["bugs"] if not bug["equivalent"]]
    killed = [bug for bug in real if 2 * bug["killed"] > bug["trials"]]
    always = [bug for bug in real if bug["killed"] == bug["trials"]]
    return (f"{len(killed)} of {len(real)} killed in most trials, {len(always)} in all; "
            f"geometric mean of the medians {geometric_mean(real)} events")


def main():
    runs = [load(path) for path in sys.argv[1:]]
    everything = runs[0]
    clients = [run for run in runs[1:] if run["checks"] == "clients"]
    shrinking = next((run for run in runs if any("items" in bug for bug in run["bugs"])),
                     everything)
    shorter = {bug["id"]: bug for bug in shrinking["bugs"] if "items" in bug}
    rows, ablations = list(everything["bugs"]), []
    for run in runs[1:]:
        if run["checks"] == "all" and run is not shrinking:
            known = {bug["id"] for bug in rows}
            more = [bug for bug in run["bugs"] if bug["id"] not in known]
            rows += more
            if not more:
                ablations.append(run)
    seen = {bug["id"]: bug for run in clients for bug in run["bugs"]}
    print(everything["version"], file=sys.stderr)
    for run in runs:
        print(f"{command(run)}: {totals(run)}", file=sys.stderr)
    table = []
    for bug in rows:
        firsts = sorted(bug["first_properties"].items(), key=lambda item: (-item[1], item[0]))
        by = ", ".join(name for name, _ in firsts[:2])
        by = "equivalent: nothing to see" if bug["equivalent"] and not firsts else by
        row = {"mutant": bug["id"], "class": bug["class"], "killed": bug["killed"],
               "trials": bug["trials"], "median events": events(bug),
               "p95 events": bug["p95_events"], "first seen by": by,
               "replayed": "" if bug["killed"] == 0 else "yes" if bug["replayed"] else "NO"}
        if shorter:
            short = shorter.get(bug["id"])
            row["shrunk to"] = f"{short['shrunk_items']} of {short['items']}" if short else ""
        if clients:
            row["median with clients' checks"] = events(seen.get(bug["id"]))
        for run in ablations:
            other = next((each for each in run["bugs"] if each["id"] == bug["id"]), None)
            row[f"median with {run['profile']}"] = events(other)
        table.append(row)
    if table:
        writer = csv.DictWriter(sys.stdout, table[0], lineterminator="\n")
        writer.writeheader()
        writer.writerows(table)


if __name__ == "__main__":
    main()
