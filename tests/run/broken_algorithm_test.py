"""An algorithm or check that throws or loops is reported as a violation with its place, never an
internal error. The algorithms are in tests/support/broken_algorithms.cc."""
import json
import os
import pathlib
import signal
import subprocess

import pytest

import simulator

pytestmark = [pytest.mark.gate, pytest.mark.simulator("ballast_with_newcomer")]


def scenario(algorithm, group="server"):
    path = pathlib.Path(f"{algorithm}.json")
    path.write_text(json.dumps({
        "name": algorithm, "seed": 3, "duration": "1s",
        "nodes": {group: {"count": 2, "algorithm": algorithm}},
        "faults": [{"at": "900ms", "crash": "n2"}],
        "workload": {"clients": 1, "arrivals": {"poisson": "50/s"}, "operations": {"work": 1}}}))
    return str(path)


class BrokenAlgorithm(simulator.Case):
    def check_violation(self, algorithm, group, code, *values):
        self.command(f"run {scenario(algorithm, group)} --out out", 1, "VIOLATED", "replay out")
        self.assertGreater(self.require_violation("assertion", *values, code=code)["event"], 0)
        self.command("replay out", 0)

    def test_an_exception_is_a_violation_with_its_place(self):
        self.check_violation("thrower", "server", "exception_in_on_request", "on_request",
                             "std::out_of_range")

    def test_an_exception_in_an_account_is_a_violation(self):
        self.check_violation("accountant", "server", "exception_in_check", "no account")
        # The function is named beside the text of its exception.
        self.assertEqual(self.require_violation("assertion")["sentence"].count("account"), 2)

    def test_an_exception_in_a_check_is_a_violation(self):
        self.check_violation("voter", "on", "exception_in_check", "careless",
                             "std::out_of_range: in on", "term_started")
        for function in ("crashed", "finish", "report"):
            self.check_violation("voter", function, "exception_in_check", f"in {function}")
        self.check_violation("voter", "ensure", "ensure", "the group has another name")

    def test_a_handler_that_does_not_return_is_named_and_interrupted_at_once(self):
        run = subprocess.Popen([simulator.BALLAST, "run", scenario("looper")],
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        line = run.stderr.readline()
        for words in ("looper", "n1", "seed 3", "5 s", "Ctrl-C"):
            self.assertIn(words, line)
        os.kill(run.pid, signal.SIGINT)
        _, rest = run.communicate(timeout=60)
        self.assertEqual(run.returncode, 130, rest)
