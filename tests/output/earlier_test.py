"""No later command loses a recorded failure, and the commands that were printed for it work."""
import json
import pathlib
import re
import shlex
import signal
import subprocess
import time

import pytest

import simulator
from notes import require_reason
from simulator import ballast

pytestmark = [pytest.mark.gate, pytest.mark.usefixtures("allow_programs")]

BUG = simulator.ROOT / "scenarios/bugs/raft_vote_not_persisted.json"
SWEEP = "sweep s.json --seeds 1..3 --profile none --shrink 0s -j1"
# A register that forgets its value while the file `forgets` exists. The boot whose number is in the
# file `stuck_at` does not return.
REGISTER = r"""
read -r hello; echo '{"protocol":1,"name":"register","operations":["read","write"]}'
while read -r event; do
  id=${event#*\"request\":}; given=${event#*\"value\":}
  case $event in
    *'"boot"'*)
      echo >>boots
      [ "$(wc -l <boots)" != "$(cat stuck_at)" ] || { touch stuck; sleep 999; }
      value=0; echo '{}'; continue ;;
    *'"write"'*) [ -e forgets ] || value=${given%%,*} ;;
  esac
  echo "{\"effects\":[{\"do\":\"reply\",\"request\":${id%%]*}],\"value\":$value}]}"
done
"""


@pytest.fixture
def bug(folder):
    """Writes s.json, and returns the file whose removal fixes its program."""
    (folder / "register.sh").write_text(REGISTER)
    (folder / "s.json").write_text(json.dumps({
        "duration": "1s", "nodes": {"s": {"program": "sh register.sh", "timeout": "25s"}},
        "workload": {"script": [{"at": "100ms", "write": 7}, {"at": "200ms", "read": 0}]}}))
    (folder / "forgets").touch()
    return folder / "forgets"


def failures(folder):
    return sorted(path.read_text() for path in pathlib.Path(folder).rglob("repro.json"))


def summary(folder):
    return json.loads(pathlib.Path(folder, "summary.json").read_text())


def interrupt_in_a_handler(folder, words=SWEEP.replace("1..3", "1..9").split(), boot=5):
    """Ends a command into out/ with SIGTERM, while the boot with this number does not return."""
    (folder / "boots").write_text("")
    (folder / "stuck_at").write_text(str(boot))
    (folder / "stuck").unlink(missing_ok=True)
    with subprocess.Popen([simulator.BALLAST, *words, "--out", "out"]) as sweep:
        while not (folder / "stuck").exists():
            assert sweep.poll() is None
            time.sleep(0.05)
        sweep.send_signal(signal.SIGTERM)
        assert sweep.wait() == 130


@pytest.mark.needs("programs")
@pytest.mark.parametrize("place", ["", "--out out"])
@pytest.mark.parametrize("command", ["run s.json", SWEEP])
def test_the_command_for_a_fix_works_after_later_results(bug, command, place):
    words = f"{command} {place}".split()
    printed = re.search("replay .*--fixed.*", ballast(*words, code=1).stdout)[0]
    found = failures(".")
    bug.unlink()
    ballast(*words)
    ballast(*words)
    assert failures(".") == found
    assert json.loads(ballast(*shlex.split(printed), "--json").stdout)["fixed"]
    bug.touch()
    ballast(*shlex.split(printed), code=1)


def test_the_same_failure_is_kept_once_unless_it_was_shrunk(folder):
    for _ in range(2):
        ballast("run", BUG, "--out", "out")
    assert len(failures("out")) == 1
    ballast("shrink", "out")
    ballast("run", BUG, "--out", "out")
    assert (folder / "out/earlier/1/shrunk.repro.json").exists()


@pytest.mark.parametrize("cwd, out", [(".", "out"), ("out", ".")])
def test_each_other_failure_is_kept(folder, cwd, out):
    (folder / "out").mkdir()
    for seed in 1, 2, 3:
        ballast("run", BUG, "--seed", seed, "--out", out, cwd=cwd)
    places = "out/earlier/1", "out/earlier/2", "out"
    assert [summary(place)["seed"] for place in places] == [1, 2, 3]
    ballast("replay", places[0])


def test_runs_that_end_at_the_same_time_keep_each_other():
    runs = [subprocess.Popen([simulator.BALLAST, "run", BUG, "--seed", str(seed), "--out", "out"])
            for seed in range(1, 9)]
    assert [run.wait() for run in runs] == [0] * 8
    assert len(set(failures("out"))) == 8


@pytest.mark.needs("programs")
def test_a_signal_in_a_slow_handler_leaves_the_summary_and_the_finds(bug, folder):
    interrupt_in_a_handler(folder)
    told = summary("out")
    assert told["violated"] > 0 and not told["complete"]
    # A busy machine may have had no time to record the failure.
    failure, = told["failures"]
    if failure["directory"]:
        ballast("replay", f"out/{failure['directory']}")
    ballast(*shlex.split(failure["replay_command"])[1:], code=1)


@pytest.mark.needs("programs")
@pytest.mark.parametrize("options", ["", "--fail-fast"])
@pytest.mark.parametrize("phase", ["recording", "shrinking"])
def test_resuming_finishes_the_failures_after_the_last_run(bug, folder, phase, options):
    words = f"sweep s.json --seeds 1..3 --profile none -j1 {options}".split()
    ballast(*words, "--out", "whole", code=1)
    whole = summary("whole")
    (folder / "boots").write_text("")
    ballast(*words, "--shrink=0s", "--out", "unshrunk", code=1)
    boots_with_recording = (folder / "boots").read_text().count("\n")
    interrupt_in_a_handler(folder, words, boots_with_recording + (phase == "shrinking"))
    told = summary("out")
    assert (told["violated"], told["complete"]) == (whole["violated"], False)
    assert bool(told["failures"][0]["directory"]) == (phase == "shrinking")
    assert len(failures("out")) == (phase == "shrinking")
    ballast(*words, "--out", "out", "--resume", code=1)
    assert summary("out") == whole


@pytest.mark.needs("programs")
def test_an_interrupted_run_of_a_program_keeps_what_it_has_seen(bug, folder):
    interrupt_in_a_handler(folder, ["run", "s.json", "--set", 'faults=[{"at": "150ms", "crash": 1, '
                                    '"for": "10ms"}]'], boot=2)
    told = summary("out")
    assert told["verdict"] == "inconclusive"
    assert require_reason(told, "interrupted")["at"] == 160 * 10**6


@pytest.mark.needs("programs")
def test_an_interrupted_sweep_keeps_the_complete_one(bug, folder):
    bug.unlink()
    ballast(*SWEEP.split(), "--out", "out")
    complete = summary("out")
    interrupt_in_a_handler(folder)
    interrupt_in_a_handler(folder)
    assert [summary(each) for each in folder.glob("out/earlier/*")] == [complete]
