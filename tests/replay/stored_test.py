"""`show`, `export` and `diff` work from the stored trace of a run that does not repeat.

The oracle is the same command on a copy of the result that does repeat."""
import json
import pathlib
import random
import shutil

import pytest

from notes import require_note
from simulator import ballast, refusal

pytestmark = pytest.mark.needs("balancing", "observability")


def scenario_for(seed):
    draw = random.Random(seed)
    faults = [{"at": f"{draw.randrange(250, 700)}ms", kind: target, "for": "80ms"}
              for kind, target in draw.sample([
                  ("crash", 1), ("pause", 2), ("pause", [2, 3]), ("isolate", 3),
                  ("loss", {"rate": "50%", "from": 1}),
                  ("slow_node", {"nodes": 2, "service": "3ms"})], 3)]
    nodes = ({"s": {"count": 3, "algorithm": "raft"}} if seed % 2 else
             {"lb": {"algorithm": "balancer", "members": ["web"]},
              "web": {"count": 2, "algorithm": "endpoint"}})
    return {"seed": seed, "duration": "900ms", "nodes": nodes, "faults": faults,
            "workload": {"clients": 2, "arrivals": {"poisson": "40/s"}, "timeout": "150ms"}}


def record(name, seed, *options):
    """Stores a run as NAME, and as NAME-old with a scenario that gives another run."""
    pathlib.Path("s.json").write_text(json.dumps(scenario_for(seed)))
    ballast("run", "s.json", "--out", name, *options, code=(0, 2))
    resolved = shutil.copytree(name, f"{name}-old") / pathlib.Path("scenario.resolved.json")
    resolved.write_text(json.dumps(json.loads(resolved.read_text()) | {"seed": 999}))


def data(*words, code=0):
    return json.loads(ballast(*words, "--json", code=code).stdout)


def exported(run, to):
    result = data("export", run, "--to", to, "--out", f"{run}.{to}")
    if run.endswith("-old"):
        require_note(result, "stored_run")
    return pathlib.Path(f"{run}.{to}").read_bytes()


def without_words_of_messages(records):
    """A stored message does not say which of its numbers are nodes."""
    return [each | {"text": None} if "peer" in each else each for each in records]


@pytest.mark.parametrize("seed", range(1, 5))
def test_a_full_trace_tells_what_a_repeat_tells(seed):
    record("run", seed, "--trace", "full")
    options = "--trace", "full", "--limit", "100000"
    live, stored = data("show", "run", *options), data("show", "run-old", *options)
    require_note(stored, "stored_run")
    assert (without_words_of_messages(stored["records"])
            == without_words_of_messages(live["records"]))
    assert exported("run-old", "edn") == exported("run", "edn")
    assert exported("run-old", "openmetrics").splitlines() == [
        line for line in exported("run", "openmetrics").splitlines()
        if not line.startswith(b"ballast_clock_offset")]
    assert exported("run-old", "perfetto")

    def spans(run):
        return [(each["traceId"], each["name"], each["timestamp"], each["tags"]["ballast.event"])
                for each in json.loads(exported(run, "zipkin"))]
    assert spans("run-old") == spans("run")


def test_the_diagram_has_the_same_lanes():
    record("run", 1)

    def lanes(run):
        lines = ballast("show", run, "--limit", "100000", env={"COLUMNS": "400"}).stdout
        return [line.split(": ")[0] for line in lines.partition("# leader")[0].splitlines()]
    assert lanes("run-old") == lanes("run")


def test_a_counter_is_exported_only_as_far_as_the_trace_shows_it():
    record("run", 1, "--trace-cap", "100")
    record("facts", 1, "--trace", "facts")
    live = set(exported("run", "openmetrics").splitlines())
    for run in "run-old", "facts-old":
        stored = set(exported(run, "openmetrics").splitlines())
        assert stored < live
        assert {line for line in live if line.startswith(b"ballast_request")} <= stored


@pytest.mark.parametrize("seed", range(1, 4))
def test_diff_finds_the_event_that_repeats_find(seed):
    record("a", seed, "--trace", "full")
    record("b", seed, "--trace", "full", "--set", 'faults.+={"at": "720ms", "crash": 2}')
    event = data("diff", "a", "b", code=1)["event"]
    for sides in ("a-old", "b-old"), ("a", "b-old"), ("s.json", "b-old"):
        result = data("diff", *sides, "--html", "diff.html", code=1)
        assert result["event"] == event
        require_note(result, "stored_run")
    assert data("diff", "a", "a-old")["same"]


def test_diff_compares_fingerprints_without_traces():
    record("a", 1, "--trace", "none")
    record("b", 3, "--trace", "none")
    assert not data("diff", "a-old", "b-old", code=1)["same"]
    assert data("diff", "a-old", "a")["same"]
    assert refusal("show", "a-old", code=4)["code"] == "diverged"


def test_diff_sees_a_stored_record_that_the_fingerprint_does_not_cover():
    record("a", 1)
    trace = shutil.copytree("a", "b") / pathlib.Path("trace.jsonl")
    trace.write_text(trace.read_text().replace('"term":1', '"term":7', 1).replace(
        '"name":"RequestVote"', '"name":"Other"', 1))
    assert not data("diff", "a", "b", code=1)["same"]


def edit(file, **members):
    path = pathlib.Path(file)
    path.write_text(json.dumps(json.loads(path.read_text()) | members))


def test_a_verdict_that_this_version_would_not_give_is_still_the_stored_one():
    record("a", 1)
    shutil.copytree("a", "b")
    verdict = "held" if data("show", "a")["verdict"] != "held" else "inconclusive"
    for file in pathlib.Path("b").glob("*.json"):
        if "verdict" in json.loads(file.read_text()):
            edit(file, verdict=verdict, tool="ballast 0.4.0-rc")
    shown = data("show", "b")
    assert shown["verdict"] == verdict
    require_note(shown, "stored_run")
    assert verdict in data("replay", "b")["headline"]
    assert not data("diff", "a", "b", code=1)["same"]
    assert not data("diff", "s.json", "b", code=1)["same"]


@pytest.mark.gate
@pytest.mark.needs("programs", "host")
def test_the_stored_logs_count_although_the_fingerprint_is_the_same(allow_programs):
    server = {"server": "sh a.sh", "ready": True, "real_files": ["a.sh"], "max_timeout": "100ms"}
    pathlib.Path("app.json").write_text(json.dumps({"duration": "1s", "nodes": {"app": server}}))
    for word in "paid", "lost":
        pathlib.Path("a.sh").write_text(f"echo {word}; exec sleep infinity\n")
        fingerprint = data("run", "app.json", "--out", word, code=(0, 2))["fingerprint"]
    assert data("replay", "paid")["fingerprint"] == fingerprint
    shown = data("show", "paid")
    require_note(shown, "stored_run")
    assert "paid" in json.dumps(shown["records"]) and "lost" not in json.dumps(shown["records"])
    edit("paid/summary.json", tool="ballast 0.4.0-rc")
    assert data("diff", "lost", "app.json")["same"]
    for other in "lost", "app.json":
        assert "paid" in data("diff", "paid", other, code=1)["a"][0]["what"]


@pytest.mark.parametrize("end", ["", "\n\n \n"])
def test_the_end_of_a_file_may_be_that_of_an_editor(end):
    record("run", 1)
    before = data("show", "run-old"), exported("run-old", "edn")
    for file in pathlib.Path("run-old").glob("*.jsonl"):
        file.write_text(file.read_text().rstrip() + end)
    assert (data("show", "run-old"), exported("run-old", "edn")) == before


@pytest.mark.parametrize("old, new", [
    ('"node":"n2"', '"node":"n77"'), ('"what":"sent"', '"what":"sung"'), ('"peer":"n1",', ""),
    ('"time":0,"event":2', '"time":-5,"event":2'), ('"changed":{"/', '"changed":{"/no/'),
    ('"seq":9,', '"seq":9,,'), ("}\n", "}")])
def test_a_damaged_trace_is_refused(old, new):
    record("run", 1)
    trace = pathlib.Path("run-old/trace.jsonl")
    head, _, records = trace.read_text().partition("\n")
    assert old in records
    trace.write_text(head + "\n" + records.replace(old, new, 1))
    error = refusal("show", "run-old", code=65)
    assert error["code"] == "syntax" and "trace.jsonl" in error["message"]


def test_diff_needs_no_trace_of_two_runs_that_repeat():
    record("a", 1)
    record("b", 3)
    whole = data("diff", "a", "b", code=1)
    pathlib.Path("a/trace.jsonl").write_text("")
    assert data("diff", "a", "b", code=1) == whole


def test_another_verdict_is_told_also_without_a_trace():
    record("run", 1, "--trace", "none")
    summary = pathlib.Path("run/summary.json")
    summary.write_text(json.dumps(json.loads(summary.read_text()) | {"verdict": "violated"}))
    assert "violated" in require_note(data("show", "run"), "stored_run")["message"]
    require_note(data("diff", "run", "s.json", code=1), "stored_run")
