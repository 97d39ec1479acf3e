"""The real servers of the starters inside Ballast."""
import base64
import json
import os
import pathlib
import re
import shlex
import shutil
import socket
import subprocess
import urllib.request

import pytest

import simulator
from notes import require_finding
from python_server import ServerCase
from stranger import Stranger

pytestmark = [
    pytest.mark.long,
    pytest.mark.needs("balancing"),
    pytest.mark.needs("observability"),
    pytest.mark.needs("proxies"),
]

HERE = pathlib.Path(__file__).resolve().parent
TOOLS = simulator.ROOT / "build/tools"
NOBODY = 65534
FAULTS = [{"at": "3s", "loss": "5%", "for": "2s"}, {"at": "3200ms", "isolate": 2, "for": "1s"},
          {"at": "3500ms", "crash": 1, "for": "300ms"}, {"at": "4s", "pause": 3, "for": "400ms"},
          {"at": "4500ms", "crash": {"nodes": 2, "refuse": True}, "for": "100ms"}]


@pytest.mark.needs_tool("nginx", "--servers")
@pytest.mark.needs_tool("nats-server", "--servers")
class Products(ServerCase):
    def starter(self, name, **more):
        self.assertIn("install", self.command_json(f"new scenario {name}", 0)["commands"]["needs"])
        text = (self.folder / f"{name}.json").read_text()
        return json.loads(re.sub(r"(?m)^\s*//.*", "", text)) | more

    def repeats(self, name, times=20, faults=FAULTS, duration="6s"):
        """The other user may have no access to the source, so the programs are copied."""
        scenario = self.starter(name, duration=duration, faults=faults)
        for group in scenario["nodes"].values():
            group |= {"timeout": "25s"} if "server" in group else {}
        (self.folder / "s.json").write_text(json.dumps(scenario))
        files = list(self.folder.iterdir())
        folders = [self.folder / "a", self.folder / "another/longer name"]
        for folder in folders:
            folder.mkdir(parents=True)
            for file in files:
                shutil.copy(file, folder)
        tools = shutil.copytree(TOOLS, self.folder / "tools", symlinks=True,
                                ignore=shutil.ignore_patterns("otel", "*lint", "promtool"))
        ballast = shutil.copy(simulator.BALLAST, tools)
        self.folder.chmod(0o777)
        seen = set()
        for number in range(times):
            out = self.folder / f"out{number}"
            is_nobody = os.getuid() == 0 and number % 4 in (0, 3)
            user = {"user": NOBODY, "group": NOBODY} if is_nobody else {}
            done = subprocess.run([ballast, "run", "s.json", "--allow-programs", "--out", out],
                                  cwd=folders[number % 2], env={"PATH": f"{tools}:{os.defpath}"},
                                  text=True, capture_output=True, check=False, **user)
            self.assertIn(done.returncode, (0, 1), done.stdout + done.stderr)
            seen.add((json.loads((out / "summary.json").read_text())["fingerprint"],
                      hash((out / "trace.jsonl").read_text())))
        self.assertEqual(len(seen), 1, seen)

    def test_etcd_repeats(self):
        self.repeats("etcd")

    def test_redis_repeats(self):
        self.repeats("redis-sentinel")

    def test_nats_repeats(self):
        self.repeats("nats", duration="30s")  # Its streams may need 13 s to recover.

    def test_haproxy_repeats(self):
        self.repeats("haproxy")

    def test_nginx_repeats(self):
        self.repeats("nginx")

    @pytest.mark.needs_tool("consul", "--servers")
    def test_consul_repeats(self):
        self.repeats("consul", 2)

    @pytest.mark.needs_tool("postgres", "--servers")
    def test_postgres_repeats(self):
        self.repeats("postgres", 2, [each | {"pause": 1} if "pause" in each else each
                                     for each in FAULTS])

    @pytest.mark.needs_tool("java", "--servers")
    def test_zookeeper_repeats(self):
        self.repeats("zookeeper", 2)

    def test_the_example_service_repeats(self):
        self.repeats("service", 2, [FAULTS[0], FAULTS[2]])

    def copy_after_a_power_loss(self, name, nodes):
        """Writes 11 and 22 to two keys, and returns both copies of the first node's files."""
        scenario = self.starter(name, duration="9s", faults=[{"at": "8s", "crash": nodes}])
        scenario["workload"] = {"timeout": "2s", "script": [
            {"at": f"{5 + key}s", "write": {"key": key, "value": 11 * key}} for key in (1, 2)]}
        self.play(scenario, (0, 2))
        self.assertEqual(self.summary()["operations"]["ok"], 2)
        for when in "7900ms", "8500ms":
            self.command(f"replay out --allow-programs --until {when} --node n1 --files {when}", 0)
        return self.folder / "7900ms/n1/synced", self.folder / "8500ms/n1/live"

    @pytest.mark.needs_tool("postgres", "--servers")
    def test_the_real_postgres_opens_copied_files(self):
        copies = self.copy_after_a_power_loss("postgres", 1)
        tools = shutil.copytree(TOOLS / "postgresql", self.folder / "tools", symlinks=True)
        [postgres] = tools.glob("lib/postgresql/*/bin/postgres")
        (self.folder / "query").write_text("SELECT value FROM registers ORDER BY key\n")
        user = Stranger(self.folder)
        for copy in copies:
            data = copy / "var/lib/postgresql/data"
            (data / "postmaster.pid").unlink(missing_ok=True)  # Its process id is a simulated one.
            done = user.run("sh", "-c", f"{postgres} --single -D {data} postgres < query",
                            capture_output=True)
            self.assertEqual(re.findall(r'value = "(\d+)', done.stdout), ["11", "22"], done.stderr)

    def test_the_real_etcd_opens_copied_files(self):
        for copy in self.copy_after_a_power_loss("etcd", "etcd"):
            with socket.create_server(("127.0.0.1", 0)) as client, \
                    socket.create_server(("127.0.0.1", 0)) as peer:
                url, peer_url = (f"http://127.0.0.1:{each.getsockname()[1]}"
                                 for each in (client, peer))
            with subprocess.Popen(
                    ["etcd", "--data-dir", copy / "var/lib/etcd/default", "--force-new-cluster",
                     "--listen-client-urls", url, "--advertise-client-urls", url,
                     "--listen-peer-urls", peer_url], stderr=subprocess.PIPE, text=True) as etcd:
                try:
                    next(line for line in etcd.stderr if "ready to serve client requests" in line)
                    everything = json.dumps({"key": "AA==", "range_end": "AA=="}).encode()
                    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                    pairs = json.load(opener.open(url + "/v3/kv/range", everything))["kvs"]
                finally:
                    etcd.kill()
            values = [base64.b64decode(each["value"]).lstrip(b"0") for each in pairs]
            self.assertEqual(values, [b"11", b"22"])

    def exposes(self, name, safe, unsafe, **more):
        """The same runs must hold with the safe setting, and fail with the unsafe one."""
        scenario = self.starter(name, **more)
        self.sweep(scenario, 4, 0, options="--profile none")
        changed = json.loads(json.dumps(scenario).replace(safe, unsafe))
        self.sweep(changed, 4, 1, options="--profile none --fail-fast")
        self.require_violation("linearizable")

    @pytest.mark.nightly
    @pytest.mark.needs_tool("consul", "--servers")
    def test_a_sweep_exposes_the_stale_reads_of_consul(self):
        self.exposes("consul", "&consistent", "&stale")

    @pytest.mark.nightly
    def test_a_sweep_exposes_the_asynchronous_commits_of_postgres(self):
        self.exposes("postgres", '"on"', '"off"',
                     faults=[{"at": "2s", "every": "1s", "crash": 1, "for": "10ms"}])

    @pytest.mark.nightly
    def test_a_sweep_exposes_the_plain_reads_of_zookeeper(self):
        self.exposes("zookeeper", ".py write", ".py none",
                     faults=[{"at": f"{3 * node}s", "clog": {"from": "zookeeper", "to": node},
                              "for": "1s"} for node in (1, 2, 3)])

    def test_nginx_runs_with_the_configuration_of_debian(self):
        """The package's installer would link the site, and write the page."""
        source = TOOLS / "servers/nginx-configuration"
        files = {"/etc/nginx/" + name.replace("available", "enabled"):
                 (source / name).read_text().splitlines()
                 for name in ("nginx.conf", "mime.types", "sites-available/default")}
        group = {"server": "nginx", "client": {"operations": {"work": {"send": "GET /"}}},
                 "files": {"/etc/nginx/": [], "/var/www/html/index.html": ["Welcome"], **files}}
        self.play({"duration": "1s", "nodes": {"web": group}, "workload": {}}, 0,
                  expect={"failed": "< 1%"})

    @pytest.mark.needs_tool("strace", "--servers")
    def test_no_socket_of_the_kernel_is_opened(self):
        """strace also shows a call that the host has trapped, but then with its SIGSYS."""
        if subprocess.run(["strace", "true"], capture_output=True, check=False).returncode:
            self.skipTest("strace may not trace here")
        (self.folder / "s.json").write_text(json.dumps(self.starter("nginx", duration="1s",
                                                                    faults=[])))
        subprocess.run(["strace", "-f", "-o", "calls", "-e", "trace=socket,bind,connect",
                        simulator.BALLAST, "run", "s.json"], cwd=self.folder, check=True,
                       stdout=subprocess.DEVNULL)
        calls = (self.folder / "calls").read_text()
        for name in "socket", "bind", "connect":
            self.assertIn(f" {name}(", calls)
            self.assertEqual(calls.count(f" {name}("), calls.count(f"si_syscall=__NR_{name},"))

    def test_haproxy_runs_as_debian_starts_it(self):
        scenario = self.starter("haproxy", duration="4s", faults=[])
        scenario["nodes"]["proxy"] |= {
            "server": "haproxy -Ws -f haproxy.cfg -p /run/haproxy.pid -S /run/haproxy-master.sock",
            "check_determinism": True}
        self.play(scenario, 0, expect={"failed": "< 1%"})
        self.play(scenario, 0, faults=[{"at": "1s", "crash": 1, "for": "100ms"}])
        self.assertEqual(self.log(1).count("Loading success"), 2)

    def test_every_group_of_every_starter_completes_a_rolling_restart(self):
        for name in "etcd", "redis-sentinel", "nats", "haproxy", "nginx":
            scenario = self.starter(name, duration="9s")
            for group, keys in scenario["nodes"].items():
                if keys.get("spared"):  # Such a group checks the others, and keeps no files.
                    continue
                self.play(scenario, 0, faults=[
                    {"at": "4s", "rolling_restart": {"nodes": group, "down": "500ms"}}])
                require_finding(self.summary(), "rolling_restart_ended")

    def test_the_presets_compare_and_set(self):
        for name in "etcd", "redis-sentinel":
            scenario = self.starter(name, duration="6s")
            scenario["workload"] |= {"operations": {"read": 1, "cas": 2}}
            self.play(scenario, 0)
            self.assertEqual(self.summary()["metrics"]["failed"], 0)
            self.assertRegex((self.folder / "out/history.jsonl").read_text(),
                             r'"type":"ok","f":"cas"')

    def test_a_timeout_names_the_master_that_a_sentinel_has_named(self):
        self.play(self.starter("redis-sentinel", duration="6s"), (0, 2),
                  faults=[{"at": "3s", "cut": {"from": 1, "to": "client"}}])
        self.assertEqual({each["peer"] for each in self.errors_in_history() if "peer" in each},
                         {"n1"})

    def test_a_command_for_each_connection_must_succeed(self):
        for command, code, *parts in ("AUTH secret", 0), ("AUTH x", 2, "WRONGPASS"):
            group = {"server": "redis-server --requirepass secret",
                     "client": {"like": "redis", "on_connect": [command]}}
            self.play({"nodes": {"r": group}, "workload": {}}, code, *parts)
            if code == 0:
                self.assertEqual(self.summary()["metrics"]["failed"], 0)

    def test_correct_servers_are_not_accused(self):
        redis = "redis-server --protected-mode no --appendonly yes --appendfsync always"
        self.sweep({"duration": "6s", "nodes": {"r": {"server": redis, "client": "redis"}},
                    "disk": {"flush": "1ms"}, "workload": {"clients": 3, "keys": 3}}, 60, 0)
        self.play(self.starter("etcd"), 0, faults=[{"at": "5s", "crash": "leader", "for": "2s"}])

    def test_a_sweep_finds_the_broken_first_start_of_etcd(self):
        scenario = self.starter("etcd", duration="4s")
        scenario["nodes"]["etcd"]["count"] = 1
        scenario["known_failures"] = ["assertion: a watch misses an event"]
        self.sweep(scenario, 200, 1, "liveness", "restarting member", options="--fail-fast")

    def test_the_stale_read_of_etcd_needs_a_repeated_request(self):
        if "3.4.23" not in subprocess.check_output(["etcd", "--version"], text=True):
            self.skipTest("the bugs are those of etcd 3.4.23")
        sweep = f"sweep --allow-programs --shrink 0s {shlex.quote(str(HERE))}/etcd_"
        self.command(sweep + "20418.json --seeds 1..60 --fail-fast --out out", 1)
        self.require_violation("linearizable", code="stale_read")
        self.command(sweep + "20418.json --seeds 1..10 --set faults.0.for=400ms", 0)
        self.command(sweep + "14370.json --seeds 1..10", 0)

    def test_nats_loses_writes_if_all_lose_power(self):
        scenario = self.starter("nats", duration="30s")
        self.play(scenario, 0)
        self.sweep(scenario, 6, 1, "linearizable", options="--fail-fast",
                   known_failures=["assertion: a reader misses a record"],
                   faults=[{"at": "10s", "crash": "nats", "for": "1s"}])

    @pytest.mark.needs_tool("tcpdump", "--servers")
    def test_tcpdump_reads_the_capture(self):
        self.play(self.starter("haproxy", duration="1s", faults=[]), 0)
        self.command("export --to pcap out --out run.pcap", 0)
        with open(self.folder / "run.pcap", "rb") as capture:
            packets = subprocess.run(["tcpdump", "-nvv", "-r", "-"], stdin=capture, text=True,
                                     capture_output=True, check=True).stdout
        for part in "> 10.0.0.1.80: Flags [S]", "GET /health", "HTTP/1.1 200 OK", "(correct)":
            self.assertIn(part, packets)
        self.assertNotRegex(packets, "incorrect|bad cksum")

    def test_compare_shows_the_real_nginx(self):
        (self.folder / "nginx.conf").write_text("""events {}
http { upstream app { server localhost:8001; server app.example:80; server app.example:81; }
       server { listen 8080; server_name shop; location /api/ { proxy_pass http://app; } } }""")
        told = self.command_json("compare nginx.conf --real --seeds 1..2 --until 5s "
                                 "--allow-programs", 0)
        self.assertRegex(told["headline"], "20 %.*p50.*p99")
        for metric in "failed", "p50_ns", "p99_ns":
            model, real = (each[metric]["value"] for each in told["values"])
            self.assertAlmostEqual(model, real, delta=real / 5)

    def compare_haproxy(self, lines, options):
        (self.folder / "h.cfg").write_text(
            "defaults\n mode http\n timeout connect 1s\n timeout client 9s\n"
            f"listen web\n bind :80\n{lines}\n server a 10.0.0.1:80\n server b 10.0.0.2:80\n")
        told = self.command_json(f"compare h.cfg --real --allow-programs {options}", 0)
        return [each["failed"]["value"] for each in told["values"]]

    def test_the_seeds_meet_the_real_checks_at_every_phase(self):
        """Half of the requests fail until the next check, which comes after a second on average.
        The times of --set must move with the start of the requests."""
        crash = '[{"at": "4s", "crash": {"nodes": 2, "refuse": true}}]'
        shares = self.compare_haproxy(
            " timeout server 1s\n retries 0\n default-server check inter 2s fall 1",
            f"--rate 20/s --seeds 1..20 --set duration=10s --set 'faults={crash}'")
        self.assertEqual(shares, [pytest.approx(0.05, abs=0.025)] * 2)

    def test_a_retry_of_the_real_proxy_draws_its_own_service_time(self):
        service = '{"bimodal": {"fast": "1ms", "slow": "1s", "slow_share": "30%"}}'
        shares = self.compare_haproxy(
            " timeout server 100ms\n retries 1\n retry-on response-timeout",
            "--rate 20/s --concurrency 100 --seeds 1..4 --set duration=10s "
            f"--set 'nodes.server.config.service={service}'")
        self.assertEqual(shares, [pytest.approx(0.09, abs=0.045)] * 2)
