"""Proves each mistake of the benchmark harmful."""
import json
import pathlib
import re
import subprocess
import sys

import pytest

import simulator

pytestmark = [pytest.mark.long, pytest.mark.simulator("ballast_nodes")]

HERE = pathlib.Path(__file__).resolve().parent
PROGRAMS = ("leased_primary", "abd_register")


def load(name):
    text = (HERE / name).read_text()
    return json.loads(re.sub(r"^\s*//.*", "", text, flags=re.MULTILINE))


BUGS = load("bugs.json")["bugs"] + load("programs.json")["bugs"]


class Witnesses(simulator.Case):
    def prove(self, bug, program=None):
        """Runs a witness with and without its mistake, as a program if one is given."""
        algorithm, mistake = bug["id"].split(".")
        witness = load(f"witnesses/{bug['id']}.json")
        group, = (each for each in witness["nodes"].values()
                  if each.get("algorithm", algorithm) == algorithm)
        if "program" in group:
            group["directory"] = str(HERE)
        self.assertEqual(group["config"]["bug"], mistake)
        if program:
            del group["algorithm"]
            group.update(program=program, directory=str(HERE))
        violated = "(quorum_)?liveness" if bug["property"] == "liveness" else bug["property"]
        self.assertRegex(self.play(witness, 1), f"VIOLATED {violated}")
        group["config"]["bug"] = "none"
        self.play(witness, 0, "HELD")

    def test_mistakes_and_witnesses_match(self):
        witnesses = [path.stem for path in (HERE / "witnesses").glob("*.json")]
        self.assertCountEqual(witnesses, [bug["id"] for bug in BUGS])

    def test_algorithms(self):
        for bug in BUGS:
            with self.subTest(bug["id"]):
                self.prove(bug)

    def test_programs(self):
        for name in PROGRAMS:
            program = load(f"{name}.json")["nodes"]["server"]["program"]
            for bug in BUGS:
                if bug["id"].startswith(name + "."):
                    with self.subTest(bug["id"]):
                        self.prove(bug, program)

    def test_kept_tests_catch_their_bugs(self):
        subprocess.run([sys.executable, HERE / "kept_tests.py", simulator.BALLAST,
                        "--only=abd_register", "--seeds=1..500"], check=True)

    def test_a_sweep_finds_and_shrinks_figure_8(self):
        scenario = load("bugs.json")["scenarios"]["student_raft"]
        self.sweep(scenario, 500, 0)
        self.play(scenario, 1, "linearizable", verb="sweep",
                  options="--seeds 1..500 --fail-fast --set bug=commits_old_term")
        shrunk, = self.folder.glob("out/failures/*/shrunk.repro.json")
        self.assertLessEqual(len(json.loads(shrunk.read_text())["scenario"]["faults"]), 8)

    def test_a_node_that_lists_administer_gets_commands(self):
        """Only a change of the voters exposes this mistake."""
        self.play(load("bugs.json")["scenarios"]["changing_paxos"], 1, verb="sweep",
                  options="--seeds 1..5000 --fail-fast --shrink 0s --set bug=counts_non_voters")

    def test_plain_scenarios_of_the_programs_hold(self):
        for name in PROGRAMS:
            with self.subTest(name):
                scenario = load(f"{name}.json")
                scenario["nodes"]["server"]["directory"] = str(HERE)
                self.play(scenario, 0, "HELD")
