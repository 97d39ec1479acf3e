"""The exit code, the headline, the summary and junit.xml agree, whatever is expected of a sweep."""
import itertools
import json
import pathlib
import xml.etree.ElementTree

import pytest

from simulator import ballast, shipped

pytestmark = [pytest.mark.gate, pytest.mark.needs("raft")]

HOLDS = {"duration": "2s", "nodes": {"db": {"count": 3, "algorithm": "raft"}},
         "workload": {"arrivals": {"poisson": "20/s"}}}
SCENARIOS = {"holds": HOLDS, "is_violated": shipped("bugs/raft_vote_not_persisted"),
             "is_inconclusive": HOLDS | {"faults": [{"at": "0s", "crash": "all"}]}}
EXPECTATIONS = [None, {"verdict": "violated"}, {"verdict": "inconclusive"}, {"elections": ">99"},
                {"verdict": "violated", "lost_writes": 0}]
OPTIONS = ["", "--expect violation", "--min-runs 9", "--profile default --until-covered"]


def claims_a_pass(headline):
    if "NOT " in headline or "TOO FEW" in headline:
        return False
    return headline.startswith("HELD") or ", as expected" in headline


def play(verb, scenario, expect, options):
    """Returns the exit code, after comparing it with the headline and the summary."""
    pathlib.Path("s.json").write_text(json.dumps(SCENARIOS[scenario] | {"expect": expect}))
    done = ballast(verb, "s.json", "--out", "out", "--quiet", *options.split(), code=(0, 1, 2, 3))
    assert json.loads(pathlib.Path("out/summary.json").read_text())["exit_code"] == done.returncode
    assert claims_a_pass(done.stdout.splitlines()[0]) == (done.returncode == 0)
    return done.returncode


@pytest.mark.parametrize("scenario, expect, options",
                         itertools.product(SCENARIOS, EXPECTATIONS, OPTIONS[:2]))
def test_a_run_has_one_verdict(scenario, expect, options):
    play("run", scenario, expect, options)


@pytest.mark.parametrize("scenario, expect, options",
                         itertools.product(SCENARIOS, EXPECTATIONS, OPTIONS))
def test_a_sweep_has_one_verdict(scenario, expect, options):
    profile = "" if "--profile" in options else "--profile none"
    code = play("sweep", scenario, expect, f"--seeds 1..2 --shrink 0s {profile} {options}")
    suites = xml.etree.ElementTree.parse("out/junit.xml").getroot()
    assert (suites.get("failures") != "0") == (code in (1, 3))
    assert (suites.get("failures") == suites.get("errors") == "0") == (code == 0)


def test_a_sweep_that_holds_does_not_pass_for_an_inconclusive_one():
    assert play("sweep", "holds", {"verdict": "inconclusive"}, "--seeds 1..2 --profile none") == 2
