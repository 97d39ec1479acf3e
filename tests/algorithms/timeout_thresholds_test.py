"""The note short_timeout begins at the latency at which a run without faults shows the timeout."""

import json
import pathlib

import pytest

import simulator
from notes import notes_in

pytestmark = [pytest.mark.area, pytest.mark.needs(
    "raft", "epaxos", "paxos", "balancing", "detection", "locks", "monitoring", "placement",
    "recovery", "replication")]


def group(algorithm, count=1, **config):
    return {"algorithm": algorithm, "count": count, "config": config}


def shows(*words, times=1):
    """Returns a test of whether so many lines of a trace have all these words."""
    return lambda trace: sum(all(word in line for word in words) for line in trace) >= times


def has_retries(trace):
    """The first requests look for the leader, which the note leaves out."""
    late = [each for each in map(json.loads, trace) if each["time"] > 6e9 and each["node"] == "c1"]
    return (sum(each["what"] == "sent" for each in late) >
            sum(each.get("name") == "invoked" for each in late) + 1)


def case(setting, milliseconds, symptom, nodes, duration="10s", **more):
    return pytest.param(setting, milliseconds, symptom,
                        {"duration": duration, "nodes": nodes, **more},
                        id=f"{nodes['a']['algorithm']}-{setting}")


def retries(hops, **nodes):
    return case("workload.retry_after", 250 / hops, has_retries, nodes, workload={
        "clients": 1, "start": "3s", "keys": 1000,
        "arrivals": {"closed": {"think": "10ms"}}})


def cluster(workers=3, **controller):
    return {"a": group("controller", **controller), "worker": group("worker", workers),
            "store": group("cluster_store", services=[{"tasks": 1}])}


OWN = "nodes.a.config."
SUSPICION = shows('"believes"', '"failed"')
RAFT = group("raft", 3, heartbeat="500ms", election_timeout=["1s", "2s"])
ENDPOINTS = group("endpoint", 8, service="10us")
WATCH = group("replica_monitor")
PATIENT = {"timeout": "10s"}
DOWN = [{"alert": "Down", "expr": "up == 0"}]
ALWAYS = [{"alert": "Always", "expr": "vector(1)"}]
CASES = [
    case(OWN + "detector.timeout", 2000, SUSPICION, {"a": group("heartbeat", 8)}),
    case(OWN + "detector.margin", 2000, SUSPICION,
         {"a": group("heartbeat", 8, detector={"method": "nfd_e"})}),
    case(OWN + "detector.threshold", 1306, SUSPICION,
         {"a": group("heartbeat", 8, detector={"method": "phi_akka"})}),
    case("failure_detector.heartbeat.detector.timeout", 2000, SUSPICION, {"a": ENDPOINTS},
         failure_detector={"heartbeat": {}}),
    case("failure_detector.swim.probe_timeout", 250, shows("ping_req"), {"a": ENDPOINTS},
         failure_detector={"swim": {}}),
    case(OWN + "detector.timeout", 100, SUSPICION,
         {"a": group("replica", 8), "b": group("replica_monitor", 5)}, "500ms"),
    case(OWN + "semi_sync_timeout", 1000, shows("semi_sync_switched"), {
        "a": group("replica", 2, scheme="semi_synchronous", semi_sync_timeout="2s",
                   detector=PATIENT), "b": WATCH}),
    case(OWN + "detector.timeout", 300, SUSPICION,
         {"a": group("shard_directory"), "b": group("shard_server", 3)}, "2s"),
    case(OWN + "scrape_timeout", 5000, shows("alert_changed"),
         {"a": group("monitor", rules=DOWN), "b": ENDPOINTS}, "2m"),
    case(OWN + "interval", 250, shows("alert_changed"),
         {"a": group("monitor", rules=DOWN, interval="1s"), "b": ENDPOINTS}),
    case(OWN + "peer_timeout", 5000, shows('"paged"', times=2),
         {"a": group("monitor", 2, rules=ALWAYS), "b": ENDPOINTS, "p": group("pager")}, "2m"),
    # Here the symptom is that the controller overlooks a crash.
    case(OWN + "monitor_period", 2500, lambda trace: not shows("mark_unknown")(trace), cluster(),
         "3m", faults=[{"at": "30s", "crash": 2}]),
    *(case(OWN + "lease", milliseconds, shows("session_changed", "jeopardy"), {
        "a": group("lock_service", style=style, master_timeout="40s"),
        "store": RAFT | {"count": 1},
        "app": group("lock_client", cell="a")}, "2m")
      for style, milliseconds in (("chubby", 470), ("zookeeper", 1813))),
    case("workload.timeout", 2500, shows('"returned"', '"info"'), {"a": ENDPOINTS}, workload={}),
    retries(4, a=RAFT),
    retries(4, a=group("epaxos", 3)),
    retries(6, a=group("quorum_store", 3, timeout="2s")),
    retries(6, a=group("balancer", mode="proxy") | {"members": ["b"]}, b=group("epaxos", 3)),
    retries(5, a=group("shard_server", 3), b=group("shard_directory")),
    *(retries(hops, a=group("replica", 4, scheme=scheme, detector=PATIENT), b=WATCH)
      for scheme, hops in (("asynchronous", 2), ("synchronous", 4), ("chain", 6))),
]


@pytest.mark.parametrize("factor", [0.95, 1.1])
@pytest.mark.parametrize("setting, milliseconds, symptom, scenario", CASES)
def test_the_note_and_the_symptom_begin_together(setting, milliseconds, symptom, scenario, factor):
    def has_symptom(seed):
        pathlib.Path("s.json").write_text(json.dumps(scenario | {
            "seed": seed, "disk": {"flush": "10us"},
            "network": {"latency": f"{round(milliseconds * factor * 1000)}us"}}))
        summary = json.loads(simulator.ballast("run", "s.json", "--trace", "messages", "--out",
                                               "out", "--json", code=(0, 2)).stdout)
        noted = [note["setting"] for note in notes_in(summary, "short_timeout")]
        assert (setting in noted) == (factor > 1)
        return symptom(pathlib.Path("out/trace.jsonl").read_text().splitlines()[1:])
    # The phases of heartbeats are random, so a symptom may need several seeds.
    assert any(map(has_symptom, range(1, 16 if factor > 1 else 3))) == (factor > 1)


def test_a_detector_sends_no_values():
    pathlib.Path("s.json").write_text(json.dumps({
        "duration": "1s", "nodes": {"a": group("endpoint", 3)}, "failure_detector": {"swim": {}},
        "nic": {"bandwidth": "1MB/s"}, "workload": {"value_size": 1_000_000}}))
    summary = json.loads(simulator.ballast("run", "s.json", "--json", code=(0, 2)).stdout)
    assert not notes_in(summary, "short_timeout")
