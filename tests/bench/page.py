#!/usr/bin/env python3
"""Prints how fast the page of a million records opens, and how smoothly it moves.

Takes the simulator, and needs Chromium and an idle machine."""
import pathlib
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "tests/support"))
from browser import Browser  # noqa: E402

# Returns the frames per second while the view, which shows this share of the run, moves along.
PAN = """(async () => {
  const [view] = views;
  view.setRange({ from: 0.2 * view.run.end, to: (0.2 + SHARE) * view.run.end });
  const begin = performance.now();
  for (let i = 0; i < 30; ++i) {
    view.pan(0.004);
    await new Promise(requestAnimationFrame);
  }
  return 30000 / (performance.now() - begin); })()"""


def measure(browser, scenario, duration, folder):
    subprocess.run([sys.argv[1], "run", ROOT / f"scenarios/quick/{scenario}.json", "--out", folder,
                    f"--set=duration={duration}", "--trace-cap=2000000"],
                   check=True, stdout=subprocess.DEVNULL)
    begin = time.monotonic()
    browser.open(f"{folder}/report.html")
    opened = time.monotonic() - begin
    rate = min(browser.evaluate(PAN.replace("SHARE", str(0.7 / 4 ** zoom))) for zoom in range(8))
    records = browser.evaluate("views[0].run.trace.count")
    if browser.errors or records < 1_000_000:
        sys.exit(f"{scenario}: {records} records, and these errors: {browser.errors}")
    print(f"{scenario}: {records} records open in {opened:.1f} s, "
          f"and move at {rate:.0f} frames a second or more")


with tempfile.TemporaryDirectory() as scratch:
    chromium = Browser()
    try:
        measure(chromium, "raft_leader_crash", "240s", f"{scratch}/raft")
        measure(chromium, "balancing_equal", "81s", f"{scratch}/pool")
    finally:
        chromium.close()
