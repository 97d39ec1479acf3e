"""Runs right and wrong Maelstrom nodes."""
import itertools
import json
import os
import pathlib
import platform
import re
import shlex
import shutil
import subprocess
import sys
import unittest
from unittest import mock

import pytest

import simulator
from notes import require_finding, require_reason
from simulator import COMPILER

pytestmark = [pytest.mark.gate, pytest.mark.usefixtures("allow_programs")]

HERE = pathlib.Path(__file__).resolve().parent

# Each workload, with the violation of nodes that share no state: its property, code and values.
WORKLOADS = {
    "echo": None,
    "unique-ids": ("workload", "duplicate_id", " 1 ", "n1", "n2"),
    "broadcast": ("workload", "lost_element"),
    "g-set": ("workload", "lost_element"),
    "g-counter": ("workload", "wrong_sum", "13.0"),  # the time of the final reads
    "pn-counter": ("workload", "wrong_sum", "13.0"),
    "kafka": ("workload", "inconsistent_offsets"),
    "lin-kv": ("linearizable", "stale_read"),
    "txn-list-append": ("workload", "isolation", "strict-serializable"),
    "txn-rw-register": ("workload", "isolation", "strict-serializable"),
}

KEEP_OWN_MEMBERS = """for key in reply.keys() - {'type', 'code', 'in_reply_to', *result}:
    del reply[key]"""

# Nodes for unique-ids in other languages. Each sleeps a second, and answers [random number, time].
IN_C = r"""#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
int main(void) {
  srand(getpid());
  for (char line[999]; fgets(line, sizeof line, stdin); fflush(stdout)) {
    const int init = strstr(line, "init") != NULL;
    sleep(!init);
    printf("{\"src\":\"n1\",\"dest\":\"c%d\",\"body\":{\"type\":\"%s_ok\",\"in_reply_to\":%d,"
           "\"id\":[%d,%ld]}}\n", !init, init ? "init" : "generate",
           atoi(strstr(line, "msg_id") + 8), rand(), (long)time(NULL));
  }
}"""
IN_JAVASCRIPT = """require("readline").createInterface({input: process.stdin}).on("line", line => {
  const {src, dest, body} = JSON.parse(line);
  setTimeout(() => console.log(JSON.stringify({src: dest, dest: src, body: {type: body.type + "_ok",
    in_reply_to: body.msg_id, id: [Math.random(), Date.now() / 1000]}})), body.node_id ? 0 : 1000);
})"""


def python(*words):
    return shlex.join([sys.executable, "-S", *words])


def node(*words):
    return python(str(HERE / "node.py"), *words)


class Case(simulator.Case):
    def write(self, kind, program, count=1, config=(), group=(), **members):
        server = {"count": count, "program": program, "protocol": "maelstrom",
                  "config": {"workload": kind, **dict(config)}, **dict(group)}
        workload = {"clients": count, "keys": 2, "arrivals": {"poisson": "20/s"}}
        (self.folder / "s.json").write_text(json.dumps({
            "name": "s", "duration": "3s", "nodes": {"server": server}, "workload": workload,
            **members}))

    def play(self, code, *words):
        return simulator.one_line(self.ballast("run", "s.json", "--out", "out", *words, code=code))

    def violates(self, check, code, *values):
        self.play(1)
        self.require_violation(check, *values, code=code)

    def results(self):
        lines = map(json.loads, (self.folder / "out/history.jsonl").read_text().splitlines())
        return [line["value"] for line in lines if line["type"] == "ok"]

    def expect_virtual(self, program):
        self.write("unique-ids", program, workload={"script": [{"at": "1.5s", "read": 0}]})
        for no_host in ("", "1"):
            ids = []
            for seed in "112":
                with mock.patch.dict(os.environ, BALLAST_NO_HOST=no_host):
                    self.play(0, "--seed", seed)
                ids += self.results()
            self.assertEqual(ids[0], ids[1])
            self.assertNotEqual(ids[0][0], ids[2][0])
            self.assertEqual(int(ids[0][1]), 1704067200 + 2)


class Runs(Case):
    def test_right_nodes_hold_despite_duplicates_loss_and_a_crash(self):
        for kind in WORKLOADS:
            with self.subTest(kind):
                self.write(kind, node(kind, "lin-kv"), 2,
                           network={"duplicate": "30%", "loss": "3%"},
                           faults=[{"at": "1s", "crash": 1, "for": "1ms"}])
                self.play(0)

    def test_nodes_that_share_no_state_fail(self):
        for kind, violation in WORKLOADS.items():
            with self.subTest(kind):
                self.write(kind, node(kind, "memory"), 2)
                if violation:
                    self.violates(*violation)
                else:
                    self.play(0)

    def test_latency_delays_services_but_no_client(self):
        workload = {"script": [{"at": "1s", "read": 0}]}
        for store, least, most, messages in ("memory", 0, 1, 0), ("lin-kv", 200, 402, ">=2"):
            self.write("unique-ids", node("unique-ids", store), network={"latency": "100ms"},
                       workload=workload, expect={"p50": f">{least}ms", "p99": f"<{most}ms",
                                                  "server_messages_per_operation": messages})
            self.play(0)

    def test_the_stable_latency_ends_with_the_last_read_that_lacks_an_element(self):
        reads = [{"at": f"{ms}ms", "client": 2, "read": 0} for ms in (500, 900, 1500)]
        self.write("g-set", python(str(HERE / "gossip.py"), "select"), 2,
                   workload={"clients": 2, "script": [{"at": "200ms", "add": 1}, *reads]},
                   expect={"stable_latency_median": ">699ms", "stable_latency_max": "<700ms"})
        self.assertIn("700 ms", self.play(0))
        require_finding(self.summary(), "message_cost")

    def test_time_and_randomness_are_virtual(self):
        self.expect_virtual(node("unique-ids", "memory", """import os, time; time.sleep(1)
reply["id"] = [os.urandom(8).hex() + open("/dev/urandom", "rb").read(8).hex(), time.time()]"""))

    def test_the_scenario_of_new_runs(self):
        self.ballast("new", "scenario", "maelstrom", "s.json", "--workload", "kafka",
                     "--program", node("kafka", "lin-kv", 'x = "\\""'))
        self.assertIn("3 maelstrom-kafka", self.play(0))

    def test_mistakes_in_the_scenario(self):
        self.write("brodcast", "./none", config={"setle": "1s"})
        self.command_error("run s.json", 65, "unknown_name", suggestion="broadcast")
        self.command_error("run s.json", 65, "unknown_key", suggestion="settle")
        self.write("echo", "./none")
        self.command_error("run s.json", 65, "program_failed", "./none")
        self.write("echo", node("echo", "memory"), workload=None)
        self.command_error("run s.json", 65, "missing_key", '"workload"', '"clients"')


@pytest.mark.long
class Sweeps(Case):
    def test_each_spoilt_reply_is_named(self):
        polls = "for log in reply.get('msgs', {}).values(): "
        malformed = "assertion", "malformed_reply"
        for kind, change, *violation in [
                ("echo", "reply['echo'] = 7", "workload", "wrong_echo", " 7", '"text 1"'),
                ("echo", "del reply['echo']", *malformed, '"echo"'),
                ("echo", "reply['type'] = 'ok'", *malformed, "echo_ok"),
                ("echo", "reply['text'] = 1", *malformed, '"text"'),
                ("echo", "reply['msg_id'] = None", *malformed, '"msg_id"'),
                ("echo", "print('got here')", "assertion", "stray_output", "got here"),
                ("echo", "send('n1', {})", "assertion", "unknown_destination", '"n1"', "n0"),
                ("echo", "1 / 0", "assertion", "program_ended", "ZeroDivisionError"),
                ("g-set", "reply['value'] = [-5]", "workload", "unexpected_element", "-5"),
                ("g-set", "reply['value'] = memory.get('all', [])",  # a list is no set
                 "workload", "duplicate_element"),
                ("broadcast", "reply['messages'] = 2 * memory.get('all', [])",
                 "workload", "duplicate_element"),
                ("g-counter", "reply['value'] = sum(set(memory.get('all', [])))",  # nor a set a sum
                 "workload", "wrong_sum"),
                ("g-counter", "if body['msg_id'] < 9: reply['value'] = -1",
                 "workload", "negative_count"),
                ("g-set", "reply['value'] = ['a']", *malformed, ' "value"'),
                ("kafka", polls + "del log[:1]", "workload", "poll_skip"),
                ("kafka", polls + "log += log", "workload", "nonmonotonic_poll"),
                ("kafka", polls + "log.clear()", "workload", "lost_message"),
                ("kafka", polls + "log.append([999, -5])", "workload", "unexpected_message"),
                ("kafka", "reply['offset'] = 999 + body['msg_id']",
                 "workload", "duplicate_message"),
                ("kafka", "reply.update(offset=999 - body['msg_id'], msgs={})",
                 "workload", "nonmonotonic_send"),
                ("kafka", "reply.update(offsets={'0': 999, '1': 999}, msgs={})",
                 "workload", "uncommitted_offset"),
                ("txn-list-append", "reply['txn'].pop()", *malformed, ' "txn"'),
                ("txn-list-append", "if body['msg_id'] < 9: reply.update(type='error', code=30)",
                 "workload", "isolation", "G1a")]:
            with self.subTest(change):
                # A reply has only the members of its type, so a change adds none of another.
                tidy = "" if kind == "echo" else KEEP_OWN_MEMBERS
                self.write(kind, node(kind, "memory", change, tidy))
                self.violates(*violation)

    def test_a_client_skips_a_message_that_answers_none_of_its_requests(self):
        self.write("echo", node("echo", "memory", "send(client, {'type': 'progress'})"))
        self.play(0)

    def test_trees_have_the_given_number_of_children(self):
        for children in 2, 3, 4:
            self.write("broadcast", node("broadcast", "lin-kv"), 6,
                       {"topology": f"tree{children}"}, duration="200ms")
            self.play(0)
            neighbours = json.dumps([f"n{child + 1}" for child in range(children)])
            self.assertIn(f'"n0": {neighbours}', (self.folder / "out/program.log").read_text())

    def test_an_indefinite_error_may_take_effect(self):
        change = "if (n := body['msg_id']) < 9: reply.update(type='error', code=n % 2 * 13 or None)"
        self.write("txn-list-append", node("txn-list-append", "memory", change))
        self.play(0)
        self.ballast("check", "out", "--model", "list-append")

    def test_a_missing_final_read_proves_nothing(self):
        change = "if 'value' in reply: reply.update(type='error', code=11)"
        self.write("g-set", node("g-set", "memory", change))
        self.play(2)
        require_reason(self.summary(), "final_read_unanswered", node="n1")

    def test_each_service_is_as_weak_as_it_says(self):
        for store, isolation, code in [("seq-kv", "strict-serializable", 1),
                                       ("seq-kv", "serializable", 0),
                                       ("lww-kv", "serializable", 1)]:
            self.write("txn-list-append", node("txn-list-append", store), 2,
                       {"isolation": isolation})
            self.play(code)

    def test_ids_and_topology(self):
        self.write("broadcast", node("broadcast", "lin-kv"), 3)
        self.play(0)
        self.assertIn('{"n0": ["n1", "n2"], "n1": ["n0"], "n2": ["n0"]}',
                      (self.folder / "out/program.log").read_text())
        self.ballast("check", "out", "--model", "set-full")
        self.assertNotIn('"n0"', self.play(0, "--set", "nodes.server.config.first_id=1") +
                         (self.folder / "out/program.log").read_text())

    def test_gossip_waits_for_the_topology_of_a_restarted_node(self):
        slow_start = """import json, sys, time
time.sleep(0.2)
say = lambda dest, **body: print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)
for m in map(json.loads, sys.stdin):
    me, body = m["dest"], m["body"]
    if body["type"] == "topology": neighbours = body["topology"][me]
    if body["type"] != "init": first = neighbours[0]
    if body["type"] == "gossip": continue
    if body["type"] == "read": say(first, type="gossip")
    result = {"messages": []} if body["type"] == "read" else {}
    say(m["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"], **result)"""
        self.write("broadcast", python("-c", slow_start), 2,
                   workload={"clients": 2, "arrivals": {"poisson": "100/s"},
                             "operations": {"read": 1}},
                   faults=[{"at": "1s", "crash": 1, "for": "1ms"}])
        self.play(2)
        require_reason(self.summary(), "no_update_succeeded")

    def test_every_way_to_wait_has_a_timeout(self):
        waits = "select", "poll", "epoll", "busy", "sleep"
        for wait, no_host in itertools.product(waits, ("", "1")):
            with self.subTest(wait + no_host), mock.patch.dict(os.environ, BALLAST_NO_HOST=no_host):
                self.write("g-set", python(str(HERE / "gossip.py"), wait), 2, {"settle": "2s"},
                           faults=[{"at": "0s", "partition": [1, 2]}])
                self.play(0)

    def test_long_lines_pass_both_ways(self):
        change = "tasks.append(_ for _ in ()); next(tasks[-1], 0); " + "; ".join(
            f"send(STORE, dict(type='{kind}', key=1, value='x' * 200000, msg_id=len(tasks) - 1))"
            for kind in ("write", "read"))
        self.write("echo", node("echo", "lin-kv", change),
                   workload={"script": [{"at": f"{at}s", "write": 1} for at in range(3)]})
        self.play(0)
        self.assertEqual(len(self.results()), 3)

    def test_c_runs_and_needs_the_host_only_if_it_is_static(self):
        build = [COMPILER, "-x", "c", "-", "-o", self.folder / "node"]
        subprocess.run(build, input=IN_C, text=True, check=True)
        self.expect_virtual("./node")
        if subprocess.run([*build, "-static"], input=IN_C, text=True).returncode != 0:
            self.skipTest("no static C library")
        if platform.machine() == "x86_64":
            self.write("unique-ids", "./node")
            self.play(0)
        self.write("unique-ids", "./node", group={"timeout": "300ms"})
        with mock.patch.dict(os.environ, BALLAST_NO_HOST="1"):
            self.command_error("run s.json", 65, "program_failed", "LD_PRELOAD", "BALLAST_NO_HOST")

    @unittest.skipUnless(shutil.which("node"), "no Node.js")
    def test_javascript_runs(self):
        self.expect_virtual(shlex.join(["node", "-e", IN_JAVASCRIPT]))

    def test_right_nodes_pass_the_default_sweep(self):
        for first, kind in enumerate(WORKLOADS):
            with self.subTest(kind):
                self.write(kind, node(kind, "lin-kv"), 3)
                self.ballast("sweep", "s.json", "--seeds", f"{2 * first + 1}..{2 * first + 2}")

    def test_the_faults_of_maelstrom_never_cut_off_a_service(self):
        self.write("echo", node("echo", "lin-kv"), 3, duration="8s")
        for seed in "123456":
            self.play(0, "--profile", "maelstrom", "--seed", seed)
            self.assertEqual(sum(self.summary()["messages"]["dropped"].values()), 0)

    def test_a_crash_is_shrunk_and_replayed(self):
        self.write("pn-counter", node("pn-counter", "memory"), faults=[
            {"at": "200ms", "pause": 1, "for": "100ms"}, {"at": "1s", "crash": 1, "for": "100ms"}])
        self.play(1)
        self.assertTrue(self.command_json("replay out", 0)["reproduced"])
        self.ballast("shrink", "out", "--out", "small.json")
        small = json.loads(re.sub(r"(?m)^//.*", "", (self.folder / "small.json").read_text()))
        self.assertEqual(["crash" in fault for fault in small["faults"]], [True])
        self.assertEqual(["add" in each for each in small["workload"]["script"]], [True])
        self.command("run small.json --out out", 1)
        self.require_violation("workload", code="wrong_sum")
        self.assertEqual(self.results()[-1], 0)
