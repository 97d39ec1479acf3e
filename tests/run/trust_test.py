"""A pass, an accusation and a kept test can each be trusted."""
import csv
import json
import pathlib
import shlex
import shutil
import sys

import pytest

import simulator
from notes import codes_of, missed_goals, notes_in, require_reason, require_values

pytestmark = pytest.mark.area

RAFT = {"count": 3, "algorithm": "raft"}
LOAD = {"arrivals": {"poisson": "50/s"}, "keys": 4, "operations": {"read": 1, "write": 1}}
# Write 1 is retried after write 2, because its answer is lost.
RETRIED = {"duration": "1s", "network": {"latency": "1ms", "messages": [
    {"from": 1, "to": "c1", "message": "Response", "lost": True}]},
    "workload": {"script": [{"at": "10ms", "write": 1}, {"at": "50ms", "read": 0},
                            {"at": "100ms", "write": 2}, {"at": "500ms", "read": 0}]}}


def register(count=1, **hello):
    return {"count": count, "program": shlex.join([sys.executable, "-S", "register.py"]),
            "config": hello}


def behind(algorithm, groups, **config):
    front = {"algorithm": algorithm, "members": list(groups), "config": config}
    return {"duration": "2s", "nodes": {**groups, "front": front},
            "workload": {**LOAD, "target": "front"}}


class Case(simulator.Case):
    def setUp(self):
        super().setUp()
        shutil.copy(pathlib.Path(__file__).with_name("register.py"), self.folder)
        self.flaws("")

    def flaws(self, words):
        (self.folder / "flaws").write_text(words)


@pytest.mark.needs("programs")
class KeptTests(Case):
    CRASH = {"duration": "1s", "nodes": {"s": register()},
             "faults": [{"at": "200ms", "crash": 1, "for": "10ms"}],
             "workload": {"script": [{"at": "100ms", "write": 7}, {"at": "300ms", "read": 0}]}}

    def keep(self, broken, fixed):
        self.flaws(broken)
        self.play(self.CRASH, 1)
        self.flaws(fixed)
        self.command("replay out --fixed --keep corpus --allow-programs", 0)

    def corpus(self, flaws, code):
        self.flaws(flaws)
        self.sweep(self.CRASH, 1, code, options="--profile none --corpus corpus", faults=[])
        return self.summary()["corpus"][0]["result"]

    def test_a_kept_test_catches_its_bug_in_code_with_more_or_fewer_events(self):
        for broken, fixed in [("volatile", "chatty"), ("volatile chatty", "")]:
            self.keep(broken, fixed)
            self.assertEqual(self.corpus(fixed, 0), "held")
            for flaws in ("volatile", "volatile chatty"):
                self.assertEqual(self.corpus(flaws, 1), "regression")
            shutil.rmtree(self.folder / "corpus")

    def test_another_anomaly_after_a_fix_is_called_a_second_bug(self):
        self.flaws("volatile")
        self.play(self.CRASH, 1)
        again = "replay out --fixed --keep corpus --allow-programs"
        sentence = self.require_violation("linearizable", code="stale_read")["sentence"]
        self.assertEqual(self.command(again, 1).count(sentence), 1)
        self.assertFalse((self.folder / "corpus").exists())
        repro = self.folder / "out/repro.json"
        repro.write_text(repro.read_text().replace('"stale_read"', '"lost_write"'))
        # Only now is the recorded failure quoted beside the present one.
        self.assertEqual(self.command(again, 1).count(sentence), 2)

    def test_fewer_events_alone_are_no_fix(self):
        self.flaws("volatile chatty")
        self.play(self.CRASH, 1)
        self.flaws("volatile")
        self.command("replay out --fixed --allow-programs", 1, "linearizable")

    def test_an_entry_whose_fault_does_not_fire_says_so(self):
        self.keep("volatile", "")
        file, = self.folder.glob("corpus/*")
        entry = json.loads(file.read_text())
        for optional, code, result in (False, 2, "inconclusive"), (True, 0, "stale"):
            entry["scenario"]["faults"] = [
                {"when": {"what": "sent", "of": "Chat"}, "crash": 1, "optional": optional}]
            file.write_text(json.dumps(entry))
            self.assertEqual(self.corpus("", code), result)
            self.assertIn('"crash"', self.summary()["corpus"][0]["sentence"])

    @pytest.mark.needs("balancing")
    def test_shrinking_keeps_the_settings_that_restrain_the_world(self):
        self.flaws("forgets")
        scenario = behind("balancer", {"s": register()}, timeout="7s")
        scenario["workload"].update(retry_after=None, timeout="9s")
        self.play(scenario, 1, verb="sweep", options="--seeds 1..5 --fail-fast",
                  network={"fifo": True, "latency": "200us"})
        file, = self.folder.glob("out/failures/*/shrunk.repro.json")
        shrunk = json.loads(file.read_text())["scenario"]
        self.assertLessEqual(len(shrunk["workload"]["script"]), 3)
        self.assertEqual([shrunk["workload"]["retry_after"], shrunk["workload"]["timeout"],
                          shrunk["network"]["fifo"], shrunk["network"]["latency"],
                          shrunk["nodes"]["front"]["config"]["timeout"]],
                         [None, "9s", True, "200us", "7s"])


class LoggedDuplicates(Case):
    def test_a_violation_among_many_repeats_is_named_as_a_duplicate(self):
        """Nearly every write is retried, and so stands in the log several times."""
        scenario = {
            "duration": "3s", "network": {"latency": {"uniform": ["1ms", "40ms"]}},
            "nodes": {"s": {"count": 3, "algorithm": "raft", "config": {"deduplicate": False}}},
            "workload": {"start": "1s", "arrivals": {"poisson": "100/s"}, "retry_after": "30ms",
                         "operations": {"read": 1, "write": 1}},
            "check": [{"linearizable": {"budget": 1000}}]}
        found = 0
        for seed in range(1, 11):
            self.play(scenario, (0, 1), seed=seed)
            if self.summary()["violations"]:
                self.require_violation("linearizable", code="duplicate_execution")
                found += 1
        self.assertGreater(found, 0)


@pytest.mark.needs("programs")
class Duplicates(Case):
    @pytest.mark.needs("balancing")
    def test_without_retries_no_profile_repeats_a_request(self):
        (self.folder / "p.json").write_text(json.dumps(
            {"name": "p", "families": ["duplicate", "client"], "family_probability": 1,
             "vary_options": 0}))
        self.flaws("redirects")
        for scenario in ({"duration": "2s", "nodes": {"s": register(2)},
                          "workload": {**LOAD, "clients": 2}},
                         behind("balancer", {"s": register()})):
            self.sweep(scenario, 20, 1, options="--profile p.json", check=[{"except": "liveness"}])
            self.assertEqual(set(codes_of(simulator.violations_in("out"))), {"duplicate_execution"})
            scenario["workload"]["retry_after"] = None
            self.sweep(scenario, 20, 0, options="--profile p.json", check=[{"except": "liveness"}])

    def test_the_story_shows_both_deliveries_and_the_setting(self):
        said = self.play(RETRIED, 1, "workload.retry_after", nodes={"s": register()})
        self.assertNotIn("network.duplicate", said)
        sentence = self.require_violation("linearizable", "c1", "write 1",
                                          code="duplicate_execution")["sentence"]
        story = said.partition(sentence)[2]
        self.assertRegex(story, r"0\.011 s: n1 received.*lost.*0\.261 s: n1 received.*retry_after")
        copy = {"from": "c1", "to": 1, "message": "Request", "copy": "300ms"}
        self.play(RETRIED, 1, "network.duplicate", nodes={"s": register()},
                  network={"messages": [copy]})
        self.require_violation("linearizable", "0.310 s", code="duplicate_execution")

    def test_a_stale_read_of_a_retried_write_is_no_duplicate_execution(self):
        self.flaws("dedupes lags")
        script = [{"at": "10ms", "write": 1}, {"at": "300ms", "write": 2},
                  {"at": "500ms", "read": 0}]
        self.play(RETRIED, 1, nodes={"s": register()}, workload={"script": script})
        self.require_violation("linearizable", code="stale_read")


@pytest.mark.needs("programs", "balancing", "placement", "replication")
class Promises(Case):
    def test_behind_retries_a_write_may_act_twice_and_the_rest_is_checked(self):
        scenario = behind("balancer", {"s": register()}, retries=2, per_try_timeout="200ms")
        scenario["network"] = {"links": [{"from": 1, "to": 2, "loss": "20%"}]}
        scenario["workload"]["retry_after"] = None
        self.play(scenario, 0)
        self.assertGreater(self.summary()["checks"]["linearizable"], 0)
        self.play(scenario, 0, check=[{"linearizable": {"as_promised": True}}])
        self.play(scenario, 1, "nodes.front.config", check=["linearizable"])
        self.require_violation("linearizable", code="duplicate_execution")
        self.flaws("forgets")
        self.play(scenario, 1)
        self.require_violation("linearizable")
        self.command("replay out --allow-programs", 0)

    def test_each_store_is_checked_on_its_own_operations(self):
        quorum = {"count": 3, "algorithm": "quorum_store"}
        for scenario in (behind("shard_router", {"q": quorum, "s": register()}),
                         behind("balancer", {"a": register(), "b": register()})):
            self.flaws("")
            self.play(scenario, 0)
            self.assertGreater(self.summary()["checks"]["linearizable"], 0)
            self.flaws("forgets")
            self.play(scenario, 1)
            self.require_violation("linearizable")

    def test_stores_that_share_every_request_do_not_pass(self):
        self.flaws("forgets")
        self.play(behind("balancer", {"a": register(), "b": register()}, hedge={"delay": "10us"},
                         retry_budget=None), 2)
        require_reason(self.summary(), "requests_span_stores")

    def test_a_store_may_promise_a_weaker_model(self):
        def store(model):
            return behind("balancer", {"s": register(consistency=model)})
        self.flaws("lags")
        self.play(store("bounded-staleness=2"), 0)
        self.assertGreater(self.summary()["checks"]["promised_consistency"], 0)
        self.assertNotIn("linearizable", self.summary()["checks"])
        for model in ("bounded-staleness=1ms", "sequential", "causal", "read-your-writes"):
            self.play(store(model), 1)
            self.require_violation("promised_consistency", model)
        self.play_error(store("eventual"), "program_failed", "nodes.s", '"sequential"')

    def test_the_checks_of_a_balancer_do_not_pass_its_store(self):
        self.flaws("forgets")
        scenario = behind("balancer", {"s": register(linearizable=False)})
        self.play(scenario, 2, '"s"')
        require_reason(self.summary(), "store_not_judged")
        self.sweep(scenario, 3, 2)
        self.play(scenario, 0, check=[{"except": "linearizable"}])
        self.play(behind("balancer", {"s": register()}), 2,
                  options="--set workload.operations.read=0")
        require_reason(self.summary(), "no_read_after_write")


@pytest.mark.needs("programs")
class Bounds(Case):
    DEAD = {"duration": "6s", "nodes": {"s": RAFT}, "workload": {**LOAD, "timeout": "20s"},
            "faults": [{"at": "1s", "pause": [1, 2], "for": "3s"}, {"at": "5s", "crash": [1, 2]}]}

    def test_open_requests_count_as_they_end(self):
        for bound in ({"failed": 0}, {"p99": "<10s"}):
            self.play(self.DEAD, 3, expect=bound)
            self.assertGreater(self.summary()["metrics"]["failed"], 0)
            self.play(self.DEAD, 0, expect=bound, options="--set faults.1.for=2s")

    def test_neither_a_paused_client_nor_a_healing_hides_open_requests(self):
        self.play(self.DEAD, 3, expect={"failed": 0}, check=["liveness"])
        self.play(self.DEAD, 3, expect={"failed": 0},
                  faults=[*self.DEAD["faults"], {"at": "5.9s", "pause": "c1"}])

    def test_until_leaves_a_bound_undecided(self):
        for bound in "<1s", "<100s":
            self.play(self.DEAD, 2, expect={"p99": bound}, options="--until 4.5s")
            require_reason(self.summary(), "cut_short", metric="p99")

    def test_a_curve_or_a_fit_of_a_violated_scenario_fails(self):
        (self.folder / "m.csv").write_text("load,p50\n100/s,5ms\n")
        for flaws, code in [("forgets", 1), ("", 0)]:
            self.flaws(flaws)
            self.play({"duration": "1s", "nodes": {"s": register()}, "workload": LOAD}, code,
                      verb="curve", options="--load 100 --requests 100 --no-plot")
            if code:
                self.command("run out/scenario.resolved.json --allow-programs", 1)
            self.command("fit s.json m.csv --requests 100 --allow-programs", code)


@pytest.mark.needs("programs", "balancing", "detection", "placement")
class Progress(Case):
    STUCK = {"duration": "10s", "nodes": {"s": register()}, "workload": LOAD,
             "faults": [{"at": "500ms", "crash": 1, "for": "10ms"}]}

    def test_working_reads_hide_no_stuck_writes(self):
        for heal in ("core", "scheduled", "all"):
            options = {"heal": heal, "within": "1s", **({"share": "1/10"} if heal == "all" else {})}
            for flaws, code in [("", 0), ("stuck_writes", 1)]:
                self.flaws(flaws + " dedupes")
                self.play(self.STUCK, code, duration="2s", check=[{"liveness": options}])
            self.require_violation("liveness", "write", code="class_unanswered")

    def test_few_stuck_writes_do_not_pass(self):
        self.flaws("stuck_writes dedupes")
        thin = {**LOAD, "arrivals": {"poisson": "10/s"}, "retry_after": None}
        for heal in ("core", "scheduled"):
            self.play(self.STUCK, 1, workload=thin, check=[{"liveness": {"heal": heal}}])
            self.require_violation("liveness", "write", code="class_unanswered")
        self.sweep(self.STUCK, 4, 2, check=["liveness"], options="--trace none",
                   faults=[{"at": "9s", "crash": 1, "for": "10ms"}],
                   workload={**LOAD, "operations": {"read": 99, "write": 1}})
        self.assertEqual(self.summary()["held"], 0)

    def test_few_writes_that_are_lost_by_chance_accuse_nobody(self):
        load = {**LOAD, "arrivals": {"poisson": "20/s"}, "operations": {"read": 60, "write": 1},
                "timeout": "300ms"}
        self.sweep({"duration": "20s", "nodes": {"s": RAFT}, "network": {"loss": "30%"}}, 60,
                   (0, 2), options="--profile none", workload=load,
                   check=[{"liveness": {"heal": "scheduled", "within": "5s"}}])
        reasons = [note.get("values", {}).get("reason") for note in notes_in(self.summary())]
        self.assertIn("too_little_asked", reasons)

    def test_a_limit_on_connections_excuses_no_stuck_store(self):
        self.flaws("stuck_writes dedupes")
        self.play(behind("balancer", {"s": register()}, like="haproxy", max_in_flight=10000), 1,
                  faults=self.STUCK["faults"], check=[{"liveness": {"within": "12s"}}])
        self.require_violation("liveness")

    def test_a_working_shard_hides_no_stuck_one(self):
        self.flaws("stuck_writes")
        self.play(behind("shard_router", {"s": register(), "r": RAFT}), 1,
                  faults=self.STUCK["faults"], check=[{"liveness": {"within": "6s"}}])
        stuck = self.require_violation("liveness", code="class_unanswered")
        self.assertRegex(stuck["sentence"], r"write\D+0\b")  # The number is that of the shard.

    def test_a_guessed_quorum_accuses_nobody_and_stated_voters_settle_it(self):
        scenario = {"duration": "1s", "workload": LOAD, "check": ["liveness"],
                    "nodes": {"s": register(3, operations=["read", "write", "administer"])}}
        self.flaws("only_n1 dedupes")
        self.sweep(scenario, 12, 0, options="--profile none")
        self.assertEqual(self.summary()["held"], 12)
        line = ('{"do":"observe","fact":{"reconfigured":'
                '{"index":0,"voters":7,"outgoing":0,"learners":0}}}')
        self.flaws("only_n1 dedupes " + line)
        self.sweep(scenario, 12, 1, options="--profile none")
        self.require_violation("liveness", code="no_answer")
        self.flaws("only_n1 dedupes " + line.replace("7", "1"))
        self.sweep(scenario, 12, 0, options="--profile none")
        self.assertEqual(self.summary()["held"], 12)

    def test_a_balancer_without_health_checks_need_not_avoid_a_dead_server(self):
        config = {"like": "haproxy", "policy": "maglev"}
        scenario = {"duration": "1s", "workload": {}, "check": ["liveness"], "nodes": {
            "lb": {"algorithm": "balancer", "members": ["app"], "config": config},
            "app": {"count": 5, "algorithm": "endpoint"}}}
        self.play(scenario, 0, verb="sweep", options="--seeds 1..10 --profile none")

    def test_a_lost_request_that_holds_a_connection_is_no_violation(self):
        scenario = behind("balancer", {"s": RAFT}, like="haproxy", max_in_flight=2)
        scenario["faults"] = [{"at": "1s", "loss": {"rate": "100%", "to": 4, "from": "s"}}]
        scenario["network"] = {"transport": "datagram"}
        self.play(scenario, 2, check=[{"liveness": {"within": "10s"}}])
        require_reason(self.summary(), "proxy_connections_held")
        self.play(scenario, 0, check=["liveness"], options="--set per_try_timeout=1s")

    def test_a_balancer_in_panic_may_keep_asking_a_dead_server(self):
        scenario = behind("balancer", {"s": {"count": 5, "algorithm": "endpoint"}},
                          policy="ring_hash", panic_threshold=0.9)
        self.sweep(scenario, 30, 0, workload={"target": "front", "keys": 1})

    def test_a_collapse_names_its_resource_and_breaks_no_invariant(self):
        scenario = behind("balancer", {"s": RAFT}, timeout="100ms")
        scenario["nodes"]["front"]["cpu"] = {"request": "200ms", "overtake_after": None}
        self.play(scenario, 2, check=[{"liveness": {"within": "2s"}}])
        simulator.require_entry(self.summary()["reasons"], "message", "n4", "cpu",
                                code="resource_overloaded")
        self.assertIn("cpu_overloaded", (self.folder / "out/trace.jsonl").read_text())

    def test_a_transfer_must_succeed_once_the_group_is_healed(self):
        scenario = {"duration": "2s", "workload": LOAD, "check": ["liveness"],
                    "nodes": {"s": {**RAFT, "config": {"check_quorum": True}}},
                    "faults": [{"at": "1s", "loss": "100%", "for": "10ms"},
                               {"at": "1s", "administer": "leader", "optional": True}]}
        self.play(scenario, 0)
        self.assertEqual(self.summary()["checks"]["transfer_succeeds"], 1)
        self.play(scenario, 1, options="--set bug=transfer_vote_refused")
        self.require_violation("transfer_succeeds")

    def test_a_member_must_refute_its_failure(self):
        scenario = {"duration": "80s", "nodes": {"s": {"count": 4, "algorithm": "swim"}},
                    "faults": [{"at": "1s", "pause": 2, "for": "40s"}]}
        self.play(scenario, 0)
        self.play(scenario, 1, options="--set bug=never_refutes")
        self.require_violation("detector_refutation", code="not_refuted", node="n2")

    def test_a_directory_must_fail_over(self):
        self.sweep({"duration": "1s", "workload": LOAD, "nodes": {
            "s": {"count": 3, "algorithm": "shard_server"},
            "d": {"algorithm": "shard_directory", "config": {"bug": "never_fails_over"}}}},
            30, 1, options="--profile none --fail-fast --trace none", check=["liveness"])
        stuck = self.require_violation("liveness", code="class_unanswered")
        # The operation is followed by its shard, the number of its requests, and a time.
        self.assertRegex(stuck["sentence"], r"(read|write)\D+\d+ \D+\d+ \D+\d+\.\d")

    def test_missed_goals_change_the_exit_code_only_on_request(self):
        scenario = {"duration": "1s", "nodes": {"s": RAFT}, "workload": LOAD}
        for option, code in [("", 0), ("--until-covered", 2)]:
            said = self.sweep(scenario, 2, code, options=f"--profile mild {option}")
            self.assertIn(missed_goals(self.summary())[0], said)


@pytest.mark.needs("programs", "detection")
class Costs(Case):
    def test_a_failure_is_replayed_once_for_all_its_files(self):
        boots = []
        for flaws, code in [("", 0), ("forgets", 1)]:
            self.flaws(flaws)
            self.sweep({"duration": "1s", "nodes": {"s": register()}, "workload": LOAD}, 1, code,
                       options="--profile none")
            boots.append(len((self.folder / "boots").read_text()) - sum(boots))
        self.assertEqual(boots[1], boots[0] + 1)
        failure, = self.folder.glob("out/failures/*")
        self.command(f"replay {failure} --allow-programs", 0)

    @pytest.mark.long
    def test_a_stuck_run_that_stays_busy_ends(self):
        self.play({"disk": {"flush": {"uniform": ["200us", "2ms"]}},
                   "nodes": {"server": {**RAFT, "count": 5,
                                        "config": {"bug": "conflict_hint_is_match"}}},
                   "workload": {"clients": 2, "arrivals": {"poisson": "20/s"}, "keys": 2}}, 1,
                  "liveness", verb="sweep", options="--seeds 1..400 --shrink 0s --trace none")
        # About one run in fifty gets stuck.
        runs = csv.DictReader((self.folder / "out/runs.csv").read_text().splitlines())
        spent = [self.allowances_spent(run["seed"]) for run in runs
                 if run["property"] == "liveness"]
        # The first allowance ends a wait that has long had no answer, and the fifth ends any.
        self.assertTrue(any(1 <= each < 1.001 for each in spent), spent)
        self.assertLess(max(spent), 5.001)

    def allowances_spent(self, seed):
        """Returns what the wait after the healing has cost, in the unit of WaitCost."""
        self.command(f"run s.json --seed {seed} --profile default --trace none --out out", 1)
        whole = self.summary()["events"]
        drawn = shutil.copy(self.folder / "out/scenario.resolved.json", self.folder / "drawn.json")
        healed = json.loads(drawn.read_text())["duration"]
        self.command(f"run drawn.json --until {healed} --trace none --out out", (0, 2))
        before = self.summary()["events"]
        return (whole - before) / (20 * before + 200_000)

    @pytest.mark.long
    def test_a_storm_of_messages_ends(self):
        swim = {"count": 4, "algorithm": "swim", "config": {"bug": "never_refutes"}}
        self.play({"duration": "120s", "nodes": {"member": swim}}, 2,
                  verb="sweep", options="--seeds 9..9")
        require_values(notes_in(self.summary()), "inconclusive_runs", reason="message_storm")
        self.assertLess(self.summary()["events"], 4_000_000)

    @pytest.mark.long
    def test_the_progress_line_names_a_slow_seed(self):
        endless = {"duration": "1000h", "nodes": {"s": RAFT}, "budget": {"events": 10**12}}
        (self.folder / "s.json").write_text(json.dumps(endless))
        with simulator.started(*"sweep s.json --seeds 4242 --profile none".split()) as sweep:
            line = sweep.stderr.readline()
        self.assertRegex(line, r"\b4242\b.* \d+ s")
