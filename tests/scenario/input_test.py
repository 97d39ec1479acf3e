"""Input files: recordings that a scenario names, and streams that may never end."""
import json
import os
import shutil
import subprocess

import pytest

from commands import SMALL, OutputCase
from simulator import BALLAST, require_error


class NamesOfChecksAndFacts(OutputCase):
    def scenario(self, **members):
        return self.write("x.json", json.dumps({**SMALL, **members}))

    def test_except_turns_single_checks_off_also_in_the_resolved_scenario(self):
        def checks(path, out):
            self.ballast("run", path, "--out", out)
            return set(json.loads((self.folder / out / "summary.json").read_text())["checks"])

        off = ["log_matching", "linearizable"]
        usual = checks(self.scenario(check=[]), "all")
        fewer = checks(self.scenario(check=[{"except": off}]), "fewer")
        self.assertEqual(usual - fewer, set(off))
        self.assertEqual(checks("fewer/scenario.resolved.json", "again"), fewer)

    def test_wrong_names_are_refused(self):
        answer = self.ballast("validate", "--json", self.scenario(
            check=["agreement", {"except": ["log_maching", "agreement"]}],
            faults=[{"when": {"what": "stated", "of": "electd"}, "crash": 1}]), code=65).stdout
        errors = json.loads(answer)["files"][0]["errors"]
        self.assertCountEqual(
            [(error["code"], error.get("suggestion")) for error in errors],
            [("unknown_name", "log_matching"), ("conflict", None), ("unknown_name", "elected")])


class Recordings(OutputCase):
    def scenario(self, path):
        (self.folder / "scenarios").mkdir(exist_ok=True)
        return self.write("scenarios/x.json", json.dumps(
            {**SMALL, "workload": {"arrivals": {"replay": str(path)}}}))

    def test_a_scenario_reads_no_other_files(self):
        self.write("outside.txt", "CANARY,at\nCANARY,CANARY\n")
        (self.folder / "scenarios").mkdir()
        (self.folder / "scenarios/link.csv").symlink_to("../outside.txt")
        for path in ("../outside.txt", self.folder / "outside.txt", "link.csv", "../scenarios/../"
                     "outside.txt", "../nowhere.txt"):
            error = self.ballast("validate", self.scenario(path), code=65).stderr
            self.assertNotIn("CANARY", error)
            self.assertIn("--recordings DIR", error)
        self.write("scenarios/notes.txt", "CANARY\nCANARY\n")
        self.assertNotIn("CANARY", self.ballast("run", self.scenario("notes.txt"), code=65).stderr)
        self.write("scenarios/keys.csv", "key,secret\n1,CANARY\n")
        self.assertNotIn("CANARY", self.ballast("run", self.scenario("keys.csv"), code=65).stderr)

    def test_the_user_may_allow_more(self):
        (self.folder / "data").mkdir()
        requests = "".join(f"{i}ms,0\n" for i in range(9, 900, 9))
        self.write("data/requests.csv", "at,key\n" + requests)
        scenario = self.scenario("../data/requests.csv")
        for words in (["run", scenario], ["validate", scenario], ["fingerprints", scenario],
                      ["sweep", scenario, "--seeds", "1..2", "--profile", "none"],
                      ["compare", scenario, "--vary", "network.loss=0,1%", "--seeds", "1..2"]):
            self.ballast(*words, code=65)
            self.ballast(*words, "--recordings", "data")
        emitted = self.ballast("sweep", scenario, "--seeds", "1..2", "--recordings", "data",
                               "--emit", "make", "--shards", "2").stdout
        self.assertIn("--recordings data", emitted)


class Streams(OutputCase):
    def test_endless_input_is_refused_at_once(self):
        os.mkfifo(self.folder / "pipe")
        (self.folder / "scenarios").mkdir()
        for path in ("/dev/zero", "pipe", "scenarios", "/dev/random"):
            for words in (["run", path], ["validate", path], ["replay", path],
                          ["check", path, "--model", "register"],
                          ["sweep", path, "--seeds", "1"], ["diff", path, path],
                          ["run", self.small, "--profile", path]):
                with self.subTest(words=words):
                    self.ballast(*words, code=64 if "--profile" in words else 66, timeout=20)
        shutil.copy(self.folder / self.small, self.folder / "scenarios")
        os.mkfifo(self.folder / "scenarios/pipe")
        piped = json.dumps({**SMALL, "workload": {"arrivals": {"replay": "pipe"}}})
        self.write("scenarios/x.json", piped)
        told = self.ballast("run", "scenarios/x.json", "--json", code=65, timeout=20).stdout
        require_error(json.loads(told)["errors"], "cannot_read", "scenarios/pipe")

    def test_untrusted_results_may_hold_pipes(self):
        self.ballast("run", self.small, "--out", "run")
        self.ballast("sweep", self.small, "--seeds", "1..2", "--shard", "1/1", "--out", "part",
                     "--profile", "none")
        for name in ("run/trace.jsonl", "part/runs.csv"):
            (self.folder / name).unlink()
            os.mkfifo(self.folder / name)
        self.ballast("replay", "run", timeout=20)
        self.assertIn("runs.csv", self.ballast("merge", "part", code=2, timeout=20).stderr)
        self.ballast("sweep", self.small, "--seeds", "1..2", "--shard", "1/1", "--out", "part",
                     "--profile", "none", "--resume", timeout=20)

    @pytest.mark.needs("histories")
    def test_pipes_of_shells_are_read(self):
        check = "{0} check --model register "
        for command in (check + "<(cat history.jsonl)", check + "/dev/stdin <history.jsonl",
                        "cat history.jsonl | " + check + "/dev/stdin",
                        "{0} validate <(cat small.json)"):
            subprocess.run(["bash", "-c", command.format(BALLAST)],
                           cwd=self.folder, check=True, capture_output=True, timeout=60)
