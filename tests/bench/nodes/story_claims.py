"""Checks the claims of a story against the full trace and the history of its run.

Ballast finds the records and messages that hold a write by an experiment. This module does not: it
knows how the benchmark's nodes encode a write, and what their records overwrite.
"""
import decimal
import json
import re

TRIGGERS = ("received", "fired", "booted")


def objects_in(value):
    """Yields each JSON object within the value."""
    if isinstance(value, dict):
        yield value
    if isinstance(value, (dict, list)):
        for member in value.values() if isinstance(value, dict) else value:
            yield from objects_in(member)


def nanoseconds(text):
    number, unit = re.fullmatch(r"([\d.]+)(\w+)", text).groups()
    return int(decimal.Decimal(number) * {"ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9}[unit])


def lines_of(path):
    return [json.loads(line) for line in path.read_text().splitlines()]


class Update:
    """Recognises one write of a register in messages and records."""

    def __init__(self, claim):
        self.key, self.value = claim["key"], claim["value"]

    def is_in(self, fields):
        return any(each.get("key", self.key) == self.key and each.get("value") == self.value and
                   ("key" in each or "stamp" in each) for each in objects_in(fields))

    def is_mentioned_in(self, fields):
        """A result, or the expected value of a cas, also tells of the write, but lacks its key."""
        return any(each.get(name) == self.value for each in objects_in(fields)
                   for name in ("value", "expected", "result"))


def overwrites(kind, new, old, update):
    """Whether a record takes the place of the update in an earlier record of the same type."""
    if kind == "Tail":
        offset = next(i for i, entry in enumerate(old["entries"]) if update.is_mentioned_in(entry))
        return new["after"] <= old["after"] + offset
    return any(name in old and new[name] == old[name] for name in ("slot", "key"))


def has_effect(fault):
    """A node's messages to itself use no link, and so cannot be delayed."""
    delay = fault.get("latency", {})
    return not (isinstance(delay.get("from"), int) and delay["from"] == delay.get("to"))


class Run:
    """Each method that is named after a kind of claim asserts that such a claim is true."""

    def __init__(self, folder):
        self.story = json.loads((folder / "story.json").read_text())
        self.summary = json.loads((folder / "summary.json").read_text())
        self.trace = [each for each in lines_of(folder / "trace.jsonl") if "event" in each]
        self.history = [each for each in lines_of(folder / "history.jsonl") if "f" in each]
        self.sentences = [each for step in self.story["steps"] for each in step]
        assert self.summary["trace"]["left_out"] == 0
        # The records of a store with files are bytes, and a counter's sum hides its additions.
        self.knows_encoding = (
            not any("file_write" in record for each in self.trace
                    for record in each.get("records", [])) and
            all(each["f"] in ("read", "write", "cas") for each in self.history))

    def check(self):
        """Returns the kinds of the claims that were checked."""
        for sentence in self.sentences:
            claim = sentence["claim"]
            try:
                getattr(self, claim["is"])(sentence, claim)
            except (AssertionError, StopIteration, ValueError) as error:
                raise AssertionError(f"the trace contradicts {sentence}") from error
        self.check_headline()
        self.check_faults()
        return {each["claim"]["is"] for each in self.sentences}

    def at(self, sentence, *kinds):
        """Returns the sentence's records of these kinds. There must be one."""
        found = [each for each in self.trace if each["what"] in kinds and
                 (each["event"], each["node"]) == (sentence["event"], sentence["node"])]
        assert found and found[0]["time"] == sentence["time"]
        return found

    def before(self, record, node, *kinds):
        return [each for each in self.trace if each["seq"] < record["seq"] and
                node in (None, each["node"]) and each["what"] in kinds]

    def wrong_answer(self):
        last = [each for each in self.sentences if each["claim"]["is"] == "answered"][-1]
        return self.at(last, "sent")[-1]

    def has_record(self, node, update, end, holds):
        """Replays the node's journal up to the record `end` of the trace."""
        journal = []
        for each in self.before(end, node, "persisted", "crashed"):
            if each["what"] == "crashed":
                del journal[len(journal) - each["lost"]:]
                continue
            for i, record in enumerate(each["records"]):
                (kind, body), = record.items()
                journal.append((kind, body, i == 0 and each.get("replaces")))
        held = []
        for kind, body, replaces in journal:
            held = [] if replaces else held
            if holds(body):
                held.append((kind, body))
            else:
                held = [old for old in held
                        if old[0] != kind or not overwrites(kind, body, old[1], update)]
        return bool(held)

    def assert_record(self, claimed, node, update, end):
        if self.knows_encoding:
            holds = update.is_mentioned_in if claimed else update.is_in
            assert self.has_record(node, update, end, holds) == claimed, node

    def assert_reached(self, claimed, node, update, end):
        """A request that a server turns away or passes on has not reached it."""
        if not self.knows_encoding:
            return
        signs = self.before(end, node, "received", "persisted", "sent")
        if claimed:
            assert any(update.is_mentioned_in(each.get("fields", each.get("records")))
                       for each in signs), node
        else:
            assert not any(update.is_in(each.get("fields", each.get("records")))
                           for each in signs if each.get("name") != "Request"), node

    # --- The kinds of claims

    def happened(self, sentence, claim):
        records = self.at(sentence, "stated", "assertion_failed", *TRIGGERS)
        if "trigger" in claim:
            assert any(claim["trigger"] in (each["event"], each.get("cause")) for each in records)

    def delivered_twice(self, sentence, claim):
        arrival = self.at(sentence, "received")[0]
        assert sum(each["what"] == "received" and each.get("fields") == arrival["fields"]
                   for each in self.trace) >= 2

    def answered(self, sentence, claim):
        assert any(claim["request"] in each.values() and
                   any(inner.get("value") == claim["value"] for inner in objects_in(each))
                   for each in (record["fields"] for record in self.at(sentence, "sent")))

    def elected(self, sentence, claim):
        assert any(each["name"] == "elected" and each["fields"]["term"] == claim["term"]
                   for each in self.at(sentence, "stated"))

    def fault(self, sentence, claim):
        assert (claim["fault"], sentence["time"]) in self.fired_faults()
        if "crashed_node" in claim:
            assert any(each["what"] == "crashed" and each["node"] == claim["crashed_node"]
                       for each in self.trace)

    def untold_faults(self, sentence, claim):
        assert claim["count"] == len(self.fired_faults())

    def scripted_message(self, sentence, claim):
        assert claim["message"] in [each["message"] for each in self.at(sentence, "sent")]
        fates = [each["what"] for each in self.trace if each.get("message") == claim["message"]]
        assert not claim["lost"] or "received" not in fates

    def crashed(self, sentence, claim):
        crash, = self.at(sentence, "crashed")
        assert crash["lost"] == claim["lost_records"]
        boots = [each["event"] for each in self.trace if each["what"] == "booted" and
                 each["node"] == crash["node"] and
                 each["seq"] > crash["seq"] and each["time"] <= self.story["time"]]
        assert claim.get("restart") == next(iter(boots), None)

    def restarted(self, sentence, claim):
        assert self.before(self.at(sentence, "booted")[0], sentence["node"], "crashed")

    def acknowledged(self, sentence, claim):
        ack = next(each for each in self.at(sentence, "sent")
                   if claim["request"] in each["fields"].values())
        for node in {each["node"] for each in self.trace if each["node"].startswith("n")}:
            self.assert_reached(node in claim["reached"], node, Update(claim), ack)
            if "recorded_by" in claim:
                self.assert_record(node in claim["recorded_by"], node, Update(claim), ack)

    def ignored(self, sentence, claim):
        self.at(sentence, "received")
        self.assert_record(False, sentence["node"], Update(claim), self.wrong_answer())

    def never_sent(self, sentence, claim):
        assert not self.knows_encoding or not any(
            each["peer"] == sentence["node"] and each["node"].startswith("n") and
            Update(claim).is_in(each["fields"])
            for each in self.before(self.wrong_answer(), None, "sent"))

    def undelivered(self, sentence, claim):
        sent, = (each for each in self.at(sentence, "sent") if each["message"] == claim["message"])
        answer = self.wrong_answer()
        assert sent["peer"] == answer["node"]
        assert not self.knows_encoding or Update(claim).is_mentioned_in(sent["fields"])
        self.assert_reached(False, answer["node"], Update(claim), answer)
        drops = [each["event"] for each in self.before(answer, None, "dropped")
                 if each["message"] == claim["message"]]
        assert claim.get("drop") == next(iter(drops), None)

    def received(self, sentence, claim):
        self.at(sentence, *TRIGGERS)
        answer, update = self.wrong_answer(), Update(claim)
        self.assert_reached(True, sentence["node"], update, answer)
        writes = self.before(answer, sentence["node"], "persisted")
        if self.knows_encoding and "write" in claim:
            assert any(each["event"] == claim["write"] and update.is_mentioned_in(each["records"])
                       for each in writes)
        elif self.knows_encoding:
            assert not any(update.is_in(each["records"]) for each in writes)

    def dropped(self, sentence, claim):
        node, update, how = sentence["node"], Update(claim), claim["how"]
        if how == "state":
            self.at(sentence, *TRIGGERS)
            return
        step = self.at(sentence, "crashed" if how == "crash" else "persisted")[0]
        assert bool(step.get("replaces")) == (how == "replaced")
        if how == "file_gone":
            assert any(kind != "file_name" or "removed" in body
                       for record in step["records"] for kind, body in record.items())
        if how == "superseded":
            assert not any(update.is_in(each.get("fields", each.get("records")))
                           for each in self.before(self.wrong_answer(), node, "sent", "persisted")
                           if each["seq"] >= step["seq"] and each.get("name") != "Request")
            return
        self.assert_record(claim.get("had_record", True), node, update, step)
        self.assert_record(False, node, update, {"seq": step["seq"] + 1})

    def kept(self, sentence, claim):
        answer, update = self.wrong_answer(), Update(claim)
        if "has_record" in claim:
            self.assert_record(claim["has_record"], sentence["node"], update, answer)
        assert not self.knows_encoding or not any(
            update.is_in(each.get("fields", each.get("records")))
            for each in self.before(answer, sentence["node"], "sent", "persisted")
            if each["event"] > claim["last_sign"] and each.get("name") != "Request")

    def acted_on_message(self, sentence, claim):
        arrival, = self.at(sentence, "received")
        sent, = (each for each in self.before(arrival, None, "sent")
                 if each["message"] == claim["message"] == arrival["message"])
        if "sender_had_update" in claim:
            self.assert_reached(claim["sender_had_update"], sent["node"], Update(claim),
                                {"seq": sent["seq"] + 1})

    # --- The story as a whole

    def fired_faults(self, counts=lambda fault: True):
        """Returns the kind and the time of each fault up to the violation."""
        faults = [each["fault"] for each in self.summary["faults"]
                  if each["fired"] and counts(each["fault"])]
        fired = [(next(key for key in each if key not in ("id", "at")), nanoseconds(each["at"]))
                 for each in faults]
        return [each for each in fired if each[1] <= self.story["time"]]

    def check_faults(self):
        """A story names every fault, unless it says that there were too many."""
        told = {(each["claim"].get("fault", "crash"), each["time"]) for each in self.sentences
                if each["claim"]["is"] in ("fault", "crashed")}
        if not any(each["claim"]["is"] == "untold_faults" for each in self.sentences):
            assert set(self.fired_faults(has_effect)) <= told, self.fired_faults()

    def check_headline(self):
        """Only a value that no client has asked to store under that key counts as unwritten."""
        if self.summary["violations"][0].get("code") != "garbage_read" or not self.knows_encoding:
            return
        stored = {(each["key"], each["value"][-1] if each["f"] == "cas" else each["value"])
                  for each in self.history if each["type"] == "invoke" and each["f"] != "read"}
        assert any(each["type"] == "ok" and each["f"] == "read" and
                   (each["key"], each["value"]) not in stored and each["value"]
                   for each in self.history)
