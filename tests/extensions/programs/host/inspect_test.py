"""`replay --stacks`, `--files` and `--gdb` with programs and servers.

scripts/setup --languages and scripts/setup --runtimes install the tools.
"""
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

import pytest

import simulator
from small_node import small_node
from stranger import Stranger

pytestmark = [pytest.mark.area, pytest.mark.needs("host"),
              pytest.mark.usefixtures("allow_programs")]

# In each server, one thread calls `work` every 100 ms, and another one waits in `park` for ever.
# The servers in C and Go also compute for long, and that in C waits for a thread that spins.
SERVERS = {
    "c": ("server.c", "cc -g -pthread -o server server.c", "./server", r"""#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
volatile long flag, sum;
void* park(void* none) { for (;;) pause(); }
void* spin(void* none) { while (!flag) continue; return none; }
void work(int round) {
  pthread_t spinner;
  flag = 0;
  pthread_create(&spinner, 0, spin, 0);
  usleep(2000);
  flag = 1;
  pthread_join(spinner, 0);
  if (round == 7) for (long i = 0; i < 100000000; ++i) sum += i;
  dprintf(1, "round %d\n", round);
}
int main(void) {
  pthread_t parked;
  pthread_create(&parked, 0, park, 0);
  for (int round = 0;; ++round) { work(round); usleep(100000); }
}"""),
    "go": ("server.go", "go build -o server server.go", "./server", """package main
import ("fmt"; "time")
var sum int
//go:noinline
func park() { select {} }
//go:noinline
func work(round int) {
    for i := 0; round == 7 && i < 100000000; i++ { sum += i }
    fmt.Println("round", round)
}
func main() {
    go park()
    for round := 0; ; round++ { work(round); time.Sleep(100 * time.Millisecond) }
}"""),
    "java": ("Server.java", "javac Server.java", "java -Xint Server", """class Server {
  static void park() { for (;;) java.util.concurrent.locks.LockSupport.park(); }
  public static void main(String[] words) throws Exception {
    new Thread(Server::park).start();
    for (int round = 0;; ++round) { System.out.println("round " + round); Thread.sleep(100); }
  }
}"""),
    "python": ("server.py", "true", f"{sys.executable} -S -u server.py", """import threading, time
def park():
    threading.Event().wait()
threading.Thread(target=park).start()
for round in range(1000):
    print("round", round)
    time.sleep(.1)
"""),
}


def need(*tools):
    for tool in tools:
        if not shutil.which(tool):
            pytest.skip(f"no {tool}")


def record(nodes, *options, code=(0, 2), **more):
    """Runs a scenario into out/, and returns its fingerprint."""
    pathlib.Path("s.json").write_text(json.dumps({"duration": "1500ms", "nodes": nodes, **more}))
    simulator.ballast("run", "s.json", "--out", "out", *options, code=code)
    return json.loads(pathlib.Path("out/summary.json").read_text())["fingerprint"]


def server(command, **group):
    return {"server": {"count": 1, "server": command, "ready": {"log": "round"},
                       "max_timeout": "1s", **group}}


def built(language):
    """Builds a server of SERVERS, and returns its command."""
    file, build, command, source = SERVERS[language]
    need(build.split()[0])
    pathlib.Path(file).write_text(source)
    simulator.call(*build.split(), env={"GOCACHE": os.path.abspath("cache"), "CGO_ENABLED": "0"})
    return command


def stop(when, *options, **more):
    return json.loads(simulator.ballast("replay", "out", "--until", when, "--json", *options,
                                        **more).stdout)


def frames_in(node):
    return [frame for process in node["processes"] for stack in process["stacks"]
            for frame in stack["frames"]]


# --- Stacks and files -----------------------------------------------------------------------------

@pytest.mark.parametrize("language", SERVERS)
def test_stacks_name_the_function_and_the_line_of_each_process(language):
    command = built(language)
    record(server(f"sh -c '{command} & {command}; wait'"))
    [node] = stop("1s", "--stacks")["nodes"]
    if any("libdw" in process["remark"] for process in node["processes"]) and language == "c":
        pytest.skip("no libdw")
    file, _, _, source = SERVERS[language]
    line = next(i for i, text in enumerate(source.splitlines(), 1)
                if re.search(r"pause\(|select \{|LockSupport|Event\(", text))
    assert len(node["processes"]) == 3
    assert sum(frame.endswith(f"park ({file}:{line})") for frame in frames_in(node)) == 2


def test_the_story_of_a_stalled_server_has_its_stacks(folder):
    simulator.ballast("new", "scenario", "service")
    program = folder / "service_example.py"
    program.write_text(program.read_text().replace("    os.fsync(folder)", "    lock.acquire()"))
    simulator.ballast("run", "service.json", "--out", "out", "--set", 'check=["liveness"]',
                      "--set", "workload.arrivals.poisson=3/s", code=1)
    assert re.search(r"store \(service_example.py:\d+\)", (folder / "out/violation.md").read_text())


WRITER = """import os, time
print("round", flush=True)
with open("file", "wb", buffering=0) as file:
    file.write(b"synced,")
    os.sync()
    file.write(b"cached")
    os.rename("file", "renamed")
    time.sleep(1000)
"""


def copy_at(when):
    """Returns what n1 has not synced, and the files of its working directory in both copies."""
    told = stop(when, "--node", "n1", "--files", when)
    copies = [pathlib.Path(f"{when}/n1/{kind}{told['working_directory']}")
              for kind in ("live", "synced")]
    return [told["nodes"][0]["unsynced"],
            *({path.name: path.read_text() for path in copy.iterdir()} for copy in copies)]


@pytest.mark.parametrize("is_killed", [True, False])
def test_files_are_copied_both_live_and_as_far_as_they_are_synced(folder, is_killed):
    (folder / "writer.py").write_text(WRITER)
    record(server(f"{sys.executable} -S writer.py"), disk={"flush": "1ms"},
           faults=[{"at": "1s", "crash": {"nodes": 1, "refuse": is_killed}}])
    unsynced, live, synced = copy_at("900ms")
    assert (live, synced) == ({"renamed": "synced,cached"}, {"file": "synced,"})
    assert sum(file["bytes"] for file in unsynced) == len("cached")
    assert "renamed" in [file["naming"] for file in unsynced]
    after = copy_at("1100ms")
    if is_killed:
        assert after == [unsynced, live, synced]
    else:
        assert after[0] == [] and after[1] == after[2]
    error = simulator.refusal("replay", "out", "--until", "1s", "--files", "900ms", code=73)
    assert error["code"] == "would_overwrite"


def test_a_write_is_as_old_as_the_time_of_the_stop_says(folder):
    (folder / "writer.py").write_text(WRITER)
    record(server(f"{sys.executable} -S writer.py"), duration="60s")
    assert copy_at("1s")[2] == {"file": "synced,"}
    assert copy_at("59s")[2] == {"renamed": "synced,cached"}


def test_a_server_that_has_failed_leaves_its_synced_files_in_an_existing_folder(folder):
    (folder / "writer.py").write_text(WRITER.replace("1000)", "1); os.abort()"))
    record(server(f"{sys.executable} -S writer.py"), code=1)
    (folder / "private").mkdir(0o700)
    told = stop("1h", "--files", "private")
    assert [each["code"] for each in told["warnings"]] == ["no_live_files"]
    assert [path.read_text() for path in folder.glob("private/n1/*/ballast/**/file")] == ["synced,"]
    assert (folder / "private").stat().st_mode & 0o777 == 0o700
    assert stop("violation", "--files", "before")["warnings"] == []


@pytest.mark.parametrize("language", ["c", "python"])
def test_a_stop_warns_of_a_program_that_has_changed(folder, language):
    record(server(built(language)))
    assert stop("1s")["warnings"] == stop("1h")["warnings"] == []
    file, build, _, source = SERVERS[language]
    (folder / file).write_text(source.replace("round %d", "round: %d").replace(".1", ".2"))
    simulator.call(*build.split())
    assert "program_changed" in [each["code"] for each in stop("1s", code=None)["warnings"]]


def test_a_stop_makes_one_pass(folder):
    record(small_node("""
        if boots: print("booted", file=open("boots", "a"))
        if reads or writes: reply()"""), code=None)
    (folder / "boots").unlink()
    stop("1s")
    assert (folder / "boots").read_text() == "booted\n"


# --- gdb ------------------------------------------------------------------------------------------

def cpp_case():
    bug = simulator.ROOT / "scenarios/bugs/raft_vote_not_persisted.json"
    simulator.ballast("run", bug, "--out", "out")
    fingerprint = json.loads(pathlib.Path("out/summary.json").read_text())["fingerprint"]
    # Without debug information gdb names the class. With clang's line tables it names the file.
    return fingerprint, "--until violation", "frame", r"Raft::on_message|on_message .*raft\.cc"


def hosted_case(language, function):
    fingerprint = record(server(built(language), timeout="3s"))
    commands = f"tbreak {function} if round == 6\ncontinue\nthreads"
    return fingerprint, "--until 300ms --node n1", commands, r"work \(round=6\)"


def protocol_case():
    simulator.ballast("new", "node", "--language", "c", "c")
    simulator.call("cc", "-g", "-o", "node", "c/node.c")
    fingerprint = record({"server": {"count": 3, "program": "./node", "timeout": "3s"}},
                         workload={"clients": 3, "arrivals": {"poisson": "20/s"}})
    return fingerprint, "--until 1ms --node n2", "tbreak write\ncontinue\nbt", r"main \(.*node.c"


CASES = {"c++": cpp_case, "c": lambda: hosted_case("c", "work"),
         "go": lambda: hosted_case("go", "main.work"), "c with the protocol": protocol_case}


def start_debugging(folder, case, seconds, as_stranger):
    """Returns a function that debugs the case, waits at its breakpoint, and checks the end."""
    need("gdb", "cc")
    fingerprint, options, commands, expected = CASES[case]()
    binary = shutil.copy(simulator.BALLAST, folder)
    (folder / "commands").write_text(f"{commands}\nshell sleep {seconds}\ncontinue\n")
    line = f"{binary} replay out {options} --gdb < commands"
    # LeakSanitizer needs ptrace for itself.
    variables = {"ASAN_OPTIONS": "detect_leaks=0"}
    user = Stranger(folder, **variables) if as_stranger else None

    def debug():
        done = (user.run("sh", "-c", line, capture_output=True) if user
                else simulator.call("sh", "-c", line, cwd=folder, env=variables, code=None))
        assert done.returncode == 0 and fingerprint in done.stdout, done.stdout + done.stderr
        assert re.search(expected, done.stdout), done.stdout
        return done.stdout
    return debug


@pytest.mark.needs("raft")
@pytest.mark.parametrize("as_stranger", [False, True])
@pytest.mark.parametrize("case", CASES)
def test_a_run_reaches_its_fingerprint_after_a_breakpoint_beyond_its_timeout(folder, case,
                                                                             as_stranger):
    printed = start_debugging(folder, case, 4, as_stranger)()
    if case == "c":
        assert re.search(r"park \(.*server.c:5", printed)


@pytest.mark.nightly
@pytest.mark.needs("raft")
def test_a_breakpoint_outlasts_the_watchdog_of_handlers(folder):
    """That watchdog is the last to fire, after ten minutes."""
    sessions = []
    for number, case in enumerate(CASES):
        (folder / str(number)).mkdir()
        os.chdir(folder / str(number))
        sessions.append(start_debugging(folder / str(number), case, 620, as_stranger=False))
    with concurrent.futures.ThreadPoolExecutor(len(sessions)) as pool:
        list(pool.map(lambda debug: debug(), sessions))


def gdb(options, commands, **more):
    need("gdb")
    return simulator.ballast("replay", "out", *options.split(), "--gdb", input=commands,
                             env={"ASAN_OPTIONS": "detect_leaks=0"}, **more).stdout


def test_a_node_that_is_down_is_debugged_from_its_next_start():
    fingerprint = record(server(built("c")), faults=[{"at": "300ms", "crash": 1, "for": "500ms"}])
    printed = gdb("--until 500ms --node n1", "tbreak work\ncontinue\ncontinue\n")
    assert "work (round=0)" in printed and fingerprint in printed


def test_one_continue_passes_the_end_of_all_processes_of_a_node():
    command = built("c")
    fingerprint = record(server(f"sh -c '{command} & {command}; wait'"),
                         faults=[{"at": "500ms", "crash": 1, "for": "100ms"}])
    printed = gdb("--until 300ms --node n1",
                  "continue\npython print('alive', [each.pid for each in gdb.inferiors()])\n")
    assert "alive [0, 0, 0]" in printed and fingerprint in printed


def test_the_run_goes_on_after_an_interrupt_and_after_gdb_has_ended():
    need("gdb")
    fingerprint = record(server(built("c")))
    with subprocess.Popen([simulator.BALLAST, "replay", "out", "--until", "300ms", "--gdb"],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                          start_new_session=True,
                          env={**os.environ, "ASAN_OPTIONS": "detect_leaks=0"}) as replay:
        print("echo at the prompt\\n", file=replay.stdin, flush=True)
        next(line for line in replay.stdout if "at the prompt" in line)
        os.killpg(replay.pid, signal.SIGINT)
        printed, _ = replay.communicate()
    assert replay.returncode == 0 and fingerprint in printed


# Runs a command with a seccomp filter under which ptrace fails, as in a container.
FORBID_PTRACE = """import ctypes, os, struct, sys
code = b"".join(struct.pack("HBBI", *each) for each in [
    (0x20, 0, 0, 0), (0x15, 0, 1, 101), (6, 0, 0, 0x50001), (6, 0, 0, 0x7fff0000)])
program, c = ctypes.create_string_buffer(code), ctypes.CDLL(None)
c.prctl(38, 1, 0, 0, 0)
assert c.prctl(22, 2, struct.pack("HP", 4, ctypes.addressof(program)), 0, 0) == 0
os.execv(sys.argv[1], sys.argv[1:])
"""


@pytest.mark.needs("raft")
def test_without_gdb_or_ptrace_the_error_names_the_remedy():
    need("gdb")
    cpp_case()
    words = simulator.BALLAST, "replay", "out", "--gdb"
    variables = {"ASAN_OPTIONS": "detect_leaks=0"}
    missing = simulator.call(*words, env={**variables, "PATH": "/nonexistent"}, code=69)
    assert "apt install gdb" in missing.stderr
    forbidden = simulator.call(sys.executable, "-c", FORBID_PTRACE, *words, env=variables, code=69)
    assert "ptrace_scope" in forbidden.stderr and "SYS_PTRACE" in forbidden.stderr
