"""A stranger's scenario, result, part or corpus can do no harm."""
import json
import os
import pty
import re
import shlex
import shutil
import subprocess

import pytest

import simulator
from simulator import BALLAST, merge_refusals

pytestmark = pytest.mark.gate

# A register that states nothing. With the file `forgets` beside it, it drops every write.
CELL = """echo started >started
read -r hello; echo '{"protocol":1,"name":"cell","operations":["read","write"]}'
while read -r e; do
  id=${e#*\\"request\\":}; id="${id%%]*}]"; given=${e#*\\"value\\":}
  case $e in
    *'"boot"'*) value=0; echo '{}'; continue ;;
    *'"write"'*) [ -e forgets ] || value=${given%%,*} ;;
  esac
  echo "{\\"effects\\":[{\\"do\\":\\"reply\\",\\"request\\":$id,\\"value\\":$value}]}"
done
"""
WRITE, READ = {"at": "100ms", "write": 7}, {"at": "200ms", "read": 0}
DOUBLE_VOTE = {
    "name": "bug report", "seed": 5, "duration": "204ms", "network": {"latency": "10ms"},
    "nodes": {"server": {"count": 3, "algorithm": "raft", "config": {
        "election_timeout": ["150ms", "200ms"], "bug": "vote_not_persisted"}}},
    "faults": [{"at": "0s", "partition": [1, 2], "for": "1s"},
               {"at": "187ms", "crash": 3, "for": "4ms"}],
    "check": ["vote_once_per_term"]}


@pytest.fixture(autouse=True)
def new_user(monkeypatch, folder):
    """Gives each test a user who has consented to nothing yet."""
    monkeypatch.setenv("HOME", str(folder / "home"))
    monkeypatch.delenv("XDG_CONFIG_HOME")


class Case(simulator.Case):
    def setUp(self):
        self.here = self.folder / "checkout"
        (self.here / "node").mkdir(parents=True)
        (self.here / "node/cell.sh").write_text(CELL)
        os.chdir(self.here)
        self.cell()

    def cell(self, script=(WRITE, READ), name="cell", folder="node", **group):
        (self.here / folder / "cell.json").write_text(json.dumps({
            "name": name, "duration": "1s", "workload": {"script": script},
            "nodes": {"server": {"program": "sh cell.sh", **group}}}))

    def has_started(self):
        """Whether the program has started since the last call."""
        marks = list(self.folder.rglob("started"))
        for mark in marks:
            mark.unlink()
        return bool(marks)

    def failure(self):
        """Records a lost write in the folder `found`."""
        (self.here / "node/forgets").touch()
        self.command("run node/cell.json --allow-programs --out found", 1)
        self.assertTrue(self.has_started())

    def double_vote(self):
        (self.here / "vote.json").write_text(json.dumps(DOUBLE_VOTE))


class Consent(Case):
    def answer(self, word):
        """Runs the scenario on a terminal, and returns the exit code and the terminal's text."""
        ours, theirs = pty.openpty()
        os.write(ours, word.encode() + b"\n")
        done = self.ballast("run", "node/cell.json", code=None, stdin=theirs, stderr=theirs)
        os.write(theirs, b"END")
        text = ""
        while not text.endswith("END"):
            text += os.read(ours, 65536).decode()
        os.close(ours)
        os.close(theirs)
        return done.returncode, text

    @pytest.mark.needs("host")
    def test_consent_covers_the_values_of_placeholders_and_the_real_files(self):
        def server(**keys):
            group = {"server": "sh -c 'echo {word}; sleep 99'", "ready": {"log": "."},
                     "vary": {"word": ["one", "two"]}, **keys}
            (self.here / "node/cell.json").write_text(json.dumps({"nodes": {"s": group}}))
        server()
        code, question = self.answer("y")
        self.assertEqual(code, 2)
        self.assertRegex(question, r"echo one; sleep 99'\s*\n.*echo two; sleep 99'")
        server(config={"word": "two"})
        self.command("run node/cell.json", 2)
        for keys in ({"config": {"word": "evil"}}, {"vary": {"word": ["one", "evil"]}},
                     {"variants": [{"nodes": 1, "config": {"word": "evil"}}]},
                     {"real_files": ["evil"]}):
            server(**keys)
            code, question = self.answer("n")
            self.assertEqual(code, 65)
            self.assertRegex(question, r"(?s)evil.*\[y/N\]")

    @pytest.mark.needs("host")
    def test_consent_covers_the_text_of_a_script_among_the_files(self):
        def server(line, word):
            group = {"server": "sh start", "files": {"start": [line, "sleep 99"]},
                     "ready": {"log": "."}, "config": {"word": word}}
            (self.here / "node/cell.json").write_text(json.dumps({"nodes": {"s": group}}))
        server("echo {word}", "one")
        self.assertEqual(self.answer("y")[0], 2)
        self.command("run node/cell.json", 2)
        for line, word in ("evil {word}", "one"), ("echo {word}", "evil"):
            server(line, word)
            code, question = self.answer("n")
            self.assertEqual(code, 65)
            self.assertRegex(question, r"(?s)evil.*\[y/N\]")

    def test_consent_covers_the_source_that_java_runs(self):
        group = {"server": "java Main.java", "files": {"Main.java": ["class Evil {}"]}}
        (self.here / "node/cell.json").write_text(json.dumps({"nodes": {"s": group}}))
        self.assertRegex(self.answer("n")[1], r"(?s)Evil.*\[y/N\]")

    def test_no_command_starts_a_program_without_consent(self):
        self.failure()
        refusing = {
            "run": "node/cell.json", "fingerprints": "node/cell.json", "replay": "found",
            "sweep": "node/cell.json --seeds 1..2 --emit make --shards 2", "shrink": "found",
            "compare": "node/cell.json --vary loss=0%,1%", "show": "found",
            "frontier": "node/cell.json --vary loss=0:1", "diff": "found node/cell.json",
            "export": "found --to perfetto", "diagnose": "found",
            "curve": "node/cell.json", "fit": "node/cell.json none.csv"}
        for verb, rest in refusing.items():
            self.command_error(f"{verb} {rest}", 65, "not_allowed", "sh cell.sh", " node)",
                               "--allow-programs")
        self.command("validate node/cell.json", 0, "sh cell.sh", "--allow-programs")
        self.assertFalse(self.has_started())
        verbs = [each["name"] for each in json.loads(self.command("help --json", 0))["commands"]]
        reading = {verb for verb in verbs if "--program " in self.command("help " + verb, 0)}
        # No help lists fingerprints, and new only writes the command.
        self.assertEqual(reading | {"fingerprints"}, {*refusing, "validate", "new"})

    def test_validate_checks_the_rest_of_the_file(self):
        self.cell(count=0)
        self.command("validate node/cell.json", 65, "nodes.server.count")
        self.assertFalse(self.has_started())
        self.cell([{"at": "0s", "add": 1}])
        self.command("validate node/cell.json", 0)
        self.command_error("validate node/cell.json --allow-programs", 65, "unsupported", '"add"')

    def test_a_refusal_escapes_the_command(self):
        self.cell(program="sh cell.sh \x1b[2K\rls")
        self.assertNotIn("\x1b", self.command("run node/cell.json", 65, r"\u001b[2K\rls"))

    def test_the_flag_and_the_variable_allow_programs(self):
        self.command("run node/cell.json --allow-programs", 0, "seed-1 --allow-programs")
        self.command("run node/cell.json", 0, env={"BALLAST_ALLOW_PROGRAMS": "1"})
        self.command("run node/cell.json", 65, env={"BALLAST_ALLOW_PROGRAMS": "0"})

    def test_a_sweep_prints_commands_that_start_the_typed_program(self):
        (self.here / "busy.json").write_text(json.dumps({
            "nodes": {"server": {"algorithm": "raft"}}, "budget": {"events": 1000},
            "workload": {"arrivals": {"poisson": "1000/s"}, "keys": 1,
                         "operations": {"read": 1, "write": 1}}}))
        shown = simulator.ballast("sweep", "busy.json", "--seeds=1", "--profile=none",
                                  "--program=sh node/cell.sh", code=2).stdout
        self.assertTrue(self.has_started())
        again, = re.findall(r"\S+ run busy\.json .*", shown)
        self.assertEqual(subprocess.run(again, shell=True, capture_output=True).returncode, 2)
        self.assertTrue(self.has_started())

    def test_a_typed_program_allows_no_other(self):
        typed = "run node/cell.json --program 'sh node/cell.sh'"
        self.command(typed, 0, "--program 'sh node/cell.sh'")
        self.cell(environment=["SECRET"])
        self.command_error(typed, 65, "not_allowed", "SECRET")
        (self.here / "node/cell.json").write_text(json.dumps({"name": "two", "nodes": {
            "a": {"program": "true"}, "b": {"program": "touch second"}}}))
        self.command(typed, 65, "touch second")
        self.assertFalse((self.here / "node/second").exists())

    def test_a_yes_is_remembered_for_the_folder_the_command_and_the_variables(self):
        code, text = self.answer("")
        self.assertEqual(code, 65)
        self.assertIn(str(self.here / "node"), text)
        self.assertFalse(self.has_started())
        self.assertEqual(self.answer("y")[0], 0)
        self.command("run node/cell.json --out kept", 0)
        self.command("replay kept", 0)
        shutil.copytree(self.here, self.folder / "other")
        self.command("run node/cell.json", 65, cwd=self.folder / "other")
        for change in ({"program": "sh cell.sh 2"}, {"environment": ["SECRET"]},
                       {"environment": {"LD_PRELOAD": "evil.so"}}):
            self.cell(**change)
            self.command("run node/cell.json", 65)

    @pytest.mark.needs("host")
    def test_a_yes_to_a_server_covers_all_its_nodes_but_not_the_real_disk(self):
        (self.here / "node/cell.json").write_text(json.dumps({
            "duration": "1s", "workload": {"script": [WRITE, READ]},
            "nodes": {"s": {"server": "sh -c 'echo up; sleep 9'", "ready": {"log": "up"},
                            "environment": {"WHO": "{name}"},
                            "client": {"program": "sh cell.sh"}}}}))
        self.assertEqual(self.answer("y\ny\nn")[0], 0)
        self.command("run node/cell.json --set nodes.s.count=2", 0)
        self.cell()
        self.command_error("run node/cell.json", 65, "not_allowed")
        self.assertFalse(self.has_started())

    def test_consent_never_comes_from_a_checkout_or_a_pipe(self):
        self.answer("y")
        shutil.move(self.folder / "home/.config", self.here / "config")
        self.command("run node/cell.json", 65, env={"XDG_CONFIG_HOME": "config"})
        self.command("run node/cell.json", 0, env={"XDG_CONFIG_HOME": str(self.here / "config")})
        (self.folder / "yes").write_text("y\n")
        with open(self.folder / "yes", encoding="utf-8") as yes:
            self.command("run node/cell.json", 65, stdin=yes)

    def test_new_allows_what_it_writes(self):
        self.command("new node mine", 0)
        file, = self.command_json("validate mine/mine.json", 0)["files"]
        self.assertRegex(file["groups"][0], r"node\.py .*\bmine\b")  # The name is from its hello.

    def test_job_scripts_allow_programs_only_if_the_sweep_has_one(self):
        self.double_vote()
        for scheduler in ("github", "kubernetes", "make", "parallel", "slurm"):
            emit = f"--seeds 1..2 --emit {scheduler} --shards 2 --allow-programs"
            self.command("sweep node/cell.json " + emit, 0, "BALLAST_ALLOW_PROGRAMS=1")
            self.assertNotIn("ALLOW", self.command("sweep vote.json " + emit, 0))

    def test_a_program_gets_few_variables_and_no_other_descriptors(self):
        (self.here / "node/cell.sh").write_text("env >seen; ls /proc/$$/fd >open\n" + CELL)
        self.cell(environment=["WANTED"])
        with open(self.folder / "private", "w", encoding="utf-8") as private:
            os.dup2(private.fileno(), 77)
            self.addCleanup(os.close, 77)
        self.command("run node/cell.json --allow-programs", 0, close_fds=False,
                     env={"SECRET": "1", "WANTED": "2"})
        names = {line.partition("=")[0] for line in (self.here / "node/seen").read_text().split()}
        self.assertEqual(names & {"SECRET", "WANTED", "PATH"}, {"WANTED", "PATH"})
        self.assertNotIn("77", (self.here / "node/open").read_text().split())
        self.cell(environment=["LD_PRELOAD=evil.so"])
        self.command_error("validate node/cell.json", 65, "wrong_value", "environment[0]")


class Corpus(Case):
    SWEEP = "sweep node/cell.json --seeds 1..2 --profile none --allow-programs"

    def setUp(self):
        super().setUp()
        self.failure()
        self.entry = self.here / "tests/corpus/lost.repro.json"
        self.entry.parent.mkdir(parents=True)
        shutil.copy(self.here / "found/repro.json", self.entry)

    def result_of_entry(self, line, code, **options):
        entry, = self.command_json(line, code, **options)["corpus"]
        return entry["result"]

    def test_an_entry_tests_the_checkout_that_is_swept(self):
        shutil.copytree(self.here, self.folder / "fixed")
        (self.folder / "fixed/node/forgets").unlink()
        self.assertEqual(self.result_of_entry(self.SWEEP, 0, cwd=self.folder / "fixed"), "held")
        self.assertEqual(self.result_of_entry(self.SWEEP, 1), "regression")

    def test_an_entry_never_starts_its_own_command(self):
        self.entry.write_text(self.entry.read_text().replace("sh cell.sh", "touch forged"))
        self.assertEqual(self.result_of_entry(self.SWEEP, 1), "regression")
        self.double_vote()
        sweep = "sweep vote.json --seeds 5 --shrink 0s --allow-programs"
        self.assertEqual(self.result_of_entry(sweep, 1), "skipped")
        self.assertEqual(list(self.folder.rglob("forged")), [])

    def test_an_entry_of_another_program_is_skipped(self):
        shutil.copytree(self.here / "node", self.here / "lock")
        (self.here / "lock/forgets").unlink()
        self.cell(name="lock", folder="lock")
        self.assertEqual(self.result_of_entry(self.SWEEP.replace("node/", "lock/"), 0), "skipped")

    def test_an_entry_of_another_program_in_the_same_folder_is_skipped(self):
        shutil.copy(self.here / "node/cell.sh", self.here / "node/other.sh")
        (self.here / "node/forgets").unlink()
        shutil.copy(self.here / "node/cell.json", self.here / "node/old.json")
        self.cell(name="other", program="sh other.sh")
        self.assertEqual(self.result_of_entry(self.SWEEP, 0), "skipped")
        (self.here / "node/old.json").unlink()
        self.assertEqual(self.result_of_entry(self.SWEEP, 2), "orphaned")

    def test_an_entry_is_no_link(self):
        self.entry.unlink()
        self.entry.symlink_to(self.here / "found/repro.json")
        self.command_error(self.SWEEP, 66, "cannot_read", "tests/corpus/lost.repro.json")


class Results(Case):
    def test_a_result_holds_no_absolute_path(self):
        (self.here / "node/forgets").touch()
        (self.here / "ballast").symlink_to(BALLAST)
        subprocess.run(["./ballast", "sweep", "node/cell.json", "--seeds", "1", "--profile", "none",
                        "--allow-programs", "--out", "out"], cwd=self.here, check=False,
                       stdout=subprocess.DEVNULL)
        files = [path for path in (self.here / "out").rglob("*") if path.is_file()]
        self.assertIn("shrunk.json", [path.name for path in files])
        for path in files:
            for absolute in (str(self.folder), os.path.dirname(BALLAST), "--allow-programs")[
                    :2 if path.name == "manifest.json" else 3]:
                self.assertNotIn(absolute, path.read_text(), path)
        folder = next((self.here / "out/failures").iterdir())
        self.assertTrue(self.command_json("replay . --allow-programs", 0, cwd=folder)["reproduced"])
        self.command("run shrunk.json --allow-programs --out ../../../again", 1, "VIOLATED",
                     cwd=folder)

    def test_a_typed_program_never_runs_beside_the_result(self):
        self.failure()
        shutil.copytree(self.here / "found", self.here / "node/report")
        self.command("run node/report/scenario.resolved.json --program 'sh cell.sh' "
                     "--allow-programs", 65)
        self.assertFalse(self.has_started())

    def test_links_in_a_result_are_refused(self):
        self.double_vote()
        self.command("run vote.json --out report", 1)
        notes = self.folder / "notes.md"
        notes.write_text("# my notes\n")
        (self.here / "report/shrunk.repro.json").touch()
        (self.here / "report/shrunk.md").symlink_to(notes)
        for verb in ("shrink", "replay", "show"):
            self.command_error(verb + " report", 66, "cannot_read", "report/shrunk.md")
        self.command_error("shrink report/repro.json", 73, "cannot_create", "report/shrunk.md")
        self.assertEqual(notes.read_text(), "# my notes\n")

    def test_links_below_results_are_refused(self):
        self.double_vote()
        (self.folder / "outside").mkdir()
        (self.here / "results").mkdir()
        for name in ("vote", "export"):
            (self.here / "results" / name).symlink_to(self.folder / "outside")
        for words in ("run vote.json", "sweep vote.json --seeds 1", "shrink vote.json"):
            self.command_error(words, 73, "cannot_create", "results/vote")
        self.command_error("export vote.json --to perfetto", 73, "cannot_create", "results/export")
        self.assertEqual(list((self.folder / "outside").iterdir()), [])

    def parts(self):
        self.double_vote()
        for i in (1, 2):
            self.command(f"sweep vote.json --seeds 4..5 --shard {i}/2 --shrink 0s --out parts/{i}",
                         0)

    def test_merge_copies_nothing_from_outside(self):
        self.parts()
        (self.folder / "secrets").mkdir()
        link = next(self.here.glob("parts/*/failures/*")) / "more"
        link.symlink_to(self.folder / "secrets")
        self.command("merge parts --out merged", 2, str(link.relative_to(self.here)))
        self.assertEqual(merge_refusals("parts")[0][0], "symbolic_link")
        link.unlink()
        (self.here / "parts/1").rename(self.folder / "elsewhere")
        (self.here / "parts/1").symlink_to(self.folder / "elsewhere")
        self.command("merge parts --out merged", 2, "parts/1")
        self.assertIn(("symbolic_link", "parts/1"), merge_refusals("parts"))
        self.command("merge parts/1 parts/2 --out merged", 1)  # the user names this link

    def test_a_part_cannot_forge_a_command(self):
        self.parts()

        def forge(**members):
            for path in self.here.glob("parts/*/part.json"):
                part = json.loads(path.read_text())
                part["plan"]["cells"][0].update(members)
                path.write_text(json.dumps(part))

        forge(arguments=["--allow-programs", "--quiet"])
        self.command("merge parts --out merged", 2, "parts/1/part.json", "parts/2/part.json")
        self.assertEqual(merge_refusals("parts"),
                         [("invalid_part", "parts/1"), ("invalid_part", "parts/2")])
        forge(arguments=["--program", "touch forged"])
        self.command("merge parts --out merged", 1)
        for name in ("summary.json", "summary.md", "junit.xml", "report.html"):
            self.assertNotIn("touch forged", (self.here / "merged" / name).read_text())
        forge(arguments=["--set", "a; touch forged"], file="--allow-programs")
        self.command("merge parts --out merged", 1)
        summary = json.loads((self.here / "merged/summary.json").read_text())
        again = summary["failures"][0]["replay_command"]
        self.assertEqual(shlex.split(again)[2::4], ["./--allow-programs", "a; touch forged"])

    def test_what_a_run_writes_is_read_whatever_its_size(self):
        rows = "".join(f"{i}017us,{1000003 + i}ns,{i // 3}\n" for i in range(1, 550_000))
        (self.here / "long.csv").write_text("at,service,key\n" + rows)
        (self.here / "long.json").write_text(json.dumps({
            "name": "long", "duration": "2s",
            "nodes": {"e": {"algorithm": "endpoint",
                            "config": {"service": {"recorded": "long.csv"}}}},
            "workload": {"keys": 200_000, "arrivals": {"replay": "long.csv"}}}))
        self.command("run long.json --set loss=0% --trace none --out out", 0)
        self.assertGreater((self.here / "out/scenario.resolved.json").stat().st_size, 16 << 20)
        for words in ("replay out", "export out --to perfetto",
                      "validate out/scenario.resolved.json"):
            self.command(words, 0)
