"""Runs programs under the host."""
import concurrent.futures
import errno
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import time
from unittest import mock

import pytest

import simulator
from notes import require_note
from simulator import COMPILER

pytestmark = [pytest.mark.area, pytest.mark.needs("host")]

HERE = pathlib.Path(__file__).resolve().parent
NOBODY = 65534
# The command in the advice for a program that starts a process.
EXEC_ADVICE = "python3 node.py"

# A node for unique-ids whose id is what its argument, a piece of Python, leaves in `result`.
PROBE = """import ctypes, json, os, select, signal, sys, threading, time
for line in sys.stdin:
    m = json.loads(line)
    result = None
    if m["body"]["type"] == "generate":
        exec(sys.argv[1])
    body = {"type": m["body"]["type"] + "_ok", "in_reply_to": m["body"]["msg_id"], "id": result}
    print(json.dumps({"src": m["dest"], "dest": m["src"], "body": body}), flush=True)
"""
# A node whose id is the time at which a spin has ended: node MICROSECONDS_TO_SPIN STEP.
# The spin counts its turns by the step. With -1, the loop is a long countdown in memory instead.
SPINS = r"""#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
volatile long flag, turns, step;
long left = 4096L * 20000000;
void* await_flag(void* end) {
  if (step < 0 && !flag) while (__atomic_sub_fetch(&left, 4096, __ATOMIC_SEQ_CST) != 0) continue;
  while (!flag && step >= 0) turns += step;
  clock_gettime(CLOCK_MONOTONIC, end);
  return 0;
}
int main(int count, char** words) {
  step = atoi(words[2]);
  for (char line[999]; fgets(line, sizeof line, stdin); fflush(stdout)) {
    const int init = strstr(line, "init") != NULL;
    struct timespec end;
    pthread_t thread;
    flag = init;
    pthread_create(&thread, 0, await_flag, &end);
    usleep(init ? 0 : atoi(words[1]));
    flag = 1;
    pthread_join(thread, 0);
    printf("{\"src\":\"n0\",\"dest\":\"c%d\",\"body\":{\"type\":\"%s_ok\",\"in_reply_to\":%d,"
           "\"id\":%ld}}\n", !init, init ? "init" : "generate", atoi(strstr(line, "msg_id") + 8),
           end.tv_nsec);
  }
}"""


def python(*words):
    return shlex.join([sys.executable, "-S", *map(str, words)])


def maelstrom(program, kind="unique-ids", **group):
    server = {"count": 1, "program": program, "protocol": "maelstrom",
              "config": {"workload": kind, "settle": "1s"}, **group}
    return {"duration": "3s", "nodes": {"server": server},
            "workload": {"timeout": "2s", "script": [{"at": "500ms", "read": 0}]}}


def results_in(folder):
    lines = map(json.loads, (folder / "history.jsonl").read_text().splitlines())
    return [line["value"] for line in lines if line["type"] == "ok"]


class Case(simulator.Case):
    def probe(self, code, exit_code=0, *parts, group=(), **more):
        """Returns the results of the code, one for each request."""
        self.play(maelstrom(python("-c", PROBE, code), **dict(group)), exit_code, *parts, **more)
        return results_in(self.folder / "out")

    def require_not_covered(self, *values):
        simulator.require_entry(self.summary()["reasons"], "message", *values,
                                code="wrong_setting", values={"rule": "not_covered"})

    def log(self):
        return (self.folder / "out/program.log").read_text()


class Calls(Case):
    def test_every_way_to_wait_takes_virtual_time(self):
        ways = ["time.sleep(.1)", "threading.Event().wait(.1)", "select.select([], [], [], .1)",
                "select.poll().poll(100)", "select.epoll().poll(.1)",
                "signal.sigtimedwait([signal.SIGUSR1], .1)",
                "signal.setitimer(signal.ITIMER_REAL, .1); signal.pause()",
                "r, w = os.pipe(); threading.Timer(.1, os.write, (w, b'x')).start(); os.read(r, 1)",
                "c = ctypes.CDLL(None); t = c.timerfd_create(1, 0); "
                "c.timerfd_settime(t, 0, (ctypes.c_long * 4)(0, 0, 0, 10**8), None); os.read(t, 8)",
                "while time.monotonic() < start + .1: pass"]
        [spans] = self.probe(f"""signal.signal(signal.SIGALRM, lambda *_: 0)
result = []
for way in {ways}:
    start = time.monotonic()
    exec(way)
    result.append(round((time.monotonic() - start) * 100))""")
        self.assertEqual(dict(zip(ways, spans)), dict.fromkeys(ways, 10))

    def test_a_write_that_blocks_ends_when_all_is_written(self):
        self.assertEqual(self.probe("""import socket
result = []
for reading, writing in os.pipe(), [each.detach() for each in socket.socketpair()]:
    sent, got = os.urandom(1 << 20), []
    reader = threading.Timer(.1, lambda: got.append(open(reading, "rb").read()))
    reader.start()
    size = os.writev(writing, [sent[:100_000], sent[100_000:]])
    os.close(writing); reader.join()
    result += [size, got == [sent]]"""), [[1 << 20, True] * 2])

    def test_the_clocks_follow_the_faults(self):
        self.assertEqual(self.probe("result = int(time.time())", faults=[
            {"at": "100ms", "clock_jump": {"nodes": 1, "by": "60s"}}]), [1704067200 + 60])

    def test_every_machine_looks_the_same(self):
        self.assertEqual(self.probe("""result = [os.getuid(), len(os.sched_getaffinity(0)),
    os.uname().nodename, os.getcwd(), os.path.exists("/proc/loadavg"), os.getenv("HOME")]"""),
                         [[1000, 2, "node", "/ballast/1/2/node", False, "/tmp"]])

    def test_what_has_no_virtual_counterpart_ends_the_run(self):
        for code, value in [("ctypes.CDLL(None).acct(0); os._exit(1)", "acct"),
                            ("ctypes.CDLL(None).syscall(499); os.abort()", "499"),
                            ("os.system('true')", EXEC_ADVICE)]:
            with self.subTest(code):
                self.probe(code, 2)
                self.require_not_covered(value)

    def test_a_timerfd_behind_two_waits_ends_the_run(self):
        wait = "inner.register(ctypes.CDLL(None).timerfd_create(1, 0))"
        nest = "outer.register(inner)"
        for first, second in (wait, nest), (nest, wait):
            self.probe(f"inner, outer = select.epoll(), select.epoll(); {first}; {second}", 2)
            self.require_not_covered("epoll")

    def test_the_network_is_out_of_bounds(self):
        self.probe("import socket; socket.socket()", 1, "Address family not supported")

    def test_a_spinning_thread_lets_others_run_or_is_reported_with_its_place(self):
        subprocess.run([COMPILER, "-x", "c", "-", "-O2", "-pthread", "-o", self.folder / "node"],
                       text=True, check=True, input=SPINS)
        ends = []
        for _ in range(3):
            self.play(maelstrom("./node 50000 0"), 0)
            ends += results_in(self.folder / "out")
        self.assertEqual(len(set(ends)), 1)
        self.play(maelstrom("./node 50000 -1"), 0)
        self.assertLess(results_in(self.folder / "out")[0] % 100_000_000, 2_000_000)
        for scenario, code in [(maelstrom("./node 1500000 0"), "spinning"),
                               (maelstrom("./node 50000 1", timeout="300ms"), "no_answer")]:
            self.play(scenario, 1)
            said = self.require_violation("assertion", code=code)["sentence"]
            self.assertRegex(said, r"\b3\b.*await_flag.* node\b")  # thread, function and file

    def test_a_loop_that_sends_without_a_pause_ends_the_run(self):
        send = """os.write(1, b'{"src":"n0","dest":"lin-tso","body":{"type":"ts"}}\\n')"""
        self.probe(f"while True: {send}", 1)
        self.require_violation("assertion", "lin-tso", code="endless_sending")

    def test_the_last_words_may_come_before_a_sleep(self):
        self.probe("os.write(2, b'fatal error: why\\n\\n'); time.sleep(.002); sys.exit('stack')", 1,
                   "fatal error: why")
        self.probe("os.write(2, b'fatal error: old\\n'); time.sleep(1); sys.exit('new')", 1)
        self.require_violation("assertion", "1: new", code="program_ended")

    def test_a_script_may_start_the_node(self):
        (self.folder / "sub").mkdir()
        (self.folder / "sub/node.py").write_text(PROBE)
        script = self.folder / "start"
        script.write_text('#!/usr/bin/env sh\ncd "$(dirname "$0")/sub"\nexport WORD=$(echo hi)\n'
                          'exec ' + python("node.py", "result = os.getenv('WORD'); "
                                           "threading.Thread().start()"))
        script.chmod(0o755)
        self.play(maelstrom("./start"), 0)
        self.assertEqual(results_in(self.folder / "out"), ["hi"])
        self.play(maelstrom("sh -c '. ./start' ./start"), 0)
        for text in ("while :; do :; done; exec true", ": >real; touch real  # no exec here",
                     "exec 2> /dev/null; echo executing >&2; touch real"):
            script.write_text(f"#!/bin/sh\n{text}\n")
            self.play_error(maelstrom("./start", timeout="200ms"), "program_failed", EXEC_ADVICE)
        self.play_error(maelstrom("sh -c 'cd . && touch real'"), "program_failed", EXEC_ADVICE)
        self.play_error(maelstrom("env -i touch real"), "program_failed", "env", "NAME=VALUE")
        self.assertFalse((self.folder / "real").exists())

    def test_a_cpu_clock_counts_no_waiting(self):
        code = ("time.sleep(1); clock = time.pthread_getcpuclockid(threading.get_ident());"
                "result = [time.process_time(), time.thread_time(), time.clock_gettime(clock)]")
        for seed in range(1, 7):
            for seconds in self.probe(code, seed=seed)[0]:
                self.assertTrue(0 < seconds < 0.01, seconds)
        with mock.patch.dict(os.environ, BALLAST_NO_HOST="1"):
            self.assertEqual(self.probe(code, 0), [[0, 0, 0]])
            require_note(self.summary(), "runs_without_host")

    def test_without_the_host_only_threads_are_refused(self):
        with mock.patch.dict(os.environ, BALLAST_NO_HOST="1"):
            self.assertEqual(self.probe("time.sleep(1); result = int(time.time())"), [1704067201])
            self.probe("threading.Thread().start()", 2)
            self.require_not_covered("BALLAST_NO_HOST")
            self.play_error(counter("locked"), "program_failed", '"threads"', "BALLAST_NO_HOST")


class Files(Case):
    TWICE = {"script": [{"at": "500ms", "read": 0}, {"at": "2s", "read": 0}]}
    CRASH = {"at": "1s", "crash": 1, "for": "100ms"}

    def store(self, style, fault, code):
        scenario = maelstrom(python(HERE / "store.py", style), "g-set", disk={"flush": "1ms"})
        script = [{"at": f"{at}ms", "add": at} for at in (100, 200, 300, 400, 1500)]
        self.sweep(scenario, 6, code, options="--profile none", faults=fault,
                   workload={"script": script})
        if code:
            self.require_violation("workload", code="lost_element")

    def test_only_what_was_synced_is_sure_to_survive_a_power_loss(self):
        for style, code in [("append", 0), ("rename", 0), ("rewrite", 0),
                            ("append_without_sync", 1), ("rename_without_sync", 1)]:
            with self.subTest(style):
                self.store(style, [self.CRASH], code)
        self.store("append_without_sync", [], 0)

    def test_the_final_reads_show_what_a_disk_has_lost(self):
        node = {"nodes": 1, "bounded": False}
        self.store("append", [{"at": "0s", "lying_disk": node, "for": "1.2s"}, self.CRASH], 1)
        self.store("append", [{"at": "1s", "wipe": node, "for": "100ms"}], 1)

    def test_a_crash_tears_a_file_that_is_rewritten(self):
        torn = {"at": "350ms", "crash_at_write": {"nodes": 1, "keep": 2}, "for": "500ms"}
        for style, code in [("append", 0), ("rename", 0), ("rewrite", 1)]:
            with self.subTest(style):
                self.store(style, [torn], code)

    def test_a_synchronous_write_survives_a_power_loss_but_no_wipe(self):
        wipe = {"at": "1s", "wipe": {"nodes": 1, "bounded": False}, "for": "100ms"}
        grows = """file = os.open("a", os.O_CREAT | os.O_WRONLY | os.O_APPEND | os.O_SYNC)
os.sync(); os.write(file, b"a")
result = [os.path.getsize("a"), time.time()]"""
        for fault, sizes in [(self.CRASH, [1, 2]), (wipe, [1, 1])]:
            results = self.probe(grows, workload=self.TWICE, faults=[fault])
            self.assertEqual([size for size, _ in results], sizes)

    def test_a_sync_takes_the_time_of_the_disk_and_holds_one_thread(self):
        self.assertEqual(self.probe("""start = time.monotonic()
result = []
note = lambda: result.append(round((time.monotonic() - start) * 100))
threading.Timer(.01, note).start()
file = os.open("a", os.O_CREAT | os.O_WRONLY)
os.write(file, b"a"); os.fsync(file); note()
os.write(os.open("b", os.O_CREAT | os.O_WRONLY | os.O_SYNC), b"b"); note()""",
                                    group={"disk": {"flush": "50ms"}}), [[1, 5, 10]])
        code = "os.mkdir('a'); os.sync(); result = round(time.time() % 100, 1)"
        self.assertEqual(self.probe(code, faults=[{"at": "0s", "disk_stall": 1, "for": "1.5s"}]),
                         [1.5])

    def test_the_files_of_the_machine_never_change(self):
        (self.folder / "given").write_text("old")
        log = self.folder / "node.log"
        self.assertEqual(self.probe(f"""for name in "given", "{log}":
    with open(name, "a") as file: file.write("+")
result = [open("given").read(), open("{log}").read()]""", workload=self.TWICE),
                         [["old+", "+"], ["old++", "++"]])
        self.assertEqual((self.folder / "given").read_text(), "old")
        self.assertFalse(log.exists())

    def test_no_flag_or_path_reaches_a_file_of_the_machine(self):
        given = self.folder / "given"
        given.write_text("old")
        self.assertEqual(self.probe(f"""os.open("given", os.O_RDONLY | os.O_TRUNC)
open("/dev/..{given}", "w").write("new")
try: os.remove("given")
except PermissionError: result = open("given").read()"""), [""])
        self.assertEqual(given.read_text(), "old")

    def test_a_power_loss_does_not_take_a_file_of_the_machine(self):
        (self.folder / "a").write_text("old")
        (self.folder / "b").write_text("old")
        self.assertEqual(self.probe("""result = [open("a").read(), open("b").read()]
a, b = open("a", "ab", 0), open("b", "ab", 0)
b.write(b"+"); os.fsync(b.fileno())""", workload=self.TWICE, faults=[self.CRASH]),
                         [["old", "old"], ["old", "old+"]])

    def test_unrelated_files_move_no_object_of_python(self):
        (self.folder / "helper.py").write_text("class Peer: pass")
        (self.folder / "node.py").write_text(PROBE)
        code = "import helper; result = [id(helper.Peer()), id([]), id(str(m))]"
        self.play(maelstrom(shlex.join([sys.executable, "node.py", code])), 0)
        for name in ("README.md", "other.py", "results/a", "x" * 200):
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).touch()
            self.assertTrue(self.command_json("replay out --allow-programs", 0)["reproduced"])

    def test_the_disk_of_a_node_has_a_size(self):
        code = """result = []
a, b = (os.open(name, os.O_RDWR | os.O_CREAT) for name in "ab")
os.ftruncate(a, 2**30 - 2**20)
write = lambda: os.write(b, bytes(2**21))
for step in (write, lambda: os.pwrite(b, b"x", 2**21), lambda: os.posix_fallocate(b, 0, 2**21),
             lambda: os.write(a, bytes(2**21)), lambda: os.unlink("a"), write, lambda: os.close(a),
             write):
    try: step(); result.append(0)
    except OSError as error: result.append(error.errno)"""
        full = errno.ENOSPC
        self.assertEqual(self.probe(code), [[full, full, full, 0, 0, full, 0, 0]])

    def test_a_full_real_disk_gives_no_verdict(self):
        (self.folder / "small").mkdir()
        mount = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=1m none small && "$@"', "sh"]
        if subprocess.run([*mount, "true"], cwd=self.folder, check=False).returncode != 0:
            self.skipTest("this user cannot mount a small disk")
        self.probe("result = open('a', 'wb').write(bytes(2**21))")
        done = subprocess.run([*mount, "env", f"TMPDIR={self.folder}/small", simulator.BALLAST,
                               "run", "s.json", "--allow-programs"],
                              cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stdout), (74, ""), done.stderr)

    def test_a_stopped_run_leaves_no_files(self):
        scratch = self.folder / "scratch"
        scratch.mkdir()
        code = "for i in range(10**9): open(str(i % 5000), 'w').close()"
        (self.folder / "s.json").write_text(json.dumps(maelstrom(python("-c", PROBE, code))))
        with subprocess.Popen([simulator.BALLAST, "run", "s.json", "--allow-programs"],
                              cwd=self.folder, env={**os.environ, "TMPDIR": str(scratch)}) as run:
            while run.poll() is None and not any(scratch.glob("*/ballast/1/2/node/999")):
                time.sleep(0.01)
            run.kill()
        for _ in range(1000):
            time.sleep(0.01 * any(scratch.iterdir()))
        self.assertEqual(list(scratch.iterdir()), [])

    def test_threads_wait_for_a_locked_file(self):
        self.assertEqual(self.probe("""import fcntl
first, second, start = open("lock", "w"), open("lock", "w"), time.monotonic()
fcntl.flock(first, fcntl.LOCK_EX)
threading.Timer(.1, first.close).start()
fcntl.flock(second, fcntl.LOCK_EX)
result = round((time.monotonic() - start) * 100)"""), [10])

    def test_inodes_and_the_temporary_folder_are_the_same_in_every_run(self):
        code = """open("a", "w"); open("b", "w")
result = [os.stat("a").st_ino, os.fstat(os.open("a", 0)).st_ino, os.stat("b").st_ino,
          os.fstat(0).st_ino, os.listdir("/tmp"),
          os.pread(os.open("/dev/urandom", 0), 8, 0).hex()]"""
        [first], [second] = self.probe(code), self.probe(code)
        self.assertEqual(first, second)
        self.assertEqual((first[0] == first[1], first[0] == first[2], first[4]), (True, False, []))

    def test_names_and_bytes_survive_and_no_folder_is_left(self):
        scratch = self.folder / "scratch"
        scratch.mkdir()
        with mock.patch.dict(os.environ, TMPDIR=str(scratch)):
            _, after = self.probe("""if not os.path.exists("d"):
    os.mkdir("d")
    for name in "cba": open("d/" + name, "wb").write(bytes(range(256)) * 40)
    os.sync(); os.remove("d/b"); os.link("d/a", "d/e"); os.truncate("d/c", 3); os.sync()
    result = 0
else:
    result = [os.listdir("d"), open("d/c").read(),
              open("d/e", "rb").read() == bytes(range(256)) * 40]
""", workload=self.TWICE, faults=[self.CRASH])
        self.assertEqual(after, [["a", "c", "e"], "\0\1\2", True])
        self.assertEqual(list(scratch.iterdir()), [])


def counter(style):
    server = {"count": 1, "program": python(HERE / "counter.py", style), "threads": True}
    return {"duration": "1s", "nodes": {"server": server},
            "workload": {"clients": 3, "keys": 1, "arrivals": {"poisson": "30/s"}}}


@pytest.mark.long
class Threads(Case):
    STALLS = [{"at": f"{100 * call}ms", "stall_thread": {"nodes": 1, "call": call}, "for": "80ms"}
              for call in range(1, 9)]

    def test_a_stalled_thread_shows_a_race_and_the_shrunk_run_keeps_one_stall(self):
        self.play(counter("racy"), 0)
        self.sweep(counter("locked"), 5, 0, faults=self.STALLS)
        self.sweep(counter("racy"), 5, 1, "linearizable", faults=self.STALLS)
        failure = min(self.folder.glob("out/**/repro.json")).parent
        self.assertTrue(self.command_json(f"replay {failure} --allow-programs", 0)["reproduced"])
        self.command(f"shrink {failure} --out small.json --allow-programs", 0)
        small = (self.folder / "small.json").read_text()
        self.assertEqual(small.count('"stall_thread"'), 1)
        self.command("run small.json --out small --allow-programs", 1, "linearizable")

    def test_the_default_sweep_stalls_threads(self):
        def faults_of(seed):
            self.play(counter("locked"), (0, 1, 2),
                      options=f"--profile default --seed {seed} --until 1ms")
            return (self.folder / "out/scenario.resolved.json").read_text()
        self.assertTrue(any("stall_thread" in faults_of(seed) for seed in range(1, 41)))

    def test_only_a_program_under_the_host_has_a_thread_to_stall(self):
        self.play({"nodes": {"server": {"count": 3, "algorithm": "raft"}}}, 0,
                  faults=self.STALLS[:1])
        require_note(self.summary(), "no_effect", '"threads"')

    def test_a_stall_holds_beside_a_failure_detector_and_a_monitor(self):
        scenario = counter("racy")
        scenario["nodes"]["monitor"] = {"algorithm": "monitor", "config": {"interval": "100ms"}}
        self.sweep(scenario, 5, 1, "linearizable", faults=self.STALLS, failure_detector="heartbeat")

    def test_a_program_that_handles_write_errors_can_write_again(self):
        node = """import json, os, sys
say = lambda **members: print(json.dumps(members), flush=True)
file = os.open("log", os.O_CREAT | os.O_RDWR)
def append(size):
    os.pwrite(file, b"x", size)
    try: return os.fsync(file) or size + 1
    except OSError as failure: return 100 * failure.errno + append(size)
for event in map(json.loads, sys.stdin):
    if event["event"] == "hello":
        say(protocol=1, name="n", operations=["read"], handles_write_errors=True,
            linearizable=False)
    elif event["event"] == "request":
        say(do="reply", request=event["request"], value=append(os.fstat(file).st_size))"""
        server = {"count": 1, "program": python("-c", node), "threads": True}
        self.play({"duration": "1s", "nodes": {"server": server}}, 2,
                  workload={"script": [{"at": f"{at}00ms", "read": 0} for at in (1, 3, 6)]},
                  faults=[{"at": "200ms", "write_error": 1},
                          {"at": "400ms", "crash": 1, "for": "1ms"}])
        self.assertEqual(re.findall(r'"do": ?"reply".*?"value": ?(\d+)', self.log()),
                         ["1", f"{errno.EIO}02", "3"])

    def test_a_stuck_program_that_sends_ever_more_is_not_awaited_for_long(self):
        node = """import json, sys, threading, time
say = lambda **members: print(json.dumps(members), flush=True)
def flood():
    time.sleep(1)
    for size in range(10**6):
        time.sleep(.1); say(do="send", to=1, type="Log", body="x" * 100 * size)
for event in map(json.loads, sys.stdin):
    if event["event"] == "hello": say(protocol=1, name="n", operations=["read"])
    if event["event"] == "boot": threading.Thread(target=flood).start()
    if event["event"] == "request" and event["now"] < 10**9:
        say(do="reply", request=event["request"])"""
        scenario = counter("locked")
        scenario["nodes"]["server"]["program"] = python("-c", node)
        self.play(scenario, 1, check=["liveness"])
        said = self.require_violation("liveness", code="no_answer")["sentence"]
        self.assertRegex(said, r"\b[12]\d{4}ms")

    def test_a_program_without_threads_needs_no_change(self):
        self.command("new raft x", 0)
        self.command("sweep x/x.json --set nodes.server.threads=true --seeds 1..2 --allow-programs",
                     0)

    def test_a_deadlock_shows_where_each_thread_waits(self):
        self.play(counter("deadlocked"), 1, "liveness", check=["liveness"])
        self.assertRegex((self.folder / "out/violation.md").read_text(),
                         r"deadlocked \(counter.py:\d+\)")


@pytest.mark.long
class Repeats(Case):
    """Each node of nodes/ has one fingerprint, whatever the load, core, user and folder are."""

    def build(self, *command, **options):
        if not shutil.which(command[0]):
            self.skipTest(f"no {command[0]}")
        return subprocess.run(command, check=True, cwd=self.here, **options)

    def setUp(self):
        super().setUp()
        self.here = self.folder / "a"
        shutil.copytree(HERE / "nodes", self.here)

    def expect_one_fingerprint(self, program, runs=100):
        if "/" not in program and not shutil.which(program.split()[0], path=os.defpath):
            self.skipTest(f"no {program}")
        scenario = {**maelstrom(program, timeout="25s"), "duration": "1s",
                    "workload": {"clients": 2, "arrivals": {"poisson": "20/s"}}}
        (self.here / "s.json").write_text(json.dumps(scenario))
        folders = [self.here, shutil.copytree(self.here, self.folder / "another/longer name")]
        ballast = shutil.copy(simulator.BALLAST, self.folder)
        self.folder.chmod(0o777)
        cores = sorted(os.sched_getaffinity(0))

        def play(number, seed=1):
            out = self.folder / f"out{number}"
            pin = ["taskset", "-c", str(cores[number % len(cores)])] if number % 3 else []
            user = {"user": NOBODY, "group": NOBODY} if os.getuid() == 0 and number % 5 < 2 else {}
            done = subprocess.run(
                [*pin, ballast, "run", "s.json", f"--seed={seed}", "--allow-programs",
                 "--out", out],
                cwd=folders[number // 2 % 2], env={"PATH": os.defpath, "HOME": str(out)},
                text=True, capture_output=True, check=False, **user)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            results = results_in(out)
            fingerprint = json.loads((out / "summary.json").read_text())["fingerprint"]
            shutil.rmtree(out)
            return fingerprint, results

        # The runs are each other's load.
        with concurrent.futures.ThreadPoolExecutor(2 * len(cores[:4])) as pool:
            (fingerprint, results), *others = pool.map(play, range(runs))
        for other in others:
            self.assertEqual(other, (fingerprint, results))
        orders, randoms, times = zip(*results)
        self.assertGreater(len(results), 10)
        self.assertLess(max(times) - 1704067200_000, 1100)
        other_orders, other_randoms, _ = zip(*play(0, seed=2)[1])
        self.assertFalse(set(randoms) & set(other_randoms))
        return set(orders + other_orders)

    def test_go(self):
        self.build("go", "build", "-o", "node", "node.go",
                   env={"GOCACHE": str(self.folder / "cache"), **os.environ})
        self.assertGreater(len(self.expect_one_fingerprint("./node")), 1)

    def test_tokio(self):
        crates = pathlib.Path("/usr/share/cargo/registry")
        if not any(crates.glob("tokio-1*")):
            self.skipTest("no tokio")
        self.here /= "tokio"
        (self.here / ".cargo").mkdir()
        (self.here / ".cargo/config.toml").write_text(
            f'source.crates-io.replace-with = "debian"\nsource.debian.directory = "{crates}"\n')
        self.build("cargo", "install", "--quiet", "--debug", "--offline", "--path", ".", "--root",
                   ".", "--target-dir", self.folder / "target")
        self.assertGreater(len(self.expect_one_fingerprint("bin/node")), 1)

    def test_python(self):
        self.expect_one_fingerprint("python3 node.py")

    def test_javascript(self):
        self.expect_one_fingerprint("node node.js")

    def test_java(self):
        self.build("javac", "Node.java")
        self.assertGreater(len(self.expect_one_fingerprint("java Node")), 1)

    def test_ruby(self):
        self.assertGreater(len(self.expect_one_fingerprint("ruby node.rb", 20)), 1)

    def test_cpp(self):
        self.build(COMPILER, "-std=c++17", "-pthread", "-o", "node", "node.cc")
        self.assertGreater(len(self.expect_one_fingerprint("./node", 20)), 1)
