"""An old name gets an error that gives the new one, and every command takes --json."""
import csv
import json

import pytest

from simulator import ROOT, Case, ballast, refusal, shipped

with open(ROOT / "sim/base/renamed.tsv", encoding="utf-8") as table:
    RENAMED = list(csv.DictReader(table, delimiter="\t"))
RAFT = {"duration": "1s", "nodes": {"server": {"count": 3, "algorithm": "raft"}}}
FILE = "scenarios/quick/raft_leader_crash.json"


class OldNames(Case):
    def test_a_removed_option_is_accepted_only_with_its_former_default(self):
        for entries, variates, code, said in ((0, False, 0, "s.json"),
                                              (5, False, 65, "initial_log"),
                                              (0, True, 65, "control_variates")):
            server = {"count": 3, "algorithm": "raft", "config": {"initial_log": entries}}
            (self.folder / "s.json").write_text(json.dumps({
                "nodes": {"server": server}, "workload": {"arrivals": {"poisson": "50/s"}},
                "statistics": {"control_variates": variates}}))
            self.command("validate s.json", code, said)

    def test_an_old_option_is_refused_with_the_new_one(self):
        for row in RENAMED:
            if row["old"].startswith("--"):
                error = refusal(row["where"], "results", row["old"], "x")
                self.assertEqual(error["suggestion"], row["new"])

    def test_an_old_key_of_an_algorithm_is_refused_with_the_new_one(self):
        for row in RENAMED:
            if row["where"] == "config":
                server = {"count": 3, "algorithm": "raft", "config": {row["old"]: 1000}}
                (self.folder / "s.json").write_text(json.dumps({"nodes": {"server": server}}))
                self.command("validate s.json", 65, row["new"])

    def test_liveness_heals_in_one_way(self):
        for check, code, *values in (
                ([{"liveness": {"share": "80%"}}], "invalid_config", "share", '"heal": "all"'),
                ([{"liveness": {"heal": "all", "operations": 9}}], "invalid_config",
                 '"heal": "core"'),
                ([{"liveness": {"within": "1s", "timeout_multiple": 9}}], "invalid_config",
                 "within", "timeout_multiple"),
                (["liveness", {"liveness": {"heal": "all"}}], "duplicate", "liveness")):
            self.play_error(RAFT, code, *values, workload={}, check=check)


class Json(Case):
    def json_of(self, *words, code=0):
        return json.loads(ballast(*words, "--json", cwd=ROOT, code=code).stdout)

    def test_every_command_takes_json_and_none_has_a_second_way_to_vary(self):
        commands = self.json_of("help")["commands"]
        self.assertGreater(len(commands), 20)
        for command in commands:
            options = [option["name"] for option in command["options"]]
            self.assertIn("--json", options, command["name"])
            self.assertNotIn("--grid", options, command["name"])
        (only,) = self.json_of("help", "run")["commands"]
        self.assertEqual(only["name"], "run")
        self.assertEqual(refusal("help", "rnu")["suggestion"], "run")

    def test_validate_gives_each_error_with_its_place(self):
        wrong = self.folder / "wrong.json"
        wrong.write_text(json.dumps({**shipped("quick/raft_leader_crash"), "untl": 1}, indent=1))
        good, bad, missing = self.json_of("validate", FILE, wrong, "none.json", code=66)["files"]
        self.assertEqual((good["valid"], good["notes"]), (True, []))
        self.assertFalse(bad["valid"] or missing["valid"])
        (error,) = bad["errors"]
        self.assertEqual((error["source"], error["suggestion"]), (str(wrong), "until"))
        self.assertIn('"untl"', wrong.read_text().splitlines()[error["line"] - 1])
        self.assertIn("none.json", missing["errors"][0]["message"])

    def test_json_says_what_the_text_says(self):
        (only,) = self.json_of("fingerprints", FILE)["files"]
        self.assertEqual(ballast("fingerprints", FILE, cwd=ROOT).stdout,
                         f"{only['fingerprint']} {FILE}\n")
        for words in (["man"], ["completion", "bash"]):
            self.assertEqual(self.json_of(*words)["text"], ballast(*words).stdout)
        self.assertEqual(self.json_of("schema"), json.loads(ballast("schema").stdout))
        self.assertIn("crash", [each["name"] for each in self.json_of("list", "faults")["faults"]])

    @pytest.mark.needs("balancing")
    def test_describe_gives_the_schema_of_each_item(self):
        (raft,) = self.json_of("describe", "raft")["items"]
        self.assertEqual(raft["text"], ballast("describe", "raft", "--all").stdout)
        self.assertIn("election_timeout", raft["schema"]["properties"])
        (network,) = self.json_of("describe", "network")["items"]
        self.assertIn("loss", network["schema"]["properties"])
        for kind, items in self.json_of("list").items():
            if kind != "scenarios":
                self.assertEqual(len(self.json_of("describe", kind)["items"]), len(items), kind)
