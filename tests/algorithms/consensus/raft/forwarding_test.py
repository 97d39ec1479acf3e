"""With forward_requests, a client stays with its node. The times here are worked out by hand."""
import json

import simulator
from notes import notes_in, require_note

MS = 1_000_000
# n1 stands for election at once, and so leads. Every message takes 10 ms, and disks take no time.
ELECT_N1 = {"at": "1ms", "fire_timer": {"nodes": 1, "timer": "election"}}
KILL_N1 = {"at": "990ms", "crash": 1}


def cluster(count=3, **config):
    config = {"forward_requests": True, "request_timeout": "3s", **config}
    return {"duration": "6s", "network": {"latency": "10ms"},
            "nodes": {"s": {"count": count, "algorithm": "raft", "config": config}}}


class Forwarding(simulator.Case):
    def answers(self, script, faults=(), **config):
        """Returns the outcome and the latency in milliseconds of each request, as they end."""
        self.play(cluster(**config), (0, 2), faults=[ELECT_N1, *faults],
                  workload={"script": script, "retry_after": None, "timeout": "5s"})
        began, answers = {}, []
        for line in map(json.loads, (self.folder / "out/history.jsonl").read_text().splitlines()):
            if line["type"] == "invoke":
                began[line["process"]] = line["time"]
            elif line["process"] in began:
                answers.append((line["type"], (line["time"] - began[line["process"]]) // MS))
        return answers

    def test_a_follower_costs_one_more_round_trip_and_waits_for_no_heartbeat(self):
        script = [{"at": "1003ms", "server": 1, "write": 1},
                  {"at": "2003ms", "server": 2, "write": 2},
                  {"at": "3003ms", "server": 3, "read": 0}]
        for config in {}, {"reads": "read_index"}, {"max_in_flight": 1}:
            self.assertEqual(self.answers(script, **config), [("ok", 40), ("ok", 60), ("ok", 60)])

    def test_a_write_for_a_dead_leader_waits_for_the_timeout(self):
        (outcome, latency), = self.answers([{"at": "1s", "server": 2, "write": 1}], [KILL_N1])
        self.assertEqual(outcome, "info")
        self.assertTrue(3020 <= latency <= 3020 + 2 * 50, latency)  # A heartbeat takes 50 ms.

    def test_a_write_waits_for_the_first_leader(self):
        # n2 hears of n1 at 31 ms. Then come Forward, a round trip, the commit and the answer.
        self.assertEqual(self.answers([{"at": "0s", "server": 2, "write": 1}]), [("ok", 81)])

    def test_a_new_leader_ends_the_oldest_read_and_serves_the_others(self):
        script = [{"at": f"{at}ms", "server": 2, "read": 0} for at in (1000, 1001, 1002)]
        answers = self.answers(script, [KILL_N1], reads="read_index")
        self.assertEqual([outcome == "ok" for outcome, _ in answers], [False, True, True])

    def test_a_lost_request_for_a_read_index_is_repeated(self):
        cut = {"at": "1s", "cut": {"from": 2, "to": 1}, "for": "30ms"}
        (outcome, latency), = self.answers([{"at": "1s", "server": 2, "read": 0}], [cut],
                                           reads="read_index")
        self.assertEqual(outcome, "ok")
        self.assertTrue(560 <= latency <= 560 + 2 * 50, latency)

    def test_random_faults_find_no_wrong_answer(self):
        workload = {"clients": 3, "arrivals": {"poisson": "30/s"}}
        for count in 1, 3:
            self.sweep(cluster(count), 60, 0, workload=workload)

    def test_no_link_duplicates_a_write_that_its_client_sends_once(self):
        script = [{"at": "1s", "server": 2, "add": 1}, {"at": "2s", "read": 0}]
        self.play(cluster(machine="counter", deduplicate=False), 0, faults=[ELECT_N1],
                  network={"duplicate": "100%"}, workload={"script": script, "retry_after": None})

    def test_a_spare_or_removed_node_turns_clients_away_until_it_is_added(self):
        def order(at, command):
            return {"at": at, "administer": {"nodes": 1, "command": command, "node": 3}}
        script = [{"at": at, "server": 3, "write": 1} for at in ("1100ms", "2s", "4s")]
        removal, addition = order("1s", "remove"), order("3s", "add_learner")
        self.assertEqual(self.answers(script, [addition], voters=2),
                         [("info", 20), ("info", 20), ("ok", 60)])
        self.assertEqual(self.answers(script, [removal, addition], pre_vote=True),
                         [("info", 40), ("info", 20), ("ok", 60)])

    def test_a_request_timeout_below_two_round_trips_gets_a_note(self):
        self.answers([{"at": "1s", "write": 1}], request_timeout="30ms")
        require_note(self.summary(), "short_timeout", setting="nodes.s.config.request_timeout")

    def test_the_clients_of_etcd_do_not_retry_behind_a_balancer_either(self):
        scenario = cluster(like="etcd")
        scenario["nodes"]["lb"] = {"algorithm": "balancer", "members": ["s"]}
        self.play(scenario, 0, workload={"target": "lb"})
        self.assertEqual(notes_in(self.summary(), "writes_may_repeat"), [])

    def test_a_run_of_etcd_replays_although_its_files_have_lost_the_option_like(self):
        """A leader of etcd differs most from the paper's when its own disk is slow."""
        for fault in {"disk_stall": "leader"}, {"slow_disk": {"nodes": "leader", "flush": "90ms"}}:
            self.play(cluster(like="etcd"), 0, faults=[{"at": "3s", "for": "2s", **fault}],
                      workload={"arrivals": {"poisson": "20/s"}})
            self.command("replay out", 0)

    def test_a_follower_catches_up_in_messages_of_limited_size(self):
        for limit, entries in (3500, 3), (10, 1):
            self.play(cluster(max_batch_bytes=limit), 0, options="--trace messages",
                      faults=[ELECT_N1, {"at": "1s", "crash": 3, "for": "3s"}],
                      workload={"arrivals": {"poisson": "20/s"}, "value_size": 1000})
            records = map(json.loads, (self.folder / "out/trace.jsonl").read_text().splitlines())
            sizes = [len(each["fields"]["entries"]) for each in records
                     if (each.get("what"), each.get("name")) == ("sent", "AppendEntries")]
            self.assertEqual(max(sizes), entries)

    def test_the_answer_returns_through_a_balancer(self):
        scenario = cluster()
        scenario["nodes"]["lb"] = {"algorithm": "balancer", "members": ["s"]}
        self.play(scenario, 0, workload={"target": "lb", "start": "2s", "retry_after": None})
        self.assertEqual(self.summary()["metrics"]["failed"], 0)
