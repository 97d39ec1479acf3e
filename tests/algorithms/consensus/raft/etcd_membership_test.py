"""Holds `like: etcd` to the real etcd in which commands succeed, and whether the cluster survives.

The fast test reads etcd's answers from etcd_membership_recorded.json. The night's test runs etcd
itself, and takes BALLAST_RANDOM and BALLAST_RECORD_CASES as etcd_oracle_test.py does.
"""
import os
import pathlib

import pytest

from differential import Record, chosen_cases, for_each, misses, published, row
from etcd_membership_cases import KNOWN_MISSES, PUBLISHED, Case, kill, order, random_case

pytestmark = [pytest.mark.area]

RECORD = Record(pathlib.Path(__file__).with_name("etcd_membership_recorded.json"))
TO_RECORD = os.environ.get("BALLAST_RECORD_CASES")


def known_misses(case):
    return KNOWN_MISSES.get(case.name.partition(":")[0], set())


@for_each(PUBLISHED)
def test_the_model_agrees_with_the_record_and_with_the_published_table(case):
    real, model = RECORD.read()[case.name], case.measure(is_real=False)
    line = row(case, real, model)
    print(f"\n{line}", end="")
    assert real["inputs"] == case.inputs(), "the case has changed; record it anew"
    assert misses(case, real, model) == known_misses(case)
    assert line in published("etcd-members")


# etcd refuses both commands: it notices a kill within a heartbeat.
AFTER_A_KILL = [Case("removal", 3, [kill(13.5, 3), order(14, "remove", 2)], 22),
                Case("addition", 3, [kill(12, 3, **{"for": "300ms"}),
                                     order(14, "add_learner", 4)], 22)]


@for_each(AFTER_A_KILL)
def test_the_leader_notices_a_kill_before_an_election_timeout(case):
    assert case.measure(is_real=False) == {"commands": [False], "survives": True}


@pytest.mark.nightly
@pytest.mark.needs("programs", "host")
@pytest.mark.needs_tool("etcd", "--servers")
@for_each([case for case in PUBLISHED if TO_RECORD in case.name] if TO_RECORD
          else chosen_cases(PUBLISHED[:5] + AFTER_A_KILL, random_case))
def test_the_model_agrees_with_etcd(case):
    real, model = case.measure(is_real=True), case.measure(is_real=False)
    if TO_RECORD:
        RECORD.update({case.name: real | {"inputs": case.inputs()}}, PUBLISHED)
    assert misses(case, real, model) <= known_misses(case), row(case, real, model)
