"""Settings that were once ignored, or that took effect in the wrong way."""
import json
import pathlib

import pytest

import simulator
from notes import require_note

RAFT = {"duration": "4s", "nodes": {"db": {"count": 3, "algorithm": "raft"}},
        "workload": {"start": "1s"}}


def ask(verb, scenario, *words, code=0):
    return json.loads(simulator.ballast(verb, "-", *words, "--json", input=json.dumps(scenario),
                                        code=code).stdout)


def run(scenario, *words, code=(0, 2)):
    return ask("run", scenario, "--out", "out", *words, code=code)


def lines_of(name):
    return [json.loads(line) for line in pathlib.Path("out", name).read_text().splitlines()]


def errors_of(scenario, *words):
    return ask("validate", scenario, *words, code=65)["files"][0]["errors"]


def codes_of(told):
    return [each["code"] for each in told["notes"]]


def crashes():
    return [(each["node"], each["time"] / 1e9) for each in lines_of("trace.jsonl")
            if each["what"] == "crashed"]


def requests_sent():
    return [each for each in lines_of("trace.jsonl")
            if each["what"] == "sent" and each["node"] == "c1"]


@pytest.mark.parametrize("fault", [
    {"at": "1s", "delay": "1s", "crash": 1}, {"every": "1s", "delay": "1s", "crash": 1},
    *({"every": {"exponential": "1s"}, "per_node": True, shape: {"nodes": "db"}}
      for shape in ("split", "chain", "ring", "star", "two_leaf"))])
def test_a_key_that_cannot_act_is_refused(fault):
    assert [each["code"] for each in errors_of(RAFT | {"faults": [fault]})] == ["conflict"]


@pytest.mark.parametrize("end", [{}, {"for": "2s"}, {"for": "1h"}])
def test_a_fault_follows_once_a_crash_that_a_restart_ends(end):
    run(RAFT | {"faults": [{"id": "a", "at": "1s", "crash": 1} | end, {"at": "2s", "restart": 1},
                           {"after": "a", "delay": "500ms", "crash": 2, "for": "1ms"}]})
    assert crashes() == [("n1", 1), ("n2", 2.5)]


def test_a_time_beside_after_postpones_nothing_and_says_so():
    # The episodes of sweeps rely on this.
    told = run(RAFT | {"faults": [{"id": "a", "at": "1s", "pause": 1, "for": "1s"},
                                  {"after": "a", "at": "3s", "crash": 2}]})
    require_note(told, "time_beside_after")
    assert crashes() == [("n2", 2)]


@pytest.mark.parametrize("records", [0, 1])
def test_only_a_rollback_that_loses_records_waives_liveness(records):
    fault = {"at": "2s", "rollback": {"nodes": 1, "records": records}}
    assert ("outside_fault_model" in codes_of(run(RAFT | {"faults": [fault]}))) == (records > 0)


@pytest.mark.parametrize("change", [{"delete": 7}, {"write": {"key": 7, "value": 0}}])
def test_final_reads_cover_a_key_that_was_only_cleared(change):
    run(RAFT | {"workload": {"script": [{"at": "1s"} | change],
                             "final_reads": {"at": "2s", "interval": "100ms"}}},
        "--set", "nodes.db.config.machine=kv")
    assert [each["key"] for each in lines_of("history.jsonl")
            if (each["type"], each["f"]) == ("ok", "read")] == [7] * 3


@pytest.mark.parametrize("fan_out", [1, 3, 6])
def test_spread_reads_go_to_every_server_in_turn(fan_out):
    run(RAFT | {"workload": {"spread_reads": True, "fan_out": fan_out,
                             "script": [{"at": f"{at}s", "read": 0} for at in (1, 2, 3)]}})
    first_attempts = [each for each in requests_sent() if each["time"] % 10**9 == 0]
    assert sorted(each["peer"] for each in first_attempts) == ["n1", "n2", "n3"]


@pytest.mark.needs("balancing")
def test_a_retry_that_the_budget_denies_can_come_later():
    # The first jobs use up the budget. Each of the later ones earns a retry, long before its own.
    script = [{"at": "0s", "work": {}}] * 200 + [{"at": "1900ms", "work": {}}] * 5
    run({"duration": "2500ms",
         "nodes": {"web": {"algorithm": "endpoint", "config": {"service": "1m"}}},
         "workload": {"script": script, "attempts": 2, "retry_after": "1s", "retry_budget": 1}})
    assert sum(each["time"] == 2 * 10**9 for each in requests_sent()) == 5


def test_a_shard_from_the_environment_refuses_to_plot():
    pathlib.Path("s.json").write_text(json.dumps(RAFT))
    simulator.ballast("sweep", "s.json", "--plot", env={"BALLAST_SHARD": "1/2"}, code=64)


@pytest.mark.needs("observability")
@pytest.mark.parametrize("place", ["s.json", "out"])
def test_diagnose_takes_changes(place):
    pathlib.Path("s.json").write_text(json.dumps(RAFT))
    run(RAFT)
    outage = 'faults=[{"at": "2s", "crash": "all", "for": "1s"}]'
    calm, broken = (json.loads(simulator.ballast("diagnose", place, "--observed", "--json", *words,
                                                 code=(0, 2)).stdout)
                    for words in ([], ["--set", outage]))
    assert calm["verdict"] != broken["verdict"]


@pytest.mark.gate
def test_a_wrong_value_in_the_workload_is_the_only_error():
    files = [file for file in sorted(simulator.ROOT.glob("scenarios/*/*.json"))
             if '"workload"' in file.read_text()]
    told = simulator.ballast("validate", *files, "--set", "workload.timeout=soon", "--json",
                             code=65)
    assert [each for each in json.loads(told.stdout)["files"] if len(each["errors"]) != 1] == []


def test_validate_foresees_the_end_of_the_events():
    long = RAFT | {"duration": "1h", "budget": {"events": 300_000}}
    note = require_note(ask("validate", long)["files"][0], "event_budget_too_small")
    ended = run(long, "--trace", "none", code=2)["time"]
    assert note["values"]["at"] == pytest.approx(ended, rel=0.1)
    shorter = ask("validate", long, "--set", f"duration={ended * 8 // 10}ns")
    assert codes_of(shorter["files"][0]) == []


@pytest.mark.parametrize("workload, warns", [
    ({"start": "400s", "arrivals": {"poisson": "50000/s"}}, True),
    ({"arrivals": {"bursts": {"rate": "50000/s", "on": "2s", "off": "1h"}}}, False)])
def test_an_unusual_beginning_does_not_mislead_that_warning(workload, warns):
    told, = ask("validate", RAFT | {"duration": "3h", "workload": workload})["files"]
    assert ("event_budget_too_small" in codes_of(told)) == warns


@pytest.mark.long
@pytest.mark.needs("balancing", "histories")
def test_a_long_history_is_cut_and_never_passes_for_a_whole_one():
    jobs = {"duration": "200s", "workload": {"arrivals": {"periodic": "1000/s"}},
            "nodes": {"web": {"algorithm": "endpoint", "config": {"service": "1us"}}}}
    history = pathlib.Path("out/history.jsonl")
    require_note(run(jobs), "history_cut_short")
    assert history.stat().st_size < 40_001_000
    simulator.ballast("replay", "out")
    pathlib.Path("end.jsonl").write_text(history.read_text().splitlines()[-1] + "\n")
    assert simulator.refusal("check", "end.jsonl", "--model", "register",
                             code=65)["code"] == "too_large"
    whole = run(jobs, "--trace", "full")
    assert history.read_text().count('"invoke"') == whole["operations"]["invoked"]
