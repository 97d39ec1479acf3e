"""Checks that scenarios/schema.json is up to date, and that each shipped scenario matches it."""
import copy
import json
import re

import jsonschema

from simulator import ROOT, ballast

SCHEMA = ROOT / "scenarios/schema.json"


def without_comments(text):
    """Removes the comments from JSON text, but not from its strings."""
    return re.sub(r'("(?:\\.|[^"\\])*")|//[^\n]*|/\*.*?\*/', lambda m: m[1] or "", text, flags=re.S)


def read(path):
    return json.loads(without_comments(path.read_text(encoding="utf-8")))


def spoilt(scenario):
    """Scenarios that the schema must refuse: one that allows everything would prove nothing."""
    for change in ({"nodez": {}}, {"duration": ["a list"]}, {"seed": "a word"}, {"nodes": 5}):
        yield {**copy.deepcopy(scenario), **change}


def test_the_schema_is_up_to_date():
    is_current = ballast("schema").stdout == SCHEMA.read_text(encoding="utf-8")
    assert is_current, "run scripts/update schema"


def test_the_schema_accepts_each_scenario_and_refuses_its_spoilt_copies():
    schema = json.loads(ballast("schema").stdout)
    jsonschema.Draft7Validator.check_schema(schema)
    validator = jsonschema.Draft7Validator(schema)
    paths = [path for path in sorted(ROOT.glob("scenarios/**/*.json")) if path != SCHEMA]
    assert paths
    for path in paths:
        scenario = read(path)
        errors = [f"{error.json_path}: {error.message[:200]}"
                  for error in validator.iter_errors(scenario)]
        assert not errors, path
        assert not any(map(validator.is_valid, spoilt(scenario))), path
