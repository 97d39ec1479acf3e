"""The starters' ballast.py must cover the whole protocol, as schema.json defines it."""
import json
import shutil
import sys

import jsonschema
import pytest

import simulator

FOLDER = simulator.ROOT / "sim/extensions/programs"
SCHEMA = json.loads((FOLDER / "schema.json").read_text())

# This node shows all that its handlers get as its state, and asks for every effect at its boot.
MIRROR = """
from ballast import *

class Mirror(Node):
    def __init__(self, boot):
        super().__init__(boot)
        self.got = boot
        print("a stray line")
        body = [1]
        send({2}, "M", body, ahead=True, values=1)
        body.append(2)
        persist("R", 0, facts=[{"elected": {"term": 1}}], replaces=True, values=1)
        set_timer("t", 0, "1s")
        cancel_timer("t")
        reply(RequestId(1, 2, 3), outcome="redirect", leader=2, reason="no", ahead=True)
        send_request(2, [1, 2, 3], "cas", key=1, value=2, expected=3, work=4)
        observe("elected", term=1, ahead=True)
        fail("no")
        exit_node()

    def keep(self, *arguments):
        self.got = arguments

    on_request = on_message = on_timer = on_reply = keep
    on_write_error = on_connection_error = on_stop = keep

    def state(self):
        return {"got": [self.got, now(), monotonic()]}

serve(Mirror, name="mirror")
"""

# A front end passes requests on to one of two stores, by the key.
SHARDED = """
import ballast

class Store(ballast.Node):
    def __init__(self, boot):
        super().__init__(boot)
        self.values = dict(record.body for record in boot.journal)

    @classmethod
    def check_options(cls, options):
        if "wrong" in options:
            raise ValueError("the option wrong is refused")

    def on_request(self, request):
        if self.me in self.groups["front"]:
            ballast.send_request(self.groups["store"][request.key % 2], request.id,
                                 request.operation, key=request.key, value=request.value)
        elif request.operation == "read":
            ballast.reply(request.id, self.values.get(request.key, 0))
        else:
            self.values[request.key] = request.value
            if self.options.get("durable"):
                ballast.persist("Write", [request.key, request.value])
            ballast.reply(request.id)

ballast.serve(Store, name="store", operations=["read", "write"])
"""


@pytest.fixture(autouse=True)
def library(folder):
    shutil.copy(FOLDER / "starters/ballast.py", folder)


def example_event(form):
    """Returns an event in which each member holds its own name."""
    event = {name: name for name in form["properties"]}
    event["event"] = form["properties"]["event"]["const"]
    for name in event.keys() & {"journal", "records"}:
        event[name] = [{"type": "T", "body": name}]
    if "request" in event:
        event["request"] = ["request", 0, 0]
    return event | {"now": -5, "monotonic": 7}


def conversation():
    events = [example_event(form) for form in SCHEMA["definitions"]["event"]["anyOf"]]
    lines = "".join(json.dumps(event) + "\n" for event in events)
    answers = simulator.call(sys.executable, "-c", MIRROR, input=lines).stdout.splitlines()
    return list(zip(events, map(json.loads, answers), strict=True))


def test_each_member_of_each_event_reaches_the_node():
    (_, hello), *others = conversation()
    assert all(hello[name] for name in SCHEMA["definitions"]["hello"]["properties"]
               if name.startswith("handles_"))
    for event, answer in others:
        got, *clocks = answer["state"]["got"]
        assert clocks == [-5, 7]
        for name in event.keys() - {"event", "now", "monotonic"}:
            assert json.dumps(name) in json.dumps(got), event["event"]


def test_a_node_can_ask_for_each_member_of_each_effect():
    _, answer = conversation()[1]
    jsonschema.validate(answer, SCHEMA)
    asked = {(effect["do"], name) for effect in answer["effects"] for name in effect}
    assert asked == {(form["properties"]["do"]["const"], name)
                     for form in SCHEMA["definitions"]["effect"]["anyOf"]
                     for name in form["properties"]}
    assert answer["effects"][0]["body"] == [1]


class ShardedStore(simulator.Case):
    def scenario(self, **options):
        (self.folder / "store.py").write_text(SHARDED)
        program = f"{sys.executable} store.py"
        return {"duration": "2s", "check": ["linearizable"],
                "nodes": {"front": {"program": program},
                          "store": {"count": 2, "program": program, "config": options}},
                "workload": {"target": "front", "keys": 16, "retry_after": None,
                             "timeout": "50ms", "arrivals": {"poisson": "200/s"}},
                "faults": [{"at": "1s", "crash": [2, 3], "for": "10ms"}]}

    def test_it_survives_a_crash_only_with_its_journal(self):
        self.play(self.scenario(durable=True), 0)
        self.play(self.scenario(durable=False), 1)

    def test_it_can_refuse_its_options(self):
        self.play(self.scenario(wrong=1), 65, "the option wrong is refused")

    def test_a_vote_for_a_stranger_does_not_end_the_simulator(self):
        scenario = self.scenario(durable=True)
        boot = "super().__init__(boot)"
        (self.folder / "store.py").write_text(
            SHARDED.replace(boot, f"{boot}; ballast.observe('vote_granted', term=1, candidate=4)"))
        self.play(scenario, (0, 1))
