"""The first things that a new user types: the help, `describe`, and a scenario from nothing."""
import json
import re
import shlex
import shutil

import pytest

import simulator
from simulator import BALLAST, ROOT, Case, ballast, require_entry, require_error

NODES = {"server": {"count": 3, "algorithm": "raft"}}
SMALL = {"duration": "1s", "nodes": NODES, "workload": {"arrivals": {"poisson": "50/s"}}}


class Help(Case):
    @pytest.mark.needs("histories", "observability")
    def test_the_help_fits_one_screen_and_all_has_the_rest(self):
        short = ballast("--help").stdout.replace(BALLAST, "ballast").replace(str(ROOT), "")
        self.assertLess(len(short.splitlines()), 24)
        self.assertLessEqual(max(map(len, short.splitlines())), 80)
        self.assertEqual(len(re.findall(r"(?m)^  \w", short)), 12)
        self.assertEqual(ballast("help").stdout, ballast("--help").stdout)
        everything = ballast("help", "--all").stdout
        for command in json.loads(ballast("help", "--json").stdout)["commands"]:
            self.assertIn(f"\n  {command['name']} ", everything)

    def test_a_folded_command_names_its_successor(self):
        self.command("node ./mine", 64, "validate --program")
        self.command("critical-path x", 64, "diagnose RUN --critical-path")

    @pytest.mark.needs("observability", "programs")
    def test_options_of_the_other_use_are_refused(self):
        (self.folder / "s.json").write_text(json.dumps(SMALL))
        self.command_error("validate", 64, "missing_argument", "--program")
        self.command_error("validate s.json --nodes 5", 64, "conflict", "--nodes", "--program")
        self.command_error("diagnose s.json --critical-path --runs 20", 64, "no_effect", "--runs")

    @pytest.mark.needs("balancing")
    def test_the_reference_is_what_the_program_prints(self):
        pages = {path: found[1] for path in (ROOT / "scenarios/guide/reference").glob("*.md")
                 if (found := re.search(r"`ballast ([a-z ]*--markdown)`", path.read_text()))}
        self.assertGreater(len(pages), 6)
        for path, command in pages.items():
            printed = ballast(*command.split()).stdout
            self.assertTrue(path.read_text(encoding="utf-8") == printed,
                            f"{path} is outdated; run scripts/update reference")

    @pytest.mark.needs("balancing")
    def test_each_product_has_policies(self):
        page = ballast("describe", "policies", "--markdown").stdout
        for product in ("nginx", "HAProxy", "Envoy", "gRPC", "Linkerd", "Finagle"):
            self.assertIn(f"\n| {product} | ", page)


class Describe(Case):
    def test_the_overviews_are_short(self):
        for command in ("list", "describe"):
            self.assertLess(len(ballast(command).stdout.splitlines()), 40)

    @pytest.mark.needs("locks")
    def test_words_of_each_kind(self):
        for word, part in (("zones", "network.zones[].nodes"), ("torn", "crash.torn"),
                           ("election_timeout", "raft.election_timeout")):
            self.command(f"describe {word}", 0, part)
        for word, kind, name in (("jeopardies", "metric", "jeopardies"), ("HELD", "term", "held"),
                                 ("raft.vote_recovered", "goal", "raft.vote_recovered"),
                                 ("network.loss", "key", "network.loss")):
            items = json.loads(ballast("describe", word, "--json").stdout)["items"]
            summary = require_entry(items, "summary", kind=kind, name=name)["summary"]
            self.assertTrue(summary)
            self.command(f"describe {word}", 0, summary)
        self.command_error("describe jeopardeis", 64, "unknown_name", suggestion="jeopardies")

    def test_every_label_and_metric_of_a_summary_is_explained(self):
        shown = ballast("run", ROOT / "scenarios/replication/failover.json").stdout
        words = set(re.findall(r"(?m)^  ([a-z]+)  ", shown) + re.findall(r"\b[a-z]+_\w+", shown))
        self.assertLess({"findings", "lost_writes"}, words)
        for word in sorted(words):
            ballast("describe", word)


class FromNothing(Case):
    def test_name_seeds_and_shards_have_defaults(self):
        (self.folder / "my cluster.json").write_text(json.dumps(SMALL))
        self.assertTrue(self.command("run 'my cluster.json' --out out", 0).startswith(
            "my cluster my cluster.json"))
        for line, code, key, value in (
                ("replay out", 0, "reproduced", True),
                ("diagnose 'my cluster.json' --observed", (0, 2), "scenario", "my cluster"),
                ("sweep 'my cluster.json' --profile none", (0, 2), "seeds", "1..100")):
            answer = json.loads(ballast(*shlex.split(line), "--json", code=code).stdout)
            self.assertEqual(answer[key], value)
        self.assertEqual(self.summary()["seed"], 1)
        self.command("sweep 'my cluster.json' --emit make --for 1m", 0, "--seeds 1..1000000 ")
        self.command("sweep 'my cluster.json' --emit slurm", 0, "--array=1-8")
        self.command("sweep 'my cluster.json' --emit slurm --seeds 1..3", 0, "--array=1-3")

    def errors(self, scenario):
        (self.folder / "s.json").write_text(json.dumps(scenario))
        answer = json.loads(ballast("validate", "--json", "s.json", code=None).stdout)
        return answer["files"][0].get("errors", [])

    @pytest.mark.needs("detection")
    def test_the_example_in_an_error_has_the_right_shape(self):
        paths = ["nodes", "network", "workload", "faults", "check", "expect", "cpu", "nic", "disk",
                 "clock", "statistics", "budget", "failure_detector", "nodes.server.config",
                 "nodes.server.members", "nodes.server.variants", "network.zones",
                 "network.links", "workload.arrivals", "workload.operations"]
        for path in paths:
            with self.subTest(path):
                scenario = json.loads(json.dumps({**SMALL, "duration": "9s"}))
                *parents, key = path.split(".")
                place = scenario
                for parent in parents:
                    place = place.setdefault(parent, {})
                place[key] = 7
                example = re.search(f'"{key}": .*', self.errors(scenario)[0]["message"])[0]
                place.update(json.loads("{" + example + "}"))
                self.assertEqual(self.errors(scenario), [])

    def test_a_misplaced_key_is_told_its_place(self):
        require_error(self.errors({**SMALL, "algorithm": "raft"}), "unknown_key", "nodes.server")
        require_error(self.errors({**SMALL, "zones": []}), "unknown_key", move_to="network.zones")
        group = {"server": {**NODES["server"], "pre_vote": True}}
        require_error(self.errors({**SMALL, "nodes": group}), "unknown_key",
                      move_to="nodes.server.config.pre_vote")

    def test_a_synonym_is_suggested(self):
        errors = self.errors({**SMALL, "faults": [{"at": "1ms", "kill": 1, "duration": "1ms"}]})
        self.assertEqual([error["suggestion"] for error in errors], ["crash", "for"])


class Installed(Case):
    @pytest.mark.needs("observability")
    def test_shipped_scenarios_are_found_unless_the_user_has_the_file(self):
        program = self.folder / "prefix/bin/ballast"
        program.parent.mkdir(parents=True)
        shutil.copy(BALLAST, program)
        for root, name in (("prefix/share/ballast", "shipped"), ("mine", "my own")):
            (self.folder / root / "scenarios").mkdir(parents=True)
            text = json.dumps({"name": name, **SMALL})
            (self.folder / root / "scenarios/a.json").write_text(text)

        def installed(line, **options):
            return simulator.call(program, *line.split(), **options).stdout

        self.assertRegex(installed("run scenarios/a.json"), "^shipped .*/share/ballast/")
        self.assertRegex(installed("run scenarios/a.json", cwd="mine"), "^my own")
        report = json.loads(installed("diagnose scenarios/a.json@5 --observed --json", code=None))
        self.assertEqual(report["scenario"], "shipped")
        self.assertRegex(report["method"], r"\b5\b")
        installed("run scenarios/b.json", code=66)
        installed("new scenario raft scenarios/a.json")
