"""With --json, a command that fails prints its errors with their codes."""
import json
import re

import pytest

from commands import SMALL
from simulator import ROOT, ballast, refusal


@pytest.fixture(autouse=True)
def inputs(folder):
    (folder / "small.json").write_text(json.dumps(SMALL))
    (folder / "typo.json").write_text(json.dumps({"untl": 1, **SMALL}, indent=2))
    (folder / "cut.json").write_text("{")


@pytest.mark.parametrize("command", ["run", "sweep --seeds 1..2", "curve", "shrink"])
def test_an_error_in_a_file_has_its_place_and_a_suggestion(command):
    error = refusal(*command.split(), "typo.json", code=65)
    assert "untl" in error.pop("message")
    assert error["suggestion"] in error.pop("valid_keys")
    assert error == {"code": "unknown_key", "source": "typo.json", "line": 2, "column": 3,
                     "suggestion": "until"}


@pytest.mark.parametrize("line, exit_code, code", [
    ("run", 64, "missing_argument"),
    ("run small.json --sed 3", 64, "unknown_option"),
    ("run cut.json", 65, "syntax"),
    ("run nowhere.json", 66, "cannot_read"),
    ("run small.json --out cut.json", 73, "cannot_create"),
    ("replay cut.json", 65, "syntax"),
    ("replay nowhere", 66, "cannot_read")])
def test_json_adds_a_document_and_leaves_the_text_alone(line, exit_code, code):
    plain = ballast(*line.split(), code=exit_code)
    with_json = ballast(*line.split(), "--json", code=exit_code)
    assert [error["code"] for error in json.loads(with_json.stdout)["errors"]] == [code]
    assert (plain.stdout, plain.stderr) == ("", with_json.stderr)


def test_the_errors_of_several_files_form_one_document():
    files = ["nowhere.json", "cut.json", "typo.json"]
    swept = json.loads(ballast("sweep", *files, "--seeds", "1..2", "--json", code=66).stdout)
    assert [(error["source"], error["code"]) for error in swept["errors"]] == list(
        zip(files, ["cannot_read", "syntax", "unknown_key"]))
    validated = json.loads(ballast("validate", *files, "--json", code=66).stdout)
    assert [error for file in validated["files"] for error in file["errors"]] == swept["errors"]


def test_any_bytes_in_an_argument_give_valid_json():
    error = refusal("run", "small.json", "--seed", '"\n\x1b\udcff', errors="surrogateescape")
    assert '"\n\x1b\ufffd' in error["message"]


def test_the_guide_lists_every_code():
    header = (ROOT / "sim/base/error_code.h").read_text()
    codes = re.findall(r"(?m)^  (\w+),", header)
    assert codes and codes == re.findall(r'"(\w+)"', header)
    guide = (ROOT / "scenarios/guide/reference/results.md").read_text()
    section = guide.split("\n## Errors as JSON\n")[1].split("\n## ")[0]
    assert re.findall(r"(?m)^\| `(\w+)` \|", section) == codes
