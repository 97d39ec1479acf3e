"""Asserts how sockets and forks behave, on Linux and under the host alike.

    socket_probes.py PORT serve | PORT HOST | PORT both

Each probe connects, and names the function that the other end runs."""
import ctypes
import errno
import fcntl
import mmap
import os
import select
import signal
import socket
import struct
import sys
import tempfile
import threading
import time

PORT, MODE = int(sys.argv[1]), sys.argv[2]
HOST = "127.0.0.1" if MODE == "both" else MODE


def error_of(call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        return errno.errorcode.get(error.errno)
    return None


def events_of(sock, wanted):
    poll = select.poll()
    poll.register(sock, wanted)
    return poll.poll()[0][1]


class Peer:
    def echo(sock):
        while data := sock.recv(100_000):
            sock.sendall(data)

    def count(sock):
        time.sleep(0.3)
        sock.sendall(b"%d" % len(sock.makefile("rb").read()))

    def close(sock):
        sock.sendall(b"bye")

    def abort(sock):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))

    def ignore(sock):
        sock.recv(1, socket.MSG_PEEK)


def serve(listener):
    def answer(sock):
        with sock:
            error_of(getattr(Peer, sock.recv(8, socket.MSG_WAITALL).decode().strip()), sock)
    while True:
        threading.Thread(target=answer, args=[listener.accept()[0]], daemon=True).start()


def connect(name):
    sock = socket.create_connection((HOST, PORT))
    sock.sendall(name.encode().ljust(8))
    return sock


def probe_refusal():
    assert error_of(socket.socket().connect, (HOST, 1)) == "ECONNREFUSED"
    sock = socket.socket()
    sock.setblocking(False)
    assert sock.connect_ex((HOST, 1)) == errno.EINPROGRESS
    assert events_of(sock, select.POLLOUT) == select.POLLOUT | select.POLLERR | select.POLLHUP
    assert sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNREFUSED
    assert sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0
    assert error_of(socket.socket().recv, 1) == "ENOTCONN"


def probe_addresses():
    with socket.create_server(("", 0)) as first:
        assert error_of(socket.socket().bind, first.getsockname()) == "EADDRINUSE"
        first.shutdown(socket.SHUT_RD)
        assert error_of(first.accept) == "EINVAL"
    sock = connect("echo")
    assert sock.getpeername() == (socket.gethostbyname(HOST), PORT)
    assert error_of(sock.connect, (HOST, PORT)) == "EISCONN"


def probe_close_and_sigpipe():
    signals = []
    signal.signal(signal.SIGPIPE, lambda *_: signals.append(1))
    sock = connect("close")
    assert sock.recv(9, socket.MSG_WAITALL) == b"bye" and sock.recv(1) == b""
    assert sock.send(b"x") == 1 and events_of(sock, 0) & select.POLLHUP
    assert error_of(sock.send, b"x", socket.MSG_NOSIGNAL) == "EPIPE" and not signals
    assert error_of(sock.send, b"x") == "EPIPE" and signals


def probe_resets():
    assert error_of(connect("abort").recv, 1) == "ECONNRESET"
    sock = connect("ignore")
    sock.send(b"x")
    assert error_of(sock.recv, 1) == "ECONNRESET"


def probe_half_close_and_full_buffers():
    sock, sent = connect("count"), 0
    while select.select([], [sock], [], 0)[1]:
        sent += sock.send(b"x" * 100_000, socket.MSG_DONTWAIT)
    sock.sendall(b"x" * 300_000)
    sock.shutdown(socket.SHUT_WR)
    assert int(sock.makefile().read()) == sent + 300_000


def probe_epoll():
    for flag, again, after_more in (0, 1, 1), (select.EPOLLET, 0, 1), (select.EPOLLONESHOT, 0, 0):
        sock, epoll = connect("echo"), select.epoll()
        epoll.register(sock, select.EPOLLIN | flag)
        assert error_of(epoll.register, sock) == "EEXIST" and not epoll.poll(0)
        sock.send(b"a")
        assert epoll.poll() == [(sock.fileno(), select.EPOLLIN)] and len(epoll.poll(0)) == again
        sock.send(b"b")
        assert len(epoll.poll(5 if after_more else 0.1)) == after_more
        sock.close()
        assert not epoll.poll(0)


def probe_timeout_and_parts():
    sock = connect("echo")
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 50_000))
    assert error_of(sock.recv, 1) == "EAGAIN"
    sock, parts = connect("echo").dup(), [bytearray(2), bytearray(3)]
    sock.sendmsg([b"abc", b"", b"de"])
    assert sock.recvmsg_into(parts, 0, socket.MSG_WAITALL)[0] == 5 and parts == [b"ab", b"cde"]


def probe_sendfile():
    sock = connect("echo")
    with tempfile.TemporaryFile(buffering=0) as file:
        file.write(b"0123456789")
        assert os.sendfile(sock.fileno(), file.fileno(), 6, 99) == 4
    assert sock.recv(4, socket.MSG_WAITALL) == b"6789"


def probe_fork():
    sock, (reading, writing) = connect("echo"), os.pipe()
    if (child := os.fork()) == 0:
        sock.send(b"c")
        os.write(writing, b"%d" % os.getppid())
        os._exit(7)
    os.close(writing)
    assert int(open(reading).read()) == os.getpid() and sock.recv(1) == b"c"
    assert os.waitpid(child, 0) == (child, 7 << 8)
    assert sock.send(b"p") and sock.recv(1) == b"p"
    if (child := os.fork()) == 0:
        time.sleep(100)
    os.kill(child, signal.SIGKILL)
    assert os.wait() == (child, signal.SIGKILL) and error_of(os.wait) == "ECHILD"


def probe_a_signal_during_a_long_write():
    sock = connect("count")
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 0.1)
    sock.sendall(b"x" * 5_000_000)
    sock.shutdown(socket.SHUT_WR)
    assert sock.makefile().read() == "5000000"


def probe_waiting_for_a_child():
    libc, memory, file = ctypes.CDLL(None), mmap.mmap(-1, 64), tempfile.TemporaryFile()
    semaphore = ctypes.byref(ctypes.c_char.from_buffer(memory))
    libc.sem_init(semaphore, 1, 0)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    if os.fork() == 0:
        fcntl.lockf(file, fcntl.LOCK_EX)
        libc.sem_post(semaphore)
        time.sleep(0.1)
        os._exit(0)
    assert libc.sem_wait(semaphore) == 0
    fcntl.lockf(file, fcntl.LOCK_EX)
    assert error_of(os.wait) == "ECHILD"
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
    signal.raise_signal(signal.SIGALRM)
    assert libc.ppoll(None, 0, None, bytes(128)) == -1
    assert signal.pthread_sigmask(signal.SIG_BLOCK, []) == {signal.SIGALRM}


own = socket.create_server(("", PORT))
PORT = own.getsockname()[1]
if MODE == "serve":
    serve(own)
threading.Thread(target=serve, args=[own], daemon=True).start()
for name, probe in list(globals().items()):
    if name.startswith("probe_"):
        probe()
print("all probes passed", flush=True)
sys.stdin.read()
