"""From a failure to its explanation, as people type it: shrink, diff, frontier."""
import json
import shutil

import simulator
from golden import check_golden
from simulator import ROOT, refusal, require_error

BUGS = ROOT / "scenarios/bugs"


class Case(simulator.Case):
    def setUp(self):
        shutil.copy(BUGS / "raft_vote_not_persisted.json", self.folder / "bug.json")
        shutil.copy(ROOT / "scenarios/quick/raft_leader_crash.json", self.folder / "good.json")

    def read(self, name):
        return (self.folder / name).read_text(encoding="utf-8")


class Shrink(Case):
    def test_a_failure_becomes_a_few_lines_that_replay_bit_for_bit(self):
        self.ballast("run", "bug.json", "--out", "failed")
        shown = self.ballast("shrink", "failed").stdout
        self.ballast("replay", "failed/shrunk.repro.json")
        self.ballast("run", "failed/shrunk.json", "--out", "again")
        repro = json.loads(self.read("failed/shrunk.repro.json"))
        again = json.loads(self.read("again/summary.json"))
        self.assertEqual(repro["fingerprint"], again["fingerprint"])
        opening = self.read("failed/shrunk.md").partition("```")[0]
        self.assertIn("ballast replay failed/shrunk.repro.json", self.read("failed/shrunk.md"))
        # The shrunk files do not prevent a new run from replacing the directory.
        self.ballast("run", "bug.json", "--out", "failed")
        check_golden("sweep/shrink", f"{shown}\n{opening}")

    def test_the_same_is_shown_and_written_for_any_number_of_jobs(self):
        outputs = []
        for jobs in (1, 3):
            shown = self.ballast("shrink", "bug.json", "--jobs", jobs, "--out", "here").stdout
            outputs.append((shown, self.read("here/shrunk.json"), self.read("here/shrunk.md")))
        self.assertEqual(outputs[0], outputs[1])

    def test_out_may_name_a_file_and_the_format_may_be_json(self):
        shown = self.ballast("shrink", "bug.json", "--out", "a/small.json", "--json")
        summary = json.loads(shown.stdout)
        self.assertEqual(summary["after"]["faults"], 2)
        self.assertEqual([each["verdict_without"] for each in summary["ablation"]], ["holds"] * 2)
        self.assertEqual(summary["scenario"], "a/small.json")
        self.assertRegex(summary["id"], "^[0-9a-f]{12}$")
        for name in ("a/small.json", "a/small.repro.json", "a/small.md"):
            self.assertTrue((self.folder / name).exists(), name)

    def test_a_run_that_holds_has_nothing_to_shrink(self):
        self.assertIn("held", self.ballast("shrink", "good.json", code=2).stderr)
        self.ballast("shrink", "missing.json", code=66)
        self.ballast("shrink", "bug.json", "--for", "soon", code=64)


class Diff(Case):
    def test_equal_runs_and_the_first_divergence(self):
        equal = self.ballast("diff", "bug.json", "bug.json@5", "--json").stdout
        self.assertTrue(json.loads(equal)["same"])
        self.ballast("run", "bug.json", "--out", "failed")
        self.ballast("diff", "bug.json", "failed")
        parted = json.loads(
            self.ballast("diff", "bug.json", "bug.json@6", "--json", code=1).stdout)
        self.assertNotEqual(parted["a"], parted["b"])
        self.assertLess(parted["before"][-1]["event"], parted["event"])
        self.assertEqual(min(each[0]["event"] for each in (parted["a"], parted["b"])),
                         parted["event"])

    def test_a_late_divergence_is_found(self):
        late = json.loads(self.read("good.json"))
        late["faults"].append({"at": "8s", "pause": 2, "for": "10ms"})
        (self.folder / "late.json").write_text(json.dumps(late), encoding="utf-8")
        shown = self.ballast("diff", "good.json", "late.json", code=1).stdout
        self.assertIn("n2  paused", shown)
        self.assertIn("8.000 s", shown)


class Frontier(Case):
    def test_the_smallest_intensity_that_breaks_is_bracketed(self):
        file = str(BUGS / "raft_no_up_to_date_check.json")
        shown = self.ballast("frontier", file, "--vary", "faults.1.for=1ms:1s", "--json").stdout
        found = json.loads(shown)
        low, high = (float(found[key].removesuffix("ms")) for key in ("holds_at", "breaks_at"))
        self.assertLessEqual(high - low, 1.0)
        by_value = {each["of"]: each for each in found["values"]}
        self.assertEqual(by_value[found["holds_at"]]["violated"], 0)
        self.assertGreater(by_value[found["breaks_at"]]["violated"], 0)
        self.assertIn("leader_completeness", by_value[found["breaks_at"]]["properties"])

    def capacity(self, vary, *required, code=0):
        """Asks about endpoints that each serve exactly 100 requests/s, with 450/s offered."""
        (self.folder / "pool.json").write_text(json.dumps({
            "name": "pool", "duration": "1s", "network": {"latency": "100us"},
            "nodes": {"balancer": {"algorithm": "balancer", "members": ["endpoint"],
                                   "config": {"policy": "round_robin"}},
                      "endpoint": {"count": 3, "algorithm": "endpoint",
                                   "config": {"service": "10ms"}}},
            "workload": {"clients": 1, "arrivals": {"periodic": "450/s"}}}))
        done = self.ballast("frontier", "pool.json", "--vary", vary, "--seeds", "1..2", "--json",
                            *(f"--require={each}" for each in required), code=code)
        return json.loads(done.stdout)

    def test_the_fewest_servers_that_meet_a_requirement(self):
        for bound, fewest in (("p99<=11ms", 5), ("throughput >= 250/s", 3)):
            found = self.capacity("nodes.endpoint.count=1:9", "mean<=1h", bound)
            self.assertEqual((found["holds_at"], found["breaks_at"]),
                             (str(fewest), str(fewest - 1)))
            self.assertAlmostEqual(found["values"][-1]["probability_high"], 1 - 0.05 ** 0.5, 5)

    def test_the_highest_load_that_meets_a_requirement(self):
        found = self.capacity("workload.arrivals.periodic=100/s:700/s", "p99<=11ms")
        self.assertEqual((found["holds_at"], found["breaks_at"]), ("300.00/s", "301.00/s"))

    def test_a_run_without_the_measure_is_undecided_and_not_broken(self):
        found = self.capacity("duration=1ns:2ns", "p99<=1s", code=2)
        self.assertEqual([(each["violated"], each["standing"]) for each in found["values"]],
                         [(0, "undecided")] * 2)
        self.assertEqual(found["undecided_at"], "1ns")
        self.assertNotIn("breaks_at", found)

    def test_all_mistakes_in_requirements_are_told_at_once(self):
        told = self.capacity("seed=1:2", "p99", "maen<=1s", "p99<=5", "failed<=99", code=64)
        require_error(told["errors"], "unknown_name", '"maen"', suggestion="mean")
        for given, example in [("p99", "'p99<=200ms'"), ("p99<=5", "500ms"), ("failed<=99", "99%")]:
            require_error(told["errors"], "wrong_value", f'"{given}"', example, source="--require")

    def test_invalid_ranges_and_unknown_paths(self):
        self.ballast("frontier", "good.json", "--vary", "network.loss=5", code=64)
        self.ballast("frontier", "good.json", "--vary", "network.loss=9%:3%", code=64)
        error = refusal("frontier", "good.json", "--vary", "network.lost=0%:3%", code=65)
        self.assertEqual((error["code"], error["source"]), ("unknown_key", "--vary network.lost"))
        shown = self.ballast("frontier", "good.json", "--vary", "network.loss=0%:1%", "--seeds",
                             "1..2", "--json").stdout
        found = json.loads(shown)
        self.assertNotIn("breaks_at", found)
        self.assertIn(("1.00%", 0), [(each["of"], each["violated"]) for each in found["values"]])
        self.assertIn("1.00%", found["headline"])
