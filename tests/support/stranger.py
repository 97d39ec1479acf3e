"""Runs commands as a user without privileges."""
import os
import pathlib
import pwd
import shutil
import subprocess

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent


class Stranger:
    """The user "nobody" if root runs the test, and otherwise the caller; with a new home."""

    def __init__(self, home, **variables):
        self.home, self.identity = home, {}
        kept = {name: value for name, value in os.environ.items() if not name.startswith("XDG_")}
        self.environment = {**kept, "HOME": str(home), **variables}
        if os.geteuid() == 0:
            nobody = pwd.getpwnam("nobody")
            self.identity = {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}
            self.environment["PATH"] = "/usr/local/bin:/usr/bin:/bin"
            for path in (home, *home.rglob("*")):
                os.lchown(path, nobody.pw_uid, nobody.pw_gid)

    def run(self, *words, **options):
        return subprocess.run(words, cwd=self.home, env=self.environment, text=True, check=False,
                              stdin=subprocess.DEVNULL, **self.identity, **options)


def advice_of_setup(*options, **variables):
    """Runs scripts/setup, by default on a machine that has no program and no library."""
    return subprocess.run([shutil.which("bash"), ROOT / "scripts/setup", *options], text=True,
                          env={"PATH": "/nonexistent/bin", **variables}, check=False,
                          capture_output=True, stdin=subprocess.DEVNULL)
