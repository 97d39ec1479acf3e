"""A build without some parts: its errors name them, and its runs are those of the whole program."""
# Test: long simulator=small_ballast
import json
import pathlib
import subprocess

import simulator
from simulator import BALLAST, ROOT

WHOLE = pathlib.Path(BALLAST).with_name("ballast")


def names(program, *words):
    printed = subprocess.run([program, *words, "--json"], capture_output=True, check=True).stdout
    return {item["name"] for items in json.loads(printed).values() for item in items}


def without_zeros(value):
    return {key: each for key, each in value.items() if each} if isinstance(value, dict) else value


class Small(simulator.Case):
    def validate(self, server, *parts):
        (self.folder / "s.json").write_text(json.dumps({"nodes": {"server": server}}))
        self.ballast("validate s.json", 65, *parts)

    def test_each_absent_algorithm_and_command_names_a_part(self):
        absent = names(WHOLE, "list", "algorithms") - names(BALLAST, "list", "algorithms")
        self.assertGreater(len(absent), 20)
        for name in absent:
            self.validate({"algorithm": name}, "needs the part")
        absent = names(WHOLE, "help") - names(BALLAST, "help")
        self.assertEqual(absent, {"check", "diagnose", "export", "import", "route"})
        for name in absent:
            self.ballast(name, 64, "needs the part")

    def test_the_error_names_the_right_part(self):
        self.validate({"algorithm": "swim"}, "needs the part detection,")
        self.validate({"program": "./node", "threads": True}, "the part programs,", "1 error")
        self.ballast("new node mine", 64, "needs the part programs,")
        self.ballast("import haproxy.cfg", 64, "needs the part proxies,")

    def test_it_replays_a_failure_that_the_whole_program_has_recorded(self):
        subprocess.run([WHOLE, "run", ROOT / "scenarios/bugs/raft_commit_prior_term.json", "--out",
                        "out"], cwd=self.folder, capture_output=True, check=True)
        self.ballast("replay out", 0, "bit for bit")

    def test_each_scenario_that_it_accepts_has_the_same_summary(self):
        files = sorted(ROOT.glob("scenarios/*/*.json"))
        answer = json.loads(simulator.run("validate", "--json", *files).stdout)
        accepted = [each["file"] for each in answer["files"] if each["valid"]]
        self.assertGreater(len(accepted), 40)
        for file in accepted:
            self.assertEqual(self.summary_of(BALLAST, file), self.summary_of(WHOLE, file), file)

    def summary_of(self, program, file):
        """Leaves out the checks that decided nothing, among them those of other algorithms."""
        summary = json.loads(subprocess.run(
            [program, "run", file, "--trace", "none", "--out", "out", "--json"], check=False,
            cwd=self.folder, capture_output=True, text=True).stdout.replace("small_", ""))
        self.assertIn("fingerprint", summary)
        return {key: without_zeros(value) for key, value in summary.items()}


class Option(simulator.Case):
    def configure(self, parts):
        return subprocess.run(["cmake", "-G", "Ninja", "-S", ROOT, "-B", self.folder,
                               f"-DBALLAST_PARTS={parts}"],
                              capture_output=True, text=True, check=False)

    def test_a_part_brings_the_parts_that_it_includes_and_no_other(self):
        self.assertIn('has "rafft"', self.configure("rafft").stderr)
        self.assertEqual(self.configure("fast_paxos;programs").returncode, 0)
        rules = (self.folder / "build.ninja").read_text()
        for part, is_built in (("paxos", True), ("histories", True), ("raft", False),
                               ("proxies", False)):
            self.assertEqual(f"ballast_{part}.dir" in rules, is_built, part)


if __name__ == "__main__":
    simulator.main()
