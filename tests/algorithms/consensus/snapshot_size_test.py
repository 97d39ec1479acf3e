"""Snapshots, checkpoints and stored values take the time of NIC and disk."""
import json

import pytest

from notes import observed_in, require_values
from simulator import Case

pytestmark = pytest.mark.area

LOGS = {"raft": {"snapshot_after": 20}, "multi_paxos": {"checkpoint_every": 20},
        "viewstamped_replication": {"checkpoint_every": 20}}


def lagging(algorithm, value_size=0, **options):
    """n3 misses the writes to all 50 keys, and returns at 10 s. The NIC sends 10 MB a second."""
    return {"duration": "25s", "network": {"latency": "100us"}, "nic": {"bandwidth": "80Mbit/s"},
            "nodes": {"s": {"count": 3, "algorithm": algorithm,
                            "config": {**LOGS[algorithm], **options}}},
            "workload": {"start": "1s", "arrivals": {"poisson": "30/s"}, "stop": "9s", "keys": 50,
                         "operations": {"write": 1}, "value_size": value_size},
            "faults": [{"at": "100ms", "crash": 3, "for": "9900ms"}]}


class SnapshotSize(Case):
    def installs(self, scenario, **more):
        """The seconds that n3 needs, and the bytes of the chunks."""
        self.play(scenario, 0, **more)
        lines = (self.folder / "out/trace.jsonl").read_text().splitlines()[1:]
        own = [each for each in map(json.loads, lines) if each["node"] == "n3"]
        done = next(each for each in own
                    if each.get("name") in ("snapshot_installed", "checkpointed"))
        return done["time"] / 1e9 - 10, sum(
            each["fields"]["of"]["bytes"] for each in own if each.get("name") == "SnapshotChunk")

    def test_the_size_follows_from_the_values_or_from_the_option(self):
        for algorithm in LOGS:
            self.assertEqual(self.installs(lagging(algorithm))[1], 0)
            self.assertAlmostEqual(self.installs(lagging(algorithm, 20_000))[1], 1e6, delta=6e4)
            seconds, size = self.installs(lagging(algorithm, snapshot_size=50_000_000))
            self.assertAlmostEqual(seconds, 5, delta=0.4, msg=algorithm)
            self.assertEqual(size, 50_000_000)

    def test_an_outage_names_the_download(self):
        scenario = lagging("raft", snapshot_size=50_000_000)
        scenario["faults"].append({"at": "10s", "crash": 2})
        del scenario["workload"]["stop"]
        self.play(scenario, 0)
        require_values(observed_in(self.summary()), "fetching_snapshot", node="n3")

    def under_load(self, algorithm, code, **options):
        """A download takes 3 s, in which the log grows by 90 entries. n3 has missed 270."""
        scenario = lagging(algorithm, snapshot_size=30_000_000, max_batch_bytes=100_000, **options)
        del scenario["workload"]["stop"]
        self.play(scenario, code, expect={"catch_up_time": "<40s"})
        return self.summary()["metrics"]["catch_up_time_ns"] / 1e9

    def test_a_short_log_needs_one_snapshot_after_another(self):
        for algorithm in "raft", "viewstamped_replication":
            self.assertEqual(self.under_load(algorithm, 3, trailing_entries=20), 15)
            require_values(self.summary()["findings"], "replica_behind", node="n3", snapshots=4)
            require_values(self.summary()["missed"], "bound_missed", unfinished=True)

    def test_a_longer_log_needs_one_snapshot_or_none(self):
        for algorithm in LOGS:
            is_diskless = algorithm == "viewstamped_replication"
            for entries, seconds in (160, 3.2), (1000, 3.2 if is_diskless else 0):
                self.assertAlmostEqual(self.under_load(algorithm, 0, trailing_entries=entries),
                                       seconds, delta=0.3, msg=algorithm)
        self.assertAlmostEqual(self.under_load("raft", 0, compaction_pause="1s"), 3.2, delta=0.3)

    def test_a_limit_judges_the_whole_of_a_catch_up_that_outlasts_the_run(self):
        for algorithm in LOGS:
            for limit, code in ("<4s", 3), ("<6s", 0):
                self.play(lagging(algorithm, snapshot_size=50_000_000), code, duration="12s",
                          expect={"catch_up_time": limit})
                require_values(self.summary()["findings"], "replica_behind", since=10**10)

    def test_a_spare_node_is_not_behind(self):
        for algorithm in "raft", "multi_paxos":
            self.play(lagging(algorithm, voters=2), 0, faults=[], expect={"catch_up_time": "<1s"})

    def test_a_download_soon_leaves_a_dead_source(self):
        scenario = lagging("raft", snapshot_size=30_000_000)
        scenario["faults"].append({"at": "11s", "crash": "leader"})
        self.assertLess(self.installs(scenario)[0], 1 + 1 + 3)

    def test_a_node_that_downloads_does_not_stand_for_election(self):
        scenario = lagging("multi_paxos", snapshot_size=500_000_000)
        del scenario["workload"]["stop"]
        self.sweep(scenario, 10, 0, network={"latency": "40ms", "transport": "tcp"}, nic={},
                   expect={"longest_outage": "<3s"})

    def test_a_lost_chunk_is_fetched_again(self):
        for algorithm in LOGS:
            scenario = lagging(algorithm, snapshot_size=5_000_000, max_batch_bytes=50_000)
            self.assertLess(self.installs(scenario, network={"loss": "5%"})[0], 8)

    def test_a_large_chunk_delays_heartbeats(self):
        for chunk, keeps_leader in (100_000, True), (5_000_000, False):
            self.play(lagging("raft", snapshot_size=20_000_000, max_batch_bytes=chunk), 0)
            elections = (self.folder / "out/trace.jsonl").read_text().count('"name":"elected"')
            self.assertEqual(elections == 1, keeps_leader)

    def test_an_installed_snapshot_waits_for_the_disk_and_an_own_one_shares_it(self):
        for algorithm in "raft", "multi_paxos":
            scenario = lagging(algorithm, snapshot_size=50_000_000)
            seconds, _ = self.installs(scenario, nic={}, disk={"bandwidth": "400Mbit/s"},
                                       expect={"p50": ">20ms", "p90": "<150ms"})
            self.assertAlmostEqual(seconds, 1, delta=0.2)

    def test_a_quorum_store_sends_its_values(self):
        self.play(lagging("raft", 100_000), 0, faults=[], expect={"p50": ">10ms"},
                  nodes={"s": {"count": 3, "algorithm": "quorum_store"}})

    @pytest.mark.long
    def test_a_slow_download_is_no_violation(self):
        for algorithm in LOGS:
            scenario = lagging(algorithm, snapshot_size=2_000_000_000, max_batch_bytes=100_000)
            self.sweep(scenario, 100, (0, 2), faults=[], duration="4s",
                       workload={"arrivals": {"poisson": "50/s"}})
            self.assertEqual(self.summary()["violated"], 0)
