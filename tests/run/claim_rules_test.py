"""Each way in which a claim ends. claims_test.py combines them at random."""
import json
import pathlib
import re
import sys

import pytest

import simulator
from claim_cases import PYTHON, asserts, node, shell, template
from notes import notes_in, require_reason, require_values

pytestmark = [pytest.mark.gate, pytest.mark.needs("raft")]

RAFT = {"duration": "3s", "nodes": {"db": {"count": 3, "algorithm": "raft"}}, "workload": {}}


class Sweeps(simulator.Case):
    def test_a_bound_is_judged_without_the_random_faults(self):
        self.sweep(RAFT, 10, 0, expect={"failed": 0})
        self.assertGreater(self.summary()["faults"], 0)
        said = self.sweep(RAFT, 10, 3, expect={"p99": "<1ms"})
        self.assertEqual(self.summary()["missed"], 10)
        self.command(re.search(r"ballast (run s.json --seed \d+)", said)[1], 3)

    def test_the_time_limit_hides_no_failed_run_behind_a_slow_one(self):
        scenario = {"nodes": {"web": {"algorithm": "endpoint", "config": {"service": "100us"}}},
                    "workload": {"arrivals": {"poisson": "1000/s"}}}
        self.sweep(scenario, 1, 3, expect={"p99": "<1us"},
                   options="--profile none --vary duration=2000s,1s --for 1s --jobs 2")

    def test_the_goals_are_a_claim_of_any_sweep_that_asks_for_them(self):
        self.sweep(RAFT, 1, 2, options="--until-covered")
        self.sweep(RAFT, 3, 2, options="--until-covered --profile none")

    def test_a_sweep_waits_for_the_goals_that_need_a_drawn_option(self):
        self.sweep(simulator.shipped("quick/raft_five_nodes"), 5, (0, 2),
                   options="--until-covered --profile default")
        self.assertEqual(self.summary()["runs"], 5)

    def test_no_mutant_is_no_test(self):
        self.command("bugs run raft.commit_prior_term --up-to 1e3", 64)

    def test_a_violation_without_the_random_faults_is_recorded(self):
        scenario = simulator.shipped("bugs/raft_vote_not_persisted")
        self.sweep(scenario, 9, 1, expect={"p50": "<9s"}, options="--profile default")
        self.assertEqual(self.summary()["violated"], 9)
        self.require_violation("vote_once_per_term")

    def test_a_cut_before_a_written_fault_leaves_it_undecided(self):
        faults = [{"at": at, "pause": 1, "for": "10ms"} for at in ("1s", "2s")]
        self.sweep(RAFT, 2, 2, faults=faults, options="--until 1500ms")
        self.sweep(RAFT, 2, 0, faults=faults, options="--until 2500ms")

    def test_a_cut_changes_no_fault(self):
        def faults(options):
            self.play(RAFT, (0, 2), options=f"--profile default --seed {seed} {options}")
            return json.loads((self.folder / "out/scenario.resolved.json").read_text())["faults"]
        for seed in range(1, 7):
            self.assertEqual(faults("--until 1s"), faults(""))

    def test_one_run_that_is_cut_while_it_owes_an_answer_decides(self):
        self.sweep(RAFT, 20, 2, options="--until 4s")
        self.assertGreater(self.summary()["held"], 0)

    def test_a_run_that_spends_its_budget_gets_a_larger_one(self):
        self.play(RAFT, 2, budget={"events": 500})
        self.sweep(RAFT, 3, 0, options="--profile none", budget={"events": 500})
        said = self.sweep(RAFT, 3, 2, options="--profile none", budget={"events": 50})
        command = re.search(r"ballast (run s.json .*megabytes=\d+)", said)[1]
        reasons = self.command_json(command, 2)["reasons"]
        simulator.require_entry(reasons, "message", "500", code="event_budget_spent")

    def test_only_runs_with_a_verdict_count_as_enough(self):
        rare = RAFT | {"workload": {"operations": {"read": 1, "write": 18}}}
        self.sweep(rare, 40, 0, options="--profile none")
        held = self.summary()["held"]
        self.assertLess(held, 40)
        self.sweep(rare, 40, 0, options=f"--profile none --min-runs {held}")
        self.sweep(rare, 40, 2, options=f"--profile none --min-runs {held + 1}")

    def test_an_operation_that_random_faults_have_starved_is_tried_again(self):
        self.sweep(simulator.shipped("quick/raft_five_nodes"), 200, 0)
        self.assertEqual(self.summary()["starved"], 0)

    def test_a_written_fault_outside_the_model_exempts_no_run(self):
        self.sweep(RAFT, 3, 2, check=["liveness"], faults=[{"at": "1s", "wipe": 1, "for": "1s"}])
        require_values(notes_in(self.summary()), "inconclusive_runs", reason="outside_fault_model")
        self.play(RAFT, 2, options="--profile mild", check=["liveness"],
                  faults=[{"at": "1s", "wipe": 1, "for": "1s"}])

    @pytest.mark.needs("example")
    def test_a_design_that_needs_all_nodes_is_judged_in_each_run(self):
        self.sweep(simulator.shipped("two_phase_commit/three_shards"), 100, 0,
                   check=[{"liveness": {"heal": "all"}}])
        self.assertEqual(self.summary()["held"], 100)


class Runs(simulator.Case):
    def test_the_outcome_of_a_command_is_that_of_its_check(self):
        def order(at, command, target):
            return {"at": at, "administer": {"nodes": "leader", "command": command, "node": target}}
        group = {"count": 5, "algorithm": "raft", "config": {"bug": "dropped_change_confirmed"}}
        self.play(RAFT, 1, nodes={"db": group}, duration="6100ms", disk={"flush": "20ms"},
                  check=["liveness"],
                  faults=[order("1s", "transfer_leadership", 1),
                          {"at": "5990ms", "latency": {"add": "60ms", "from": 1}},
                          order("6s", "remove", 4), order("6030ms", "add_voter", 4)])
        self.require_violation("command_takes_effect")
        self.assertEqual(self.summary()["faults"][-1]["outcome"], "no_effect")

    @pytest.mark.needs("balancing")
    def test_a_bound_on_a_selection_needs_a_client_that_it_selects(self):
        zones = [{"name": "east", "nodes": ["c1"]}, {"name": "west", "nodes": [1, "c2"]}]
        scenario = {"duration": "3s", "nodes": {"web": {"algorithm": "endpoint"}},
                    "network": {"zones": zones}, "faults": [{"at": "2s", "crash": "east"}],
                    "workload": {"clients": 2, "arrivals": {"poisson": "20/s"}}}
        self.play(scenario, 2, expect={"failed{zone:east}": "<50%"})
        self.play(scenario, 0, expect={"failed{zone:west}": "<50%"})

    def test_a_run_that_has_mostly_failed_leads_with_that(self):
        self.play(RAFT, 0, faults=[{"at": "1s", "crash": [1, 2]}])
        self.assertRegex(self.summary()["headline"], r"^HELD: \d\d(\.\d)? %")


@pytest.mark.needs("programs")
class Programs(simulator.Case):
    def scenario(self, lines, operations=("ping",), **group):
        return {"duration": "1s", "nodes": {"db": node(lines, list(operations)) | group},
                "workload": {}}

    def test_a_kill_from_outside_is_forgiven_once(self):
        self.play(self.scenario("import os\n    if e['now'] > 5e8 and not os.path.exists('dead'): "
                                "os.mkdir('dead'); os.kill(os.getpid(), 9)"), 0)

    def test_a_malformed_answer_ends_the_sweep(self):
        for effects in "[dict(do='fly')]", "{}":
            self.sweep(self.scenario(f"outcome, effects = None, {effects}"), 50, 1)
            self.assertEqual(self.summary()["runs"], 1)

    def test_only_one_thread_can_exceed_the_timeout(self):
        # Processes stand in for threads here, because Python runs one thread at a time.
        busy = "import time\nwhile time.process_time() < 0.4: pass"
        work = ("import subprocess\n    if e['event'] == 'boot': [each.wait() for each in "
                f"[subprocess.Popen({[sys.executable, '-S', '-c', busy]!r}) for _ in range(4)]]")
        self.play(self.scenario(work, timeout="1s"), (0, 2))
        self.play(self.scenario("while True: pass", timeout="300ms"), 1)

    def test_a_guessed_quorum_excuses_no_stall(self):
        stalls = self.scenario("if has_restarted: outcome = None", ["ping", "administer"], count=3)
        self.play(stalls, 1, check=["liveness"],
                  faults=[{"at": "500ms", "crash": "all", "for": "10ms"}])
        self.require_violation("liveness")


@pytest.mark.needs("host")
class Servers(simulator.Case):
    def test_expect_names_one_assertion(self):
        def play(line, wanted, code):
            self.play({"duration": "1s", "nodes": {"app": shell("sleep 0.1", line)}}, code,
                      expect={"verdict": "violated", "property": wanted})
        play(asserts("sum", False), "assertion: sum", 0)
        play(asserts("sum", False), "assertion: order", 1)
        play("exec ./typo", "assertion", 1)
        play("exec ./typo", "server_ended", 0)

    def test_each_write_to_a_file_starts_the_timeout_anew(self):
        work = "i=0; while [ $i -lt 2000 ]; do i=$((i + 1)); done"
        app = shell("exec 3>rows", f"for row in $(seq 300); do {work}; echo row >&3; done",
                    asserts("done", True), timeout="300ms")
        self.play({"duration": "1s", "nodes": {"app": app}}, 0)

    def test_no_entry_sets_a_signal_aside(self):
        for end, code in ("exit 1", 0), ("kill -ABRT $$", 1):
            app = shell(asserts("up", True), "sleep 0.1", f"echo fatal: no slot; {end}")
            self.play({"duration": "1s", "nodes": {"app": app}}, code,
                      known_failures=["last words: fatal: no slot"])

    def test_the_entry_for_one_bare_assert_hides_no_other(self):
        def driver(first_holds):
            lines = [f"assert {first_holds}", f"assert not {first_holds}"]
            scenario = template({"serial_driver_a": [f"exec {PYTHON} a.py"]})
            scenario["nodes"]["tester"]["files"]["a.py"] = lines
            return scenario
        self.play(driver(False), 1)
        self.play(driver(True), 1, known_failures=[self.require_violation("assertion")["known_as"]])

    def test_words_that_name_no_error_get_no_entry(self):
        for words in "", "AssertionError", "make: *** [all] Error 1", "Tests: 1 failed, 2 passed":
            self.play(template({"serial_driver_a": [f"echo '{words}'", "exit 1"]}), 1)
            self.assertFalse(self.require_violation("assertion").get("known_as"))

    def test_a_plain_line_that_may_follow_any_error_gets_no_entry(self):
        for first, has_entry in (("port is busy", False), ("ERROR port is busy", True),
                                 ("ERROR no plugin; echo port is busy", False),
                                 ("ERROR port is busy; echo INFO closing", True)):
            lines = [f"echo {first}", "echo giving up", "exit 1"]
            for scenario, broken in ((template({"serial_driver_a": lines}), "assertion"),
                                     ({"nodes": {"s": shell("sleep 1", *lines)}}, "server_ended")):
                self.play(scenario, 1)
                self.assertEqual(bool(self.require_violation(broken).get("known_as")), has_entry)

    def test_an_error_before_the_report_of_a_known_test_is_undecided(self):
        crash = ["Traceback (most recent call last):", "  File a.py", "KeyError: 7"]
        report = ["=== FAILURES ===", *crash, "FAILED t.py::a", "1 failed in 0.1s"]
        for lines, code in (([*crash, *report], 2), (["ERROR the sums differ", *report], 2),
                            ([*report, *crash, *report], 2), (["connecting", *report], 0),
                            (["AssertionError: sums differ", *report], 2),
                            (["a.sh: 3: verify: not found", *report], 2),
                            (["=== RUN   TestB", "PASS", "ERROR the sums differ", *report], 2),
                            (["= test session starts =", "= no tests ran in 0.1s =",
                              "ERROR: file not found", *report], 2)):
            driver = ["mkdir first && exit 0", *(f"echo '{each}'" for each in lines), "exit 1"]
            self.play(template({"serial_driver_a": driver}), code,
                      known_failures=["exit of serial_driver_a: FAILED t.py::a"])

    def test_a_known_test_that_logs_an_error_is_no_violation(self):
        scenario = template({"serial_driver_a": ["mkdir first && exit 0",
                                                 f"exec {PYTHON} a.py"]})
        scenario["nodes"]["tester"]["files"]["a.py"] = [
            "import logging, unittest", "class A(unittest.TestCase):",
            "  def test_a(self): logging.error('no reply'); self.fail()", "unittest.main()"]
        self.play(scenario, 1)
        known = [self.require_violation("assertion")["known_as"]]
        self.play(scenario, 2, known_failures=known)
        require_reason(self.summary(), "wrong_setting", rule="error_beside_known_test")
        self.play(scenario, 0, known_failures=[*known, "exit of serial_driver_a: ERROR:root:no *"])

    def test_ordinary_output_beside_a_known_test_is_no_further_failure(self):
        for test, lines in (("FAILED t.py::a", ["Aborted order 7", "3 failed, 97 done", "{}"]),
                            ("--- FAIL: TestA", ["{}", "FAIL", "coverage: 50.0% of statements"]),
                            ("not ok 1 - a", ["1..1", "{}", "Failed 1/1", "Result: FAIL"])):
            driver = ["mkdir first && exit 0", *(f"echo '{each.format(test)}'" for each in lines)]
            self.play(template({"serial_driver_a": [*driver, "exit 1"]}), 0,
                      known_failures=[f"exit of serial_driver_a: {test}"])

    def test_the_death_of_a_child_counts_despite_any_entry(self):
        self.play(template({"serial_driver_a": ["sh -c 'kill -SEGV $$'", "exit 1"]}), 1,
                  known_failures=["exit of *"])

    def test_an_assertion_at_boot_excuses_no_driver_that_hangs(self):
        scenario = template({"parallel_driver_a": ["sleep 9999"], "parallel_driver_b": [],
                             "eventually_c": []})
        scenario["nodes"]["app"] = shell(asserts("booted", True))
        self.sweep(scenario, 3, 2, options="--profile none")

    def test_the_threads_of_a_server_are_not_summed(self):
        # hashlib computes without a system call, and the threads take turns only between them.
        code = ["import hashlib, threading, time", "time.sleep(0.1)",
                "for _ in range(THREADS):",
                "    threading.Thread(target=hashlib.pbkdf2_hmac, "
                "args=('sha1', b'', b'', 6_000_000 // THREADS)).start()", "time.sleep(9999)"]
        for threads, codes in ("40", (0, 2)), ("1", 1):
            app = {"server": f"{PYTHON} a.py", "ready": True, "timeout": "400ms",
                   "files": {"a.py": [line.replace("THREADS", threads) for line in code]}}
            self.play({"duration": "1s", "nodes": {"app": app}}, codes)

    def test_a_driver_may_run_until_it_is_killed(self):
        for line, code in (asserts("up", True), 0), ("", 2):
            scenario = template({"singleton_driver_a": [line, "sleep 999"], "eventually_b": []})
            scenario["nodes"]["app"] = shell(asserts("booted", True))
            self.sweep(scenario, 2, code, options="--profile none")


@pytest.mark.needs("monitoring", "yaml")
class Monitors(simulator.Case):
    def test_a_bound_that_needs_a_rule_that_is_left_out_is_undecided(self):
        for expression, code in ("up == 7", 0), ("up == 0 and on() hour() >= 0", 2):
            rules = {"groups": [{"name": "a", "rules": [{"alert": "Down", "expr": expression}]}]}
            pathlib.Path("r.yml").write_text(json.dumps(rules), encoding="utf-8")
            monitor = {"algorithm": "monitor", "config": {"rule_files": ["r.yml"]}}
            self.play(RAFT, code, duration="60s", expect={"false_alerts": 0},
                      nodes={**RAFT["nodes"], "monitor": monitor, "pager": {"algorithm": "pager"}})
