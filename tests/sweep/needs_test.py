"""A sweep tells two bugs with one symptom apart by the faults that they need."""
import json

import pytest

import simulator

pytestmark = [pytest.mark.area, pytest.mark.needs("programs")]

STORE = """
import json, sys
bugs = sys.argv[1:]
for line in sys.stdin:
    event, effects = json.loads(line), []
    if event["event"] == "hello":
        print(json.dumps({"protocol": 1, "name": "store", "max_timeout": "100ms",
                          "operations": ["read", "write"]}), flush=True)
        continue
    if event["event"] == "boot":
        kept = [] if "forgets" in bugs else event["journal"]
        values, old, last = dict(record["body"] for record in kept), {}, event["now"]
    if event["event"] == "request":
        key, is_earlier, last = event["key"], event["now"] < last, event["now"]
        if event["operation"] == "write":
            old[key], values[key] = values.get(key, 0), event["value"]
            effects = [{"do": "persist", "type": "W", "body": [key, event["value"]]}]
        value = (old if is_earlier and "caches" in bugs else values).get(key, 0)
        effects.append({"do": "reply", "request": event["request"],
                        "value": value if event["operation"] == "read" else 0})
    print(json.dumps({"effects": effects}), flush=True)
"""


@pytest.mark.parametrize("bugs, needs", [("forgets", ["crash"]),
                                         ("forgets caches", ["clock", "crash"])])
def test_each_bug_is_one_failure(bugs, needs, folder):
    (folder / "store.py").write_text(STORE)
    (folder / "s.json").write_text(json.dumps({
        "duration": "3s", "nodes": {"db": {"program": f"/usr/bin/python3 -S store.py {bugs}"}},
        "workload": {"retry_after": None, "timeout": "200ms"}}))
    done = simulator.ballast("sweep", "s.json", "--seeds", "1..60", "--allow-programs", "--json",
                             "--out", "out", code=1)
    summary = json.loads(done.stdout)
    assert sorted(each["shrunk"][:5] for each in summary["failures"]) == needs
    assert sum(each["runs"] for each in summary["failures"]) == summary["violated"]
    for each in summary["failures"]:
        simulator.ballast("replay", f"out/{each['directory']}/original", "--allow-programs",
                          code=(0, 1))


COUNTER = """
import json, sys
for line in sys.stdin:
    event, effects = json.loads(line), []
    if event["event"] == "hello":
        print(json.dumps({"protocol": 1, "name": "counter", "max_timeout": "100ms",
                          "operations": ["read", "add"]}), flush=True)
        continue
    if event["event"] == "boot":
        total, seen = sum(record["body"] for record in event["journal"]), {}
    if event["event"] == "request":
        request = json.dumps(event["request"])
        if request not in seen or event["now"] - seen[request][0] > 400_000_000:
            if event["operation"] == "add":
                total += event["value"]
                effects = [{"do": "persist", "type": "Added", "body": event["value"]}]
            seen[request] = event["now"], total
        effects.append({"do": "reply", "request": event["request"], "value": seen[request][1]})
    print(json.dumps({"effects": effects}), flush=True)
"""


def test_a_restart_that_forgets_requests_is_another_bug_than_their_expiry(folder):
    (folder / "counter.py").write_text(COUNTER)
    (folder / "s.json").write_text(json.dumps({
        "duration": "3s", "nodes": {"db": {"program": "/usr/bin/python3 -S counter.py"}},
        "workload": {"clients": 2, "arrivals": {"poisson": "10/s"}, "keys": 1},
        "check": [{"linearizable": {"model": "counter"}}]}))
    done = simulator.ballast("sweep", "s.json", "--seeds", "1..60", "--allow-programs", "--json",
                             "--out", "out", code=1)
    failures = json.loads(done.stdout)["failures"]
    assert {"crash" in each["shrunk"] for each in failures} == {True, False}
