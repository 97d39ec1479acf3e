"""Two-phase commit brings its facts and its check in one file, and every command knows them."""
import csv
import json
import re

import pytest

import simulator
from golden import check_golden
from simulator import ROOT, require_violation

PLAIN = ROOT / "scenarios/two_phase_commit/three_shards.json"
RECOVERS = ROOT / "scenarios/two_phase_commit/coordinator_recovers.json"
HEURISTIC = ("--set", "nodes.shard.config.heuristic_abort=true")
# The coordinator n1 is cut off between the votes and its decision.
LOST_DECISION = {
    "duration": "4s", "network": {"latency": "10ms"}, "disk": {"flush": "1ms"},
    "nodes": {"shard": {"count": 3, "algorithm": "two_phase_commit",
                        "config": {"participants": 3}}},
    "workload": {"script": [{"at": f"{ms}ms", "server": 1, "work": 0}
                            for ms in range(100, 4000, 100)]},
    "faults": [{"when": {"what": "stated", "of": "txn_decided"}, "isolate": 1}]}


def in_doubt(trace):
    """Maps each participant that awaits another node's decision to (coordinator, number)."""
    waiting = {}
    for line in trace:
        if line.get("what") != "stated" or not line["name"].startswith("txn_"):
            continue
        node, fields = line["node"], line["fields"]["txn"]
        txn = (f"n{fields['coordinator']}", fields["number"])
        if line["name"] == "txn_prepared" and txn[0] != node:
            waiting[node] = txn
        elif line["name"] == "txn_decided" and waiting.get(node) == txn:
            del waiting[node]
    return waiting


class TwoPhaseCommit(simulator.Case):
    def read(self, name):
        return (self.folder / name).read_text(encoding="utf-8")

    def trace(self):
        return [json.loads(line) for line in self.read("run/trace.jsonl").splitlines()]

    def sweep(self, *words, code=1):
        """Returns the rows of the violated runs."""
        self.ballast("sweep", PLAIN, "--seeds", "1..60", "--shrink", "0s", "--out", "sweep", *words,
                     code=code)
        rows = csv.DictReader(self.read("sweep/runs.csv").splitlines())
        return [row for row in rows if row["verdict"] == "violated"]

    def assert_blocked(self):
        """Returns a participant in doubt and its cut-off coordinator."""
        story = self.read("run/violation.md")
        core = re.findall(r"\bn\d+", require_violation("run", "liveness")["sentence"])
        for node, (coordinator, _) in in_doubt(self.trace()).items():
            if node in core and coordinator not in core:
                return node, coordinator
        self.fail(f"no participant waits for a lost coordinator:\n{story}")

    @pytest.mark.area
    def test_list_and_describe_know_the_facts_and_the_check(self):
        self.assertIn("two_phase_commit", self.ballast("list", "algorithms").stdout)
        self.assertIn("atomicity", self.ballast("list", "checks").stdout)
        for fact in ("txn_begun", "txn_prepared", "txn_decided"):
            self.assertIn(fact, self.ballast("list", "facts").stdout)
            self.assertIn(fact, self.ballast("describe", "check", "atomicity").stdout)
            self.assertIn("atomicity", self.ballast("describe", "fact", fact).stdout)

    @pytest.mark.area
    def test_the_simulator_names_none_of_them(self):
        for path in [*ROOT.glob("sim/**/*.h"), *ROOT.glob("sim/**/*.cc")]:
            self.assertNotRegex(path.read_text(encoding="utf-8"),
                                r'(?i)two_phase_commit|txn_?(begun|prepared|decided)|"atomicity"')

    @pytest.mark.area
    def test_participants_stay_in_doubt_until_the_coordinator_recovers(self):
        self.ballast("run", RECOVERS, "--out", "run")
        trace = self.trace()
        restart = max(i for i, line in enumerate(trace) if line.get("what") == "booted")
        self.assertEqual(in_doubt(trace[:restart]), {"n2": ("n1", 5), "n3": ("n1", 5)})
        aborted = {"txn": {"coordinator": 1, "number": 5}, "commit": False}
        self.assertEqual({line["node"] for line in trace[restart:]
                          if line.get("what") == "stated" and line["fields"] == aborted},
                         {"n1", "n2", "n3"})

    @pytest.mark.area
    def test_every_failure_of_the_default_sweep_is_the_blocking(self):
        for row in self.sweep():
            with self.subTest(seed=row["seed"]):
                self.assertEqual(row["property"], "liveness")
                self.ballast("run", PLAIN, "--profile", "default", "--seed", row["seed"],
                             "--out", "run", code=1)
                self.assert_blocked()

    @pytest.mark.area
    def test_the_same_faults_stall_nothing_if_participants_do_not_wait(self):
        self.sweep(*HEURISTIC, "--set", 'check=[{"except": "atomicity"}]', code=0)
        self.assertEqual(json.loads(self.read("sweep/summary.json"))["recovery_ns"]["runs"], 60)

    def test_the_shrunk_failure_still_needs_the_coordinator_gone(self):
        failure = "sweep/failures/" + self.sweep("--fail-fast", "-j1")[0]["failure"]
        self.ballast("shrink", failure)
        self.ballast("run", f"{failure}/shrunk.json", "--out", "run", code=1)
        node, coordinator = self.assert_blocked()
        story = self.read(f"{failure}/shrunk.md")
        self.assertIn(f"- {node}: locked_by (coordinator", story)
        self.assertIn(f"- {coordinator}: locked_by none", story)

    def test_a_heuristic_abort_breaks_atomicity_and_the_story_shows_both_decisions(self):
        row = self.sweep(*HEURISTIC, "--fail-fast", "-j1")[0]
        self.assertEqual(row["property"], "atomicity")
        violation = require_violation("sweep", "atomicity", code="split_decision")
        story = self.read(f"sweep/failures/{row['failure']}/violation.md")
        bold_events = re.findall(r"\*\* \| (\d+) \|", story)
        self.assertEqual(list(map(int, bold_events)), violation["witnesses"])

    def test_the_stories_of_a_lost_decision(self):
        self.play(LOST_DECISION, 1, options=" ".join(HEURISTIC))
        self.require_violation("atomicity", code="split_decision")
        check_golden("algorithms/two_phase_commit_split", self.read("out/violation.md"))
        self.play(LOST_DECISION, 1, check=[{"quorum_liveness": {"timeout_multiple": 2}}])
        self.require_violation("quorum_liveness")
        story = self.read("out/violation.md")
        check_golden("algorithms/two_phase_commit_blocked", story[story.index("## "):])

    @pytest.mark.area
    def test_atomicity_holds_with_more_participants_and_slow_disks(self):
        violated = self.sweep("--set", "nodes.shard.count=5", "--set", "disk.flush=2ms",
                              "--set", "nodes.shard.config.participants=3",
                              "--set", "workload.clients=3")
        self.assertEqual({row["property"] for row in violated}, {"liveness"})
