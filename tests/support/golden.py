"""Compares a text whose wording is the subject of a test with a file; golden.h does it for C++."""
import difflib
import os
import shlex

from simulator import BALLAST, ROOT


def check_golden(name, text):
    """Requires that tests/golden/NAME.txt holds the text; BALLAST_UPDATE_GOLDEN=1 writes it.

    The paths of the simulator, of the working folder and of the source tree are replaced, because
    they differ between machines.
    """
    for path, short in (BALLAST, "ballast"), (os.getcwd(), "."), (str(ROOT), "ROOT"):
        # A printed command quotes a path that has spaces.
        text = text.replace(shlex.quote(path), short).replace(path, short)
    text = text.removesuffix("\n") + "\n"
    file = ROOT / "tests/golden" / f"{name}.txt"
    if os.environ.get("BALLAST_UPDATE_GOLDEN") == "1":
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    expected = file.read_text() if file.exists() else ""
    changes = difflib.unified_diff(expected.splitlines(True), text.splitlines(True), str(file))
    assert text == expected, "".join(changes) + "If this is as it should be: scripts/update golden"
