"""What results take from a server's log: its errors, its roles and its telling lines."""
import json

import pytest

import simulator

pytestmark = [pytest.mark.gate, pytest.mark.needs("host")]

SDK = '>>"$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"'


def run(folder, script, code, env=None, more=None, **group):
    (folder / "s.json").write_text(json.dumps({"duration": "4s", **(more or {}), "nodes": {"app": {
        "server": "sh start.sh", "ready": True, "files": {"start.sh": script}, **group}}}))
    done = simulator.ballast("run", "s.json", "--allow-programs", "--json", "--out", "out",
                             code=code, env=env)
    return json.loads(done.stdout)


def told(folder):
    steps = json.loads((folder / "out/story.json").read_text())["steps"]
    return [each["text"] for step in steps for each in step if each["claim"]["is"] == "logged"]


def test_a_death_has_all_errors_of_its_last_step(folder):
    script = ["echo ERROR long ago", "sleep 2", "echo ERROR no plugin", "echo ERROR port is busy",
              "echo shutting down", "exit 1"]
    violation, = run(folder, script, 1)["violations"]
    assert "no plugin" in violation["known_as"] and "port is busy" in violation["known_as"]
    assert "long ago" not in violation["known_as"]


def test_the_trace_has_a_role_when_the_server_takes_it(folder):
    run(folder, ["echo follows", "sleep 1", "echo leads", "sleep 1", "echo follows", "sleep 9"], 0,
        roles={"leader": "leads", "follower": "follows"}, never_logs={"panic": "PANIC"})
    records = map(json.loads, (folder / "out/trace.jsonl").read_text().splitlines())
    assert [(each["time"] // 10**9, each["changed"]["/role"])
            for each in records if "changed" in each] == [(1, "leader"), (2, "follower")]


def test_the_story_quotes_the_line_with_a_value_of_the_assertion(folder):
    assertion = {"antithesis_assert": {"assert_type": "always", "message": "m", "condition": False,
                                       "details": {"order": "7f3a"}}}
    script = ["for i in 1 2 7f3a 4 7f3a5 6 7 8 9 10 11 12 13; do sleep 0.2; echo took $i; done",
              f"echo '{json.dumps(assertion)}' {SDK}", "sleep 9"]
    violation, = run(folder, script, 1, max_timeout="100ms")["violations"]
    assert "7f3a" in json.dumps(violation["subjects"])
    assert told(folder) == ["n1 logged: took 7f3a"]


def test_a_long_story_centres_on_its_subject(folder):
    script = ["i=0; while i=$((i+1)); do echo took $i; sleep 0.1",
              "if [ $i = 9 ]; then echo bus reset; else echo sent $i; fi; sleep 0.1; done"]
    check = {"eventually": {"after": "taken", "event": "shipped", "key": "job"}}
    run(folder, script, 1, more={"check": [check]}, max_timeout="500ms",
        facts={"taken": r"took (?P<job>\d+)", "shipped": r"sent (?P<job>\d+)"})
    story = json.loads((folder / "out/story.json").read_text())
    assert story["left_out"] > 0 and told(folder) == ["n1 logged: bus reset"]
    assert max(each["time"] for step in story["steps"] for each in step) < 4 * 10**9


def test_no_file_of_a_result_has_a_secret_of_the_environment(folder):
    secret = "hunter2-" + "xyzzy"
    script = ["sleep 1", 'printf "a ${TOKEN%????}"; sleep 0.1; echo "${TOKEN#?????????}" >&2',
              'echo "used $TOKEN"', 'echo "{\\"note\\": {\\"of\\": \\"$TOKEN\\"}}" ' + SDK,
              'sleep 0.1; printf %0295d 0; echo " $TOKEN" >&2; exit 1']
    summary = run(folder, script, 1, env={"TOKEN": secret}, environment={"TOKEN": None},
                  facts={"used": r"used (?P<token>h\w+)"})
    assert summary["violations"][0]["property"] == "server_ended"
    assert (folder / "out/n1.log").read_text().count("$TOKEN") == 3
    assert '"token":"$TOKEN"' in (folder / "out/trace.jsonl").read_text()
    assert [each.name for each in (folder / "out").iterdir() if b"hunt" in each.read_bytes()] == []
