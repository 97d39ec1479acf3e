"""The program from the outside: exit codes, texts, files, interruption."""
import errno
import json
import os
import re
import resource
import shutil
import signal
import subprocess

import pytest

from commands import SMALL, Case
from golden import check_golden
from notes import require_note
from simulator import BALLAST, ROOT, refusal, require_error, wait_for_file


class ExitCodes(Case):
    def test_the_verdict_is_the_exit_code(self):
        self.ballast("run", self.small)
        self.ballast("run", "bug.json", "--set", "expect=null", code=1)
        # Nothing can have been answered after a millisecond.
        self.ballast("run", self.small, "--until", "1ms", code=2)
        self.ballast("run", self.small, "--no-check", code=2)

    def test_the_expected_verdict_exits_with_0(self):
        self.assertTrue(json.loads(self.ballast("run", "bug.json", "--json").stdout)["as_expected"])
        other = '{"verdict": "violated", "property": "agreement"}'
        for expect, code in [('{"verdict": "violated"}', 0), (other, 1), ('{"verdict": "held"}', 1),
                             ('{"verdict": "inconclusive"}', 1)]:
            with self.subTest(expect=expect):
                self.ballast("run", "bug.json", "--set", "expect=" + expect, code=code)
                self.ballast("sweep", "bug.json", "--set", "expect=" + expect, "--seeds", "5..9",
                             "--profile", "none", "--shrink", "0s", code=code)
        nothing = '--set', 'expect={"verdict": "inconclusive"}'
        self.ballast("run", self.small, "--until", "1ms", *nothing)
        self.ballast("run", self.small, *nothing, code=2)

    def test_expect_violation_swaps_the_exit_codes(self):
        self.ballast("run", "bug.json", "--expect", "violation")
        self.ballast("run", self.small, "--expect", "violation", code=1)
        self.ballast("sweep", self.small, "--seeds", "1..3", "--profile", "none", "--expect",
                     "violation", code=1)

    def test_a_scenario_that_shows_nothing_is_inconclusive_and_says_so(self):
        run = self.ballast("run", "bug.json", "--set", "nodes.server.config.bug=none", code=2)
        summary = self.read("results/latest/summary.json")
        self.assertEqual((summary["verdict"], summary["as_expected"]), ("held", False))
        self.assertIn(summary["headline"], run.stdout)
        check_golden("cli/run_not_as_expected", summary["headline"])

    def test_a_misspelt_word_gets_a_suggestion(self):
        for line, code, meant in [("rum", "unknown_name", "run"),
                                  ("run small.json --sed 3", "unknown_option", "--set"),
                                  ("run small.json --trace ful", "unknown_name", "full"),
                                  ("list fautls", "unknown_name", "faults"),
                                  ("describe fault partiton", "unknown_name", "partition")]:
            with self.subTest(line):
                error = refusal(*line.split())
                self.assertEqual((error["code"], error["suggestion"]), (code, meant))
                self.assertIn(meant, error["message"])

    def test_usage(self):
        self.assertEqual(self.ballast(code=64).stderr, self.ballast("--help").stdout)
        for line, code, named in [
                ("run", "missing_argument", "FILE"),
                ("run a surplus", "syntax", "surplus"),
                ("run small.json --seed -1", "wrong_value", '"-1"'),
                ("run small.json --seed 010", "wrong_value", '"010"'),
                ("run small.json --seed=18446744073709551616", "wrong_value", "2^64 - 1"),
                ("run small.json --trace-cap 0", "wrong_value", "--trace-cap"),
                ("run small.json --until 3", "wrong_value", '"30s"'),
                ("run small.json --expect held", "wrong_value", '"violation"'),
                ("sweep small.json --seeds 9..1", "wrong_value", "9..1"),
                ("sweep small.json --seeds 100", "wrong_value", "1..100"),
                ("frontier small.json --vary network.loss=0%:9% --seeds 20", "wrong_value",
                 "1..20"),
                ("sweep small.json --seeds 1..5 --jobs -2", "wrong_value", "--jobs"),
        ]:
            with self.subTest(line):
                error = refusal(*line.split())
                self.assertEqual(error["code"], code)
                self.assertIn(named, error["message"])
        self.assertFalse((self.folder / "results").exists())

    def test_input(self):
        self.command_error("run nowhere.json", 66, "cannot_read", "nowhere.json",
                           os.strerror(errno.ENOENT))
        self.ballast("run", ".", code=66)
        wrong = refusal("run", self.small, "--set", "network.los=2%", code=65)
        self.assertEqual((wrong["code"], wrong["source"], wrong["suggestion"]),
                         ("unknown_key", "--set network.los", "loss"))
        self.ballast("replay", "nowhere", code=66)
        self.ballast("replay", self.small, code=65)
        self.assertFalse((self.folder / "results").exists())

    def test_output_that_cannot_be_written(self):
        self.write("file", "x")
        cannot = refusal("run", self.small, "--out", "file/run", code=73)
        self.assertEqual(cannot["code"], "cannot_create")
        self.assertIn("file/run", cannot["message"])
        self.ballast("run", self.small, "--out", "file", code=73)
        limited = refusal(
            "run", self.small, "--out", "full", code=74,
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (10_000, 10_000)))
        self.assertEqual(limited["code"], "cannot_write")
        self.assertIn(os.strerror(errno.EFBIG), limited["message"])
        self.assertEqual(sorted(path.name for path in self.folder.iterdir()),
                         ["bug.json", "file", "small.json"])
        with open("/dev/full", "w", encoding="utf-8") as full:
            self.ballast("run", self.small, code=74, stdout=full,
                         stderr=subprocess.DEVNULL)

    def test_somebody_elses_directory_is_left_alone(self):
        (self.folder / "mine").mkdir()
        self.write("mine/thesis.txt", "years of work")
        refused = refusal("run", self.small, "--out", "mine", code=73)
        self.assertEqual(refused["code"], "would_overwrite")
        self.assertIn("thesis.txt", refused["message"])
        self.assertEqual((self.folder / "mine/thesis.txt").read_text(), "years of work")


class Files(Case):
    def test_two_runs_write_the_same_bytes(self):
        for scenario in (self.small, "bug.json"):
            texts = [self.ballast("run", scenario, "--trace", "full", "--out", out)
                     .stdout.replace(out, "OUT") for out in ("run-a", "run-b")]
            self.assertEqual(*texts)
            self.same_directories("run-a", "run-b")

    def test_what_a_run_writes(self):
        self.ballast("run", self.small)
        place = self.folder / "results/small/seed-7"
        self.assertEqual(sorted(path.name for path in place.iterdir()),
                         ["history.jsonl", "latency.csv", "manifest.json",
                          "metrics.csv", "report.html", "scenario.resolved.json", "summary.json",
                          "trace.jsonl"])
        self.assertEqual((self.folder / "results/latest").resolve(), place.resolve())
        summary = self.read(place, "summary.json")
        self.assertEqual((summary["verdict"], summary["seed"]), ("held", 7))
        self.assertGreater(summary["operations"]["ok"], 10)
        trace = (place / "trace.jsonl").read_text().splitlines()
        self.assertEqual(json.loads(trace[0])["records"], len(trace) - 1)
        self.assertIn("command", self.read(place, "manifest.json"))
        self.ballast("run", "bug.json", "--out", "bug")
        self.assertTrue({"violation.md", "repro.json"} <= set(os.listdir(self.folder / "bug")))

    def test_a_result_is_replaced_whole(self):
        self.ballast("run", "bug.json", "--out", "out")
        self.ballast("run", self.small, "--trace", "none", "--out", "out")
        self.assertEqual(sorted(os.listdir(self.folder / "out")),
                         ["earlier", "latency.csv", "manifest.json", "metrics.csv",
                          "report.html", "scenario.resolved.json", "summary.json"])

    def test_names_tell_changed_scenarios_apart(self):
        for more in [["--seed", "8"], ["--set", "network.loss=1%"], ["--until", "500ms"],
                     ["--set", "seed=7"]]:
            self.ballast("run", self.small, "--trace", "none", *more)
        names = sorted(os.listdir(self.folder / "results/small"))
        self.assertEqual(len(names), 4)  # an option that changes nothing adds no folder
        self.assertEqual([len(name) for name in names], [6, 15, 15, 6])

    def test_the_resolved_scenario_is_the_same_run(self):
        self.ballast("run", self.small, "--set", "network.loss=3%", "--out", "one")
        self.ballast("run", "one/scenario.resolved.json", "--out", "two")
        self.same_directories("one", "two")

    def test_json_on_stdout_is_the_summary(self):
        shown = self.ballast("run", self.small, "--json", "--out", "out").stdout
        self.assertEqual(shown, (self.folder / "out/summary.json").read_text())

    def test_fingerprints(self):
        lines = self.ballast("fingerprints", self.small, "bug.json").stdout.splitlines()
        shown = self.ballast("run", self.small, "--json").stdout
        self.assertEqual(lines[0], json.loads(shown)["fingerprint"] + " small.json")
        self.assertEqual(len(lines), 2)
        self.ballast("fingerprints", "nowhere", self.small, code=66)


class Replay(Case):
    def replay(self, path, code=0):
        return json.loads(self.ballast("replay", path, "--json", code=code).stdout)

    def test_bit_for_bit(self):
        self.ballast("run", self.small, "--out", "held")
        self.ballast("run", "bug.json", "--out", "bug")
        for path in ("held", "bug", "bug/repro.json"):
            answer = self.replay(path)
            self.assertTrue(answer["reproduced"])
            self.assertEqual(answer["fingerprint"], answer["expected"])

    def test_a_different_run_is_exit_4(self):
        self.ballast("run", "bug.json", "--out", "bug")
        repro = self.read("bug/repro.json")
        moved = json.loads(json.dumps(repro))
        moved["scenario"]["disk"]["flush"] = "1000001ns"  # The events keep their order.
        self.write("moved.json", json.dumps(moved))
        repro["scenario"]["nodes"]["server"]["config"]["bug"] = "none"
        self.write("fixed.json", json.dumps(repro))
        said = []
        for file, same, verdict in ("moved.json", True, "violated"), ("fixed.json", False, "held"):
            answer = self.replay(file, code=4)
            self.assertEqual((answer["reproduced"], answer["same_violation"], answer["verdict"]),
                             (False, same, verdict))
            self.assertLess(answer["diverged_after"], answer["diverged_before"])
            headline = self.ballast("replay", file, code=4).stdout.splitlines()[0]
            self.assertEqual(answer["headline"], headline)
            said.append(f"{file}: {headline}".replace(f"{answer['diverged_before']:,}", "N"))
        check_golden("cli/replay_diverged", "\n".join(said))

    def test_altered_files_are_detected(self):
        self.ballast("run", self.small, "--out", "held")
        self.ballast("run", self.small, "--trace", "full", "--trace-cap", "50", "--out", "capped")
        self.assertEqual(self.ballast("replay", "capped").stdout.count("\n"), 2)
        old = shutil.copytree(self.folder / "held", self.folder / "old") / "trace.jsonl"
        old.write_text(re.sub(r'"format":\d+', '"format":4', old.read_text(), count=1))
        require_note(self.replay("old"), "old_trace_format")
        for name, line in (("trace.jsonl", 7), ("history.jsonl", 3)):
            for folder in ("held", "capped"):
                with self.subTest(name=name, folder=folder):
                    path = self.folder / folder / name
                    text = path.read_text()
                    lines = text.splitlines(keepends=True)
                    lines[line - 1] = lines[line - 1].replace('"time":', '"time":1')
                    for altered, at in (("".join(lines), line), (lines[0] * 2 + text, 2),
                                        (text[:-1], text.count("\n")), ("", 1)):
                        path.write_text(altered)
                        self.assertEqual(self.replay(folder, code=4)["altered"],
                                         [{"file": name, "line": at}])
                    self.assertRegex(self.command(f"replay {folder}", 4), rf"{name}\D+1\b")
                    path.write_text(text)
        (self.folder / "held" / "trace.jsonl").unlink()
        self.ballast("replay", "held")

    def test_damaged_results(self):
        self.ballast("run", self.small, "--out", "held")
        for name in ("summary.json", "scenario.resolved.json"):
            with self.subTest(name=name):
                path = self.folder / "held" / name
                text = path.read_text()
                for damaged in ("", text[:len(text) // 2], "{}", text.replace('"', "'")):
                    path.write_text(damaged)
                    self.ballast("replay", "held", code=65)
                path.unlink()
                self.ballast("replay", "held", code=66)
                path.write_text(text)
        self.ballast("sweep", self.small, "--seeds", "1", "--profile", "none", "--out", "sweep")
        self.command_error("replay sweep", 66, "cannot_read", "failures/")


class Interruption(Case):
    def test_an_interrupted_run_leaves_a_valid_result(self):
        process = subprocess.Popen([BALLAST, "run", self.small, "--set", "duration=10h", "--trace",
                                    "facts", "--out", "out"], cwd=self.folder,
                                   stdout=subprocess.DEVNULL)
        wait_for_file(process, "out.tmp-*/history.jsonl")
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(timeout=60), 130)
        summary = self.read("out/summary.json")
        self.assertEqual(summary["verdict"], "inconclusive")
        self.assertEqual(summary["reasons"][0]["code"], "interrupted")


class Texts(Case):
    def test_help_of_every_command_has_an_example(self):
        commands = ["run", "replay", "sweep", "merge", "validate", "list",
                    "describe", "schema", "new"]
        top = self.ballast("help", "--all").stdout
        for command in commands:
            self.assertIn(command, top)
            shown = self.ballast(command, "--help").stdout
            self.assertIn(f" ballast {command}", shown)
            self.assertIn(f"\n  {BALLAST} {command} ", shown)

    def test_about_ten_lines_and_the_commands_to_replay_and_plot(self):
        shown = self.ballast("run", self.small).stdout.splitlines()
        self.assertLessEqual(len(shown), 17)
        self.assertEqual(shown[-2].split(), ["replay", BALLAST, "replay",
                                             "results/small/seed-7"])
        self.assertEqual(shown[-1].split(),
                         ["plot", BALLAST, "plot", "results/small/seed-7"])
        again = self.ballast(*shown[-2].split()[2:], "--json").stdout
        self.assertTrue(json.loads(again)["reproduced"])
        quiet = self.ballast("run", self.small, "--quiet").stdout.splitlines()
        self.assertEqual(quiet[0], self.read("results/latest/summary.json")["headline"])

    def test_colour_follows_options_and_environment(self):
        escape = "\033["
        for words, env, coloured in [([], {}, False), (["--color", "always"], {}, True),
                                     ([], {"FORCE_COLOR": "1"}, True),
                                     ([], {"FORCE_COLOR": "1", "NO_COLOR": "1"}, False),
                                     (["--color", "never"], {"FORCE_COLOR": "1"}, False)]:
            shown = self.ballast("run", self.small, *words, env=env).stdout
            self.assertEqual(escape in shown, coloured, (words, env))

    @pytest.mark.needs("paxos")
    def test_catalogue(self):
        shown = "".join(self.ballast("list", kind).stdout
                        for kind in ("algorithms", "policies", "faults", "checks", "distributions"))
        for word in ("raft", "paxos", "least_loaded", "partition", "agreement", "exponential"):
            self.assertIn(f"  {word} ", shown)
        for words in (["algorithm", "raft"], ["fault", "flap"], ["check", "linearizable"],
                      ["distribution", "lognormal"], ["policy", "random"], [], ["scenario"]):
            self.assertGreater(len(self.ballast("describe", *words).stdout), 40)
        self.assertIn("election_timeout", self.ballast("describe", "algorithm", "raft").stdout)
        self.assertIn("log_cut", self.ballast("list", "facts").stdout)
        self.assertRegex(self.ballast("describe", "fact", "decided").stdout,
                         ": slot, value\n.*: agreement, validity")
        self.assertIn(", proposed\n", self.ballast("describe", "check", "validity").stdout)

    @pytest.mark.needs("paxos")
    def test_a_complete_id_selects_one_mutant(self):
        for word, count in ("paxos.shared_ballots", 1), ("paxos.shared_ballot", 2):
            listed = self.ballast("bugs", "list", word, "--json").stdout
            self.assertEqual(len(json.loads(listed)), count)

    def test_schema(self):
        schema = json.loads(self.ballast("schema").stdout)
        self.assertEqual(schema["$schema"], "http://json-schema.org/draft-07/schema#")
        cases = schema["properties"]["nodes"]["additionalProperties"]["allOf"]
        self.assertIn("raft", [case["if"]["properties"]["algorithm"]["const"] for case in cases])

    def test_version(self):
        self.assertTrue(self.ballast("--version").stdout.startswith("ballast "))
        self.assertIn("compiler", json.loads(self.ballast("--version", "--json").stdout))


class Malformed(Case):
    def test_every_bad_file_is_refused_with_its_place(self):
        files = sorted((ROOT / "tests/scenario/bad").iterdir())
        self.assertGreater(len(files), 20)
        for path in files:
            with self.subTest(file=path.name):
                self.assertIn(path.name, self.ballast("validate", path, code=65).stderr)
                self.ballast("run", path, code=65)

    def test_hostile_input_is_refused(self):
        self.write("deep.json", "[" * 1_000_000)
        self.write("long.json", '{"name": "' + "x" * 20_000_000 + '"}')
        self.write("huge.json", json.dumps({**SMALL, "duration": "1e400s"}))
        self.write("number.json", '{"seed": 1e400}')
        for name in ("deep.json", "long.json", "huge.json", "number.json", "/dev/null"):
            with self.subTest(name=name):
                self.assertGreater(len(self.ballast("validate", name, code=65).stderr), 10)

    def test_a_load_beyond_capacity_runs_with_a_note(self):
        (self.folder / "busy.json").write_text("""{ "name": "busy", "duration": "2s",
          "nodes": { "endpoint": { "algorithm": "endpoint", "config": { "service": "10ms" } } },
          "workload": { "arrivals": { "poisson": "150/s" } } }""", encoding="utf-8")
        file, = json.loads(self.ballast("validate", "busy.json", "--json").stdout)["files"]
        said = require_note(file, "overload", "1.50", "150.0", "100.0")["message"]
        self.command("validate busy.json", 0, said)
        shown = " ".join(self.ballast("run", "busy.json", "--out", "busy").stdout.split())
        self.assertIn(said, shown)
        self.assertEqual(self.read("busy/summary.json")["verdict"], "held")

    def test_a_load_is_a_share_of_what_the_endpoints_can_serve(self):
        def scenario(workload, nodes=None):
            nodes = nodes or {"endpoint": {"count": 4, "algorithm": "endpoint",
                                           "config": {"service": "10ms"}}}
            self.write("load.json", json.dumps({"name": "load", "duration": "2s", "nodes": nodes,
                                                "workload": workload}))
        scenario({"load": "90%"})
        said = [self.command("validate load.json", 0, "0.90", "360.0", "400.0")]
        # The resolved scenario names the rate, and gives the same run.
        self.ballast("run", "load.json", "--out", self.folder / "first")
        resolved = json.loads((self.folder / "first/scenario.resolved.json").read_text())
        self.assertEqual(resolved["workload"]["arrivals"], {"poisson": {"rate": "360/s"}})
        self.assertIsNone(resolved["workload"]["load"])
        scenario({"load": "150%", "fan_out": 3, "arrivals": {"periodic": "1/s"}})
        file, = json.loads(self.ballast("validate", "load.json", "--json").stdout)["files"]
        require_note(file, "overload", "1.50", "600.0")
        raft = {"server": {"count": 3, "algorithm": "raft"}}
        for workload, nodes in (({"load": "90%"}, raft), ({"load": "0%"}, None),
                                ({"load": "50%", "arrivals": {"closed": {}}}, None)):
            scenario(workload, nodes)
            error = self.command_error("validate load.json", 65, "conflict", "workload.load")
            said.append(f"{json.dumps(workload)}: {error['message']}")
        check_golden("cli/validate_load", "\n".join(said))

    def test_the_shares_of_a_ring_are_shown(self):
        def shares(policy, count=3):
            self.write("ring.json", json.dumps({"name": "ring", "nodes": {
                "balancer": {"algorithm": "balancer", "members": ["endpoint"],
                             "config": {"policy": policy}},
                "endpoint": {"count": count, "algorithm": "endpoint"}}}))
            lines = self.ballast("validate", "ring.json").stdout.splitlines()
            return lines[1] if len(lines) > 1 else ""
        plain = shares("ring_hash")
        parts = re.findall(r"(n\d+) ([\d.]+) %", plain)
        self.assertEqual([node for node, _ in parts], ["n2", "n3", "n4"])
        self.assertAlmostEqual(sum(float(share) for _, share in parts), 100, delta=0.2)
        self.assertNotEqual(plain, shares({"ring_hash": {"salt": 1}}))
        least, most = map(float, re.findall(r"n\d+ ([\d.]+) %", shares("bounded_load", 50)))
        self.assertLess(least, most)
        self.assertEqual(shares("random"), "")

    def test_all_errors_of_all_files_are_shown(self):
        self.write("wrong.json", json.dumps({**SMALL, "sede": 1, "duration": 5,
                                             "network": {"loss": 2}}))
        words = "validate", "wrong.json", self.small, "nowhere"
        wrong, small, missing = json.loads(self.ballast(*words, "--json", code=66).stdout)["files"]
        self.assertEqual(len(wrong["errors"]), 3)
        require_error(wrong["errors"], "unknown_key", '"sede"')
        require_error(wrong["errors"], "wrong_value", "duration", " 5")
        require_error(wrong["errors"], "wrong_value", "network.loss", " 2")
        require_error(missing["errors"], "cannot_read", source="nowhere")
        self.assertTrue(small["valid"])
        result = self.ballast(*words, code=66)
        self.assertEqual(result.stdout, small["headline"] + "\n")
        for error in wrong["errors"] + missing["errors"]:
            self.assertIn(error["message"], result.stderr)
