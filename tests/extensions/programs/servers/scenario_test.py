"""Templates, readiness, roles, clients and stories of servers."""
import json
import re

import pytest

from python_server import (CLIENT, PYTHON, RESTART, SCRIPT, USUAL, ServerCase, server, store,
                           template)
from notes import notes_in, require_note
from simulator import require_entry

pytestmark = pytest.mark.area

# The line of a story in which n1 answers the write of SCRIPT.
ANSWER_TO_THE_WRITE = r"n1 \D*c1\D* 7\b"
OWN_CLIENT = """import json, socket, sys
for event in map(json.loads, sys.stdin):
    if event["event"] == "hello":
        print(json.dumps({"protocol": 1, "name": "mine", "operations": ["read", "write"]}))
    elif event["event"] == "request":
        with socket.create_connection((sys.argv[1], 80)) as peer:
            peer.send(b"X /0=%d" % event["value"] if event["value"] else b"X /0")
            body = peer.makefile().read().partition("\\n\\n")[2]
        print(json.dumps({"do": "reply", "request": event["request"], "value": int(body or 0)}))
"""


class Templates(ServerCase):
    def test_placeholders_and_hosts(self):
        (self.folder / "t").write_text('{name} {number} {address} {a} {b} ${name} { {nmae}\n'
                                       '{each s, "+": {name}={address}} {first s: {name}}\n'
                                       '{rest s: <{name}>}')
        group = server("print(open('/etc/t').read(), gethostbyname('db.example'), gethostname())",
                       count=3, files={"/etc/t": "t"}, vary={"b": ["one", "two"]},
                       config={"a": 1}, variants=[{"nodes": [2], "config": {"a": "at {name}"}}],
                       hosts={"db.example": "n3", "192.168.0.9": "n3", "10.0.0.1": "n2"})
        self.play({"nodes": {"s": group}}, 2)
        require_note(self.summary(), "unknown_placeholder", "{nmae}", "{name}", setting="nodes.s")
        self.assertEqual(self.log(2).splitlines(), [
            "n2 2 10.0.0.1 at n2 one ${name} { {nmae}",
            "n1=198.18.0.1+n2=10.0.0.1+n3=192.168.0.9 n1",
            "<n2>", "<n3>", " 192.168.0.9 n2"])
        (self.folder / "t").unlink()
        self.assertTrue(self.command_json("replay out --allow-programs", 0)["reproduced"])

    def test_keys_without_an_effect_get_notes(self):
        def noted(scenario):
            (self.folder / "s.json").write_text(json.dumps(scenario))
            told, = self.command_json("validate s.json --allow-programs", 0)["files"]
            return {note["setting"] for note in notes_in(told, "no_effect")}

        scenario = store(handles_corruption=True)
        self.assertEqual(noted(scenario), {"nodes.s.handles_corruption"})
        scenario["nodes"]["s"]["count"] = 3
        del scenario["workload"]
        self.assertEqual(noted(scenario), {"nodes.s.client"})
        scripted = template({"parallel_driver_a": "true"}, arrivals={"poisson": "10/s"}, stop="2s",
                            script=[{"at": "1s", "custom": "parallel_driver_a"}], timeout="1s")
        self.assertEqual(noted(scripted), {"workload.arrivals", "workload.stop"})

    def test_every_mistake_has_its_error(self):
        wrong = store(roles={"a": "("}, facts={"committed": "(?P<index>.)", "a*b": "x"},
                      vary={"v": []}, consistency="firm", files={"../x": []},
                      client={"protocol": "resp", "headers": ["x"],
                              "operations": {"read": {"send": "GET"}, "put": {}}})
        for error in [("wrong_value", "roles.a", "RE2"), ("wrong_value", "(?P<term>...)"),
                      ("wrong_value", '"a*b"'), ("wrong_value", "vary.v"),
                      ("wrong_value", '"firm"'), ("wrong_value", '"../x"'),
                      ("invalid_config", '"headers"'), ("invalid_config", "operations.put"),
                      ("invalid_config", "operations.read", '"value"')]:
            self.play_error(wrong, *error)
        wrong = store(hosts={"a": "n9", "a b": "n1", "127.0.0.1": "n1"}, config={"unused": 1},
                      files={"f": ["{each t: x}"]})
        for value in '"n9"', "IPv4", '"127.0.0.1:', '"unused"', "{each t: x}", "tcp":
            self.play_error(wrong, "invalid_config", value, network={"transport": "datagram"})
        self.play_error(store(files={"f": "/etc/passwd"}), "not_allowed", "/etc/passwd")
        self.play_error(store(client=None), "invalid_config", '"client"')
        for value in '"roles"', "workload.value_size":
            self.play_error(store(count=2), "invalid_config", value, workload={"value_size": 100},
                            faults=[{"at": "1s", "crash": "leader"}])

    def test_patterns_are_those_of_re2(self):
        patterns = [r"\bready\b", "(?s)^is.r", "[[:digit:]]{2}$", r"\p{Greek}", r"\Q(x)\E",
                    r"\bread\b"]
        goals = {f"goal{i}": pattern for i, pattern in enumerate(patterns)}
        self.logs(server("print('is ready (x) λ 42')", coverage=goals))
        self.assertEqual(list(self.summary()["coverage"].values()), [1, 1, 1, 1, 1, 0])

    def test_a_server_that_does_not_start_is_invalid_input(self):
        for scenario, *values in [
                (store(before="raise SystemExit('bad line 3')"), "bad line 3"),
                (store(ready={"log": "never", "within": "2s"}), " 2s", "ready.log", "empty"),
                (store(ready={"port": 81}), " 60s", " 81"),
                (store(before="socket(AF_INET6).bind(('::1', 81))"), "IPv6"),
                ({"nodes": {"s": {"server": "./etcd"}}}, "etcd-server")]:
            self.play_error(scenario, "program_failed", "n1", *values)

    def test_the_workload_waits_for_the_servers(self):
        late = store(before="time.sleep(1.55)", ready={"log": "starting"})
        self.play(late, 0)
        self.assertEqual(self.summary()["metrics"]["failed"], 0)
        resolved = json.loads((self.folder / "out/scenario.resolved.json").read_text())
        self.assertEqual(resolved["workload"]["start"], "1.6s")
        self.play_error(late, "conflict", "1.6s", duration="1s")

    def test_a_server_needs_consent_and_has_no_curve(self):
        self.play_error(store(), "unsupported", "`compare`", verb="curve")
        frontier = "frontier s.json --allow-programs --vary workload.arrivals.poisson=1/s:9/s"
        self.command_error(frontier, 65, "unsupported", "`compare`")
        self.command_error("run s.json", 65, "not_allowed", "main.py")
        self.command("validate s.json", 0, "main.py", "--allow-programs")


class Logs(ServerCase):
    def crashed_nodes(self):
        lines = map(json.loads, (self.folder / "out/trace.jsonl").read_text().splitlines())
        return [line["node"] for line in lines if line.get("what") == "crashed"]

    def test_a_role_names_the_leader(self):
        self.play(store(before="print('I am {name}')", count=3, roles={"primary": "am n2"}),
                  (0, 1), faults=[{"at": "1s", "crash": "leader"}])
        self.assertEqual(self.crashed_nodes(), ["n2"])

    def test_nobody_leads_once_the_only_primary_is_down(self):
        self.play(store(before="print('I am {name}')", count=3, roles={"primary": "am n2"}), 2,
                  workload={"operations": {"read": 1}},
                  faults=[{"at": at, "crash": "leader"} for at in ("1s", "2s")])
        self.assertEqual(self.crashed_nodes(), ["n2"])

    def test_no_two_servers_take_the_same_seed_from_the_clock(self):
        self.play(store(before="print(time.time_ns() % 20)", count=3), (0, 1))
        self.assertEqual(len({self.log(node).split()[0] for node in (1, 2, 3)}), 3)

    def test_syslog_is_part_of_the_log(self):
        self.play(store(before="import syslog; syslog.syslog('one')\n"
                        "socket(AF_UNIX, SOCK_DGRAM).sendto(b'two', '/dev/log')"), 0)
        self.assertRegex(self.log(1), "one\ntwo\nstarting")

    def test_notes_repeat_the_hosts_warning_and_the_usual_error(self):
        self.play(store(r"'401 X\r\n\r\nwho?'", "socket().connect_ex(('8.8.8.8', 1))"), 2)
        require_note(self.summary(), "host_warning", "8.8.8.8")
        require_note(self.summary(), "frequent_client_error", "n1", "401 who?")

    def test_a_fix_in_the_configuration_is_confirmed(self):
        def scenario(kept):
            return store(f"[values.update({kept}), {USUAL}][1]", "'{v}'", vary={"v": ["a"]})
        self.play(scenario(""), 1, workload=SCRIPT, faults=RESTART)
        (self.folder / "s.json").write_text(json.dumps(scenario("[(key, '7')]")))
        self.command("replay out --fixed --allow-programs", 1, "--servers")
        self.command("replay out --fixed --allow-programs --servers s.json", 0, "FIXED")

    def test_a_kept_test_runs_the_present_config_and_variants(self):
        def configure(**keys):
            scenario = store(f"[values.update({{kept}}), {USUAL}][1]", **keys)
            (self.folder / "s.json").write_text(json.dumps(scenario | {"workload": SCRIPT}))
        good, bad = {"kept": "[(key, '7')]"}, {"kept": ""}
        configure(config=bad)
        self.ballast("run", "s.json", "--allow-programs", "--out", "out",
                     "--set", f"faults={json.dumps(RESTART)}", code=1)
        configure(config=good)
        self.command("replay out --fixed --allow-programs --servers s.json --keep tests/corpus", 0)
        sweep = "sweep s.json --seeds 1 --profile none --allow-programs".split()
        self.ballast(*sweep)
        for keys in {"config": bad}, {"config": good, "variants": [{"nodes": 1, "config": bad}]}:
            configure(**keys)
            self.command(re.search("replay .*", self.ballast(*sweep, code=1).stdout)[0], 1)

    def test_one_note_lists_the_unused_files_and_patterns(self):
        scenario = store(before="if {number} == 2: open('/etc/used'); print('now {mood}')", count=2,
                         files={"/etc/used": [], "/etc/idle": []}, highlight="never",
                         vary={"mood": ["calm", "bold"]}, roles={"calm": "calm", "bold": "bold"},
                         facts={"elected": r"won (?P<term>\d)"})
        names = r"/etc/\w+|main\.py|(?:roles|facts)\.\w+|highlight"
        always = ["/etc/idle", "facts.elected", "highlight"]
        self.play(scenario, (0, 1))
        note, = notes_in(self.summary(), "unused_files_or_patterns")
        self.assertCountEqual(re.findall(names, note["message"]), [*always, "roles.bold"])
        (self.folder / "p.json").write_text('{"name": "p", "vary_options": 1, "liveness": 0}')
        self.sweep(scenario, 12, (0, 1, 2), options="--profile p.json", duration="200ms")
        note, = notes_in(self.summary(), "unused_files_or_patterns")
        self.assertCountEqual(re.findall(names, note["message"]), always)

    def test_a_sweep_counts_the_goals_of_each_group_on_their_own(self):
        scenario = store(coverage={"started": "starting empty", "compacted": "compacting"})
        scenario["nodes"]["other"] = server("print('compacting')", coverage={"idle": "never"})
        scenario["workload"] = {"target": "s"}
        self.sweep(scenario, 2, (0, 2), options="--profile none", duration="500ms")
        self.assertEqual({each["goal"]: each["runs"] for each in self.summary()["coverage"]},
                         {"started": 2, "compacted": 0, "idle": 0})
        self.play_error(store(coverage={"no pattern": ""}), "wrong_value", "coverage")
        self.play_error(store(coverage={f"g{i}": "x" for i in range(65)}), "too_large", "64")

    def test_a_story_shows_the_body_of_an_answer_with_long_headers(self):
        answer = r"'200 OK\r\nx: ' + 'x' * 600 + '\r\n\r\n' + values.get(key, '0 was lost')"
        self.play(store(answer), 1, workload=SCRIPT, faults=RESTART)
        self.assertIn("0 was lost", (self.folder / "out/violation.md").read_text())

    def test_a_term_has_one_leader(self):
        for keys in {"roles": {"leader": r"won (?P<term>\d)"}}, {
                "facts": {"elected": r"won (?P<term>\d)"}}:
            self.play(store(before="time.sleep(0.5); print('won 4')", count=2, **keys), 1)
            self.require_violation("election_safety", " 4", "n1", "n2")

    def test_the_story_quotes_the_log(self):
        scenario = store(highlight="empty") | {"workload": SCRIPT, "faults": RESTART}
        logged = r"0\.510 s: n1 \D*starting empty"
        self.assertRegex(self.play(scenario, 1), f"{ANSWER_TO_THE_WRITE}.*{logged}")
        trace = (self.folder / "out/trace.jsonl").read_text()
        self.assertIn('"what":"logged","line":"PUT /0=7"', trace)
        self.assertRegex(trace, r'"name":"Data","fields":{"port":80,"length":\d+,"text":"PUT /0=7')
        self.assertRegex(self.sweep(scenario, 1, 1), logged)

    def test_shrinking_keeps_the_nodes_that_a_text_names(self):
        for text, left in ("{each s: {name}}", 1), ("{each s: {name}} n3", 3), ("", 3):
            self.play(store(count=3, files={"f": [text]}), 1, workload=SCRIPT, faults=RESTART)
            self.command("shrink out --allow-programs", (0, 1))
            shrunk = json.loads((self.folder / "out/shrunk.repro.json").read_text())
            self.assertEqual(shrunk["scenario"]["nodes"]["s"]["count"], left)


class Clients(ServerCase):
    def outcomes(self):
        lines = map(json.loads, (self.folder / "out/history.jsonl").read_text().splitlines())
        return [line["type"] for line in lines if line["type"] != "invoke"]

    def test_only_a_certain_failure_is_one(self):
        for answer, failed, outcomes in [(r"'500 X\r\n\r\n'", "", ["info", "fail"]),
                                         (r"'500 X\r\n\r\n'", "^500", ["fail", "fail"]),
                                         (r"'200 X\r\n\r\n1 error'", "error", ["fail", "fail"]),
                                         (r"'200 X\r\ncontent-length: 9\r\n\r\n1'", "",
                                          ["info", "fail"])]:
            self.play(store(answer, client=CLIENT | {"failed": failed}), 2, workload=SCRIPT)
            self.assertEqual(self.outcomes(), outcomes)
        self.play(store(), 2, workload=SCRIPT | {"timeout": "200ms"}, faults=[
            {"at": "50ms", "pause": 1}, {"at": "800ms", "crash": {"nodes": 1, "refuse": True}}])
        self.assertEqual(self.outcomes(), ["info", "fail"])

    def test_a_request_becomes_bytes_once(self):
        self.play(store(), 0, network={"loss": "20%"}, duration="20s",
                  workload={"retry_after": "10ms"}, faults=[{"at": "0s", "double_submit": {}}])
        require_note(self.summary(), "no_effect", setting="workload.retry_after")
        writes = re.findall("PUT .*", self.log(1))
        self.assertEqual(len(writes), len(set(writes)))
        self.assertGreater(len(writes), 20)

    def test_an_answer_that_no_pattern_knows_accuses_nobody(self):
        self.play(store(r"'200 OK\r\n\r\nseven'"), 2)
        require_entry(self.summary()["reasons"], "message", "client.operations.read", '"200 seven"',
                      code="wrong_setting")

    def test_a_program_can_be_the_client(self):
        (self.folder / "client.py").write_text(OWN_CLIENT)
        scenario = store(client={"program": PYTHON + " client.py n1"})
        self.play(scenario, 0, workload=SCRIPT)
        said = self.play(scenario, 1, workload=SCRIPT, faults=RESTART)
        self.assertRegex(said, ANSWER_TO_THE_WRITE)
        # The client reads and writes, but is not named as the server of its own read.
        sentence = self.require_violation("linearizable", code="stale_read")["sentence"]
        self.assertEqual(sentence.count("c1"), 2)

    def test_a_program_that_chooses_its_server_blames_no_other(self):
        (self.folder / "client.py").write_text(OWN_CLIENT)
        client = {"program": PYTHON + " client.py n2"}
        in_another_group = store(client=client)
        in_another_group["nodes"]["replica"] = store()["nodes"]["s"]
        for scenario in store(client=client, count=2), in_another_group:
            workload = {"script": [{"at": "2s", "write": 7}], "timeout": "200ms"}
            self.play(scenario, 2, workload=workload, faults=[{"at": "1s", "pause": 2}])
            errors = self.errors_in_history()
            self.assertEqual({(each["place"], each.get("peer")) for each in errors}, {("c1", None)})

    def test_the_start_script_of_a_client_runs_on_its_node(self):
        (self.folder / "client.py").write_text(OWN_CLIENT)
        (self.folder / "peer.txt").write_text("n1")
        (self.folder / "old.txt").write_text("precious")
        (self.folder / "client.sh").write_text(
            f"rm -f old.txt; touch new.txt; exec {PYTHON} client.py $(cat peer.txt)")
        self.play(store(client={"program": "sh client.sh"}, real_files=["peer.txt"]), 0,
                  workload=SCRIPT)
        self.assertEqual({each.name for each in self.folder.glob("*.txt")}, {"old.txt", "peer.txt"})

    @pytest.mark.needs("balancing", "monitoring", "detection")
    def test_the_seams(self):
        scenario = store()
        self.play(scenario, 0, failure_detector="swim", cpu={"send": "100us"}, ties="shuffled")
        self.play(scenario, 0, options="--until 2s")
        self.play(scenario, 0, expect={"failed": "< 1%"})  # copies the world
        self.play(store(check_determinism=True, handles_write_errors=True, max_timeout="1s"), 0)
        scenario["nodes"]["m"] = {"algorithm": "monitor"}
        self.play(scenario, 0, duration="40s")
        scenario["nodes"]["m"] = {"algorithm": "balancer", "members": ["s"]}
        self.play_error(scenario, "invalid_config", "nodes.m", "balancer")


class OwnClients(ServerCase):
    def test_the_program_is_told_which_server_a_request_names(self):
        (self.folder / "client.py").write_text("""import json, sys
for event in map(json.loads, sys.stdin):
    if event["event"] == "hello":
        print(json.dumps({"protocol": 1, "name": "client", "operations": ["read"]}), flush=True)
    elif event["event"] == "request":
        print("asks", event.get("server"), file=sys.stderr)
        print(json.dumps({"do": "reply", "request": event["request"]}), flush=True)
""")
        group = server("", count=3, client={"program": f"{PYTHON} client.py"})
        script = [{"at": "1s", "read": 0, "server": 3}, {"at": "1100ms", "read": 0},
                  {"at": "1200ms", "read": 0, "server": 1}]
        self.play({"duration": "2s", "nodes": {"s": group}, "workload": {"script": script}}, 2)
        asked = re.findall(r"asks (\w+)", (self.folder / "out/program.log").read_text())
        self.assertEqual(asked, ["3", "None", "1"])


class ValueSizes(ServerCase):
    def test_values_get_very_different_sizes_and_are_read_back(self):
        scenario = store(client=CLIENT | {"max_value_size": 512})
        self.play(scenario | {"workload": {"arrivals": {"poisson": "50/s"}}}, 0)
        sizes = [len(each) for each in re.findall(r"PUT /0=(\d+)", self.log(1))]
        self.assertLessEqual(min(sizes), 8)
        self.assertTrue(128 < max(sizes) <= 512, sizes)
