"""Teaches gdb the symbols and the threads of a guest; runtime/debugging.c is the other half.

gdb sees only the host, which has no symbols and one thread. This script loads the symbols of each
file that the host has mapped. It shows a thread of the guest as the caller of the innermost frame,
and so never has to change a register.
"""
import itertools
import os
import struct

import gdb
import gdb.unwinder

# The script runs after gdb_attach.py of sim/replay. Stepper adds the address of the DebugTable.
quietly, TABLE = globals()["quietly"], globals()["TABLE"]
# These are the members of DebugTable in control.h, and the start of a gregset_t.
MEMBERS = ("is_attached threads thread_count current thread_size state id name registers "
           "code_mapped failing").split()
REGISTERS = "r8 r9 r10 r11 r12 r13 r14 r15 rdi rsi rbp rbx rdx rax rcx rsp rip".split()
SYSCALL = b"\x0f\x05"


def read(form, address):
    return struct.unpack(form, gdb.selected_inferior().read_memory(address, struct.calcsize(form)))


def table():
    return dict(zip(MEMBERS, read(f"{len(MEMBERS)}q", TABLE)))


def is_in_host(address):
    return address >> 32 == TABLE >> 32


def current_thread():
    return read("q", table()["current"])[0]


def guest_threads():
    """Returns the address and the name of each thread, by its number."""
    host, found = table(), {}
    first_id, = read("i", host["threads"] + host["id"])
    for slot in range(read("i", host["thread_count"])[0]):
        thread = host["threads"] + slot * host["thread_size"]
        if read("i", thread + host["state"])[0] != 0:
            name = read("16s", thread + host["name"])[0].partition(b"\0")[0]
            number = read("i", thread + host["id"])[0] - first_id + 1
            found[number] = thread, name.decode(errors="replace")
    return found


# --- Symbols --------------------------------------------------------------------------------------

def first_address_in(path):
    """Returns the address that an ELF file gives to its first byte, or None for another file."""
    try:
        with open(path, "rb") as file:
            magic, headers, size, count = struct.unpack("4s28xQ14xHH", file.read(58))
            for index in range(count if magic == b"\x7fELF" else 0):
                file.seek(headers + index * size)
                kind, offset, address = struct.unpack("I4xQQ", file.read(24))
                if kind == 1:  # PT_LOAD
                    return address - offset
    except (OSError, struct.error):
        pass
    return None


def mapped_code():
    """Returns the path and the start of each file that is mapped with code."""
    starts, found = {}, set()
    with open(f"/proc/{gdb.selected_inferior().pid}/maps", errors="surrogateescape") as maps:
        for line in maps:
            span, rights, offset, _, _, *path = line.rstrip("\n").split(maxsplit=5)
            if path and int(offset, 16) == 0:
                starts[path[0]] = int(span.partition("-")[0], 16)
            if path and "x" in rights and path[0] in starts and os.path.isfile(path[0]):
                found.add((path[0], starts[path[0]]))
    return found


loaded = {}  # For each inferior, this holds the mapped_code() whose symbols gdb has.


def update_symbols(is_new_program=False):
    old, new = loaded.get(gdb.selected_inferior().num, set()), mapped_code()
    kept = set() if is_new_program else old & new
    for path, start in sorted(old - kept):
        if first_address_in(path) is not None:
            quietly(f"with confirm off -- remove-symbol-file {quoted(path)}")
    for path, start in sorted(new - kept):
        address = first_address_in(path)
        if address is not None:
            quietly(f"with confirm off -- add-symbol-file {quoted(path)} -o {start - address}")
    loaded[gdb.selected_inferior().num] = new


def quoted(path):
    return '"' + path.replace("\\", "\\\\").replace('"', '\\"') + '"'


class CodeMapped(gdb.Breakpoint):
    def stop(self):
        update_symbols(is_new_program=int(gdb.newest_frame().read_register("rdi")) == 1)
        return False


class Failing(gdb.Breakpoint):
    def stop(self):
        print("\nThe process is about to end by a signal or with an error. `bt` shows where.")
        return True


# --- Threads --------------------------------------------------------------------------------------

class FrameId:
    def __init__(self, sp, pc):
        self.sp, self.pc = sp, pc


class GuestUnwinder(gdb.unwinder.Unwinder):
    """Makes a thread the caller of the innermost frame: `shown`, or else the host's caller."""
    shown = None

    def __call__(self, frame):
        pc, sp = frame.read_register("rip"), frame.read_register("rsp")
        if frame.level() > 0 or not (self.shown or is_in_host(int(pc))):
            return None
        thread = self.shown or current_thread()
        if thread == 0:
            return None
        values = dict(zip(REGISTERS, read(f"{len(REGISTERS)}Q", thread + table()["registers"])))
        # gdb looks for a caller's line just before its address. A fault has happened right there.
        if values["rip"] != 0 and byte_pair_before(values["rip"]) != SYSCALL:
            values["rip"] += 1
        # gdb refuses a caller whose stack lies below that of its callee.
        caller = frame.create_unwind_info(FrameId(gdb.Value(1).cast(sp.type), pc))
        for name, value in values.items():
            caller.add_saved_register(name, gdb.Value(value).cast(frame.read_register(name).type))
        return caller


def byte_pair_before(address):
    try:
        return read("2s", address - 2)[0]
    except gdb.MemoryError:
        return None


class HideInnermostFrame:
    name, priority, enabled = "ballast", 100, False

    def filter(self, frames):
        return itertools.islice(frames, 1, None)


class Threads(gdb.Command):
    """Run a command in the threads of the program, which `info threads` cannot see.
Usage: threads [NUMBER] [COMMAND]
Without a number, this takes all threads of the selected process. The default command is `bt`.
Example: threads 3 frame apply level 4 info locals"""

    def invoke(self, argument, from_tty):
        threads, command = guest_threads(), argument
        number, _, rest = argument.partition(" ")
        if number.isdigit():
            if int(number) not in threads:
                raise gdb.GdbError(f"The process has the threads {sorted(threads)}.")
            threads, command = {int(number): threads[int(number)]}, rest
        running = None if is_in_host(gdb.newest_frame().pc()) else current_thread()
        try:
            for number, (thread, name) in sorted(threads.items()):
                print(f"\nThread {number}" + (f" ({name})" if name else "") + ":")
                show(None if thread == running else thread)
                gdb.execute(command or "bt")
        finally:
            show(None)


def show(thread):
    unwinder.shown = thread
    frame_filter.enabled = thread is not None
    gdb.invalidate_cached_frames()


def is_stopped(process):
    try:
        with open(f"/proc/{process}/stat", "rb") as status:
            return status.read().rpartition(b")")[2].split()[0] == b"t"
    except OSError:
        return False


class PassEndedProcesses(gdb.Command):
    """gdb stops all processes of a node when one ends. This lets the others continue."""

    def invoke(self, argument, from_tty):
        while gdb.selected_inferior().pid == 0:
            # A crash of the node kills all processes, and that takes them out of gdb's stop.
            for each in gdb.inferiors():
                if each.pid and not is_stopped(each.pid):
                    quietly(f"kill inferiors {each.num}")
            living = [each.num for each in gdb.inferiors() if each.pid]
            if not living:
                return
            quietly(f"inferior {living[0]}")
            gdb.execute("continue")


unwinder, frame_filter = GuestUnwinder("ballast"), HideInnermostFrame()
gdb.unwinder.register_unwinder(None, unwinder)
gdb.frame_filters[frame_filter.name] = frame_filter
Threads("threads", gdb.COMMAND_STACK)
PassEndedProcesses("pass-ended-processes", gdb.COMMAND_NONE)
gdb.execute("define hook-stop\npass-ended-processes\nend")
# The host gets its work by signals: system calls, timers, and the faults of the guest.
quietly("handle all nostop noprint pass")
quietly("set breakpoint pending on")
for inferior in reversed(gdb.inferiors()):
    quietly(f"inferior {inferior.num}")
    inferior.write_memory(TABLE, struct.pack("q", 1))
    update_symbols()
CodeMapped(f"*{table()['code_mapped']}", internal=True)
Failing(f"*{table()['failing']}", internal=True)
print("`threads` shows the stack of each thread; `help threads` says more.")
