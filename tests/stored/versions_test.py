"""What each version has stored opens with every command that reads its kind."""
import json
import os
import re
import shutil

import pytest

from notes import notes_in, require_note
from simulator import ROOT, ballast, merge_refusals, refusal
from store import NEWEST, SERVICE_FIX, SYSTEM_PATH, without_line

pytestmark = [pytest.mark.gate, pytest.mark.needs("balancing", "epaxos", "observability",
                                                  "histories")]

VERSIONS = ROOT / "tests/stored/versions"


def stored(pattern):
    """Returns the paths that match in all versions, as parameters of a test."""
    return [pytest.param(path, id=str(path.relative_to(VERSIONS)))
            for path in sorted(VERSIONS.glob("*/" + pattern))]


def folders_with(name, top="models"):
    return [pytest.param(each.values[0].parent, id=each.id) for each in stored(f"{top}/**/{name}")]


def data(*words, code=0):
    return json.loads(ballast(*words, "--json", code=code).stdout)


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.fixture(autouse=True, scope="module")
def nothing_is_rewritten():
    before = contents(VERSIONS)
    yield
    assert contents(VERSIONS) == before


@pytest.fixture
def stored_programs(allow_programs, monkeypatch):
    """Lets the programs run under the interpreter with which they were stored."""
    monkeypatch.setenv("PATH", SYSTEM_PATH)


def open_with_each_command(run):
    """Returns whether this version repeats the run."""
    summary = json.loads((run / "summary.json").read_text())
    replay = data("replay", run, code=(0, 4))
    assert replay["altered"] == []
    assert replay["verdict"] == summary["verdict"]
    assert data("diff", run, run)["same"]
    if not (run / "trace.jsonl").exists() and not replay["reproduced"]:
        return False
    shown = data("show", run)
    assert shown["records"] and shown["verdict"] == summary["verdict"]
    assert bool(notes_in(shown, "stored_run")) != replay["reproduced"]
    formats = ["perfetto", "openmetrics"]
    if summary["operations"]["invoked"] > 0:
        formats += ["edn", "zipkin", "otlp"]
    for name in formats:
        ballast("export", run, "--to", name, "--out", name)
    return replay["reproduced"]


@pytest.mark.parametrize("run", folders_with("metrics.csv"))
def test_a_run_opens(run):
    open_with_each_command(run)
    ballast("validate", run / "scenario.resolved.json")
    if run.name == "run_raft":
        ballast("check", run / "history.jsonl", "--html", "page.html")


@pytest.mark.parametrize("run", [each for each in folders_with("metrics.csv")
                                 if not each.id.startswith("0.2")])
def test_a_run_since_0_3_repeats_bit_for_bit(run):
    assert data("replay", run)["reproduced"]


@pytest.mark.parametrize("run", stored("models/run_service"))
def test_the_default_checks_of_each_version_are_those_of_today(run, folder):
    def checks_of(scenario):
        ballast("run", scenario, "--trace", "none", "--out", "out")
        resolved = json.loads((folder / "out/scenario.resolved.json").read_text())
        return sorted(map(str, resolved["check"]))

    assert checks_of(run / "scenario.resolved.json") == checks_of(run.with_name("web.json"))


@pytest.mark.parametrize("run", stored("exact/*"))
def test_an_exact_successor_gives_the_same_run(run):
    assert data("replay", run)["reproduced"]


@pytest.mark.parametrize("run", stored("replaced/*"))
def test_a_replay_says_if_a_successor_gives_another_run(run):
    replay = data("replay", run, code=(0, 4))
    assert replay["verdict"] == "held"
    if not replay["reproduced"]:
        require_note(replay, "setting_replaced")
    require_note(data("run", run / "scenario.resolved.json", "--out", "out"), "setting_replaced")
    require_note(data("show", run / "scenario.resolved.json"), "setting_replaced")


def test_a_run_that_an_upgrade_has_changed_confirms_no_fix(folder):
    repro = (VERSIONS / "0.2.0/models/run_violated/repro.json").read_text()
    fixed, count = re.subn(r'"bug": ?"\w+"', '"bug": "none"', repro)
    assert count
    (folder / "a.repro.json").write_text(fixed)
    require_note(data("replay", "a.repro.json", "--fixed", code=2), "setting_replaced")


@pytest.mark.parametrize("run", stored("judged_anew/*"))
def test_a_corrected_verdict_leaves_the_run_as_it_was(run):
    replay = data("replay", run)
    assert replay["reproduced"] and replay["verdict"] == "inconclusive"
    assert not data("diff", run, run / "scenario.resolved.json", code=1)["same"]


def test_a_sweep_and_a_shrinking_name_the_replaced_settings_of_a_failure(folder):
    run = VERSIONS / "0.2.0/models/run_violated"
    note = require_note(data("shrink", run, "--for", "1s", "--out", "out"), "setting_replaced")
    (folder / "corpus").mkdir()
    shutil.copy(run / "repro.json", "corpus/a.repro.json")
    sweep = ballast("sweep", run.with_name("web.json"), "--seeds", "1", "--profile", "none",
                    "--corpus", "corpus", code=1)
    assert note["message"] in sweep.stderr


@pytest.mark.needs("programs", "host")
@pytest.mark.parametrize("run", folders_with("metrics.csv", top="service"))
def test_a_run_of_a_server_opens(run, stored_programs, folder):
    copy = shutil.copytree(run.parent, folder / "copy")
    os.chdir(copy)
    open_with_each_command(copy / run.name)


@pytest.mark.parametrize("repro", stored("models/**/*repro.json"))
def test_a_failure_is_violated_again(repro):
    assert data("replay", repro, code=(0, 4))["same_violation"]
    assert not data("replay", repro, "--fixed", code=1)["fixed"]


@pytest.mark.parametrize("scenario", stored("models/**/shrunk.json"))
def test_a_shrunk_scenario_is_violated_again(scenario):
    assert data("run", scenario, "--out", "out", code=(0, 1))["verdict"] == "violated"


@pytest.mark.parametrize("part", stored("models/part1"))
def test_a_part_needs_the_version_that_has_written_it(part, folder):
    tool = json.loads((part / "part.json").read_text())["plan"]["tool"]
    parts = [part, part.with_name("part2")]
    if part.parents[1] == NEWEST and ballast("--version").stdout.startswith(tool + " "):
        assert data("merge", *parts, "--out", "out")["runs"] == 2
        return
    assert merge_refusals(*parts) == [("different_version", str(each)) for each in parts]
    assert tool in ballast("merge", *parts, code=2).stderr
    copy = shutil.copytree(part, folder / "part")
    (copy / "manifest.json").write_text(json.dumps({"tool": tool}))
    before = contents(copy)
    error = refusal("sweep", part.with_name("web.json"), "--resume", "--out", copy, code=65)
    assert error["code"] == "unsupported" and tool in error["message"]
    assert contents(copy) == before


@pytest.mark.needs("programs", "host")
@pytest.mark.parametrize("corpus", stored("*/tests/corpus"))
def test_each_kept_failure_catches_its_bug(corpus, stored_programs, folder):
    scenario, program, fix = {
        "node": ("mynode/mynode.json", "mynode/node.py", 'persist("Accepted", body)'),
        "service": ("service.json", "service_example.py", SERVICE_FIX),
    }[corpus.parents[1].name]
    project = shutil.copytree(corpus.parents[1], folder / "project")
    os.chdir(project)
    with without_line(project / program, fix):
        sweep = data("sweep", scenario, "--seeds", "1", "--profile", "none", code=1)
    assert [each["result"] for each in sweep["corpus"]] == ["regression"] * len(contents(corpus))


@pytest.mark.long
@pytest.mark.needs("programs", "host")
@pytest.mark.parametrize("corpus", stored("*/tests/corpus"))
def test_each_kept_failure_holds_without_its_bug(corpus, stored_programs, folder):
    project = shutil.copytree(corpus.parents[1], folder / "project")
    os.chdir(project)
    (scenario,) = [*project.glob("*.json"), *project.glob("mynode/*.json")]
    sweep = data("sweep", scenario, "--seeds", "1", "--profile", "none")
    assert [each["result"] for each in sweep["corpus"]] == ["held"] * len(contents(corpus))


def test_a_later_format_is_refused_with_its_version(folder):
    run = shutil.copytree(VERSIONS / "0.4.0/models/run_raft", folder / "run")
    summary = json.loads((run / "summary.json").read_text())
    (run / "summary.json").write_text(json.dumps(summary | {"format": 99, "tool": "ballast 9.0.0"}))
    for command in ["replay", run], ["show", run], ["diff", run, run]:
        error = refusal(*command, code=65)
        assert error["code"] == "unsupported" and "9.0.0" in error["message"]


def test_a_scenario_that_a_user_has_written_gets_no_upgrade(folder):
    copy = shutil.copytree(VERSIONS / "0.3.0/exact/tree", folder / "run")
    shutil.copy(copy / "scenario.resolved.json", copy / "mine.json")
    ballast("validate", copy / "scenario.resolved.json")
    ballast("validate", copy / "mine.json", code=65)


def resolved_with(changes, run, folder):
    """Returns the file of a scenario that 0.4.0 might have stored."""
    copy = shutil.copytree(VERSIONS / "0.4.0" / run, folder / "old")
    file = copy / "scenario.resolved.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | changes))
    return file


def test_a_stored_bound_on_availability_gets_a_latency_limit(folder):
    file = resolved_with({"expect": {"availability": ">=1%"}}, "models/run_raft", folder)
    assert data("run", file, "--out", "out")["metrics"]["availability"] > 0.01


def test_stored_clients_begin_at_once_and_get_no_final_reads(folder):
    file = resolved_with({"workload": {}, "expect": {"lost_writes": 0}}, "models/run_raft", folder)
    ballast("run", file, "--out", "out", code=2)
    workload = json.loads((folder / "out/scenario.resolved.json").read_text())["workload"]
    assert (workload["start"], workload["final_reads"]) == ("0s", None)


@pytest.mark.parametrize("replay", [[{"at": "1s"}], {"requests": [{"at": "1s"}]}])
def test_a_stored_recording_keeps_the_ranks_of_its_equal_times(replay, folder):
    workload = {"arrivals": {"replay": replay}}
    ballast("run", resolved_with({"workload": workload}, "models/run_raft", folder), "--out", "out",
            code=(0, 2))
    workload = json.loads((folder / "out/scenario.resolved.json").read_text())["workload"]
    assert workload["arrivals"]["replay"]["spreads_equal_times"] is False


@pytest.mark.needs("host")
def test_a_stored_entry_for_a_whole_command_still_covers_its_errors(folder, allow_programs):
    files = {"t/serial_driver_a": ["#!/bin/sh", "mkdir once || exit 0", "echo oops", "exit 1"]}
    file = resolved_with({
        "nodes": {"tester": {"server": "sleep 999", "ready": True, "files": files}},
        "workload": {"template": "t", "arrivals": {"periodic": "2/s"}}, "faults": [], "check": [],
        "expect": None, "known_failures": ["exit of serial_driver_a"]}, "models/run_raft", folder)
    assert sum(each["count"] for each in data("run", file, "--out", "out")["known_failures"]) == 1


@pytest.mark.needs("host")
def test_a_stored_end_of_a_server_is_still_expected(folder, allow_programs):
    scenario = {"duration": "1s", "expect": {"verdict": "violated", "property": "server_ended"},
                "nodes": {"app": {"server": "sh -c 'sleep 0.1; exit 1'", "ready": True}}}
    (folder / "s.json").write_text(json.dumps(scenario))
    ballast("run", "s.json", "--out", "found")
    repro = json.loads((folder / "found/repro.json").read_text()) | {"format": 1}
    repro["property"] = repro["scenario"]["expect"]["property"] = "assertion"
    (folder / "corpus").mkdir()
    (folder / "corpus/old.repro.json").write_text(json.dumps(repro))
    entry, = data("sweep", "s.json", "--seeds", "1", "--profile", "none", "--shrink", "0s",
                  "--corpus", "corpus", "--out", "out")["corpus"]
    assert entry["property"] == "server_ended"
