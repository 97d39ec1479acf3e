"""The findings of a run agree with its trace and its history."""
import collections
import json

from notes import codes_of, require_values
from simulator import Case, shipped


class Findings(Case):
    def tell(self, name, code=0, options="--trace facts", **more):
        self.shown = self.play(shipped(name), code, options=options, **more)
        self.told = self.summary()["findings"]
        for finding in self.told:
            self.assertIn(finding["message"] + ".", self.shown)

    def find(self, code, **values):
        return require_values(self.told, code, **values)

    def lines(self, file):
        return list(map(json.loads, (self.folder / "out" / file).read_text().splitlines()))

    def facts(self, name):
        return [each for each in self.lines("trace.jsonl") if each.get("name") == name]

    def near(self, value, expected):
        self.assertAlmostEqual(value / expected, 1, delta=0.006)

    def test_split_votes_are_the_terms_in_which_a_quorum_voted_in_vain(self):
        self.tell("guide/split_vote")
        self.find("split_vote", term=1, candidates=["n1", "n4"], votes=[2, 2], terms=1)
        self.assertIn("elections_only", codes_of(self.summary()["notes"]))
        self.command("replay out", 0)
        for seed in range(1, 9):
            self.tell("guide/split_vote", seed=seed, duration="20s", faults=[
                {"at": "0s", "loss": "30%", "for": "9s"},
                {"at": "0s", "latency": {"add": "150ms"}, "for": "9s"}])
            terms = collections.defaultdict(collections.Counter)
            for vote in self.facts("vote_granted"):
                terms[vote["fields"]["term"]][vote["fields"]["candidate"]] += 1
            split = [term for term, votes in terms.items()
                     if max(votes.values()) < 3 <= sum(votes.values())]
            told = [(each["values"]["term"], each["values"]["terms"]) for each in self.told
                    if each["code"] == "split_vote"]
            self.assertEqual(told, [(split[0], len(split))] if split else [])

    def test_without_a_workload_a_fault_must_lead_to_an_election(self):
        idle = {"duration": "3s", "nodes": {"db": {"count": 3, "algorithm": "raft"}}}
        for target, code in (("all", 2), ("follower", 2), ("leader", 0)):
            self.sweep(idle, 3, code, faults=[{"at": "1s", "crash": target}])
        self.assertIn("elections_only", codes_of(self.summary()["reservations"]))

    def test_without_a_workload_the_verdict_tells_of_a_lasting_lack_of_a_leader(self):
        for target, impact in (("all", "leaderless"), ("leader", None)):
            self.tell("guide/split_vote", duration="9s", expect={"elections": ">= 1"},
                      faults=[{"at": "4s", "crash": target}])
            self.assertEqual(self.summary().get("impact", {}).get("code"), impact)
        group = {"count": 3, "algorithm": "raft"}
        self.play({"nodes": {"a": group, "b": group}, "expect": {"elections": ">= 1"}}, 0,
                  faults=[{"at": "2s", "crash": "b"}, {"at": "6s", "crash": "a"}])
        self.assertEqual(self.summary()["impact"]["values"]["from"], 2 * 10**9)

    def test_a_vote_that_is_still_open_is_not_split(self):
        self.tell("guide/split_vote", code=2, duration="105ms", faults=[
            {"at": "100ms", "fire_timer": {"nodes": [1, 2, 3], "timer": "election"}}])
        self.assertNotIn("split_vote", codes_of(self.told))

    def test_a_sentence_names_the_group_and_its_values_do_not(self):
        self.tell("guide/uneven", faults=[{"at": "19s", "crash": "slow/n9"}])
        self.assertIn("slow/" + self.find("servers_ejected")["first"], self.shown)
        self.assertEqual([each["node"] for each in self.lines("trace.jsonl")
                          if each.get("what") == "crashed"], ["n9"])
        self.play(shipped("guide/uneven"), 65, faults=[{"at": "1s", "crash": "fast/n9"}])

    def test_the_leaders_and_the_outage_between_them(self):
        # An outage begins with a request, so frequent requests make it as long as the gap.
        self.tell("quick/raft_leader_crash", duration="6s",
                  workload={"clients": 1, "arrivals": {"periodic": "250/s"}})
        first, second = self.facts("elected")
        leaders = self.find("leaders_elected", first=first["node"], last=second["node"])
        self.near(leaders["last_at"], second["time"])
        successes = [each["time"] for each in self.lines("history.jsonl") if each["type"] == "ok"]
        gap, end = max((b - a, b) for a, b in zip(successes, successes[1:]))
        outage = self.find("outage")
        self.assertAlmostEqual(outage["downtime_ns"] / gap, 1, delta=0.05)
        self.near(outage["to"], end)

    def test_a_harmless_fault_is_no_outage_and_a_lasting_one_has_no_end(self):
        self.tell("quick/raft_leader_crash",
                  faults=[{"at": "3s", "crash": "follower", "for": "1s"}])
        self.assertNotIn("outage", codes_of(self.told))
        self.tell("viewstamped_replication/too_many_crashes")
        end = self.summary()["measured_until"]
        self.find("outage", to=end)
        last = next(each for each in self.summary()["outages"] if each["to"] == end)
        self.assertIn("no_leader", codes_of(last["observed"]))

    def test_a_time_without_requests_is_no_outage(self):
        script = [{"at": at, "write": 1} for at in ("1s", "2.1s", "50s")]
        self.tell("quick/raft_leader_crash", (0, 2), duration="60s", expect=None, check=[],
                  workload={"script": script, "timeout": "5s"},
                  faults=[{"at": "2s", "crash": "all", "for": "6s"}])
        outage = self.find("outage", **{"from": 2.1e9})
        self.assertTrue(5e9 <= outage["downtime_ns"] < 5.1e9, outage)

    def test_the_clients_behind_a_partition_are_named(self):
        self.tell("guide/regions")
        self.find("few_clients_failed", clients=["c1"])

    def test_a_second_chosen_value_is_told(self):
        self.tell("bugs/paxos_no_ballots")
        self.assertEqual(len(set(self.find("value_chosen")["chosen"])), 2)

    def test_the_chosen_value_is_the_decided_one(self):
        for name, fast in ("paxos/partition", False), ("fast_paxos/no_conflict", True):
            self.tell(name)
            choice = self.find("value_chosen", fast=fast)
            self.assertEqual({each["fields"]["value"] for each in self.facts("decided")},
                             set(choice["chosen"]))
            self.assertEqual(len(choice["voters"]), 4 if fast else 3)

    def test_the_share_of_the_fast_path_is_that_of_its_goal(self):
        self.tell("epaxos/hot_key")
        self.assertAlmostEqual(self.find("fast_path_share")["fast"],
                               self.summary()["coverage"]["epaxos.fast_path"], delta=2)

    def test_the_times_of_a_lock_add_up(self):
        self.tell("locks/holder_crash")
        held, since, gaps, free_since = collections.Counter(), {}, [], None
        end = {"what": "end", "time": self.summary()["time"]}
        for each in self.lines("trace.jsonl")[1:] + [end]:
            what = each.get("name") if each["what"] == "stated" else each["what"]
            if what in ("lock_granted", "end") and not since and free_since is not None:
                gaps.append(each["time"] - free_since)
            if what == "lock_granted":
                since[each["node"]] = each["time"]
            elif what in ("lock_released", "crashed", "end"):
                for node in [node for node in since if each.get("node", node) == node]:
                    held[node] += each["time"] - since.pop(node)
                    free_since = each["time"]
        lock = self.find("lock_held")
        for node, time in held.items():
            self.near(lock["held_ns"][lock["holders"].index(node)], time)
        self.near(lock["vacant_ns"], sum(gaps))
        self.near(lock["longest_vacancy_ns"], max(gaps))
        self.find("no_holders_overlap")
        self.tell("locks/paused_holder")
        self.find("holders_overlap")

    def test_each_alert_follows_its_own_fault(self):
        self.tell("monitoring/latency")
        leader = self.facts("elected")[0]["node"]
        page = self.find("alert_paged", alert="SlowRequests", fault="latency")
        self.near(page["delay_ns"], page["at"] - 50e9)
        page = self.find("alert_paged", alert="Restarted", instance=leader, fault="down",
                         fault_node=leader)
        self.near(page["delay_ns"], page["at"] - 200e9)
        self.tell("monitoring/flapping")
        page = self.find("alert_paged")
        self.near(page["delay_ns"], page["at"] - 50e9)

    def test_the_share_that_moved_stands_beside_the_ideal(self):
        self.tell("placement/consistent_hashing")
        told = self.find("replicas_moved")
        self.assertEqual(told["servers_changed"] / told["servers"], 0.1)
        self.near(told["moved"] / told["replicas"], self.summary()["metrics"]["moved_replicas"])

    def test_the_queues_of_the_slow_servers_make_the_tail(self):
        self.tell("guide/uneven", options="--trace none")
        largest = self.summary()["slowest"]["parts"][0]
        self.assertEqual((largest["spent"], largest["place"]), ("waiting", "slow"))

    def test_an_ejection_is_told(self):
        self.tell("balancing/black_hole", options="--trace none")
        self.assertEqual(self.find("servers_ejected", first="n7")["at"] // 1e9, 5)

    def test_a_participant_in_doubt(self):
        self.tell("two_phase_commit/coordinator_recovers")
        self.assertGreater(self.find("longest_in_doubt", released=True)["held_ns"], 0.9e9)

    def test_a_zero_is_shown_only_with_a_bound(self):
        self.tell("replication/quorum_store", expect={"stale_reads": 0})
        self.assertIn("stale_reads 0 %", self.shown)
        self.assertRegex(self.shown, r"operations \D*0 %")
        self.assertNotIn("lost_writes", self.shown)

    def test_a_run_that_is_cut_short_still_tells(self):
        self.tell("locks/chubby", 2, "--until 1s", expect=None)
        self.find("no_lock_held")
