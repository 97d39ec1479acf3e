#!/usr/bin/env python3
"""An algorithm or check that throws or loops is reported as a violation with its place, never an
internal error. Takes the program that holds tests/support/broken_algorithms.cc."""
# Test: simulator=ballast_with_newcomer
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

import simulator
from simulator import BALLAST


def scenario(folder, algorithm, group="server"):
    path = pathlib.Path(folder) / f"{algorithm}.json"
    path.write_text(json.dumps({
        "name": algorithm, "seed": 3, "duration": "1s",
        "nodes": {group: {"count": 2, "algorithm": algorithm}},
        "faults": [{"at": "900ms", "crash": "n2"}],
        "workload": {"clients": 1, "arrivals": {"poisson": "50/s"}, "operations": {"work": 1}}}))
    return str(path)


class BrokenAlgorithm(unittest.TestCase):
    def check_violation(self, algorithm, group, *expected):
        with tempfile.TemporaryDirectory() as folder:
            run = subprocess.run([BALLAST, "run", scenario(folder, algorithm, group), "--out",
                                  "out"], cwd=folder, capture_output=True, text=True, check=False)
            self.assertEqual(run.returncode, 1, run.stdout + run.stderr)
            for words in ("VIOLATED", "event", "replay", *expected):
                self.assertIn(words, " ".join(run.stdout.split()))
            self.assertNotIn("internal", run.stdout + run.stderr)
            again = subprocess.run([BALLAST, "replay", "out"], cwd=folder, capture_output=True,
                                   text=True, check=False)
            self.assertIn("reproduced", again.stdout)

    def test_an_exception_is_a_violation_with_its_place(self):
        self.check_violation("thrower", "server", "on_request throws no exception",
                             "std::out_of_range")

    def test_an_exception_in_an_account_is_a_violation(self):
        self.check_violation("accountant", "server", "account throws no exception", "no account")

    def test_an_exception_in_a_check_is_a_violation(self):
        rule = "a check or meter throws no exception"
        self.check_violation("voter", "on", "the check careless throws no exception",
                             "std::out_of_range: in on", "term_started")
        self.check_violation("voter", "crashed", rule, "in crashed")
        self.check_violation("voter", "finish", rule, "in finish")
        self.check_violation("voter", "report", rule, "in report")
        self.check_violation("voter", "ensure", "the group has another name")

    def test_a_handler_that_does_not_return_is_named_and_interrupted_at_once(self):
        with tempfile.TemporaryDirectory() as folder:
            run = subprocess.Popen([BALLAST, "run", scenario(folder, "looper")], cwd=folder,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
            line = run.stderr.readline()
            for words in ("looper", "n1", "event", "seed 3", "has not returned", "Ctrl-C"):
                self.assertIn(words, line)
            os.kill(run.pid, signal.SIGINT)
            _, rest = run.communicate(timeout=60)
            self.assertEqual(run.returncode, 130, rest)


if __name__ == "__main__":
    simulator.main()
