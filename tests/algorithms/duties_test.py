"""A service must do its job: bounds, failovers, duties and promises."""
import copy
import json

import pytest

import simulator
from notes import require_reason, require_values
from simulator import shipped

pytestmark = pytest.mark.area

LOAD = {"clients": 2, "arrivals": {"poisson": "50/s"}, "keys": 8, "retry_after": "100ms"}
REPLICAS = {"duration": "3s", "workload": LOAD, "faults": [{"at": "1s", "crash": 1}], "nodes": {
    "replica": {"count": 3, "algorithm": "replica"},
    "monitor": {"count": 3, "algorithm": "replica_monitor"}}}
RAFT = {"duration": "3s", "workload": LOAD, "nodes": {"server": {"count": 5, "algorithm": "raft"}}}
SHARDS = {"duration": "2s", "workload": LOAD, "faults": [{"at": "1s", "crash": 1}], "nodes": {
    "server": {"count": 4, "algorithm": "shard_server"},
    "directory": {"algorithm": "shard_directory", "config": {"shards": 4, "replicas": 2}}}}
LOCKS = {"duration": "5s", "nodes": {
    "app": {"count": 3, "algorithm": "lock_client",
            "config": {"job": {"steps": 2, "step_time": "50ms"}}},
    "cell": {"algorithm": "lock_service", "config": {
        "lease": "800ms", "grace": "1s", "master_timeout": "400ms", "lock_delay": "500ms"}},
    "store": {"algorithm": "raft"}},
    "workload": {"clients": 3, "arrivals": {"poisson": "20/s"}, "operations": {"work": 1},
                 "keys": 8, "timeout": "1s"}}

# n1 leads. Any node confirms `add_voter` only together with the next command, which removes n3.
SLOW_TO_CONFIRM = """import json, sys
sys.stdin.readline()
print('{"protocol": 1, "name": "slow", "operations": ["write", "administer"]}', flush=True)
waiting = []
for event in map(json.loads, sys.stdin):
    facts, answered = [], []
    if event["event"] == "boot":
        facts = [{"elected": {"term": 1}}] if event["self"] == 1 else []
    elif event["operation"] == "write":
        answered = [event]
    elif event["command"] == "add_voter":
        waiting.append(event)
    else:
        facts = [{"reconfigured": {"index": 1, "voters": 3, "outgoing": 0, "learners": 0}}]
        answered = [*waiting, event]
    effects = [{"do": "observe", "fact": each} for each in facts]
    effects += [{"do": "reply", "request": each["request"]} for each in answered]
    print(json.dumps({"effects": effects}), flush=True)
"""


def configured(scenario, group, **options):
    scenario = copy.deepcopy(scenario)
    scenario["nodes"][group].setdefault("config", {}).update(options)
    return scenario


def order(at, command, node, to="leader"):
    return {"at": at, "administer": {"nodes": to, "command": command, "node": node}}


class Bounds(simulator.Case):
    def test_a_missed_bound_is_exit_code_3(self):
        self.play(REPLICAS, 0,
                  expect={"stale_reads": 0, "p50": "< 9ms", "failed": "<=1%", "throughput": ">1.5"})
        self.assertTrue(self.summary()["as_expected"])
        self.play(REPLICAS, 3, "MISSED",
                  expect={"stale_reads": ">0", "write_outage": "<1ms", "unclean_elections": "<=0"})
        self.assertFalse(self.summary()["as_expected"])
        missed = self.summary()["missed"]
        require_values(missed, "bound_missed", metric="stale_reads", relation=">", bound=0, value=0)
        require_values(missed, "bound_missed", metric="write_outage", bound=1_000_000)
        self.command("run out/scenario.resolved.json --out again", 3, "MISSED",
                     *(each["message"] for each in missed))

    def test_a_measure_without_a_value_leaves_its_bound_undecided(self):
        self.play(REPLICAS, 2, faults=[], expect={"detection_time": "<1s"})
        require_values(self.summary()["reasons"], "not_observed", metric="detection_time")

    def test_mistakes_have_a_place_and_a_suggestion(self):
        wrong = REPLICAS | {"expect": {"lost_write": 0, "p99": "<50", "mean": "5ms"}}
        typo = self.play_error(wrong, "unknown_key")
        self.assertEqual((typo["source"], typo["line"], typo["suggestion"]),
                         ("s.json", 1, "lost_writes"))
        for setting in "expect.p99", "expect.mean":
            self.play_error(wrong, "wrong_value", setting)
        self.play_error(RAFT, "unknown_key", '"stale_reads"', expect={"stale_reads": 0})

    def test_a_sweep_judges_bounds_with_and_without_a_profile(self):
        expect = {"p50": "<1ns"}
        self.sweep(REPLICAS, 2, 3, "MISSED", options="--profile none", expect=expect)
        self.assertEqual(self.summary()["missed"], 2)
        self.assertIn("p50", self.summary()["claim"])
        self.assertIn("<failure", (self.folder / "out/junit.xml").read_text())
        self.sweep(REPLICAS, 1, 3, options="--profile default", expect=expect)

    def test_a_run_that_is_cut_short_says_so(self):
        self.play(REPLICAS, 2, budget={"events": 1000}, expect={"p50": "<1ns"})
        require_reason(self.summary(), "cut_short", metric="p50")


class Checks(simulator.Case):
    def finds(self, name, scenario, group, bug, **more):
        """The scenario holds without the mutant. The seeds choose the core that is healed."""
        self.sweep(scenario, 12, 0, options="--profile none", **more)
        self.sweep(configured(scenario, group, bug=bug), 12, 1, options="--profile none", **more)
        self.require_violation(name)

    def test_a_dead_primary_is_replaced(self):
        self.finds("liveness", REPLICAS, "monitor", "never_promotes", check=["liveness"])

    def test_the_last_replica_in_sync_is_restarted(self):
        self.sweep(REPLICAS, 12, 0, options="--profile none", check=["liveness"],
                   faults=[{"at": "500ms", "crash": [2, 3]}, {"at": "2s", "crash": 1}])

    def test_a_replica_rejoins(self):
        self.finds("replica_rejoins", REPLICAS, "replica", "never_readmits", check=["liveness"])

    def test_writes_wait_for_the_minimum_of_replicas(self):
        self.finds("min_in_sync", configured(REPLICAS, "replica", min_insync_replicas=2),
                   "replica", "minimum_ignored", faults=[{"at": "1s", "crash": [2, 3]}])

    def test_a_follower_goes_on_from_a_snapshot(self):
        self.finds("follower_catches_up", configured(RAFT, "server", snapshot_after=20), "server",
                   "snapshots_for_ever", check=["liveness"],
                   faults=[{"at": "500ms", "crash": 5, "for": "1s"}])

    def test_only_voters_stand(self):
        self.finds("only_voters_stand", configured(RAFT, "server", voters=3), "server",
                   "non_voter_stands")

    def test_a_program_may_let_non_voters_stand(self):
        facts = [{"reconfigured": {"index": 0, "voters": 2, "outgoing": 0, "learners": 1}},
                 {"campaigned": {"term": 1}}]
        answer = json.dumps({"effects": [{"do": "observe", "fact": fact} for fact in facts]})
        for may in (False, True):
            hello = json.dumps({"protocol": 1, "name": "eager", "non_voters_stand": may})
            (self.folder / "node.sh").write_text(
                f"read -r e; echo '{hello}'; while read -r e; do echo '{answer}'; done")
            nodes = {"server": {"count": 2, "program": "sh node.sh"}}
            self.play({"duration": "1s", "nodes": nodes}, (0, 2) if may else 1)
            if not may:
                self.require_violation("only_voters_stand")

    def test_a_confirmed_command_takes_effect(self):
        self.finds("command_takes_effect", configured(RAFT, "server", voters=3), "server",
                   "dropped_change_confirmed", check=["liveness"],
                   faults=[order("1s", "add_learner", n) | {"optional": True} for n in (4, 5)])

    def test_a_deposed_leader_confirms_no_members_that_were_replaced(self):
        """Each command to n1 asks for the members that n1 knows, after the others changed them."""
        for needless, undoing, node in ("add_voter", "remove", 4), ("remove", "add_voter", 5):
            faults = [order("1s", "transfer_leadership", 1),
                      {"at": "1.5s", "isolate": 1, "for": "2s"}, order("2.5s", undoing, node),
                      order("3s", needless, node, to=1) | {"optional": True}]
            self.play(configured(RAFT, "server", voters=4), 0, duration="4s", check=["liveness"],
                      faults=faults)
            self.assertEqual(self.summary()["faults"][-1]["outcome"], "unknown")
            self.assertEqual(self.summary()["checks"]["command_takes_effect"], 1)

    def test_a_confirmation_may_come_from_a_node_that_has_stated_no_membership(self):
        (self.folder / "node.py").write_text(SLOW_TO_CONFIRM)
        faults = [order("500ms", "add_voter", 3, to=2), order("600ms", "remove", 3, to=2)]
        self.play({"duration": "1s", "nodes": {"s": {"count": 3, "program": "python3 node.py"}},
                   "workload": {"operations": {"write": 1}}}, 0, faults=faults,
                  check=["liveness", {"except": "linearizable"}])
        self.assertEqual(self.summary()["checks"]["command_takes_effect"], 1)

    def test_a_membership_that_was_replaced_before_the_command_does_not_count(self):
        self.play(configured(RAFT, "server", voters=3, bug="dropped_change_confirmed"), 1,
                  options="--set parallel_writes=true", disk={"flush": "50ms"}, check=["liveness"],
                  faults=[order("2s", "add_learner", 5), order("2.001s", "remove", 5)])
        self.require_violation("command_takes_effect")

    def test_lost_copies_are_restored(self):
        self.finds("copies_restored", SHARDS, "directory", "never_repairs", check=["liveness"])

    def test_a_free_lock_reaches_its_waiter(self):
        holder_dies = {"when": {"what": "stated", "of": "lock_granted"}, "crash": "trigger"}
        self.finds("lock_handed_over", LOCKS, "cell", "lock_delay_never_ends", check=["liveness"],
                   faults=[holder_dies])

    def test_a_lossy_network_excuses_a_duty(self):
        self.sweep(configured(REPLICAS, "replica", bug="never_readmits"), 12, 0,
                   options="--profile none", check=["liveness"], network={"loss": "1%"})

    def test_silences_and_inhibit_rules_mute_what_they_name(self):
        outage = shipped("monitoring/zone_outage")
        silences = [{"matchers": "{zone='b'}", "until": "3m"}]
        self.play(configured(outage, "monitor", silences=silences), (0, 3))
        self.play(configured(outage, "monitor", silences=silences, bug="silence_never_ends"), 1,
                  "alert_muting")

    def test_restarts_back_off(self):
        loop = shipped("recovery/crash_loop")
        self.play(configured(loop, "worker", bug="backoff_never_grows"), 1, "restart_backoff")

    def test_a_refutation_ends_a_suspicion(self):
        members = {"duration": "60s", "nodes": {"member": {"count": 4, "algorithm": "swim"}}}
        self.finds("detector_refutation", members, "member", "refutation_ignored",
                   faults=[{"at": "10s", "pause": 1, "for": "3s"}])
