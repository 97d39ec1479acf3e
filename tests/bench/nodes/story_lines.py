#!/usr/bin/env python3
"""Counts the lines that a sweep prints for each story that `shrinking.py --out FOLDER` has kept.

The violation's sentence and the steps count, but not the schedule or the commands. A long sentence
takes several lines. Exit code 1 if the median story takes more than 40.
"""
import argparse
import json
import math
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile

MAX_MEDIAN = 40


def printed_lines(ballast, folder):
    """Sweeps the failing seed again. Returns infinity if only the end of the story is printed."""
    seed = json.loads((folder / "out/summary.json").read_text())["failures"][0]["first_seed"]
    with tempfile.TemporaryDirectory() as spare:
        text = subprocess.run(
            [ballast.resolve(), "sweep", folder / "s.json", f"--seeds={seed}..{seed}", "--jobs=1",
             "--corpus=none", "--trace=none", "--allow-programs", f"--out={spare}/out"],
            capture_output=True, text=True, check=False).stdout
    if "the whole story:" in text:
        return math.inf
    parts = re.search(r"^(    shrunk: .*?)^    smallest schedule.*?^(      .*?)"
                      r"^    (to set it aside|log: |\S+ replay )", text, re.DOTALL | re.MULTILINE)
    return (parts[1] + parts[2]).count("\n")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ballast", type=pathlib.Path, help="the program ballast_nodes")
    parser.add_argument("folder", type=pathlib.Path)
    options = parser.parse_args()
    print("| mistake | lines |\n|---|--:|")
    counts = []
    for shrunk in sorted(options.folder.glob("*/out/failures/*/shrunk.json")):
        counts.append(printed_lines(options.ballast, shrunk.parents[3]))
        print(f"| `{shrunk.parents[3].name}` | {counts[-1]} |", flush=True)
    median = statistics.median(counts)
    print(f"\nThe median of {len(counts)} stories has {median:g} lines, and",
          f"{sum(count <= MAX_MEDIAN for count in counts)} have at most {MAX_MEDIAN}.")
    return median > MAX_MEDIAN


if __name__ == "__main__":
    sys.exit(main())
