#!/usr/bin/env python3
"""actionlint must accept our workflows and those that `ballast sweep --emit github` prints.

  workflows_test.py BALLAST
"""
# Test: long
import os
import shutil
import subprocess
import sys

from stranger import ROOT, SKIPPED


def main(ballast):
    actionlint = shutil.which("actionlint") or shutil.which(
        "actionlint", path=ROOT / "build/tools/actionlint/bin")
    if actionlint is None:
        print("skipped: no actionlint; scripts/setup --actionlint installs it")
        return SKIPPED
    workflows = {path.name: path.read_bytes() for path in ROOT.glob(".github/workflows/*")}
    for shards in ([], ["--shards", "3"]):
        workflows[" ".join(["--emit github", *shards])] = subprocess.check_output(
            [ballast, "sweep", "scenarios/quick/raft_leader_crash.json", "--seeds", "1..90",
             "--emit", "github", *shards], cwd=ROOT)
    failed = [name for name, text in workflows.items() if subprocess.run(
        [actionlint, "-stdin-filename", name, "-"], input=text, check=False).returncode != 0]
    print(f"{len(workflows)} workflows, {len(failed)} failures")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(os.path.abspath(sys.argv[1])))
