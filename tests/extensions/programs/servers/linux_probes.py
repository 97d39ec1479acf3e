"""Prints what the system calls of ordinary servers do: linux_probes.py NAME.

The output must be the same on Linux and under the host, so it has no ids, ports or times. The
probes that draw their calls at random use fixed seeds."""
import ctypes
import errno
import fcntl
import mmap
import os
import random
import select
import signal
import socket
import stat
import struct
import sys
import termios
import threading
import time
from socket import AF_INET, AF_INET6, AF_UNIX, SOCK_DGRAM, SOCK_STREAM, SOL_SOCKET

libc = ctypes.CDLL(None, use_errno=True)
libc.syscall.restype = ctypes.c_long
NUMBERS = {"shmget": 29, "shmat": 30, "shmctl": 31, "shmdt": 67, "prctl": 157, "io_setup": 206,
           "io_destroy": 207, "io_getevents": 208, "io_submit": 209, "io_cancel": 210,
           "inotify_add_watch": 254, "inotify_rm_watch": 255, "signalfd4": 289,
           "inotify_init1": 294, "recvmmsg": 299, "sendmmsg": 307, "capget": 125, "capset": 126,
           "sendto": 44, "recvfrom": 45, "timerfd_create": 283, "timerfd_settime": 286,
           "timerfd_gettime": 287, "unassigned": 400}
LOOPBACK = "127.0.0.1"


def call(name, *arguments):
    """Makes a system call, and returns its result or the name of its error."""
    words = [ctypes.c_long(each) if isinstance(each, int) else each for each in arguments]
    result = libc.syscall(NUMBERS[name], *words)
    return errno.errorcode[ctypes.get_errno()] if result == -1 else result


def attempt(function, *arguments):
    try:
        return function(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]


def events(descriptor, milliseconds=0, wanted=select.POLLIN | select.POLLOUT):
    poll = select.poll()
    poll.register(descriptor, wanted)
    return sum(found for _, found in poll.poll(milliseconds))


def await_input(descriptor):
    return events(descriptor, 20_000, select.POLLIN)


def unread(descriptor):
    return struct.unpack("i", fcntl.ioctl(descriptor, termios.FIONREAD, bytes(4)))[0]


def bound(family, kind, address, *options):
    sock = socket.socket(family, kind)
    for option in options:
        sock.setsockopt(*option)
    sock.bind(address)
    return sock


def in_child(function):
    """Starts a process that runs the function and exits with 7. Returns its id."""
    if (child := os.fork()) == 0:
        function()
        os._exit(7)
    return child


def probe_udp():
    a, b, c = (bound(AF_INET, SOCK_DGRAM, (LOOPBACK, 0)) for _ in range(3))
    print(events(a), attempt(a.recv, 9, socket.MSG_DONTWAIT), attempt(a.send, b"x"),
          attempt(a.listen), attempt(a.accept), attempt(a.getpeername),
          attempt(bound, AF_INET, SOCK_DGRAM, a.getsockname()),
          attempt(a.sendto, bytes(65508), b.getsockname()), attempt(a.sendto, b"", (LOOPBACK, 0)))
    print([a.getsockopt(SOL_SOCKET, name)
           for name in (socket.SO_TYPE, socket.SO_DOMAIN, socket.SO_PROTOCOL)])
    for data in b"first", b"", b"a long one", bytes(65507):
        a.sendto(data, b.getsockname())
        print(await_input(b), unread(b), b.recv_into(bytearray(2), 2, socket.MSG_PEEK),
              b.recv_into(bytearray(2), 2, socket.MSG_PEEK | socket.MSG_TRUNC))
        *got, sender = b.recvmsg(6)
        print(got, sender == a.getsockname(), events(b))
    b.setsockopt(socket.SOL_IP, 8, 1)  # This is IP_PKTINFO.
    b.connect(a.getsockname())
    c.sendto(b"from a stranger", b.getsockname())
    a.sendmsg([b"from ", b"the peer"], [], 0, b.getsockname())
    print(b.recvmsg(99, 99)[:3])
    source = struct.pack("i4s4x", 0, socket.inet_aton("127.0.0.9"))
    a.sendmsg([b"x"], [(socket.SOL_IP, 8, source)], 0, c.getsockname())
    print(c.recvfrom(9)[1][0], a.getsockopt(socket.SOL_IP, socket.IP_MULTICAST_TTL))
    a.close()
    print(b.send(b"x"), await_input(b), attempt(b.recv, 9), events(b))
    print(libc.connect(b.fileno(), bytes(16), 16), attempt(b.getpeername), b.getsockname())
    print(attempt(c.shutdown, socket.SHUT_RD), c.recv(9))


def probe_many_datagrams():
    receiver = bound(AF_INET, SOCK_DGRAM, (LOOPBACK, 0), (SOL_SOCKET, socket.SO_RCVBUF, 10_000))
    sender = socket.socket(AF_INET, SOCK_DGRAM)
    sender.connect(receiver.getsockname())
    data = ctypes.create_string_buffer(b"abc", 3)
    part = (ctypes.c_long * 2)(ctypes.addressof(data), 3)
    headers = (ctypes.c_long * 24)(*[0, 0, ctypes.addressof(part), 1, 0, 0, 0, 0] * 3)
    print(call("sendmmsg", sender.fileno(), headers, 2, 0), headers[7::8])
    time.sleep(0.1)
    print(call("recvmmsg", receiver.fileno(), headers, 3, socket.MSG_DONTWAIT, 0), headers[7::8])
    for number in range(200):
        sender.send(bytes([number]))
    time.sleep(0.1)
    kept = b"".join(iter(lambda: attempt(receiver.recv, 9, socket.MSG_DONTWAIT), "EAGAIN"))
    print(receiver.getsockopt(SOL_SOCKET, socket.SO_RCVBUF), 10 < len(kept) < 50, kept[:10])


def probe_unix_streams():
    listener, client = bound(AF_UNIX, SOCK_STREAM, "door"), socket.socket(AF_UNIX)
    open("plain", "w").close()
    print(stat.S_ISSOCK(os.stat("door").st_mode), attempt(client.listen),
          attempt(bound, AF_UNIX, SOCK_STREAM, "door"),
          [attempt(client.connect, name) for name in ("door", "missing", "plain", "\0nobody")])
    listener.listen()
    os.rename("door", "gate")
    print(attempt(socket.socket(AF_UNIX, SOCK_DGRAM).connect, "gate"))
    client.connect("./gate")
    served, name = listener.accept()
    print([name, served.getsockname(), client.getpeername()], attempt(client.connect, "gate"))
    client.sendall(b"hello")
    client.shutdown(socket.SHUT_WR)
    print(events(served), served.recv(9, socket.MSG_WAITALL), served.send(b"bye"))
    served.close()
    print(events(client), client.recv(9, socket.MSG_WAITALL), client.recv(9))
    child = in_child(lambda: socket.socket(AF_UNIX).connect("gate"))
    served = listener.accept()[0]
    os.wait()
    peer = struct.unpack("3i", served.getsockopt(SOL_SOCKET, socket.SO_PEERCRED, 12))
    print(peer == (child, os.getuid(), os.getgid()), events(served), attempt(served.send, b"x"))
    listener.close()
    print(attempt(socket.socket(AF_UNIX).connect, "gate"))


def probe_unix_back_pressure():
    listener = bound(AF_UNIX, SOCK_STREAM, "door")
    listener.listen(0)
    first, second = (socket.socket(AF_UNIX, SOCK_STREAM | socket.SOCK_NONBLOCK) for _ in range(2))
    print(attempt(first.send, b"x"), attempt(first.connect, "door"),
          attempt(second.connect, "door"))
    threading.Timer(0.1, lambda: listener.accept()[0].close()).start()
    second.setblocking(True)
    second.connect("door")
    served = listener.accept()[0]
    served.shutdown(socket.SHUT_RD)
    listener.shutdown(socket.SHUT_RDWR)
    print(attempt(second.send, b"x"), listener.getsockname())

    receiver, sender = bound(AF_UNIX, SOCK_DGRAM, "box"), socket.socket(AF_UNIX, SOCK_DGRAM)
    sender.connect("box")
    sent = list(iter(lambda: attempt(sender.send, b"x", socket.MSG_DONTWAIT), "EAGAIN"))
    epoll = select.epoll()
    epoll.register(sender, select.EPOLLOUT | select.EPOLLET)
    print(len(epoll.poll(0)), {receiver.recv(1) for _ in sent}, len(epoll.poll(0)))


def probe_unix_datagrams():
    named, abstract = bound(AF_UNIX, SOCK_DGRAM, "box"), bound(AF_UNIX, SOCK_DGRAM, "")
    unnamed = socket.socket(AF_UNIX, SOCK_DGRAM)
    print(len(abstract.getsockname()), attempt(bound, AF_UNIX, SOCK_DGRAM, abstract.getsockname()),
          attempt(unnamed.send, b"x"))
    print(unnamed.sendto(b"one", "box"), named.recvfrom(9))
    print(named.sendto(b"two", abstract.getsockname()), abstract.recvfrom(9))
    in_child(lambda: [unnamed.sendto(b"%d" % number, "box") for number in range(1000)])
    time.sleep(0.1)
    print([int(named.recv(9)) for _ in range(1000)] == list(range(1000)))


def probe_dual_stack():
    both, only = ((socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, value) for value in (0, 1))
    for option in both, only:
        listener = bound(AF_INET6, SOCK_STREAM, ("::", 0), option)
        listener.listen()
        host, port, *_ = listener.getsockname()
        print(host, listener.getsockopt(*option[:2]),
              attempt(socket.socket().connect, (LOOPBACK, port)),
              attempt(socket.socket(AF_INET6).connect, ("::ffff:" + LOOPBACK, port)),
              attempt(socket.socket().bind, ("", port)),
              attempt(bound, AF_INET6, SOCK_STREAM, ("::", port), only))
        if option is both:
            served, peer = listener.accept()
            print(peer[0], served.getsockname()[0])
    server, client = bound(AF_INET6, SOCK_DGRAM, ("::", 0), both), socket.socket(type=SOCK_DGRAM)
    server.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_RECVPKTINFO, 1)
    client.sendto(b"ping", (LOOPBACK, server.getsockname()[1]))
    *got, peer = server.recvmsg(9, 99)
    print(got, peer[0], server.sendto(b"pong", peer), client.recvfrom(9)[1][0])


def probe_interfaces():
    print(socket.if_nameindex()[0], socket.if_nametoindex("lo"), socket.if_indextoname(1))
    sock = socket.socket(type=SOCK_DGRAM)
    for request in 0x8913, 0x8915, 0x8919, 0x891b, 0x8921, 0x8927, 0x8933:  # See netdevice(7).
        print([attempt(fcntl.ioctl, sock, request, name.ljust(40, b"\0"))
               for name in (b"lo", b"?")])
    listed = ctypes.create_string_buffer(40)
    fcntl.ioctl(sock, 0x8912, struct.pack("iP", 40, ctypes.addressof(listed)))
    print(listed.raw)
    first = ctypes.c_long()
    libc.getifaddrs(ctypes.byref(first))
    entry = first.value
    while entry:
        entry, name, flags, address, mask = struct.unpack("PPIPP", ctypes.string_at(entry, 40))
        if ctypes.string_at(name) == b"lo" and ctypes.string_at(address, 1)[0] != AF_INET6:
            print(flags, ctypes.string_at(address, 16), mask and ctypes.string_at(mask, 8))


def probe_machine():
    def text(path):
        with open(path) as file:
            return file.read()
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    print(text("/proc/cpuinfo").count("processor\t") == os.cpu_count(),
          text("/proc/stat").count("\ncpu") == os.cpu_count(),
          text("/sys/devices/system/cpu/online").endswith(f"{os.cpu_count() - 1}\n"),
          int(text("/proc/meminfo").split()[1]) * 1024 == memory,
          text("/proc/sys/kernel/hostname").strip() == socket.gethostname(),
          text("/proc/sys/kernel/osrelease").strip() == os.uname().release,
          abs(float(text("/proc/uptime").split()[0]) - time.clock_gettime(time.CLOCK_BOOTTIME)) < 9)
    fields = text(f"/proc/{os.getpid()}/stat").split()
    print(len(fields), fields[1:3], fields[19], len(text("/proc/self/statm").split()),
          [int(fields[i]) for i in (0, 3, 4)] == [os.getpid(), os.getppid(), os.getpgrp()],
          f"\nPid:\t{os.getpid()}\n" in text("/proc/self/status"),
          text("/proc/self/cmdline").split("\0")[-2:], "2" in os.listdir("/proc/self/fd"))
    folder = f"/proc/{in_child(lambda: None)}"
    print(os.path.isdir(folder), os.wait()[1], os.path.isdir(folder))


def contents(path):
    def read():
        with open(path, "rb") as file:
            return file.read()
    return attempt(read)


def stat_of(process):
    """Returns the fields of /proc/PID/stat under their numbers in proc(5)."""
    before, _, after = contents(f"/proc/{process}/stat").decode().rpartition(") ")
    return dict(enumerate([*before.split(" (", 1), *after.split()], 1))


def status_of(process):
    lines = contents(f"/proc/{process}/status").decode().splitlines()
    return {name: value.strip() for name, value in (line.split(":", 1) for line in lines)}


def await_state(process, state, name=None):
    """Returns whether the process has reached this state, and has this name if one is given."""
    for _ in range(2000):
        fields = stat_of(process)
        if fields[3] == state and name in (None, fields[2]):
            return True
        time.sleep(0.01)
    return False


def describe(process):
    fields, status, folder = stat_of(process), status_of(process), f"/proc/{process}"
    ids = process, os.getpid(), os.getpgid(process), os.getsid(process)
    print(len(fields), [fields[number] for number in (2, 3, 20, 52)],
          [int(fields[number]) for number in (1, 4, 5, 6)] == list(ids),
          [status[name] for name in ("Name", "State", "Threads")],
          [int(status[name]) for name in ("Tgid", "Pid", "PPid")] == [process, *ids[:2]],
          status["Uid"].split() == [str(os.getuid())] * 4, contents(folder + "/comm"),
          len(contents(folder + "/statm").split()), str(process) in os.listdir("/proc"))


def probe_life_of_a_process():
    def become_sleep():
        os.setsid()
        os.chdir("/usr")
        os.execve("/bin/sleep", ["another name", "99"], {"A": "1", "B": "2"})

    time.sleep(0.1)
    before = time.clock_gettime(time.CLOCK_BOOTTIME)
    child = in_child(become_sleep)
    folder = f"/proc/{child}"
    start, boot = int(stat_of(child)[22]), contents("/proc/stat").split(b"btime")[1].split()[0]
    now = time.clock_gettime(time.CLOCK_BOOTTIME)
    print(before - 0.02 < start / 100 <= now, int(stat_of("self")[22]) < start,
          -1 < time.time() - now - int(boot) < 2)
    print(await_state(child, "S", "sleep"), int(stat_of(child)[22]) == start)
    describe(child)
    print(contents(folder + "/cmdline"), os.readlink(folder + "/exe"), os.readlink(folder + "/cwd"),
          os.path.samefile(folder + "/exe", "/bin/sleep"), os.path.isdir(folder + "/cwd/bin"),
          contents(folder + "/environ").split(b"\0")[:2])
    opened, open_folder = os.open(folder + "/stat", os.O_RDONLY), os.open(folder, os.O_RDONLY)
    print(os.read(opened, 999).split()[2], os.read(opened, 999), os.fstat(opened).st_size,
          attempt(os.write, opened, b"x"),
          attempt(os.unlink, folder + "/stat") in ("EACCES", "EPERM"),
          {"cmdline", "comm", "stat", "statm", "status"} <= set(os.listdir(open_folder)),
          os.read(os.open("comm", os.O_RDONLY, dir_fd=open_folder), 99))

    os.kill(child, signal.SIGTERM)
    print(await_state(child, "Z"), os.pread(opened, 999, 0).split()[2],
          os.lseek(opened, 0, os.SEEK_SET), os.read(opened, 999).split()[2])
    describe(child)
    print(contents(folder + "/cmdline"), attempt(os.readlink, folder + "/exe"), os.kill(child, 0))

    os.wait()
    print(contents(folder + "/stat"), os.path.exists(folder), str(child) in os.listdir("/proc"),
          attempt(os.pread, opened, 999, 0), attempt(os.readlink, folder + "/exe"),
          attempt(lambda: os.open("comm", os.O_RDONLY, dir_fd=open_folder)) in ("ENOENT", "ESRCH"))


def probe_names_of_processes():
    def rename(title):
        """Overwrites the arguments, as setproctitle() does."""
        call("prctl", 15, b"a) (name of twenty")
        ctypes.memmove(first_argument, title, len(title))
        threading.Thread(target=time.sleep, args=(99,)).start()
        time.sleep(99)

    size = len(contents("/proc/self/cmdline"))
    first_argument = ctypes.c_long.in_dll(libc, "program_invocation_name").value
    for title in b"short".ljust(size, b"\0"), b"x" * (size + 2) + b"\0":
        child = in_child(lambda: rename(title))
        print(await_state(child, "S", "a) (name of twe"),
              contents(f"/proc/{child}/cmdline") == title)
        os.kill(child, signal.SIGKILL)
        os.wait()

    # A process has the name of the script or of the link that was executed.
    with open("a-script-with-a-long-name", "w") as script:
        script.write("#!/bin/sh\nread -r line\n")
    os.chmod(script.name, 0o755)
    reading, _ = os.pipe()
    for command, name in (["./" + script.name, "x"], script.name[:15]), (["/bin/sh", "-s"], "sh"):
        child = in_child(lambda: (os.dup2(reading, 0), os.execv(command[0], command)))
        print(await_state(child, "S", name), contents(f"/proc/{child}/cmdline"),
              os.readlink(f"/proc/{child}/exe") == os.path.realpath("/bin/sh"))
        os.kill(child, signal.SIGKILL)
        os.wait()


def probe_list_of_processes():
    def spin():
        while True:
            os.write(writing, b"")

    def start_threads():
        for _ in range(2):
            threading.Thread(target=time.sleep, args=(99,)).start()
        os.write(writing, b"!")
        time.sleep(99)

    reading, writing = os.pipe()
    children = [in_child(lambda: time.sleep(99)) for _ in range(6)]
    children += in_child(start_threads), in_child(spin)
    print(os.read(reading, 1), await_state(children[-2], "S"), await_state(children[-1], "R"))
    describe(children[-2])
    os.kill(children.pop(), signal.SIGKILL)
    os.wait()
    folders = [each for each in os.scandir("/proc") if each.name.isdigit()]
    ids = [int(each.name) for each in folders]
    print(ids == sorted(ids), {1, os.getpid(), *children} <= set(ids),
          all(each.is_dir() for each in folders), [stat_of(1)[number] for number in (1, 4)],
          attempt(os.kill, 1, 0) in (None, "EPERM"),
          [os.path.exists(f"/proc/{name}") for name in ("0", "01", "999999999", "1x")],
          os.readlink(f"/proc/{os.getpid()}/exe") == os.path.realpath(sys.executable))
    for child in children:
        os.kill(child, signal.SIGKILL)


def probe_capabilities():
    header, sets = (ctypes.c_int * 2)(), (ctypes.c_int * 6)(1, 1)
    print(call("capget", header, 0), header[0], call("capset", header, bytes(24)))
    print(call("capset", header, sets), call("capget", header, sets), sets[:])


def probe_low_memory():
    below_2_gib = 0x40  # This is MAP_32BIT.
    ranges = [mmap.mmap(-1, 1 << 20, mmap.MAP_PRIVATE | below_2_gib) for _ in range(2)]
    starts = {ctypes.addressof(ctypes.c_char.from_buffer(each)) for each in ranges}
    print([start >> 30 for start in starts])


def probe_shared_memory():
    create, exclusive, remove, read_status = 0o1600, 0o2000, 0, 2
    key = 0x0ba10000 + os.getpid()

    def status():
        found = ctypes.create_string_buffer(112)
        error = call("shmctl", segment, read_status, found)
        its_key, mode, size, creator, attached = struct.unpack("i16xH26xq24xi4xq16x", found)
        return error or (its_key == key, oct(mode), size, creator == parent, attached)

    def attach_and_write():
        os.read(reading, 1)
        ctypes.memmove(call("shmat", call("shmget", key, 0, 0), 0, 0), b"shared", 6)

    parent, (reading, writing) = os.getpid(), os.pipe()
    in_child(attach_and_write)  # This process is older than the segment.
    print(call("shmget", key, 5000, 0), call("shmget", key, 0, create), call("shmdt", 4096))
    segment = call("shmget", key, 5000, create)
    print(call("shmget", key, 1, create | exclusive), call("shmget", key, 5001, 0), status())
    address = call("shmat", segment, 0, 0)
    os.write(writing, b"!")
    os.wait()
    print(ctypes.string_at(address, 8), status())
    in_child(lambda: print(status()) or os.execv("/bin/true", ["true"]))
    os.wait()
    print(call("shmctl", segment, remove, 0), call("shmget", key, 0, 0), status())
    print(ctypes.string_at(address), call("shmdt", address), status(), call("shmat", segment, 0, 0))


def probe_signalfd():
    def take():
        number, code, sender, status = struct.unpack("I4xiI24xi84x", os.read(queue, 128))
        print(number, code, sender == os.getpid(), status)

    wanted = signal.SIGUSR1, signal.SIGURG, signal.SIGCHLD
    signal.pthread_sigmask(signal.SIG_BLOCK, [*wanted, signal.SIGUSR2])
    mask = struct.pack("Q", sum(1 << number - 1 for number in wanted))
    print(call("signalfd4", -1, mask, 4, 0), call("signalfd4", 1, mask, 8, 0))
    queue, epoll = call("signalfd4", -1, mask, 8, os.O_NONBLOCK), select.epoll()
    epoll.register(queue, select.EPOLLIN | select.EPOLLET)
    os.kill(os.getpid(), signal.SIGUSR2)
    print(events(queue), attempt(os.read, queue, 128), attempt(os.read, queue, 9))
    for number in signal.SIGURG, signal.SIGUSR1, signal.SIGUSR1:
        os.kill(os.getpid(), number)
    print(events(queue), len(epoll.poll(0)), len(epoll.poll(0)), sorted(signal.sigpending()))
    take()
    thread = threading.Thread(target=take)
    thread.start()
    thread.join()
    os.set_blocking(queue, True)
    in_child(lambda: time.sleep(0.1))
    take()


def probe_parent_death():
    def setting():
        number = ctypes.c_int(-1)
        call("prctl", 2, ctypes.byref(number))
        return number.value

    def orphan():
        print(setting(), call("prctl", 1, 99), call("prctl", 1, signal.SIGUSR1), setting())
        parent = os.getppid()
        os.kill(parent, signal.SIGKILL)
        print(signal.sigtimedwait([signal.SIGUSR1], 20).si_pid == parent)

    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    reading, writing = os.pipe()
    in_child(lambda: (call("prctl", 1, signal.SIGTERM), in_child(orphan), time.sleep(30)))
    os.close(writing)
    os.read(reading, 1)
    os.wait()

    def outlive_thread():
        call("prctl", 1, signal.SIGKILL)
        os.write(writing, b"!")
        time.sleep(30)

    reading, writing = os.pipe()
    thread = threading.Thread(target=lambda: (in_child(outlive_thread), os.read(reading, 1)))
    thread.start()
    thread.join()
    print(os.wait()[1])


# A busy machine can delay a probe at any moment. So a timer that must not expire is set to an hour,
# and one that must have expired several times is set to begin in the past.
HOUR = 3600
ABSOLUTE = 1  # This is TFD_TIMER_ABSTIME.


def new_timer(flags=0, clock=time.CLOCK_MONOTONIC):
    return call("timerfd_create", clock, flags)


def in_hours(setting):
    """Returns the interval of a struct itimerspec, and the time that is left."""
    return [round((setting[i] + setting[i + 1] / 1e9) / HOUR, 1) for i in (0, 2)]


def set_timer(timer, value, interval=0, flags=0):
    """Takes seconds, and returns the former setting or an error."""
    parts = [part for span in (interval, value) for part in divmod(round(span * 1e9), 10**9)]
    old = (ctypes.c_long * 4)(9, 9, 9, 9)
    return call("timerfd_settime", timer, flags, struct.pack("4q", *parts), old) or in_hours(old)


def setting_of(timer):
    setting = (ctypes.c_long * 4)(9, 9, 9, 9)
    return call("timerfd_gettime", timer, setting) or in_hours(setting)


def expirations(timer):
    return attempt(lambda: struct.unpack("Q", os.read(timer, 99))[0])


def probe_timerfd_errors():
    timer, pipe = new_timer(os.O_NONBLOCK | os.O_CLOEXEC), os.pipe()[0]
    print(new_timer(1), [new_timer(0, clock) for clock in (2, 3, 4, 5, 6, 11, 99, -1)],
          os.get_blocking(timer), os.get_inheritable(timer), os.get_inheritable(new_timer()))
    print([(set_timer(each, 1), setting_of(each)) for each in (pipe, 999, -1)],
          set_timer(timer, 1, flags=4), call("timerfd_settime", timer, 0, 0, 0),
          call("timerfd_gettime", timer, 0))
    for parts in (0, 0, 0, 10**9), (0, 0, -1, 0), (0, -1, 1, 0), (-1, 0, 1, 0), (0, 0, 2**62, 0):
        print(call("timerfd_settime", timer, 0, struct.pack("4q", *parts), 0), expirations(timer))
    set_timer(timer, 1e-9, 2**62, ABSOLUTE)
    halves = bytearray(3), bytearray(6)
    print(await_input(timer), attempt(os.read, timer, 7), attempt(os.write, timer, bytes(8)),
          attempt(os.pread, timer, 8, 0), os.readv(timer, halves), halves, expirations(timer))
    print(all(os.close(new_timer()) is None for _ in range(10_000)))


def probe_timerfd_settings():
    for clock in time.CLOCK_REALTIME, time.CLOCK_MONOTONIC, time.CLOCK_BOOTTIME:
        timer, start = new_timer(os.O_NONBLOCK, clock), time.clock_gettime(clock)
        print(setting_of(timer), expirations(timer), set_timer(timer, HOUR, 2 * HOUR),
              setting_of(timer), expirations(timer), events(timer))
        print(set_timer(timer, start + 3 * HOUR, 0, ABSOLUTE), set_timer(timer, 0, HOUR),
              setting_of(timer), expirations(timer))
        set_timer(timer, start + 0.05, 0, ABSOLUTE)
        print(await_input(timer), time.clock_gettime(clock) > start + 0.049, setting_of(timer),
              expirations(timer), expirations(timer), events(timer))
        set_timer(timer, 0.001)
        print(await_input(timer), set_timer(timer, HOUR), events(timer), expirations(timer))
    timer = new_timer(os.O_NONBLOCK, time.CLOCK_REALTIME)
    set_timer(timer, time.time() - 3.5 * HOUR, HOUR, ABSOLUTE)
    print(await_input(timer), setting_of(timer), expirations(timer), setting_of(timer),
          expirations(timer))


def probe_timerfd_waits():
    timer, level, edge = new_timer(), select.epoll(), select.epoll()
    level.register(timer, select.EPOLLIN | select.EPOLLOUT)
    edge.register(timer, select.EPOLLIN | select.EPOLLET)
    waits = {"read": lambda: None, "poll": lambda: await_input(timer),
             "select": lambda: [len(each) for each in select.select(*[[timer]] * 3)],
             "level": lambda: [found for _, found in level.poll() + level.poll(0)],
             "edge": lambda: [found for _, found in edge.poll() + edge.poll(0)]}
    for name, wait in [*waits.items()] * 2:
        start = time.monotonic()
        set_timer(timer, 0.02)
        print(name, wait(), expirations(timer), time.monotonic() >= start + 0.02, level.poll(0))

    # A periodic timer has no further edge until it is read.
    start = time.monotonic()
    set_timer(timer, 0.01, 0.01)
    print(len(edge.poll()), len(edge.poll(0.05)), (count := expirations(timer)) >= 6,
          len(edge.poll()), count + expirations(timer) <= (time.monotonic() - start) * 100)
    set_timer(timer, HOUR)
    threading.Timer(0.02, set_timer, (timer, 0.02)).start()
    print(expirations(timer))
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 0.02, 0.02)
    print(libc.read(timer, ctypes.create_string_buffer(8), 8), errno.errorcode[ctypes.get_errno()])
    signal.setitimer(signal.ITIMER_REAL, 0)


def probe_timerfd_copies():
    original = new_timer()
    timer = os.dup(original)
    set_timer(original, HOUR)
    os.close(original)
    other = new_timer()
    print(setting_of(timer), setting_of(other))
    in_child(lambda: (time.sleep(0.02), set_timer(timer, 0.02)))
    print(expirations(timer), os.wait()[1])
    in_child(lambda: print(expirations(timer), flush=True))
    time.sleep(0.02)
    set_timer(timer, 0.02)
    print(os.wait()[1], events(timer))
    set_timer(timer, 0.05)
    in_child(lambda: (os.dup2(timer, 0), os.execv("/usr/bin/od", ["od", "-An", "-N8", "-tu8"])))
    os.close(timer)
    print(os.wait()[1])


def changes_in(queue):
    data, found = attempt(os.read, queue, 9999), []
    while data and data != "EAGAIN":
        watch, mask, cookie, size = struct.unpack_from("iIII", data)
        found.append((watch, hex(mask), cookie != 0, size, data[16:16 + size].rstrip(b"\0")))
        data = data[16 + size:]
    return found


def probe_inotify():
    queue = call("inotify_init1", os.O_NONBLOCK)
    print(call("inotify_add_watch", queue, b".", 0xfff), call("inotify_rm_watch", queue, 9),
          call("inotify_add_watch", queue, b"missing", 2), call("inotify_add_watch", 1, b".", 2))
    in_child(lambda: os.execv("/bin/sh", ["sh", "-c", "{ echo a; /bin/echo b; } >file"]))
    print(await_input(queue), os.wait()[1], unread(queue), attempt(os.read, queue, 16))
    print(changes_in(queue), call("inotify_rm_watch", queue, 1), changes_in(queue), events(queue))


def probe_random_changes_of_files():
    def write(path):
        with open(path, "ab") as file:
            file.write(b"x")

    def read(path):
        if os.path.isfile(path):
            with open(path, "rb") as file:
                file.read()

    def watch(path):
        once = 0x80000000
        mask = draws.choice([0xfff, 0xfff, draws.randrange(1, 0x1000), 0x102 | once])
        return call("inotify_add_watch", queue, path.encode(), mask)

    def rename(path):
        os.rename(path, draws.choice(paths))

    def chmod(path):
        os.chmod(path, 0o755)

    draws, queue = random.Random(1), call("inotify_init1", os.O_NONBLOCK)
    paths = [f"{folder}/{name}" for folder in "ab" for name in ("x", "y", "a-name-of-16-bytes")]
    for folder in b"a", b"b":
        os.mkdir(folder)
        call("inotify_add_watch", queue, folder, 0xfff)
    for _ in range(600):
        action = draws.choice([write, read, watch, rename, chmod, os.unlink, os.mkdir, os.rmdir])
        path = draws.choice(paths)
        print(action.__name__, path, attempt(action, path), changes_in(queue))


def probe_aio():
    def submit(operation, descriptor, offset=0, size=5, flags=0):
        address = ctypes.addressof(data) if size else 0
        members = 77, 0, flags, operation, 0, descriptor, address, size, offset, 0, 1, done
        order = ctypes.create_string_buffer(struct.pack("QIIHhIQQqQII", *members))
        result = call("io_submit", context, 1, (ctypes.c_long * 1)(ctypes.addressof(order)))
        if result != 1:
            return result
        return (os.read(done, 8), call("io_getevents", context, 1, 1, event, 0), event[0],
                event[1] == ctypes.addressof(order), event[2], call("io_cancel", context, order, 0))

    read, write, sync, with_sync = 0, 1, 2, 2
    context, event, done = ctypes.c_long(), (ctypes.c_long * 4)(), libc.eventfd(0, 0)
    data, file = ctypes.create_string_buffer(b"hello"), os.open("log", os.O_RDWR | os.O_CREAT)
    print([call("io_setup", size, ctypes.byref(context)) for size in (0, 8, 8)])
    print(submit(write, file, 2), submit(write, file, 7, flags=with_sync), os.read(file, 99))
    print(submit(read, file, 9), data.value, submit(sync, file, size=0))
    print(submit(write, 999), submit(write, os.open("log", os.O_RDONLY)), submit(99, file))
    print(call("io_getevents", context, 1, 1, event, struct.pack("qq", 0, 1_000_000)))
    print(call("io_destroy", context), call("io_destroy", context), submit(write, file))


def probe_kinds_of_descriptors():
    """Makes the same calls on each kind of descriptor."""
    room = ctypes.create_string_buffer(128)
    kinds = {"signalfd": call("signalfd4", -1, bytes(8), 8, os.O_NONBLOCK),
             "inotify": call("inotify_init1", os.O_NONBLOCK),
             "timerfd": new_timer(os.O_NONBLOCK),
             "own file": os.open("file", os.O_RDWR | os.O_CREAT),
             "file of the machine": os.open("/bin/sh", os.O_RDONLY),
             "folder": os.open(".", os.O_RDONLY),
             "entropy": os.open("/dev/urandom", os.O_RDONLY)}
    for name, descriptor in kinds.items():
        print(name, call("recvfrom", descriptor, room, 128, 0, 0, 0),
              call("sendto", descriptor, room, 8, 0, 0, 0), attempt(os.readv, descriptor, [room]),
              attempt(os.fsync, descriptor), attempt(os.lseek, descriptor, 0, os.SEEK_SET),
              stat.S_IFMT(os.fstat(descriptor).st_mode), events(descriptor))


def probe_attributes():
    """Looks at more files than the host remembers, while two processes change them."""
    draw = random.Random(1)
    files = [os.open(str(number), os.O_RDWR | os.O_CREAT, 0o600) for number in range(70)]
    old = 10**18

    def store(file):
        os.pwrite(file, b"a", 0)
        with mmap.mmap(file, 1) as memory:
            os.utime(file, ns=(old, old))
            os.fstat(file)
            memory[0] = ord("b")
            memory.flush()

    changes = [lambda file: os.write(file, b"x"), lambda file: os.write(file, bytes(40_000)),
               lambda file: os.ftruncate(file, os.fstat(file).st_size // 2 + 2),
               lambda file: os.utime(file, ns=(old, old)), lambda file: os.fchmod(file, 0o640),
               lambda file: os.fchmod(file, 0o600), lambda file: list(map(os.fstat, files))]
    for _ in range(300):
        file, change = draw.choice(files[:3]), draw.choice(changes)
        if draw.random() < 0.8:
            change(file)
        elif os.fork() == 0:
            change(file)
            os._exit(0)
        else:
            os.wait()
        status = os.fstat(file)
        print(oct(status.st_mode), status.st_size, status.st_mtime_ns == old)
    store(files[0])
    print(os.fstat(files[0]).st_mtime_ns == old)


def probe_unknown_call():
    print(call("unassigned"))


if __name__ == "__main__":
    globals()["probe_" + sys.argv[1]]()
    print("the probe has ended")
    sys.stdin.read()
