"""Holds every file of tests/cases to its exit code in expected.tsv."""
import pathlib

import pytest

import simulator

pytestmark = pytest.mark.gate

HERE = pathlib.Path(__file__).resolve().parent
ROWS = [line.split("\t") for line in (HERE / "expected.tsv").read_text().splitlines()[1:]]


@pytest.mark.usefixtures("allow_programs")
@pytest.mark.parametrize("name, arguments, code, rule", ROWS, ids=[row[0] for row in ROWS])
def test_case(binary, name, arguments, code, rule):
    if name.endswith(".sh"):
        command = ["bash", HERE / name, binary]
    else:
        verb, *rest = arguments.split()
        command = [binary, verb, HERE / name, *rest]
        if verb != "check":
            command += ["--out", "results"]
    done = simulator.call(*command, code=None)
    assert done.returncode == int(code), f"{rule}\n{done.stdout}{done.stderr}"
