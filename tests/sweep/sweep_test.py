"""Sweeps: grids, shards, corpora, failures, interruption, and what CI systems read of them."""
import csv
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time
import unittest
import xml.etree.ElementTree

import pytest

import commands
from commands import Case
from notes import missed_goals, require_note
from simulator import BALLAST, ROOT, merge_refusals, refusal, require_error, wait_for_file

pytestmark = [pytest.mark.gate, pytest.mark.heavy]

RACY = ROOT / "tests/sweep/racy_vote.json"


@pytest.fixture(autouse=True)
def as_in_ci(monkeypatch):
    monkeypatch.setenv("CI", "1")


def quiet(words):
    """Turns random faults off: these tests cover neither what the nemesis finds, nor
    which goals so few runs reach."""
    if words[0] == "sweep" and "--profile" not in words:
        return (*words, "--profile", "none")
    return words


class SweepCase(Case):
    def ballast(self, *words, **options):
        return super().ballast(*quiet(words), **options)

    def sweep(self, *words, code=0, **more):
        return self.ballast("sweep", *words, code=code, **more).stdout

    def rows(self, *path):
        with open(self.folder.joinpath(*path), newline="", encoding="utf-8") as file:
            return list(csv.DictReader(file))

    def start(self, *words):
        words = quiet(words)
        return subprocess.Popen([BALLAST, *words], cwd=self.folder, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)


class Bytes(SweepCase):
    def test_any_number_of_jobs_gives_the_same_bytes(self):
        shutil.copy(RACY, self.folder / "bug.json")
        for scenario in (self.small, "bug.json"):
            for more in ([], ["--fail-fast"]):
                texts = [self.sweep(scenario, "--seeds", "1..60", "--jobs", jobs,
                                    "--out", "jobs-" + jobs, *more)
                         .replace("jobs-" + jobs, "OUT") for jobs in ("1", "2", "8")]
                self.assertEqual(texts[0], texts[1])
                self.assertEqual(texts[0], texts[2])
                self.same_directories("jobs-1", "jobs-2")
                self.same_directories("jobs-1", "jobs-8")

    def test_merged_shards_give_the_bytes_of_one_process(self):
        shutil.copy(RACY, self.folder / "bug.json")
        grid = [self.small, "bug.json", "--vary", "network.loss=0:0.04:0.02", "--vary",
                'network.latency={"uniform":["1ms","4ms"]},{"uniform":["5ms","30ms"]}']
        for words, code, shards in [([self.small], 0, 3), (["bug.json"], 0, 4), (grid, 0, 5),
                                    (["bug.json", "--set", "expect=null"], 1, 2),
                                    (["bug.json", "--expect", "violation"], 0, 1)]:
            with self.subTest(words=words, shards=shards):
                sweep = [*words, "--seeds", "1..21,90", "--trace", "facts"]
                whole = self.sweep(*sweep, "--out", "whole", code=code)
                for i in range(1, shards + 1):
                    self.sweep(*sweep, "--shard", f"{i}/{shards}", "--out", f"parts/{i}")
                merged = self.ballast("merge", "parts", "--out", "merged", code=code).stdout
                self.assertEqual(merged.replace("merged", "whole"), whole)
                self.same_directories("whole", "merged")
                shutil.rmtree(self.folder / "parts")

    def test_where_shards_get_their_number(self):
        words = (self.small, "--seeds", "1..4", "--shard", "auto/3", "--out", "part")
        for env in {"SLURM_ARRAY_TASK_ID": "2"}, {"JOB_COMPLETION_INDEX": "1"}:
            self.sweep(*words, env=env)
            self.assertEqual(self.read("part/part.json")["shard"], {"index": 2, "count": 3})
        require_error([refusal("sweep", *words, env={"SLURM_ARRAY_TASK_ID": "0"})], "wrong_value",
                      '"0"', " 1 ", " 3")
        self.assertIn("SLURM_ARRAY_TASK_ID", refusal("sweep", *words)["message"])
        done = self.sweep(self.small, "--seeds", "1..4", env={"BALLAST_SHARD": "3/3"})
        self.assertIn(".parts/3-of-3", done)


class Grid(SweepCase):
    def test_every_cell_is_run_with_every_seed_and_counted(self):
        shutil.copy(RACY, self.folder / "bug.json")
        grid = ("--vary", "network.loss=0:0.1:0.05", "--out", "out")
        # Three of the seeds find the bug, and five give latencies in every cell.
        self.sweep("bug.json", "--seeds", "1..40", *grid)
        finds = {int(row["seed"]) for row in self.rows("out/runs.csv") if row["failure"]}
        seeds = sorted(sorted(finds)[:3] + sorted(set(range(1, 41)) - finds)[:5])
        shown = self.sweep(self.small, "bug.json", "--seeds", ",".join(map(str, seeds)), *grid)
        rows = self.rows("out/runs.csv")
        cells = self.rows("out/grid.csv")
        self.assertEqual([(cell["file"], cell["network.loss"]) for cell in cells],
                         [(file, loss) for file in ("small.json", "bug.json")
                          for loss in ("0", "0.05", "0.1")])
        self.assertEqual(len(rows), 48)
        for cell in cells:
            mine = [row for row in rows if all(row[key] == cell[key]
                                               for key in ("file", "network.loss"))]
            self.assertEqual([row["seed"] for row in mine], [str(seed) for seed in seeds])
            for key in ("events", "ok", "dropped", "crashes"):
                self.assertEqual(int(cell[key]), sum(int(row[key]) for row in mine))
            self.assertEqual(int(cell["violated"]),
                             sum(row["verdict"] == "violated" for row in mine))
            # A run that was cut short before anything was answered has no latencies.
            asked = [row for row in mine if row["p99_ns"]]
            values = [int(row["p99_ns"]) for row in asked]
            self.assertLessEqual(min(values), int(cell["p99_ns"]))
            self.assertEqual(max(int(row["max_ns"]) for row in asked), int(cell["max_ns"]))
            self.assertEqual(bool(cell["p99_low_ns"]), len(values) >= 6)
            self.assertIn(cell["network.loss"], shown.split())
        self.assertGreater(int(cells[2]["dropped"]), int(cells[1]["dropped"]))

    def test_a_cell_is_the_run_that_its_arguments_say(self):
        self.sweep(self.small, "--seeds", "3", "--vary", "nodes.server.count=3,5", "--out", "out")
        row = self.rows("out/runs.csv")[1]
        cell = self.read("out/summary.json")["values"][1]
        run = self.ballast("run", cell["file"], "--seed", "3", *cell["arguments"].split(),
                           "--json").stdout
        self.assertEqual(json.loads(run)["fingerprint"], row["fingerprint"])

    def test_every_invalid_value_is_reported_before_any_run(self):
        wrong = self.ballast("sweep", self.small, "--seeds", "1..4", "--vary",
                             "network.loss=90%:110%:10%", "--vary", "network.los=1%,2%", "--vary",
                             "workload.clients=1,2", "--json", code=65).stdout
        errors = json.loads(wrong)["errors"]
        require_error(errors, "wrong_value", '"110%"', source="--vary network.loss")
        require_error(errors, "unknown_key", source="--vary network.los", suggestion="loss")
        self.assertEqual(len(errors), 2)
        for options, code, named in [("--vary x=1:2:0", "wrong_value", '"1:2:0"'),
                                     ("--vary ties=fifo --vary ties=shuffled", "duplicate", "ties"),
                                     ("--vary a=1:999:1 --vary b=1:999:1", "too_large", "2,000"),
                                     ("--for 3", "wrong_value", "--for"),
                                     ("--min-runs 0", "wrong_value", "--min-runs"),
                                     ("--shard 4/3", "wrong_value", "--shard"),
                                     ("--shards 3", "missing_argument", "--emit"),
                                     ("--emit slurn --shards 3", "unknown_name", '"slurn"'),
                                     ("--emit github --shards 300", "wrong_value", "256"),
                                     ("--shard 1/3 --fail-fast", "conflict", "--fail-fast"),
                                     (self.small, "duplicate", self.small)]:
            with self.subTest(options):
                error = refusal("sweep", self.small, "--seeds", "1..4", *options.split())
                self.assertEqual(error["code"], code)
                self.assertIn(named, error["message"])
                self.assertEqual(error.get("suggestion"), "slurm" if "slurn" in options else None)
        self.assertFalse((self.folder / "results").exists())


class Verdicts(SweepCase):
    def test_failures_are_told_apart_and_counted(self):
        shutil.copy(RACY, self.folder / "bug.json")
        shown = self.sweep("bug.json", "--seeds", "1..60", "--out", "out")
        rows = self.rows("out/runs.csv")
        self.assertEqual([row["seed"] for row in rows], [str(seed) for seed in range(1, 61)])
        failing = [row for row in rows if row["verdict"] == "violated"]
        summary = self.read("out/summary.json")
        self.assertEqual(summary["violated"], len(failing))
        self.assertEqual(summary["determinism_checks"], 4)
        kind, = summary["failures"]
        self.assertEqual(kind["runs"], len(failing))
        self.assertEqual({row["failure"] for row in failing}, {kind["id"]})
        self.assertEqual((kind["property"], kind["how"], str(kind["first_seed"])),
                         ("vote_once_per_term", "partition, crash", failing[0]["seed"]))
        self.assertEqual(os.listdir(self.folder / "out/failures"), [kind["id"]])
        failure = "out/" + kind["directory"]
        for name in ("repro.json", "shrunk.repro.json"):
            self.assertEqual(self.read(f"{failure}/{name}")["failure_id"], kind["id"])
        self.assertIn(kind["id"], self.ballast("shrink", failure, "--out", "small").stdout)
        self.ballast("replay", failure)
        self.assertIn("ballast replay out/" + kind["directory"], shown)
        self.assertRegex(summary["claim"],
                         rf"\b{len(failing)} .*60 .*{kind['at_least']}.*{kind['at_most']}")
        again = self.ballast(*kind["replay_command"].split()[1:]).stdout
        self.assertIn("vote_once_per_term", again)

    def test_the_command_of_a_story_works_in_its_folder(self):
        (self.folder / "mysim").symlink_to(BALLAST)
        subprocess.run("./mysim sweep bug.json --seeds 1..20 --out out".split(), cwd=self.folder,
                       check=True, capture_output=True)
        story, = self.folder.glob("out/failures/*/violation.md")
        command, = [line for line in story.read_text().splitlines() if "mysim replay" in line]
        subprocess.run(f"cd {story.parent} && {command}", shell=True, cwd=self.folder, check=True,
                       capture_output=True)

    def test_a_sweep_that_holds_states_a_bound_only_under_random_faults(self):
        shown = self.sweep(self.small, "--profile", "default", "--seeds", "1..100", "--out", "out")
        self.assertRegex(shown, r"HELD .*\b0 .*< 3(\.\d)? %")
        self.assertRegex(self.sweep(self.small, "--seeds", "1..100"), r"HELD .*\b0 .*100 [^%]*?\n")
        self.assertFalse((self.folder / "results/small/sweep-1..100/failures").exists())

    def test_inconclusive_runs_make_the_sweep_inconclusive(self):
        self.sweep(self.small, "--seeds", "1..3", "--until", "1ms", "--out", "out", code=2)
        self.assertEqual(self.summary()["inconclusive"], 3)
        self.assertNotRegex(self.summary()["claim"], r"\d")

    def test_a_hard_history_gets_the_whole_budget_in_a_second_attempt(self):
        (self.folder / "hard.json").write_text(json.dumps({
            "nodes": {"server": {"count": 3, "algorithm": "raft",
                                 "config": {"machine": "counter", "deduplicate": False}}},
            "duration": "3s", "check": [{"linearizable": "counter"}],
            "workload": {"clients": 3, "keys": 1, "arrivals": {"poisson": "300/s"},
                         "operations": {"read": 1, "add": 10}, "timeout": "100ms",
                         "retry_after": "50ms"}}))

        # With the smaller budget of a first attempt, some of these searches would end undecided.
        swept = self.sweep("hard.json", "--profile", "default", "--seeds", "1..3",
                           "--shrink", "0s", "--out", "out", code=None)
        self.assertEqual(set(re.findall(r"budget\s+of\s+([\d,]+)", swept)), {"2,000,000"})
        self.assertEqual(self.summary()["runs"], 3)

    def test_an_outage_just_beyond_a_round_number_is_in_the_next_range(self):
        self.sweep(self.small, "--seeds", "1..3", "--out", "out", "--set", "duration=30s",
                   "--set", 'nodes.server={"count": 1, "algorithm": "echo"}',
                   "--set", 'workload={"arrivals": {"poisson": "500/s"}}',
                   "--set", 'faults=[{"at": "1s", "crash": 1, "for": "20020ms"}]', code=None)
        self.assertEqual(self.summary()["outages"], [{"range": "20s to 50s", "runs": 3}])

    def test_too_few_runs_are_inconclusive(self):
        self.sweep(self.small, "--seeds", "1..9", "--min-runs", "10", "--out", "out", code=2)
        self.assertEqual([self.summary()[key] for key in ("verdict", "held", "min_runs")],
                         ["inconclusive", 9, 10])
        # No time at all: nothing ran.
        self.sweep(self.small, "--seeds", "1..9", "--for", "1ns", "--out", "out", code=2)
        self.assertEqual(self.summary()["runs"], 0)
        self.assertNotRegex(self.summary()["claim"], r"\d")

    def test_a_sweep_that_times_out_counts_its_runs(self):
        shown = self.sweep(self.small, "--seeds", "1..1000000", "--for", "700ms", "--min-runs", "3",
                           "--out", "out", code=(0, 2))
        summary = self.read("out/summary.json")
        self.assertEqual(summary["verdict"], "held" if summary["runs"] >= 3 else "inconclusive")
        self.assertEqual((summary["ended"], summary["complete"]), ("time_over", True))
        self.assertEqual(summary["runs"], len(self.rows("out/runs.csv")))
        self.assertRegex(shown, f"{summary['runs']:,} .*1,000,000")

    def test_each_file_must_meet_its_expectation(self):
        self.sweep("bug.json", "--seeds", "1..9", "--expect", "violation")
        for option, code, unmet, met in [("--expect=violation", 1, "small.json", "bug.json"),
                                         ("--set=bug=none", 2, "bug.json", "small.json")]:
            self.sweep("bug.json", self.small, "--seeds", "1..9", option, "--out", "out", code=code)
            remark = require_note(self.summary(), "not_as_expected", unmet)["message"]
            self.assertNotIn(met, remark)

    def test_another_violation_is_not_said_to_be_none(self):
        self.sweep(ROOT / "scenarios/faults/lying_disks.json", "--seeds", "48..49",
                   "--shrink", "0s", "--out", "out", code=1)
        require_note(self.summary(), "not_as_expected", "another violation")


class Corpus(SweepCase):
    def setUp(self):
        super().setUp()
        self.ballast("run", "bug.json", "--out", "bug")
        (self.folder / "tests/corpus").mkdir(parents=True)
        self.repro = self.read("bug/repro.json")

    def entry(self, name, expect, change=None):
        repro = json.loads(json.dumps(self.repro))
        repro["scenario"]["expect"] = expect
        if change:
            change(repro["scenario"])
        (self.folder / "tests/corpus" / f"{name}.repro.json").write_text(json.dumps(repro))

    def results(self, code):
        shown = self.sweep(self.small, "--seeds", "1..3", "--out", "out", code=code)
        corpus = self.read("out/summary.json")["corpus"]
        cases = xml.etree.ElementTree.parse(self.folder / "out/junit.xml").findall(".//testcase")
        bad = [case.get("name") for case in cases if len(case) > 0]
        return {pathlib.Path(case["file"]).name.split(".")[0]: case["result"] for case in corpus
                }, [pathlib.Path(name).name.split(".")[0] for name in bad], shown

    @staticmethod
    def fix(scenario):
        scenario["nodes"]["server"]["config"]["bug"] = "none"

    @staticmethod
    def hurry(scenario):
        scenario["budget"]["events"] = 5

    def test_entries_that_behave_as_expected(self):
        self.entry("canary", {"verdict": "violated"})
        self.entry("canary_moved", {"verdict": "violated"},
                   lambda scenario: scenario["disk"].update(flush="1000001ns"))
        self.entry("fixed", None, self.fix)
        results, bad, _ = self.results(0)
        # The scenario's own expectation is part of no event: the canary is the same run.
        self.assertEqual(results, {"canary": "reproduced", "canary_moved": "same_violation",
                                   "fixed": "held"})
        self.assertEqual(bad, [])
        self.assertIn("corpus", self.sweep(self.small, "--seeds", "1", "--corpus", "tests/corpus"))
        self.assertNotIn("corpus", self.sweep(self.small, "--seeds", "1", "--corpus", "none"))

    def test_a_regression_fails_the_sweep(self):
        self.entry("back", {"verdict": "held"})
        results, bad, shown = self.results(1)
        self.assertEqual((results, bad), ({"back": "regression"}, ["back"]))
        self.assertRegex(" ".join(shown.split()), r"back\.repro\.json.*vote_once_per_term: n3")

    def test_a_blind_canary_and_an_empty_run_are_inconclusive(self):
        self.entry("blind", {"verdict": "violated"}, self.fix)
        self.entry("empty", None, self.hurry)
        results, bad, shown = self.results(2)
        self.assertEqual(results, {"blind": "missed", "empty": "inconclusive"})
        self.assertEqual(bad, ["blind", "empty"])
        self.assertRegex(shown, r"blind\.repro\.json.*vote_once_per_term")

    def test_a_damaged_corpus_is_reported_before_any_run(self):
        (self.folder / "tests/corpus/a.repro.json").write_text("{}")
        self.ballast("sweep", self.small, "--seeds", "1..3", code=65)
        self.ballast("sweep", self.small, "--seeds", "1..3", "--corpus", "nowhere", code=66)


class ShortNames(SweepCase):
    def test_a_grid_is_the_same_sweep_by_either_name(self):
        for out, path in (("short", "loss"), ("full", "network.loss")):
            self.sweep(self.small, "--seeds", "1..2", "--vary", path + "=0,5%", "--out", out)
        self.assertEqual(self.rows("short/runs.csv"), self.rows("full/runs.csv"))

    def test_a_name_may_stand_for_another_path_in_each_file(self):
        for group in ("a", "b"):
            self.write(group + ".json", json.dumps({
                "name": group, "duration": "1s", "nodes": {group: {"algorithm": "raft"}},
                "check": ["election_safety"]}))
        self.sweep("a.json", "b.json", "--seeds", "1", "--vary", "count=1,3", "--out", "out")
        self.assertEqual([row["count"] for row in self.rows("out/runs.csv")], ["1", "3", "1", "3"])

    def test_an_axis_that_another_setting_overrides_is_refused(self):
        for first, second, code, axis in [
                ("loss=1%", "network.loss=2%,3%", "duplicate", "network.loss"),
                ("rate=5/s,9/s", "poisson=2/s,3/s", "duplicate", "poisson.rate"),
                ("poisson=2/s,3/s", "rate=5/s,9/s", "no_effect", "--vary poisson")]:
            error = refusal("sweep", self.small, "--seeds", "1", "--vary", first, "--vary", second)
            self.assertEqual(error["code"], code)
            self.assertIn(axis, error["message"])

    def test_compare_and_frontier_take_short_names(self):
        compared = self.ballast("compare", self.small, "--vary", "rate=20/s,40/s", "--seeds",
                                "1..2", "--json")
        self.assertIn('"workload.arrivals.poisson.rate"', compared.stdout)
        found = self.ballast("frontier", self.small, "--vary", "loss=0%:1%", "--seeds", "1",
                             "--json")
        self.assertEqual(json.loads(found.stdout)["path"], "network.loss")


class Interruption(SweepCase):
    """Sends signals after a given number of rows, in a sweep that takes some seconds."""

    def setUp(self):
        super().setUp()
        # A sweep of six CPU-seconds takes at least three on two jobs, however idle the machine is.
        before = sum(os.times()[2:4])
        self.sweep(self.small, "--seeds", "1..200", "--out", "speed")
        self.count = max(200, int(200 * 6 / (sum(os.times()[2:4]) - before)))
        self.words = ("sweep", self.small, "--jobs", "2", "--seeds", f"1..{self.count}")

    def whole(self):
        self.ballast(*self.words, "--out", "whole")

    def saved_runs(self, done):
        """Returns the number of runs in the checkpoint that a sweep says it has found, or None."""
        line = re.search(r"(?m)^ballast sweep: .*", done.stderr)[0]
        number = re.search(r"\d+", line.replace(",", ""))
        return number and int(number[0])

    def signal_after_rows(self, process, where, number, sent):
        """Sends the signal once that many rows stand on the disk."""
        for _ in range(6000):
            for path in self.folder.glob(where):
                try:
                    rows = path.read_bytes().count(b"\n") - 1
                except FileNotFoundError:  # renamed meanwhile
                    rows = 0
                if rows >= number:
                    process.send_signal(sent)
                    return process.communicate(timeout=60)
            self.assertIsNone(process.poll(), "it was over too early")
            time.sleep(0.01)
        return self.fail("no rows came")

    @pytest.mark.long
    def test_ctrl_c_leaves_a_resumable_result(self):
        self.whole()
        process = self.start(*self.words, "--out", "out")
        shown, _ = self.signal_after_rows(process, "out.tmp-*/runs.csv", self.count // 4,
                                          signal.SIGINT)
        self.assertEqual(process.returncode, 130)
        self.assertIn("INCOMPLETE", shown)
        summary = self.read("out/summary.json")
        self.assertFalse(summary["complete"])
        self.assertEqual(len(self.rows("out/runs.csv")), summary["runs"])
        self.assertLess(summary["runs"], self.count)
        on = self.ballast(*self.words, "--out", "out", "--resume")
        self.assertEqual(self.saved_runs(on), summary["runs"])
        self.same_directories("whole", "out")

    @pytest.mark.long
    def test_kill_9_costs_no_more_than_the_last_second(self):
        self.whole()
        sweep = (*self.words, "--out", "out", "--resume")
        for rows in (1, self.count // 3, self.count * 2 // 3):
            self.signal_after_rows(self.start(*sweep), "out.tmp-*/runs.csv", rows, signal.SIGKILL)
            self.assertFalse((self.folder / "out").exists())
        # A torn line, as a full disk or a lost machine would leave it.
        for path in self.folder.glob("out.tmp-*/runs.csv"):
            with open(path, "a", encoding="utf-8") as file:
                file.write("17,hel")
        saved = max(json.loads(path.read_text())["rows"]
                    for path in self.folder.glob("out.tmp-*/part.json"))
        self.assertEqual(self.saved_runs(self.ballast(*sweep)), saved)
        self.same_directories("whole", "out")
        self.assertEqual(list(self.folder.glob("out.tmp-*")), [])

    @pytest.mark.long
    def test_a_killed_shard_resumes(self):
        self.whole()
        first = (*self.words, "--shard", "1/2", "--out", "parts/1", "--resume")
        self.signal_after_rows(self.start(*first), "parts/1.tmp-*/runs.csv", self.count // 8,
                               signal.SIGKILL)
        self.assertIn(("unreadable_part", "parts"), merge_refusals("parts", "--out", "out"))
        self.assertFalse((self.folder / "out").exists())
        self.ballast(*first)
        self.ballast(*first)  # a scheduler may start a task twice
        self.ballast(*self.words, "--shard", "2/2", "--out", "parts/2")
        self.ballast("merge", "parts", "--out", "out")
        self.same_directories("whole", "out")

    def test_a_different_sweep_is_not_resumed(self):
        process = self.start(*self.words, "--out", "out")
        self.signal_after_rows(process, "out.tmp-*/runs.csv", 1, signal.SIGINT)
        for more in (["--set", "network.loss=1%"], ["--seeds", "2..5"]):
            seeds = [] if "--seeds" in more else ["--seeds", "1..5"]
            on = self.ballast("sweep", self.small, *seeds, "--out", "out", "--resume", *more)
            self.assertIsNone(self.saved_runs(on))

    def test_an_unused_checkpoint_is_mentioned(self):
        process = self.start(*self.words, "--out", "out")
        self.signal_after_rows(process, "out.tmp-*/runs.csv", 1, signal.SIGINT)
        saved = self.summary()["runs"]
        anew = self.ballast(*self.words, "--out", "out", "--for", "1ns", code=2)
        self.assertIn("--resume", anew.stderr)
        self.assertEqual(self.saved_runs(anew), saved)

    def test_the_files_of_a_running_process_are_left_alone(self):
        sweep = ("sweep", self.small, "--seeds", "1..10000000", "--out", "out")
        process = self.start(*sweep)
        wait_for_file(process, "out.tmp-*/runs.csv")
        on = self.ballast(*sweep, "--resume", "--for", "1ns", code=2)
        self.assertIsNone(self.saved_runs(on))
        self.assertIsNone(process.poll())
        process.send_signal(signal.SIGINT)
        process.communicate(timeout=60)
        self.assertEqual(process.returncode, 130)


class Ci(SweepCase):
    def test_junit_is_xml_with_a_case_for_each_claim(self):
        def cases(*words, code):
            self.sweep(*words, "--seeds", "1..9", "--out", "out", code=code)
            suites = xml.etree.ElementTree.parse(self.folder / "out/junit.xml").getroot()
            found = {(each.get("classname"), each.get("name")): each
                     for each in suites.findall(".//testcase")}
            self.assertEqual(int(suites.get("tests")), len(found))
            return found

        odd = 'a <b> & "c" ä.json'
        self.write(odd, json.dumps({**commands.SMALL, "expect": {"p50": "<9s"}}))
        passed = cases(odd, "bug.json", code=0)
        self.assertLessEqual({(odd, "bound p50"), (odd, "check linearizable")}, set(passed))
        self.assertEqual([key for key, case in passed.items() if len(case)], [])
        failed = cases(odd, "bug.json", "--set", "expect=null", code=1)
        failure, = failed["bug.json", "check vote_once_per_term"]
        self.assertEqual(failure.tag, "failure")
        self.assertIn("ballast run bug.json --seed ", failure.text)

    def test_github_gets_annotations_and_a_summary(self):
        github = {"GITHUB_ACTIONS": "true", "GITHUB_STEP_SUMMARY": str(self.folder / "step.md")}
        self.assertNotIn("::error", self.sweep("bug.json", "--seeds", "1..9", env=github))
        os.remove(self.folder / "step.md")
        words = ("bug.json", "--seeds", "1..9", "--out", "out", "--set", "expect=null")
        shown = self.sweep(*words, code=1, env=github)
        lines = [line for line in shown.splitlines() if line.startswith("::error ")]
        self.assertEqual(len(lines), 1)
        self.assertRegex(lines[0], "file=bug.json,title=vote_once_per_term .*partition%2C crash::")
        self.assertIn(f"%0A{BALLAST} run bug.json --seed ", lines[0])
        markdown = (self.folder / "step.md").read_text()
        self.assertEqual(markdown, (self.folder / "out/summary.md").read_text())
        self.assertTrue(markdown.startswith("## VIOLATED: "))
        self.assertNotIn("::error", self.sweep(*words, code=1))
        json.loads(self.sweep(*words, "--json", code=1, env=github))

    def test_a_balancer_without_retries_need_not_retry(self):
        scenario = ROOT / "scenarios/detection/balancer_health.json"
        self.sweep(scenario, "--seeds", "51..150", "--profile", "default", "--out", "out")
        self.assertEqual(missed_goals(self.summary()), [])
        self.assertEqual(sum(goal["demanded"] and goal["open"] > 0
                             for goal in self.summary()["coverage"]), 6)

    def test_job_scripts(self):
        odd = "with 'quotes' and $dollars.json"
        shutil.copy(self.folder / self.small, self.folder / odd)
        for engine in ("slurm", "parallel"):
            script = self.sweep(odd, "--seeds", "1..9", "--emit", engine, "--shards", "3",
                                "--vary", "network.loss=0:0.1:0.1")
            subprocess.run(["bash", "-n"], input=script, text=True, check=True)
            self.assertIn("/3", script)
        workflow = self.sweep(self.small, "--seeds", "1..9", "--emit", "github", "--shards", "3",
                              "--shrink", "90s")
        self.assertIn(" --shrink 90000ms", workflow)
        self.assertIn("shard: [1, 2, 3]", workflow)
        self.assertIn("--shard ${{ matrix.shard }}/3", workflow)

    @unittest.skipUnless(shutil.which("make"), "there is no make")
    def test_the_makefile_gives_the_same_bytes(self):
        odd = "with 'quotes' and $dollars.json"
        shutil.copy(self.folder / self.small, self.folder / odd)
        sweep = (odd, "--seeds", "1..9", "--vary", "network.loss=0:0.1:0.1")
        script = self.sweep(*sweep, "--emit", "make", "--shards", "3", "--out", "out")
        self.write("sweep.mk", script)
        subprocess.run(["make", "-j2", "-f", "sweep.mk"], cwd=self.folder, check=True,
                       capture_output=True)
        self.sweep(*sweep, "--out", "whole")
        self.same_directories("whole", "out")
