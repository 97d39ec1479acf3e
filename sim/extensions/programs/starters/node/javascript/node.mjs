// Paxos (Lamport 2001): clients propose values, and all get the same one of them as the answer.
import { observe, persist, reply, send, serve, setTimer } from "./ballast.mjs";

// A node from its boot to its crash. Only the journal survives.
class Node {
  promised = 0; last = { ballot: 0, value: 0 }; // as an acceptor
  ballot = 0; proposal = 0; chosen = false; waiting = []; // as a proposer

  constructor({ self: me, members, journal }) {
    Object.assign(this, { me, members, majority: Math.floor(members.length / 2) + 1 });
    for (const { type, body } of journal) {
      this.promised = body.ballot;
      if (type === "Accepted") this.last = body;
    }
  }

  onRequest({ request, value }) {
    if (this.chosen) return reply(request, this.proposal);
    this.waiting.push(request);
    if (this.ballot > 0) return;
    this.proposal = value;
    observe("proposed", { value });
    this.onTimer();
  }

  // Begins a ballot that no node has used before, unless a value is chosen.
  onTimer() {
    if (this.chosen) return;
    const count = this.members.length;
    this.ballot = this.promised = (Math.floor(this.promised / count) + 1) * count + this.me;
    Object.assign(this, { adopted: 0, promises: new Set(), accepts: new Set() });
    persist("Promised", { ballot: this.ballot });
    send(this.members, "Prepare", { ballot: this.ballot });
    setTimer("retry", "150ms", "300ms");
  }

  onMessage({ from: sender, type, body }) {
    const { ballot } = body;
    if (type === "Prepare" && ballot >= this.promised) {
      this.promised = ballot;
      persist("Promised", { ballot });
      const { ballot: last_ballot, value: last_value } = this.last;
      send(sender, "Promise", { ballot, last_ballot, last_value });
    } else if (type === "Promise" && ballot === this.ballot && this.promises.size < this.majority) {
      if (body.last_ballot > this.adopted) { // that value may be chosen already
        [this.adopted, this.proposal] = [body.last_ballot, body.last_value];
      }
      if (this.promises.add(sender).size < this.majority) return;
      send(this.members, "Accept", { ballot, value: this.proposal });
    } else if (type === "Accept" && ballot >= this.promised) {
      this.promised = ballot;
      this.last = body;
      persist("Accepted", body);
      send(sender, "Accepted", { ballot });
    } else if (type === "Accepted" && ballot === this.ballot && !this.chosen) {
      if (this.accepts.add(sender).size < this.majority) return;
      this.chosen = true;
      observe("decided", { slot: 1, value: this.proposal });
      for (const request of this.waiting) reply(request, this.proposal);
    }
  }

  // Traces, stories and the page of a run show this.
  state() {
    return { last_ballot: this.last.ballot, last_value: this.last.value, promised: this.promised };
  }
}

serve(Node, { name: "mynode", operations: ["propose"], timers: ["retry"], max_timeout: "300ms" });
