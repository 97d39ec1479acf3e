// A node for Ballast: registers, replicated by the Raft of Figure 2 (Ongaro and Ousterhout 2014).
//
// Ballast writes one event per line, and the node answers each with one line of effects. The node
// has no clock, promise, socket or file of its own. Standard output belongs to the protocol: log
// with console.error. Numbers such as 5.2 are sections of the paper.
import { createInterface } from "node:readline";

const HELLO = {
  protocol: 1,
  name: "mynode",
  timers: ["election", "heartbeat"],
  operations: ["read", "write"],
  patience: "300ms",
  removes_duplicates: true,
};
const BATCH = 32; // entries per message

// A node from its boot to its crash.
class Node {
  term = 0;
  votedFor = 0;
  log = [{ term: 0 }]; // real entries count from 1
  role = "follower";
  leader = 0;
  commit = 0;
  votes = new Set();
  sent = new Map();
  matched = new Map();
  registers = new Map();
  sessions = new Map();
  effects = [];

  constructor(me, members) {
    this.me = me;
    this.peers = members.filter((node) => node !== me);
    this.majority = Math.floor(members.length / 2) + 1;
  }

  // --- Events and effects ---

  handle(event) {
    this.effects = [];
    if (event.event === "boot") {
      for (const { type, body } of event.journal) this.restore(type, body);
      this.resetElectionTimer();
    } else if (event.event === "request") {
      this.onRequest(event);
    } else if (event.event === "message") {
      this.onMessage(event);
    } else if (event.timer === "election") {
      this.campaign();
    } else if (this.role === "leader") {
      this.broadcast();
    }
    // Traces and stories show the state.
    const { effects, role, term, commit } = this;
    return { effects, state: { role, term, commit } };
  }

  do(effect, members) {
    this.effects.push({ do: effect, ...members });
  }

  send(to, type, body = {}) {
    this.do("send", { to, type, body: { term: this.term, ...body } });
  }

  // States a fact for the checks. A fact about a record must directly follow the record.
  observe(fact, fields) {
    this.do("observe", { fact: { [fact]: fields } });
  }

  // Changes durable state. Ballast holds messages and replies back until it is on disk.
  persist(type, body) {
    this.do("persist", { type, body });
    this.restore(type, body);
  }

  restore(type, body) {
    if (type === "Vote") [this.term, this.votedFor] = [body.term, body.voted_for];
    else if (type === "Truncate") this.log.length = body.last_kept + 1;
    else this.log.push(body);
  }

  onMessage({ from, type, body }) {
    if (body.term > this.term) this.startTerm(body.term);
    if (body.term < this.term) this.send(from, "NewerTerm");
    else if (type === "RequestVote") this.onRequestVote(from, body);
    else if (type === "VoteGranted" && this.role === "candidate") this.countVote(from);
    else if (type === "AppendEntries") this.onAppendEntries(from, body);
    else if (type === "AppendReply" && this.role === "leader") this.onAppendReply(from, body);
  }

  // --- Elections (5.2) ---

  resetElectionTimer() {
    this.do("timer", { timer: "election", after: "150ms", most: "300ms" });
  }

  follow(leader) {
    if (this.role !== "follower") this.observe("stepped_down", { term: this.term });
    this.role = "follower";
    this.leader = leader;
  }

  startTerm(term) {
    this.follow(0);
    this.persist("Vote", { term, voted_for: 0 });
    this.observe("term_started", { term });
  }

  vote(candidate) {
    this.persist("Vote", { term: this.term, voted_for: candidate });
    this.observe("vote_granted", { term: this.term, candidate });
  }

  campaign() {
    this.resetElectionTimer();
    if (this.role === "leader") return;
    this.startTerm(this.term + 1);
    this.role = "candidate";
    this.votes.clear();
    this.observe("campaigned", { term: this.term });
    this.vote(this.me);
    for (const peer of this.peers) {
      this.send(peer, "RequestVote", { last_index: this.last, last_term: this.log.at(-1).term });
    }
    this.countVote(this.me);
  }

  onRequestVote(candidate, body) {
    // The candidate's log must be at least as up to date as the voter's (5.4.1).
    const mine = this.log.at(-1).term;
    const upToDate = body.last_term === mine ? body.last_index >= this.last : body.last_term > mine;
    if (this.votedFor === 0 && upToDate) {
      this.vote(candidate);
      this.resetElectionTimer();
      this.send(candidate, "VoteGranted");
    }
  }

  countVote(voter) {
    this.votes.add(voter); // a set, because the network may duplicate a message
    if (this.votes.size < this.majority) return;
    this.role = "leader";
    this.observe("elected", { term: this.term });
    for (const peer of this.peers) {
      this.sent.set(peer, this.last);
      this.matched.set(peer, 0);
    }
    this.broadcast();
  }

  // --- Replication (5.3) ---

  get last() {
    return this.log.length - 1;
  }

  append(entry) {
    this.persist("Entry", entry);
    this.observe("appended", { index: this.last, term: entry.term, value: entry.digest });
  }

  broadcast() {
    for (const peer of this.peers) this.replicate(peer);
    this.do("timer", { timer: "heartbeat", after: "50ms" });
  }

  replicate(peer) {
    const prev = this.sent.get(peer);
    const entries = this.log.slice(prev + 1, prev + 1 + BATCH);
    this.sent.set(peer, prev + entries.length);
    const body = { prev_index: prev, prev_term: this.log[prev].term, commit: this.commit, entries };
    this.send(peer, "AppendEntries", body);
  }

  onAppendEntries(leader, body) {
    this.follow(leader);
    this.resetElectionTimer();
    let index = body.prev_index;
    if (index > this.last || this.log[index].term !== body.prev_term) {
      // The committed entries are sure to match, so the leader continues after them.
      this.send(leader, "AppendReply", { success: false, index: this.commit });
      return;
    }
    for (const entry of body.entries) {
      index += 1;
      if (index <= this.last && this.log[index].term !== entry.term) {
        this.persist("Truncate", { last_kept: index - 1 });
        this.observe("truncated", { last_kept: index - 1 });
      }
      if (index > this.last) this.append(entry);
    }
    this.commitUpTo(Math.min(body.commit, index));
    this.send(leader, "AppendReply", { success: true, index });
  }

  onAppendReply(peer, body) {
    const index = Math.max(this.matched.get(peer), body.index);
    if (body.success) {
      this.matched.set(peer, index);
      this.advanceCommit();
    } else {
      this.sent.set(peer, index);
    }
  }

  advanceCommit() {
    const index = [this.last, ...this.matched.values()].sort((a, b) => a - b).at(-this.majority);
    // Counting replicas commits only entries of the leader's own term (5.4.2).
    if (this.log[index].term === this.term) this.commitUpTo(index);
  }

  commitUpTo(index) {
    if (index > this.commit) this.observe("committed", { index, term: this.term });
    while (this.commit < index) {
      this.commit += 1;
      this.observe("decided", { slot: this.commit, value: this.log[this.commit].digest });
      this.apply(this.log[this.commit]);
    }
  }

  // --- Clients (8) ---

  onRequest({ request, operation, key, value, digest }) {
    if (this.role !== "leader") {
      this.do("reply", { request, outcome: "redirect", leader: this.leader });
      return;
    }
    // Reads go through the log too: this leader may have been deposed without knowing it.
    this.observe("proposed", { value: digest });
    this.append({ term: this.term, request, operation, key, value, digest });
    this.broadcast();
    this.advanceCommit();
  }

  apply({ term, request, operation, key, value }) {
    // A retry puts a request into the log again. The session lets it take effect only once.
    const [client, session, sequence] = request;
    const name = `${client}.${session}`;
    let latest = this.sessions.get(name) ?? { sequence: 0 };
    if (sequence > latest.sequence) {
      latest = { sequence, result: 0 };
      if (operation === "write") this.registers.set(key, value);
      else latest.result = this.registers.get(key) ?? 0;
      this.sessions.set(name, latest);
    }
    if (sequence === latest.sequence && this.role === "leader" && term === this.term) {
      this.do("reply", { request, value: latest.result });
    }
  }
}

let node;
createInterface({ input: process.stdin }).on("line", (line) => {
  const event = JSON.parse(line);
  // Ballast reuses the process, so nothing may survive a boot.
  if (event.event === "boot") node = new Node(event.self, event.members);
  const answer = event.event === "hello" ? HELLO : node.handle(event);
  process.stdout.write(JSON.stringify(answer) + "\n");
});
