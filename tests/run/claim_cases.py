"""Draws systems that break one claim by construction, each with a twin that does not.

A builder gets a random generator and `is_broken`. It draws the same numbers for both twins, writes
its files into the working directory, and returns a System.
"""
import dataclasses
import json
import pathlib
import shlex
import sys

from simulator import shipped

PYTHON = shlex.join([sys.executable, "-S"])
# A node that answers each request. LINES run for each event `e`, and may set `outcome` to None.
NODE = """
import json, sys
for e in map(json.loads, sys.stdin):
    if e["event"] == "hello":
        print(json.dumps(dict(protocol=1, name="node", max_timeout="50ms", reuse=True,
                              operations=OPERATIONS)), flush=True)
        continue
    effects, outcome = [], "failed" if e.get("operation") == "administer" else "ok"
    if e["event"] == "boot":
        seed, has_restarted = e["seed"], e["now"] > 0
    LINES
    if e["event"] == "request" and outcome:
        effects.append(dict(do="reply", request=e["request"], outcome=outcome))
    print(json.dumps(dict(effects=effects)), flush=True)
"""


@dataclasses.dataclass
class System:
    scenario: dict
    # A cut after so many milliseconds must not make the broken twin pass.
    earliest_cut: int = 1
    # The flaw shows with each seed, and so also in a single run.
    shows_in_each_run: bool = True
    # Random faults would break the twin too, so a sweep needs one fault of the scenario's own.
    bears_random_faults: bool = True


def node(lines, operations, count=1):
    text = NODE.replace("OPERATIONS", repr(operations)).replace("LINES", lines)
    pathlib.Path("node.py").write_text(text, encoding="utf-8")
    return {"count": count, "program": f"{PYTHON} node.py"}


def shell(*lines, **keys):
    return {"server": "sh app.sh", "ready": True, "max_timeout": "100ms", **keys,
            "files": {"app.sh": [*lines, "exec sleep 9999"]}}


def template(commands, **keys):
    files = {f"t/{name}": ["#!/bin/sh", *lines] for name, lines in commands.items()}
    tester = {"server": "sleep 9999", "ready": True, "max_timeout": "100ms", "files": files}
    return {"duration": "2s", "nodes": {"tester": tester},
            "workload": {"template": "t", "arrivals": {"periodic": "2/s"}}, **keys}


def asserts(message, condition, details="{}", end="\\n"):
    """Returns a line of a shell script that writes an assertion as an SDK would."""
    line = (f'{{"antithesis_assert": {{"assert_type": "always", "message": "{message}", '
            f'"condition": {json.dumps(condition)}, "details": {details}}}}}')
    return f"printf '%s{end}' {shlex.quote(line)} >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"


def restart_at(milliseconds):
    return [{"at": f"{milliseconds}ms", "crash": 1, "for": "20ms"}]


# --- Models --------------------------------------------------------------------------------------


def slow_model(random, is_broken):
    limit = random.randint(5, 40)
    service = f"{limit * 2 if is_broken else 1}ms"
    metric = random.choice(["p50", "p99", "max"])
    return System({"duration": "3s", "expect": {metric: f"<{limit}ms"},
                   "nodes": {"app": {"algorithm": "endpoint", "config": {"service": service}}},
                   "workload": {"arrivals": {"periodic": "5/s"}}})


def lost_region(random, is_broken):
    """The only client dies with the majority, or lives on beside it."""
    zones = [{"name": "main", "nodes": ["n1", "n2", "n3", "c1"]}, {"name": "far", "nodes": [4, 5]}]
    return System({"duration": "6s", "nodes": {"db": {"count": 5, "algorithm": "raft"}},
                   "network": {"zones": zones},
                   "workload": {"start": "2s", "latency_limit": "2s"},
                   "faults": [{"at": f"{random.randint(2100, 3000)}ms",
                               random.choice(["crash", "stop"]): "main" if is_broken else "far"}],
                   "expect": {"availability": ">=90%"}})


def mutant(random, is_broken):
    scenario = shipped("bugs/" + random.choice(
        ["raft_vote_not_persisted", "raft_read_without_quorum", "paxos_largest_value"]))
    del scenario["expect"], scenario["$schema"]
    if not is_broken:
        for group in scenario["nodes"].values():
            group.get("config", {}).pop("bug", None)
    return System(scenario, earliest_cut=2000)


def unheard_command(random, is_broken):
    """An operator's command goes to a node that is down, or to the leader."""
    command = {"nodes": 5 if is_broken else "db/leader", "command": "remove", "node": 5}
    return System({"duration": "4s", "nodes": {"db": {"count": 5, "algorithm": "raft"}},
                   "workload": {},
                   "faults": [{"at": "0s", "crash": 5},
                              {"at": f"{random.randint(2000, 3000)}ms", "administer": command}]})


# --- Programs ------------------------------------------------------------------------------------


def stalling_program(random, is_broken):
    """It falls silent for good. One that takes commands leaves its quorum to be guessed."""
    silent_from = random.randint(1, 300) * 10**6
    operations = random.choice([["ping"], ["ping", "administer"]])
    heal = random.choice(["core", "all"])
    flaw = f"if {is_broken} and e['now'] > {silent_from}: outcome = None"
    return System({"duration": "1s", "nodes": {"db": node(flaw, operations, random.choice([1, 3]))},
                   "workload": {"arrivals": {"poisson": "40/s"}, "timeout": "200ms"},
                   "check": [{"liveness": {"heal": heal}}]})


def dead_after_restart(random, is_broken):
    flaw = f"if {is_broken} and has_restarted: outcome = None"
    heal = random.choice(["core", "all", "scheduled"])
    return System({"duration": "4s", "nodes": {"db": node(flaw, ["ping", "administer"])},
                   "workload": {"arrivals": {"poisson": "20/s"}, "timeout": "200ms"},
                   "faults": restart_at(random.randint(200, 900)),
                   "check": [{"liveness": {"heal": heal}}]})


def failing_operation(random, is_broken):
    """One kind of operation fails throughout each run but for a few."""
    flaw = (f"if {is_broken} and seed % 100 != {random.randrange(100)} "
            "and e.get('operation') == 'pong': outcome = 'failed'")
    return System({"duration": "1s", "nodes": {"db": node(flaw, ["ping", "pong"])},
                   "workload": {"arrivals": {"poisson": "40/s"}}}, shows_in_each_run=False)


def lost_job(random, is_broken):
    lost = random.randint(1, 4)
    flaw = ("if e['event'] == 'request': effects = [dict(do='observe', fact={name: dict(job=job)}) "
            "for job in [e['request'][-1]] for name in ['accepted', 'ran'] "
            f"if not ({is_broken} and name == 'ran' and job == {lost})]")
    return System({"duration": "1s", "nodes": {"db": node(flaw, ["ping"])},
                   "workload": {"arrivals": {"periodic": "20/s"}},
                   "check": [{"eventually": {"after": "accepted", "event": "ran", "key": "job"}}]},
                  earliest_cut=300, bears_random_faults=False)


# --- Servers -------------------------------------------------------------------------------------


def faulty_server(random, is_broken):
    flaw = random.choice([
        "echo balance is -3", "echo fatal: log is corrupt; exit 1", "kill -SEGV $$",
        asserts("sum", False), asserts("sum", False, '{"x": inf}'), asserts("sum", False, end=""),
        "echo '{\"antithesis_assert\": {' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"])
    server = shell(asserts("up", True), "sleep 0.2", flaw if is_broken else "echo fine",
                   never_logs={"overdraft": "balance is -"})
    return System({"duration": "2s", "nodes": {"app": server}}, earliest_cut=400,
                  bears_random_faults=False)


def double_bill(random, is_broken):
    bill = "echo billed 1" if is_broken else "[ -e done ] || { touch done; sync; echo billed 1; }"
    faults = [{"at": "100ms", "pause": 1, "for": "1ms"}, *restart_at(random.randint(300, 900))]
    return System({"duration": "2s", "faults": faults,
                   "nodes": {"app": shell(bill, facts={"billed": r"billed (?P<job>\d+)"})},
                   "check": [{"at_most_once": {"event": "billed", "key": "job"}}]},
                  earliest_cut=1000)


# --- Templates -----------------------------------------------------------------------------------


def failure_behind_known_test(random, is_broken):
    test, line = random.choice([
        ("FAILED t.py::test_a", "FAILED t.py::test_{} - assert 0"),
        ("--- FAIL: Testa", "--- FAIL: Test{} (0.00s)"),
        ("test t::a ... FAILED", "test t::{} ... FAILED")])
    flaw = random.choice(["kill -SEGV $$", f"echo '{line.format('b')}'", "echo the sums differ",
                          "echo 'panic: nil map'", "echo 'Bail out!'", "exit 3",
                          "echo '# sums differ'", "echo '2 failed, 1 error in 0.1s'",
                          "echo 'signal: segmentation fault'; echo FAIL", "kill -34 $$"])
    before, after = random.choice([("", flaw), ("", flaw), ("echo 'ERROR the sums differ'", "")])
    driver = ["mkdir first && exit 0", before if is_broken else "", f"echo '{line.format('a')}'",
              after if is_broken else "", "exit 1"]
    return System(template({"serial_driver_a": driver},
                           known_failures=[f"exit of serial_driver_a: {test}"]),
                  earliest_cut=1200, bears_random_faults=False)


def patient_final_check(random, is_broken):
    name = random.choice(["finally_check", "eventually_check"])
    check = [f"sleep {random.choice([0, 5, 200, 500])}", f"exit {int(is_broken)}"]
    return System(template({"parallel_driver_a": ["true"], name: check}),
                  bears_random_faults=False)


BUILDERS = [slow_model, lost_region, mutant, unheard_command, stalling_program, dead_after_restart,
            failing_operation, lost_job, faulty_server, double_bill, failure_behind_known_test,
            patient_final_check]
