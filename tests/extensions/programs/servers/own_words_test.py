"""The events, operations and leaders of an application. tests/run has the checks' own tests."""
import json

import pytest

from notes import codes_of, require_finding, require_note, require_reason
from python_server import CLIENT, ServerCase, shell, store

pytestmark = pytest.mark.area

JOB_RAN = {"job_ran": r"ran job (?P<job>[\w.-]+)"}
ONCE = [{"at_most_once": {"event": "job_ran", "key": "job"}}]
TRANSFER = {"transfer": {"send": "PUT /{key}-{other_key}={value}"}}


class ApplicationCase(ServerCase):
    def play_app(self, code, *groups, **more):
        nodes = {f"g{i}": each for i, each in enumerate(groups)}
        self.play({"duration": "6s", "nodes": nodes}, code, **more)

    def records(self, what):
        lines = (self.folder / "out/trace.jsonl").read_text().splitlines()
        return [each for each in map(json.loads, lines) if each.get("what") == what]

    def crashed(self):
        return [each["node"] for each in self.records("crashed")]


class Events(ApplicationCase):
    def test_fields_are_numbers_texts_or_booleans(self):
        values = {"19": 19, "007": "007", "a1": "a1", "False": False}
        self.play_app(0, shell(*(f"echo ran job {each}" for each in values), facts=JOB_RAN),
                      check=ONCE)
        self.assertEqual([(each["name"], each["fields"]) for each in self.records("stated")],
                         [("job_ran", {"job": each}) for each in values.values()])

    @pytest.mark.gate
    def test_an_event_triggers_the_crash_after_which_it_is_repeated(self):
        self.play_app(1, shell("sleep 1", "echo ran job 19", facts=JOB_RAN), check=ONCE, faults=[
            {"when": {"what": "stated", "of": "job_ran"}, "crash": "trigger", "for": "1s"}])
        self.require_violation("at_most_once", "job 19", promise="job_ran")
        self.command("replay out --allow-programs", 0)

    def test_the_log_and_the_sdk_state_the_same_event(self):
        by_sdk = """echo '{"job_ran": {"job": "19"}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"""
        self.play_app(1, shell("echo ran job 19", facts=JOB_RAN), shell(by_sdk), check=ONCE)
        self.require_violation("at_most_once", "n1", "n2")

    def test_a_fraction_that_log_and_sdk_spell_differently_is_in_doubt(self):
        by_sdk = """echo '{"job_ran": {"job": %s}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"""
        for logged, stated, code in [
                ("19.50", "19.5", 2), ("2.0", '"2.0"', 2), ("1e3", "1000", 2), ("1.5", "1.50", 1),
                ("3.10", '"3.10"', 1), ("1e-05", "1e-05", 1), ("3.10", '"3.1"', 0),
                ("3.1", '"3.10"', 0)]:
            lines = [f"echo ran job {logged}", by_sdk % stated]
            for ordered in (lines, lines[::-1]):
                self.play_app(code, shell(*ordered, facts=JOB_RAN), check=ONCE)
        self.play_app(0, shell("echo ran job 1.1", "echo ran job 1.10", facts=JOB_RAN), check=ONCE)

    def test_the_events_of_one_instant_keep_their_order(self):
        ways = {"l": "echo ran job %d", "e": "echo ran job %d >&2",
                "s": """echo '{"job_ran": {"job": %d}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"""}
        lines = [ways[way] % job for job, way in enumerate("slssellsesl")]
        self.play_app(0, shell(*lines, facts=JOB_RAN), check=ONCE)
        self.assertEqual([each["fields"]["job"] for each in self.records("stated")],
                         list(range(len(lines))))

    def test_a_frozen_holder_has_a_code_of_its_own(self):
        group = shell("[ $1 = n2 ] && sleep 2", "echo got", "sleep 1", "echo gave", count=2,
                      facts={"got": "got", "gave": "gave"})
        check = [{"one_holder": {"from": "got", "until": "gave"}}]
        self.play_app(0, group, check=check)
        for fault in ("pause", "stall_thread"):
            self.play_app(1, group, check=check, faults=[{"at": "500ms", fault: 1, "for": "3s"}])
            self.require_violation("one_holder", code="paused_holder")

    def test_a_misspelt_event_is_no_pass(self):
        self.play_app(2, shell("echo ran job 19", facts=JOB_RAN),
                      check=[*ONCE, {"at_most_once": {"event": "job_run", "key": "job"}}])
        require_note(self.summary(), "undeclared_event", "job_ran")

    def test_an_event_may_have_the_name_of_a_built_in_fact(self):
        self.play_app(1, shell("echo order 3", count=2, facts={"committed": r"(?P<order>\d)"}),
                      check=[{"at_most_once": {"event": "committed", "key": "order"}}])
        self.require_violation("at_most_once")

    def test_the_fact_of_a_client_does_not_stand_in_for_an_event(self):
        self.play(store(facts={"lent": "starting"}), 1, check=[
            {"eventually": {"after": "lent", "event": "returned", "key": [], "within": "1s"}}])
        self.require_violation("eventually")

    def test_a_misspelt_field_of_a_built_in_fact_is_refused(self):
        self.play_app(65, shell(facts={"elected": r"leads (?P<trem>\d+)"}))

    def test_a_log_line_gives_a_boolean_to_a_built_in_fact(self):
        facts = {"lock_used": r"(?P<key>\d) n(?P<session>(?P<section>\d)) (?P<shared>\w+)"}
        for shared, code in (("true", 0), ("false", 1), ("perhaps", 2)):
            self.play_app(code, shell(f"while sleep 1; do echo 0 $1 {shared}; done", count=2,
                                      facts=facts), check=["one_valid_holder"])


class Eventually(ApplicationCase):
    def queue(self, loses_job):
        """n1 accepts a job, which n2 runs unless the shell command succeeds."""
        group = shell("# {each app, \",\": {name}}", "[ {index} = 0 ] && echo accepted",
                      f"sleep 1; [ {{index}} = 0 ] || {loses_job} || echo ran", count=2,
                      facts={"taken": "accepted", "finished": "ran"})
        return {"duration": "3s", "nodes": {"app": group},
                "check": [{"eventually": {"after": "taken", "event": "finished", "key": []}}]}

    def test_a_sweep_that_ends_the_wait_early_does_not_hold(self):
        self.sweep(self.queue("[ $(od -An -N1 -tu1 /dev/urandom) -lt 64 ]"), 30, 2,
                   options="--profile none --until 5s")

    def test_shrinking_keeps_the_node_that_owes_the_event(self):
        self.play(self.queue("true"), 1)
        self.command("shrink out --allow-programs", 0)
        (self.folder / "s.json").write_text(json.dumps({"name": "s", **self.queue("false")}))
        self.command("replay out --fixed --servers s.json --allow-programs", 0)

    def test_a_misspelt_second_event_accuses_nobody(self):
        scenario = self.queue("false")
        scenario["check"][0]["eventually"]["event"] = "finsihed"
        self.assertEqual(self.play_error(scenario, "unknown_name")["suggestion"], "finished")


class Operations(ApplicationCase):
    def test_a_custom_operation_fills_its_placeholders(self):
        transfer = {"operation": "transfer", "key": 1, "other_key": 2, "value": 3}
        self.play(store(client={"operations": TRANSFER}), 0,
                  workload={"script": [{"at": "1s", "custom": transfer}]})
        self.assertIn("PUT /1-2=3", self.log(1))

    def test_it_counts_for_availability_and_liveness(self):
        hangs = "if os.path.exists('ran'): time.sleep(9999)\nopen('ran', 'w').close(); os.sync()"
        for before, code in (("", 0), (hangs, 1)):
            self.play(store(before=before, client={"operations": TRANSFER}), code,
                      faults=[{"at": "1s", "crash": 1, "for": "1s"}], check=["liveness"],
                      workload={"arrivals": {"periodic": "10/s"}, "timeout": "100ms",
                                "latency_limit": "100ms"})
            self.assertLess(self.summary()["metrics"]["availability"], 0.75)
        self.require_violation("liveness")

    def test_it_may_change_what_a_read_sees_unless_the_scenario_denies_that(self):
        mixed = store(client={"operations": CLIENT["operations"] | TRANSFER})
        self.play(mixed, 2)
        self.play(mixed, 0, check=["linearizable"])

    @pytest.mark.needs("histories")
    def test_its_history_is_not_that_of_a_bank(self):
        self.play(store(client={"operations": TRANSFER}), 0)
        self.assertEqual(self.command_json("check out/history.jsonl", 2)["operations"], 0)


def electing(leader, **keys):
    return shell(f"[ $1 = {leader} ] && echo promoted", count=2, roles={"primary": "promoted"},
                 **keys)


class Leaders(ApplicationCase):
    def test_a_role_needs_no_workload_and_no_place_in_the_first_group(self):
        for target, node in (("leader", "n3"), ("follower", "n2")):
            self.play_app(2, shell(), electing("n3"), faults=[{"at": "1s", "crash": target}])
            self.assertEqual(self.crashed(), [node])

    def test_a_fault_names_one_of_several_groups(self):
        groups = electing("n1"), electing("n4")
        self.play_app(65, *groups, faults=[{"at": "1s", "crash": "leader"}])
        self.play_app(2, *groups, faults=[{"at": "1s", "crash": "g1/leader"}])
        self.assertEqual(self.crashed(), ["n4"])

    def test_no_leader_is_guessed_while_the_stated_one_is_missing(self):
        self.play_app(2, store()["nodes"]["s"], electing("nobody"), workload={},
                      faults=[{"at": "500ms", "crash": "leader"}])
        require_reason(self.summary(), "fault_never_fired")

    def test_a_change_of_roles_triggers_a_fault(self):
        group = shell("sleep ${1#n}", "echo leads", count=2, roles={"leader": "leads"})
        self.play_app(2, group, faults=[{"when": "two_leaders", "crash": "trigger"}])
        self.assertEqual(self.crashed(), ["n2"])

    def test_a_finding_tells_of_two_leaders(self):
        def hand_over(seconds):
            self.play_app(2, shell("[ $1 = n2 ] && sleep 2", "echo leads", f"sleep {seconds}",
                                   "echo follows", count=2,
                                   roles={"leader": "leads", "follower": "follows"}))
        hand_over(1)
        self.assertNotIn("two_leaders", codes_of(self.summary()["findings"]))
        hand_over(3)
        values = require_finding(self.summary(), "two_leaders", first="n1", second="n2")
        self.assertAlmostEqual(values["length_ns"], 1e9, delta=1e7)


class Hints(ApplicationCase):
    def test_a_command_or_a_product_leads_to_the_key_server(self):
        for group in ({"command": "python3 worker.py"}, {"algorithm": "redis"}):
            (self.folder / "s.json").write_text(json.dumps({"nodes": {"app": group}}))
            errors = self.command_json("validate s.json", 65)["files"][0]["errors"]
            self.assertIn("server", [each.get("suggestion", "").split(".")[-1] for each in errors])


class Tabs(ServerCase):
    def test_a_pattern_may_have_a_tab_or_the_space_that_the_log_shows(self):
        for pattern in r"a\tb", "a b":
            self.play({"nodes": {"s": shell(r"printf 'a\tb\n'", never_logs={"x": pattern})}}, 1)
