"""A node for Ballast: registers, replicated by the Raft of Figure 2 (Ongaro and Ousterhout 2014).

The node has no clock, thread, socket or file of its own; ballast.py explains its events and
effects. Numbers such as 5.2 are sections of the paper.
"""
import ballast
from ballast import observe, reply, set_timer

BATCH = 32  # entries per message


class Raft(ballast.Node):
    """A node from its boot to its crash."""

    def __init__(self, boot):
        super().__init__(boot)
        self.peers = [node for node in self.members if node != self.me]
        self.majority = len(self.members) // 2 + 1
        self.term, self.voted_for = 0, 0
        self.log = [{"term": 0}]  # real entries count from 1
        self.role, self.leader, self.commit = "follower", 0, 0
        self.votes, self.sent, self.matched = set(), {}, {}
        self.registers, self.sessions = {}, {}
        for record in boot.journal:
            self.restore(record.kind, record.body)
        self.reset_election_timer()

    # --- Events and effects ---

    def state(self):
        return {"role": self.role, "term": self.term, "commit": self.commit}

    def on_timer(self, name):
        if name == "election":
            self.campaign()
        elif self.role == "leader":
            self.broadcast()

    def send(self, to, kind, **body):
        ballast.send(to, kind, {"term": self.term, **body})

    def persist(self, kind, **body):
        """Changes durable state. Ballast holds messages and replies back until it is on disk.
        A fact about a record must directly follow the record."""
        ballast.persist(kind, body)
        self.restore(kind, body)

    def restore(self, kind, body):
        if kind == "Vote":
            self.term, self.voted_for = body["term"], body["voted_for"]
        elif kind == "Truncate":
            del self.log[body["last_kept"] + 1:]
        else:
            self.log.append(body)

    def on_message(self, sender, kind, body):
        if body["term"] > self.term:
            self.start_term(body["term"])
        if body["term"] < self.term:
            self.send(sender, "NewerTerm")
        elif kind == "RequestVote":
            self.on_request_vote(sender, body)
        elif kind == "VoteGranted" and self.role == "candidate":
            self.count_vote(sender)
        elif kind == "AppendEntries":
            self.on_append_entries(sender, body)
        elif kind == "AppendReply" and self.role == "leader":
            self.on_append_reply(sender, body)

    # --- Elections (5.2) ---

    def reset_election_timer(self):
        set_timer("election", after="150ms", max_after="300ms")

    def follow(self, leader):
        if self.role != "follower":
            observe("stepped_down", term=self.term)
        self.role, self.leader = "follower", leader

    def start_term(self, term):
        self.follow(0)
        self.persist("Vote", term=term, voted_for=0)
        observe("term_started", term=term)

    def vote(self, candidate):
        self.persist("Vote", term=self.term, voted_for=candidate)
        observe("vote_granted", term=self.term, candidate=candidate)

    def campaign(self):
        self.reset_election_timer()
        if self.role == "leader":
            return
        self.start_term(self.term + 1)
        self.role, self.votes = "candidate", set()
        observe("campaigned", term=self.term)
        self.vote(self.me)
        for peer in self.peers:
            self.send(peer, "RequestVote", last_index=self.last(), last_term=self.log[-1]["term"])
        self.count_vote(self.me)

    def on_request_vote(self, candidate, body):
        # The candidate's log must be at least as up to date as the voter's (5.4.1).
        up_to_date = (body["last_term"], body["last_index"]) >= (self.log[-1]["term"], self.last())
        if self.voted_for == 0 and up_to_date:
            self.vote(candidate)
            self.reset_election_timer()
            self.send(candidate, "VoteGranted")

    def count_vote(self, voter):
        self.votes.add(voter)  # a set, because the network may duplicate a message
        if len(self.votes) >= self.majority:
            self.role = "leader"
            observe("elected", term=self.term)
            self.sent = dict.fromkeys(self.peers, self.last())
            self.matched = dict.fromkeys(self.peers, 0)
            self.broadcast()

    # --- Replication (5.3) ---

    def last(self):
        return len(self.log) - 1

    def append(self, entry):
        self.persist("Entry", **entry)
        observe("appended", index=self.last(), term=entry["term"], value=entry["digest"])

    def broadcast(self):
        for peer in self.peers:
            self.replicate(peer)
        set_timer("heartbeat", after="50ms")

    def replicate(self, peer):
        prev = self.sent[peer]
        entries = self.log[prev + 1:prev + 1 + BATCH]
        self.sent[peer] += len(entries)
        self.send(peer, "AppendEntries", prev_index=prev, prev_term=self.log[prev]["term"],
                  commit=self.commit, entries=entries)

    def on_append_entries(self, leader, body):
        self.follow(leader)
        self.reset_election_timer()
        index = body["prev_index"]
        if index > self.last() or self.log[index]["term"] != body["prev_term"]:
            # The committed entries are sure to match, so the leader continues after them.
            self.send(leader, "AppendReply", success=False, index=self.commit)
            return
        for entry in body["entries"]:
            index += 1
            if index <= self.last() and self.log[index]["term"] != entry["term"]:
                self.persist("Truncate", last_kept=index - 1)
                observe("truncated", last_kept=index - 1)
            if index > self.last():
                self.append(entry)
        self.commit_up_to(min(body["commit"], index))
        self.send(leader, "AppendReply", success=True, index=index)

    def on_append_reply(self, peer, body):
        if body["success"]:
            self.matched[peer] = max(self.matched[peer], body["index"])
            self.advance_commit()
        else:
            self.sent[peer] = max(self.matched[peer], body["index"])

    def advance_commit(self):
        index = sorted([self.last(), *self.matched.values()])[-self.majority]
        # Counting replicas commits only entries of the leader's own term (5.4.2).
        if self.log[index]["term"] == self.term:
            self.commit_up_to(index)

    def commit_up_to(self, index):
        if index > self.commit:
            observe("committed", index=index, term=self.term)
        while self.commit < index:
            self.commit += 1
            observe("decided", slot=self.commit, value=self.log[self.commit]["digest"])
            self.apply(self.log[self.commit])

    # --- Clients (8) ---

    def on_request(self, request):
        if self.role != "leader":
            reply(request.id, outcome="redirect", leader=self.leader)
            return
        # Reads go through the log too: this leader may have been deposed without knowing it.
        observe("proposed", value=request.digest)
        self.append({"term": self.term, "request": request.id, "operation": request.operation,
                     "key": request.key, "value": request.value, "digest": request.digest})
        self.broadcast()
        self.advance_commit()

    def apply(self, entry):
        # A retry puts a request into the log again. The session lets it take effect only once.
        client, session, sequence = entry["request"]
        latest, result = self.sessions.get((client, session), (0, 0))
        if sequence > latest:
            if entry["operation"] == "write":
                self.registers[entry["key"]], result = entry["value"], 0
            else:
                result = self.registers.get(entry["key"], 0)
            self.sessions[client, session] = sequence, result
        if sequence >= latest and self.role == "leader" and entry["term"] == self.term:
            reply(entry["request"], value=result)


ballast.serve(Raft, name="mynode", operations=["read", "write"], timers=["election", "heartbeat"],
              max_timeout="300ms", removes_duplicates=True)
