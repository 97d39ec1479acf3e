"""Programs as algorithms: scenarios/guide/reference/protocol.md."""
import json
import os
import pathlib
import re
import select
import shlex
import shutil
import signal
import subprocess
import sys

import pytest

import simulator
import wrong_answers as wrong
from notes import require_reason
from simulator import BALLAST, require_violation

pytestmark = [pytest.mark.gate, pytest.mark.usefixtures("allow_programs")]

HERE = pathlib.Path(__file__).resolve().parent
SERVICE = shlex.quote(sys.executable) + " -S service.py"
HELLO = {"protocol": 1, "name": "canned", "timers": ["tick"]}
CRASHES = [{"at": f"{at}ms", "crash": 1, "for": "50ms"} for at in (400, 600, 800)]
# Campaigns for ever, answers nobody, and counts its events in a file.
STUBBORN = """
import json, sys
count = open("count", "ab", buffering=0)
for line in sys.stdin:
    count.write(b".")
    event = json.loads(line)["event"]
    answer = {"protocol": 1, "name": "stubborn", "timers": ["tick"], "operations": ["write"],
              "max_timeout": "100ms"} if event == "hello" else {}
    if event in ("boot", "timer"):
        term = 1 if event == "boot" else term + 1
        answer["effects"] = [{"do": "timer", "timer": "tick", "after": "50ms",
                              "max_after": "100ms"}] + [
            {"do": "observe", "fact": {fact: {"term": term}}}
            for fact in ("term_started", "campaigned")]
    print(json.dumps(answer), flush=True)
"""


class Case(simulator.Case):
    """Runs in a new folder, whose subfolder `mine` holds the scenario and the program."""

    def setUp(self):
        self.top = self.folder / "with a space"
        self.top.mkdir()
        os.chdir(self.top)
        self.mine = self.top / "mine"
        self.mine.mkdir()
        shutil.copy(HERE / "service.py", self.mine)

    def scenario(self, group, **more):
        (self.mine / "s.json").write_text(json.dumps(
            {"name": "s", "duration": "1s", "nodes": {"server": group}, **more}))

    def service(self, config=None, operations=("read", "write"), **more):
        self.scenario({"program": SERVICE, "config": config or {}}, **more, workload={
            "clients": 2, "arrivals": {"poisson": "40/s"},
            "operations": dict.fromkeys(operations, 1)})

    def canned(self, answer=b"{}", hello=None, on_boot="cat answer", count=1, **more):
        """A shell script that gives one answer to every boot."""
        line = answer if isinstance(answer, bytes) else json.dumps(answer).encode()
        (self.mine / "answer").write_bytes(line + b"\n")
        (self.mine / "canned.sh").write_text(
            f"read e; printf '%s\\n' {shlex.quote(json.dumps({**HELLO, **(hello or {})}))}\n"
            f"while read e; do case $e in *boot*) {on_boot};; *) echo {{}};; esac; done\n")
        self.scenario({"program": "sh canned.sh", "count": count}, **more)

    def play(self, code, *parts, options=""):
        return self.command("run mine/s.json --out out " + options, code, *parts)

    def result(self, name):
        return (self.top / "out" / name).read_text()

    def events(self, kind):
        lines = [line.split(" ", 2) for line in self.result("program.log").splitlines()[1:]]
        events = [json.loads(text) for _, mark, text in lines if mark == ">"]
        return [event for event in events if event["event"] == kind]


class Protocol(Case):
    def test_a_store_survives_crashes_and_its_trace_has_names_and_fields(self):
        self.service(faults=CRASHES)
        self.play(0, "HELD", options="--trace full")
        self.assertGreater(len(self.events("boot")[-1]["journal"]), 10)
        trace = self.result("trace.jsonl")
        digest = int(self.events("request")[0]["digest"][1:], 16)
        for part in ('"Tick"', '"fields":{"odd":0}', '{"Command":{"request":[', '{"count":1}',
                     f'"value":{digest}'):
            self.assertIn(part, trace)
        self.assertTrue(self.command_json("replay ../out", 0, cwd=self.mine)["reproduced"])

    def test_a_lock_service_is_judged(self):
        self.service(operations=("acquire", "release"))
        self.play(0, "HELD")
        self.play(1, "linearizable", options="--set nodes.server.config.flaw=generous")

    def test_a_balancer_calls_built_in_endpoints(self):
        self.service(operations=["work"], nodes={
            "front": {"program": SERVICE, "members": ["back"]},
            "back": {"count": 2, "algorithm": "endpoint"}})
        self.play(0, "HELD")
        self.assertEqual(self.events("boot")[0]["groups"], {"front": [1], "back": [2, 3]})
        self.assertEqual({reply["from"] for reply in self.events("reply")}, {2, 3})

    def test_only_the_wall_clock_jumps_and_freezes(self):
        self.service(faults=[
            {"at": "150ms", "clock_jump": {"nodes": 1, "by": "-1s"}},
            {"at": "250ms", "clock_freeze": {"nodes": 1, "catch_up": False}, "for": "100ms"},
            {"at": "450ms", "crash": 1, "for": "50ms"},
            {"at": "550ms", "clock_drift": {"nodes": 1, "ppm": 250_000}}])
        self.play(0)
        ticks = [(e["now"] // 10**6, e["monotonic"] // 10**6) for e in self.events("timer")]
        self.assertEqual(ticks[:5],
                         [(100, 100), (-800, 200), (-750, 300), (-700, 400), (-488, 112)])

    def test_messages_wait_for_the_disk_unless_they_are_ahead(self):
        self.canned({"effects": [
            {"do": "persist", "type": "Old"},
            {"do": "persist", "type": "New", "body": [1.50, None, "\n"], "replaces": True},
            {**wrong.SEND, "type": "Durable", "ahead": None},
            {**wrong.SEND, "type": "Ahead", "ahead": True},
            {**wrong.TIMER, "after": 1}, wrong.TIMER]}, disk={"flush": "7ms"}, faults=CRASHES[:1])
        self.play((0, 2))
        self.assertEqual([(e["type"], e["now"]) for e in self.events("message")[:2]],
                         [("Ahead", 0), ("Durable", 7_000_000)])
        self.assertEqual(self.events("boot")[1]["journal"],
                         [{"type": "New", "body": [1.5, None, "\n"]}])
        self.assertEqual(self.events("timer"), [])

    def test_corruption_changes_a_field(self):
        body = {"text": "17", "deep": [{"n": 1000}]}
        self.canned({"effects": [{"do": "persist", "type": "R", "body": body},
                                 {**wrong.SEND, "to": 2, "body": body}]}, count=2, faults=[
            {"at": "100ms", "bit_rot": {"nodes": 1, "on_recovery": "undetected", "bounded": False}},
            {"at": "100ms", "corrupt": {"rate": 1, "detected": False}}, CRASHES[0]])
        self.play((0, 2))
        for item in (self.events("boot")[-1]["journal"][0], self.events("message")[-1]):
            self.assertEqual(item["body"]["text"], "17")
            self.assertEqual(bin(item["body"]["deep"][0]["n"] ^ 1000).count("1"), 1)

    def test_lines_and_logs_may_exceed_a_pipe(self):
        self.canned({"effects": [{**wrong.SEND, "body": "x" * 70_000}]},
                    on_boot="cat answer answer >&2; cat answer")
        self.play((0, 2))
        self.assertEqual(len(self.events("message")[0]["body"]), 70_000)

    def test_facts_reach_the_checks(self):
        self.canned({"effects": [{"do": "observe", "fact": {"elected": {"term": 3}}}]}, count=2,
                    hello={"name": "raft"}, check=["election_safety"])
        self.play(1, "raft (program)")
        require_violation("out", "election_safety", " 3", "n1", "n2")

    def test_an_effect_and_a_message_of_the_sdk_have_no_order_within_an_answer(self):
        on_boot = """echo '{"ran": {"job": 1}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl; cat answer"""
        for any_order, code in (False, 2), (True, 0):
            check = {"after": "taken", "event": "ran", "key": "job", "any_order": any_order}
            self.canned({"effects": [{"do": "observe", "fact": {"taken": {"job": 1}}}]},
                        on_boot=on_boot, check=[{"eventually": check}])
            self.play(code)


class Mistakes(Case):
    def test_each_mistake_in_an_answer_has_its_own_code(self):
        for answer, code in [({"efects": []}, "unknown_answer_key"),
                             ({"effects": {}}, "effects_not_a_list"),
                             ({"effects": [], "state": 3}, "state_not_an_object")]:
            self.canned(answer)
            self.play(1)
            self.assertEqual(json.loads(self.result("summary.json"))["violations"][0]["code"], code)

    def test_the_last_words_of_each_language(self):
        for sample in (HERE / "last_words.txt").read_text().split("\n=== ")[1:]:
            words, log = sample.split("\n", 1)
            with self.subTest(words):
                self.canned(log.replace("\\t", "\t").encode(), on_boot="cat answer >&2; exit 2")
                self.play(1)
                said = require_violation("out", "assertion", code="program_ended")["sentence"]
                pattern = re.escape(words).replace("…", "[A-Za-z ]+")
                self.assertRegex(" ".join(said.split()), rf"^[^:]* 2: {pattern}$")

    def test_a_program_ends_although_its_child_lives_on(self):
        self.canned(on_boot="sleep 99 & exit 3")
        self.play(1)
        require_violation("out", "assertion", " 3", code="program_ended")

    def test_a_sigkill_accuses_nobody(self):
        self.canned(b"log\nAssertion failed.", on_boot="cat answer >&2; kill -9 $$")
        self.play(2, "Killed", ": Assertion failed.", "memory")

    def test_last_words_may_differ_in_a_replay(self):
        self.canned(on_boot="echo process $$ gives up >&2; exit 1")
        self.play(1)
        self.assertTrue(self.command_json("replay out", 0)["reproduced"])

    def test_an_inherited_signal_action_does_not_hide_the_end(self):
        self.canned(on_boot="exit 3")
        self.command("run mine/s.json --out out", 1,
                     preexec_fn=lambda: signal.signal(signal.SIGCHLD, signal.SIG_IGN))
        require_violation("out", "assertion", " 3", code="program_ended")

    def test_a_process_that_cannot_be_started_is_no_violation(self):
        # The program removes its interpreter at a given boot; shrink has threads by then.
        self.canned(on_boot="echo >>boots; [ $(wc -l <boots) -lt $1 ] || rm shell; exit 1")
        for words, boots in [("sweep mine/s.json --seeds 1..9", 1), ("shrink mine/s.json", 3)]:
            self.scenario({"program": f"./shell canned.sh {boots}"}, faults=CRASHES)
            (self.mine / "boots").write_text("")
            (self.mine / "shell").symlink_to("/bin/sh")
            error = self.command_error(words + " --jobs 2", 65, "program_failed", "./shell")
            self.assertNotIn("line", error)  # The scenario itself was valid.

    def test_a_panic_shrinks_although_its_numbers_change(self):
        self.service(faults=CRASHES, nodes={"server": {
            "program": SERVICE, "variants": [{"nodes": 1, "config": {"flaw": "panics"}}]}})
        self.assertNotIn("tocommit(1)", self.play(1))
        require_violation("out", "assertion", "1: IndexError: tocommit(", code="program_ended",
                          time=450_000_000)
        self.assertIn("n1 ! Traceback", self.result("program.log"))
        self.command("shrink out --jobs 1", 0)
        self.command("run out/shrunk.json --out small", (0, 1), "tocommit(1) is out of range")

    @pytest.mark.long
    def test_a_hang_is_tried_again_and_then_told_with_its_event(self):
        self.scenario({"program": SERVICE, "timeout": "1s", "config": {"flaw": "hangs_once"}})
        self.play((0, 2))
        self.assertEqual(len(self.events("timer")), 10)
        self.play(1, options="--set nodes.server.config.flaw=loops")
        require_violation("out", "assertion", " 1s", '{"event":"timer","now":100000000',
                          code="no_answer")

    def test_a_program_that_sleeps_is_not_accused(self):
        self.scenario({"program": SERVICE, "timeout": "1s", "config": {"flaw": "hangs"}})
        self.play(2, '{"event":"timer","now":100000000')
        require_reason(json.loads(self.result("summary.json")), "wrong_setting",
                       rule="program_sleeps")

    def test_the_wait_for_a_cpu_does_not_count_against_the_timeout(self):
        """The answer takes 0.3 CPU-seconds, and so at least 1.5 s beside four busy loops."""
        self.scenario({"program": SERVICE, "timeout": "700ms", "config": {"flaw": "computes"}},
                      duration="150ms")
        cpus = os.sched_getaffinity(0)
        self.addCleanup(os.sched_setaffinity, 0, cpus)
        os.sched_setaffinity(0, {min(cpus)})
        for _ in range(4):
            loop = subprocess.Popen(["sh", "-c", "while :; do :; done"])
            self.addCleanup(loop.wait)
            self.addCleanup(loop.kill)
        self.play((0, 2))
        self.assertEqual(len(self.events("message")), 1)  # The slow answer has sent it.

    def test_a_lack_of_determinism_is_told_with_the_event_and_both_answers(self):
        self.service({"flaw": "random"})
        self.play(0)
        for line in "sweep mine/s.json --seeds 20..20 --profile none --out sweep", "replay out":
            text = self.command(line, 4, '{"event":"timer"')
            self.assertEqual(len(set(re.findall(r'"odd": \d+', text))), 2)
        self.assertFalse(self.command_json("replay out", 4)["reproduced"])

    def test_processes_are_reused_unless_the_program_objects(self):
        self.service({"flaw": "leaks"}, faults=CRASHES[:1])
        check = "--set nodes.server.check_determinism=true"
        self.play((1, 4), '"odd": 2', '"odd": 1', options=check)
        require_violation("out", "assertion", code="not_deterministic")
        self.play(0, options=check + " --set nodes.server.config.reuse=false")


class Search(Case):
    def test_sweeps_vary_the_options_that_hello_offers_and_the_scenario_leaves_out(self):
        vary = {"mode": ["a", "b"], "batch": {"min": 0, "max": 9}, "mine": [1]}
        self.canned(hello={"vary": vary})
        seen = []
        for seed in range(1, 21):
            self.play((0, 2), options=f"--profile default --seed {seed} --trace full "
                                      "--set nodes.server.config.mine=7")
            seen.append(self.events("boot")[0]["options"])
        self.assertEqual({each["mine"] for each in seen}, {7})
        self.assertEqual({each.get("mode") for each in seen}, {None, "a", "b"})
        batches = {each["batch"] for each in seen if "batch" in each}
        self.assertTrue(len(batches) > 2 and batches <= set(range(10)), batches)

    def test_a_program_may_hear_of_a_failed_write(self):
        write = {"effects": [{"do": "persist", "type": "Up", "body": 1}]}
        faults = [{"at": "1ms", "disk_full": 1}, {"at": "2ms", "crash": 1, "for": "1ms"}]
        for handles in True, False:
            self.canned(write, {"handles_write_errors": handles}, faults=faults)
            self.play((0, 2), options="--trace full")
            self.assertEqual([event["records"] for event in self.events("write_error")],
                             [[{"type": "Up", "body": 1}]] * handles)
            self.assertEqual(self.result("trace.jsonl").count('"crashed"'), 1 if handles else 2)

    def test_faults_find_the_leader_by_the_role_in_its_state(self):
        (self.mine / "roles.sh").write_text("""read e
            echo '{"protocol":1,"name":"roles","operations":["read"],"linearizable":false}'
            while read e; do case $e in
              *'"self":2'*) echo '{"state":{"peer":{"role":"backup"},"role":"Primary"}}';;
              *'"request":'*) r=${e#*'"request":'}
                echo '{"effects":[{"do":"reply","request":'"${r%%]*}"']}]}';;
              *) echo {};;
            esac; done""")
        self.scenario({"program": "sh roles.sh", "count": 3}, workload={},
                      faults=[{"at": "900ms", "crash": "leader"}])
        self.play((0, 2), options="--trace full")
        crash, = (line for line in self.result("trace.jsonl").splitlines() if '"crashed"' in line)
        self.assertIn('"node":"n2"', crash)
        told = json.loads(self.result("summary.json"))
        self.assertEqual((told["metrics"]["elections"], told["metrics"]["failover_time_ns"]),
                         (1, told["measured_until"] - 900_000_000))

    def test_a_stall_costs_a_small_multiple_of_its_run(self):
        (self.mine / "stubborn.py").write_text(STUBBORN)
        self.scenario({"program": shlex.quote(sys.executable) + " -S stubborn.py", "count": 3},
                      workload={"arrivals": {"poisson": "2/s"}},
                      check=[{"liveness": {"timeout_multiple": 200}}])
        self.play(1, "liveness")
        events = json.loads(self.result("summary.json"))["events"]
        self.assertLess((self.mine / "count").stat().st_size, 25 * events)

    def test_the_time_limit_of_a_sweep_ends_a_run_under_way(self):
        self.service()
        self.command("sweep mine/s.json --out out --seeds 1..9 --for 1s --profile none "
                     "--set duration=100000s --set budget.events=1000000000", 2)
        self.assertEqual(len(self.result("runs.csv").splitlines()), 1)


class Commands(Case):
    def test_a_listing_starts_no_program(self):
        self.scenario({"program": "touch started"})
        self.mine.rename(self.top / "scenarios")
        self.command("list scenarios", 0, "scenarios/s.json")
        self.assertFalse((self.top / "scenarios/started").exists())

    def test_a_replay_starts_only_the_programs_of_its_repro(self):
        self.canned(on_boot="exit 1")
        self.play(1)
        name = "scenario.resolved.json"
        forged = self.result(name).replace("sh canned.sh", "touch started")
        (self.top / "out" / name).write_text(forged)
        altered, = self.command_json("replay out", 4)["altered"]
        self.assertEqual(altered["file"], name)
        self.assertFalse((self.mine / "started").exists())

    def test_the_option_replaces_an_algorithm(self):
        self.service(nodes={"server": {"algorithm": "raft", "config": {"heartbeat": "9ms"}}})
        option = "--program " + shlex.quote(SERVICE.replace("service", "mine/service"))
        self.play(0, "service", options=option + " --set nodes.server.config.reuse=true")
        self.command("sweep mine/s.json --seeds 1..2 --profile none --out sweep " + option, 0)

    def test_a_failure_moves_to_another_checkout_and_knows_its_program(self):
        self.canned({"effects": [{"do": "fail", "sentence": "no"}]})
        self.play(1)
        other = self.top / "other"
        other.mkdir()
        self.mine.rename(other / "mine")
        self.command_error("replay out", 65, "cannot_read", "$PWD/mine", "--program")
        for folder, cwd in ("../out", other), ("../../out", other / "mine"):
            told = self.command_json("replay " + folder, 0, cwd=cwd)
            self.assertEqual((told["reproduced"], told.get("same_program", True)), (True, True))
        script = other / "mine/canned.sh"
        script.write_text(script.read_text().replace("cat answer", "echo {}"))
        for words, cwd in [("../out", other), ("out --program 'sh other/mine/canned.sh'", None)]:
            self.assertFalse(self.command_json("replay " + words, 4, cwd=cwd)["same_program"])

    def test_shards_merge_if_their_programs_are_equal(self):
        self.service()
        for shard, folder in ((1, "a"), (2, "b"), (2, "changed")):
            shutil.copytree(self.mine, self.top / folder)
            if folder == "changed":
                with open(self.top / folder / "service.py", "a", encoding="utf-8") as file:
                    file.write("\n")
            self.command(f"sweep s.json --seeds 1..2 --profile none --shard {shard}/2 --out part",
                         0, cwd=self.top / folder)
        self.command("merge a/part b/part --out whole", 0, "HELD")
        self.command("merge a/part changed/part --out mixed", 2, "changed/part:", "s.json")
        self.assertIn(("different_scenario", "changed/part"),
                      simulator.merge_refusals("a/part", "changed/part"))

    def test_no_descendant_survives(self):
        # The program and its child hold a named pipe, which ends when both are dead.
        os.mkfifo(self.mine / "alive")
        begin = "trap '' INT TERM HUP; exec 3>alive; sleep 99 & echo >&3; "
        for end in (None, signal.SIGINT, signal.SIGKILL, signal.SIGSEGV):
            self.canned(on_boot=begin + ("wait" if end else "echo {}"))
            with self.subTest(end), subprocess.Popen(
                    [BALLAST, "run", "mine/s.json"], cwd=self.top, start_new_session=True,
                    stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as run, \
                    open(self.mine / "alive", "rb", buffering=0) as alive:
                self.assertEqual(alive.read(1), b"\n")
                if end:
                    os.killpg(run.pid, end)
                self.assertNotIn(b"VIOLATED", run.communicate()[0])
                self.assertTrue(select.select([alive], [], [], 20)[0])
                self.assertEqual(alive.read(1), b"")
