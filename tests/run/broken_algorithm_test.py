"""An algorithm or check that throws or loops is reported as a violation with its place, never an
internal error. The algorithms are in tests/support/broken_algorithms.cc."""
import json
import os
import pathlib
import signal
import subprocess

import pytest

import simulator

pytestmark = [pytest.mark.area, pytest.mark.simulator("ballast_with_newcomer")]


def scenario(algorithm, group="server"):
    path = pathlib.Path(f"{algorithm}.json")
    path.write_text(json.dumps({
        "name": algorithm, "seed": 3, "duration": "1s",
        "nodes": {group: {"count": 2, "algorithm": algorithm}},
        "faults": [{"at": "900ms", "crash": "n2"}],
        "workload": {"clients": 1, "arrivals": {"poisson": "50/s"}, "operations": {"work": 1}}}))
    return str(path)


class BrokenAlgorithm(simulator.Case):
    def check_violation(self, algorithm, group, *expected):
        text = self.command(f"run {scenario(algorithm, group)} --out out", 1,
                            "VIOLATED", "event", "replay", *expected)
        self.assertNotIn("internal", text)
        self.command("replay out", 0, "reproduced")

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
        run = subprocess.Popen([simulator.BALLAST, "run", scenario("looper")],
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        line = run.stderr.readline()
        for words in ("looper", "n1", "event", "seed 3", "has not returned", "Ctrl-C"):
            self.assertIn(words, line)
        os.kill(run.pid, signal.SIGINT)
        _, rest = run.communicate(timeout=60)
        self.assertEqual(run.returncode, 130, rest)
