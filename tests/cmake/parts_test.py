"""A build without some parts: its errors name them, and its runs are those of the whole program."""
import json

import pytest

import simulator
from simulator import BUILD, ROOT, call

pytestmark = [pytest.mark.long, pytest.mark.simulator("small_ballast")]

SMALL, WHOLE = BUILD / "small_ballast", BUILD / "ballast"


def names(program, *words):
    printed = call(program, *words, "--json").stdout
    return {item["name"] for items in json.loads(printed).values() for item in items}


def without_zeros(value):
    return {key: each for key, each in value.items() if each} if isinstance(value, dict) else value


class Small(simulator.Case):
    def validate(self, server, *parts):
        (self.folder / "s.json").write_text(json.dumps({"nodes": {"server": server}}))
        file, = self.command_json("validate s.json", 65)["files"]
        simulator.require_error(file["errors"], "not_in_build", "BALLAST_PARTS", *parts)
        return file["errors"]

    def test_each_absent_algorithm_and_command_names_a_part(self):
        absent = names(WHOLE, "list", "algorithms") - names(SMALL, "list", "algorithms")
        self.assertGreater(len(absent), 20)
        for name in absent:
            self.validate({"algorithm": name})
        absent = names(WHOLE, "help") - names(SMALL, "help")
        self.assertEqual(absent, {"check", "diagnose", "export", "import", "route"})
        for name in absent:
            self.command_error(name, 64, "not_in_build", "BALLAST_PARTS")

    def test_the_error_names_the_right_part(self):
        self.validate({"algorithm": "swim"}, "detection")
        self.assertEqual(len(self.validate({"program": "./node", "threads": True}, "programs")), 1)
        self.command_error("new node mine", 64, "not_in_build", "programs")
        self.command_error("import haproxy.cfg", 64, "not_in_build", "proxies")

    def test_it_replays_a_failure_that_the_whole_program_has_recorded(self):
        call(WHOLE, "run", ROOT / "scenarios/bugs/raft_commit_prior_term.json", "--out", "out")
        self.assertTrue(self.command_json("replay out", 0)["reproduced"])

    def test_each_scenario_that_it_accepts_has_the_same_summary(self):
        files = sorted(ROOT.glob("scenarios/*/*.json"))
        answer = json.loads(simulator.ballast("validate", "--json", *files, code=65).stdout)
        accepted = [each["file"] for each in answer["files"] if each["valid"]]
        self.assertGreater(len(accepted), 40)
        for file in accepted:
            self.assertEqual(self.summary_of(SMALL, file), self.summary_of(WHOLE, file), file)

    def summary_of(self, program, file):
        """Leaves out the checks that decided nothing, among them those of other algorithms."""
        done = call(program, "run", file, "--trace", "none", "--out", "out", "--json", code=None)
        summary = json.loads(done.stdout.replace("small_", ""))
        self.assertIn("fingerprint", summary)
        return {key: without_zeros(value) for key, value in summary.items()}


class Option(simulator.Case):
    def configure(self, parts, code=0):
        return call("cmake", "-G", "Ninja", "-S", ROOT, f"-DBALLAST_PARTS={parts}", code=code)

    def test_a_part_brings_the_parts_that_it_includes_and_no_other(self):
        self.assertIn('"rafft"', self.configure("rafft", code=1).stderr)
        self.configure("fast_paxos;programs")
        rules = (self.folder / "build.ninja").read_text()
        for part, is_built in (("paxos", True), ("histories", True), ("raft", False),
                               ("proxies", False)):
            self.assertEqual(f"ballast_{part}.dir" in rules, is_built, part)
