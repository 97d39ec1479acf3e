"""Notes on settings without effect, and the options that a variant cannot change."""
import copy
import json
import re

import pytest

from commands import Case
from notes import require_note
from simulator import ROOT

pytestmark = pytest.mark.area

SCENARIOS = ROOT / "scenarios"


def changed(scenario, settings):
    """A copy with a value for each path. A path that begins with a dot is an option of group a."""
    result = copy.deepcopy(scenario)
    for path, value in settings.items():
        *steps, last = full(path).split(".")
        place = result
        for step in steps:
            place = place[int(step)] if isinstance(place, list) else place.setdefault(step, {})
        if isinstance(place, list):
            place[int(last):int(last) + 1] = [copy.deepcopy(value)]
        else:
            place[last] = copy.deepcopy(value)
    return result


def full(path):
    return "nodes.a.config" + path if path.startswith(".") else path


def cluster(algorithm, count=3, **others):
    return {"name": "x", "duration": "3s",
            "nodes": {"a": {"algorithm": algorithm, "count": count}, **others},
            "workload": {"clients": 2, "arrivals": {"poisson": "60/s"}},
            "faults": [{"at": "500ms", "crash": 1, "for": "700ms"}]}


def shipped(name, group, **settings):
    """A shipped scenario in which a is the name of this group."""
    text = (SCENARIOS / f"{name}.json").read_text()
    scenario = json.loads(text.replace(f'"{group}": {{', '"a": {', 1))
    return changed(scenario, settings)


RAFT = cluster("raft")
REPLICA = cluster("replica", monitor={"algorithm": "replica_monitor", "count": 3})
STORE = cluster("quorum_store")
SHARDS = changed(cluster("shard_directory", 1, b={"algorithm": "shard_server", "count": 5}),
                 {"workload.target": "b", "workload.keys": 20, "faults.0.crash": 2})
ENDPOINT = changed(cluster("endpoint", 1), {"faults": []})
BALANCER = changed(cluster("balancer", 1, b={"algorithm": "endpoint", "count": 4}), {
    "nodes.a.members": ["b"], "workload.arrivals.poisson": "200/s", "workload.keys": 50,
    "faults.0.crash": 2,
    "faults.1": {"at": "0s", "fail_requests": {"nodes": "b", "share": "20%", "after_work": True}}})
INFERENCE = changed(cluster("inference_server", 1), {
    "workload.inference": {"answer": 10}, "workload.arrivals.poisson": "10/s", "faults": []})
ROUTER = changed(BALANCER, {"nodes.b": {"algorithm": "inference_server", "count": 4},
                            "faults": BALANCER["faults"][:1],
                            "workload.inference": {"answer": 10}, ".timeout": "1m"})
DETECTOR = {"name": "x", "duration": "20s", "faults": [{"at": "3s", "crash": 1, "for": "9s"}]}
HEARTBEAT = changed(DETECTOR, {"nodes.a": {"algorithm": "heartbeat", "count": 3}})
SWIM = changed(DETECTOR, {"nodes.a": {"algorithm": "swim", "count": 5}})
RULE = {"alert": "Down", "expr": "up == 0"}
MONITOR = {"name": "x", "duration": "200s", "faults": [{"at": "20s", "crash": 1}], "nodes": {
    "b": {"algorithm": "raft", "count": 3,
          "config": {"heartbeat": "1s", "election_timeout": ["5s", "10s"]}},
    "a": {"algorithm": "monitor", "config": {"interval": "15s", "rules": [RULE]}}}}
PAGED = changed(MONITOR, {"nodes.pager.algorithm": "pager"})
LOCKS = changed(cluster("lock_client", 2, cell={"algorithm": "lock_service"},
                        store={"algorithm": "raft"}), {"duration": "20s"})
WORKERS = shipped("recovery/node_crash", "worker", **{"nodes.store.config.machines": "a"})
CONTROLLER = shipped("recovery/sharded_store", "controller")
SCRIPT = {"workload": {"script": [{"at": "1s", "write": 1}, {"at": "2s", "read": 0}]}}
REPLAY = {"workload.arrivals": {"replay": [{"at": "1s", "key": 1}, {"at": "2s", "key": 2}]},
          "workload.keys": 3}
TRACE = {"workload": {"inference": {"trace": [
    {"timestamp": 1000 * i, "input_length": 300, "output_length": 20} for i in range(3)]}}}
DETECTED = {"failure_detector": {"heartbeat": {"detector": {"interval": "50ms",
                                                            "timeout": "200ms"}}}}
ZONES = {"network.zones": [{"name": "us", "nodes": [1, "client"]}, {"name": "eu", "nodes": [2, 3]}],
         "network.zone_latency": [{"between": ["us", "eu"], "latency": "9ms"}]}
ZIPF = {"zipf": 2}

# A scenario, the settings that leave some options unused, and values for these options.
UNUSED = [
    (RAFT, {}, {".clock_drift": "5%", ".trailing_entries": 1, ".unsafe_quorums": True}),
    (RAFT, {}, {".bug": "read_without_quorum"}),
    (RAFT, {".reads": "read_index", "workload.operations.write": 1}, {".follower_reads": True}),
    (cluster("multi_paxos"), {}, {".drift_ppm": 9000, ".unsafe_quorums": True}),
    (cluster("viewstamped_replication"), {}, {".drift_ppm": 9000}),
    (cluster("fast_paxos", 5), {".fast_turns": 0}, {".fast_quorum": 5, ".unsafe_quorums": True}),
    (REPLICA, {".scheme": "asynchronous"},
     {".min_insync_replicas": 3, ".max_lag": "60ms", ".semi_sync_timeout": "1ms",
      ".unclean_election": True}),
    (REPLICA, {".scheme": "semi_synchronous"}, {".min_insync_replicas": 3, ".max_lag": "60ms"}),
    (REPLICA, {".scheme": "craq"}, {".min_insync_replicas": 3, ".local_reads": True}),
    (REPLICA, {}, {".detector.margin": "1ms"}),
    (REPLICA, DETECTED, {".detector.timeout": "60ms", ".detector.method": "nfd_e"}),
    (STORE, {".r": 3, ".w": 3}, {".ask_all": False}),
    (SHARDS, {}, {".range_width": 2, ".scatter_width": 2, ".requests_per_weight": 1,
                  ".load_window": "1ms"}),
    (SHARDS, {".placement": "rendezvous"}, {".virtual_nodes": 1, ".detector.window": 2}),
    (HEARTBEAT, {}, {".detector.threshold": 1, ".detector.min_deviation": "2s",
                     ".detector.acceptable_pause": "2s", ".detector.window": 1}),
    (HEARTBEAT, {".detector.method": "phi_cassandra"}, {".detector.timeout": "1s"}),
    (RAFT, DETECTED, {"failure_detector.heartbeat.detector.margin": "1ms"}),
    (SWIM, {".lifeguard": False},
     {".suspicion_max_timeout_mult": 2, ".awareness_max_multiplier": 2}),
    (SWIM, {".gossip_nodes": 0}, {".gossip_to_the_dead": "1ms"}),
    (LOCKS, {"workload.operations": {"read": 1}},
     {".job": {"steps": 5}, ".readers": "50%", ".ephemeral": True, ".hold_limit": "1ms",
      "nodes.cell.config.health_check": False}),
    (WORKERS, {}, {".backoff": "1s", ".max_backoff": "20s", ".backoff_reset": "1s"}),
    (CONTROLLER, {}, {".grace": "1ms", ".startup_grace": "1ms"}),
    (MONITOR, {}, {".peer_timeout": "1s", ".scrape_timeout": "9s"}),
    (PAGED, {}, {"nodes.pager.config.watchdog_timeout": "1s"}),
    (BALANCER, {}, {".backoff": {}, ".retry_budget": "tokens", ".independent_attempts": False,
                    ".reselections": 2}),
    (BALANCER, {".retries": 1, ".backoff": {}}, {".backoff.multiplier": 9, ".backoff.max": "1ms"}),
    (BALANCER, {".outlier": {"interval": "200ms", "deviations": 0}},
     {".outlier.min_requests": 1, ".outlier.failure_min_requests": 1, ".outlier.min_endpoints": 1}),
    (BALANCER, DETECTED, {".probe_failures": 1}),
    (BALANCER, {".policy.ring_hash.dialect": "haproxy"},
     {".policy.ring_hash.min_ring_size": 8, ".policy.ring_hash.max_ring_size": 2000,
      ".policy.ring_hash.hash_function": "murmur_hash_2"}),
    (BALANCER, {".policy.bounded_load.dialect": "haproxy"},
     {".policy.bounded_load.min_ring_size": 8}),
    (BALANCER, {".policy.least_request.full_scan": True}, {".policy.least_request.choices": 3}),
    (BALANCER, {".policy.power_of_d_choices.choices": 1},
     {".policy.power_of_d_choices.load": "reported"}),
    (BALANCER, {".policy.random_subset": {"policy": {"ring_hash": {}}}},
     {".policy.random_subset.policy.ring_hash.avalanche": False}),
    (ENDPOINT, {}, {".priority_levels": 3}),
    (BALANCER, {}, {".hash_on": "client"}),
    (BALANCER, {".mode": "direct"}, {".timeout": "5ms"}),
    (ENDPOINT, {".kinds": [{"service": "5ms"}]}, {".service": "1ms"}),
    (ENDPOINT, {".discipline": "processor_sharing"}, {".max_wait": "1ms"}),
    (ENDPOINT, {".queue_limit": 0}, {".max_wait": "1ms", ".discipline": "lifo"}),
    (BALANCER, {"nodes.b.config.reports": {}}, {"nodes.b.config.reports.interval": "1ms"}),
    (INFERENCE, {}, {".transfer_token": "1ms", "workload.inference.think": "1s",
                     "workload.inference.context": 5, "workload.inference.trace_block": 5}),
    (INFERENCE, {".step": "5ms", ".prompt_token": "1us", ".running_request": "1us", ".blocks": 900,
                 ".context_token": "9ns", ".request_overhead": "1ms"},
     {".preset": "phi-4-a100"}),
    (INFERENCE, TRACE, {"workload.arrivals": {"periodic": "1/s"}, "workload.inference.prompt": 7,
                        "workload.inference.turns": 3}),
    (RAFT, SCRIPT, {"workload.arrivals": {"periodic": "1/s"}, "workload.start": "2s",
                    "workload.stop": "1ms", "workload.popularity": ZIPF,
                    "workload.operations": {"cas": 1}}),
    (RAFT, REPLAY, {"workload.popularity": ZIPF}),
    (RAFT, {}, {"workload.popularity": ZIPF, "workload.attempts": 3}),
    (RAFT, {"workload.operations.write": 1}, {"workload.spread_reads": True}),
    (RAFT, {"workload.retry_after": None}, {"workload.retry_budget": "1%"}),
    (RAFT, {"workload.timeout": "200ms"}, {"workload.retry_after": "300ms"}),
    (cluster("paxos"), {}, {"workload.keys": 5, ".unsafe_quorums": True}),
    (ENDPOINT, {}, {"workload.retry_after": "1ms", "workload.retry_budget": "1%",
                    "disk.flush": "1s", "nodes.a.disk.flush": "1s"}),
    (RAFT, {"expect.verdict": "held"}, {"expect.property": "agreement"}),
    (RAFT, {"network.links": []}, {"network.links.0": {"from": 1, "to": 2}}),
    (RAFT, {"network.messages": []},
     {"network.messages.0": {"from": 1, "to": 2, "message": "RequestVotes", "lost": True}}),
    (RAFT, {"nodes.a.variants": []}, {"nodes.a.variants.0": {"nodes": 1, "config": {}}}),
    (BALANCER, {"nodes.a.variants": [{"nodes": 1, "config": {"timeout": "2s"}}]},
     {"nodes.a.variants.0.config.backoff": {}}),
    (MONITOR, {}, {".retry_interval": "1s", ".route": {"group_wait": "1s"}}),
]

# A scenario, its settings, and a fault that cannot act there.
IDLE_FAULTS = [
    (RAFT, SCRIPT, {"rate": 10}), (RAFT, REPLAY, {"rate": 10}), (INFERENCE, TRACE, {"rate": 10}),
    (RAFT, {"workload.arrivals": {"closed": 1}}, {"rate": 10}),
    (RAFT, {"workload.start": "0s", "workload.stop": "100ms"}, {"rate": 10}),
    (RAFT, {}, {"rate": {"clients": 2}}), (RAFT, {}, {"double_submit": 0}),
    (cluster("paxos"), {}, {"administer": {"nodes": 2, "command": "remove", "node": 3}}),
    (STORE, {}, {"administer": {"nodes": 2, "command": "remove"}}),
    (BALANCER, {}, {"slow_disk": "b"}), (BALANCER, {}, {"disk_full": "all"}),
    (RAFT, {}, {"loss": 0}), (RAFT, {}, {"latency": {"nodes": 2}}),
    (RAFT, {}, {"clock_jump": {"nodes": 2, "by": "0s"}}),
    (RAFT, {}, {"late_timers": {"nodes": 2, "delay": "0s"}}),
]


class NotesCase(Case):
    def file(self, scenario):
        return self.write("x.json", json.dumps(scenario))

    def validated(self, scenario):
        file, = json.loads(self.ballast("validate", self.file(scenario), "--json").stdout)["files"]
        return file

    def notes(self, scenario):
        return self.validated(scenario)["notes"]

    def noted(self, scenario, code="no_effect"):
        """The settings of all notes. Each note must have this code."""
        notes = self.notes(scenario)
        self.assertEqual([note for note in notes if note["code"] != code], [])
        return [note["setting"] for note in notes]

    def fingerprint(self, scenario):
        return self.ballast("fingerprints", self.file(scenario)).stdout

    def history(self, scenario, *words):
        """Every operation of the clients, with its times and its result."""
        self.ballast("run", self.file(scenario), "--trace", "facts", "--no-check", "--out", "out",
                     *words, code=2)
        return re.sub(r'"event":\d+', "", (self.folder / "out/history.jsonl").read_text())


class NotesAreTrue(NotesCase):
    def test_a_noted_option_leaves_the_fingerprint_as_it_is(self):
        for scenario, settings, options in UNUSED:
            without = changed(scenario, settings)
            fingerprint = self.fingerprint(without)
            self.assertEqual(self.notes(without), [])
            for path, value in options.items():
                with self.subTest(path=path, settings=settings):
                    given = changed(without, {path: value})
                    self.assertEqual(self.noted(given), [full(path)])
                    self.assertEqual(self.fingerprint(given), fingerprint)

    # The option sets timers, which are in the fingerprint.
    def test_a_per_try_timeout_beyond_the_timeout_leaves_the_history_as_it_is(self):
        given = changed(BALANCER, {".per_try_timeout": "2s"})
        self.assertEqual(self.noted(given), [full(".per_try_timeout")])
        self.assertEqual(self.history(given), self.history(BALANCER))

    def test_a_setting_that_spoils_the_run_or_comes_too_late_has_a_note(self):
        late = {"tasks": 1, "updates": [{"at": "5h", "tasks": 2}]}
        for scenario, settings, code, setting in [
                (BALANCER, {"nodes.b.config.service": "2s"}, "short_timeout", ".timeout"),
                (ROUTER, {".timeout": "1s"}, "short_timeout", ".timeout"),
                (PAGED, {".rules": []}, "no_rules", ".rules"),
                (ENDPOINT, {".drain": {"from": "3s"}}, "no_effect", ".drain"),
                (WORKERS, {"nodes.store.config.services": [late]}, "no_effect",
                 "nodes.store.config.services.0.updates.0")]:
            require_note(self.validated(changed(scenario, settings)), code, setting=full(setting))

    def test_a_short_timeout_names_the_slowest_link_only_if_there_are_faster_ones(self):
        def link_in(network):
            file = self.validated(cluster("quorum_store") | {"network": network})
            note, = [each for each in file["notes"] if each["setting"] == full(".timeout")]
            return note["values"].get("slowest_link")

        self.assertEqual(link_in({"links": [{"from": 2, "to": 3, "latency": "150ms"}]}),
                         ["n2", "n3"])
        # The tail of a latency decides, and not its median.
        self.assertEqual(link_in({"links": [
            {"from": 1, "to": 2, "latency": "30ms"},
            {"from": 2, "to": 3, "latency": {"exponential": "40ms"}}]}), ["n2", "n3"])
        self.assertIsNone(link_in({"latency": "150ms"}))

    def test_two_faults_of_one_kind_get_a_note_if_they_can_draw_one_node_at_once(self):
        def scenario(kind, target, second_at):
            return cluster("raft", 5) | {"faults": [
                {"at": at, kind: target, "for": "500ms"} for at in (second_at, "1s")]}

        for kind, role in ("isolate", "follower"), ("pause", "any"):
            self.assertEqual(self.noted(scenario(kind, role, "1499ms"), "targets_may_coincide"),
                             [f"faults.0.{kind}"])
            self.assertEqual(self.notes(scenario(kind, role, "1500ms")), [])
        # A role picks among the nodes that are up, and there is only one leader.
        self.assertEqual(self.notes(scenario("crash", "follower", "1s")), [])
        self.assertEqual(self.notes(scenario("isolate", "leader", "1s")), [])

    def test_a_noted_fault_leaves_the_history_as_it_is(self):
        for scenario, settings, fault in IDLE_FAULTS:
            with self.subTest(fault=fault, settings=settings):
                without = changed(scenario, {**settings, "faults": []})
                given = changed(without, {"faults": [{"at": "100ms", **fault}]})
                self.assertEqual(self.noted(given), [f"faults.0.{next(iter(fault))}"])
                self.assertEqual(self.history(given), self.history(without))

    # The balancer states its weights as facts, so they are always in the fingerprint.
    @pytest.mark.needs("balancing")
    def test_every_policy_uses_weights_or_has_a_note(self):
        needs = {"priority": {"levels": [0, 0, 0, 1]}, "locality_load": {"zones": [0, 0, 1, 1]},
                 "zone_aware": {"zones": [0, 0, 1, 1], "balancers": [1, 1]}}
        listed = self.ballast("list", "policies", "--all").stdout.splitlines()
        policies = [line.split()[0] for line in listed if line[:2] == "  " and line[2] != " "]
        self.assertIn("round_robin", policies)
        routers = {"llm_d", "prefix_hash", "production_stack_loadaware", "session_affinity",
                   "sglang_cache_aware", "tensorrt_llm", "vllm_data_parallel"}
        for policy in policies:
            without = changed(ROUTER if policy in routers else BALANCER,
                              {".policy": {policy: needs.get(policy, {})}})
            history = self.history(without)
            for path, value in (".weights", [1, 9, 3, 1]), (".slow_start", {"window": "9s"}):
                with self.subTest(policy=policy, path=path):
                    given = changed(without, {path: value})
                    noted = [full(path)] if self.history(given) == history else []
                    self.assertEqual(self.noted(given), noted)

    def test_settings_that_act_have_no_note(self):
        weighted = [{"nodes": 1, "config": {"policy": "weighted_random"}}]
        for scenario, settings in [
                (BALANCER, {".weights": [1, 9, 3, 1], "nodes.a.variants": weighted}),
                (REPLICA, {".min_insync_replicas": 2}), (RAFT, ZONES),
                (RAFT, {"faults.0": {"at": "1s", "administer": "leader"}}),
                (RAFT, {"faults.0": {"at": "1s", "rate": 2}}),
                (RAFT, {"network.zones": ZONES["network.zones"], "faults.0.crash": "eu"}),
                (RAFT, {"network.messages": [
                    {"from": 1, "to": to, "message": name, "lost": True}
                    for to, name in ((2, "RequestVote"), ("c1", "Response"))]})]:
            with self.subTest(settings=settings):
                self.assertEqual(self.notes(changed(scenario, settings)), [])

    @pytest.mark.needs("programs")
    def test_keys_are_idle_for_proposals_but_not_for_custom_operations(self):
        server = {"server": "sleep 9", "client": {
            "like": "redis", "operations": {"ping": {"send": "GET k{key}"}}}}
        for scenario, operation, noted in [(cluster("paxos"), "propose", ["workload.keys"]),
                                           (changed(RAFT, {"nodes.a": server}), "ping", [])]:
            given = changed(scenario, {"workload.keys": 5, "workload.operations": {operation: 1}})
            self.assertEqual([note["setting"] for note in self.notes(given)
                              if note["code"] == "no_effect"], noted)

    def test_shipped_scenarios_have_no_setting_without_effect(self):
        files = [path for path in sorted(SCENARIOS.rglob("*.json"))
                 if '"nodes"' in path.read_text() and '"program"' not in path.read_text()]
        results = json.loads(self.ballast("validate", *files, "--json").stdout)["files"]
        self.assertGreater(len(results), 100)
        self.assertEqual([note for each in results for note in each["notes"] if note["code"]
                          not in ("overload", "votes_will_split", "short_timeout", "few_clients")],
                         [])
        self.assertEqual([note["setting"] for each in results for note in each["notes"]
                          if note["code"] == "short_timeout"],
                         ["nodes.server.config.election_timeout"])  # This is curves/consensus_wan.


class Sentences(NotesCase):
    def test_a_rule_on_a_series_that_no_target_exports(self):
        def with_rule(expr):
            rules = [{"record": "recorded", "expr": "up"}, {"alert": "A", "expr": expr}]
            return self.validated(changed(PAGED, {".rules": rules}))

        for selector in ("state_has_leader", 'state_role{value="leadr"}', 'up{job="a"}',
                         'up{zone=~"e.*"}', 'responses_total{outcome="error"}',
                         'facts_total{fact="electd"}'):
            with self.subTest(selector=selector):
                require_note(with_rule(f"sum({selector}) == 0"), "series_not_exported", selector,
                             setting=full(".rules.1.expr"))
        require_note(with_rule("state_has_leader == 0"), "series_not_exported", '"state_term"')
        exported = with_rule('state_term + state_role{value="leader"} + up{job="b", zone=""} + '
                             'facts_total{fact="elected"} + recorded{any="label"}')
        self.assertEqual(exported["notes"], [])

    def test_a_silence_of_an_alert_that_no_rule_raises(self):
        for name, noted in ("Down", []), ("Dawn", [full(".silences.0")]):
            silence = {"matchers": f"{{alertname='{name}'}}", "until": "1h"}
            self.assertEqual(self.noted(changed(PAGED, {".silences": [silence]})), noted)

    def test_zones(self):
        zones = [{"name": "us", "nodes": [1, "c1"]}, {"name": "eu", "nodes": 2},
                 {"name": "asia", "nodes": 3}]
        latency = [{"between": ["us", other], "latency": "9ms"} for other in ("eu", "asia", "eu")]
        latency.append({"between": ["eu", "asia"], "latency": "9ms"})
        notes = self.notes(changed(RAFT, {"network.zones": zones, "network.zone_latency": latency}))
        self.assertEqual([(note["code"], note["setting"]) for note in notes],
                         [("no_effect", "network.zone_latency.0"),
                          ("nodes_without_zone", "network.zones")])
        self.assertEqual(re.findall(r"\b[nc]\d", notes[1]["message"]), ["c2"])

    def test_a_rate_that_the_load_replaces(self):
        given = changed(ENDPOINT, {"workload.load": "50%"})
        without = changed(given, {"workload.arrivals": "poisson"})
        require_note(self.validated(given), "no_effect", "workload.load",
                     setting="workload.arrivals")
        self.assertEqual(self.notes(without), [])
        self.assertEqual(self.fingerprint(given), self.fingerprint(without))

    def test_a_fan_out_without_jobs(self):
        scenario = changed(RAFT, {"workload.fan_out": 2})
        self.assertEqual(self.noted(scenario, "fan_out_without_jobs"), ["workload.fan_out"])

    def test_a_group_that_nobody_calls(self):
        scenario = changed(RAFT, {"nodes.b.algorithm": "endpoint"})
        self.assertEqual(self.noted(scenario, "group_gets_no_requests"), ["nodes.b"])

    def test_an_expected_property_must_exist(self):
        scenario = changed(RAFT, {"expect": {"verdict": "violated", "property": "agrement"}})
        self.command_error(f"validate {self.file(scenario)}", 65, "unknown_name", "expect.property",
                           suggestion="agreement")


class Commands(NotesCase):
    WEIGHTED = changed(BALANCER, {".weights": [1, 9, 3, 1]})

    def setUp(self):
        super().setUp()
        self.note = require_note(self.validated(self.WEIGHTED), "no_effect", "round_robin",
                                 setting="nodes.a.config.weights")
        self.message = self.note["message"]

    def shown(self, *words):
        return " ".join(self.ballast(*words).stdout.split())

    def test_a_run_and_its_resolved_scenario_have_the_notes_of_validate(self):
        self.assertIn(self.message, self.shown("run", self.file(self.WEIGHTED), "--out", "out"))
        notes = self.read("out", "summary.json")["notes"]
        self.assertEqual(self.notes(self.WEIGHTED), notes)
        self.assertEqual(self.notes(self.read("out", "scenario.resolved.json")), notes)

    def test_sweep_merge_and_compare_show_each_note_once(self):
        path, seeds = self.file(self.WEIGHTED), ("--seeds", "1..2")
        shown = self.shown("sweep", path, *seeds, "--vary", "network.loss=0,1%")
        self.assertEqual(shown.count(self.message), 1)
        self.ballast("sweep", path, *seeds, "--shard", "1/1", "--out", "part")
        self.assertIn(self.message, self.shown("merge", "part", "--out", "merged"))
        self.assertEqual(self.read("merged", "summary.json")["notes"], [self.note])
        shown = self.shown("compare", path, *seeds, "--vary", "policy=round_robin,weighted_random")
        self.assertIn("round_robin: " + self.message, shown)
        self.assertEqual(shown.count(self.message), 1)


class Recordings(NotesCase):
    def test_a_recording_is_played_to_its_end_or_says_what_is_left(self):
        self.write("trace.csv", "TIMESTAMP,ContextTokens,GeneratedTokens\n" +
                   "".join(f"2025-01-01 10:0{minute}:00.0,300,20\n" for minute in range(10)))
        self.write("replay.csv", "at\n" + "".join(f"{60 * minute}s\n" for minute in range(10)))
        for algorithm, workload in (("inference_server", {"inference": {"trace": "trace.csv"}}),
                                    ("endpoint", {"arrivals": {"replay": "replay.csv"}})):
            scenario = {"name": "x", "nodes": {"a": {"algorithm": algorithm}},
                        "workload": {**workload, "start": "30s"}}
            for words, played in [((), 10), (("--until", "100s"), 2),
                                  (("--set", "duration=200s"), 3),
                                  (("--set", "workload.stop=270s"), 4)]:
                with self.subTest(algorithm=algorithm, words=words):
                    self.history(scenario, *words)
                    summary = self.read("out", "summary.json")
                    self.assertEqual(summary["operations"]["ok"], played)
                    self.assertEqual(len(summary["notes"]), played < 10)
                    if played < 10:
                        require_note(summary, "recording_cut_short", f" {10 - played} ", " 10 ")

    def test_an_unknown_column(self):
        self.write("replay.csv", "at,servce\n1s,5ms\n")
        told = self.validated(changed(ENDPOINT, {"workload.arrivals": {"replay": "replay.csv"}}))
        require_note(told, "column_ignored", '"servce"', '"replay.csv"')


class Variants(NotesCase):
    def error(self, scenario, config, code, *values):
        first = 8 if scenario is CONTROLLER else 1
        scenario = changed(scenario, {"nodes.a.variants": [{"nodes": first, "config": config}]})
        self.command_error(f"validate {self.file(scenario)}", 65, code, *values,
                           source="x.json", line=1)

    def test_a_variant_cannot_change_an_option_of_the_whole_group(self):
        for scenario, option, value in [
                (STORE, "w", 1), (RAFT, "machine", "counter"), (RAFT, "voters", 2),
                (cluster("multi_paxos"), "lease", "100ms"),
                (cluster("epaxos"), "machine", "counter"),
                (cluster("fast_paxos"), "recovery", "uncoordinated"),
                (REPLICA, "scheme", "chain"), (SHARDS, "shards", 3),
                (CONTROLLER, "toleration", "2s"), (CONTROLLER, "unhealthy_percent", 100)]:
            with self.subTest(option=option):
                self.error(scenario, {option: value}, "conflict", f"variants[0].config.{option} ",
                           "nodes.a.config")

    def test_a_variant_must_suit_the_members(self):
        self.error(BALANCER, {"weights": [1, 2]}, "invalid_config", "variants.0.config.weights",
                   " 2 ", " 4 ")

    def test_liveness_waits_for_the_timeouts_of_a_variant(self):
        slow = {"nodes": [1, 2, 3], "config": {"election_timeout": ["60s", "90s"]}}
        self.ballast("run", self.file(changed(RAFT, {
            "nodes.a.variants": [slow], "check": ["liveness"],
            "workload.arrivals.poisson": "1/s"})))

    @pytest.mark.needs("balancing")
    def test_describe_marks_the_options_of_the_whole_group(self):
        shown = self.ballast("describe", "quorum_store").stdout
        last_sentence = {option: " ".join(text.split()).split(". ")[-1]
                         for option, text in re.findall(r"(?m)^(\w+):.*\n((?: .*\n)+)", shown)}
        self.assertEqual(last_sentence["n"], last_sentence["w"])
        self.assertNotEqual(last_sentence["n"], last_sentence["ask_all"])
