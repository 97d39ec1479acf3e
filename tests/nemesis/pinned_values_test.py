"""A profile of random faults never changes a value from the command line."""
import json

import pytest

import simulator
from notes import codes_of

pytestmark = [pytest.mark.area, pytest.mark.needs("raft")]

SCENARIO = {"duration": "2s", "nodes": {"server": {"count": 5, "algorithm": "raft"}},
            "workload": {"clients": 2, "arrivals": {"poisson": "20/s"}, "keys": 3,
                         "operations": {"read": 1, "write": 1}}}
# These say what is done to the system, which is the business of a profile.
NOT_SETTINGS = ("seed", "faults", "check", "name", "description", "version", "$schema")


def leaves(value, path=()):
    """Yields (dotted path, value) for everything that is no object with members."""
    if isinstance(value, dict) and value:
        for key, member in value.items():
            yield from leaves(member, (*path, key))
    elif path[0] not in NOT_SETTINGS:
        yield ".".join(path), value


def resolved(folder, *words):
    simulator.ballast("run", "s.json", *words, "--until", "1ms", "--trace", "none", "--out", "out",
                      code=(0, 2))
    return dict(leaves(json.loads((folder / "out/scenario.resolved.json").read_text())))


@pytest.mark.parametrize("profile", ["default", "heavy"])
def test_each_setting_that_a_profile_would_change_can_be_pinned(folder, profile):
    (folder / "s.json").write_text(json.dumps(SCENARIO))
    own = resolved(folder)
    seeds_by_path = {}
    for seed in range(1, 81):
        drawn = resolved(folder, "--profile", profile, "--seed", str(seed))
        for path, value in own.items():
            if drawn.get(path) != value:
                seeds_by_path.setdefault(path, []).append(seed)
    assert len(seeds_by_path) > 15
    changed = []
    for path, seeds in seeds_by_path.items():
        for seed in seeds[:3]:
            pinned = resolved(folder, "--profile", profile, "--seed", str(seed),
                              "--set", f"{path}={json.dumps(own[path])}")
            if pinned.get(path) != own[path]:
                changed.append((path, seed, pinned.get(path)))
    assert changed == []


@pytest.mark.parametrize("assignment, codes", [("heartbeat=50ms", ["options_not_varied"]),
                                               ("duration=3s", ["no_dense_runs"]), ("count=5", [])])
def test_a_note_says_what_a_pinned_value_costs(folder, assignment, codes):
    (folder / "s.json").write_text(json.dumps(SCENARIO))
    done = simulator.ballast("sweep", "s.json", "--set", assignment, "--seeds", "1..2", "--json",
                             code=(0, 2))
    assert codes_of(json.loads(done.stdout)["notes"]) == codes


@pytest.mark.parametrize("words", [["--set", "nodes.server.disk.flush=1ms"], []])
def test_no_run_hides_a_pinned_or_slow_disk(folder, words):
    (folder / "s.json").write_text(json.dumps(SCENARIO | {"disk": {"flush": "40ms"}}))
    (folder / "p.json").write_text(json.dumps({
        "name": "p", "families": ["slow"], "family_probability": 0, "few_families_share": 0,
        "network": 1, "vary_options": 0, "event_cap_share": 1}))
    simulator.ballast("run", "s.json", "--profile", "p.json", *words, "--out", "out", code=(0, 2))
    assert "slow_disk" not in (folder / "out/scenario.resolved.json").read_text()
