#!/usr/bin/env python3
"""Generates results/bugs.md from the output of `ballast bugs run --json`.

  scripts/reports/bugs_table.py all.json [clients.json ...] [shrunk.json] [other.json ...]
      > results/bugs.md

The first file is a run with all checks. Further files may be runs with only the client checks, or
with --shrink. Any other file that repeats earlier mutants compares profiles, the default one
first; a file with new mutants adds them to the table.
"""
import json
import sys


def load(path):
    with open(path, encoding="utf-8") as file:
        return json.load(file)


def events(bug):
    """The median, or the number of kills if most trials found nothing."""
    if 2 * bug["killed"] <= bug["trials"]:
        return f"({bug['killed']}/{bug['trials']})"
    return f"{bug['median_events']:,}"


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
    print("# How soon sweeps find each mutant\n")
    print(f"""Made by {everything['version']} with `scripts/reports/bugs_table.py`.
Each trial sweeps fresh
seeds under the default profile until it finds a violation or spends its budget of events. No fault
is tailored to the mutant. "Events" is the median; (k/n) means that only k of n trials found the
mutant. "Again" says whether every failing seed failed identically when it was repeated.
`ballast bugs list` gives the sources, and `ballast bugs show ID` the scenarios.
""")
    for run in runs:
        print(f"- `{command(run)}`: {totals(run)}")
    table = []
    for bug in rows:
        firsts = sorted(bug["first_properties"].items(), key=lambda item: (-item[1], item[0]))
        by = ", ".join(name for name, _ in firsts[:2]) or "-"
        by = "equivalent: nothing to see" if bug["equivalent"] and not firsts else by
        row = {"mutant": f"`{bug['id']}`", "class": bug["class"],
               "killed": f"{bug['killed']}/{bug['trials']}", "events": events(bug),
               "p95": f"{bug['p95_events']:,}", "first seen by": by,
               "again": "-" if bug["killed"] == 0 else "yes" if bug["replayed"] else "NO"}
        if shorter:
            short = shorter.get(bug["id"])
            row["shrunk to"] = f"{short['shrunk_items']} of {short['items']}" if short else "-"
        if clients:
            other = seen.get(bug["id"])
            row["clients' checks"] = events(other) if other else "-"
        table.append(row)
    if table:
        print("\n| " + " | ".join(table[0]) + " |")
        print("|" + "---|" * len(table[0]))
    for row in table:
        print("| " + " | ".join(row.values()) + " |")
    if ablations:
        print("\n## The contribution of each part of the profile\n")
        print("Medians with all checks, without one part in each column after the first.\n")
        names = [run["profile"] for run in ablations]
        print("| mutant | " + " | ".join(names) + " |")
        print("|---|" + "---|" * len(names))
        for bug in rows:
            others = [{b["id"]: b for b in run["bugs"]}.get(bug["id"]) for run in ablations]
            if bug["equivalent"] or not any(others):
                continue
            cells = [events(other) if other else "-" for other in others]
            print(f"| `{bug['id']}` | " + " | ".join(cells) + " |")


if __name__ == "__main__":
    main()
