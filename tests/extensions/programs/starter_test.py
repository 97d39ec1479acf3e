"""Tests `ballast new`, `ballast validate --program`, and the node of each language."""
import json
import os
import re
import shlex
import shutil
import sys

import pytest

import simulator
from notes import notes_in

pytestmark = pytest.mark.gate

SHORTER = {"sweep": "--jobs 1", "compare": "--jobs 1 --seeds 1..2",
           "curve": "--jobs 1 --seeds 1..1 --load 1000/s,2000/s --requests 1000 --no-plot"}


@pytest.fixture(autouse=True)
def plain_python(monkeypatch, tmp_path):
    """Makes python3 the interpreter itself. A version manager's python3 may be a slow script."""
    (tmp_path / "python3").symlink_to(sys.executable)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)


class Case(simulator.Case):
    language = "python"

    def json_of(self, command, *words, code=0):
        return json.loads(self.ballast(command, "--json", *words, code=code).stdout)

    def paste_commands(self, kind, seeds):
        """Writes a program, types the printed commands, and returns the path of its scenario."""
        made = self.json_of("new", kind, "--language", self.language, "it's $a folder/my-own/")
        self.assertEqual(list(made["commands"])[-3:], ["validate", "run", "sweep"])
        made["commands"]["sweep"] += f" --seeds 1..{seeds} --jobs 1"
        for step, command in made["commands"].items():
            done = simulator.call("sh", "-c", command)
            if step == "build":
                self.assertNotIn("warning", done.stderr)
            else:
                self.assertIn("\nHELD", done.stdout)
                self.assertIn("my-own", done.stdout)
        return "it's $a folder/my-own/my-own.json"


class Language:
    """The tests of each language but Python."""

    def setUp(self):
        if not shutil.which(self.tool):
            self.skipTest(f"no {self.tool}; scripts/setup --languages installs it")
        super().setUp()

    @pytest.mark.gate
    def test_the_printed_commands_work(self):
        self.paste_commands("node", 2)

    def compare_with_python(self, kind, seeds):
        """Returns the names of the events in the traces, which must be equal."""
        self.json_of("new", kind, "model")
        scenarios = self.paste_commands(kind, 8), "model/model.json"
        covered = set()
        for seed in seeds:
            traces = []
            for scenario in scenarios:
                self.json_of("run", scenario, "--profile", "default", "--seed", str(seed),
                             "--out", "out")
                lines = (self.folder / "out/trace.jsonl").read_text(encoding="utf-8").splitlines()
                traces.append([json.loads(line) for line in lines[1:]])
            for ours, model in zip(*traces, strict=True):
                self.assertEqual(ours, model)
            covered |= {each.get("name", each["what"]) for each in traces[0]}
        return covered

    def test_the_node_holds_and_acts_like_the_one_in_python(self):
        covered = self.compare_with_python("node", (1, 2, 3))
        self.assertLess({"fire_timer", "decided", "crashed"}, covered)


@pytest.mark.long
class C(Language, Case):
    language, tool = "c", "cc"


@pytest.mark.long
class Rust(Language, Case):
    language, tool = "rust", "rustc"


@pytest.mark.long
class JavaScript(Language, Case):
    language, tool = "javascript", "node"


@pytest.mark.long
class Go(Language, Case):
    language, tool = "go", "go"

    @pytest.mark.gate
    def test_the_printed_commands_work_for_the_raft(self):
        self.paste_commands("raft", 2)

    def test_the_raft_holds_and_acts_like_the_one_in_python(self):
        covered = self.compare_with_python("raft", [2])
        self.assertLess({"truncated", "NewerTerm", "crashed"}, covered)


class New(Case):
    def test_the_printed_commands_work(self):
        self.paste_commands("node", 20)

    def test_a_run_says_which_value_was_decided(self):
        self.json_of("new", "node", "x")
        self.assertEqual(self.json_of("run", "x/x.json")["findings"][0]["code"], "first_decision")

    def test_the_printed_commands_work_for_the_raft(self):
        self.paste_commands("raft", 2)

    def test_a_sweep_finds_the_mistakes_that_a_run_misses(self):
        self.json_of("new", "node", "x")
        file = self.folder / "x/node.py"
        source = file.read_text(encoding="utf-8")
        for old, new in (('persist("Accepted", ', "dict("),
                         ('"Accept" and ballot >= self.promised', '"Accept"')):
            with self.subTest(old):
                self.assertIn(old, source)
                file.write_text(source.replace(old, new), encoding="utf-8")
                self.json_of("run", "x/x.json")
                self.command("sweep x/x.json --seeds 1..40 --jobs 1 --shrink 0s --out out", 1)
                self.require_violation("agreement")

    def test_each_scenario_holds_without_a_note_and_its_commands_work(self):
        for kind in ("raft", "regions", "balancer", "curve", "platform"):
            with self.subTest(kind):
                self.ballast("new", "scenario", kind)
                file, = self.json_of("validate", f"{kind}.json")["files"]
                self.assertEqual(notes_in(file), [])
                self.assertIn("\nHELD", self.ballast("run", f"{kind}.json").stdout)
                text = (self.folder / f"{kind}.json").read_text(encoding="utf-8")
                commands = re.findall(r"(?m)^//   ballast (.+?)(?:  |$)", text)
                self.assertGreater(len(commands), 2)
                for words in map(shlex.split, commands):
                    self.ballast(*words, *SHORTER.get(words[0], "").split())

    def test_a_scenario_overwrites_nothing(self):
        (self.folder / "mine.json").touch()
        self.ballast("new", "scenario", "raft", "mine.json", code=73)
        self.assertEqual((self.folder / "mine.json").read_bytes(), b"")

    def test_nothing_is_overwritten(self):
        for number, name in enumerate(("node.rs", "ballast.rs", "x.json", "node")):
            mine = self.folder / str(number) / "x" / name
            mine.parent.mkdir(parents=True)
            if number == 0:
                mine.symlink_to("nowhere")
            else:
                mine.touch()
            done = self.ballast("new", "node", "--language", "rust", mine.parent, code=73)
            self.assertIn(str(mine), done.stderr)
            self.assertEqual(list(mine.parent.iterdir()), [mine])
            self.assertTrue(mine.is_symlink() or mine.read_bytes() == b"")

    def test_a_wrong_command_line_writes_nothing(self):
        for words, suggestion in (("nod x", "node"), ("node x --language pyton", "python"),
                                  ("scenario regoins", "regions"), ("node x --kit 6.584", "6.5840"),
                                  ("scenario maelstrom --program x --workload kafak", "kafka")):
            self.command_error("new " + words, 64, "unknown_name", suggestion=suggestion)
        self.command_error("new node x --format xml", 64, "unknown_option", "--format")
        for words, *error in (
                ("raft x --language c", "wrong_value", "--language", '"c"', "go"),
                ("scenario maelstrom --program x", "missing_argument", "--workload"),
                ("scenario raft --program x", "conflict", "--program", "maelstrom"),
                ("node x --threads --language c", "wrong_value", "--language", "--threads", "go"),
                ("raft x --threads", "conflict", "--threads", "new node"),
                ("node ''", "missing_argument", "NAME"),
                *((f"node {name} --language cpp", "wrong_value", "NAME")
                  for name in ("raft", "my-node")),
                *((f"node '{name}'", "wrong_value", "NAME") for name in ("/", "..", 'a"b', "1a"))):
            self.command_error("new " + words, 64, *error)
        self.assertEqual(list(self.folder.iterdir()), [])


class Validate(Case):
    def setUp(self):
        super().setUp()
        self.json_of("new", "raft", "x")
        shutil.copy("x/ballast.py", ".")
        self.source = (self.folder / "x/node.py").read_text(encoding="utf-8")

    def talk(self, *options, old="", new="", code=0):
        self.assertIn(old, self.source)
        (self.folder / "my node.py").write_text(self.source.replace(old, new), encoding="utf-8")
        return self.json_of("validate", "--nodes", "1", *options,
                            "--program", "python3 -S 'my node.py'", code=code)

    def test_the_first_exchange_of_each_kind_is_shown(self):
        some, every = self.talk("--config", '{"a": 1}'), self.talk("--all")
        events = [json.loads(each["event"]) for each in some["exchanges"]]
        self.assertEqual([(bool(each["journal"]), each["options"]) for each in events
                          if each["event"] == "boot"], [(False, {"a": 1}), (True, {"a": 1})])
        self.assertLess(len(events), 10)
        self.assertEqual(len(every["exchanges"]), some["events"])
        self.assertIn("linearizable", some["checked"])

    def test_the_first_mistake_is_explained_after_its_event(self):
        for old, new, event, check, pattern in (
                ("BATCH = 32", "print('up', flush=True)", "hello", "hello", '"up"'),
                ('timer("heartbeat"', 'timer("hartbeat"', "election", "assertion",
                 '"hartbeat".*"heartbeat"'),
                ("record.body", 'record.body["bdy"]', '"journal":[{', "assertion",
                 "KeyError: 'bdy'"),
                ("value=result", "value=result // (sequence != 9)", ",0,9]", "assertion",
                 "ZeroDivisionError"),
                ('"role": self.role', '"pid": __import__("os").getpid()', "boot", "assertion",
                 '"pid".*"pid"'),
                ('observe("proposed", ', "dict(", "request", "validity", "n1")):
            with self.subTest(new):
                result = self.talk(old=old, new=new, code=1)
                self.assertEqual(result["property"], check)
                self.assertRegex(result["sentence"], pattern)
                self.assertIn(event, result["exchanges"][-1]["event"])

    def test_the_printed_scenario_repeats_the_mistake(self):
        result = self.talk(old="boot.journal", new="[]", code=1)
        (self.folder / "again.json").write_text(json.dumps(result["scenario"]), encoding="utf-8")
        self.assertIn("VIOLATED  " + result["property"],
                      self.ballast("run", "again.json", "--allow-programs", code=1).stdout)

    def test_a_node_that_serves_nobody_does_not_hold(self):
        result = self.talk(old='if self.role != "leader":', new="if True:", code=2)
        self.assertEqual(result["verdict"], "inconclusive")
        self.assertRegex(result["sentence"], r"\b0\b")  # the number of served requests

    def test_standard_error_is_shown(self):
        shown = self.ballast("validate", "--program", "sh -c 'read x; echo sorry >&2'",
                             code=1).stdout
        self.assertRegex(shown, r'^   > \{"event":"hello".*\n   ! sorry\nVIOLATED')
