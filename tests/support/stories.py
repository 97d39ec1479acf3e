"""Checks a story against the full trace of its run. It knows nothing about any node's meaning.

A story must be true: each sentence restates the records of its events. And unless it says that the
run is too large, it must be whole: every change, write, crash, request and random loss has a
sentence.
"""
import collections
import json
import re

# The records of which a sentence with this claim must have one, in each of its events.
RECORDS_OF_CLAIM = {
    "step": {"received", "fired", "booted", "imposed"}, "restarted": {"booted"},
    "crashed": {"crashed"}, "damaged": {"damaged", "refused"}, "logged": {"logged"},
    "happened": {"stated", "assertion_failed"}, "invoked": {"stated"}, "returned": {"stated"},
    "answered": {"sent"}, "scripted_message": {"sent"}}
# The trace gives a node by its number, and nobody by 0.
NUMBERS_THAT_CHANGE = re.compile(r"(?:: |, )(\w+) n?(\d+|none) -> n?(\d+|none)(?=[,; ]|\.(?!\w)|$)")
SERIES = re.compile(r'timer "[^"]*" [\d,]+ times')


def sentences_of(folder):
    steps = json.loads((folder / "story.json").read_text())["steps"]
    return [each for step in steps for each in step]


class Trace:
    """Holds the records up to a time by their event, and the states around each step."""

    def __init__(self, folder, until):
        header, *records = map(json.loads, (folder / "trace.jsonl").read_text().splitlines())
        assert (header["level"], header["left_out"]) == ("full", 0)
        self.clients = {node for node, runs in header["nodes"].items() if runs == "client"}
        self.records = [each for each in records if each["time"] <= until]
        self.by_event = collections.defaultdict(list)
        self.written = collections.defaultdict(list)
        self.states = {}
        latest = {}
        for each in self.records:
            self.by_event[each["event"]].append(each)
            if each["what"] == "persisted":
                self.written[each["cause"]] += [kind for one in each["records"] for kind in one]
            elif each["what"] == "handled" and each["node"] not in self.clients:
                self.states[each["cause"]] = latest.get(each["node"], each["state"]), each["state"]
                latest[each["node"]] = each["state"]

    def changed_numbers(self, event):
        before, after = self.states.get(event, ({}, {}))
        pairs = {key: (before.get(key) or 0, after.get(key) or 0) for key in before | after}
        return {(key, old, new) for key, (old, new) in pairs.items()
                if old != new and type(old) is type(new) is int
                and not isinstance(after.get(key), bool)}

    def events_to_tell(self):
        changes = {event for event, (before, after) in self.states.items() if before != after}
        others = {each["event"] for each in self.records
                  if each["what"] == "crashed" or each.get("name") == "invoked"}
        others |= {each["cause"] for each in self.records
                   if each.get("reason") == "lost" and each["cause"] in self.states}
        return changes | others | {event for event, kinds in self.written.items() if kinds}


def single_steps(told, happened):
    """Splits each told change that did not happen at once into equal steps that did, if it can."""
    steps = set()
    for key, old, new in told:
        chains = ({(key, value, value + to - start) for value in range(old, new, to - start)}
                  for name, start, to in happened
                  if (name, start) == (key, old) and (new - old) % (to - start) == 0)
        steps |= next((each for each in chains if each and each <= happened), {(key, old, new)})
    return steps


def check_sentence(sentence, trace):
    kind, events = sentence["claim"]["is"], sentence["claim"]["events"]
    text = sentence["text"]
    for event in events:
        records = [each for each in trace.by_event[event] if each["what"] in RECORDS_OF_CLAIM[kind]]
        assert any(each["node"] in text for each in records), sentence
    times = [trace.by_event[event][0]["time"] for event in events]
    assert (sentence["time"], sentence["until"]) == (min(times), max(times)), sentence
    if kind in ("step", "restarted"):
        told = {(key, *(int(number.replace("none", "0")) for number in numbers))
                for key, *numbers in NUMBERS_THAT_CHANGE.findall(text)}
        told = {(key, old, new) for key, old, new in told if old != new}
        happened = set().union(*map(trace.changed_numbers, events))
        if SERIES.search(text):
            told = single_steps(told, happened)
        assert told == happened, sentence
        assert all(kind in text for each in events for kind in trace.written[each][:1]), sentence
    if kind == "answered" and (value := re.search(r"^[^,]* with (\d+)[.,]", sentence["text"])):
        answers = [each["fields"].get("response", {}) for each in trace.by_event[events[0]]
                   if each["what"] == "sent"]
        assert int(value[1]) in [each.get("value") for each in answers], sentence


def check_story(folder):
    """Asserts the two rules for the result of a run with `--trace full`. Returns the story."""
    story = json.loads((folder / "story.json").read_text())
    trace = Trace(folder, story["time"])
    told = set()
    for sentence in sentences_of(folder):
        if sentence["claim"]["is"] in RECORDS_OF_CLAIM:
            check_sentence(sentence, trace)
        if sentence["claim"]["is"] in ("step", "restarted", "crashed", "invoked"):
            told.update(sentence["claim"]["events"])
    assert bool(story["notice"]) == (story["left_out"] > 0)
    # The steps that repeat in a stall are only counted.
    if not story["left_out"] and not story["diagnosis"]:
        assert trace.events_to_tell() <= told
    return story
