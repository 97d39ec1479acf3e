"""Small servers in Python, for the tests that need none of the real ones."""
import os
import shlex
import sys

import pytest

import simulator

PYTHON = shlex.join([os.path.realpath(sys.executable), "-Su"])


def server(code, **keys):
    """A group that listens on port 80 as `own`, runs the code, and then sleeps."""
    lines = ["import errno, os, select, time", "from socket import *",
             "own = create_server(('', 80))", *code.splitlines(), "time.sleep(9999)"]
    return {"server": f"{PYTHON} main.py", **keys,
            "files": {"main.py": lines, **keys.get("files", {})}}


@pytest.mark.needs("host")
class ServerCase(simulator.Case):
    def log(self, node):
        """Without the times."""
        path = self.folder / f"out/n{node}.log"
        lines = path.read_text().splitlines() if path.exists() else []
        return "\n".join(line.split("  ", 1)[1] for line in lines)
