"""The sentences of a run agree with its trace and its history."""
import collections
import json
import re

from simulator import Case, shipped

UNITS = {"us": 1e3, "ms": 1e6, "s": 1e9}
SPAN = r"([\d.]+ (?:us|ms|s))"


def nanoseconds(words):
    number, unit = words.split()
    return float(number) * UNITS[unit]


class Findings(Case):
    def tell(self, name, code=0, options="--trace facts", **more):
        self.shown = self.play(shipped(name), code, options=options, **more)
        self.told = self.summary()["findings"]
        for sentence in self.told:
            self.assertIn(f"{sentence}.", self.shown)

    def find(self, pattern):
        found = [each for each in map(re.compile(pattern).search, self.told) if each]
        self.assertTrue(found, self.told)
        return found[0].groups()

    def lines(self, file):
        return list(map(json.loads, (self.folder / "out" / file).read_text().splitlines()))

    def facts(self, name):
        return [each for each in self.lines("trace.jsonl") if each.get("name") == name]

    def near(self, words, expected):
        self.assertAlmostEqual(nanoseconds(words) / expected, 1, delta=0.006)

    def test_the_leaders_and_the_outage_between_them(self):
        # An outage begins with a request, so frequent requests make it as long as the gap.
        self.tell("quick/raft_leader_crash", duration="6s",
                  workload={"clients": 1, "arrivals": {"periodic": "250/s"}})
        first, second = self.facts("elected")
        at, = self.find(f"^{first['node']} was elected at .*, then {second['node']} at {SPAN}")
        self.near(at, second["time"])
        successes = [each["time"] for each in self.lines("history.jsonl") if each["type"] == "ok"]
        gap, end = max((b - a, b) for a, b in zip(successes, successes[1:]))
        length, _, until = self.find(f"No request succeeded for {SPAN}, from {SPAN} to {SPAN}")
        self.assertAlmostEqual(nanoseconds(length) / gap, 1, delta=0.05)
        self.near(until, end)

    def test_a_harmless_fault_is_no_outage_and_a_lasting_one_has_no_end(self):
        self.tell("quick/raft_leader_crash",
                  faults=[{"at": "3s", "crash": "follower", "for": "1s"}])
        self.assertNotIn("No request succeeded", self.shown)
        self.tell("viewstamped_replication/too_many_crashes")
        self.find("to the end of the run: .*no leader from")

    def test_a_time_without_requests_is_no_outage(self):
        script = [{"at": at, "write": 1} for at in ("1s", "2.1s", "50s")]
        self.tell("quick/raft_leader_crash", (0, 2), duration="60s", expect=None, check=[],
                  workload={"script": script, "timeout": "5s"},
                  faults=[{"at": "2s", "crash": "all", "for": "6s"}])
        self.find("^No request succeeded for 5.0. s, from 2.100 s")

    def test_the_clients_behind_a_partition_are_named(self):
        self.tell("guide/regions")
        self.find("^All failed requests were those of c1$")

    def test_a_second_chosen_value_is_told(self):
        self.tell("bugs/paxos_no_ballots")
        self.find("then the other value")

    def test_the_chosen_value_is_the_decided_one(self):
        for name, words in (("paxos/partition", "ballot"),
                            ("fast_paxos/no_conflict", "the fast ballot")):
            self.tell(name)
            value, voters = self.find(rf"The value (\d+) was chosen at .*, in {words} .* of (.*)")
            self.assertEqual({str(each["fields"]["value"]) for each in self.facts("decided")},
                             {value})
            self.assertEqual(voters.count("n") - 1, 4 if "fast" in name else 3)

    def test_the_share_of_the_fast_path_is_that_of_its_goal(self):
        self.tell("epaxos/hot_key")
        share, count = self.find(r"([\d.]+) % of (\d+) instances")
        self.assertAlmostEqual(float(share) / 100 * int(count),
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
        for node, time in held.items():
            self.near(*self.find(f"{node} for {SPAN}"), time)
        total, longest = self.find(f"nobody held it for {SPAN}, at most {SPAN}")
        self.near(total, sum(gaps))
        self.near(longest, max(gaps))
        self.find("^No client took a lock while")
        self.tell("locks/paused_holder")
        self.find("a client took a lock that another believed to hold")

    def test_each_alert_follows_its_own_fault(self):
        self.tell("monitoring/latency")
        leader = self.facts("elected")[0]["node"]
        for alert, fault, began in (("SlowRequests", r"a fault of the network \(latency\)", 50e9),
                                    (f"Restarted of {leader}", f"the crash of {leader}", 200e9)):
            paged, delay = self.find(f"The alert {alert} was paged at {SPAN}, {SPAN} after {fault}")
            self.near(delay, nanoseconds(paged) - began)
        self.tell("monitoring/flapping")
        paged, delay = self.find(f"was paged at {SPAN}, {SPAN} after")
        self.near(delay, nanoseconds(paged) - 50e9)

    def test_the_share_that_moved_stands_beside_the_ideal(self):
        self.tell("placement/consistent_hashing")
        moved, = self.find(r"([\d.]+) % of the replicas moved; the ideal .* is 10.0 %")
        self.assertIn(f"moved_replicas {moved} %", self.shown)

    def test_only_a_long_queue_is_called_overloaded(self):
        self.tell("balancing/unequal_round_robin", options="--trace none")
        self.find("^n3 and n4 became overloaded")
        self.tell("balancing/unequal_weighted", options="--trace none")
        self.assertNotIn("overloaded", self.shown)
        self.tell("balancing/unequal_round_robin", options="--trace none",
                  faults=[{"at": "1s", "pause": 3, "for": "1ms"}])
        self.find("^n4 became overloaded")
        self.find("^At n3, ")
        for change in ("network.loss=15% --until 20s", "network.latency=50ms --until 450ms"):
            self.tell("quick/balancing_equal", (0, 2), f"--trace none --set {change}", expect=None)
            self.assertNotIn("overloaded", self.shown)

    def test_an_ejection_is_told(self):
        self.tell("balancing/black_hole", options="--trace none")
        self.find("took n7 out of service at 5")

    def test_a_participant_in_doubt(self):
        self.tell("two_phase_commit/coordinator_recovers")
        self.assertGreater(nanoseconds(*self.find(f"held its lock for {SPAN}$")), 0.9e9)

    def test_a_zero_is_shown_only_with_a_bound(self):
        self.tell("replication/quorum_store", expect={"stale_reads": 0})
        self.assertIn("stale_reads 0 %", self.shown)
        self.assertIn("0 % failed", self.shown)
        self.assertNotIn("lost_writes", self.shown)

    def test_a_run_that_is_cut_short_still_tells(self):
        self.tell("locks/chubby", 2, "--until 1s", expect=None)
        self.find("No client held a lock")
