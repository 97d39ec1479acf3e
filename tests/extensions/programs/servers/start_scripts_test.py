"""Start scripts run on the node's disk, and behave there as they do on Linux."""
import json
import os
import pathlib
import random
import shutil

import pytest

import simulator
from python_server import PYTHON, RESTART, SCRIPT, USUAL, ServerCase, store
from notes import require_note

pytestmark = pytest.mark.area

NOBODY = 65534
READY = "echo READY; exec sleep 9999"
# Each line prints the same on Linux and under the host.
PROBES = r"""
x=$(echo abc | tr a-c A-C | sed s/B/-/); echo "$x"
seq 100000 | sort -rn | head -n 2
{ yes; echo "yes ended with $?" >status; } | head -n 1; cat status
sh -c 'exit 7'; echo $?
absent 2>/dev/null; echo $?
echo 'echo "$0 has no first line"' >plain; ./plain 2>/dev/null; echo $?; chmod +x plain; ./plain
printf '#!/bin/echo  one two \n' >inner; echo '#!./inner' >outer; chmod +x inner outer; ./outer x
exec 7>seven; sh -c 'echo inherited >&7'; exec 7>&-; cat seven
sleep 99 & kill -KILL $!; wait $! 2>/dev/null; echo $?
(sleep 0.2; exit 3) & wait $!; echo $?
timeout 0.1 sh -c 'sleep 99; echo late'; echo $?
setsid -w sh -c 'trap "echo caught" TERM; kill 0'
(trap '' TERM; exec sh -c 'kill $$; echo ignored')
A=1 env -u HOME B=2 sh -c 'echo $A$B'
(umask 027; mkdir -p a/b; cd a; sh -c ': >b/c'); stat -c '%a %n' a a/b a/b/c
touch -d @1000000000 a/b/c; cp -pr a d; tar cf - d | tar xf - -C a; stat -c '%a %Y' a/d/b/c
touch new; [ new -nt d/b/c ] && find a -type f | sort | xargs -n 1 dirname
install -m 750 /bin/echo own; ./own copied; sed -i s/inh// seven; awk '{ print $1 }' seven
for file in lock . /bin/sh; do flock $file flock -n $file true; echo $?; done
"""
BASH_PROBES = 'cat <(echo substituted); read -r a b <<<"1 2"; echo $b; echo x > >(cat); wait $!'
PYTHON_PROBES = """import fcntl, os, socket, subprocess, sys, threading, time
threading.Thread(target=time.sleep, args=[99], daemon=True).start()
print(os.system("exit 3"), subprocess.run(["cat"], input=b"x", capture_output=True).stdout)
child = os.posix_spawn("/bin/sh", ["sh", "-c", "exit 5"], {}, setpgroup=0)
print(os.getpgid(child) == child, os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT).si_status)
print(os.waitpid(-child, 0)[1])
try: subprocess.run(["./absent"])
except OSError as error: print(error.errno)
sender, receiver = socket.socketpair()
with open("locked", "w") as file:
    fcntl.flock(file, fcntl.LOCK_EX)
    socket.send_fds(sender, [b"x"], [file.fileno()])
socket.recv_fds(receiver, 1, 1)
print(subprocess.run(["flock", "-n", "locked", "true"]).returncode, flush=True)
closed, kept = os.pipe()
os.set_inheritable(kept, True)
os.execv("/bin/sh", ["sh", "-c", f"for n in {closed} {kept}; do [ -e /dev/fd/$n ]; echo $?; done"])
"""


def script(text, shell="sh", **keys):
    """A scenario whose only server is this script."""
    files = {"/start": [f"#!/bin/{shell}", *text.splitlines()], **keys.pop("files", {})}
    return {"duration": "3s",
            "nodes": {"s": {"server": "/start", "files": files, "ready": {"log": "READY"}, **keys}}}


def random_commands(seed):
    """Returns commands that change a small tree, and print their results."""
    chance = random.Random(seed)
    forms = ["mkdir -p {0}", "echo {3} >{0}", "echo {3} >>{0}", "mv -T {0} {1}", "cp -pT {0} {1}",
             "rm -r {0}", "chmod 7{2} {0}", "ln -T {0} {1}", "touch -d @{3} {0}", "rmdir {0}",
             "umask 0{2}; mkdir {0}", "umask 0{2}; touch {0}"]
    names = ["a", "b", "c", "a/a", "a/b", "b/a", "a/a/a"]
    return "\n".join("(cd tree; %s) 2>/dev/null; echo $?" % chance.choice(forms).format(
        *chance.sample(names, 2), chance.choice(["00", "27", "55"]), number)
        for number in range(40))


def snapshot(folder):
    """All that a change could alter in a tree. Any change of a file moves its st_ctime_ns."""
    return {path: (path.lstat().st_ctime_ns, path.is_file() and path.read_bytes())
            for path in [folder, *folder.rglob("*")]}


class LikeLinux(ServerCase):
    def on_linux(self, text, shell="sh"):
        os.mkdir("linux")
        printed = simulator.call(shell, "-c", text, cwd="linux", umask=0o022,
                                 env={"LC_ALL": "C"}).stdout
        shutil.rmtree("linux")
        return printed

    def agrees(self, text, shell="sh"):
        self.play(script(f"{text}\n{READY}", shell), 2)
        self.assertEqual(self.log(1), self.on_linux(text, shell) + "READY")

    def test_a_shell_has_pipes_waiting_signals_and_descriptors(self):
        self.agrees(PROBES)
        self.agrees(PROBES + BASH_PROBES, "bash")

    def test_a_program_with_threads_starts_others(self):
        self.agrees(f"{PYTHON} - <<'END'\n{PYTHON_PROBES}END")

    def test_random_changes_of_files_have_the_same_effect_and_outlast_a_crash(self):
        # Only the times that a command has set are the same on both clocks.
        listing = ("find tree -printf '%p %y %m\\n' ! -newermt 2000-01-01 -printf '%p %Ts\\n' |"
                   "sort; grep -r . tree | sort")
        for seed in range(int(os.environ.get("BALLAST_SCRIPTS", 4))):
            with self.subTest(seed):
                commands = random_commands(seed)
                self.play(script(f"if [ -e done ]; then {listing}; else {commands}\n"
                                 f": >done; sync; fi; {READY}", files={"tree/": []}), 2,
                          faults=RESTART)
                self.assertEqual(self.log(1) + "\n", self.on_linux(
                    f"mkdir tree; {commands}\necho READY; {listing}; echo READY"))


class Starts(ServerCase):
    def test_each_node_runs_the_script_at_each_start(self):
        self.play(script(f"echo {{number}} >>id; sync; echo $(cat id); {READY}", count=2), 2,
                  faults=RESTART)
        self.assertEqual([self.log(1), self.log(2)], ["1\nREADY\n1 1\nREADY", "2\nREADY"])

    def test_a_script_that_wipes_the_data_loses_writes(self):
        saves = f"[print(values, file=open('data', 'w'), flush=True), os.sync(), {USUAL}][2]"
        for wipe, code in ("true", 0), ("rm -f data", 1):
            scenario = store(saves,
                             "if os.path.exists('data'): dict = lambda: eval(open('data').read())",
                             server=f'sh -c "{wipe}; {PYTHON} main.py"')
            self.play(scenario, code, workload=SCRIPT, faults=RESTART)

    def test_a_kill_and_a_power_loss_end_all_processes(self):
        ticks = f"setsid sh -c 'while sleep 0.4; do echo tick; done' & {READY}"
        for refuse in True, False:
            crash = {"at": "1s", "crash": {"nodes": 1, "refuse": refuse}, "for": "100ms"}
            self.play(script(ticks), 2, faults=[crash])
            # A loop that had outlived the crash would add its ticks to those of the second start.
            starts = self.log(1).split("READY")[1:]
            self.assertEqual([each.count("tick") for each in starts], [2, 4])

    def test_files_have_virtual_times(self):
        self.play(script("[ -e f ] || { sleep 1; echo >f; sleep 1; chmod 600 f; sync; }\n"
                         f"stat -c '%a %Y %Z' f; {READY}"), 2,
                  faults=[{"at": "2500ms", "crash": 1, "for": "10ms"}])
        self.assertEqual(self.log(1).splitlines()[::2], ["600 1704067201 1704067202"] * 2)

    def test_a_parent_sees_the_heartbeat_of_its_worker_in_a_file_without_a_name(self):
        """gunicorn watches its workers so."""
        self.play(store(before="""beat = os.open('beat', os.O_CREAT); os.unlink('beat')
if os.fork() == 0: time.sleep(1); os.fchmod(beat, 1); os._exit(0)
os.wait(); print(round(time.time() - os.fstat(beat).st_ctime))"""), 0)
        self.assertEqual(self.log(1).splitlines()[0], "0")

    def test_a_run_repeats_bit_for_bit_in_any_folder(self):
        racy = "for i in 1 2 3; do (echo $RANDOM $BASHPID $(mktemp) $(date +%N) >>f) & done; wait"
        scenario = script(f"{PROBES}\n{racy}; ls -i f; cat f; sync; {READY}", "bash")
        traces = set()
        for name in "a", "another/longer name", "a":
            (self.folder / name).mkdir(parents=True, exist_ok=True)
            (self.folder / name / "s.json").write_text(json.dumps(scenario | {"faults": RESTART}))
            self.command("run s.json --allow-programs --trace full --out out", 2, cwd=name)
            traces.add((self.folder / name / "out/trace.jsonl").read_text())
        self.assertEqual(len(traces), 1)

    def test_a_replay_notices_another_program_behind_the_script(self):
        server = self.folder / "server"
        server.write_text(f"#!/bin/sh\n{READY}\n")
        server.chmod(0o755)
        self.play(script("exec ./server"), 2)
        for same in True, False:
            told = json.loads(self.ballast("replay", "out", "--allow-programs", "--json").stdout)
            self.assertEqual(told.get("same_program", True), same)
            server.write_text(server.read_text() + "\n")

    def test_the_usual_steps_of_a_start_script_work(self):
        (self.folder / "lock.sh").touch()
        self.play(script("echo 7 >/var/run/pid; flock lock.sh su redis -c 'cat /run/pid'\n"
                         f"mkdir /var/opt/store && {READY}"), 2)
        self.assertEqual(self.log(1).split()[-2:], ["7", "READY"])

    def test_a_limit_of_the_simulation_is_a_note_and_accuses_nobody(self):
        for command, code in [("mkfifo p", "special_file_refused"),
                              ("ipcmk -Q", "unknown_system_call"),
                              ("echo >/var/log/a; cat /var/log/a", "log_file_stays_empty")]:
            self.play(script(f"echo READY; sleep 1; {command}; sleep 99"), 2)
            require_note(self.summary(), code)

    def test_a_failed_start_keeps_the_logs_of_all_nodes(self):
        group = {"count": 3, "ready": {"log": "serving", "within": "2s"}, "server":
                 "sh -c '[ {name} = n3 ] && echo bootstrap broke || echo waiting; sleep 99'"}
        self.play({"nodes": {"db": group}}, 65, "bootstrap broke")
        logs = sorted(pathlib.Path("results").rglob("*.log"))
        self.assertEqual(["bootstrap broke" in log.read_text() for log in logs],
                         [False, False, True])

    def test_a_failed_start_keeps_its_whole_log(self):
        for end in "exit 1", "sleep 9999", "kill -STOP $$":
            said = self.play(script(f"seq 100; {end}"), 65)
            log, = pathlib.Path("results").rglob("*.log")
            self.assertIn(str(log), said)
            self.assertEqual([int(line.split()[1]) for line in log.read_text().splitlines()[1:]],
                             list(range(1, 101)))
            log.unlink()


class RealTree(ServerCase):
    """The scenario lies in tree/project. Both it and tree/outside have data and a program."""

    CHANGES = ["echo new >{}/new", "echo changed >{}/FILE", "echo more >>{}/FILE",
               "truncate -s 1 {}/FILE", "touch {}/FILE", "chmod 0 {0}/FILE {0}",
               "sed -i s/a/b/ {}/FILE", "ln {0}/FILE {0}/hard && echo x >{0}/hard",
               "mv {0}/FILE {0}/moved", "echo >/tmp/f; mv /tmp/f {}/FILE", "rm {}/FILE",
               "mkdir {}/folder", "mv {0} {0}.old", "rm -rf {0} {0}.old"]

    def setUp(self):
        self.tree = self.folder / "tree"
        for name in "project/data/db", "outside/db", "project/code/a.sh", "code/a.sh":
            (self.tree / name).parent.mkdir(parents=True)
            (self.tree / name).write_text("a secret\n")
        (self.tree / "project/link").symlink_to("../outside")
        self.binary = shutil.copy(simulator.BALLAST, self.folder)  # Any user can start this one.
        for path in self.folder, *self.folder.rglob("*"):
            path.chmod(0o777)

    def leaves_the_tree(self, scenario, verb, code, user=None):
        """Returns the output. The results lie outside the tree."""
        (self.tree / "project/s.json").write_text(json.dumps(scenario))
        (self.tree / "project/s.json").chmod(0o644)
        before = snapshot(self.tree)
        shutil.rmtree("results", ignore_errors=True)
        done = simulator.call(self.binary, *verb.split(), "tree/project/s.json", "--allow-programs",
                              code=code, user=user, group=user, env={"PATH": os.defpath})
        self.assertEqual(snapshot(self.tree), before)
        return simulator.one_line(done)

    def test_no_command_and_no_user_changes_data(self):
        places = ["data", "../outside", "link", f"{self.tree}/outside", f"{self.tree}/project/data"]
        # With set -e, a start proves that every change has succeeded on the node.
        text = "set -e\n" + "\n".join(f"mkdir -p {place}\n" + "\n".join(
            change.format(place).replace("FILE", "db") for change in self.CHANGES)
            for place in places) + f"\n{READY}"
        for user in [None, NOBODY] if os.getuid() == 0 else [None]:
            for verb, code in ("validate", 0), ("run", 2), ("sweep --seeds 1..2 --profile none", 2):
                for copied in [], places:
                    with self.subTest(user, verb, copied):
                        self.leaves_the_tree(script(text, real_files=copied), verb, code, user)

    def test_a_change_of_a_visible_file_is_refused_with_the_line_to_add(self):
        harmless = "echo new", "chmod", "mkdir"
        for place in "code", f"{self.tree}/code":
            for change in self.CHANGES:
                text = change.format(place).replace("FILE", "a.sh")
                code = 0 if text.startswith(harmless) else 65
                said = self.leaves_the_tree(script(f"{text}; {READY}"), "validate", code)
                self.assertEqual(f'"real_files": ["{place}' in said, code == 65, said)

    def test_a_visible_file_cannot_be_made_executable(self):
        (self.tree / "project/code/a.sh").chmod(0o644)
        self.leaves_the_tree(script(f"chmod +x code/a.sh; {READY}"), "validate", 65)

    def test_a_later_change_accuses_nobody(self):
        said = self.leaves_the_tree(script("echo READY; sleep 1; rm code/a.sh"), "run", 2)
        self.assertIn('"real_files": ["code/a.sh"]', said)


class Visibility(ServerCase):
    SOFTWARE = ["helper.py", "pkg/deep/mod.js", "x/libz.so.1", "node_modules/a/table.json",
                "app/bin/tool", "app/lib/modules", "app/etc/app.conf", "bin/tool"]
    DATA = ["dump.rdb", "data/member/wal/0.wal", "pkg/deep/cache", "app/bin/dump.rdb",
            "app/var/lib/db", "app/data/nodes.conf", "lib/db"]
    LOOKS = f"find . | sort; cat {' '.join(DATA)} app/lib/link 2>/dev/null; {READY}"

    def create(self, names, text):
        for name in names:
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)
            (self.folder / name).chmod(0o755)

    def test_a_node_sees_software_and_a_run_does_not_depend_on_data(self):
        self.create(self.SOFTWARE, "#!/bin/sh\n")
        self.play(script(self.LOOKS), 2)
        self.assertLessEqual({f"./{name}" for name in self.SOFTWARE}, set(self.log(1).split()))
        self.assertEqual(self.summary()["notes"], [])
        clean = self.log(1)
        self.create(self.DATA, "hunter2\n")
        (self.folder / "app/lib/link").symlink_to("../../dump.rdb")
        self.command("replay out --allow-programs", 0)
        self.play(script(self.LOOKS), 2)
        require_note(self.summary(), "real_file_hidden", '"real_files": ["app/bin/dump.rdb"]')
        self.assertEqual(self.log(1), clean)
        self.sweep(script(self.LOOKS), 2, 2, options="--profile none")
        require_note(self.summary(), "real_file_hidden", "app/bin/dump.rdb")

    def test_the_scenario_can_ask_for_a_file_or_hide_one(self):
        self.create(["a.conf", "seed/db", "code/a.py"], "text\n")
        self.play(script(f"grep -r text .; {READY}", server="/start --config=a.conf",
                         real_files=["seed"], files={"code/": []}), 2)
        self.assertCountEqual(self.log(1).split(), ["./a.conf:text", "./seed/db:text", "READY"])
        self.play_error(script(READY, real_files=["absent"]), "program_failed", "real_files",
                        "absent")

    def test_neither_a_database_that_the_command_names_nor_a_password_is_visible(self):
        self.create(["dump.rdb"], "hunter2\0")
        self.play(script(f"cat $1 /etc/shadow 2>/dev/null; {READY}", server="/start dump.rdb"), 2)
        require_note(self.summary(), "real_file_hidden", '"real_files": ["dump.rdb"]')
        self.assertEqual(self.log(1), "READY")

    def test_a_pattern_that_misses_a_hidden_file_gets_a_note(self):
        self.create(["conf.d/a.sh", "conf.d/b.conf"], "text\n")
        self.play(script(f"echo conf.d/*.conf; {READY}"), 2)
        note, = self.summary()["notes"]
        self.assertEqual(note["code"], "real_folder_listed")
        self.assertIn("conf.d", note["message"])

    def test_a_copy_of_the_whole_folder_leaves_out_the_results(self):
        self.play(script(f"find . >/list; sync; {READY}", real_files=["."]), 2)
        self.command("replay out --allow-programs", 0)
