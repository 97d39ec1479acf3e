"""The runner of scripts/nightly, and the verdicts of scripts/false_alarms."""
import contextlib
import fcntl
import io
import json
import re
import types
import unittest
from unittest import mock

import pytest

import simulator
from night import runner
from simulator import BALLAST, ROOT

pytestmark = [pytest.mark.gate, pytest.mark.heavy]


class NightCase(unittest.TestCase):
    def night(self, steps, budget, named=False):
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            code = runner.run_steps(steps, types.SimpleNamespace(out=self.folder), budget, named)
        return code, printed.getvalue()


def shell(name, command, cost=100):
    return runner.Step(name, lambda _, job: job.run("sh", "-c", command), cost)


class Outcomes(NightCase):
    def test_only_exit_code_zero_passes(self):
        code, printed = self.night([
            shell("good", "echo proof"), shell("unclear", "exit 2"), shell("crash", "kill -9 $$"),
            runner.Step("broken", lambda *_: 1 / 0, 100), shell("no_tool", "exit 77")], 1000)
        self.assertEqual(code, 1)
        for line in ("passed: good", "FAILED: unclear .*inconclusive",
                     r"FAILED: crash .*sh: \D* 9\b", "FAILED: broken", "skipped: no_tool",
                     r"\n1 \D+3 \D+1 \D+\n$"):
            self.assertRegex(printed, line)
        self.assertIn("\nproof\n", (self.folder / "good.log").read_text("utf-8"))

    def test_a_night_in_which_nothing_ran_is_no_pass(self):
        self.assertEqual(self.night([shell("no_tool", "exit 77")], 1000)[0], 1)

    def test_a_step_that_hangs_fails_and_leaves_no_process(self):
        lock = self.folder / "lock"
        hangs = shell("hangs", f"trap '' TERM; flock {lock} sleep 9999 & sleep 9999", cost=0.1)
        code, printed = self.night([hangs, shell("next", "true")], 1000)
        self.assertEqual(code, 1)
        # The remark gives the limit, which is 0.3 s.
        self.assertRegex(printed, r"FAILED: hangs \(.*\): \D*0 s\b.*\npassed: next")
        with lock.open("a") as file:
            fcntl.flock(file, fcntl.LOCK_EX)  # blocks while the background process lives


class Budget(NightCase):
    """Steps advance a clock of the test."""

    def setUp(self):
        super().setUp()
        self.now, self.shares = 0, {}
        clock = mock.patch.object(runner, "time", types.SimpleNamespace(monotonic=lambda: self.now))
        clock.start()
        self.addCleanup(clock.stop)

    def step(self, name, cost, weight=0, takes=lambda job: job.left()):
        def work(_, job):
            self.shares[name] = job.left()
            self.now += takes(job)
        return runner.Step(name, work, cost, weight)

    def test_steps_share_by_weight_and_get_unused_time(self):
        self.night([self.step("a", 0, 1, lambda job: 0), self.step("b", 0, 1), self.step("c", 0, 2),
                    self.step("fixed", 400, takes=lambda job: 100)], 1300)
        self.assertAlmostEqual(self.shares["a"], 0.8 * 1200 / 4)
        self.assertAlmostEqual(self.shares["b"], 0.8 * 1200 / 3)
        self.assertAlmostEqual(self.shares["c"], 0.8 * (1200 - self.shares["b"]))

    def test_the_limits_keep_the_budget(self):
        self.night([self.step(f"s{number}", 100, number % 2, lambda job: job.limit)
                    for number in range(6)], 1000)
        self.assertTrue(900 < self.now <= 1000, self.now)

    def test_a_step_that_does_not_fit_fails_only_if_it_was_named(self):
        steps = [shell("small", "true"), shell("large", "true", cost=1200)]
        for named, code, word in ((False, 0, "skipped"), (True, 1, "FAILED")):
            result, printed = self.night(steps, 600, named)
            self.assertEqual(result, code)
            self.assertRegex(printed, rf"{word}: large: \D*20 min")
            self.assertFalse((self.folder / "large.log").exists())

    def test_growing_work_fills_its_share(self):
        def work(size):
            self.now += size / 10
        job = runner.Job(self.folder / "log", 1000, 1000)
        self.assertGreater(job.grow(work, 10), 4000)
        self.assertLessEqual(self.now, job.share)


class Scripts(NightCase):
    def script(self, name, sweep_does, *words):
        """Runs a script with a Ballast whose sweeps end in this shell command."""
        ballast = self.folder / "ballast"
        ballast.write_text(f'#!/bin/sh\n[ "$1" = sweep ] || exec "{BALLAST}" "$@"\n{sweep_does}\n')
        ballast.chmod(0o755)
        return simulator.call(ROOT / "scripts" / name, "--ballast", ballast, "--out", self.folder,
                              *words, code=None)

    def test_a_failed_configuration_is_kept_and_repeats(self):
        for ending in ("exit 1", "exit 4", "exit 70", "kill -9 $$"):
            done = self.script("false_alarms", ending, "--configurations", "1")
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stdout, r"FAILED: .* sweep .*1\.json --profile default --seeds")
            self.assertTrue((self.folder / "1.json").exists())
        shown = {self.script("false_alarms", "", "--show", "7").stdout for _ in range(2)}
        self.assertEqual(len(shown), 1)
        self.assertRegex(shown.pop(), r'"name": "\D*7\b')

    def failed_sweeps(self, pattern, code, **counts):
        """Runs the step `sweeps`, and returns the scenarios that fail it. The sweeps whose folder
        matches the pattern end with this exit code and these counts; all others hold."""
        good = {"runs": 9, "held": 9, "inconclusive": 0, "starved": 0, "diverged": 0,
                "values": [{"arguments": ""}], "reservations": [{"message": "n1 is overloaded"}]}
        write = f'''while [ "$1" != --out ]; do shift; done; mkdir "$2"
                    case $2 in {pattern})
                        echo '{json.dumps(good | counts)}' >"$2/summary.json"; exit {code}
                    esac
                    echo '{json.dumps(good)}' >"$2/summary.json"'''
        done = self.script("nightly", write, "--for", "1h", "sweeps")
        failed = set(re.findall(r"scenarios/(\S+)\.json: ", done.stdout))
        self.assertEqual(done.returncode, bool(failed))
        return failed

    def test_an_inconclusive_run_fails_its_step_unless_the_scenario_may_overload(self):
        failed = self.failed_sweeps("*chubby|*placement_hot_key", 2, held=8, inconclusive=1)
        self.assertEqual(failed, {"locks/chubby"})

    def test_among_few_runs_most_may_be_overloaded(self):
        self.assertEqual(self.failed_sweeps("*placement_hot_key", 2, held=3, inconclusive=6), set())

    def test_a_scenario_that_may_overload_must_still_be_safe_repeat_and_mostly_hold(self):
        for code, counts in ((1, {"held": 7, "inconclusive": 1}),
                             (2, {"held": 8, "inconclusive": 1, "diverged": 1}),
                             (2, {"held": 8, "inconclusive": 1, "reservations": []}),
                             (2, {"runs": 50, "held": 0, "inconclusive": 50}),
                             (2, {"runs": 5000, "held": 2000, "inconclusive": 3000})):
            failed = self.failed_sweeps("*placement_hot_key", code, **counts)
            self.assertEqual(failed, {"placement/hot_key"})
