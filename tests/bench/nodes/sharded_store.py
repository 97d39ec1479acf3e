"""A sharded store whose mistakes can be switched on together, as in "bug": "FIRST+SECOND".

Each key has one owner, which keeps it in its journal. Any node takes a client's request, and calls
the owner. Each mistake breaks linearizability, and needs another family of faults; see pairs.py.
"""
import itertools

from program import MS, Program, serve

CALL_TIMEOUT = 200 * MS
WINDOW, MAX_REQUESTS_IN_WINDOW = 100 * MS, 30


class ShardedStore(Program):
    HELLO = {"name": "sharded_store", "timers": ["expire"], "max_timeout": CALL_TIMEOUT,
             "handles_write_errors": True, "removes_duplicates": True}

    def __init__(self, boot):
        super().__init__(boot)
        self.call_ids = itertools.count(boot["seed"])  # No earlier incarnation has used these.
        self.calls, self.arrivals = {}, []
        self.latest, self.done = {}, set()  # The last write of each key, and all writes' requests.
        self.last_write = None

    def handle(self, event):
        if event["event"] != "write_error":
            return super().handle(event)
        self.effects = []
        self.on_write_error()
        return {"effects": self.effects}

    # The node that a client asks.

    def on_request(self, event):
        self.arrivals = [at for at in self.arrivals if at > self.monotonic - WINDOW]
        if len(self.arrivals) >= MAX_REQUESTS_IN_WINDOW:
            self.shed(event["request"])
            return
        self.arrivals.append(self.monotonic)
        if not self.calls:
            self.set_timer("expire", CALL_TIMEOUT)
        call, key = next(self.call_ids), event["key"]
        self.calls[call] = event["request"], self.monotonic + CALL_TIMEOUT
        owner = self.members[key % len(self.members)]
        if event["operation"] == "read":
            self.send(owner, "Get", call=call, key=key)
        else:
            self.send(owner, "Put", call=call, key=key, value=event["value"],
                      request=event["request"], stamp=self.now)

    def on_answer(self, _, call, outcome, value):
        if call in self.calls:
            request, _ = self.calls.pop(call)
            self.reply(request, outcome=outcome, value=value)

    def on_timer(self, _):
        for call, (request, deadline) in list(self.calls.items()):
            if deadline <= self.monotonic:
                self.abandon(call)
                self.report_timeout(request)
        if self.calls:
            earliest = min(deadline for _, deadline in self.calls.values())
            self.set_timer("expire", earliest - self.monotonic + MS)

    def shed(self, request):
        self.reply(request, outcome="overloaded")

    def abandon(self, call):
        del self.calls[call]

    def report_timeout(self, request):
        self.reply(request, outcome="unknown")

    # The owner of a key.

    def on_boot(self, journal):
        for record in journal:
            self.apply(record["body"])

    def on_get(self, sender, call, key):
        value = self.latest[key]["value"] if key in self.latest else 0
        self.send(sender, "Answer", call=call, outcome="ok", value=value)

    def on_put(self, sender, call, **write):
        if not self.is_copy(write):
            self.last_write = sender, call, write, self.latest.copy()
            self.persist("Write", write)
            self.apply(write)
        self.send(sender, "Answer", call=call, outcome="ok", value=0)

    def on_write_error(self):
        sender, call, write, self.latest = self.last_write
        self.done.discard(tuple(write["request"]))
        self.send(sender, "Answer", call=call, outcome=self.outcome_of_refused_write(), value=0)

    def apply(self, write):
        self.done.add(tuple(write["request"]))
        if self.supersedes(write):
            self.latest[write["key"]] = write

    def is_copy(self, write):
        return tuple(write["request"]) in self.done

    def supersedes(self, write):
        return True

    def outcome_of_refused_write(self):
        return "unknown"  # A copy of the write may still succeed.


class SkipsLastRecord(ShardedStore):
    """Needs a crash. Recovery takes the last record for a torn one."""

    def on_boot(self, journal):
        super().on_boot(journal[:-1])


class TrustsWallClocks(ShardedStore):
    """Needs a wrong clock. The write with the later timestamp wins."""

    def supersedes(self, write):
        return write["stamp"] >= self.latest.get(write["key"], write)["stamp"]


class AppliesCopies(ShardedStore):
    """Needs a duplicate. A write is taken to be idempotent, so its late copy undoes a newer one."""

    def is_copy(self, write):
        return False


class ReusesAbandonedCall(ShardedStore):
    """Needs a pause or a delay. A connection returns to the pool with its answer outstanding."""

    def abandon(self, call):
        super().abandon(call)
        self.call_ids = itertools.chain([call], self.call_ids)


class SwallowsWriteError(ShardedStore):
    """Needs a full or failing disk. The error does not reach the client."""

    def outcome_of_refused_write(self):
        return "ok"


class FailsOnTimeout(ShardedStore):
    """Needs a lost or late answer. A write without an answer is reported as not done."""

    def report_timeout(self, request):
        self.reply(request, outcome="failed")


class ShedsWithSuccess(ShardedStore):
    """Needs a burst of requests. The rate limiter's empty answer has the default status."""

    def shed(self, request):
        self.reply(request, value=0)


MISTAKES = {"skips_last_record": SkipsLastRecord, "trusts_wall_clocks": TrustsWallClocks,
            "applies_copies": AppliesCopies, "reuses_abandoned_call": ReusesAbandonedCall,
            "swallows_write_error": SwallowsWriteError, "fails_on_timeout": FailsOnTimeout,
            "sheds_with_success": ShedsWithSuccess}
PAIRS = {f"{first}+{second}": type("Pair", (MISTAKES[first], MISTAKES[second]), {})
         for first, second in itertools.combinations(MISTAKES, 2)}
del PAIRS["trusts_wall_clocks+applies_copies"]  # A late copy has an old stamp, and does no harm.

if __name__ == "__main__":
    serve(ShardedStore, MISTAKES | PAIRS)
