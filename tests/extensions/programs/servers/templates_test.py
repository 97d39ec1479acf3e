"""Test templates as the workload of real servers; template_rules_test.py has the seven prefixes."""
import json
import re

import pytest

import simulator
from python_server import ServerCase, commands_group, sends, shell, template

pytestmark = pytest.mark.area

SETUP = sends({"antithesis_setup": {"status": "complete"}})
IDLE = {"parallel_driver_idle": "true"}
# Each driver adds 1 to a counter, and a line to a journal.
COUNTER = {"first_zero": "echo 0 >n",
           "parallel_driver_add": "LOCK\nn=$(cat n)\necho $((n + 1)) >n\necho >>journal",
           "finally_compare": "[ $(cat n) = $(wc -l <journal) ]"}


def counter(lock):
    return template({name: text.replace("LOCK", lock) for name, text in COUNTER.items()},
                    arrivals={"poisson": "3/s"})


class TemplateCase(ServerCase):
    def rows(self):
        return {each["command"]: (each["runs"], each["passes"], each["failures"])
                for each in self.summary()["commands"]}

    def seconds_of(self, word, node=1):
        lines = (self.folder / f"out/n{node}.log").read_text().splitlines()
        return [round(float(line.split()[0]), 1) for line in lines if line.endswith(word)]

    def reason(self, scenario, **more):
        self.play(scenario, 2, **more)
        return self.summary()["reasons"][0]["code"]


class Commands(TemplateCase):
    def test_each_command_has_a_row_and_starts_at_the_rate(self):
        self.play(template({**IDLE, "first_a.sh": "", "finally_b-c": "", "helper_x": "exit 1"},
                           arrivals={"periodic": "2/s"}), 0)
        self.assertEqual(self.rows(), {"first_a.sh": (1, 1, 0), "finally_b-c": (1, 1, 0),
                                       "parallel_driver_idle": (10, 10, 0)})

    def test_batches_keep_the_default_rate(self):
        self.play(template(IDLE), 0, duration="400s")
        self.assertAlmostEqual(self.rows()["parallel_driver_idle"][0], 400, delta=100)

    def test_a_failure_of_any_kind_of_command_is_a_violation_with_its_output(self):
        for kind in "first", "parallel_driver", "anytime", "eventually", "finally":
            self.play(template({**IDLE, f"{kind}_x": "echo apple\nprintf pear >&2\nexit 37"},
                               arrivals={"periodic": "9/s"}), 1)
            self.require_violation("assertion", "apple", "pear", "37", code="command_failed",
                                   promise=f"{kind}_x")
        self.play(template({"serial_driver_x": "kill -KILL $$"}), 1)

    def test_what_the_host_denied_an_earlier_command_excuses_no_later_one(self):
        crowd = "(for i in $(seq 200); do sleep 1 & done); sleep 2"
        self.play(template({"first_x": crowd, "anytime_y": "exit 1"}), 1)

    def test_output_may_take_a_detour(self):
        self.play(template({"anytime_x": "echo apple >f; cp f /dev/stdout\n"
                                         "bash -c 'exec > >(tee log); printf pear; exit 1'"}), 1)
        self.require_violation("assertion", "apple", "pear")

    def test_the_lines_of_commands_never_mix_and_patterns_see_them(self):
        scenario = template({"parallel_driver_x": "printf 'job '\nsleep 1\necho $$ >/dev/stdout"},
                            arrivals={"periodic": "3/s"})
        scenario["nodes"]["tester"]["facts"] = {"ran": r"^job (?P<job>\d+)$"}
        self.play(scenario, 0, check=[{"at_most_once": {"event": "ran", "key": "job"}}])
        self.assertRegex(self.log(1), r"^(\[parallel_driver_x \d+\] job \d+\n?){15}$")

    def test_a_start_keeps_its_random_numbers_when_others_are_removed(self):
        def drawn(*keys):
            script = [{"at": f"{i}s", "custom": {"operation": "serial_driver_x", "key": key}}
                      for i, key in enumerate(keys)]
            self.play(template({"serial_driver_x": "od -An -N8 -tx8 /dev/random"},
                               script=script), 0)
            return re.findall(r"\w{16}$", self.log(1), re.MULTILINE)
        three = drawn(1, 2, 2)
        self.assertEqual((len(set(three)), drawn(2)), (3, [three[1]]))

    def test_eventually_kills_drivers_with_their_children(self):
        self.play(template({"singleton_driver_x": "flock held timeout 999 sleep 999",
                            "eventually_free": "flock -n held true"}), 2)
        self.assertEqual(self.rows(), {"singleton_driver_x": (1, 0, 0),
                                       "eventually_free": (1, 1, 0)})

    def test_the_final_command_reads_the_events_of_all_nodes(self):
        scenario = template({"singleton_driver_x": sends({"long": {"text": "x" * 9000}}),
                             "finally_show": "tr -s x <$BALLAST_EVENTS\nwc -L <$BALLAST_EVENTS"})
        scenario["nodes"]["db"] = shell("sleep 1", "echo paid 7", facts={"paid": r"paid (?P<n>\d)"})
        self.play(scenario, 0, faults=[{"at": "2s", "crash": [1, 2], "for": "1s"}])
        *events, longest = [json.loads(line.split("] ")[1]) for line in self.log(1).splitlines()]
        self.assertEqual([(each["node"], each["event"], each["fields"]) for each in events],
                         [("n1", "long", {"text": "x"}), *[("n2", "paid", {"n": 7})] * 2])
        self.assertGreater(longest, 9000)

    def test_the_server_beside_the_commands_still_ends_with_its_own_words(self):
        for code in 0, 3:
            scenario = template({"parallel_driver_x": "echo noise\nsleep 9"})
            scenario["nodes"]["tester"]["server"] = f"sh -c 'echo bye; sleep 2 & wait; exit {code}'"
            self.play(scenario, 1)
            self.require_violation("server_ended", known_as="last words: bye")

    def test_a_template_of_real_files_changes_none(self):
        command = self.folder / "harness/test/v1/main/serial_driver_x"
        command.parent.mkdir(parents=True)
        command.write_text("#!/bin/sh\ntouch made /opt/antithesis/made\n")
        scenario = template({}, template="main")
        scenario["nodes"]["tester"]["real_files"] = {"/opt/antithesis": "harness"}
        self.play_error(scenario, "wrong_value", "serial_driver_x", "chmod")
        command.chmod(0o755)
        self.play(scenario, 0)
        self.assertEqual(list(self.folder.rglob("made")), [])

    def test_mistakes_are_refused(self):
        self.play_error(template(IDLE, template="other"), "unknown_name", "other", "real_files")
        self.play_error(template({"first_x": ""}), "missing_key", "parallel_driver_")
        self.play_error(template(IDLE, clients=3), "conflict", "workload.clients")
        self.play_error(template(IDLE), "conflict", "liveness", check=["liveness"])
        self.play_error(template(IDLE, arrivals={"closed": {}}), "wrong_value", "arrivals")
        self.play_error(template(IDLE, script=[{"at": "1s", "read": 0}]), "unknown_name", "read")
        with_endpoint = template(IDLE)
        with_endpoint["nodes"]["app"] = {"algorithm": "endpoint"}
        self.play_error(with_endpoint, "unsupported", "nodes.app")
        raft = {"nodes": {"r": {"algorithm": "raft"}}}
        self.play_error(raft, "conflict", "at_once", workload={"at_once": 2})
        self.play_error(raft, "unknown_name", workload={"template": "tests"})
        self.play(template({**IDLE, "finaly_x": "exit 1"}), 0)
        simulator.require_entry(self.summary()["notes"], "message", "finaly_x",
                                code="not_a_command")


class SetupAndFaults(TemplateCase):
    def test_commands_and_faults_wait_for_the_setup(self):
        scenario = template({**IDLE, "first_x": "echo begun\nsleep 1"})
        for lines, begun in (["sleep 2", SETUP], 2), ([], 0):
            scenario["nodes"]["db"] = shell(*lines)
            self.play(scenario, 0, faults=[{"at": "0s", "crash": "db", "for": "500ms"}])
            self.assertEqual(self.seconds_of("begun"), [begun])
            self.assertEqual(self.seconds_of("started", 2), [0, begun + 1.5])

    def test_the_trial_start_notices_a_late_setup_and_leaves_the_program_the_same(self):
        scenario = template(IDLE)
        scenario["nodes"]["db"] = shell("sleep 6", SETUP)
        self.play_error(scenario, "conflict", "duration")
        scenario["nodes"]["db"] = shell("sleep 1", "date")
        self.play(scenario, 0)
        self.assertNotIn("same_program", self.command("replay out --allow-programs --json", 0))

    def test_a_power_loss_keeps_what_the_first_command_has_written(self):
        scenario = template({"first_x": "echo 1 >a; echo 1 >b", "anytime_y": "test -s a -a -s b"})
        self.sweep(scenario, 5, 0, options="--profile none", disk={"flush": "1ms"},
                   faults=[{"at": "50ms", "crash": 1, "for": "1ms"}])

    def test_a_command_stops_the_faults_for_a_while(self):
        scenario = template({"singleton_driver_x": "\n".join(
            f'sleep 1; "$ANTITHESIS_STOP_FAULTS" {seconds}' for seconds in (1.5, 2, 0))},
            start="0s")
        scenario["nodes"]["db"] = shell()
        self.play(scenario, 0, faults=[{"at": "500ms", "crash": "db"},
                                       {"at": "1200ms", "crash": "db", "for": "300ms"}])
        self.assertEqual(self.seconds_of("started", 2), [0, 1, 4.3])
        self.command("replay out --allow-programs", 0)

    def test_faults_that_are_held_back_keep_their_distances(self):
        scenario = template({**IDLE, "first_x": "sleep 3"})
        scenario["nodes"]["db"] = shell()
        self.play(scenario, 0, faults=[{"at": at, "crash": "db", "for": "200ms"}
                                       for at in ("1s", "2s", "4s")])
        self.assertEqual(self.seconds_of("started", 2), [0, 3.2, 4.2])
        simulator.require_entry(self.summary()["notes"], "message", code="fault_never_fired")
        self.command("replay out --allow-programs", 0)

    def test_healing_lets_a_graceful_stop_finish(self):
        slow = shell("trap 'sleep 1; echo clean; exit' TERM", "sleep 999 & wait")
        for driver, at in ("", 4.5), ('sleep 1; "$ANTITHESIS_STOP_FAULTS" 3', 0.5):
            scenario = template({"singleton_driver_x": driver, "finally_y": ""})
            scenario["nodes"]["db"] = slow
            for kind in "stop", "rolling_restart":
                self.play(scenario, (0, 2), faults=[{"at": f"{at}s", kind: "db"}])
                self.assertEqual(self.seconds_of("clean", 2), [at + 1])
                self.assertEqual(self.seconds_of("started", 2), [0, at + 1])
                self.command("replay out --allow-programs", (0, 2))

    def test_stopped_random_faults_replay(self):
        scenario = template({"serial_driver_x": '"$ANTITHESIS_STOP_FAULTS" .3', "eventually_y": ""})
        scenario["nodes"] = {"db": shell(count=3, max_timeout="200ms"), **scenario["nodes"]}
        for seed in range(1, 9):
            self.play(scenario, (0, 2), options=f"--profile heavy --seed {seed}")
            self.command("replay out --allow-programs", (0, 2))

    def test_a_run_that_has_not_shown_enough_is_inconclusive(self):
        for code, commands in (
                ("command_timed_out", {"serial_driver_x": "sleep 999"}),
                ("command_timed_out", {**IDLE, "eventually_x": "sleep 999"}),
                ("first_never_succeeded", {**IDLE, "first_x": "sleep 999"}),
                ("wrong_setting", {"anytime_x": '"$ANTITHESIS_STOP_FAULTS" soon'}),
                ("wrong_setting", {"anytime_x": "for i in $(seq 200); do sleep 9 & done"})):
            self.assertEqual(self.reason(template(commands)), code)
        self.assertEqual(self.reason(template(IDLE, awaits_setup=True)), "setup_never_ended")
        slow = template({"singleton_driver_x": "sleep 4", "finally_y": "exit 1"})
        for fault in "crash", "stop":
            self.assertEqual(self.reason(slow, faults=[{"at": "1s", fault: 1}]), "command_killed")
        self.assertEqual(self.reason(slow, until="6s"), "cut_short")
        quiet = template({"anytime_x": '"$ANTITHESIS_STOP_FAULTS" 99'})
        for fault in {"at": "1s", "crash": 1}, {"every": "1s", "crash": 1, "for": "1ms"}:
            self.assertEqual(self.reason(quiet, faults=[fault]), "fault_never_fired")
        quiet["nodes"]["tester"] = commands_group({}, files={"tests/anytime_x": ["#!/no/such"]})
        self.assertEqual(self.reason(quiet), "wrong_setting")


class Sweeps(TemplateCase):
    def test_a_race_is_found_shrunk_to_two_starts_and_kept(self):
        self.play(counter(""), 1, verb="sweep", options="--profile none --seeds 1..20 --fail-fast")
        (repro,) = self.folder.glob("out/failures/*/shrunk.repro.json")
        self.assertEqual(len(json.loads(repro.read_text())["scenario"]["workload"]["script"]), 2)
        self.command(f"run {repro.with_name('shrunk.json')} --allow-programs", 1)
        self.command(f"replay {repro} --fixed --allow-programs", 1)
        self.sweep(counter("exec 9>lock; flock 9"), 10, 0, options="--profile none")
        self.assertEqual(self.rows()["finally_compare"], (10, 10, 0))

    def test_two_starts_of_one_instant_often_race(self):
        scenario = counter("")
        scenario["workload"]["script"] = [{"at": "1s", "custom": "parallel_driver_add"}] * 2
        self.sweep(scenario, 40, 1, options="--profile none")
        self.assertGreater(self.rows()["finally_compare"][2], 10)

    def test_a_sweep_varies_how_many_run_at_once(self):
        scenario = template({"parallel_driver_x": "sleep 999", "eventually_y": ""}, at_once=8,
                            arrivals={"periodic": "50/s"})
        scenario["nodes"] = {"db": shell(), **scenario["nodes"]}
        scenario["nodes"]["tester"]["spared"] = True
        counts, networks = set(), set()
        for seed in range(1, 25):
            self.play(scenario, 2, options=f"--profile default --seed {seed}")
            counts.add(self.rows()["parallel_driver_x"][0])
            recorded = json.loads((self.folder / "out/scenario.resolved.json").read_text())
            networks.add(str(recorded["network"]["latency"]))
        self.assertEqual(len(networks), 1)  # Healing would not undo another latency.
        self.assertTrue(len(counts) >= 3 and max(counts) <= 8, counts)

    def test_one_command_can_fail_in_several_ways(self):
        check = ("case $(($(od -An -N1 -tu1 /dev/urandom) % 3)) in 0) echo lost $$; exit 1;;\n"
                 "1) echo refused; exit 1;; 2) echo refused; exit 2;; esac")
        self.sweep(template({"anytime_x": check}), 40, 1, options="--profile none")
        self.assertEqual(len(self.summary()["failures"]), 3)

    def test_no_sweep_holds_with_a_command_that_never_finishes(self):
        hanging = template({**IDLE, "anytime_x": "sleep 999", "eventually_y": ""})
        self.sweep(hanging, 4, 2, options="--profile none")
        killed = template({"serial_driver_x": "sleep 1", "eventually_y": "", "finally_z": "exit 1"})
        self.sweep(killed, 12, 2, options="--profile none",
                   faults=[{"at": "500ms", "crash": 1, "for": "1ms"}])

    def test_no_sweep_holds_if_the_template_stops_all_faults(self):
        self.sweep(template({**IDLE, "first_x": '"$ANTITHESIS_STOP_FAULTS" 1000'}), 6, 2)
