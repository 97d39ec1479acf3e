"""Ballast hears what a server says, at its time and once, and notices its end."""
import json
import os
import shlex
from unittest import mock

import pytest

from python_server import PYTHON, ServerCase, sends, server, shell, store, template

pytestmark = pytest.mark.area

BUFFERING_PYTHON = PYTHON.replace("-Su", "-S")
BILLED = {"billed": r"billed job (?P<job>\d+)"}
ONCE = [{"at_most_once": {"event": "billed", "key": "job"}}]


def alone(group, **more):
    return {"duration": "6s", "nodes": {"s": group}, **more}


class Lines(ServerCase):
    def test_a_line_is_heard_when_it_is_printed(self):
        printing = "time.sleep(1); print('PANIC')"
        for group in (server(printing, server=f"{BUFFERING_PYTHON} main.py"),
                      server(printing, server=f'sh -c "{BUFFERING_PYTHON} main.py | cat"'),
                      shell("sleep 1", "{ echo PANIC; sleep 99; } | grep PANIC"),
                      server("import ctypes; c = ctypes.CDLL(None); c.puts(b'up'); c.fflush(None)\n"
                             "own.listen(); c.puts(b'PANIC')",
                             server=f'sh -c "{BUFFERING_PYTHON} -E main.py | tee copy"')):
            self.play(alone(group | {"never_logs": {"panic": "PANIC"}}), 1)

    def test_a_filter_writes_its_lines_together_as_on_linux(self):
        group = shell("seq 5 >lines", "for i in $(seq 40); do",
                      "{ sort lines || echo PANIC >&2; } | head -n 1; done",
                      never_logs={"panic": "PANIC"})
        self.play(alone(group), 0)

    def test_a_line_is_forbidden_before_it_ends_unless_its_rest_could_mend_it(self):
        forbidden = {"panic": r"\bPANIC|^FATAL$", "error": r"^errors: (.*[^0]$|1\b)"}
        for place in ("", ">>/var/log/a.log"):
            self.play(alone(shell(f"sleep 1; printf '%09000d PANIC' 0 {place}",
                                  never_logs=forbidden)), 1)
        self.play(alone(shell("printf 'errors: 1'; sleep 1; echo 0", never_logs=forbidden)), 0)

    def test_a_forbidden_line_that_never_ends_leaves_the_run_undecided(self):
        forbidden = {"panic": r"\bPANIC\b"}
        self.play(alone(shell("sleep 1; printf PANIC", never_logs=forbidden)), 2)
        once = shell("[ -e said ] || printf PANIC; : >said; sync", never_logs=forbidden)
        self.play(alone(once, faults=[{"at": "500ms", "crash": 1, "for": "100ms"}]), 2)
        self.play(alone(shell("printf PANIC; sleep 1; printf S", never_logs=forbidden)), 0)
        self.play(alone(shell(r"sleep 1; printf 'PANIC\r'", never_logs=forbidden)), 1)

    def test_colours_do_not_defeat_a_pattern(self):
        group = shell(r"sleep 1; printf '\033[1;31mERROR\033[0m: lost\n'",
                      never_logs={"loss": "^ERROR: lost$"})
        self.play(alone(group), 1)

    def test_a_line_in_two_logs_is_one_event_but_two_lines_are_two(self):
        twice = "echo billed job 1 | tee -a /var/log/a.log"
        for lines, code in [([twice], 0),
                            ([twice + " /var/log/b.log"], 0),
                            (["echo billed job 1", "date +'%T billed job 1' >/var/log/a.log"], 0),
                            (["echo billed job 1", "logger -u /dev/log billed job 1"], 0),
                            (["(echo billed job 1 >/var/log/b.log; echo billed job 1) | "
                              "tee /var/log/a.log"], 0),
                            ([f"(echo billed job 1 >/var/log/{n}.log)" for n in "ab"], 1),
                            ([twice, twice], 1),
                            (["echo billed job 1", "echo billed job 1"], 1)]:
            with self.subTest(lines):
                self.play(alone(shell("sleep 1", *lines, facts=BILLED), check=ONCE), code)

    def test_keys_are_compared_as_json_values(self):
        for first, second, code in [(19, 19.0, 1), ({"a": 1, "b": 2}, {"b": 2, "a": 1}, 1),
                                    (2**53, 2**53 + 1, 0)]:
            with self.subTest(first):
                group = shell("sleep 1", *(sends({"billed": {"job": job}})
                                           for job in (first, second)))
                self.play(alone(group, check=ONCE), code)


class Ends(ServerCase):
    def test_a_crash_behind_a_script_is_the_end_of_the_server(self):
        for end, script in [("os.abort()", "{}; sleep 99"), ("os.abort()", "{} & sleep 99"),
                            ("1 / 0", "{}; sleep 99"), ("1 / 0", "timeout 99 {}; sleep 99")]:
            crash = f"import signal; signal.signal(14, lambda *_: {end}); signal.alarm(1)"
            command = shlex.join(["sh", "-c", script.format(f"{PYTHON} main.py")])
            self.play(store(before=crash, server=command), 1)
            self.require_violation("server_ended")

    def test_the_crash_of_a_worker_is_left_to_its_parent(self):
        worker = "os.fork() or (create_server(('', 81)), time.sleep(1), os.abort())"
        self.play(store(before=worker), 0)


class Clocks(ServerCase):
    def test_a_sleep_until_a_time_of_the_wall_clock_follows_a_jump(self):
        code = ("import ctypes\nstart, due = time.monotonic(), int(time.time()) + 4\n"
                "ctypes.CDLL(None).clock_nanosleep(0, 1, (ctypes.c_long * 2)(due, 0), None)\n"
                "print(round(time.time() - due), round(time.monotonic() - start))")
        for jump, slept in ("-1s", 5), ("2s", 2):
            self.play(alone(server(code, ready=True)), 2,
                      faults=[{"at": "1s", "clock_jump": {"nodes": 1, "by": jump}}])
            self.assertEqual(self.log(1), f"0 {slept}")


class Names(ServerCase):
    def test_a_replay_finds_a_node_in_the_path_of_the_run(self):
        node = self.folder / "mine/node"
        node.parent.mkdir()
        node.write_text(f"#!/bin/sh\nexec {PYTHON} {self.folder}/node.py\n")
        node.chmod(0o755)
        (self.folder / "node.py").write_text(
            "import sys\nfor line in sys.stdin:\n"
            """    print('{"protocol": 1, "name": "n"}' if 'hello' in line else '{}')\n""")
        with mock.patch.dict(os.environ, PATH=f"{node.parent}:/usr/bin:/bin"):
            self.play(alone({"program": "node"}), 2)
        self.ballast("replay", "out", "--allow-programs")

    def test_a_replay_has_the_path_of_the_run(self):
        group = shell("sleep 1; echo $PATH; echo PANIC", never_logs={"panic": "PANIC"})
        for name in "mine", "gone":
            (self.folder / name).mkdir()
        with mock.patch.dict(os.environ, PATH=f"/usr/bin:/bin:{self.folder}/gone"):
            self.play(alone(group), 1)
        (self.folder / "gone").rmdir()
        with mock.patch.dict(os.environ, PATH=f"{self.folder}/mine:/usr/bin:/bin"):
            self.assertTrue(self.command_json("replay out --allow-programs", 0)["reproduced"])

    def test_any_file_name_may_follow_the_prefix_of_a_command(self):
        name = "singleton_driver_read+write (ü).sh"
        self.play(template({name: "true"}), 0)
        history = (self.folder / "out/history.jsonl").read_text().splitlines()
        self.assertEqual({json.loads(line)["f"] for line in history}, {name})

    def test_an_ipv6_socket_has_an_ipv6_address(self):
        self.play(alone(server("six = create_server(('::', 81), family=AF_INET6)")), 2)
        shown = self.command_json("replay out --allow-programs --until 1s --node n1", 0)
        self.assertCountEqual([each["local"] for each in shown["nodes"][0]["connections"]],
                              ["0.0.0.0:80", "[::]:81"])
