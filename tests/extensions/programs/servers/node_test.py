"""What a node offers to a stranger's programs: processes that race, and their surroundings."""
import os
import subprocess
import sys

import pytest

from notes import require_note
from python_server import ServerCase, server, shell

pytestmark = pytest.mark.area

# Two processes each add 200 to a number in a file.
COUNTER = """import fcntl
open('count', 'w').write('000')
child = os.fork()
file = os.open('count', os.O_RDWR)
for _ in range(200):
    if LOCKS: fcntl.flock(file, fcntl.LOCK_EX)
    os.lseek(file, 0, 0)
    os.pwrite(file, b'%03d' % (int(os.read(file, 3)) + 1), 0)
    if LOCKS: fcntl.flock(file, fcntl.LOCK_UN)
if child == 0: os._exit(0)
os.wait()
print(open('count').read())"""


class Processes(ServerCase):
    def counts(self, locks):
        return [int(self.logs(server(COUNTER.replace("LOCKS", str(locks))), seed=seed))
                for seed in range(1, 6)]

    def test_the_seed_decides_a_race(self):
        counts = self.counts(locks=False)
        self.assertLess(max(counts), 400)
        self.assertGreater(len(set(counts)), 1)
        self.assertEqual(self.counts(locks=False), counts)

    def test_another_process_may_run_between_a_look_and_a_creation(self):
        log = self.logs("""os.fork()
for name in map(str, range(200)):
    if not os.path.exists(name): open(name, 'a'); os.write(1, b'won\\n')""")
        self.assertGreater(log.count("won"), 200)

    def test_a_lock_prevents_it(self):
        self.assertEqual(set(self.counts(locks=True)), {400})

    def test_their_lines_stay_whole(self):
        log = self.logs("os.fork()\nfor _ in range(3000): print('in', 'pieces')")
        self.assertEqual(log.splitlines(), ["in pieces"] * 6000)

    def test_a_note_tells_of_the_limit(self):
        self.logs("try:\n    while os.fork(): pass\nexcept BlockingIOError: pass")
        require_note(self.summary(), "process_limit", "128")

    def test_no_real_process_can_own_a_descriptor(self):
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as victim:
            self.logs(f"""import fcntl, struct
F_SETOWN_EX, F_OWNER_PID = 15, 1
reader, writer = os.pipe()
fcntl.fcntl(reader, F_SETOWN_EX, struct.pack('ii', F_OWNER_PID, {victim.pid}))
fcntl.fcntl(reader, fcntl.F_SETFL, os.O_ASYNC)
os.write(writer, b'x')""")
        self.assertEqual(victim.returncode, 0)


class Surroundings(ServerCase):
    def test_the_name_of_a_group_resolves_unless_hosts_has_it(self):
        asks = "print(*sorted(gethostbyname_ex('g1')[2]))"
        self.assertEqual(self.logs(asks, server("", count=2)), "10.0.0.2 10.0.0.3")
        self.assertEqual(self.logs(asks, server("", count=2, hosts={"g1": "n3"})), "10.0.0.3")

    def test_a_variable_gets_its_value(self):
        values = {"WHO": "{name} of {size}", "HOME": "/srv", "PORT": 80, "PATH": None}
        group = server("print(*map(os.getenv, ['WHO', 'HOME', 'PORT']))", environment=values,
                       config={"size": 3})
        self.assertEqual(self.logs(group), "n1 of 3 /srv 80")
        self.command("replay out --allow-programs", 0)

    def test_no_variable_diverts_the_assertions(self):
        self.logs(server("", environment={"ANTITHESIS_OUTPUT_DIR": "/tmp"}), code=65)

    def test_a_folder_can_lie_at_another_path(self):
        start = self.folder / "harness/start"
        start.parent.mkdir()
        start.write_text("#!/bin/sh\necho $0; rm -r /opt/test/v1; exec sleep 999")
        start.chmod(0o755)
        group = {"server": "/opt/test/v1/start", "real_files": {"/opt/test/v1": "harness"},
                 "ready": {"log": "start"}}
        self.assertEqual(self.logs(group), "/opt/test/v1/start")
        self.assertTrue(start.exists())

    def test_python_compiles_a_module_again_only_if_it_has_changed(self):
        (self.folder / "main.py").write_text("""import sys
sys.addaudithook(lambda event, _: event == 'compile' and print('compiled'))
import module""")
        start = f"{os.path.realpath(sys.executable)} main.py"
        log = self.logs(shell("echo 'print(1)' >module.py", start, start,
                              "echo 'print(2)' >module.py", start))
        self.assertEqual(log.split(), ["started", "compiled", "1", "1", "compiled", "2"])


class ProgramBesideServer(ServerCase):
    def test_its_script_changes_no_real_file(self):
        (self.folder / "node.sh").write_text(
            "touch made\nread hello\n"
            """echo '{"protocol": 1, "name": "x"}'\nexec sed -u 's/.*/{}/'\n""")
        nodes = {"p": {"program": "sh node.sh"}, "s": shell()}
        self.play({"nodes": nodes}, 2)
        self.assertEqual(self.summary()["reasons"][0]["code"], "no_facts")
        self.command("replay out --allow-programs", (0, 2))
        nodes["p"]["threads"] = False
        self.play_error({"nodes": nodes}, "conflict", "threads")
        self.assertFalse((self.folder / "made").exists())
