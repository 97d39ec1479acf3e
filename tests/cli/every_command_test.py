"""Runs each command once, from its arguments to its result. The folders of the commands have the
thorough tests, most of which are too slow for the README's test command."""
import json
import shutil

import pytest

from commands import BUG, HISTORY, SMALL
from simulator import ballast

POOL = {"duration": "1s", "workload": {"arrivals": {"periodic": "150/s"}},
        "nodes": {"balancer": {"algorithm": "balancer", "members": ["pool"]},
                  "pool": {"count": 3, "algorithm": "endpoint", "config": {"service": "10ms"}}}}
HAPROXY = "backend web\n mode http\n balance uri\n server a 10.0.0.1:80\n server b 10.0.0.2:80\n"
SWEEP = "sweep small.json --seeds 1..4 --profile none"

# For each command: lines that must all succeed, and members that the JSON of the last must have.
EXAMPLES = {
    "new": (["new scenario raft", "run raft.json --trace none"], {"verdict": "held"}),
    "validate": (["validate small.json"], {}),
    "describe": (["describe raft"], {}),
    "run": (["run small.json"], {"verdict": "held"}),
    "replay": (["run bug.json --out out", "replay out"], {"reproduced": True}),
    "check": (["check history.jsonl --model register"], {"verdict": "linearizable"}),
    "diagnose": (["diagnose small.json --critical-path"], {"outcome": "ok"}),
    "sweep": ([SWEEP], {"held": 4}),
    "shrink": (["shrink bug.json --out out", "run out/shrunk.json"], {"verdict": "violated"}),
    "curve": (["curve pool.json --load 50,100 --seeds 1 --requests 200 --no-plot"], {}),
    "compare": (["compare pool.json --vary service=5ms,10ms"], {"winner": "5ms"}),
    "plot": (["run small.json --out out", "plot out cdf"], {}),
    "show": (["show bug.json"], {"verdict": "violated"}),
    "diff": (["diff small.json small.json"], {"same": True}),
    "export": (["export small.json --to zipkin --out spans.json"], {"file": "spans.json"}),
    "merge": ([f"{SWEEP} --shard 1/2 --out a", f"{SWEEP} --shard 2/2 --out b", "merge a b"],
              {"held": 4}),
    "frontier": (["frontier pool.json --vary nodes.pool.count=1:4 --require p50<50ms --seeds 1..2"],
                 {"holds_at": "2", "breaks_at": "1"}),
    "fit": (["fit pool.json measured.csv --free nodes.pool.config.service"], {}),
    "bugs": (["bugs run raft.vote_not_persisted --trials 1"], {"killed": 1}),
    "import": (["import haproxy.cfg", "run scenario.json --trace none"], {"verdict": "held"}),
    "route": (["route haproxy.cfg /home"], {}),
    "list": (["list algorithms"], {}),
    "schema": (["schema"], {"required": ["nodes"]}),
    "help": (["help run"], {}),
    "man": (["man"], {}),
    "completion": (["completion bash"], {}),
}


@pytest.fixture(autouse=True)
def inputs(folder):
    shutil.copy(BUG, folder / "bug.json")
    for name, text in {"small.json": json.dumps(SMALL), "pool.json": json.dumps(POOL),
                       "history.jsonl": HISTORY, "haproxy.cfg": HAPROXY,
                       "measured.csv": "load,mean\n20,20ms\n40,20ms\n"}.items():
        (folder / name).write_text(text)


def test_each_command_has_an_example():
    commands = json.loads(ballast("help", "--json").stdout)["commands"]
    assert {command["name"] for command in commands} <= EXAMPLES.keys()


@pytest.mark.parametrize("command", EXAMPLES)
def test_the_example_works(command):
    if command == "plot":
        pytest.importorskip("matplotlib", reason="scripts/setup --plot installs matplotlib")
    lines, wanted = EXAMPLES[command]
    for line in lines:
        result = json.loads(ballast(*line.split(), "--json").stdout)
    assert result
    assert {key: result[key] for key in wanted} == wanted
