"""Each shipped scenario shows what its description says.

A row of claims.tsv quotes a description, and gives conditions such as "elections=2 p99<50ms". They
hold for the scenario's own seed and settings. In its `expect` they would fail for any reader who
changes one of these.
"""
import csv
import operator
import re

import pytest

import simulator
from simulator import ROOT, shipped

pytestmark = pytest.mark.long

RELATIONS = {"<": operator.lt, "<=": operator.le, "=": operator.eq, ">=": operator.ge,
             ">": operator.gt}
with open(ROOT / "tests/scenarios/claims.tsv", encoding="utf-8") as file:
    CLAIMS = list(csv.reader(file, delimiter="\t"))[1:]


def figures(tree, path=""):
    """Yields (".nodes.elections", 2) and so on."""
    for key, value in tree.items():
        if isinstance(value, dict):
            yield from figures(value, f"{path}.{key}")
        else:
            yield f"{path}.{key}".removesuffix("_ns"), value


def missed(summary, conditions):
    """A name is that of a metric, or else the end of exactly one path."""
    known = dict(figures(summary))
    for condition in conditions.split():
        name, sign, bound, unit = re.fullmatch(r"([\w.]+)([<=>]+)([\d.]+)(ms)?", condition).groups()
        name = f"metrics.{name}" if f".metrics.{name}" in known else name
        value, = (value for path, value in known.items() if path.endswith(f".{name}"))
        if not RELATIONS[sign](value, float(bound) * (1e6 if unit else 1)):
            yield f"{condition}, but it is {value}"


class Claims(simulator.Case):
    def test_each_run_meets_its_description(self):
        for name, words, conditions, *options in CLAIMS:
            with self.subTest(name):
                self.assertIn(words, shipped(name)["description"])
                self.command(f"run '{ROOT}/scenarios/{name}.json' --trace none --out out "
                             + " ".join(options), 0)
                self.assertEqual(list(missed(self.summary(), conditions)), [])

    def test_no_scenario_expects_only_a_pass(self):
        """The scenarios of papers are held to their figures by scripts/reports/paper, and those
        of real libraries by their own tests."""
        names = {f"{path.parent.name}/{path.stem}" for path in ROOT.glob("scenarios/*/*.json")
                 if path.parent.name not in ("paper", "external")}
        bare = {name for name in names if shipped(name)["expect"] == {"verdict": "held"}}
        self.assertEqual(bare - {name for name, *_ in CLAIMS}, set())
