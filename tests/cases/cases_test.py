#!/usr/bin/env python3
"""Holds every file of tests/cases to its exit code in expected.tsv. usage: cases_test.py BALLAST"""
import os
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent


def exit_code(ballast, name, arguments, folder):
    path = str(HERE / name)
    if name.endswith(".sh"):
        command = ["bash", path, ballast]
    else:
        verb, *rest = arguments.split()
        command = [ballast, verb, path, *rest]
        if verb != "check":
            command += ["--out", "results"]
    return subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True,
                          env={**os.environ, "BALLAST_ALLOW_PROGRAMS": "1"},
                          check=False, timeout=300).returncode


def main():
    ballast = str(pathlib.Path(sys.argv[1]).resolve())
    rows = [line.split("\t") for line in (HERE / "expected.tsv").read_text().splitlines()[1:]]
    failed = 0
    for name, arguments, wanted, rule in rows:
        with tempfile.TemporaryDirectory() as folder:
            code = exit_code(ballast, name, arguments, folder)
        if code != int(wanted):
            failed += 1
            print(f"{name} {arguments}: exit code {code}, expected {wanted}: {rule}")
    print(f"{len(rows) - failed} passed, {failed} failed")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
