"""A stored file keeps its shape until a migration changes it; see sim/stored/README.md.

The newest folder of versions/ has the present shapes. upgrade_test.cc demands a step of migrations
for each folder, and no test accepts a change to an existing one."""
import json

import pytest

import simulator
from shapes import scenario_keys, shape_of
from store import NEWEST, store_models

pytestmark = [pytest.mark.gate, pytest.mark.needs("balancing")]

ADVICE = "add a migration, and store a new version; see sim/stored/README.md"


def shapes_in(models):
    """Joins the shapes of the files of one name and kind, because a single run lacks some keys."""
    shapes = {}
    for file in models.glob("*/**/*"):
        is_scenario = file.name in ("scenario.resolved.json", "shrunk.json", "manifest.json")
        if file.suffix not in (".json", ".jsonl", ".csv") or is_scenario:
            continue
        kind = "run" if file.with_name("metrics.csv").exists() else file.parent.name
        number, keys = shape_of(file)
        shapes.setdefault(f"{kind}/{file.name}", set()).update(keys, {f"format {number}"})
    return shapes


def test_the_files_of_results_have_the_stored_shapes(folder):
    store_models(simulator.BALLAST, folder / "models")
    assert shapes_in(folder / "models") == shapes_in(NEWEST / "models"), ADVICE


def test_no_key_or_word_of_a_scenario_is_gone_or_has_another_default():
    present = scenario_keys(json.loads((simulator.ROOT / "scenarios/schema.json").read_text()))
    assert set((NEWEST / "scenario_keys.txt").read_text().splitlines()) - present == set(), ADVICE
