"""Registers behind a primary that holds a lease: leased_primary.cc as a program of protocol 1."""
import copy

from program import MS, Program, serve

# A node that stores a round promises not to vote for this long.
PROMISE_TIME = 400 * MS
# The lease ends before the promises do, even if every clock is 20 % fast or slow.
LEASE_TIME = 240 * MS
RENEW_INTERVAL = 80 * MS
ELECTION_TIMEOUT = (450 * MS, 700 * MS)


def execute(table, event):
    """Executes a read or a write, and returns its result. A duplicate changes nothing."""
    key = str(event["key"])
    if event["operation"] == "read":
        return table["cells"].get(key, 0)
    client, session, sequence = event["request"]
    if sequence > table["sessions"].get(f"{client}.{session}", 0):
        table["sessions"][f"{client}.{session}"] = sequence
        table["cells"][key] = event["value"]
    return 0


class Node(Program):
    HELLO = {"name": "leased_primary", "timers": ["election", "renew"], "max_timeout": "700ms"}

    def clock(self):
        """Leases and promises follow a clock that never jumps."""
        return self.monotonic

    def silence_after_boot(self):
        """Promises are not durable, so a node assumes that it made one just before the boot."""
        return PROMISE_TIME

    def lease_start(self, sent, acknowledged):
        """No backup can have made its promise before the round was sent."""
        return sent

    def readable(self):
        """A read sees only writes that a majority has stored."""
        return self.committed

    def lease_at_election(self, campaigned):
        """A new primary has no lease, because only its first round tells it what is committed."""
        return None

    def is_current(self, epoch):
        """Each epoch numbers its rounds from 1, so an answer counts only in its own epoch."""
        return epoch == self.epoch

    def on_boot(self, journal):
        disk = {"epoch": 0, "version": [0, 0], "table": {"cells": {}, "sessions": {}}}
        if journal:
            disk = journal[-1]["body"]
        self.version, self.table = disk["version"], disk["table"]
        self.voters, self.campaigned = set(), None
        self.committed = {"cells": {}, "sessions": {}}
        self.become_backup(disk["epoch"])
        self.promised_until = self.clock() + self.silence_after_boot()
        self.set_timer("election", *ELECTION_TIMEOUT)

    def state(self):
        return {"role": self.role, "epoch": self.epoch}

    def save(self):
        disk = {"epoch": self.epoch, "version": self.version, "table": self.table}
        self.persist("Disk", disk, replaces=True)

    def become_backup(self, epoch):
        self.epoch, self.role, self.primary, self.lease_until = epoch, "backup", 0, None
        self.rounds = {}  # sent, and not yet stored by a majority
        self.held = []  # replies, each with the round that it waits for

    def on_request(self, event):
        has_lease = self.lease_until is not None and self.clock() < self.lease_until
        if self.role != "primary":
            self.reply(event["request"], outcome="redirect", leader=self.primary)
        elif event["operation"] == "read" and has_lease:
            self.reply(event["request"], value=execute(self.readable(), event))
        else:
            # Without a lease, a read waits for a round, as a write does.
            self.held.append((self.version[1] + 1, event["request"], execute(self.table, event)))
            self.begin_round()

    def on_timer(self, timer):
        if timer == "election":
            self.campaign()
        elif self.role == "primary":
            self.begin_round()

    def campaign(self):
        self.set_timer("election", *ELECTION_TIMEOUT)
        self.become_backup(self.epoch)
        if self.clock() < self.promised_until:
            return
        self.role, self.epoch, self.voters = "candidate", self.epoch + 1, {self.me}
        self.campaigned = self.clock()
        self.save()
        self.send(self.others, "Campaign", epoch=self.epoch)

    def on_campaign(self, sender, epoch):
        if epoch <= self.epoch:
            self.send(sender, "Outdated", epoch=self.epoch)
        elif self.clock() >= self.promised_until:
            self.become_backup(epoch)
            self.save()
            self.send(sender, "Vote", epoch=epoch, version=self.version, table=self.table)
            self.set_timer("election", *ELECTION_TIMEOUT)

    def on_vote(self, sender, epoch, version, table):
        """The new primary continues with the latest table of its voters."""
        if self.role != "candidate" or epoch != self.epoch:
            return
        if version > self.version:
            self.version, self.table = version, table
        self.voters.add(sender)
        if len(self.voters) >= self.majority:
            self.role, self.version = "primary", [epoch, 0]
            self.lease_until = self.lease_at_election(self.campaigned)
            self.set_timer("election", *ELECTION_TIMEOUT)
            self.begin_round()

    def begin_round(self):
        self.version = [self.epoch, self.version[1] + 1]
        self.rounds[self.version[1]] = (self.clock(), copy.deepcopy(self.table), {self.me})
        self.promised_until = self.clock() + PROMISE_TIME
        self.save()
        self.send(self.others, "Store", version=self.version, table=self.table)
        self.set_timer("renew", RENEW_INTERVAL)

    def on_store(self, sender, version, table):
        if version[0] < self.epoch:
            self.send(sender, "Outdated", epoch=self.epoch)
            return
        self.become_backup(version[0])
        self.primary, self.promised_until = sender, self.clock() + PROMISE_TIME
        if version > self.version:
            self.version, self.table = version, table
            self.save()
        self.send(sender, "Stored", version=version)
        self.set_timer("election", *ELECTION_TIMEOUT)

    def on_stored(self, sender, version):
        epoch, number = version
        if not self.is_current(epoch) or number not in self.rounds:
            return
        sent, table, stored_by = self.rounds[number]
        stored_by.add(sender)
        if len(stored_by) < self.majority:
            return
        self.committed = table
        self.lease_until = self.lease_start(sent, self.clock()) + LEASE_TIME
        self.rounds = {later: rest for later, rest in self.rounds.items() if later > number}
        while self.held and self.held[0][0] <= number:
            _, request, value = self.held.pop(0)
            self.reply(request, value=value)
        # A primary steps down when no majority has answered for an election timeout.
        self.set_timer("election", *ELECTION_TIMEOUT)

    def on_outdated(self, sender, epoch):
        if epoch > self.epoch:
            self.become_backup(epoch)
            self.save()


# The mistakes.

class WallClock(Node):
    def clock(self):
        return self.now


class RestartForgetsPromise(Node):
    def silence_after_boot(self):
        return 0


class LeaseStartsAtAck(Node):
    def lease_start(self, sent, acknowledged):
        return acknowledged


class ReadsUncommitted(Node):
    def readable(self):
        return self.table


class ReadsBeforeFirstRound(Node):
    def lease_at_election(self, campaigned):
        return campaigned + LEASE_TIME


class CountsAckOfOldEpoch(Node):
    def is_current(self, epoch):
        return True


serve(Node, {"wall_clock": WallClock, "restart_forgets_promise": RestartForgetsPromise,
             "lease_starts_at_ack": LeaseStartsAtAck, "reads_uncommitted": ReadsUncommitted,
             "reads_before_first_round": ReadsBeforeFirstRound,
             "counts_ack_of_old_epoch": CountsAckOfOldEpoch})
