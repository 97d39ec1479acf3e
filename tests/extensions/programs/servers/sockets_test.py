"""Sockets, forks and files of servers under the host."""
import pathlib
import shlex
import subprocess
import sys

import pytest

from notes import require_note
from python_server import PYTHON, ServerCase, server

pytestmark = pytest.mark.area

PROBES = pathlib.Path(__file__).resolve().with_name("socket_probes.py")
DIAL = "s = create_connection(('n2', 80))\n"
TIMED = """
def timed(call):
    begun = time.monotonic()
    try: said = call()
    except OSError as error: said = errno.errorcode[error.errno]
    print(said, 'after', round(time.monotonic() - begun))
"""
KEEP_ALIVE = """s.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)
for name, value in (TCP_KEEPIDLE, 5), (TCP_KEEPINTVL, 2), (TCP_KEEPCNT, 3):
    s.setsockopt(SOL_TCP, name, value)
"""


class Sockets(ServerCase):
    def test_the_probes_hold_on_linux(self):
        subprocess.run([sys.executable, PROBES, "0", "both"], stdin=subprocess.DEVNULL,
                       stdout=subprocess.DEVNULL, check=True, timeout=200)

    def test_the_probes_hold_within_a_node_and_over_a_lossy_link(self):
        def probes(mode):
            return {"server": f"{PYTHON} {shlex.quote(str(PROBES))} 80 {mode}"}
        self.assertIn("all probes passed", self.logs(probes("both")))
        self.assertIn("all probes passed",
                      self.logs(probes("n2"), probes("serve"), network={"loss": "5%"}))

    def test_keep_alive_notices_a_lost_machine_but_not_a_frozen_process(self):
        waits = TIMED + DIAL + KEEP_ALIVE + "timed(lambda: s.recv(1))"
        for fault, said in [({"crash": 2}, "ETIMEDOUT after 11"), ({"pause": 2}, ""),
                            ({"crash": 2, "for": "5s"}, "ECONNRESET after 7"),
                            ({"crash": {"nodes": 2, "refuse": True}}, "b'' after 1")]:
            self.assertEqual(self.logs(waits, "", faults=[{"at": "1s", **fault}]), said)

    def test_a_user_timeout_ends_the_retransmissions(self):
        sends = TIMED + DIAL + """s.setsockopt(SOL_TCP, TCP_USER_TIMEOUT, 3000)
time.sleep(2); s.send(b'x'); timed(lambda: s.recv(1))"""
        self.assertEqual(self.logs(sends, "", faults=[{"at": "1s", "isolate": 2}]),
                         "ETIMEDOUT after 3")

    def test_a_full_backlog_drops_handshakes(self):
        dials = """kept = []
time.sleep(2)
try:
    while True: kept.append(create_connection(('n2', 80), 0.5)); time.sleep(0.1)
except OSError: print(len(kept))"""
        self.assertEqual(self.logs(dials, "own.listen(3)"), "4")
        accepts = "own.listen(3)\nwhile True: own.accept()"
        self.assertEqual(self.logs(dials, accepts, faults=[{"at": "1s", "pause": 2}]), "4")

    def test_a_thawed_process_finds_all_its_input_before_its_timeout(self):
        reads = DIAL + "s.settimeout(2); print(s.recv(9))"
        writes = "s = own.accept()[0]; time.sleep(3); s.send(b'a'); time.sleep(1); s.send(b'b')"
        self.assertEqual(self.logs(reads, writes, faults=[{"at": "1s", "pause": 1, "for": "5s"}]),
                         "b'ab'")

    def test_a_write_may_arrive_in_pieces(self):
        reads = DIAL + "print(min(len(s.recv(99)) for _ in range(100)) < 50)"
        writes = "s = own.accept()[0]\nfor _ in range(100): s.send(b'x' * 50); time.sleep(0.1)"
        self.assertEqual(self.logs(reads, writes), "True")

    def test_other_families_get_an_error(self):
        said = self.logs(TIMED + """
for kind in [AF_PACKET], [AF_NETLINK, SOCK_RAW, 9]: timed(lambda: socket(*kind))
timed(lambda: socket(AF_INET6).bind(('::1', 81)))
timed(lambda: socket(AF_UNIX).connect('/dev/log'))
timed(lambda: socketpair(AF_UNIX, SOCK_DGRAM)[0].sendto(b'x', '/dev/log'))
timed(lambda: create_connection(('8.8.8.8', 53)))""")
        require_note(self.summary(), "host_warning", "8.8.8.8")
        self.assertIn("8.8.8.8", said.splitlines()[0])
        self.assertEqual([line.split()[0] for line in said.splitlines()[1:]],
                         ["EAFNOSUPPORT", "EPROTONOSUPPORT", "EADDRNOTAVAIL", "EPROTOTYPE",
                          "EISCONN", "ENETUNREACH"])

    def test_a_daemon_keeps_its_log_and_its_end_is_noticed(self):
        self.assertEqual(self.logs("""if os.fork(): os._exit(0)
os.setsid(); os.close(1); os.close(2); time.sleep(1)
print('goodbye', file=open('/var/log/own.log', 'a'), flush=True); os._exit(3)""", code=1),
                         "goodbye")
        self.require_violation("server_ended", "3: goodbye")

    def test_a_supervisor_starts_the_server_again(self):
        self.assertEqual(self.logs(server("print(1); time.sleep(20); os.abort()", restart="5s"))
                         .splitlines().count("1"), 3)

    def test_the_last_write_before_an_exit_arrives(self):
        for end in "os._exit(0)", "os.kill(os.getpid(), 9)", "ctypes.string_at(0)":
            ends = server("import ctypes; s = own.accept()[0]; s.send(b'!'); " + end, restart="1s")
            self.assertEqual(self.logs(DIAL + "print(s.recv(9), s.recv(9))", ends), "b'!' b''")

    def test_many_small_calls_keep_their_bytes_and_their_order(self):
        """The host defers most of these calls, and its buffer for them fills several times."""
        data = "import random; data = random.Random(1).randbytes(200_000)\n"
        writes = """s = own.accept()[0]
for at in range(0, len(data), 500): s.sendall(data[at:at + 500])
s.close()"""
        reads = """got = b''
while ahead := s.recv(random.randrange(1, 400), MSG_PEEK):
    assert s.recv(len(ahead)) == ahead
    got += ahead
print(got == data)"""
        self.assertEqual(self.logs(data + DIAL + reads, data + writes), "True")

    def test_a_burst_does_not_overfill_the_backlog(self):
        counts = """own.listen(1); time.sleep(2); print(sum(
    1 for _ in range(20) if select.select([own], [], [], 0)[0] and own.accept()))"""
        burst = """kept = [socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK) for _ in range(20)]
for each in kept: each.connect_ex(('n1', 80))"""
        self.assertEqual(self.logs(counts, burst), "2")

    def test_what_the_host_cannot_do_is_refused_by_name(self):
        for code, name in [("e = select.epoll(); select.select([e], [], [])", "epoll"),
                           ("os.kill(os.getpid(), 19)", "SIGSTOP"),
                           ("p = socketpair(); send_fds(p[0], [b'x'], [own.fileno()])", "TCP")]:
            error = self.play_error({"nodes": {"s": server(code)}}, "program_failed", name)
            self.assertNotIn("main.py", error["message"])  # It is no traceback of Python.

    def test_forged_questions_do_not_harm_the_simulator(self):
        forges = DIAL + """import random, struct
numbers = [0, 1, 2, 3, -1, 80, 70000, 2**31, 2**62, -2**63, 0x0a000002 << 16 | 80, 0x60004]
for _ in range(100):
    question = random.randrange(-116, -99), *random.choices(numbers, k=3)
    call = random.choice([random.randrange(-116, -99), -5, -9, -16, -23])
    deferred = struct.pack('6q', call, *random.choices(numbers, k=5))
    packet = struct.pack('4q8xq104x', *question, random.choice(numbers)) + deferred
    os.write(100, packet + b'x' * random.randrange(3))
    own.getsockname()"""
        for seed in range(1, 6):
            self.logs(server(forges, timeout="1s"), "", code=(1, 2, 4, 65), seed=seed)

    def test_ext4_keeps_more_than_posix_promises(self):
        appends = """print(os.path.exists('log') and open('log').read().strip('x') == '')
log = os.open('log', os.O_WRONLY | os.O_CREAT); os.fsync(log); os.write(log, b'x' * 5000)"""
        for system in "ext4", "posix":
            found = {self.logs(server(appends, file_system=system), seed=seed,
                               faults=[{"at": "1s", "crash": 1, "for": "1s"}]).split()[1]
                     for seed in range(1, 9)}
            self.assertEqual(found == {"True"}, system == "ext4")
