"""Statistics of a run and comparisons, as people type them."""
import csv
import json
import shutil

import pytest

import simulator
from notes import require_note, require_reason
from simulator import ROOT, require_error

pytestmark = pytest.mark.gate


class Case(simulator.Case):
    def setUp(self):
        shutil.copy(ROOT / "scenarios/quick/balancing_equal.json", self.folder / "equal.json")


class Compare(Case):
    def test_policies_are_told_apart_on_the_same_jobs(self):
        words = ("compare", "equal.json", "--until", "4s", "--seeds", "1..10", "--vary",
                 "policy=random,round_robin,least_loaded")
        told = json.loads(self.ballast(*words, "--json").stdout)
        self.assertEqual(told["path"], "nodes.balancer.config.policy")
        self.assertTrue(told["same_jobs"])
        self.assertEqual((told["warnings"], told["winner"]), ([], "least_loaded"))
        mean = {each["of"]: each["mean_ns"]["value"] for each in told["values"]}
        self.assertGreater(mean["random"], mean["round_robin"])
        self.assertGreater(mean["round_robin"], mean["least_loaded"])
        pairs = [each for each in told["differences"] if each["metric"] == "mean"]
        self.assertEqual(len(pairs), 3)
        for each in pairs:
            value, low, high = (each["difference"][key] for key in ("value", "low", "high"))
            self.assertAlmostEqual(value / (mean[each["of"]] - mean[each["minus"]]), 1, delta=0.05)
            self.assertEqual(each["significant"], not low <= 0 <= high)

    def test_a_long_value_leaves_the_table_narrow_and_is_saved_whole(self):
        faults = '[{"at":"100ms","crash":"n2","for":"100ms"}]'
        shown = self.ballast("compare", "equal.json", "--until", "500ms", "--seeds", "1..2",
                             "--vary", f"faults=[],{faults}", "--out", "saved").stdout
        table, legend, _ = shown.partition(f"#2 is {faults}")
        self.assertTrue(legend)
        self.assertNotIn(faults, table)
        saved = json.loads((self.folder / "saved/summary.json").read_text())
        self.assertEqual([each["of"] for each in saved["values"]], ["[]", faults])

    def test_a_warning_names_the_setting_of_a_bare_number(self):
        told = json.loads(self.ballast(
            "compare", "equal.json", "--until", "500ms", "--seeds", "1..2", "--json", "--vary",
            "nodes.endpoint.count=10,11", "--set", 'expect={"verdict":"violated"}', code=2).stdout)
        first, *_ = (each for each in told["warnings"] if each["code"] == "unexpected_verdict")
        self.assertRegex(first["message"], r"count=10.*: \w")

    def test_chosen_metrics_do_not_hide_a_backlog(self):
        words = ("compare", "equal.json", "--until", "500ms", "--seeds", "1..2", "--vary",
                 "nodes.endpoint.count=2,10", "--metrics")
        shown = self.ballast(*words, "p50", "--out", "saved").stdout
        few, _ = json.loads((self.folder / "saved/summary.json").read_text())["values"]
        backlog = 100 * few["open"] / few["invoked"]
        self.assertAlmostEqual(backlog, 75, delta=15)
        self.assertRegex(shown, f"2: .*{backlog:.1f} %")
        self.assertNotIn("p99", shown)
        self.assertEqual((self.folder / "saved/summary.json").read_text(),
                         self.ballast(*words, "p50", "--json").stdout)
        told = json.loads(self.ballast(*words, "maen,thruput", "--json", code=64).stdout)
        require_error(told["errors"], "unknown_name", '"maen"', suggestion="mean")
        require_error(told["errors"], "unknown_name", '"thruput"')

    def test_an_irrelevant_setting_makes_no_significant_difference(self):
        told = json.loads(self.ballast(
            "compare", "equal.json", "--until", "2s", "--json",
            "--vary", "queue_limit=1000000,2000000").stdout)
        self.assertFalse(any(each["significant"] for each in told["differences"]))
        self.assertIsNone(told["winner"])

    def test_too_few_seeds_give_neither_a_winner_nor_an_interval(self):
        told = json.loads(self.ballast("compare", "equal.json", "--until", "2s", "--seeds", "1..5",
                                       "--vary", "network.latency=1ms,30ms", "--json").stdout)
        self.assertEqual((told["winner"], told["values"][0]["p50_ns"]["low"]), (None, None))
        self.assertIn("--seeds", told["headline"])

    def test_the_same_is_shown_for_any_number_of_jobs(self):
        words = ("compare", "equal.json", "--until", "2s", "--seeds", "1..4", "--vary",
                 "policy=random,least_loaded", "--jobs")
        one = self.ballast(*words, 1).stdout
        self.assertEqual(one, self.ballast(*words, 3).stdout)

    def test_usage_errors(self):
        compare = ("compare", "equal.json", "--vary")
        for words, exit_code, code, named in [
                ("policy=random", 64, "wrong_value", "--vary"),
                ("policy=random,random", 64, "duplicate", '"random"'),
                ("policy=random,least_loaded --seeds 7", 64, "wrong_value", "--seeds"),
                ("count=1,2", 65, "ambiguous", "nodes.endpoint.count")]:
            error = simulator.refusal(*compare, *words.split(), code=exit_code)
            self.assertEqual(error["code"], code)
            self.assertIn(named, error["message"])
        typo = simulator.refusal(*compare, "polcy=random,least_loaded", code=65)
        self.assertEqual((typo["code"], typo["suggestion"]), ("unknown_key", "policy"))
        told = self.ballast("compare", "equal.json", "--vary", "policy=random,magic", code=65)
        self.assertIn("magic", told.stderr)
        self.assertIn("--vary nodes", told.stderr)
        self.ballast("compare", "nowhere.json", "--vary", "policy=a,b", code=66)
        self.assertIn("--vary policy=", self.ballast("compare", "--help").stdout)


class Failures(Case):
    """One endpoint of six is dead. Round robin loses every sixth request. A policy that counts
    active requests soon avoids that endpoint, so its live endpoints have more to do."""

    def setUp(self):
        super().setUp()
        (self.folder / "dead.json").write_text(json.dumps({
            "name": "one of six is dead", "duration": "20s",
            "nodes": {
                "balancer": {"algorithm": "balancer", "members": ["endpoint"],
                             "config": {"policy": "round_robin", "timeout": "10s",
                                        "probe_failures": 1000000}},
                "endpoint": {"count": 6, "algorithm": "endpoint",
                             "config": {"service": {"exponential": "5ms"}}}},
            "network": {"latency": "100us"},
            "workload": {"arrivals": {"poisson": "600/s"}, "timeout": "2s", "retry_after": None},
            "faults": [{"at": "0s", "crash": {"nodes": [2]}}]}), encoding="utf-8")

    def test_failures_rank_above_all_latencies_and_decide(self):
        words = ("compare", "dead.json", "--vary", "policy=round_robin,least_loaded", "--seeds",
                 "1..7")
        told = json.loads(self.ballast(*words, "--json").stdout)
        robin, least = told["values"]
        self.assertAlmostEqual(robin["failed"]["value"], 1 / 6, delta=0.01)
        self.assertLess(least["failed"]["value"], 0.05)
        self.assertEqual((robin["p99_ns"]["value"], robin["p99_ns"]["failed"]), (None, True))
        self.assertLess(robin["p99_ns"]["of_successes"], 1e9)
        self.assertEqual(told["winner"], "least_loaded")

    def test_a_run_says_first_what_failed(self):
        shown = self.ballast("run", "dead.json", "--out", "run").stdout
        summary = json.loads((self.folder / "run/summary.json").read_text())
        counts = summary["operations"]
        self.assertRegex(shown, rf"(?m)^\D+16\.\d %\D+{counts['ok']:,}\D+{counts['info']:,}")
        self.assertRegex(shown, r"p50 \d.*p99 failed, p999 failed, max failed\n +of the successes")
        self.assertAlmostEqual(counts["failed_share"], 1 / 6, delta=0.01)

    def test_a_cell_has_one_p99(self):
        policies = "round_robin,least_loaded"
        shown = self.ballast("sweep", "dead.json", "--profile", "none", "--seeds", "1..4", "--vary",
                             "nodes.balancer.config.policy=" + policies, "--out", "out").stdout
        with open(self.folder / "out/grid.csv", newline="", encoding="utf-8") as file:
            cells = list(csv.DictReader(file))
        markdown = (self.folder / "out/summary.md").read_text()
        compared = json.loads(self.ballast("compare", "dead.json", "--vary", "policy=" + policies,
                                           "--seeds", "1..4", "--json").stdout)
        for cell, value in zip(cells, compared["values"], strict=True):
            self.assertEqual(cell["p99_ns"], str(value["p99_ns"]["value"] or "failed"))
        self.assertEqual(cells[0]["p99_ns"], "failed")
        self.assertIn("| failed (ok: ", markdown)
        self.assertRegex(shown, r"round_robin.* failed .* 16\.\d %")


class NothingToCompare(Case):
    def test_a_run_without_a_leader_does_not_show_zero_latency(self):
        (self.folder / "raft.json").write_text(json.dumps({
            "name": "all wake together", "duration": "3s",
            "nodes": {"server": {"count": 5, "algorithm": "raft"}},
            "workload": {"arrivals": {"poisson": "50/s"}}}), encoding="utf-8")
        shown = self.ballast("compare", "raft.json", "--seeds", "1..2", "--vary",
                             'election_timeout=["300ms","300ms"],["150ms","300ms"]', code=2).stdout
        shown = " ".join(shown.split())
        self.assertNotIn(" 0 ns", shown)
        self.assertIn("100 %", shown)
        file, = json.loads(self.ballast("validate", "raft.json", "--json").stdout)["files"]
        self.assertEqual(file["notes"], [])
        same = json.loads((self.folder / "raft.json").read_text())
        same["nodes"]["server"]["config"] = {"election_timeout": ["300ms", "300ms"]}
        (self.folder / "raft.json").write_text(json.dumps(same))
        file, = json.loads(self.ballast("validate", "raft.json", "--json").stdout)["files"]
        split = require_note(file, "votes_will_split", "300 ms")
        self.assertEqual(file["notes"], [split])
        self.assertIn(split["message"], shown)
        run = json.loads(self.ballast("run", "raft.json", "--json", code=2).stdout)
        require_reason(run, "equal_timeouts", nodes=5, timeout_ns=300e6)
        self.assertIn(split["message"], run["headline"])


class Statistics(Case):
    def test_a_run_says_its_intervals_and_keeps_its_fingerprint(self):
        plain = json.loads(self.ballast("run", "equal.json", "--json").stdout)
        self.assertNotIn("statistics", plain)
        told = json.loads(self.ballast("run", "equal.json", "--json", "--set",
                                       "statistics={}").stdout)
        self.assertEqual(told["fingerprint"], plain["fingerprint"])
        mean = told["statistics"]["latency"]["mean"]
        self.assertLess(abs(mean["ns"] - plain["latency_ns"]["mean"]), mean["half_width_ns"])
        self.assertIsNone(told["statistics"]["converged"])
        shown = self.ballast("run", "equal.json", "--set", "statistics={}").stdout
        self.assertRegex(shown, r"(?m)^ +statistics .*mean")

    def test_a_run_ends_when_it_is_precise_enough(self):
        precise = json.loads(self.ballast(
            "run", "equal.json", "--json", "--set",
            'statistics={"precision": "10%"}', "--set", "duration=100s").stdout)
        self.assertTrue(precise["statistics"]["converged"])
        self.assertLess(precise["time"], 100_000_000_000)
        mean = precise["statistics"]["latency"]["mean"]
        self.assertLessEqual(mean["half_width_ns"], mean["ns"] / 10)
        resolved = json.loads((self.folder / "results/latest/scenario.resolved.json").read_text())
        self.assertEqual(resolved["statistics"]["precision"], "1/10")

    def test_a_run_that_does_not_converge_is_inconclusive(self):
        told = self.ballast("run", "equal.json", "--set", 'statistics={"precision": "0.1%"}',
                            "--json", code=2).stdout
        require_reason(json.loads(told), "statistics_not_converged")

    def test_invalid_statistics_are_reported(self):
        for wrong, code, *values in [
                ('{"precision": "0%"}', "invalid_config", "statistics", " 0 "),
                ('{"confidence": "100%"}', "invalid_config", "statistics", "100%"),
                ('{"warmup": "soon"}', "wrong_value", "statistics.warmup", '"auto"'),
                ('{"metric": "p98"}', "unknown_name", "statistics.metric", '"p99"'),
                ('{"max_requests": 0}', "wrong_value", "statistics.max_requests")]:
            self.command_error(f"run equal.json --set 'statistics={wrong}'", 65, code, *values)
