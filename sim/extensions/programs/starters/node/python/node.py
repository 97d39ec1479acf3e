"""Paxos (Lamport 2001): clients propose values, and all get the same one of them as the answer."""
from ballast import observe, persist, reply, send, serve, set_timer


class Node:
    """A node from its boot to its crash. Only the journal survives."""

    def __init__(self, me, members, journal):
        self.me, self.members, self.majority = me, members, len(members) // 2 + 1
        self.promised, self.last_ballot, self.last_value = 0, 0, 0  # as an acceptor
        self.ballot, self.proposal, self.adopted, self.chosen = 0, 0, 0, False  # as a proposer
        self.promises, self.accepts, self.waiting = set(), set(), []
        for record in journal:
            self.promised = record["body"]["ballot"]
            if record["type"] == "Accepted":
                self.last_ballot, self.last_value = self.promised, record["body"]["value"]

    def on_request(self, request, value):
        if self.chosen:
            reply(request, self.proposal)
            return
        self.waiting.append(request)
        if self.ballot == 0:
            self.proposal = value
            observe("proposed", value=value)
            self.on_timer()

    def on_timer(self):
        """Begins a ballot that no node has used before, unless a value is chosen."""
        if self.chosen:
            return
        count = len(self.members)
        self.ballot = self.promised = (self.promised // count + 1) * count + self.me
        self.adopted, self.promises, self.accepts = 0, set(), set()
        persist("Promised", ballot=self.ballot)
        send(self.members, "Prepare", ballot=self.ballot)
        set_timer("retry", "150ms", "300ms")

    def on_message(self, sender, kind, body):
        ballot = body["ballot"]
        if kind == "Prepare" and ballot >= self.promised:
            self.promised = ballot
            persist("Promised", ballot=ballot)
            send(sender, "Promise", ballot=ballot, last_ballot=self.last_ballot,
                 last_value=self.last_value)
        elif kind == "Promise" and ballot == self.ballot and len(self.promises) < self.majority:
            if body["last_ballot"] > self.adopted:  # that value may be chosen already
                self.adopted, self.proposal = body["last_ballot"], body["last_value"]
            self.promises.add(sender)
            if len(self.promises) == self.majority:
                send(self.members, "Accept", ballot=ballot, value=self.proposal)
        elif kind == "Accept" and ballot >= self.promised:
            self.promised, self.last_ballot, self.last_value = ballot, ballot, body["value"]
            persist("Accepted", ballot=ballot, value=self.last_value)
            send(sender, "Accepted", ballot=ballot)
        elif kind == "Accepted" and ballot == self.ballot and not self.chosen:
            self.accepts.add(sender)
            if len(self.accepts) == self.majority:
                self.chosen = True
                observe("decided", slot=1, value=self.proposal)
                for request in self.waiting:
                    reply(request, self.proposal)


serve(Node, name="mynode", operations=["propose"], timers=["retry"], max_timeout="300ms")
