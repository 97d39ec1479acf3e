"""`replay --until` with algorithms in C++. The trace of the recorded run is the oracle."""
import json
import pathlib
import random
import shlex

import pytest

import simulator
from simulator import ROOT

pytestmark = [pytest.mark.needs("raft")]

BUG = ROOT / "scenarios/bugs/raft_vote_not_persisted.json"
FAULTY = {"duration": "2s", "nodes": {"server": {"count": 3, "algorithm": "raft"}},
          "disk": {"flush": "3ms"}, "workload": {"clients": 2, "arrivals": {"poisson": "20/s"}},
          "faults": [{"at": "700ms", "crash": "leader", "for": "300ms"},
                     {"at": "1200ms", "pause": 2, "for": "100ms"},
                     {"at": "1400ms", "partition": [1, [2, 3]], "for": "200ms"}]}


def record(scenario, *options, code=0):
    """Runs a scenario into out/, and returns the records of its full trace."""
    pathlib.Path("s.json").write_text(json.dumps(scenario))
    simulator.ballast("run", "s.json", "--out", "out", "--trace", "full", *options, code=code)
    return [json.loads(line) for line in pathlib.Path("out/trace.jsonl").open()][1:]


def stop(when, *options, code=0):
    return json.loads(simulator.ballast("replay", "out", "--until", when, "--json", *options,
                                        code=code).stdout)


def state_before(trace, event, node):
    """Returns the state after the node's last step before an event, or None if it is down."""
    ends = [each for each in trace if each["event"] < event and each["node"] == node
            and each["what"] in ("booted", "handled", "crashed")]
    return ends[-1].get("state") if ends and ends[-1]["what"] != "crashed" else None


@pytest.mark.parametrize("transport", ["datagram", "tcp"])
def test_a_stop_shows_the_states_that_the_trace_has_before_its_event(transport):
    trace = record({**FAULTY, "network": {"transport": transport}})
    events = {each["event"]: each for each in reversed(trace) if each["event"] > 0}
    rare = [each["event"] for each in trace if each["what"] in ("crashed", "booted", "resumed")]
    for event in {*rare, *random.Random(1).sample(sorted(events), 20)}:
        told = stop(event)
        assert (told["event"], told["time"]) == (event, events[event]["time"])
        for node in told["nodes"]:
            assert (node["state"] or None) == state_before(trace, event, node["node"]), event


def test_a_time_includes_its_own_events():
    trace = record(FAULTY)
    crash = next(each for each in trace if each["what"] == "crashed")
    for when, status in (f"{crash['time']}ns", "down"), (f"{crash['time'] - 1}ns", "up"):
        assert stop(when, "--node", crash["node"])["nodes"][0]["status"] == status
    assert stop("1h")["event"] is None


def test_a_time_shows_the_faults_that_hold_then_although_they_are_no_events():
    record({"duration": "2s", "nodes": {"server": {"count": 1, "algorithm": "echo"}},
            "faults": [{"at": "500ms", "slow_disk": 1, "for": "1s"}]}, code=None)
    for when, count in ("100ms", 0), ("1200ms", 1), ("1700ms", 0):
        assert len(stop(when)["nodes"][0]["conditions"]) == count


def test_a_wrong_answer_stops_at_the_step_that_has_sent_it(folder):
    simulator.ballast("run", ROOT / "scenarios/bugs/raft_read_without_quorum.json", "--out", "out")
    violation = json.loads((folder / "out/summary.json").read_text())["violations"][0]
    trace = [json.loads(line) for line in (folder / "out/trace.jsonl").open()][1:]
    arrival = [each for each in trace if each["what"] == "received"
               and (each["node"], each["time"]) == (violation["node"], violation["time"])][-1]
    sending = next(each for each in trace
                   if each["what"] == "sent" and each["message"] == arrival["message"])
    told = stop("violation")
    assert (told["node"], told["event"]) == (sending["node"], sending["cause"])


def test_a_node_lists_its_timers_its_connections_and_what_it_has_not_synced():
    trace = record({**FAULTY, "faults": [], "network": {"transport": "tcp"}})
    written = next(each for each in trace if each["what"] == "persisted" and each["time"] > 1e9)
    name = written["node"]
    later = [each for each in trace if each["event"] > written["event"] and each["node"] == name]
    [node] = stop(written["event"] + 1, "--node", name)["nodes"]
    assert len(node["unsynced"]) >= len(written["records"])
    peers = {each["peer"] for each in node["connections"] if each["state"] == "open"}
    assert peers >= {"n1", "n2", "n3"} - {name}
    fired = next(each for each in later if each["what"] == "fired")
    [node] = stop(fired["event"] - 1, "--node", name)["nodes"]
    assert fired["time"] in [timer["due"] for timer in node["timers"]]
    flushed = next(each for each in later if each["what"] == "flushed")
    assert stop(flushed["event"] + 1, "--node", name)["nodes"][0]["unsynced"] == []


def test_the_printed_command_stops_before_the_step_that_has_led_to_the_violation(folder):
    printed = simulator.ballast("run", BUG, "--out", "out", "--trace", "full").stdout
    files = {path: path.read_bytes() for path in folder.glob("out/*")}
    [command] = [line.split(None, 1)[1] for line in printed.splitlines() if "--until" in line]
    told = json.loads(simulator.call(*shlex.split(command), "--json").stdout)
    # The vote waits for the disk, so the violation comes in a later event than its step.
    vote = [each for each in map(json.loads, (folder / "out/trace.jsonl").open())
            if each.get("name") == "vote_granted"][-1]
    assert told["event"] == vote["cause"] < vote["event"]
    assert files == {path: path.read_bytes() for path in folder.glob("out/*")}


def test_a_run_that_differs_from_its_record_says_so(folder):
    record({**FAULTY, "duration": "20s", "faults": []})
    resolved = folder / "out/scenario.resolved.json"
    resolved.write_text(json.dumps({**json.loads(resolved.read_text()), "seed": 2}))
    assert [each["code"] for each in stop("19s", code=4)["warnings"]] == ["diverged"]


@pytest.mark.parametrize("options, code", [
    ("--until violation", "no_data"), ("--until soon", "wrong_value"),
    ("--until=-1s", "wrong_value"), ("--until 1s --node n9", "wrong_value"),
    ("--until 1s --stacks", "unsupported"),
    ("--until 1s --files copied", "unsupported"), ("--until 1s --fixed", "conflict"),
    ("--stacks --gdb", "conflict")])
def test_what_cannot_be_shown_is_refused(folder, options, code):
    record(FAULTY)
    assert simulator.refusal("replay", "out", *options.split())["code"] == code
    assert not (folder / "copied").exists()
