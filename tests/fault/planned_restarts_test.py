"""Graceful stops and rolling restarts, recomputed from the trace."""
import json
import pathlib
import re
import sys

import pytest

import simulator
from notes import notes_in, require_reason

MS = 1_000_000
RAFT = {"s": {"count": 3, "algorithm": "raft"}}
ENDPOINT = {"s": {"algorithm": "endpoint", "config": {"service": "100ms", "concurrency": 50}}}
TRANSPORTS = pytest.mark.parametrize("transport", ["datagram", "tcp"])
pytestmark = [pytest.mark.area, pytest.mark.needs("raft", "multi_paxos", "balancing")]

# The node needs 200 ms to stop.
PROGRAM = """\
import json, sys
for line in sys.stdin:
    print(json.dumps({
        "hello": {"protocol": 1, "name": "slow", "timers": ["done"], "handles_stop": True},
        "stop": {"effects": [{"do": "timer", "timer": "done", "after": 200000000}]},
        "timer": {"effects": [{"do": "persist", "type": "Last"}, {"do": "exit"}]},
    }.get(json.loads(line)["event"], {})), flush=True)
"""


def write(nodes, faults, **more):
    scenario = {"duration": "8s", "nodes": nodes, "faults": faults,
                "workload": {"arrivals": {"periodic": "100/s"}}, **more}
    pathlib.Path("s.json").write_text(json.dumps({k: v for k, v in scenario.items() if v}))


class Run:
    def __init__(self, nodes, *faults, code=0, **more):
        write(nodes, faults, **more)
        self.summary = json.loads(simulator.ballast(
            "run", "s.json", "--out", "out", "--json", "--allow-programs", code=code).stdout)
        lines = pathlib.Path("out/trace.jsonl").read_text().splitlines()[1:]
        self.trace = [json.loads(line) for line in lines]

    def records(self, name):
        """Returns the records of this kind, fact or command, without those of the first boot."""
        return [r for r in self.trace if name in r.values() and r["time"] and r["what"] != "lifted"]

    def times(self, name):
        return [record["time"] for record in self.records(name)]


def stop(nodes, **options):
    return {"at": "2s", "stop": {"nodes": nodes, **options}, "for": "1s"}


def rolling(**options):
    return {"at": "2s", "rolling_restart": {"nodes": "s", "down": "500ms", **options}}


def test_a_node_without_a_handler_ends_at_once():
    run = Run({"s": {"count": 3, "algorithm": "multi_paxos"}}, stop(1))
    assert (run.times("crashed"), run.times("booted")) == ([2000 * MS], [3000 * MS])


@TRANSPORTS
def test_a_leader_hands_over_in_three_message_delays(transport):
    run = Run(RAFT, stop("leader"), network={"latency": "1ms", "transport": transport},
              disk={"flush": "0s"}, workload={"arrivals": {"periodic": "10/s"}, "stop": "1500ms"})
    assert run.times("elected")[-1] == 2003 * MS
    assert run.times("exit") == [2004 * MS]


@TRANSPORTS
def test_an_endpoint_finishes_the_jobs_that_a_kill_loses(transport):
    def failed(grace, seed):
        run = Run(ENDPOINT, stop(1, grace=grace), seed=seed,
                  network={"latency": {"uniform": ["1ms", "5ms"]}, "transport": transport},
                  workload={"arrivals": {"periodic": "100/s"}, "stop": "1980ms",
                            "timeout": "500ms"})
        return run.summary["metrics"]["failed"]
    for seed in range(1, 6):
        assert failed("0s", seed) > failed("50ms", seed) > failed("1s", seed) == 0


@pytest.mark.needs("programs")
@pytest.mark.parametrize("faults, ending, at", [
    ([stop(1)], "exit", 2210),
    ([stop(1, grace="50ms")], "sigkill", 2050),
    ([{**stop(1), "for": "70ms"}], "sigkill", 2070),
    ([{"at": "1s", "pause": 1, "for": "1500ms"}, stop(1)], "exit", 2710),
    ([{"at": "1s", "pause": 1}, stop(1, grace="50ms")], "sigkill", 2050)])
def test_a_program_ends_after_its_last_write_or_is_killed(faults, ending, at):
    pathlib.Path("node.py").write_text(PROGRAM)
    run = Run({"s": {"program": f"{sys.executable} node.py"}}, *faults, code=2, workload=None,
              disk={"flush": "10ms"})
    assert run.times(ending) == run.times("crashed") == [at * MS]


@pytest.mark.parametrize("order, elections", [("leader_last", [1]), ("leader_first", [2, 3])])
def test_a_rolling_restart_keeps_its_order_and_its_times(order, elections):
    run = Run(RAFT, {**rolling(order=order, wait="700ms"), "id": "roll"},
              {"after": {"fault": "roll", "point": "end"}, "pause": 1, "for": "1ms"})
    assert len({record["node"] for record in run.records("crashed")}) == 3
    assert run.times("booted") == [at + 500 * MS for at in run.times("crashed")]
    assert run.times("sigterm")[1:] + run.times("paused") == [
        at + 700 * MS for at in run.times("booted")]
    assert sum(at > 2000 * MS for at in run.times("elected")) in elections


def test_the_next_stop_follows_the_last_missed_entry():
    run = Run(RAFT, rolling(order="leader_last", wait_until="caught_up"))
    for boot, next_stop in zip(run.records("booted"), run.times("sigterm")[1:]):
        needed = max(r["fields"]["index"] for r in run.records("committed")
                     if r["time"] <= boot["time"])
        assert boot["time"] < next_stop == min(
            r["time"] for r in run.records("appended")
            if r["node"] == boot["node"] and r["fields"]["index"] >= needed)


@TRANSPORTS
@pytest.mark.parametrize("options", [{}, {"wait_until": "caught_up"},
                                     {"grace": "0s", "wait": "1s"}])
def test_the_recorded_stops_give_the_same_run(transport, options):
    more = {"network": {"transport": transport}, "disk": {"flush": "2ms"}}
    run = Run(RAFT, rolling(**options), {"at": "2400ms", "crash": 2, "for": "1s"}, **more)
    recorded = [each["fault"] for each in run.summary["faults"]]
    assert sum("stop" in fault for fault in recorded) == 3
    assert Run(RAFT, *recorded, **more).summary["fingerprint"] == run.summary["fingerprint"]


@pytest.mark.needs("programs", "host")
@pytest.mark.parametrize("ending, code, notes", [("os._exit(0)", 0, 0), ("os._exit(2)", 0, 1),
                                                 ("os.abort()", 1, 0)])
def test_a_server_that_fails_while_it_stops_is_reported(ending, code, notes):
    source = ["import http.server as http, os, signal",
              f"signal.signal(signal.SIGTERM, lambda *_: {ending})",
              "http.HTTPServer(('', 80), http.SimpleHTTPRequestHandler).serve_forever()"]
    server = {"server": "/usr/bin/python3 main.py", "files": {"main.py": source},
              "client": {"port": 80, "operations": {"work": {"send": "GET /main.py"}}}}
    run = Run({"s": server}, stop(1), code=code, workload={"arrivals": {"periodic": "2/s"}})
    assert len(notes_in(run.summary, "unclean_stop")) == notes


def test_half_a_restart_does_not_pass_after_a_canary_or_when_cut_short():
    canary = rolling(nodes=1) | {"at": "1s"}
    for faults, more in ([canary], {"duration": "2700ms"}), ([], {"until": "2700ms"}):
        run = Run(RAFT, *faults, rolling(), code=2, **more)
        require_reason(run.summary, "rolling_restart_unfinished", remaining=1)


@pytest.mark.needs("replication")
def test_an_asynchronous_replica_does_not_pass_for_caught_up():
    nodes = {"s": {"count": 3, "algorithm": "replica", "config": {"scheme": "asynchronous"}},
             "monitor": {"algorithm": "replica_monitor"}}
    Run(nodes, {"at": "1s", "isolate": 2}, expect={"catch_up_time": "<1s"}, code=3)
    write(nodes, [rolling(wait_until="caught_up")])
    assert simulator.refusal("run", "s.json", code=65)["code"] == "conflict"


def test_a_node_that_cannot_catch_up_halts_the_restart():
    run = Run(RAFT, {"at": "1s", "isolate": 1}, rolling(wait_until="caught_up"), code=2)
    require_reason(run.summary, "rolling_restart_unfinished", remaining=2)


@pytest.mark.parametrize("options", [{"wait_until": "caught_up"}, {"order": "leader_last"}])
def test_an_endpoint_has_no_log_and_no_leader(options):
    write(ENDPOINT, [rolling(**options)])
    assert simulator.refusal("run", "s.json", code=65)["code"] == "conflict"


@pytest.mark.needs("programs", "host")
@pytest.mark.needs_tool("etcd", "--servers")
@pytest.mark.parametrize("command", ["{}", 'sh -c "{}; echo ended"'])
def test_the_real_etcd_hands_over_within_a_heartbeat(command):
    page = pathlib.Path(__file__).parents[2] / "scenarios/guide/rolling-restart.md"
    scenario = json.loads(re.search(r"```json real.json(.*?)```", page.read_text(), re.S)[1])
    etcd = scenario["nodes"]["etcd"]
    etcd["server"] = command.format(etcd["server"])
    run = Run(scenario.pop("nodes"), *scenario.pop("faults"), **scenario)
    assert len(run.times("exit")) == 3
    assert run.summary["metrics"]["failover_time_ns"] < 100 * MS
