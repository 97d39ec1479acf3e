"""The result says what has become of each command, and a run needs its commands to take effect."""
import json

import pytest

import simulator
from notes import observed_in, require_reason, require_values

pytestmark = [pytest.mark.area, pytest.mark.needs("raft")]


def group(count=4, algorithm="raft", **config):
    return {"duration": "12s",
            "nodes": {"db": {"count": count, "algorithm": algorithm, "config": config}},
            "workload": {"start": "3s", "arrivals": {"poisson": "50/s"}, "timeout": "1s"}}


def command(at, name, node=None, to="leader", **more):
    return {"at": f"{at}s", "administer": {"nodes": to, "command": name, "node": node}, **more}


def crash(at, node):
    return {"at": f"{at}s", "crash": node}


class Commands(simulator.Case):
    def results(self, scenario, code, *faults):
        self.play(scenario, code, faults=faults)
        return [each for each in self.summary()["faults"] if "administer" in each["fault"]]

    def outcomes(self, scenario, code, *faults):
        return [each["outcome"] for each in self.results(scenario, code, *faults)]

    def stated(self, name):
        lines = (self.folder / "out/trace.jsonl").read_text().splitlines()[1:]
        return [each for each in map(json.loads, lines)
                if each["what"] == "stated" and each["name"] == name]


class Outcomes(Commands):
    def test_a_change_takes_effect_when_it_is_committed(self):
        self.play(group(voters=3), 0, faults=[command(6, "add_voter", 4)], options="--trace full")
        index = self.stated("reconfigured")[-1]["fields"]["index"]
        commits = [each["time"] for each in self.stated("committed")
                   if each["fields"]["index"] >= index]
        self.assertEqual(self.summary()["faults"][0]["took_effect_at"], min(commits))

    def test_a_transfer_takes_effect_when_its_target_is_elected(self):
        results = self.results(group(3), 0, command(5, "transfer_leadership", 1),
                               command(7, "transfer_leadership", 2))
        election = self.stated("elected")[-1]
        self.assertEqual((election["node"], election["time"]), ("n2", results[1]["took_effect_at"]))

    def test_a_refused_command_makes_the_run_inconclusive_unless_it_is_optional(self):
        [result] = self.results(group(3), 2, command(6, "add_learner", 2))
        require_reason(self.summary(), "command_failed", outcome="refused", command="add_learner")
        self.assertIn(self.stated("command_answered")[0]["fields"]["reason"], result["why"])
        self.assertEqual(self.outcomes(group(3), 0, command(6, "add_learner", 2, optional=True)),
                         ["refused"])

    def test_a_follower_refuses_but_does_not_outweigh_the_leader(self):
        for to, code, outcome in ("follower", 2, "refused"), ("all", 0, "took_effect"):
            self.assertEqual(self.outcomes(group(), code, command(6, "remove", 4, to)), [outcome])

    def test_a_command_to_a_dead_node_has_no_known_outcome(self):
        self.assertEqual(self.outcomes(group(), 2, crash(1, 4), command(6, "remove", 3, 4)),
                         ["unknown"])

    def test_a_change_that_is_never_committed_has_not_taken_effect(self):
        faults = command(4, "transfer_leadership", 1), crash(5, [2, 3]), command(6, "remove", 3, 1)
        self.assertEqual(self.outcomes(group(3), 2, *faults), ["took_effect", "unknown"])

    def test_a_lost_command_gets_no_credit_for_what_happens_anyway(self):
        lead = command(4, "transfer_leadership", 1)
        faults = lead, crash(6, 1), command(6.1, "transfer_leadership", to=1)
        self.assertEqual(self.outcomes(group(3), 2, *faults)[1], "unknown")
        faults = lead, crash(5, 3), command(6, "remove", 3, to=3), command(9, "remove", 3)
        self.assertEqual(self.outcomes(group(3), 2, *faults)[1:], ["unknown", "took_effect"])

    def test_a_dropped_command_gets_no_credit_if_its_node_had_a_newer_membership(self):
        scenario = group(5, bug="dropped_change_confirmed") | {"disk": {"flush": "20ms"}}
        faults = command(6, "remove", 4), command(6.03, "add_voter", 4)
        self.assertEqual(self.outcomes(scenario, 2, *faults), ["took_effect", "no_effect"])
        self.assertEqual(self.outcomes(scenario | {"check": ["liveness"]}, 1, *faults),
                         ["took_effect", "no_effect"])
        self.require_violation("command_takes_effect")

    def test_a_transfer_that_the_target_loses_has_no_effect(self):
        faults = (command(4, "transfer_leadership", 1), {"at": "6s", "drop_outbound": 2},
                  command(6, "transfer_leadership", 2))
        quiet = group(3) | {"workload": {"start": "1s", "stop": "3s"}}
        self.assertEqual(self.outcomes(quiet, 2, *faults), ["took_effect", "no_effect"])

    def test_of_a_repeated_command_one_firing_suffices_also_in_a_replay(self):
        faults = {"at": "0s", "crash": 4, "for": "7s"}, command(5.5, "add_voter", 4, every="1s")
        outcomes = self.outcomes(group(voters=3), 0, *faults)
        self.assertEqual(set(outcomes), {"refused", "took_effect"})
        self.command("replay out", 0)

    def test_random_faults_may_defeat_a_command_in_some_runs_but_not_in_most(self):
        for name, code in ("add_voter", 0), ("disable", 2):
            self.sweep(group(voters=3), 20, code, faults=[command(6, name, 4)],
                       options="--profile mild")

    @pytest.mark.needs("multi_paxos")
    def test_multi_paxos_answers_too(self):
        faults = command(5, "add_voter", 4), command(7, "transfer_leadership", 1)
        self.assertEqual(self.outcomes(group(algorithm="multi_paxos", voters=3), 2, *faults),
                         ["took_effect", "refused"])

    @pytest.mark.needs("balancing")
    def test_a_command_passes_through_a_balancer(self):
        scenario = group(voters=3)
        scenario["nodes"]["lb"] = {"algorithm": "balancer", "members": ["db"]}
        scenario["workload"]["target"] = "lb"
        outcomes = self.outcomes(scenario, 0, command(5, "disable", 4, "lb"))
        self.assertEqual(outcomes, ["took_effect"])


class Rules(Commands):
    def test_a_new_voter_catches_up_under_load_and_then_counts(self):
        faults = crash(5, 1), command(7, "add_voter", 4), command(8, "remove", 1), crash(9, 2)
        self.assertEqual(self.outcomes(group(voters=3), 0, *faults), ["took_effect"] * 2)
        self.assertLess(self.summary()["metrics"]["failed"], 0.05)

    def test_the_paper_refuses_a_voter_that_never_starts_and_etcd_is_stuck_with_it(self):
        faults = crash(0, 2), command(7, "add_voter", 2, optional=True)
        self.assertEqual(self.outcomes(group(2, voters=1), 0, *faults), ["refused"])
        self.assertEqual(self.summary()["metrics"]["failed"], 0)
        etcd = group(2, voters=1, like="etcd")
        self.assertEqual(self.outcomes(etcd, 0, *faults), ["took_effect"])
        require_values(observed_in(self.summary()), "too_few_running", running=1, voters=2)

    def test_only_the_paper_lets_one_of_two_remove_the_other(self):
        faults = command(4, "transfer_leadership", 1), crash(6, 2), command(6.05, "remove", 2, 1)
        self.assertEqual(self.outcomes(group(2), 0, *faults), ["took_effect"] * 2)
        self.assertEqual(self.outcomes(group(2, membership_rules="etcd"), 2, *faults)[1], "unknown")

    def test_an_outage_is_explained_by_the_voters_of_its_time(self):
        faults = {"at": "4s", "crash": [1, 2], "for": "3s"}, command(9, "set_voters", [3, 4, 5])
        self.results(group(5, voters=3), 0, *faults)
        require_values(observed_in(self.summary()), "too_few_running", running=1, voters=3)

    def test_a_spare_that_has_heard_nothing_does_not_decide_who_votes(self):
        self.results(group(5, voters=3), 0, command(5, "add_voter", 4), crash(7, [1, 2, 3, 4]))
        require_values(observed_in(self.summary()), "too_few_running", running=0, voters=4)

    def test_etcd_is_not_accused_if_only_the_removed_leader_knows_of_its_removal(self):
        scenario = group(2, membership_rules="etcd") | {
            "network": {"latency": "20ms"}, "check": ["agreement", "liveness"]}
        scenario["workload"]["arrivals"] = {"poisson": "200/s"}
        self.results(scenario, 2, command(4, "transfer_leadership", 1), command(10, "remove", 1),
                     {"at": "10.025s", "drop_outbound": 1, "for": "1s"})
        require_reason(self.summary(), "change_unfinished")

    def test_a_removed_follower_of_etcd_does_not_depose_the_leader(self):
        scenario = group(3, like="etcd 3.4") | {"duration": "40s"}
        scenario["workload"]["arrivals"] = {"poisson": "1/s"}
        self.play(scenario, 0, options="--trace facts",
                  faults=[command(4, "transfer_leadership", 1), command(12, "remove", 3)])
        self.assertLess(self.stated("elected")[-1]["time"], 5e9)

    def test_sweeps_find_nothing_under_the_rules_of_etcd(self):
        for config in {"like": "etcd"}, {"membership_rules": "etcd"}, {"parallel_writes": True}:
            self.sweep(group(voters=3, **config), 150, 0)


class ParallelWrites(Commands):
    def test_a_leader_states_each_commit_before_anyone_hears_of_it(self):
        faults = [{"at": "4s", "disk_stall": "leader", "for": "600ms"},
                  {"at": "4500ms", "crash": "leader", "for": "500ms"}]
        self.play(group(3, parallel_writes=True), 0, faults=faults, duration="6s",
                  options="--trace full")
        lines = (self.folder / "out/trace.jsonl").read_text().splitlines()[1:]
        stated, appended, ahead = {}, {}, 0
        for each in map(json.loads, lines):
            node = each["node"]
            if each["what"] == "stated" and each["name"] in ("committed", "appended"):
                indexes = stated if each["name"] == "committed" else appended
                indexes[node] = each["fields"]["index"]
                ahead += stated.get(node, 0) > appended[node]
            elif each["what"] == "sent" and each["name"] == "AppendEntries":
                self.assertLessEqual(each["fields"]["commit_index"], stated.get(node, 0))
            elif each["what"] == "sent" and each["name"] == "Response":
                if each["fields"]["response"]["outcome"] == "ok":
                    self.assertLessEqual(each["state"]["commit_index"], stated[node])
        self.assertGreater(ahead, 0)
