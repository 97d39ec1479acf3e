"""Checks the story of scenarios/platform, step by step."""
import json
import pathlib
import unittest

import pytest

import simulator
from simulator import ROOT

pytestmark = pytest.mark.gate

SCENARIO = ROOT / "scenarios" / "platform" / "platform.json"
PAUSED, CUT, HEALED = 41, 61, 151
MASTER, EAST_DIRECTORY, EAST_AGENT, OTHER_AGENTS, EAST_SERVERS = 12, 6, 9, (10, 11), {1, 4}
MACHINE = {1, 6, 9, 12, 15}
ZONE_OF = {1: "east", 2: "west", 3: "north", 4: "east", 5: "west"}
PATHS = {"lock_delay": "nodes.cell.config.lock_delay", "pages": "nodes.pager.config.expect",
         "toleration": "nodes.controller.config.toleration"}


class Run:
    """A run that must hold."""

    def __init__(self, *options, trace="facts", **settings):
        simulator.ballast("run", SCENARIO, *simulator.settings(settings, PATHS), *options,
                          "--trace", trace, "--trace-cap", 1_000_000, "--out", "out")
        self.summary = json.loads(pathlib.Path("out/summary.json").read_text())
        assert self.summary["trace"]["left_out"] == 0
        self.trace = pathlib.Path("out/trace.jsonl").read_text().splitlines()

    def records(self, name, what="stated", **match):
        """The fields of facts or messages, with their time `at` and their node `on`."""
        named = f'"name":"{name}"'
        found = [dict(r["fields"], at=r["time"] / 1e9, on=int(r["node"][1:]), peer=r.get("peer"))
                 for r in (json.loads(line) for line in self.trace if named in line)
                 if r.get("what") == what]
        return [each for each in found if match.items() <= each.items()]

    def times(self, name, **match):
        return [each["at"] for each in self.records(name, **match)]

    def forwarded(self):
        """The requests that the balancers have sent."""
        return [each for each in self.records("Request", "sent") if each["on"] in (18, 19)]

    def placement(self, at):
        """The primary and the set of replicas of each shard."""
        return {s["shard"]: (s["replicas"][0], set(s["replicas"]))
                for s in self.records("shard_placed") if s["at"] < at}

    def outage_end(self):
        """The end of the longest time without an answer."""
        answers = self.times("returned", outcome="ok")
        return max(zip(answers, answers[1:]), key=lambda gap: gap[1] - gap[0])[1]


class Story(unittest.TestCase):
    seed = 1
    bystanders = 0

    @classmethod
    def setUpClass(cls):
        page = {"fault": "link", "alert": "ZoneDown", "within": "35s", "once": True}
        cls.story = Run(trace="messages", seed=cls.seed, pages=[page])

    def assert_in_order(self, *times):
        self.assertEqual(list(times), sorted(times))

    def test_0_the_faults_hit_the_master_and_the_active_directory(self):
        first, second = self.story.records("cell_changed", kind="elect")[:2]
        self.assertEqual(first["key"], MASTER)
        self.assert_in_order(first["at"], PAUSED, second["at"], CUT)
        self.assertEqual(self.story.records("edit_committed")[0]["on"], EAST_DIRECTORY)

    def test_1_only_the_paused_machine_is_suspected(self):
        doubts = [b for b in self.story.records("believes")
                  if b["belief"]["status"] != "alive" and b["at"] < CUT]
        self.assertEqual({b["member"] for b in doubts}, MACHINE)
        self.assertEqual(doubts[0]["belief"]["status"], "suspected")
        jeopardy = self.story.times("session_changed", state="jeopardy")[0]
        self.assert_in_order(PAUSED, doubts[0]["at"], jeopardy)

    def test_2_sessions_in_the_other_zones_are_in_jeopardy_and_do_not_expire(self):
        for agent in OTHER_AGENTS:
            changes = self.story.records("session_changed", on=agent)
            self.assertEqual([c["state"] for c in changes[:3]], ["safe", "jeopardy", "safe"])
            self.assert_in_order(PAUSED, changes[1]["at"], changes[2]["at"], CUT)
            self.assertEqual({c["session"] for c in changes}, {changes[0]["session"]})
            self.assertEqual(changes[-1]["state"], "safe")

    def test_3_the_lock_moves_after_expiry_and_lock_delay(self):
        (lost,) = self.story.records("session_changed", state="expired")
        self.assertEqual(lost["on"], EAST_AGENT)
        (expired,) = self.story.times("cell_changed", kind="expire", session=lost["session"])
        first, second = self.story.times("cell_changed", kind="grant")
        self.assert_in_order(first, PAUSED, CUT, expired, second - 60, expired + 2)
        self.assert_in_order(second, self.story.outage_end(), second + 3)

    def test_4_the_stale_token_is_offered_and_refused(self):
        edits = self.story.records("edit_committed")
        self.assert_in_order(*(e["token"] for e in edits))
        self.assertLess(self.story.times("edit_committed", on=EAST_DIRECTORY)[-1], CUT)

        def stale(what, kind):
            return {m["on"] for m in self.story.records("Journal", what, kind=kind)
                    if m["at"] >= HEALED and m["ballot"]["round"] < edits[-1]["token"]}
        self.assertEqual(stale("received", "append"), {7, 8})
        self.assertEqual(stale("sent", "appended"), set())
        marked_down = self.story.records("server_marked", up=False)
        self.assertEqual({m["server"] for m in marked_down}, EAST_SERVERS)

    def test_5_two_monitors_fire_seven_alerts_each_and_page_once(self):
        for monitor in 20, 21:
            self.assertEqual(len(self.story.records("alert_changed", on=monitor, firing=True)), 7)
        (page,) = self.story.records("paged")
        self.assertEqual(page["alert"]["alertname"], "ZoneDown")
        self.assert_in_order(CUT + 15 + 10, page["at"], CUT + 35)  # `for` and `group_wait`

    def test_6_the_controller_notices_the_faults_and_evicts_nothing(self):
        changes = [c for c in self.story.records("cluster_changed") if c["action"] != "join"]
        self.assertEqual({c["machine"] for c in changes}, EAST_SERVERS)
        for server in EAST_SERVERS:
            unknown, ready = (c for c in changes if c["machine"] == server)
            self.assertEqual([unknown["action"], ready["action"]], ["mark_unknown", "mark_ready"])
            self.assert_in_order(PAUSED, unknown["at"], HEALED, ready["at"])

    def test_7_the_shards_leave_the_zone_and_return_to_their_places(self):
        before = self.story.placement(PAUSED)
        self.assertEqual([len({ZONE_OF[r] for r in on}) for _, on in before.values()], [3] * 8)
        self.assertEqual([on for _, on in self.story.placement(HEALED).values()], [{2, 3, 5}] * 8)
        self.assertEqual(self.story.placement(HEALED + 29), before)

    def test_8_telemetry_alone_names_the_paused_machine_first(self):
        printed = simulator.ballast("diagnose", f"{SCENARIO}@{self.seed}", "--observed", "--json",
                                    code=(0, 2))
        first = json.loads(printed.stdout)["suspects"][:len(MACHINE) + self.bystanders]
        machine = {f"n{node}" for node in MACHINE}
        self.assertIn(first[0]["place"], machine)
        self.assertLessEqual(machine, {s["place"] for s in first})
        self.assertAlmostEqual(first[0]["evidence"][0]["from_ns"] / 1e9, PAUSED, delta=2)

    def test_the_balancers_skip_the_zone_while_it_is_cut_off(self):
        forwarded = self.story.forwarded()
        for start, servers in (PAUSED - 15, 5), (HEALED - 15, 3), (HEALED + 14, 5):
            used = {r["peer"] for r in forwarded if start < r["at"] < start + 15}
            self.assertEqual(len(used), servers)


@pytest.mark.long
class AnotherSeed(Story):
    seed = 2
    bystanders = 1  # the calls to a healthy server fail while it waits for the paused replica


@pytest.mark.long
class Variations(unittest.TestCase):
    def test_without_the_lock_delay_the_outage_is_a_minute_shorter(self):
        self.assertAlmostEqual(Run().outage_end() - Run(lock_delay="0s").outage_end(), 60, delta=2)

    def test_the_controller_drains_servers_after_the_toleration_and_takes_them_back(self):
        run = Run(toleration="30s")
        first, second = run.times("cluster_changed", action="evict")
        unknown = run.times("cluster_changed", action="mark_unknown")[0]
        self.assertAlmostEqual(first - unknown, 30, delta=0.1)
        self.assertGreaterEqual(second - first, 10)
        drained = {m["server"] for m in run.records("server_marked") if not m["in"]}
        self.assertEqual(drained, EAST_SERVERS)
        self.assertEqual(run.placement(HEALED + 29), run.placement(PAUSED))

    def test_the_directory_keeps_its_lock_through_jeopardy(self):
        run = Run(duration="70s", faults=[{"at": "41s", "pause": MASTER, "for": "20s"}])
        _, jeopardy, safe = run.times("session_changed", on=EAST_AGENT)
        self.assertGreater(safe - jeopardy, 5)  # the hold_limit
        self.assertEqual(len(run.records("cell_changed", kind="grant")), 1)

    def test_only_the_resolution_follows_the_story(self):
        run = Run(duration="8m")
        self.assertEqual([page["news"] for page in run.records("paged")], ["firing", "resolved"])
        for change in "shard_placed", "cluster_changed", "cell_changed":
            self.assertLess(run.times(change)[-1], HEALED + 29)

    def test_a_balancer_that_suspects_all_servers_forwards_in_a_panic(self):
        run = Run(trace="messages", duration="50s", faults=[{"at": "15s", "crash": "server"}],
                  panic_threshold="50%")
        late = {r["peer"] for r in run.forwarded() if r["at"] > 45}
        self.assertEqual(len(late), 5)

    def test_random_options_leave_the_masters_agreed_on_the_lock_delay(self):
        faults = [{"at": "8s", "crash": EAST_AGENT}, {"at": "32s", "crash": MASTER}]
        (self.folder / "profile.json").write_text(json.dumps(
            {"name": "options", "vary_options": 1, "network": 0, "liveness": 0}))
        run = Run("--profile", "profile.json", duration="80s", faults=faults)
        holders = {c["session"] for c in run.records("cell_changed", kind="grant")}
        self.assertGreater(len(holders), 1)
