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
PROXY = """listen primary
  bind :5432
  timeout connect 1s
  timeout client 30m
  timeout server 30m
  option httpchk GET /primary
  default-server inter 1s fall 2 rise 1 on-marked-down shutdown-sessions
  server a 10.0.0.1:5432 check port 8008
  server b 10.0.0.2:5432 check port 8008
"""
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

    def seconds_until_writes_end(self, scenario, action, *settings):
        """Returns the mean for two phases of Patroni's loop."""
        both = [self.last_write(scenario, at, action, settings) for at in (40, 45)]
        print(f"\n{scenario}, {action}: last writes at {both[0]:.1f} s and {both[1]:.1f} s")
        return sum(both) / 2

    def last_write(self, scenario, at, action, settings):
        fault = {"at": f"{at}s", **action}
        self.ballast("run", scenario, "--out=out", "--allow-programs", "--set",
                     f"faults=[{json.dumps(fault)}]", "--set=duration=90s", "--set=check=[]",
                     *settings, code=(0, 2))
        history = map(json.loads, (self.folder / "out/history.jsonl").read_text().splitlines())
        return max(each["time"] for each in history
                   if (each["type"], each["f"]) == ("ok", "write")) / SECOND - at

    @pytest.mark.needs_tool("psql", "--servers")
    @pytest.mark.needs_tool("etcd", "--servers")
    @pytest.mark.needs_tool("haproxy", "--servers")
    def test_without_a_working_etcd_the_imported_model_steps_down_when_patroni_does(self):
        self.command("new scenario postgres", 0)
        text = (HERE / "patroni.json").read_text()
        for setting, default in ("ttl", 30), ("loop_wait", 10), ("retry_timeout", 10):
            text = re.sub(rf"{setting}: \d+", f"{setting}: {default}", text)
        (self.folder / "patroni.json").write_text(text)
        (self.folder / "haproxy.cfg").write_text(PROXY)
        self.command("import haproxy.cfg --rate 4/s --out model.json", 0)
        for fault_of in (lambda store: {"slow_disk": {"nodes": store, "flush": "13s"}},
                         lambda store: {"crash": store}):
            real = self.seconds_until_writes_end("patroni.json", fault_of("etcd"))
            model = self.seconds_until_writes_end("model.json", fault_of("store"),
                                                  "--set=nodes.store.config.like=etcd",
                                                  "--set=nodes.store.count=1")
            self.assertLess(real, 42)
            self.assertAlmostEqual(model, real, delta=10)  # That is one loop_wait.
