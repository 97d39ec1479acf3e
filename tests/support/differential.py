"""The harness that holds a model to a real product, on chosen and on random cases.

A case has a `name` and the names of its `figures`, and says with `agrees(name, real, model)` and
`show(name, value)` how to compare and print one of them. Figures are dictionaries by those names.
"""
import csv
import io
import json
import os
import random

import pytest

from simulator import ROOT


class Chance:
    """Draws the settings of a random case, alike in every version of Python."""

    def __init__(self, seed):
        self.random = random.Random(seed).random

    def one(self, *choices):
        return choices[int(self.random() * len(choices))]

    def maybe(self, *choices):
        """Returns one of the choices in a third of the draws, and otherwise an empty string."""
        return self.one("", "", self.one(*choices))


def chosen_cases(usual, random_case):
    """Returns the usual cases or, with BALLAST_RANDOM=FIRST..LAST, those of these seeds."""
    if seeds := os.environ.get("BALLAST_RANDOM"):
        first, last = map(int, seeds.split(".."))
        return [random_case(seed) for seed in range(first, last + 1)]
    return usual


def for_each(cases):
    """Runs a test once for each case. The option -k of pytest chooses cases by their names."""
    return pytest.mark.parametrize("case", cases, ids=lambda case: case.name)


def seconds(value):
    """Returns a number of seconds as a duration of a scenario file."""
    return f"{round(value * 1e6)}us"


def misses(case, real, model):
    return {name for name in case.figures if not case.agrees(name, real[name], model[name])}


def csv_line(*cells):
    text = io.StringIO()
    csv.writer(text, lineterminator="").writerow(cells)
    return text.getvalue()


def published(name):
    """Returns the lines of the table results/NAME.csv."""
    return (ROOT / f"results/{name}.csv").read_text("utf-8").splitlines()


def row(case, real, model, remark=""):
    """Returns the case's line of a CSV table. The remark follows the model's figures."""
    cells = [", ".join(f"{name} {case.show(name, side[name])}" for name in case.figures)
             for side in (real, model)]
    missed = ", ".join(sorted(misses(case, real, model)))
    return csv_line(case.name, cells[0], cells[1] + remark, missed)


class Record:
    """A file with a product's figures by the name of the case, for tests without the product."""

    def __init__(self, path):
        self.path = path

    def read(self):
        return json.loads(self.path.read_text())

    def update(self, results, cases):
        """Adds the results, and keeps only those of `cases`, one in each line."""
        merged = self.read() | results
        lines = [f"{json.dumps(case.name)}: {json.dumps(merged[case.name])}"
                 for case in cases if case.name in merged]
        self.path.write_text("{\n" + ",\n".join(lines) + "\n}\n")
