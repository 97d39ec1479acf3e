"""Quorum registers (Attiya, Bar-Noy and Dolev 1995): abd_register.cc as a program of protocol 1.

An entry is [key, stamp, value], and a stamp is [counter, writer].
"""
import dataclasses

from program import MS, Program, serve

RESEND_INTERVAL = 100 * MS
MAX_RESENDS = 10


@dataclasses.dataclass
class Round:
    event: dict  # the client's request
    stores: bool
    entry: list  # the latest so far, or the one to store
    answered: list = dataclasses.field(default_factory=list)
    resends: int = 0


class Node(Program):
    HELLO = {"name": "abd_register", "timers": ["resend"], "max_timeout": "300ms"}

    def writes_back(self):
        """A read stores its value at a majority, so that no later read returns an older one."""
        return True

    def next_counter(self, latest):
        """A write is ordered after every write that a majority knows."""
        return latest[0] + 1

    def count(self, server, answered):
        """A server counts once, however often it answers."""
        if server not in answered:
            answered.append(server)

    def round_id(self, number):
        """An answer to a round of an earlier incarnation must match no round of this one."""
        return (self.boot, number)

    def tie_breaker(self):
        """Two servers may choose the same counter, so a timestamp also names its writer."""
        return self.me

    def needs_stamp(self, sequence, last):
        """A retry keeps its timestamp, because a reader may have seen the first attempt."""
        return sequence > last

    def on_boot(self, journal):
        self.boot, self.entries, self.stamped = 0, {}, {}  # durable
        self.rounds_begun, self.rounds = 0, {}
        for record in journal:
            self.apply(**record["body"])
        self.write("Booted", boot=self.boot + 1)

    def entry(self, key):
        return self.entries.get(key, [key, [0, 0], 0])

    def apply(self, boot=None, entry=None, request=None):
        if boot:
            self.boot = boot
        if entry and entry[1] > self.entry(entry[0])[1]:
            self.entries[entry[0]] = entry
        if request:
            self.stamped[tuple(request[:2])] = (request[2], entry)

    def write(self, kind, **body):
        self.apply(**body)
        self.persist(kind, body)

    def on_request(self, event):
        """All writes of a client go through its home server, so a retry keeps its timestamp."""
        home = self.members[event["request"][0] % len(self.members)]
        if event["operation"] == "write" and home != self.me:
            self.forward(home, event)
        elif all(each.event["request"] != event["request"] for each in self.rounds.values()):
            self.begin_round(Round(event, False, [event["key"], [0, 0], 0]))

    def on_timer(self, timer):
        """A coordinator gives a round up in the end, because the client retries."""
        self.rounds = {i: each for i, each in self.rounds.items() if each.resends < MAX_RESENDS}
        for round_id, each in self.rounds.items():
            each.resends += 1
            self.ask(round_id, each)
        if self.rounds:
            self.set_timer("resend", RESEND_INTERVAL)

    def begin_round(self, new):
        if not self.rounds:
            self.set_timer("resend", RESEND_INTERVAL)
        self.rounds_begun += 1
        round_id = self.round_id(self.rounds_begun)
        self.rounds[round_id] = new
        self.ask(round_id, new)

    def ask(self, round_id, asking):
        if asking.stores:
            self.send(self.members, "Store", round_id=round_id, entry=asking.entry)
        else:
            self.send(self.members, "Query", round_id=round_id, key=asking.entry[0])

    def on_query(self, sender, round_id, key):
        _, stamp, value = self.entry(key)
        self.send(sender, "Latest", round_id=round_id, stamp=stamp, value=value)

    def on_store(self, sender, round_id, entry):
        if entry[1] > self.entry(entry[0])[1]:
            self.write("Entry", entry=entry)
        self.send(sender, "Stored", round_id=round_id)

    def on_latest(self, sender, round_id, stamp, value):
        query = self.rounds.get(tuple(round_id))
        if query is None or query.stores:
            return
        if stamp > query.entry[1]:
            query.entry = [query.entry[0], stamp, value]
        self.count(sender, query.answered)
        if len(query.answered) < self.majority:
            return
        del self.rounds[tuple(round_id)]
        if query.event["operation"] == "write":
            self.begin_write(query.event, query.entry[1])
        elif self.writes_back():
            self.begin_round(Round(query.event, True, query.entry))
        else:
            self.reply(query.event["request"], value=query.entry[2])

    def begin_write(self, event, latest):
        """The local entry counts too, so that this server never issues a timestamp twice."""
        client, session, sequence = event["request"]
        last, entry = self.stamped.get((client, session), (0, None))
        if sequence < last:
            return
        if self.needs_stamp(sequence, last):
            counter = self.next_counter(max(latest, self.entry(event["key"])[1]))
            entry = [event["key"], [counter, self.tie_breaker()], event["value"]]
            self.write("Stamped", request=event["request"], entry=entry)
        self.begin_round(Round(event, True, entry))

    def on_stored(self, sender, round_id):
        store = self.rounds.get(tuple(round_id))
        if store is None or not store.stores:
            return
        self.count(sender, store.answered)
        if len(store.answered) >= self.majority:
            is_read = store.event["operation"] == "read"
            self.reply(store.event["request"], value=store.entry[2] if is_read else 0)
            del self.rounds[tuple(round_id)]


# The mistakes.

class SkipsWriteBack(Node):
    def writes_back(self):
        return False


class WallClockStamps(Node):
    def next_counter(self, latest):
        return self.now


class CountsAnswersTwice(Node):
    def count(self, server, answered):
        answered.append(server)


class RestartReusesRounds(Node):
    def round_id(self, number):
        return (0, number)


class StampsCanTie(Node):
    def tie_breaker(self):
        return 0


class RetryGetsNewStamp(Node):
    def needs_stamp(self, sequence, last):
        return True


serve(Node, {"skips_write_back": SkipsWriteBack, "wall_clock_stamps": WallClockStamps,
             "counts_answers_twice": CountsAnswersTwice,
             "restart_reuses_rounds": RestartReusesRounds, "stamps_can_tie": StampsCanTie,
             "retry_gets_new_stamp": RetryGetsNewStamp})
