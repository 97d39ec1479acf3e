"""Graceful stops and rolling restarts, recomputed from the trace."""
import json
import pathlib
import re
import sys

import pytest

import simulator
from notes import notes_in, require_note, require_reason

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

# The node needs 300 ms to start. Its argument, if any, runs 200 ms after SIGTERM.
MAELSTROM_NODE = """\
import json, os, signal, sys, time
def send(source, to, **body):
    print(json.dumps({"src": source, "dest": to, "body": body}), flush=True)
def on_sigterm(*_):
    time.sleep(0.2)
    send(me, me, type="bye")
    eval(sys.argv[1])
if sys.argv[1:]:
    signal.signal(signal.SIGTERM, on_sigterm)
time.sleep(0.3)
for message in map(json.loads, sys.stdin):
    me, body = message["dest"], message["body"]
    if "msg_id" in body:
        send(me, message["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"],
             echo=body.get("echo"))
"""
SHORT = {"duration": "4s", "workload": {"arrivals": {"periodic": "5/s"}}}


def maelstrom(ending="", count=1):
    pathlib.Path("node.py").write_text(MAELSTROM_NODE)
    return {"s": {"program": f"{sys.executable} -S node.py {ending and repr(ending)}",
                  "count": count, "protocol": "maelstrom", "config": {"workload": "echo"}}}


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
    end, = run.records("crashed")
    assert ("exited" in end, "killed" in end) == (ending == "exit", ending == "sigkill")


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


@pytest.mark.needs("programs", "host")
@pytest.mark.parametrize("ending, how, at, notes", [
    ("", "exit", 2000, 0), ("os._exit(0)", "exit", 2200, 0), ("os._exit(2)", "exit", 2200, 1),
    ("None", "sigkill", 2500, 0)])
def test_a_maelstrom_node_gets_sigterm(ending, how, at, notes):
    run = Run(maelstrom(ending), stop(1, grace="500ms"), **SHORT)
    assert run.times(how) == [pytest.approx(at * MS, abs=10 * MS)]
    assert bool(run.records("bye")) == bool(ending)
    assert len(notes_in(run.summary, "unclean_stop")) == notes


@pytest.mark.needs("programs", "host")
def test_a_maelstrom_node_must_not_abort_while_it_stops():
    run = Run(maelstrom("os.abort()"), stop(1), code=1, **SHORT)
    assert run.summary["violations"][0]["code"] == "program_ended"


@pytest.mark.needs("programs")
def test_without_the_host_a_maelstrom_node_ends_at_once(monkeypatch):
    monkeypatch.setenv("BALLAST_NO_HOST", "1")
    run = Run(maelstrom("os.abort()"), stop(1), **SHORT)
    assert run.times("exit") == [2000 * MS]
    require_note(run.summary, "runs_without_host")


@pytest.mark.needs("programs")
def test_a_maelstrom_node_is_ready_after_init_and_shows_no_log():
    run = Run(maelstrom(count=2), rolling(), **SHORT)
    assert run.times("sigterm")[1] >= run.times("booted")[0] + 300 * MS
    for nodes in "s", "trigger":
        write(maelstrom(), [{"when": "crashed",
                             "rolling_restart": {"nodes": nodes, "wait_until": "caught_up"}}])
        error = simulator.refusal("run", "s.json", "--allow-programs", code=65)
        assert (error["code"], error["suggestion"]) == ("conflict", "ready")


def test_no_node_is_behind_an_empty_log():
    run = Run({"s": {"count": 3, "algorithm": "multi_paxos"}}, rolling(wait_until="caught_up"),
              workload={"start": "3200ms"})
    assert run.times("sigterm") == [2000 * MS, 2500 * MS, 3000 * MS]


@pytest.mark.needs("programs")
@pytest.mark.parametrize("state, awaited", [({"starting": True}, "ready"),
                                            ({"peer": {"starting": True}}, "log")])
def test_a_restart_says_what_a_program_has_not_shown(state, awaited):
    boot = {"state": state, "effects": [{"do": "exit"}]}
    pathlib.Path("node.py").write_text(PROGRAM.replace('"stop":', f'"boot": {boot}, "stop":'))
    run = Run({"s": {"program": f"{sys.executable} node.py"}}, rolling(wait_until="caught_up"),
              code=2, workload=None)
    require_reason(run.summary, "rolling_restart_unfinished", awaited=awaited)
    require_note(run.summary, "exit_without_stop")


@pytest.mark.parametrize("end, code", [("duration", 3), ("until", 2)])
def test_half_a_stop_meets_no_bound(end, code):
    """Only after the duration does a copy of the run go on, and see the failover."""
    more = {"expect": {"failover_time": "<10ms"}, "network": {"latency": "1ms"}}
    Run(RAFT, stop("leader"), code=3, **more)
    run = Run(RAFT, stop("leader"), code=code, **more, **{end: "2000100us"})
    require_reason(run.summary, "stop_unfinished")


@pytest.mark.parametrize("every, notes", [("1s", 1), ("3s", 0)])
def test_a_restart_that_overtakes_itself_gets_a_note(every, notes):
    run = Run(RAFT, {"every": every, "rolling_restart": {"nodes": "s", "down": "500ms"}})
    assert len(notes_in(run.summary, "rolling_restarts_overlap")) == notes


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
    run = Run(nodes, {"at": "1s", "isolate": 2}, rolling(wait_until="caught_up"), code=2)
    require_reason(run.summary, "rolling_restart_unfinished", remaining=1)


def test_a_node_that_cannot_catch_up_halts_the_restart():
    run = Run(RAFT, {"at": "1s", "isolate": 1}, rolling(wait_until="caught_up"), code=2)
    require_reason(run.summary, "rolling_restart_unfinished", remaining=2, awaited="caught_up")


@pytest.mark.parametrize("options", [{"wait_until": "caught_up"}, {"order": "leader_last"}])
def test_an_endpoint_has_no_log_and_no_leader(options):
    write(ENDPOINT, [rolling(**options)])
    assert simulator.refusal("run", "s.json", code=65)["code"] == "conflict"


@pytest.mark.needs("programs", "host")
@pytest.mark.needs_tool("etcd", "--servers")
@pytest.mark.parametrize("command", ["{}", 'sh -c "{}; echo ended"'])
def test_the_real_etcd_hands_over_within_a_heartbeat(command):
    page = pathlib.Path(__file__).parents[2] / "scenarios/guide/how-to/operating-a-cluster.md"
    scenario = json.loads(re.search(r"```json real.json(.*?)```", page.read_text(), re.S)[1])
    etcd = scenario["nodes"]["etcd"]
    etcd["server"] = command.format(etcd["server"])
    run = Run(scenario.pop("nodes"), *scenario.pop("faults"), **scenario)
    assert len(run.times("exit")) == 3
    assert run.summary["metrics"]["failover_time_ns"] < 100 * MS


@pytest.mark.needs("programs")
def test_a_server_that_ends_by_itself_was_not_killed():
    server = {"server": f"{sys.executable} -S main.py", "restart": "1s",
              "files": {"main.py": ["import socket, time", "s = socket.create_server(('', 80))",
                                    "time.sleep(3)"]}}
    run = Run({"s": server}, {"at": "5s", "crash": {"nodes": 1, "refuse": True}},
              code=2, workload=None)
    assert [("exited" in end, "killed" in end) for end in run.records("crashed")] == [
        (True, False), (False, True)]


@pytest.mark.needs("programs")
@pytest.mark.parametrize("status", [0, 1])
def test_a_program_that_quits_at_a_stop_is_told_of_the_effect_exit(status):
    quits = f"if json.loads(line)['event'] == 'stop': sys.exit({status})"
    pathlib.Path("node.py").write_text(PROGRAM.replace("print(", f"{quits}\n    print("))
    run = Run({"s": {"program": f"{sys.executable} node.py"}}, stop(1), code=1, workload=None)
    assert bool(notes_in(run.summary, "quit_after_stop")) == (status == 0)
