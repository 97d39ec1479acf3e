"""Changes that cannot matter leave the verdict, the metrics and the named causes as they are."""
import json
import pathlib
import re

import pytest

import everyday

pytestmark = [pytest.mark.area, pytest.mark.needs(*everyday.PARTS),
              pytest.mark.parametrize("number", everyday.NUMBERS)]

RATES = "throughput", "false_suspicions", "false_failures", "healthy_failures"
UNUSED = {"count": 3, "algorithm": "raft",
          "config": {"election_timeout": ["1s", "2s"], "heartbeat": "400ms"}}
HARMLESS = [{"at": "1ms", "clock_jump": {"nodes": "unused", "by": "1ns"}},
            {"at": "1950ms", "slow_disk": {"nodes": "unused", "flush": "2ms"}},
            {"at": "2550ms", "crash": "unused", "for": "2s"},
            {"at": "3050ms", "pause": "unused"}]


def causes(summary):
    return [(outage["of"], cause["fault"])
            for outage in summary["outages"] for cause in outage["causes"]]


def answer(summary):
    return summary["verdict"], summary["metrics"], causes(summary)


def test_names_do_not_matter(number):
    scenario = everyday.scenario(number)
    renamed = json.loads(json.dumps(scenario).replace('"db', '"zz').replace('"lb"', '"aa"'))
    assert answer(everyday.run(renamed)) == answer(everyday.run(scenario))


def test_a_fault_in_an_unused_group_does_not_matter(number):
    scenario = everyday.scenario(number)
    scenario["nodes"]["unused"] = UNUSED
    decoy = HARMLESS[number % len(HARMLESS)]
    with_decoy = scenario | {"faults": [*scenario["faults"], decoy]}
    assert answer(everyday.run(with_decoy)) == answer(everyday.run(scenario))


def first_late_fault(scenario):
    """Runs the scenario, and returns the first fault that has not fired at its time, or None."""
    times = {everyday.nanoseconds(each["fault"]["at"])
             for each in everyday.run(scenario)["faults"] if each["fired"]}
    return next((each for each in scenario["faults"]
                 if everyday.nanoseconds(each["at"]) not in times), None)


def slowed(text, factor):
    """Multiplies all times of a resolved scenario, and divides its rates."""
    text = re.sub(f'"({everyday.DURATION})"',
                  lambda time: f'"{everyday.nanoseconds(time[1]) * factor}ns"', text)
    return json.loads(re.sub(r'"(\d+)/s"', rf'"\1/{factor}s"', text))


def test_the_unit_of_time_does_not_matter(number):
    scenario = everyday.scenario(number)
    # TCP and the models of products have timers that no scenario can scale.
    scenario["network"].pop("transport", None)
    scenario["nodes"].get("lb", {}).pop("config", None)
    # The random stream of a fault is keyed by its time, so here the network loses at random.
    for fault in scenario["faults"]:
        if "loss" in fault:
            fault["loss"]["rate"] = "100%"
            scenario["network"]["loss"] = "10%"
    # A fault gives up after waiting 5 s for a leader, so only those stay that need not wait.
    while late := first_late_fault(scenario):
        scenario["faults"].remove(late)
    # They could still have to wait in the reruns that seek causes, so they name their nodes.
    scenario["faults"] = [{key: value for key, value in each["fault"].items()
                           if key != "after_event"} for each in everyday.run(scenario)["faults"]]
    everyday.run(scenario)
    # Both runs are slowed down. Otherwise rounding to the nanosecond would swap two events in
    # a few scenarios, and the runs would part ways.
    resolved = pathlib.Path("out/scenario.resolved.json").read_text()
    factor = 10
    usual = everyday.run(slowed(resolved, 10))
    slow = everyday.run(slowed(resolved, 10 * factor))
    # A percentile is the end of a bucket, and a random time is rounded to the nanosecond.
    scaled = {name: None if value is None
              else pytest.approx(value * factor, rel=1 / 100) if name.endswith("_ns")
              else pytest.approx(value / (factor if name in RATES else 1), abs=1e-3)
              for name, value in usual["metrics"].items()}
    assert answer(slow) == (usual["verdict"], scaled, causes(usual))


def test_an_outage_goes_away_without_its_named_cause(number):
    scenario = everyday.scenario(number)
    for outage in everyday.run(scenario)["outages"]:
        for cause in outage["causes"]:
            others = [each for i, each in enumerate(scenario["faults"]) if i != cause["fault"]]
            without = everyday.run(scenario | {"faults": others})
            for each in without["outages"]:
                overlap = min(each["to"], outage["to"]) - max(each["from"], outage["from"])
                left = min(overlap, each["downtime_ns"])
                assert each["of"] != outage["of"] or left < outage["downtime_ns"] / 2
