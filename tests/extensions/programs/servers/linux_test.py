"""The Linux that ordinary servers expect. The real kernel is the oracle within a node."""
import json
import pathlib
import shlex
import socket
import subprocess

import pytest

import linux_probes
import simulator
from notes import notes_in, require_note
from python_server import PYTHON, ServerCase, server, shell, store

pytestmark = pytest.mark.area

PROBES = pathlib.Path(linux_probes.__file__).resolve()
WITH_PROBES = {"linux_probes.py": PROBES.read_text().splitlines()}
UDP = "u = socket(AF_INET, SOCK_DGRAM)\n"
RECEIVER = UDP + "u.bind(('', 53))\nwhile True: print(u.recv(9).hex())"
ECHO = UDP + "u.bind(('', 53))\nwhile True: u.sendto(*u.recvfrom(9))"
SENDER = UDP + """time.sleep(1)
for number in range(200): u.sendto(bytes([number]), ('n1', 53)); time.sleep(0.01)"""
UNKNOWN_CALL = "import ctypes; ctypes.CDLL(None).syscall(163, 0)\n"  # This is acct.


class Probes(ServerCase):
    def compare(self, *names):
        for name in names:
            command = f"{PYTHON} {shlex.quote(str(PROBES))} {name}"
            real = self.folder / name
            real.mkdir()
            expected = subprocess.check_output(shlex.split(command), cwd=real, text=True,
                                               stdin=subprocess.DEVNULL, timeout=200)
            group = {"server": command, "ready": {"log": "the probe has ended"},
                     "check_determinism": True}
            self.play({"nodes": {"s": group}}, 2)
            for line, wanted in zip(self.log(1).splitlines(), expected.splitlines(), strict=True):
                self.assertEqual(line, wanted, name)

    def test_udp(self):
        self.compare("udp", "many_datagrams")

    def test_unix_sockets(self):
        self.compare("unix_streams", "unix_datagrams", "unix_back_pressure")

    def test_a_listener_for_ipv6_takes_ipv4(self):
        if not socket.has_dualstack_ipv6():
            self.skipTest("this kernel has no IPv6")
        self.compare("dual_stack")

    def test_the_description_of_the_machine(self):
        self.compare("interfaces", "machine", "capabilities")

    def test_the_folders_of_processes(self):
        self.compare("life_of_a_process", "names_of_processes", "list_of_processes")

    def test_memory(self):
        self.compare("shared_memory", "low_memory")

    def test_signals(self):
        self.compare("signalfd", "parent_death")

    def test_timerfd(self):
        self.compare("timerfd_errors", "timerfd_settings", "timerfd_waits", "timerfd_copies")

    def test_inotify(self):
        self.compare("inotify", "random_changes_of_files")

    def test_the_attributes_of_files_follow_each_change(self):
        self.compare("attributes")

    def test_kernel_aio(self):
        self.compare("aio")

    def test_each_kind_of_descriptor_takes_the_calls_that_it_takes_on_linux(self):
        self.compare("kinds_of_descriptors")

    def test_an_unknown_call(self):
        self.compare("unknown_call")


class Datagrams(ServerCase):
    def numbers(self, *faults, **more):
        said = self.logs(RECEIVER, SENDER, faults=list(faults), **more)
        return list(bytes.fromhex(said))

    def test_each_fault_of_a_link_acts_on_datagrams(self):
        sent = list(range(200))
        self.assertEqual(self.numbers(), sent)
        self.assertEqual(self.numbers({"at": "1495ms", "isolate": 2, "for": "1s"}),
                         sent[:50] + sent[150:])
        self.assertAlmostEqual(len(self.numbers(network={"loss": "50%"})), 100, delta=35)
        self.assertEqual(sorted(self.numbers({"at": "0s", "duplicate": "100%"})), sorted(2 * sent))
        self.assertEqual(notes_in(self.summary(), "no_effect"), [])
        shuffled = self.numbers(network={"latency": {"uniform": ["1ms", "100ms"]}})
        self.assertNotEqual(shuffled, sent)
        self.assertEqual(sorted(shuffled), sent)
        damaged = self.numbers({"at": "0s", "corrupt": {"rate": "100%", "detected": False}})
        self.assertEqual([(a ^ b).bit_count() for a, b in zip(damaged, sent)], [1] * 200)

    def test_a_frozen_process_keeps_what_fits_into_its_buffer(self):
        said = self.logs(RECEIVER, SENDER + "\n" + SENDER,
                         faults=[{"at": "500ms", "pause": 1, "for": "9s"}])
        self.assertAlmostEqual(len(said.split()), 256, delta=2)

    def test_a_closed_port_refuses_unless_its_machine_is_off(self):
        asks = UDP + """time.sleep(2); u.connect(('n2', 53)); u.send(b'x')
print(select.select([u], [], [], 1)[0] and errno.errorcode[u.getsockopt(SOL_SOCKET, SO_ERROR)])"""
        self.assertEqual(self.logs(asks, ""), "ECONNREFUSED")
        for refuses, said in (True, "ECONNREFUSED"), (False, "[]"):
            crash = {"at": "1s", "crash": {"nodes": 2, "refuse": refuses}}
            self.assertEqual(self.logs(asks, RECEIVER, faults=[crash]), said)

    @pytest.mark.needs("balancing")
    def test_a_datagram_that_nobody_can_take_gets_a_note(self):
        for host in "n2", "8.8.8.8":
            self.logs(UDP + f"u.sendto(b'x', ('{host}', 53))", {"algorithm": "endpoint"})
            require_note(self.summary(), "host_warning", host)

    def test_a_reply_comes_from_the_alias_that_was_asked(self):
        echoes = server(ECHO, hosts={"127.0.0.1:53": "n2"})
        for source in "", "127.0.0.1":
            asks = UDP + f"""u.bind(('{source}', 0)); u.connect(('127.0.0.1', 53))
time.sleep(1); u.send(b'7'); print(int(u.recv(9)))"""
            self.assertEqual(self.logs(asks, echoes), "7")

    def test_a_client_program_gets_replies(self):
        (self.folder / "client.py").write_text("""import json, socket, sys
for event in map(json.loads, sys.stdin):
    if event["event"] == "hello":
        print(json.dumps({"protocol": 1, "name": "udp", "operations": ["read", "write"]}))
    if event["event"] == "request":
        u = socket.socket(type=socket.SOCK_DGRAM)
        u.sendto(b"0", ("n1", 53))
        print(json.dumps({"do": "reply", "request": event["request"], "value": int(u.recv(9))}))""")
        echoes = server(ECHO, client={"program": f"{PYTHON} client.py"})
        self.play({"nodes": {"s": echoes}, "workload": {"script": [{"at": "1s", "read": 0}]}}, 2)
        self.assertEqual(self.summary()["metrics"]["failed"], 0)

    @pytest.mark.needs("observability")
    @pytest.mark.needs_tool("tcpdump", "--servers")
    def test_tcpdump_reads_the_datagrams(self):
        self.numbers()
        self.command("export --to pcap out --out run.pcap --allow-programs", 0)
        with open(self.folder / "run.pcap", "rb") as capture:
            packets = subprocess.check_output(["tcpdump", "-nvv", "-r", "-"], stdin=capture)
        self.assertEqual(packets.count(b"> 10.0.0.1.53: [udp sum ok]"), 200)


class Machine(ServerCase):
    def test_the_machine_is_the_same_on_every_computer(self):
        said = self.logs(server(UDP + """import json; u.connect(('8.8.8.8', 53))
print(json.dumps([if_nameindex(), u.getsockname()[0], os.cpu_count(), os.getloadavg(),
                  open('/proc/meminfo').read().split()[1], open('/etc/hostname').read()]))""",
                                hosts={"192.168.7.7": "n1"}))
        self.assertEqual(json.loads(said), [[[1, "lo"], [2, "eth0"]], "192.168.7.7", 2, [0, 0, 0],
                                            str(4 << 20), "n1\n"])

    def test_the_index_counts_from_zero_in_each_group(self):
        self.logs("", server("""print({index}, {number}, {each g1, ", ": {index}})""", count=2))
        self.assertEqual([self.log(2), self.log(3)], ["0 2 0 1", "1 3 0 1"])

    def test_nodes_share_neither_segments_nor_abstract_names(self):
        claims = """import ctypes; s = socket(AF_UNIX); s.bind(b'\\0name')
print(ctypes.CDLL(None).shmget(77, 1, 0o3600) >= 0)"""
        self.assertEqual([self.logs(claims, claims), self.log(2)], ["True", "True"])

    def test_files_in_memory_outlast_a_kill_but_no_power_loss(self):
        appends = """for path in '/var/run/x', '/dev/shm/x', '/var/tmp/x':
    with open(path, 'ab', 0) as file: file.write(b'x'); os.fsync(file); print(file.tell(), end='')
print(); os.sync()"""
        said = self.logs(appends, faults=[
            {"at": "1s", "for": "1s", "crash": {"nodes": 1, "refuse": True}},
            {"at": "50s", "for": "1s", "crash": 1}])
        self.assertEqual("".join(said.split()), "111" "222" "113")

    def test_a_timerfd_expires_on_time_and_counts_the_periods_of_a_pause(self):
        ticks = """from linux_probes import expirations, new_timer, set_timer
timer, start = new_timer(), time.monotonic(); set_timer(timer, 2, 1)
for _ in range(4): print(expirations(timer), round((time.monotonic() - start) * 1000))"""
        group = server(ticks, files=WITH_PROBES)
        said = self.logs(group, faults=[{"at": "3500ms", "pause": 1, "for": "3s"}])
        counts, times = zip(*(map(int, line.split()) for line in said.splitlines()))
        self.assertEqual(counts, (1, 1, 3, 1))
        self.assertEqual(times, (2000, 3000, pytest.approx(6500, abs=50), 7000))

    def test_an_asynchronous_sync_ends_with_the_disk(self):
        writes = """import ctypes, struct; from linux_probes import call
context, event = ctypes.c_long(), (ctypes.c_long * 4)(); call('io_setup', 1, ctypes.byref(context))
log = os.open('log', os.O_RDWR | os.O_CREAT | os.O_DSYNC); print(len(os.read(log, 9)))
order = struct.pack('16xHxxIQQ24x', 1, log, ctypes.addressof(event), 5)
time.sleep(1); begun = time.monotonic()
for arguments in ('io_submit', context, 1, (ctypes.c_char_p * 1)(order)), (
        'io_getevents', context, 1, 1, event, 0):
    call(*arguments); print(round(time.monotonic() - begun))
print(event[2])"""
        group = server(writes, handles_write_errors=True, files=WITH_PROBES)
        said = self.logs(group, disk={"flush": "2s"},
                         faults=[{"at": "4s", "crash": 1, "for": "1s"}])
        self.assertEqual(said.split()[:5], ["0", "0", "2", "5", "5"])
        said = self.logs(group, faults=[{"at": "500ms", "write_error": 1}])
        self.assertEqual(said.split()[-1], "-5")


class Processes(ServerCase):
    def test_a_node_lists_init_and_its_own_processes(self):
        lists = shell("sleep 99 &", "sleep 1", "cd /proc", "echo 1 $$ $!", "echo [0-9]*")
        self.logs(lists, shell(*["sleep 99 &"] * 5))
        _, started, listed = self.log(1).splitlines()
        self.assertEqual(sorted(listed.split()), sorted(started.split()))

    def test_a_start_time_agrees_with_the_wall_clock_after_a_restart_and_a_jump(self):
        """Patroni takes a process for its PostgreSQL only if these differ by at most 3 s."""
        compares = """from linux_probes import contents, stat_of; time.sleep(5)
boot = int(contents('/proc/stat').split(b'btime')[1].split()[0])
print(time.time() - boot - int(stat_of('self')[22]) / 100)"""
        group = server(compares, files=WITH_PROBES)
        said = self.logs(group, faults=[{"at": "10s", "crash": 1, "for": "10s"},
                                        {"at": "22s", "clock_jump": {"nodes": 1, "by": "60s"}}])
        self.assertEqual(list(map(float, said.split())), [pytest.approx(5, abs=1.1)] * 2)

    def test_a_loop_that_watches_a_process_lets_it_run(self):
        for condition in ("os.path.exists(f'/proc/{child}')", "str(child) in os.listdir('/proc')",
                          "attempt(os.pread, opened, 999, 0) != 'ESRCH'"):
            watches = f"""import signal; from linux_probes import attempt, in_child
signal.signal(signal.SIGCHLD, signal.SIG_IGN); child = in_child(lambda: time.sleep(0.001))
opened = os.open('/proc/%d/stat' % child, os.O_RDONLY)
while {condition}: pass
print('gone')"""
            group = server(watches, files=WITH_PROBES)
            self.assertEqual(self.logs(group), "gone", condition)

    @pytest.mark.needs_tool("pkill", "--servers")
    def test_ps_and_pkill_find_a_process(self):
        said = self.logs(shell("sleep 99 &", "sleep 1", "echo $! $$ S sleep 99",
                               "ps -C sleep -o pid=,ppid=,state=,args=",
                               "pkill -x sleep", "wait $! 2>/dev/null", "echo $?"))
        _, expected, shown, status = map(str.split, said.splitlines())
        self.assertEqual([shown, status], [expected, ["143"]])
        self.assertEqual(notes_in(self.summary(), "unknown_system_call"), [])

    def test_a_missing_file_of_another_process_gets_a_note(self):
        self.logs(shell("ls /proc/$$/task"))
        require_note(self.summary(), "unknown_system_call", "task")


class Notes(ServerCase):
    def test_a_server_that_does_without_an_unknown_call_is_judged(self):
        self.play(store(before=UNKNOWN_CALL), 0)
        require_note(self.summary(), "unknown_system_call", "acct")

    def test_a_server_that_dies_after_an_unknown_call_is_not_accused_but_quoted(self):
        def dies(call):
            return (f"import signal\ndef die(*_):\n {call}\n print('no luck', flush=True)\n"
                    " time.sleep(0.1); os._exit(1)\n"
                    "signal.signal(signal.SIGALRM, die); signal.alarm(2)\n")
        self.play(store(before=dies("pass")), 1)
        dies_of_gap = dies(UNKNOWN_CALL.strip())
        behind_script = store(before=dies_of_gap)
        behind_script["nodes"]["s"]["server"] = f"sh -c '{PYTHON} main.py; sleep 99'"
        for scenario in (store(before=dies_of_gap), behind_script,
                         store(before=dies_of_gap, restart="10ms")):
            self.play(scenario, 2)
            simulator.require_entry(self.summary()["reasons"], "message", "acct", "no luck",
                                    code="wrong_setting", values={"rule": "not_covered"})

    def test_a_gap_that_the_server_has_survived_excuses_nothing(self):
        ready, damaged = "print('up', flush=True)\n", "sys.exit('the id is damaged')\n"
        second_start = (f"if os.path.exists('id'): {damaged}"
                        "open('id', 'w').close(); os.sync()\n")
        for name, code, crash_at, verdict in [
                ("at its start", UNKNOWN_CALL + ready + "time.sleep(0.1)\n" + damaged, None, 1),
                ("long before", ready + "time.sleep(0.1)\n" + UNKNOWN_CALL + "time.sleep(1.1)\n"
                 + damaged, None, 1),
                ("at an earlier start", UNKNOWN_CALL + second_start + ready, "1s", 1),
                ("only in the trial start",
                 UNKNOWN_CALL + second_start + "time.sleep(1)\n" + ready, "500ms", 1),
                ("and complains of", UNKNOWN_CALL + "print('ERROR', os.strerror(38), flush=True)\n"
                 + second_start + ready, "1s", 1),
                ("but it blames the gap", UNKNOWN_CALL + ready + "time.sleep(2)\n"
                 "sys.exit(os.strerror(38))\n", None, 2)]:
            with self.subTest(name):
                group = server("import sys\n" + code + "time.sleep(99)", ready={"log": "^up"})
                faults = [{"at": crash_at, "crash": 1, "for": "10ms"}] if crash_at else []
                self.play({"duration": "3s", "nodes": {"s": group}, "faults": faults}, verdict)
                if verdict == 1:
                    self.require_violation("server_ended", "the id is damaged")

    def test_a_server_that_is_ready_at_once_has_survived_nothing_by_that(self):
        self.logs(server(UNKNOWN_CALL + "time.sleep(0.01); os._exit(1)", ready=True), code=(2, 65))

    def test_a_server_that_dies_of_another_gap_is_not_accused(self):
        for code, name in [("socket(AF_UNIX, SOCK_SEQPACKET)", "SOCK_SEQPACKET"),
                           (UDP + "u.setsockopt(SOL_IP, IP_ADD_MEMBERSHIP, bytes(8))", "multicast"),
                           ("socket(AF_NETLINK, SOCK_RAW).send(bytes(32))", "netlink"),
                           ("open('/proc/diskstats')", "diskstats")]:
            self.logs("time.sleep(1)\n" + code)
            simulator.require_entry(self.summary()["reasons"], "message", name,
                                    code="wrong_setting", values={"rule": "not_covered"})

    def test_the_end_of_a_server_quotes_the_error_that_it_has_just_logged(self):
        self.logs("""print('FATAL long ago'); time.sleep(1)
print('INFO no FATAL yet', 'ERROR harmless', sep='\\n')
print('  12:00 [FATAL] no id'); print('INFO goodbye'); os._exit(1)""", code=1)
        self.require_violation("server_ended", "[FATAL] no id", "goodbye")

    def test_the_end_of_a_server_quotes_the_line_that_says_what_went_wrong(self):
        usage = ["Usage:", "  demo [flags]", "", "Flags:", "  --on-error string  the ERROR mode"]
        pause = None
        for cause, lines in [
                ("is locked", ["Error: the database is locked", *usage]),
                ("no such id", ["no such id", *usage]),
                ("bad id", ["usage: demo [-h]", "demo: error: bad id"]),
                ("no id", ["==> Error starting agent: no id", "[INFO] goodbye"]),
                ("bad wal", ['{"level":"fatal","msg":"bad wal"}', '{"level":"info","msg":"bye"}']),
                ("bad wal", ["ts=1 level=error msg='bad wal'", "ts=1 level=info msg='no error'"]),
                ("bad block", ["[1] 12:00 [ERR] harmless", "[1] 12:00 [FTL] bad block", "bye"]),
                ("bad wal", ["2024-01-01 00:00:01.0 C | etcdmain: bad wal", "bye"]),
                ("disk full", ["ERROR harmless", "java.lang.Error: x", pause, "ERROR disk full"]),
                ("bad sum", ["ERROR bad sum", "ERROR harmless", "java.lang.Error: x", "INFO bye"]),
                ("bad sum", ["ERROR harmless", "ERROR giving up", "java.io.IOException: bad sum",
                             "ERROR exit 1", pause]),
                ("open the log", ["cannot open the log", "bye"]),
                ("bad page", ["ERROR harmless", pause, "ERROR bad page", pause, "INFO bye"])]:
            with self.subTest(cause):
                prints = [f"print({line!r}, flush=True)" if line is not pause else "time.sleep(0.1)"
                          for line in lines]
                self.logs("\n".join(["print('FATAL long ago', flush=True); time.sleep(1.5)",
                                     *prints, "os._exit(1)"]), code=1)
                self.require_violation("server_ended", cause)
                self.assertNotRegex(self.summary()["violations"][0]["sentence"],
                                    "long ago|Flags|ERROR mode")

    def test_a_busy_loop_is_named_and_a_sleeping_one_is_not(self):
        for turn, call in [("select.poll().poll(0)", "poll"), ("os.sched_yield()", "sched_yield"),
                           ("time.monotonic()", "clock_gettime"), ("time.sleep(0.001)", None),
                           ("select.poll().poll(0); select.poll().poll(5)", None),
                           ("[select.poll().poll(0) for _ in range(80)]; time.sleep(1)", None)]:
            self.logs("while True: " + turn, duration="30s" if "range" in turn else "1500ms")
            self.assertEqual(len(notes_in(self.summary(), "busy_waiting")), bool(call), turn)
            if call:
                require_note(self.summary(), "busy_waiting", call)
