"""Attaches gdb to the processes of a replay, and tells the replay how that went.

Debugger defines PROCESSES, their ids, and NEWS, the pipe to the replay. Further Python may follow.
"""
import os

import gdb


def tell_replay(message):
    os.write(NEWS, message.encode(errors="replace") + b"\0")  # noqa: F821


def tell_of_first_resume(_event):
    gdb.events.cont.disconnect(tell_of_first_resume)
    tell_replay("resumed")


def run_to(function, end_of_step):
    """Continues to the next call of a function with this name, but not beyond the given address."""
    stops = [gdb.Breakpoint(place, internal=True) for place in (function, f"*{end_of_step}")]
    gdb.execute("continue", to_string=True)
    for each in stops:
        each.delete()


def quietly(command):
    """Runs a command without its output, and without the news that gdb prints on its own."""
    try:
        gdb.parameter("suppress-cli-notifications")
        command = "with suppress-cli-notifications on -- " + command
    except RuntimeError:  # This gdb is older than version 12.
        pass
    gdb.execute(command, to_string=True)


os.set_inheritable(NEWS, False)  # noqa: F821
try:
    for index, process in enumerate(PROCESSES):  # noqa: F821
        if index > 0:
            quietly("add-inferior")
            quietly(f"inferior {index + 1}")
        quietly(f"attach {process}")
except gdb.error as error:
    tell_replay(str(error).splitlines()[-1])
    gdb.execute("with confirm off -- quit")
# The processes of a node take turns, so none can go on alone.
gdb.execute("set schedule-multiple on")
# Each described struct has a long static list of its fields.
gdb.execute("set print static-members off")
gdb.events.cont.connect(tell_of_first_resume)
tell_replay("attached")
