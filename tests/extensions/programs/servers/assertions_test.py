"""Assertions in the format of Antithesis, and forbidden log lines. No test needs a real SDK."""
import json
import shlex

import pytest

from notes import require_reason
from python_server import PYTHON, ServerCase, server, shell, store

pytestmark = pytest.mark.area

SHARED_FILE = '"$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"'
# Each defines send(text) in the way of some SDK.
FILE_CHANNELS = {
    "shared file": """def send(text):
    with open(os.environ['ANTITHESIS_OUTPUT_DIR'] + '/sdk.jsonl', 'a') as file:
        print(text, file=file)""",
    "local file": """file = open(os.environ['ANTITHESIS_SDK_LOCAL_OUTPUT'], 'w')
file.truncate(0)
os.fchmod(file.fileno(), 0o644)
def send(text): print(text, file=file, flush=True)"""}
CHANNELS = {**FILE_CHANNELS, "library": """import ctypes
assert os.path.isfile('/usr/lib/libvoidstar.so')
library = ctypes.CDLL('/usr/lib/libvoidstar.so')
assert library.fuzz_get_random() != library.fuzz_get_random()
library.notify_coverage(library.init_coverage_module(5, b'symbols'))
def send(text):
    library.fuzz_json_data(text.encode() + b'beyond the length', len(text))
    library.fuzz_flush()"""}
# A program that sends the message PASS when it boots, and LAST a second later.
PROGRAM = """sys.stdin.readline()
print(json.dumps(dict(protocol=1, name='asserts', timers=['later'])), flush=True)
for line in map(json.loads, sys.stdin):
    boots = line['event'] == 'boot'
    send(PASS if boots else LAST)
    print(json.dumps(dict(effects=[dict(do='timer', timer='later', after='1s')] * boots)),
          flush=True)"""


def assertion(condition, message="conserved", assert_type="always", **more):
    return json.dumps({"antithesis_assert": {
        "id": message, "message": message, "assert_type": assert_type, "hit": True,
        "must_hit": True, "condition": condition, "details": {"total": 390},
        "location": {"file": "/src/bank.go", "function": "audit", "begin_line": 17}, **more}})


def echo(text):
    return f"echo {shlex.quote(text)} >>{SHARED_FILE}"


def app(group):
    return {"duration": "3s", "nodes": {"app": group}}


class Assertions(ServerCase):
    def tallies(self):
        return {each["message"]: (each["passes"], each["failures"])
                for each in self.summary()["assertions"]}

    @pytest.mark.gate
    def test_a_server_has_three_channels(self):
        for name, code in CHANNELS.items():
            with self.subTest(name):
                self.play(app(server(f"{code}\nsend({assertion(True)!r})\ntime.sleep(1)\n"
                                     f"send({assertion(False)!r})")), 1)
                self.require_violation("assertion", "bank.go:17", "audit", "390", code="always",
                                       promise="conserved")
                self.assertEqual(self.tallies(), {"conserved": (1, 1)})

    def program(self, channel, holds, **keys):
        (self.folder / "node.py").write_text(
            f"import json, os, sys\nPASS, LAST = {assertion(True)!r}, {assertion(holds)!r}\n"
            f"{channel}\n{PROGRAM}")
        return app({"program": f"{PYTHON} node.py", **keys})

    def test_a_program_has_them_too(self):
        for threads, channels in ((False, FILE_CHANNELS), (True, CHANNELS)):
            for name, code in channels.items():
                with self.subTest(name, threads=threads):
                    self.play(self.program(code, False, threads=threads), 1)
                    self.assertEqual(self.tallies(), {"conserved": (1, 1)})

    def test_no_message_of_a_program_reaches_another_run(self):
        self.sweep(self.program(CHANNELS["local file"], True), 5, 0, options="--profile none")
        self.assertEqual(self.tallies(), {"conserved": (10, 0)})

    def test_only_a_false_always_and_a_reached_unreachable_are_violations(self):
        for code, condition, more in (
                (0, True, {}), (1, False, {}), (1, False, {"must_hit": False}),
                (0, False, {"hit": False}), (0, False, {"assert_type": "sometimes"}),
                (0, True, {"assert_type": "reachability"}),
                (1, True, {"assert_type": "reachability", "must_hit": False}),
                (0, False, {"assert_type": "reachability", "must_hit": False, "hit": False})):
            with self.subTest(condition=condition, **more):
                self.play(app(shell(echo(assertion(True, "other")),
                                    echo(assertion(condition, **more)))), code)

    def test_a_declaration_is_no_work(self):
        self.play(app(shell(echo(assertion(True, hit=False)), never_logs={"race": "RACE"})), 2)

    def test_processes_may_write_their_messages_in_pieces(self):
        def in_pieces(text):
            return (f"(printf %s '{text[:40]}'; sleep 1; echo '{text[40:]}')"
                    " >$ANTITHESIS_SDK_LOCAL_OUTPUT &")
        self.play(app(shell(in_pieces(assertion(True, "a")), in_pieces(assertion(True, "b")))), 0)
        self.assertEqual(self.tallies(), {"a": (1, 0), "b": (1, 0)})

    def test_the_usual_tools_take_the_channel_for_a_file(self):
        for line in ("test -f $F && test -w $F && cat x >>$F", "cp x $F", "tee -a $F <x"):
            self.play(app(shell(f"F={SHARED_FILE}; echo '{assertion(False)}' >x", line)), 1)

    def test_a_power_loss_eats_no_message(self):
        self.play(app(shell("sleep 1", echo(assertion(True)))), 0, disk={"flush": "10s"},
                  faults=[{"at": "1100ms", "crash": 1}])
        self.assertEqual(self.tallies(), {"conserved": (1, 0)})

    def test_a_false_assertion_says_more_than_the_exit_after_it(self):
        self.play(app(shell("sleep 1", echo(assertion(False)), "exit 1")), 1)
        self.require_violation("assertion", promise="conserved")

    def test_an_unreadable_message_is_no_pass(self):
        for text in (assertion(False)[:-1], assertion("no"), assertion(False, assert_type="often")):
            self.play(app(shell(echo(assertion(True)), "sleep 1", echo(text))), 2)
            require_reason(self.summary(), "wrong_setting", rule="unreadable_sdk_message")

    def test_details_may_hold_what_only_python_calls_json(self):
        self.play(app(shell(echo(assertion(False, details={"ratio": float("nan")})))), 1)

    def test_a_sweep_has_the_same_goals_in_any_shards(self):
        scenario = app(shell(echo(assertion(True)), echo(assertion(False, "rare", "sometimes")),
                             echo(assertion(True, "usual", "sometimes")),
                             echo(assertion(True, "dead", "reachability", hit=False))))
        self.sweep(scenario, 4, 0, options="--profile none")
        whole = self.summary()
        self.assertEqual({each["goal"]: each["runs"] for each in whole["coverage"]},
                         {"dead": 0, "rare": 0, "usual": 4})
        for shard in (1, 2):
            self.command("sweep s.json --seeds 1..4 --profile none --allow-programs "
                         f"--shard {shard}/2 --out part{shard}", 0)
        merged = self.command_json("merge part1 part2 --out merged", 0)
        for key in ("coverage", "assertions"):
            self.assertEqual(merged[key], whole[key])

    def test_a_sweep_tells_failures_apart_by_their_messages(self):
        scenario = app(shell("sleep 1", echo(assertion(False, "shard {shard} is whole")),
                             config={"shard": 1}))
        self.sweep(scenario, 2, 1, options="--profile none --vary nodes.app.config.shard=1,2")
        self.assertEqual(len({each["id"] for each in self.summary()["failures"]}), 2)

    def test_a_fix_must_evaluate_the_assertion_that_failed(self):
        audit = self.folder / "audit.sh"
        audit.write_text(echo(assertion(False)))
        self.play(app(shell(echo(assertion(True, "other")), "sleep 1", ". ./audit.sh")), 1)
        for text, code in (("", 2), (echo(assertion(True)), 0)):
            audit.write_text(text)
            self.command("replay out --fixed --allow-programs", code)

    def test_a_log_pattern_can_be_forbidden(self):
        forbidden = {"race": r"\bDATA RACE\b"}
        self.play(app(shell("sleep 1", "echo NO DATA RACES", never_logs=forbidden)), 0)
        self.play(app(shell("sleep 1", f"echo {'x' * 3000} DATA RACE", never_logs=forbidden)), 1)
        self.require_violation("assertion", code="never_logs", promise="race")

    def test_the_clean_log_of_a_server_without_requests_is_no_pass(self):
        self.play(app(store(never_logs={"race": "DATA RACE"})["nodes"]["s"]), 2)

    def test_a_carriage_return_is_no_part_of_a_line(self):
        self.play(app(shell(r"printf 'PANIC\r\n'", never_logs={"panic": "^PANIC$"})), 1)
