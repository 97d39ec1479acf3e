"""No answer of a program ends the simulator or sizes a table.

The test learns every fact and the range of every field from the simulator's own errors, so a new
fact needs no change here. BALLAST_SENSELESS_ROUNDS=N repeats the random part with N seeds.
"""
import functools
import json
import os
import pathlib
import random
import re
import resource
import shlex
import shutil
import sys
import unittest

import pytest

import simulator
from simulator import ROOT

pytestmark = [pytest.mark.area, pytest.mark.heavy, pytest.mark.usefixtures("allow_programs")]

HERE = pathlib.Path(__file__).resolve().parent
SCENARIOS = ROOT / "scenarios"
ROUNDS = int(os.environ.get("BALLAST_SENSELESS_ROUNDS", "1"))
MEMORY = 400 << 20
# Some checks and meters listen only beside the groups of their area. The seconds of each run.
AREAS = {"quick/raft_five_nodes": 1, "balancing/hedged": 1, "inference/separate_pools": 2,
         "detection/swim": 3, "locks/chubby": 12, "locks/redlock_pause": 12, "monitoring/crash": 60,
         "placement/sharding": 1, "recovery/node_crash": 60, "replication/failover": 1,
         "replication/quorum_store": 1}
# Further algorithms that serve requests.
SERVERS = {"quick/paxos_duel": 1, "fast_paxos/collision": 1, "multi_paxos/reconfiguration": 1,
           "epaxos/steady": 1, "viewstamped_replication/steady": 1, "raft/membership": 1,
           "raft/queue": 1, "raft/lock": 1, "raft/counter": 1, "curves/store_behind_balancers": 1,
           "two_phase_commit/three_shards": 1, "inference/eight_gpus": 2, "replication/craq": 1}
OPERATIONS = ["read", "write", "cas", "propose", "work", "delete", "add", "enqueue", "dequeue",
              "acquire", "release", "administer"]
PROBED_NODES = 5  # tells a node from other numbers


def extremes(low, high):
    notable = {low, -1, 0, 1, 2, 3, 2**31, 2**32 - 1, 2**63, high - 1, high}
    return tuple(sorted(n for n in notable if low <= n <= high))


U32, U64, I64 = extremes(0, 2**32 - 1), extremes(0, 2**64 - 1), extremes(-2**63, 2**63 - 1)


def judged(*words):
    """Returns the output of a command that must end with a verdict, within MEMORY."""
    return simulator.one_line(simulator.ballast(
        *words, code=(0, 1, 2), timeout=120,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (MEMORY, MEMORY))))


def observe(name, fields):
    return {"do": "observe", "fact": {name: fields}}


def mistakes(effect):
    """Returns what the simulator says about an effect, without its quotation of the effect."""
    pathlib.Path("answer").write_text(json.dumps({"effects": [effect]}) + "\n")
    script = 'read e; echo "$0"; while read e; do cat answer; done'
    program = shlex.join(["sh", "-c", script, '{"protocol":1,"name":"probe"}'])
    pathlib.Path("probe.json").write_text(json.dumps(
        {"name": "probe", "duration": "1ms",
         "nodes": {"p": {"program": program},
                   "s": {"count": PROBED_NODES - 1, "algorithm": "echo"}}}))
    judged("run", "probe.json", "--trace", "none", "--out", "probe", "-q")
    return "".join(each["sentence"].partition('{"do"')[0]
                   for each in simulator.violations_in("probe") if each["code"] == "wrong_effect")


def shape(name, put):
    """The range of a field: "node", a tuple of values, or a list of shapes. `put` fills it."""
    # No field takes 0.5. The clause after it has the names, the two ends, or the length of a list.
    found = re.search(r"0\.5; (.*?);", mistakes(observe(name, put(0.5))))
    if not found:
        return (0,)  # no program can set the field
    if names := re.findall('"(.*?)"', found[1]):
        return tuple(names)
    numbers = [eval(each.replace("^", "**"), {}) for each in re.findall(r"-?\d[\d^-]*", found[1])]
    if len(numbers) == 1:
        places = range(numbers[0])
        return [shape(name, lambda v, i=i: put([v if j == i else 0 for j in places]))
                for i in places]
    if numbers:
        return "node" if numbers[1] == PROBED_NODES else extremes(*numbers)
    return (True, False)


@functools.cache
def facts():
    """The shapes of the fields of each fact, and the facts that each check hears."""
    listed = json.loads(simulator.ballast("list", "facts", "--json").stdout)["facts"]
    shapes, heard = {}, {}
    for name in sorted({fact["name"] for fact in listed} - {"invoked", "returned"}):
        (item,) = json.loads(simulator.ballast("describe", "fact", name, "--json").stdout)["items"]
        fields = re.search(r"Fields: (.*)\nChecks", item["text"], re.DOTALL)[1]
        # A program can set those fields whose wrong value is reported under their path.
        keys = [key for key in re.findall(r"\w+", fields)
                if f"{name}.{key}" in mistakes(observe(name, {key: 0.5}))]
        shapes[name] = {key: shape(name, lambda v, key=key: {key: v}) for key in sorted(keys)}
        # The description ends with the list of the checks.
        for check in judged("describe", "fact", name).rpartition(": ")[2].split(", "):
            heard.setdefault(check, []).append(name)
    assert "decided" in heard["agreement"] and 2**32 - 1 in shapes["elected"]["term"]
    return shapes, list(heard.values())


def variants(of, nodes):
    """A plain value of the shape, and then each extreme of each part beside plain other parts."""
    if isinstance(of, list):
        parts = [variants(part, nodes) for part in of]
        plain = [part[0] for part in parts]
        return [plain] + [plain[:i] + [value] + plain[i + 1:]
                          for i, part in enumerate(parts) for value in part[1:]]
    return sorted(extremes(0, nodes) if of == "node" else of, key=lambda value: value != 1)


def drawn(of, nodes, chance):
    """Small values are likelier, so that the facts of a sequence speak of the same things."""
    if isinstance(of, list):
        return [drawn(part, nodes, chance) for part in of]
    values = variants(of, nodes)
    return chance.choice(values if chance.random() < 0.6 else values[:2])


class World:
    """A shipped scenario without its faults, and with two senseless nodes."""

    def __init__(self, name, seconds):
        shipped = json.loads(re.sub(r"(?m)^\s*//.*", "", (SCENARIOS / f"{name}.json").read_text()))
        program = shlex.join([sys.executable, "-S", str(HERE / "senseless.py"), "plan.json"])
        groups = {**shipped["nodes"], "senseless": {"count": 2, "program": program}}
        scenario = {"name": "s", "duration": f"{seconds}s", "nodes": groups,
                    "budget": {"events": 50_000}}
        self.servers = self.nodes = sum(group.get("count", 1) for group in groups.values())
        if "workload" in shipped:
            scenario["workload"] = {"clients": 2, **shipped["workload"]}
            self.nodes += scenario["workload"]["clients"]
        self.within = seconds * 10**9
        pathlib.Path("s.json").write_text(json.dumps(scenario))

    def play(self, answers, *words):
        plan = {"answers": answers, "within": self.within}
        pathlib.Path("plan.json").write_text(json.dumps(plan))
        shutil.rmtree("out", ignore_errors=True)
        judged(*words, "s.json", "--out", "out")
        text = "".join(path.read_text() for path in pathlib.Path("out").rglob("summary.json"))
        # An exception is a mistake of Ballast, and a refused answer has tested nothing.
        codes = r"exception_in_\w+|meter_failed|wrong_effect|program_ended|message_to_program"
        wrong = re.search(rf'(?s)"({codes})".{{0,300}}', text)
        assert not wrong, wrong[0]

    def sweep(self, answers, round_):
        self.play(answers, "sweep", "--seeds", f"{round_ * 20 + 1}..{round_ * 20 + 20}",
                  "--profile", "none", "--shrink", "0s", "--corpus", "none", "--jobs", "1")


class Senseless(unittest.TestCase):
    def test_each_field_of_each_fact_at_its_extremes(self):
        # A violation ends a run only after all facts of the answer.
        shapes, _ = facts()
        self.assertEqual(shapes["shard_placed"]["epoch"][-1], 2**32 - 1)
        for area, seconds in AREAS.items():
            with self.subTest(area):
                world = World(area, seconds)
                answer = [observe(name, dict(zip(fields, values)))
                          for name, fields in shapes.items()
                          for values in variants(list(fields.values()), world.nodes)]
                world.play([answer], "run", "--trace", "full")
                if area != "balancing/hedged":
                    continue
                for form in ("perfetto", "otlp", "openmetrics"):
                    judged("export", "out", "--to", form, "--out", f"out/exported.{form}")
                judged("diagnose", "out")

    def test_sequences_of_facts(self):
        shapes, families = facts()
        for round_ in range(ROUNDS):
            for area, seconds in AREAS.items():
                with self.subTest(area, round=round_):
                    world = World(area, seconds)
                    chance = random.Random(f"{area} {round_}")

                    def sequence(length):
                        return [observe(name, {key: drawn(of, world.nodes, chance)
                                               for key, of in shapes[name].items()})
                                for name in chance.choices(family, k=length)]

                    answers, long_answer = [], []
                    for family in families:
                        answers += [sequence(1), sequence(4)]
                        long_answer += sequence(80)
                    world.sweep(answers, round_)
                    world.play([long_answer], "run")

    def test_a_session_of_a_client_that_is_no_node(self):
        changes = [("open", 2**32 - 1, 1), ("grant", 7, 1), ("expire", 0, 1), ("release", 7, 1),
                   ("grant", 7, 9), ("revoke", 0, 1)]
        World("quick/raft_five_nodes", 1).play([[
            observe("cell_changed", {"revision": revision, "cell": 1, "kind": kind, "key": key,
                                     "session": session, "value": 0, "lock_delay": 1000})
            for revision, (kind, key, session) in enumerate(changes, 1)]], "run")

    def test_requests_replies_and_timers(self):
        for round_ in range(ROUNDS):
            for area, seconds in {**AREAS, **SERVERS}.items():
                with self.subTest(area, round=round_):
                    world = World(area, seconds)
                    chance = random.Random(f"{area} {round_}")
                    pick = functools.partial(drawn, nodes=world.nodes, chance=chance)
                    # Most built-in servers take no reply, and would end the run before the rest.
                    callers = [0, *range(world.servers - 1, world.nodes + 1)]

                    def named():
                        return [chance.choice(callers), pick(U32), pick(U64)]

                    def request():
                        operation = chance.choice(OPERATIONS)
                        key = chance.randrange(7) if operation == "administer" else pick(U64)
                        return {"do": "request", "to": chance.randint(1, world.servers),
                                "request": named(),
                                "operation": operation, "key": key, "value": pick(I64),
                                "expected": pick(I64), "work": pick(U64)}

                    def answer():
                        return [request() for _ in range(12)] + [
                            {"do": "reply", "request": named(), "value": pick(I64),
                             "outcome": chance.choice(["ok", "failed", "redirect"]),
                             "leader": pick("node")},
                            {"do": "timer", "timer": "other", "after": pick(U32),
                             "max_after": 2**63 - 1}]

                    world.sweep([answer() for _ in range(200)], round_)
