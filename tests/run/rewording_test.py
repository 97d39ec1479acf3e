"""Rewording Ballast's messages moves no fingerprint and no failure id."""
import json
import pathlib
import re
import shutil

import pytest

from simulator import BALLAST, ROOT, call

pytestmark = [pytest.mark.long, pytest.mark.needs("release")]

LONGEST_MESSAGE = 600  # Longer strings are embedded files, such as scenarios and scripts.


def reworded(string):
    """Capitalises the words between spaces. Codes and keys have no spaces, and so stay the same."""
    if len(string[0]) > LONGEST_MESSAGE:
        return string[0]
    return re.sub(rb"(?<= )[a-z]{2,}(?= )", lambda word: word[0].upper(), string[0])


def write_reworded_simulator(path):
    """Edits the strings in a copy of the executable, which is much quicker than a second build."""
    sections = call("readelf", "--section-headers", "--wide", BALLAST).stdout
    found = re.search(r"\.rodata\s+PROGBITS\s+\w+ (\w+) (\w+)", sections)
    start, size = int(found[1], 16), int(found[2], 16)
    content = pathlib.Path(BALLAST).read_bytes()
    strings = re.sub(rb"[ -~\n]{12,}", reworded, content[start:start + size])
    path.write_bytes(content[:start] + strings + content[start + size:])
    path.chmod(0o755)


@pytest.mark.skipif(not shutil.which("readelf"), reason="needs readelf")
def test_every_shipped_bug_keeps_its_fingerprint_and_its_id(folder):
    write_reworded_simulator(folder / "reworded")

    def failure(simulator, scenario, out):
        done = call(simulator, "run", scenario, "--json", "--out", out, code=(0, 1))
        summary = json.loads(done.stdout)
        ids = re.findall(r'"failure_id": ?"(\w+)"', (folder / out / "repro.json").read_text())
        assert ids
        return (summary["fingerprint"], ids), summary["violations"][0]["sentence"]

    for scenario in sorted((ROOT / "scenarios/bugs").glob("*.json")):
        identity, sentence = failure(BALLAST, scenario, f"old/{scenario.stem}")
        new_identity, new_sentence = failure(folder / "reworded", scenario, f"new/{scenario.stem}")
        assert new_sentence != sentence, scenario
        assert new_identity == identity, scenario
