"""Ballast stays small to learn, and shows a user only what applies."""
import json
import pathlib
import re

import pytest

import simulator

RAFT = {"nodes": {"db": {"count": 3, "algorithm": "raft"}}, "workload": {},
        "faults": [{"at": "1s", "crash": 1}]}


def test_the_vocabulary_grows_only_on_purpose():
    """Everybody must read past each new word. Before you raise a number, see whether users can say
    the same with what they have, or whether another word can go."""
    assert json.loads(simulator.call(simulator.ROOT / "scripts/vocabulary").stdout) == {
        "commands": 26, "options": 102, "keys": 385, "checks": 105}


def longest_list(text):
    name = r"""["`]?[\w.$/*-]+["`]?"""
    lists = re.findall(rf"{name}(?:(?:,| or| and)\s+{name})*", text)
    return max(len(re.split(r",|\sor\s|\sand\s(?!\d)", each)) for each in lists)


@pytest.mark.parametrize("words", [
    *(f"validate s.json --set {each}" for each in (
        "qqq=1", "workload.qqq=1", "nodes.db.qqq=1", "nodes.db.config.qqq=1", "faults.0.qqq=1",
        "expect.qqq=1", "expect.property=qqq", "algorithm=qqq", 'check=["qqq"]',
        'check=[{"except":"agreemnt"}]', 'faults=[{"at":"1s"}]', "faults.0.crash=qqq",
        'faults.0.when={"what":"stated","of":"qqq"}',
        'nodes.lb={"algorithm":"balancer","config":{"policy":"qqq"}}',
        'nodes.lb={"algorithm":"balancer","config":{"qqq":1}}')),
    "run s.json --metrics qqq", "curve s.json --objective qqq=1", "sweep s.json --vary qqq=1,2",
    "compare s.json --vary count=1,3 --require qqq<1", "describe scenario workload.qqq",
    "describe scenario faults.0.qqq", "list qqq", "bugs run qqq", "new scenario qqq", "qqq"])
def test_no_error_lists_more_than_twenty_names(words):
    pathlib.Path("s.json").write_text(json.dumps(RAFT))
    error = simulator.ballast(*words.split(), code=(64, 65)).stderr
    assert longest_list(error) <= 20, error


@pytest.mark.needs("locks", "balancing")
@pytest.mark.parametrize("kind, common, special", [
    ("algorithms", "balancer", "inference_server"), ("algorithms", "raft", "redlock"),
    ("policies", "maglev", "llm_d"), ("checks", "agreement", "one_valid_holder")])
def test_a_list_has_the_special_areas_only_on_request(kind, common, special):
    def listed(*words):
        text = simulator.ballast("list", kind, *words).stdout
        return {common, special} & set(re.findall(r"^  (\w+)  ", text, re.M))
    assert (listed(), listed("--all")) == ({common}, {common, special})


def test_describe_takes_the_algorithms_from_a_scenario():
    pathlib.Path("s.json").write_text(json.dumps(RAFT))
    told = json.loads(simulator.ballast("describe", "s.json", "--json").stdout)
    assert [each["name"] for each in told["items"]] == ["raft"]


@pytest.mark.needs("balancing", "programs")
def test_each_of_the_sixty_keys_is_valid_where_its_table_puts_it():
    pathlib.Path("s.json").write_text(json.dumps({
        "nodes": {"db": {"count": 5, "algorithm": "raft"}, "web": {"algorithm": "endpoint"},
                  "lb": {"algorithm": "balancer", "members": ["web"]}},
        "workload": {}, "faults": [{"at": "1s", "crash": 1}]}))
    zones = 'network.zones=[{"name": "east", "nodes": 1}, {"name": "west", "nodes": 2}]'
    # Each table has the ways to set one of its keys.
    ways = [[["%s=%s"]], [["nodes.db.%s=%s"], ["nodes.lb.%s=%s"],
                          ["workload=null", 'nodes={"own": {"%s": %s}}']],
            [[f"nodes.{group}.config.%s=%s"] for group in ("db", "lb", "web")],
            [[zones, "network.%s=%s"]],
            [["workload.%s=%s"], ["workload.target=lb", "workload.%s=%s"]],
            [["faults.0.%s=%s"], ['faults=[{"at": "1s", "%s": %s}]']]]

    def is_valid(row, *changes):
        words = [f"--set={each % row if '%s' in each else each}" for each in changes]
        return simulator.ballast("validate", "s.json", *words, code=(0, 65)).returncode == 0

    page = (simulator.ROOT / "scenarios/guide/explanation/scenarios.md").read_text()
    tables = page.split("\n## The sixty keys")[1].split("\n### ")[1:]
    rows = [(row, own) for table, own in zip(tables, ways)
            for row in re.findall(r"^\| `([\w.]+)` \| `(.*?)` \|", table, re.M)]
    assert len(rows) == 60
    assert [row for row, own in rows if not any(is_valid(row, *way) for way in own)] == []
