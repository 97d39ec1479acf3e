//! A node for Ballast: registers, replicated by the Raft of Figure 2 (Ongaro and Ousterhout 2014).
//!
//! Ballast writes one event per line, and the node answers each with one line of effects. The node
//! has no clock, thread, socket or file of its own. Standard output belongs to the protocol: log
//! with eprintln. Numbers such as 5.2 are sections of the paper.
//!
//! A HashMap iterates in random order, so the node uses BTreeMap.
//!
//! Build: rustc -O --edition 2021 node.rs
mod json;

use json::{list, object, word, Json};
use std::collections::{BTreeMap, BTreeSet};

const HELLO: &str = concat!(
    r#"{"protocol":1,"name":"mynode","timers":["election","heartbeat"],"#,
    r#""operations":["read","write"],"patience":"300ms","removes_duplicates":true}"#
);
const BATCH: usize = 32; // entries per message

type NodeId = u32; // 0 is no node

#[derive(Clone, Copy, Default, PartialEq)]
enum Role {
    #[default]
    Follower,
    Candidate,
    Leader,
}

/// A node from its boot to its crash.
#[derive(Default)]
struct Node {
    me: NodeId,
    peers: Vec<NodeId>,
    majority: usize,
    term: u64,
    voted_for: NodeId,
    log: Vec<String>, // as JSON; real entries count from 1
    role: Role,
    leader: NodeId,
    commit: usize,
    votes: BTreeSet<NodeId>,
    sent: BTreeMap<NodeId, usize>,
    matched: BTreeMap<NodeId, usize>,
    registers: BTreeMap<u64, i64>,
    sessions: BTreeMap<(u64, u64), (u64, i64)>, // the latest sequence number and its result
    effects: Vec<String>,
}

impl Node {
    // --- Events and effects ---

    fn handle(&mut self, event: Json) -> String {
        self.effects.clear();
        match event.get("event").text() {
            "hello" => return HELLO.to_owned(),
            "boot" => self.boot(event),
            "request" => self.on_request(event),
            "message" => self.on_message(event),
            "timer" if event.get("timer").text() == "election" => self.campaign(),
            "timer" if self.role == Role::Leader => self.broadcast(),
            _ => {}
        }
        // Traces and stories show the state.
        let role = ["follower", "candidate", "leader"][self.role as usize];
        let state = object!("role": word(role), "term": self.term, "commit": self.commit);
        object!("effects": list(&self.effects), "state": state)
    }

    fn send(&mut self, to: NodeId, kind: &str, body: String) {
        let effect = object!("do": word("send"), "to": to, "type": word(kind), "body": body);
        self.effects.push(effect);
    }

    fn set_timer(&mut self, timer: &str, after: &str, most: &str) {
        self.effects.push(object!(
            "do": word("timer"), "timer": word(timer), "after": word(after), "most": word(most)
        ));
    }

    /// States a fact for the checks. A fact about a record must directly follow the record.
    fn observe(&mut self, fact: &str, fields: String) {
        let effect = object!("do": word("observe"), "fact": object!(fact: fields));
        self.effects.push(effect);
    }

    /// Changes durable state. Ballast holds messages and replies back until it is on disk.
    fn persist(&mut self, kind: &str, body: &str) {
        let effect = object!("do": word("persist"), "type": word(kind), "body": body);
        self.effects.push(effect);
        self.restore(kind, Json(body));
    }

    fn restore(&mut self, kind: &str, body: Json) {
        match kind {
            "Vote" => {
                self.term = body.get("term").parse();
                self.voted_for = body.get("voted_for").parse();
            }
            "Truncate" => self
                .log
                .truncate(body.get("last_kept").parse::<usize>() + 1),
            _ => self.log.push(body.0.to_owned()),
        }
    }

    fn boot(&mut self, event: Json) {
        *self = Node::default(); // Ballast reuses the process, so nothing may survive a boot
        self.me = event.get("self").parse();
        self.peers = event.get("members").items().map(Json::parse).collect();
        self.majority = self.peers.len() / 2 + 1;
        self.peers.retain(|&node| node != self.me);
        self.log.push(object!("term": 0));
        for record in event.get("journal").items() {
            self.restore(record.get("type").text(), record.get("body"));
        }
        self.reset_election_timer();
    }

    fn on_message(&mut self, event: Json) {
        let (from, body) = (event.get("from").parse(), event.get("body"));
        let term = body.get("term").parse();
        if term > self.term {
            self.start_term(term);
        }
        match (event.get("type").text(), self.role) {
            _ if term < self.term => self.send(from, "NewerTerm", object!("term": self.term)),
            ("RequestVote", _) => self.on_request_vote(from, body),
            ("VoteGranted", Role::Candidate) => self.count_vote(from),
            ("AppendEntries", _) => self.on_append_entries(from, body),
            ("AppendReply", Role::Leader) => self.on_append_reply(from, body),
            _ => {}
        }
    }

    // --- Elections (5.2) ---

    fn reset_election_timer(&mut self) {
        self.set_timer("election", "150ms", "300ms");
    }

    fn follow(&mut self, leader: NodeId) {
        if self.role != Role::Follower {
            self.observe("stepped_down", object!("term": self.term));
        }
        (self.role, self.leader) = (Role::Follower, leader);
    }

    fn start_term(&mut self, term: u64) {
        self.follow(0);
        self.persist("Vote", &object!("term": term, "voted_for": 0));
        self.observe("term_started", object!("term": term));
    }

    fn vote(&mut self, candidate: NodeId) {
        self.persist("Vote", &object!("term": self.term, "voted_for": candidate));
        self.observe(
            "vote_granted",
            object!("term": self.term, "candidate": candidate),
        );
    }

    fn campaign(&mut self) {
        self.reset_election_timer();
        if self.role == Role::Leader {
            return;
        }
        self.start_term(self.term + 1);
        self.role = Role::Candidate;
        self.votes.clear();
        self.observe("campaigned", object!("term": self.term));
        self.vote(self.me);
        let last = self.last();
        let body = object!("term": self.term, "last_index": last, "last_term": self.term_at(last));
        for peer in self.peers.clone() {
            self.send(peer, "RequestVote", body.clone());
        }
        self.count_vote(self.me);
    }

    fn on_request_vote(&mut self, candidate: NodeId, body: Json) {
        // The candidate's log must be at least as up to date as the voter's (5.4.1).
        let theirs = (
            body.get("last_term").parse(),
            body.get("last_index").parse(),
        );
        if self.voted_for == 0 && theirs >= (self.term_at(self.last()), self.last()) {
            self.vote(candidate);
            self.reset_election_timer();
            self.send(candidate, "VoteGranted", object!("term": self.term));
        }
    }

    fn count_vote(&mut self, voter: NodeId) {
        self.votes.insert(voter); // a set, because the network may duplicate a message
        if self.votes.len() >= self.majority {
            self.role = Role::Leader;
            self.observe("elected", object!("term": self.term));
            self.sent = self.peers.iter().map(|&peer| (peer, self.last())).collect();
            self.matched = self.peers.iter().map(|&peer| (peer, 0)).collect();
            self.broadcast();
        }
    }

    // --- Replication (5.3) ---

    fn last(&self) -> usize {
        self.log.len() - 1
    }

    fn term_at(&self, index: usize) -> u64 {
        Json(&self.log[index]).get("term").parse()
    }

    fn append(&mut self, entry: Json) {
        self.persist("Entry", entry.0);
        let (term, digest) = (entry.get("term").0, entry.get("digest").0);
        self.observe(
            "appended",
            object!("index": self.last(), "term": term, "value": digest),
        );
    }

    fn broadcast(&mut self) {
        for peer in self.peers.clone() {
            self.replicate(peer);
        }
        self.set_timer("heartbeat", "50ms", "50ms");
    }

    fn replicate(&mut self, peer: NodeId) {
        let prev = self.sent[&peer];
        let end = self.last().min(prev + BATCH);
        self.sent.insert(peer, end);
        let body = object!(
            "term": self.term, "prev_index": prev, "prev_term": self.term_at(prev),
            "commit": self.commit, "entries": list(&self.log[prev + 1..end + 1])
        );
        self.send(peer, "AppendEntries", body);
    }

    fn on_append_entries(&mut self, leader: NodeId, body: Json) {
        self.follow(leader);
        self.reset_election_timer();
        let mut index = body.get("prev_index").parse();
        if index > self.last() || self.term_at(index) != body.get("prev_term").parse::<u64>() {
            // The committed entries are sure to match, so the leader continues after them.
            let reply = object!("term": self.term, "success": false, "index": self.commit);
            return self.send(leader, "AppendReply", reply);
        }
        for entry in body.get("entries").items() {
            index += 1;
            if index <= self.last() && self.term_at(index) != entry.get("term").parse::<u64>() {
                self.persist("Truncate", &object!("last_kept": index - 1));
                self.observe("truncated", object!("last_kept": index - 1));
            }
            if index > self.last() {
                self.append(entry);
            }
        }
        self.commit_up_to(index.min(body.get("commit").parse()));
        let reply = object!("term": self.term, "success": true, "index": index);
        self.send(leader, "AppendReply", reply);
    }

    fn on_append_reply(&mut self, peer: NodeId, body: Json) {
        let index = self.matched[&peer].max(body.get("index").parse());
        if body.get("success").parse() {
            self.matched.insert(peer, index);
            self.advance_commit();
        } else {
            self.sent.insert(peer, index);
        }
    }

    fn advance_commit(&mut self) {
        let mut held = vec![self.last()];
        held.extend(self.matched.values());
        held.sort();
        let index = held[held.len() - self.majority];
        // Counting replicas commits only entries of the leader's own term (5.4.2).
        if self.term_at(index) == self.term {
            self.commit_up_to(index);
        }
    }

    fn commit_up_to(&mut self, index: usize) {
        if index > self.commit {
            self.observe("committed", object!("index": index, "term": self.term));
        }
        while self.commit < index {
            self.commit += 1;
            let entry = self.log[self.commit].clone();
            let digest = Json(&entry).get("digest").0;
            self.observe("decided", object!("slot": self.commit, "value": digest));
            self.apply(Json(&entry));
        }
    }

    // --- Clients (8) ---

    fn on_request(&mut self, event: Json) {
        let [request, operation, key, value, digest] =
            ["request", "operation", "key", "value", "digest"].map(|name| event.get(name).0);
        if self.role != Role::Leader {
            return self.effects.push(object!(
                "do": word("reply"), "request": request,
                "outcome": word("redirect"), "leader": self.leader
            ));
        }
        // Reads go through the log too: this leader may have been deposed without knowing it.
        self.observe("proposed", object!("value": digest));
        self.append(Json(&object!(
            "term": self.term, "request": request, "operation": operation,
            "key": key, "value": value, "digest": digest
        )));
        self.broadcast();
        self.advance_commit();
    }

    fn apply(&mut self, entry: Json) {
        // A retry puts a request into the log again. The session lets it take effect only once.
        let request = entry.get("request");
        let name: Vec<u64> = request.items().map(Json::parse).collect();
        let (session, sequence) = ((name[0], name[1]), name[2]);
        let (latest, result) = self.sessions.entry(session).or_default();
        if sequence > *latest {
            (*latest, *result) = (sequence, 0);
            let register = self.registers.entry(entry.get("key").parse()).or_default();
            match entry.get("operation").text() {
                "write" => *register = entry.get("value").parse(),
                _ => *result = *register,
            }
        }
        let term: u64 = entry.get("term").parse();
        if sequence == *latest && self.role == Role::Leader && term == self.term {
            let effect = object!("do": word("reply"), "request": request.0, "value": result);
            self.effects.push(effect);
        }
    }
}

fn main() -> std::io::Result<()> {
    let mut node = Node::default();
    for line in std::io::stdin().lines() {
        println!("{}", node.handle(Json(&line?))); // flushes at the newline
    }
    Ok(())
}
