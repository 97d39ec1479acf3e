"""A pass shows work, nobody is accused falsely, and figures do not mislead."""
import copy
import csv
import json
import re
import shutil

import pytest

import simulator
from notes import notes_in, require_note, require_reason, require_values
from simulator import shipped

pytestmark = pytest.mark.area

RAFT = {"duration": "2s", "nodes": {"server": {"count": 3, "algorithm": "raft"}},
        "workload": {"arrivals": {"poisson": "20/s"}}}
PAGED = {"duration": "3m", "faults": [{"at": "40s", "crash": 2, "for": "100s"}], "nodes": {
    "server": {"count": 3, "algorithm": "heartbeat"},
    "monitor": {"algorithm": "monitor", "config": {
        "interval": "10s", "rules": [{"alert": "Down", "expr": "up == 0", "for": "20s"}]}},
    "pager": {"algorithm": "pager", "config": {
        "expect": [{"fault": "crash", "alert": "Down", "within": "100s"}]}}}}
RESIZE = {"duration": "5m", "disk": {"flush": "1ms"}, "check": ["reconciled"], "nodes": {
    "worker": {"count": 3, "algorithm": "worker"},
    "store": {"algorithm": "cluster_store", "config": {"services": [
        {"tasks": 2, "megabytes": 10, "updates": [{"at": "100s", "megabytes": 20}]}]}},
    "controller": {"algorithm": "controller",
                   "config": {"toleration": "30s", "bug": "resize_not_resumed"}}},
    "faults": [{"when": {"what": "persisted", "node": "store", "repeated": True},
                "crash": "controller", "for": "1s"}]}
# A node that states the facts in the file `facts` when it boots, and answers requests only if the
# file `serves` names their operation. The node keeps nothing.
STAND_IN = """read -r hello; read -r facts <facts; read -r serves <serves
echo '{"protocol":1,"name":"idle","operations":["read","write","cas","propose","work",'\\
'"delete","acquire","release"]}'
while read -r e; do
  id=${e#*\\"request\\":}; id="${id%%]*}]"; asked=${e#*\\"operation\\":\\"}; outcome=failed
  case " $serves " in *" ${asked%%\\"*} "*) outcome=ok ;; esac
  case $e in
    *'"event":"boot"'*) echo "{\\"effects\\":$facts}" ;;
    *'"event":"request"'*)
      printf '{"effects":[{"do":"reply","request":%s,"outcome":"%s"}]}\\n' "$id" $outcome ;;
    *) echo '{}' ;;
  esac
done
"""


def behind(algorithm, options, **group):
    """The groups of a balancer with these options before three nodes."""
    return {"proxy": {"algorithm": "balancer", "members": ["back"], "config": options},
            "back": {"count": 3, "algorithm": algorithm, **group}}


class Case(simulator.Case):
    def why_undecided(self, check):
        """Returns the code of the reason why a check has decided nothing in the last run."""
        self.assertEqual(self.summary()["checks"][check], 0)
        return self.summary()["undecided"][check]["code"]

    def stand_in(self, facts=(), serves=""):
        (self.folder / "idle.sh").write_text(STAND_IN)
        (self.folder / "serves").write_text(serves + "\n")
        (self.folder / "facts").write_text(
            json.dumps([{"do": "observe", "fact": fact} for fact in facts]) + "\n")
        return {"count": 3, "program": "sh idle.sh"}


class NoFalsePass(Case):
    def test_a_deadline_after_the_end_decides_nothing(self):
        self.play(RESIZE, 2)
        self.assertEqual(self.why_undecided("reconciled"), "ended_before_deadline")
        self.assertEqual(self.summary()["checks"], {"reconciled": 0})
        self.play(RESIZE, 1, duration="15m")
        self.require_violation("reconciled", code="not_as_wanted")
        self.play(RESIZE, 0, check=[])
        self.assertEqual(self.why_undecided("reconciled"), "ended_before_deadline")
        self.play(RESIZE, 2, check=[], options="--until 200s")
        self.assertEqual(self.why_undecided("reconciled"), "cut_short")
        self.play(RESIZE, 2, check=["reconciled", "attempt_fencing"])
        require_reason(self.summary(), "ended_before_deadline", check="reconciled")
        self.play(PAGED, 2, "Down", "n2", "140.000 s", duration="50s")
        require_reason(self.summary(), "ended_before_deadline", check="fault_alerted")
        self.play(RAFT, 2, check=["stable_leader"])
        require_reason(self.summary(), "ended_before_deadline", limit_ns=15e9)
        self.play(RAFT, 0, check=["stable_leader", "quorum_liveness"], duration="4s")
        deaf = [{"at": "1s", "loss": {"rate": "100%"}}]
        self.play(RAFT, 2, check=["quorum_liveness"], duration="4s", faults=deaf)
        require_reason(self.summary(), "ended_before_deadline", limit_ns=15e9)

    @pytest.mark.long
    def test_a_named_check_must_decide_something(self):
        self.play(RAFT, 2, check=["fencing", "shard_ownership"])
        require_reason(self.summary(), "no_check_decided")
        self.play(RAFT, 2, "fencing", check=["fencing", "agreement"])
        self.assertEqual(self.summary()["checks"]["fencing"], 0)
        for name, check in (("detection/swim", "detector_own_pause"),
                            ("balancing/random", "picks_least_loaded"),
                            ("balancing/two_choices", "weights_honoured"),
                            ("locks/chubby", "session_health")):
            scenario = {**shipped(name), "faults": [], "check": [check]}
            scenario.pop("statistics", None)
            self.play(scenario, 2, options="--until 20s")
            require_reason(self.summary(), "no_check_decided")

    def test_a_service_must_have_had_something_to_do(self):
        for algorithm in ("swim", "heartbeat"):
            nodes = {"member": {"count": 5, "algorithm": algorithm}}
            self.play({"nodes": nodes}, 2, duration="1ms")
            require_reason(self.summary(), "idle_algorithm", algorithm=algorithm)
            self.play({"nodes": nodes}, 2, network={"loss": "100%"})
            require_reason(self.summary(), "idle_algorithm")
            self.play({"nodes": nodes}, 0)
            self.play({"nodes": nodes}, 0, faults=[{"at": "9990ms", "crash": 1}])
            self.assertEqual(self.why_undecided("detector_completeness"), "ended_before_deadline")
        monitor = {"algorithm": "monitor", "config": {"interval": "1m"}}
        self.play(RAFT, 2, nodes={**RAFT["nodes"], "m": monitor})
        require_reason(self.summary(), "idle_algorithm", algorithm="monitor")
        empty = copy.deepcopy(RESIZE)
        empty["nodes"]["store"]["config"] = {}
        self.play(empty, 2, faults=[], check=[])
        require_reason(self.summary(), "idle_algorithm", algorithm="cluster_store")

    def test_every_kind_of_operation_must_succeed(self):
        sink = {**RAFT, "nodes": {"server": self.stand_in(serves="write")}}
        sink["workload"] = {**RAFT["workload"], "operations": {"read": 1, "write": 1}}
        self.play(sink, 2)
        require_reason(self.summary(), "operation_never_succeeded", operation="read")
        self.sweep(sink, 5, 1)
        self.require_violation("liveness", "read", code="class_unanswered")
        self.sweep(sink, 5, 2, options="--profile none")
        require_values(notes_in(self.summary()), "inconclusive_runs", reason="no_read_after_write")
        self.play(RAFT, 0, workload={"script": [{"at": "1s", "cas": {"expected": 5, "value": 6}}]})

    def test_a_history_is_a_test_only_if_a_read_could_see_a_write(self):
        forgetful = {"nodes": {"server": self.stand_in(serves="read write")}, "duration": "2s",
                     "check": ["linearizable"]}
        read, write = {"at": "1s", "read": 0}, {"at": "1500ms", "write": 1}
        for workload in ({"operations": {"write": 1}}, {"operations": {"read": 1}},
                         {"keys": 1_000_000, "operations": {"read": 1, "write": 1}},
                         {"script": [read, write]}):
            self.play(forgetful, 2, workload=workload)
            require_reason(self.summary(), "no_read_after_write")
        self.sweep(forgetful, 5, 2, workload={"operations": {"write": 1}})
        require_values(notes_in(self.summary()), "starved_runs", runs=5,
                       reason="no_read_after_write")
        self.play(forgetful, 1, workload={"script": [write, {**read, "at": "1900ms"}]})

    def test_a_balancer_that_passes_no_job_on_is_no_plain_queue(self):
        server = self.stand_in(serves="work")
        jobs = {"workload": {"operations": {"work": 1}}}
        self.play(jobs, 0, nodes={"server": server})
        self.play(jobs, 2,
                  nodes={"b": {**server, "members": ["e"]}, "e": {"algorithm": "endpoint"}})
        require_reason(self.summary(), "idle_algorithm", algorithm="endpoint")

    @pytest.mark.long
    def test_a_stand_in_that_does_nothing_useful_passes_in_no_area(self):
        watching = {"detects_within": "1h", "recovers_within": "1h", "max_delay": "1s"}
        areas = {
            "quick/raft_five_nodes": [{"elected": {"term": 1}}], "quick/paxos_duel": [],
            "balancing/random": [{"policy_set": {"rule": "random"}}],
            "replication/primary_backup": [], "locks/chubby": [],
            "placement/consistent_hashing": [], "monitoring/crash": [], "recovery/node_crash": [],
            "detection/swim": [{"believes": {"member": 1}}, {"watching": watching}]}
        for name, facts in areas.items():
            scenario = shipped(name)
            workload = scenario.get("workload", {})
            if "target" in workload:
                del workload["target"]
            for serves in ("", "write"):
                with self.subTest(area=name, serves=serves):
                    idle = {"nodes": {"server": {**self.stand_in(facts, serves), "count": 1}},
                            "duration": "20s", **({"workload": {
                                "arrivals": {"poisson": "5/s"},
                                "operations": workload.get("operations", {"work": 1})}}
                                if workload else {})}
                    if idle.get("workload", {}).get("operations") == {"write": 1}:
                        idle["workload"]["operations"]["read"] = 1
                    self.play(idle, (1, 2))
                    self.sweep(idle, 2, (1, 2))

    def test_a_sweep_counts_starved_runs_and_holds_in_spite_of_them(self):
        rare = {**RAFT["workload"], "operations": {"read": 1, "write": 40}}
        self.sweep(RAFT, 20, 0, options="--profile none", workload=rare)
        require_values(notes_in(self.summary()), "starved_runs", reason="operation_never_asked")
        self.assertEqual(self.summary()["starved"], self.summary()["inconclusive"])
        self.assertIn('errors="0"', (self.folder / "out/junit.xml").read_text())
        # The work of one cell excuses no other cell.
        self.sweep(RAFT, 20, 2, options="--profile none --vary operations.write=1,1000000",
                   workload=rare)
        self.sweep(RAFT, 5, 2, options="--profile none", budget={"events": 30})
        require_values(notes_in(self.summary()), "inconclusive_runs", reason="event_budget_spent")


class NoFalseAccusation(Case):
    def test_max_fails_may_skip_an_endpoint(self):
        faults = [{"at": "1s", "fail_requests": "ill", "for": "1s"}]
        config = {"policy": "smooth_weighted_round_robin", "max_fails": 1}
        self.play({"duration": "5s", "workload": {"arrivals": {"periodic": "10/s"}}, "nodes": {
            "balancer": {"algorithm": "balancer", "members": ["well", "ill"],
                         "config": config},
            "well": {"algorithm": "endpoint"}, "ill": {"algorithm": "endpoint"}},
            "faults": faults}, 0)

    def test_a_proxy_promises_and_serves_only_what_its_members_do(self):
        for mode in ("proxy", "direct"):
            lossy = behind("quorum_store", {"mode": mode}, config={"r": 1, "w": 1})
            self.sweep(RAFT, 20, (0, 2), nodes=lossy)
        self.play_error(RAFT, "unsupported", '"add"', "quorum_store", nodes=lossy,
                        workload={"operations": {"add": 1}})
        self.play_error(RAFT, "invalid_config", "nodes.a.members",
                        nodes={"a": {"count": 2, "algorithm": "balancer"}})

    def test_a_sweep_demands_no_progress_that_the_scenario_rules_out(self):
        for config in ({"per_try_timeout": "30ms"}, {"autoscale": {}},
                       {"autoscale": {"startup_time": "5m"}}):
            self.sweep(RAFT, 40, (0, 2), nodes={
                "balancer": {"algorithm": "balancer", "members": ["e"], "config": config},
                "e": {"count": 6, "algorithm": "endpoint", "config": {"service": "1ms"}}})
        self.sweep(RAFT, 20, (0, 2), network={"topology": {"random": 0.5}})

    @pytest.mark.long
    def test_progress_behind_a_proxy_needs_a_quorum_of_its_members(self):
        for mode, algorithm in (("direct", "raft"), ("proxy", "raft"), ("proxy", "endpoint")):
            nodes = behind(algorithm, {"mode": mode})
            self.play(RAFT, 0, nodes=nodes, duration="3m", check=["quorum_liveness"],
                      faults=[{"at": "2s", "crash": "back"}])
        sticky = {"mode": "direct", "policy": "jump_hash", "hash_on": "client"}
        self.sweep(RAFT, 30, (0, 2), nodes=behind("raft", sticky))

    def test_an_algorithm_without_leaders_owes_no_stable_one(self):
        self.play(RAFT, 2, duration="60s", check=["stable_leader"],
                  nodes={"server": {"count": 3, "algorithm": "epaxos"}})
        require_reason(self.summary(), "leaderless_algorithm")

    def test_a_slow_disk_is_a_fault_and_its_alert_keeps_its_name(self):
        alert = "ClientsKeepRetryingTheirWritesForLong"
        self.play({"duration": "2m", "nodes": {
            "store": {"algorithm": "raft"},
            "monitor": {"algorithm": "monitor", "config": {
                "interval": "5s", "route": {"group_wait": "1s"},
                "rules": [{"alert": alert, "expr": "rate(requests_total[20s]) > 2"}]}},
            "pager": {"algorithm": "pager", "config": {
                "expect": [{"fault": "node", "alert": alert, "within": "1m"}]}}},
            "workload": {"arrivals": {"periodic": "1/s"}, "operations": {"write": 1},
                         "timeout": "30s", "retry_after": "100ms"},
            "faults": [{"at": "30s", "slow_disk": {"nodes": 1, "flush": "600ms"}, "for": "40s"}]},
            0)
        self.assertEqual(self.summary()["metrics"]["false_alerts"], 0)
        trace = (self.folder / "out/trace.jsonl").read_text()
        self.assertIn(f'"alertname":"{alert}"', trace)
        self.assertIn('"what":"imposed","name":"slow_flush"', trace)

    def test_an_expected_page_belongs_to_the_faults_of_the_scenario(self):
        self.play(PAGED, 0)
        self.sweep(PAGED, 8, 0, options="--profile default")
        self.sweep(PAGED, 1, 1, options="--profile default --set rules.0.for=5m")
        self.play(PAGED, 2, faults=[])
        require_reason(self.summary(), "expected_fault_missing")
        self.play(PAGED, 1, options="--set rules.0.for=5m")
        self.require_violation("fault_alerted", "Down", "n2", code="never_paged")

    def test_a_run_that_is_cut_short_misses_no_deadline(self):
        self.play(PAGED, 2, options="--until 20s")
        require_reason(self.summary(), "ended_before_faults")
        self.command("replay out", 0, "INCONCLUSIVE")
        self.play(PAGED, 2, options="--set rules.0.for=5m --until 170s")
        require_reason(self.summary(), "cut_short", check="fault_alerted")
        self.play(RESIZE, 2, duration="15m", options="--until 899s")
        dead = [{"at": "0s", "crash": "all", "for": "1s"}]
        slow = "--set 'election_timeout=[\"5s\",\"6s\"]'"
        late = {"duration": "4s", "faults": dead,
                "check": [{"liveness": {"heal": "scheduled", "within": "1s"}}]}
        self.play(RAFT, 1, options=slow, **late)
        self.play(RAFT, 2, options=slow + " --until 3s", **late)

    def test_until_ends_the_checks_that_go_on_after_the_duration(self):
        for check in ("liveness", {"liveness": {"heal": "all"}}):
            for until in (1_500, 2_001):
                self.play(RAFT, 2, check=[check], options=f"--until {until}ms")
                require_reason(self.summary(), "cut_short", check="liveness")
                self.assertEqual(self.summary()["time"], until * 1_000_000)
        self.sweep(RAFT, 10, (0, 2), options="--until 1500ms")
        with open(self.folder / "out/runs.csv", encoding="utf-8") as file:
            self.assertEqual(max(int(row["sim_ns"]) for row in csv.DictReader(file)), 1.5e9)

    def test_a_violation_of_safety_counts_up_to_the_cut(self):
        self.play(shipped("bugs/raft_vote_not_persisted"), 0, "VIOLATED", options="--until 207ms")

    def test_a_sweep_of_a_finite_workload_can_hold(self):
        paxos = {"duration": "3s", "nodes": {"acceptor": {"count": 3, "algorithm": "paxos"}},
                 "network": {"latency": {"uniform": ["2ms", "20ms"]}}, "disk": {"flush": "1ms"}}
        script = [{"at": f"{295 + 5 * i}ms", "client": i, "propose": i} for i in (1, 2, 3)]
        self.sweep(paxos, 300, 0, workload={"clients": 3, "script": script})
        self.sweep(paxos, 300, 0, workload={"clients": 3, "stop": "1s"})
        self.sweep(RAFT, 50, 0,
                   check=[{"liveness": {"heal": "scheduled", "within": "1s"}}],
                   workload={"script": [{"at": "1s", "write": 1}, {"at": "2s", "read": 0}]})
        require_note(self.summary(), "liveness_heals_core", setting="check.liveness")
        self.sweep(paxos, 5, 2, check=["liveness"], workload={"clients": 3, "script": script})
        require_values(notes_in(self.summary()), "starved_runs", reason="nothing_asked")

    def test_a_recording_that_ends_in_a_backlog_accuses_nobody(self):
        burst = {"replay": {"requests": [{"at": "1.5s"}] * 20 + [
            {"at": f"{at}ms"} for at in range(2100, 5000, 100)]}}
        servers = {"endpoint": {"service": "500ms"},
                   "redlock": {"servers": "redis", "job": {"step_time": "200ms"}}}
        for algorithm, config in servers.items():
            nodes = {"front": {"algorithm": "balancer", "members": ["back"],
                               "config": {"timeout": "1s"}},
                     "back": {"algorithm": algorithm, "config": config}}
            if algorithm == "redlock":
                nodes["redis"] = {"count": 3, "algorithm": "redlock_server"}
            scenario = {"duration": "2s", "nodes": nodes, "check": ["liveness"],
                        "workload": {"arrivals": burst, "operations": {"work": 1}, "keys": 1}}
            self.play(scenario, 2)
            require_reason(self.summary(), "recording_overloads")

    def test_a_recording_whose_last_request_was_answered_is_not_called_unanswered(self):
        late = {"replay": {"requests": [{"at": "1s"}, {"at": "2100ms"}]}}
        scenario = {"duration": "2s", "nodes": {"s": {"algorithm": "raft", "count": 3}},
                    "check": ["liveness"], "workload": {"arrivals": late}}
        self.play(scenario, 2)
        require_reason(self.summary(), "clients_idle")

    def test_a_sweep_is_not_held_to_goals_that_its_workload_cannot_reach(self):
        scenario = shipped("quick/raft_five_nodes")
        scenario["workload"]["operations"] = {"write": 1}
        self.assertNotIn("raft.read", self.sweep(scenario, 30, (0, 2)))
        panics = {"algorithm": "balancer", "members": ["e"], "config": {"panic_threshold": "50%"}}
        self.assertNotIn("nobody_up", self.sweep(RAFT, 5, (0, 2), nodes={
            "balancer": panics, "e": {"count": 3, "algorithm": "endpoint"}}))
        self.sweep(shipped("locks/chubby"), 20, 0, " raft.")  # Only missed goals are named.


class Figures(Case):
    def rate(self, **workload):
        self.play(RAFT, 0, duration="10s", options="--trace none", check=workload.pop("check", []),
                  workload={"arrivals": {"periodic": "200/s"}, **workload})
        return self.summary()["operations"]["ok_per_second"]

    def test_a_rate_divides_by_the_time_in_which_the_workload_ran(self):
        for workload in ({"start": "5s"}, {"start": "1s", "stop": "3s"},
                         {"start": "1s", "check": [{"liveness": {"operations": 200}}]}):
            self.assertAlmostEqual(self.rate(**workload), 200, delta=2)
        late = {"start": "1s", "arrivals": {"periodic": "200/s"}}
        self.sweep(RAFT, 2, 0, options="--profile none", workload=late)
        with open(self.folder / "out/grid.csv", encoding="utf-8") as file:
            self.assertAlmostEqual(float(next(csv.DictReader(file))["ok_per_second"]), 200, delta=3)

    def test_goodput_does_so_too(self):
        for duration in ("1m", "10m"):
            self.play({"nodes": {"gpu": {"algorithm": "inference_server"}}, "duration": duration,
                       "workload": {"arrivals": {"periodic": "1/s"}, "stop": "40s",
                                    "timeout": "1m", "inference": {"warmup": "0s"}}}, 0)
            self.assertAlmostEqual(self.summary()["metrics"]["goodput"], 1, delta=0.25)

    def test_open_requests_show_in_every_table(self):
        queue = {"duration": "2s", "workload": {"arrivals": {"periodic": "500/s"}},
                 "nodes": {"e": {"algorithm": "endpoint", "config": {"service": "10ms"}}}}
        self.assertRegex(self.play(queue, 0), r"\b80\d \D*80\.\d %")
        self.assertRegex(self.sweep(queue, 1, 0, options="--profile none --vary rate=50/s,500/s"),
                         r"500/s [\d .%s]* failed \(ok: [\d. s]*\) [\d .%]* 80\.\d % open")
        self.assertRegex((self.folder / "out/summary.md").read_text(), r"\| 80\.\d % open \|")
        self.assertRegex(self.command("compare s.json --vary rate=50/s,500/s --seeds 1..2", 0),
                         r"500/s: .*80\.\d %")

    def test_a_claim_names_its_cause_and_has_one_probability(self):
        self.sweep(RAFT, 3, (0, 2))
        self.assertNotIn("%", self.summary()["claim"])
        self.sweep(RAFT, 10, (0, 2))
        self.assertRegex(self.summary()["claim"], r"< \d+ %.*95 %")
        racy = json.loads((simulator.ROOT / "tests/sweep/racy_vote.json").read_text())
        mutant = {**racy, "expect": None,
                  "workload": {"script": [{"at": "200ms", "write": 1}]}, "duration": "330ms"}
        text = self.sweep(mutant, 30, 1)
        self.assertGreater(self.summary()["inconclusive"], 0)
        kind, = self.summary()["failures"]
        # The verdict and the failure give the same interval.
        self.assertEqual(len(re.findall(rf"{kind['at_least']}\D+{kind['at_most']}", text)), 2, text)
        (self.folder / "corpus").mkdir()
        shutil.copy(next(self.folder.glob("out/failures/*/repro.json")),
                    self.folder / "corpus/vote.repro.json")
        self.sweep(RAFT, 2, 1, options="--profile none --corpus corpus")
        self.assertIn("corpus/vote.repro.json", self.summary()["claim"])

    def test_epaxos_has_decisions(self):
        self.play(RAFT, 0, nodes={"server": {"count": 3, "algorithm": "epaxos"}})
        self.assertAlmostEqual(self.summary()["nodes"]["decisions"],
                               self.summary()["operations"]["ok"], delta=3)
