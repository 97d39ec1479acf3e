"""Runs the commands that use several threads. The step `races` of scripts/nightly gives these tests
a simulator with ThreadSanitizer, which ends with exit code 66 if it has seen a data race."""
import json

import pytest

from simulator import ROOT, ballast

pytestmark = pytest.mark.nightly

RAFT = ROOT / "scenarios/quick/raft_five_nodes.json"
POOL = ROOT / "scenarios/quick/balancing_equal.json"
JOBS = ("--jobs", 4)
# So few runs may miss a coverage goal, which makes a sweep inconclusive.
NO_VIOLATION = (0, 2)


@pytest.fixture(autouse=True)
def has_the_sanitizer():
    assert "ThreadSanitizer" in ballast("--version", env={"TSAN_OPTIONS": "help=1"}).stderr


def test_a_sweep_of_a_grid():
    ballast("sweep", RAFT, POOL, "--seeds", "1..12", "--vary", "network.loss=0%,2%", *JOBS,
            code=NO_VIOLATION)


def test_a_sweep_that_shrinks_its_failures():
    ballast("sweep", RAFT, "--set", "bug=vote_not_persisted", "--seeds", "1..40", *JOBS, code=1)


def test_a_sweep_of_programs():
    ballast("new", "node", "mine")
    ballast("sweep", "mine/mine.json", "--seeds", "1..12", *JOBS, code=NO_VIOLATION)


@pytest.mark.needs("host")
def test_a_sweep_of_programs_under_the_host():
    ballast("new", "node", "mine")
    ballast("sweep", "mine/mine.json", "--set", "nodes.server.threads=true", "--allow-programs",
            "--seeds", "1..6", *JOBS, code=NO_VIOLATION)


def test_a_curve_and_a_comparison():
    policies = ("--vary", "policy=random,least_loaded", "--seeds", "1..3")
    ballast("curve", POOL, *policies, "--requests", 500, "--no-plot", *JOBS)
    ballast("compare", POOL, *policies, *JOBS)


def test_a_check_of_many_keys(folder):
    events = [{"process": key, "type": kind, "f": action, "key": key, "value": value}
              for value in range(1, 50) for action in ("write", "read")
              for kind in ("invoke", "ok") for key in range(16)]
    (folder / "history.jsonl").write_text("\n".join(map(json.dumps, events)))
    ballast("check", "history.jsonl", "--model", "register", *JOBS)
