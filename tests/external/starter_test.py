#!/usr/bin/env python3
"""Tests `ballast new node` and `ballast node`, or the node of one language.

  starter_test.py BALLAST [LANGUAGE]

Exit code 77, skipped, where the toolchain of the language is missing.
"""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

BALLAST = os.path.abspath(sys.argv[1])
LANGUAGE = sys.argv[2] if sys.argv[2:] else "python"
TOOLS = {"python": "python3", "go": "go", "rust": "rustc", "c": "cc", "javascript": "node"}
# A version manager's python3 may be a slow script.
os.environ["PATH"] = os.path.dirname(sys.executable) + os.pathsep + os.environ["PATH"]


class Case(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def call(self, *words, code=0):
        done = subprocess.run(words, cwd=self.folder, text=True, capture_output=True, check=False,
                              timeout=300)
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout}{done.stderr}")
        return done

    def ballast(self, command, *words, code=0):
        return json.loads(self.call(BALLAST, command, "--json", *words, code=code).stdout)

    def paste_commands(self, seeds):
        made = self.ballast("new", "node", "--language", LANGUAGE, "it's $a folder/my-raft/")
        for step, command in made["commands"].items():
            done = self.call("sh", "-c", command.replace("1..100", f"1..{seeds} --jobs 1"))
            if step == "build":
                self.assertNotIn("warning", done.stderr)
            else:
                self.assertIn("\nHELD", done.stdout)
                self.assertIn("my-raft", done.stdout)
        return made["files"][-1]


class Language(Case):
    def test_the_node_holds_and_acts_like_the_one_in_python(self):
        scenarios = self.paste_commands(8), self.ballast("new", "node", "model")["files"][-1]
        traces = []
        for scenario in scenarios:
            self.ballast("run", scenario, "--profile", "default", "--seed", "1", "--out", "out")
            lines = (self.folder / "out/trace.jsonl").read_text(encoding="utf-8").splitlines()
            traces.append([json.loads(line) for line in lines[1:]])
        for ours, model in zip(*traces, strict=True):
            self.assertEqual(ours, model)
        covered = {each.get("name", each["what"]) for each in traces[0]}
        self.assertLess({"truncated", "NewerTerm", "crashed"}, covered)


class New(Case):
    def test_the_printed_commands_work(self):
        self.paste_commands(2)

    def test_nothing_is_overwritten(self):
        for number, name in enumerate(("node.rs", "json.rs", "x.json", "node")):
            mine = self.folder / str(number) / "x" / name
            mine.parent.mkdir(parents=True)
            if number == 0:
                mine.symlink_to("nowhere")
            else:
                mine.touch()
            done = self.call(BALLAST, "new", "node", "--language", "rust", mine.parent, code=73)
            self.assertIn(str(mine), done.stderr)
            self.assertEqual(list(mine.parent.iterdir()), [mine])
            self.assertTrue(mine.is_symlink() or mine.read_bytes() == b"")

    def test_a_wrong_command_line_writes_nothing(self):
        for words, hint in ((["nod", "x"], "did you mean node?"),
                            (["node", "x", "--language", "pyton"], "did you mean python?"),
                            (["node", "x", "--format", "xml"], "--json"),
                            *((["node", name], "NAME") for name in ("", "/", "..", 'a"b', "1a"))):
            self.assertIn(hint, self.call(BALLAST, "new", *words, code=64).stderr)
        self.assertEqual(list(self.folder.iterdir()), [])


class Node(Case):
    def setUp(self):
        super().setUp()
        file = self.ballast("new", "node", "x")["files"][0]
        self.source = (self.folder / file).read_text(encoding="utf-8")

    def talk(self, *options, old="", new="", code=0):
        self.assertIn(old, self.source)
        (self.folder / "my node.py").write_text(self.source.replace(old, new), encoding="utf-8")
        return self.ballast("node", "--nodes", "1", *options, "--", "python3", "-S", "my node.py",
                            code=code)

    def test_the_first_exchange_of_each_kind_is_shown(self):
        some, every = self.talk("--config", '{"a": 1}'), self.talk("--all")
        events = [json.loads(each["event"]) for each in some["exchanges"]]
        self.assertEqual([(bool(each["journal"]), each["options"]) for each in events
                          if each["event"] == "boot"], [(False, {"a": 1}), (True, {"a": 1})])
        self.assertLess(len(events), 10)
        self.assertEqual(len(every["exchanges"]), some["events"])
        self.assertIn("linearizable", some["checked"])

    def test_the_first_mistake_is_explained_after_its_event(self):
        for old, new, event, words in (
                ("node = None", "print('up', flush=True)", "hello", "belongs to the protocol"),
                ('timer="heartbeat"', 'timer="hartbeat"', "election", "did you mean"),
                ('record["body"]', 'record["bdy"]', '"journal":[{', "KeyError: 'bdy'"),
                ("value=result", "value=result // (sequence != 9)", ",0,9]", "ZeroDivisionError"),
                ('"role": self.role', '"pid": __import__("os").getpid()', "boot", "deterministic"),
                ('self.observe("proposed", ', "dict(", "request", "proposed")):
            with self.subTest(new):
                result = self.talk(old=old, new=new, code=1)
                self.assertIn(words, result["sentence"])
                self.assertIn(event, result["exchanges"][-1]["event"])

    def test_the_printed_scenario_repeats_the_mistake(self):
        result = self.talk(old='event["journal"]', new="[]", code=1)
        (self.folder / "again.json").write_text(json.dumps(result["scenario"]), encoding="utf-8")
        self.assertIn("VIOLATED  " + result["property"],
                      self.call(BALLAST, "run", "again.json", "--allow-programs", code=1).stdout)

    def test_a_node_that_serves_nobody_does_not_hold(self):
        result = self.talk(old="self.on_request(event)", new="pass", code=2)
        self.assertIn("served 0 of", result["sentence"])

    def test_standard_error_is_shown(self):
        shown = self.call(BALLAST, "node", "sh -c 'read x; echo sorry >&2'", code=1).stdout
        self.assertRegex(shown, r'^   > \{"event":"hello".*\n   ! sorry\nVIOLATED')


if __name__ == "__main__":
    if not shutil.which(TOOLS[LANGUAGE]):
        print(f"skipped: no {TOOLS[LANGUAGE]} (scripts/setup --languages installs it)")
        sys.exit(77)
    unittest.main(argv=sys.argv[:1], defaultTest=["Language"] if sys.argv[2:] else ["New", "Node"])
