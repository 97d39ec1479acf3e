"""Every setting has an effect, or Ballast refuses it, or a note says that it has none.

The keys come from `ballast schema`, so a new key is tested without a change here. Each is given
several values in each kind of place that accepts it. If this test names a key, either Ballast
ignores it in silence, or no scenario of that place exercises it yet; see effects_places.py.
"""
import collections
import functools
import json
import pathlib
import random

import pytest

import effects_places as places
import simulator
from configurations.options import Options
from differential import chosen_cases

pytestmark = [pytest.mark.gate,
              pytest.mark.needs("balancing", "paxos", "multi_paxos", "viewstamped_replication")]

# With any other code, the test has chosen a wrong value, and has learnt nothing about the key.
REFUSALS = "conflict", "unsupported", "unknown_key", "invalid_config"
DURATIONS = ["300ms", "3ms", "1500ms", "40ms", "0s", "1ns", "1h"]
SHARES = ["1/2", "1/20", "1", "0"]
BY_KIND = {"boolean": [False, True], "nodes": [1, 2, [1, 2, 3], [3, 4, 5], "all", "client"],
           "probability": SHARES, "ratio": [*SHARES, "10"], "rate": ["200/s", "20/s"],
           "string": ["10kB/s", "1GB/s"],
           **dict.fromkeys(["duration", "signed_duration", "duration_range", "distribution",
                            "signed_duration_range"], DURATIONS)}


@functools.cache
def options():
    return Options(simulator.BALLAST)


def values_of(option):
    """Returns values that lie far apart. The first one also fills in a required key."""
    if given := places.values_at(option.path):
        return given
    if option.kind == "integer":
        low, high = option.bounds
        return list(dict.fromkeys(min(max(each, low), high) for each in (1, 2, 3, 0, 20, 100_000)))
    if option.kind == "object":
        return [{name: values_of(option.fields[name])[0] for name in option.required}]
    if option.kind == "array":
        items = values_of(option.parts[0])
        return [[each] for each in items] + [items[:count] for count in (2, 3)]
    if option.kind == "either":
        return [value for form in option.parts for value in values_of(form)]
    return list(option.values) or BY_KIND[option.kind]


def keys_below(option):
    """Yields each key that holds no other keys, as the chain of options that leads to it."""
    inner = [each for each in option.parts if each.paths() != {each.path} and not each.values]
    if option.kind == "either" or not (inner or option.fields or option.kind == "object"):
        yield (option,)
    for each in [*option.fields.values(), *inner]:
        yield from ((option, *chain) for chain in keys_below(each))


def with_value(old, chain, value):
    """Sets the key at the end of the chain, and adds what is missing on the way to it."""
    option, *rest = chain
    if not rest:
        return value
    if option.kind == "either":
        is_chosen = isinstance(old, dict) and old.keys() <= rest[0].fields.keys()
        return with_value(old if is_chosen else None, rest, value)
    if option.kind == "array":
        first, *others = old or values_of(option)[0]
        return [with_value(first, rest, value), *others]
    name = rest[0].path.rpartition(".")[2]
    if not isinstance(old, dict):
        old = {each: values_of(option.fields[each])[0] for each in option.required}
    return old | {name: with_value(old.get(name), rest, value)}


def ask(*words):
    return json.loads(simulator.ballast(*words, "--json", code=None).stdout)


def answer_to(key, scenarios):
    """Takes scenarios that differ only in this key. Says whether it `acts`, is `refused` or
    `noted`, or is `ignored`. The answer is `invalid` if the scenarios are wrong in another way."""
    seen, errors = {}, []
    for number, scenario in enumerate(scenarios):
        pathlib.Path(file := f"{number}.json").write_text(json.dumps(scenario))
        told, = ask("fingerprints", file)["files"]
        errors += told.get("errors", [])
        if told["valid"]:
            seen[file] = told["fingerprint"]
        if len(set(seen.values())) > 1:
            return "acts"
    if len(seen) < 2:
        return "refused" if any(each["code"] in REFUSALS for each in errors) else "invalid"
    words = key.split(".")
    results = set()
    for file in seen:
        told = ask("run", file, "--trace", "none", "--out", "out")
        results.add(json.dumps([told["verdict"], told["metrics"]]))
        if len(results) > 1:
            return "acts"
        # A note may name the key, or the object around it.
        for note in told["notes"]:
            named = [word for word in note.get("setting", "").split(".") if not word.isdigit()]
            is_idle_fault = words[0] == "faults" and note["code"] == "no_effect" and len(named) == 2
            if is_idle_fault or (named and named[-1] in words[1:]):
                return "noted"
    return "ignored"


def answers_in(place, chain):
    """Returns only `acts` if the key acts in some scenario of the place."""
    answers = set()
    for scenario in place.scenarios:
        changed = [place.replaced(scenario, lambda old: with_value(old, chain, value))
                   for value in values_of(chain[-1])]
        answers.add(answer_to(chain[-1].path, changed))
        if "acts" in answers:
            return {"acts"}
    return answers


def cases_of(section):
    places.write_files()
    root = options().scenario.fields[section]
    all_places = places.of_section(section, root, values_of)
    return [(place, chain) for place in all_places for chain in keys_below(root)
            if place.accepts(chain[-1].path) and chain[-1].path not in places.NEUTRAL]


def judged(cases):
    """Returns the cases in which a key is ignored, and the keys that have acted somewhere."""
    found = [(chain[-1].path, place.name, answers_in(place, chain)) for place, chain in cases]
    wrong = [f"{key} in {place}: {sorted(answers)}" for key, place, answers in found
             if "ignored" in answers]
    # Few cases may be void, as is the choice of a target where there is only one group.
    assert sum(answers <= {"invalid"} for _, _, answers in found) <= 1 + len(found) // 30
    print(len({key for key, _, _ in found}), "keys:",
          dict(collections.Counter("/".join(sorted(each)) for _, _, each in found)))
    print(*wrong, sep="\n")
    return wrong, {key for key, _, answers in found if "acts" in answers}


SECTIONS = pytest.mark.parametrize("section", ["faults", "workload", "network", "disk"])


@SECTIONS
def test_a_sample_of_the_keys(section):
    assert not judged(cases_of(section)[::17])[0]


@pytest.mark.long
@SECTIONS
def test_every_key_acts_somewhere_and_is_ignored_nowhere(section):
    wrong, acting = judged(cases_of(section))
    keys = {chain[-1].path for chain in keys_below(options().scenario.fields[section])}
    idle = sorted(key for key in keys - acting - places.NEUTRAL
                  if not key.startswith(places.ACT_IN_OTHER_TESTS))
    print("idle:", *idle)
    assert not wrong and not idle


@pytest.mark.long
@pytest.mark.needs("recovery", "monitoring", "placement", "locks", "replication", "detection")
def test_fifty_options_of_algorithms():
    """Draws options until fifty have acted; none may be ignored. Each has its own lot, so that a
    new one hardly changes the choice. BALLAST_RANDOM=2..2 draws others."""
    chains = [chain for each in options().algorithms.values() for chain in keys_below(each)]
    for seed in chosen_cases([1], int):
        chains.sort(key=lambda chain: random.Random(f"{seed} {chain[-1].path}").random())
        acting, ignored = [], []
        for chain in chains:
            key = chain[-1].path
            answers = answers_in(places.of_algorithm(key), chain)
            print(key, *sorted(answers))
            acting += [key] * ("acts" in answers)
            ignored += [key] * ("ignored" in answers)
            if len(acting) == 50:
                break
        assert (len(acting), ignored) == (50, [])
