"""Holds the downtime of `like: etcd` to that of the real etcd, which runs inside Ballast.

The fast test reads etcd's figures from etcd_recorded.json. The night's test runs etcd itself, on
the cases of BALLAST_RANDOM=FIRST..LAST if that is set. With BALLAST_RECORD_CASES=TEXT, it instead
records the published cases whose names contain the text.
"""
import os
import pathlib

import pytest

from differential import Record, chosen_cases, for_each, misses, published, row
from etcd_cases import KNOWN_MISSES, PUBLISHED, RULES, random_case

pytestmark = [pytest.mark.area, pytest.mark.heavy]

RECORD = Record(pathlib.Path(__file__).with_name("etcd_recorded.json"))
TO_RECORD = os.environ.get("BALLAST_RECORD_CASES")


@for_each(PUBLISHED)
def test_the_model_agrees_with_the_record_and_with_the_published_table(case):
    real, model = RECORD.read()[case.name], case.measure(is_real=False)
    line = row(case, real, model)
    print(f"\n{line}", end="")
    assert real["inputs"] == case.inputs(), "the case has changed; record it anew"
    assert misses(case, real, model) == KNOWN_MISSES.get(case.name, set())
    assert line in published("etcd-downtime")


@pytest.mark.nightly
@pytest.mark.needs("programs", "host")
@pytest.mark.needs_tool("etcd", "--servers")
@for_each([case for case in PUBLISHED if TO_RECORD in case.name] if TO_RECORD
          else chosen_cases(RULES, random_case))
def test_the_model_agrees_with_etcd(case):
    real, model = case.measure(is_real=True), case.measure(is_real=False)
    if TO_RECORD:
        RECORD.update({case.name: real | {"inputs": case.inputs()}}, PUBLISHED)
    assert misses(case, real, model) <= KNOWN_MISSES.get(case.name, set()), row(case, real, model)
