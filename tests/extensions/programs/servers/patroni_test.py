"""The real Patroni, and the library psutil, with which it watches PostgreSQL."""
import json
import pathlib
import re
import shutil
import subprocess

import pytest

from python_server import ServerCase

pytestmark = [pytest.mark.nightly, pytest.mark.needs_tool("patroni", "--servers")]

HERE = pathlib.Path(__file__).resolve().parent
SECOND = 10**9
# Debian's own Python has the libraries of Patroni.
SYSTEM_PYTHON = "/usr/bin/python3"
SUPERVISOR = """import psutil, sys, time
def wait_for(condition):
    while not condition(): time.sleep(0.01)
shell = psutil.Popen(['/bin/sh', '-c', 'sleep 99; exit 3'], cwd='/usr')
wait_for(lambda: [each.name() for each in shell.children()] == ['sleep'])
[sleep] = shell.children()
wait_for(lambda: shell.status() == sleep.status() == psutil.STATUS_SLEEPING)
print(psutil.Process().children(recursive=True) == [shell, sleep], sleep.parent() == shell)
for each in shell, sleep:
    print(each.name(), each.cmdline(), each.exe(), each.cwd(), each.num_threads(),
          each.uids() == psutil.Process().uids(), each in psutil.process_iter(),
          -1 < time.time() - each.create_time() < 30)
sleep.terminate()
wait_for(lambda: shell.status() == psutil.STATUS_ZOMBIE)
print(sleep.is_running(), shell.is_running(), shell.wait(), psutil.pid_exists(shell.pid))
print('the probe has ended')
sys.stdin.read()"""


class Patroni(ServerCase):
    def test_psutil_sees_what_it_sees_on_linux(self):
        (self.folder / "supervisor.py").write_text(SUPERVISOR)
        command = [SYSTEM_PYTHON, "-u", "supervisor.py"]
        expected = subprocess.check_output(command, text=True, stdin=subprocess.DEVNULL,
                                           stderr=subprocess.STDOUT, timeout=200)
        self.logs({"server": " ".join(command), "ready": {"log": "the probe has ended"},
                   "check_determinism": True})
        self.assertEqual(self.log(1).splitlines(), expected.splitlines())

    @pytest.mark.needs_tool("psql", "--servers")
    @pytest.mark.needs_tool("etcd", "--servers")
    @pytest.mark.needs_tool("haproxy", "--servers")
    def test_the_standby_takes_over_and_the_old_primary_follows_it(self):
        self.command("new scenario postgres", 0)  # This writes the client.
        shutil.copy(HERE / "patroni.json", self.folder)
        self.command("run patroni.json --out out --allow-programs", 0)

        # The lock lasts 20 s from its last renewal, which is at most 2 s old at the crash.
        failover = self.summary()["metrics"]["failover_time_ns"]
        self.assertTrue(18 * SECOND < failover < 30 * SECOND, failover)
        [crashed] = self.summary()["faults"]
        old = crashed["fault"]["crash"]["nodes"]
        [new] = {2, 3} - {old}
        self.assertEqual(re.findall(r"following a leader \((\w+)\)", self.log(old))[-1:],
                         [f"n{new}"])

        crash = 25 * SECOND
        history = map(json.loads, (self.folder / "out/history.jsonl").read_text().splitlines())
        writes = [each["time"] for each in history if (each["type"], each["f"]) == ("ok", "write")]
        self.assertLess(min(writes), crash)
        self.assertGreater(max(writes), crash + failover)
