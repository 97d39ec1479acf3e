#!/usr/bin/env python3
"""Measures whether a default sweep reports two mistakes as two failures, and one as few.

A failure belongs to a mistake if its shrunk run is violated with that mistake alone, and holds with
only the other. Exit code 1 if fewer than 80 % of the pairs are told apart, if more than 10 % of the
single mistakes give over two failures, or if a sweep misjudges the store or misses its mistake.
"""
import argparse
import itertools
import json
import pathlib
import subprocess
import sys
import tempfile

from search import CATALOGUES, HERE, planted, set_bug
from sharded_store import MISTAKES, PAIRS

SINGLE_SWEEPS = 20
RUNS_OF_CATALOGUE = 1000  # Its mistakes are rarer than the store's, and its runs are cheaper.
# These fill up the single sweeps, if they are found. Steps of five spread them over the algorithms.
OTHERS = [bug for first in range(5) for bug in CATALOGUES[0]["bugs"][first::5]
          if bug["property"] == "linearizable"]


def ballast(options, folder, *words):
    done = subprocess.run([options.ballast.resolve(), *words, "--allow-programs", "--json"],
                          cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1, 2):
        raise SystemExit(f"ballast {words[0]} failed in {folder}: {done.stderr}")
    return json.loads(done.stdout)


def sweep(options, name, scenario, runs):
    folder = options.out / name
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "s.json").write_text(json.dumps(scenario))
    return ballast(options, folder, "sweep", "s.json", "--jobs=1", "--corpus=none", "--trace=none",
                   "--out=out", f"--seeds={options.first_seed}..{options.first_seed + runs - 1}")


def store_with(bug):
    scenario = json.loads((HERE / "sharded_store.json").read_text())
    set_bug(scenario, "sharded_store", bug)
    return scenario


def cause_of(options, pair, failure):
    """Returns the one mistake that the shrunk run needs, or else "either" or "both"."""
    folder = options.out / pair
    repro = json.loads((folder / "out" / failure["directory"] / "shrunk.repro.json").read_text())
    causes = []
    for mistake in pair.split("+"):
        set_bug(repro["scenario"], "sharded_store", mistake)
        (folder / "alone.json").write_text(json.dumps(repro["scenario"]))
        run = ballast(options, folder, "run", "alone.json", "--trace=none", "--out=alone")
        if run["verdict"] == "violated":
            causes.append(mistake)
    return causes[0] if len(causes) == 1 else "either" if causes else "both"


def sweep_single(options, name, scenario, runs):
    """Returns the number of failures."""
    summary = sweep(options, name, scenario, runs)
    print(f"| `{name}` | {summary['violated']} | {len(summary['failures'])} |", flush=True)
    return len(summary["failures"])


def measure_singles(options):
    print("| mistake | violated runs | failures |\n|---|--:|--:|")
    false_alarms = sweep_single(options, "none", store_with("none"), options.runs)
    counts = [sweep_single(options, each, store_with(each), options.runs) for each in MISTAKES]
    others = (sweep_single(options, bug["id"], planted(bug), RUNS_OF_CATALOGUE) for bug in OTHERS)
    counts += itertools.islice(filter(None, others), SINGLE_SWEEPS - len(counts))
    scattered = sum(count > 2 for count in counts)
    print(f"\n{scattered} of {len(counts)} single mistakes give more than two failures.\n")
    return not false_alarms and all(counts) and scattered <= 0.1 * len(counts)


def measure_pairs(options):
    print("| pair | violated runs | causes of the failures | both |\n|---|--:|---|---|")
    told_apart = 0
    for pair in PAIRS:
        summary = sweep(options, pair, store_with(pair), options.runs)
        causes = [cause_of(options, pair, each) for each in summary["failures"]]
        has_both = set(pair.split("+")) <= set(causes)
        told_apart += has_both
        print(f"| `{pair}` | {summary['violated']} | {', '.join(causes)} |",
              "yes |" if has_both else "no |", flush=True)
    print(f"\nThe sweep reports both mistakes of {told_apart} of {len(PAIRS)} pairs.")
    return told_apart >= 0.8 * len(PAIRS)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ballast", type=pathlib.Path, help="the program ballast_nodes")
    parser.add_argument("--only", choices=["singles", "pairs"])
    parser.add_argument("--first-seed", type=int, default=1)
    parser.add_argument("--runs", type=int, default=300, help="of each sweep of the store")
    parser.add_argument("--out", type=pathlib.Path, help="keep the results in this folder")
    options = parser.parse_args()
    parts = {"singles": measure_singles, "pairs": measure_pairs}
    with tempfile.TemporaryDirectory() as spare:
        options.out = (options.out or pathlib.Path(spare)).resolve()
        passed = [measure(options) for name, measure in parts.items()
                  if options.only in (None, name)]
    return not all(passed)


if __name__ == "__main__":
    sys.exit(main())
