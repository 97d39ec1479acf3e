"""Builds the adapters of algorithms/external, and checks the findings of results/bugs.md.

If ETCD_ADAPTER names an adapter built with etcd 3.6 or later, asynchronous writes are tested too.
"""
import json
import os
import re
import subprocess
import unittest

import pytest

import simulator
from simulator import BALLAST, ROOT

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("allow_programs")]

LIBRAFT, ETCD = "build/external/libraft", "build/external/etcd"
HASHICORP, THREADS = "build/external/hashicorp", ("--set", "nodes.server.threads=true")
VERSIONS = {"libraft-dev": "0.15.0", "golang-etcd-server-dev": "3.4.23",
            "golang-github-hashicorp-raft-dev": "1.1.2"}


@pytest.fixture(scope="module", autouse=True)
def adapters():
    for package, version in VERSIONS.items():
        if version not in subprocess.getoutput(f"dpkg-query --show {package}"):
            pytest.skip(f"needs {package} {version}; on Debian 12: scripts/setup --rafts")
    built = simulator.call(ROOT / "scripts/adapters", code=(0, 69), cwd=ROOT)
    if built.returncode == 69:  # A package could not be installed.
        pytest.skip(built.stderr)


def columns(text, names):
    """Reads some columns of the table of counterexamples."""
    lines = text[text.index("| scenario | property |"):].split("\n\n")[0].splitlines()
    head, _, *rows = [[cell.strip() for cell in line.split("|")] for line in lines]
    return [[row[head.index(name)] for name in ("scenario", "property", *names)] for row in rows]


class Rafts(simulator.Case):
    def run_external(self, scenario, *words, code=0):
        """Runs a scenario of scenarios/external into out/."""
        return self.ballast("run", f"scenarios/external/{scenario}.json", *words,
                            "--out", self.folder / "out", code=code, cwd=ROOT)

    def test_each_scenario_ends_as_it_expects(self):
        for path in sorted((ROOT / "scenarios" / "external").glob("*.json")):
            server = json.loads(path.read_text())["nodes"]["server"]
            if "etcd-new" not in server["program"] and "threads" not in server:
                with self.subTest(path.stem):
                    self.run_external(path.stem, "--trace", "none")

    def test_hashicorp_has_each_bug_and_the_controls_cure_it(self):
        """Another build has other schedules, so the test looks for a seed."""
        controls = {"term_goes_back": "--no-fast-path", "deposed_leader_appends": "--no-fast-path",
                    "torn_vote": "--atomic-vote"}
        for path in sorted((ROOT / "scenarios" / "external").glob("hashicorp_*.json")):
            with self.subTest(path.stem):
                seed = next((seed for seed in range(1, 13) if self.run_external(
                    path.stem, "--trace", "none", "--seed", seed, code=None).returncode == 0), None)
                self.assertIsNotNone(seed)
                if flag := controls.pop(path.stem.partition("_")[2], None):
                    self.run_external(path.stem, "--seed", seed, "--program",
                                      f"{HASHICORP} {flag}", "--set", 'expect={"verdict":"held"}')
        self.assertEqual(controls, {})

    def test_the_published_table_is_true(self):
        programs = {"libraft 0.15": LIBRAFT, "etcd 3.4": ETCD}
        done = simulator.call("scripts/reports/counterexamples", "--ballast", BALLAST,
                              *map("=".join, programs.items()), cwd=ROOT)
        page = (ROOT / "results" / "bugs.md").read_text()
        self.assertEqual(columns(done.stdout, programs), columns(page, programs))

    def test_atomic_writes_cure_the_torn_writes(self):
        for scenario in ("etcd_documented_write_order", "etcd_torn_membership"):
            self.run_external(scenario, "--program", ETCD, "--set", 'expect={"verdict":"held"}')

    def check_adapter(self, program, seeds, *words):
        """The adapter is deterministic, uses every feature, and accuses its library of nothing."""
        words = ("--program", program, "--profile", "default", *words,
                 "--set", "nodes.server.check_determinism=true")
        traces = ""
        for seed in seeds:
            self.run_external("busy_operator", "--seed", seed, "--trace-cap", 200_000, *words)
            traces += (self.folder / "out/trace.jsonl").read_text()
        for sign in ('"snapshot_taken"', '"snapshot_installed"', 'TimeoutNow"', '"crashed"',
                     '"learners":[1-9]'):
            self.assertTrue(re.search(sign, traces), sign)

    def test_libraft_under_random_faults(self):
        # Seeds 1 and 2 meet bugs of the library.
        self.check_adapter(LIBRAFT, ("3", "5", "8"),
                           "--set", 'check=[{"except":"never_commit_entry_prev_terms"}]')

    def test_etcd_under_random_faults(self):
        self.check_adapter(ETCD, range(2, 16))

    def test_hashicorp_under_random_faults(self):
        self.check_adapter(HASHICORP + " --no-fast-path --atomic-vote", ("2", "5", "8"), *THREADS,
                           "--set", "nodes.server.config.snapshot_after=3",
                           "--set", 'check=[{"except":"only_voters_stand"}]')

    @unittest.skipUnless("ETCD_ADAPTER" in os.environ, "no adapter for a later version")
    def test_asynchronous_writes_under_random_faults(self):
        self.check_adapter(str(ROOT / os.environ["ETCD_ADAPTER"]) + " --async")

    def test_mistakes_are_refused(self):
        for program, value in ((LIBRAFT, "voters"), (ETCD, "voters"), (HASHICORP, "voters"),
                               (ETCD + " --async", "3.6"), (ETCD + " --write=x", "atomic")):
            done = self.run_external("five_nodes", "--program", program, "--json",
                                     "--set", "nodes.server.config.voters=-1", code=65)
            simulator.require_error(json.loads(done.stdout)["errors"], "program_failed", value)
