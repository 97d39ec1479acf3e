//! Paxos (Lamport 2001): clients propose values, and all get the same one of them as the answer.
//! Build: rustc -O --edition 2021 node.rs
mod ballast;
use ballast::{object, Effects, Fields, Json};
use std::collections::BTreeSet;

/// A node from its boot to its crash. Only the journal survives.
#[derive(Default)]
struct Node {
    me: i64,
    members: Vec<i64>,
    promised: i64,    // as an acceptor
    last: (i64, i64), // the ballot and the value that it has accepted
    ballot: i64,      // as a proposer
    proposal: i64,
    adopted: i64,
    promises: BTreeSet<i64>,
    accepts: BTreeSet<i64>,
    chosen: bool,
    waiting: Vec<String>,
}

impl Node {
    fn boot(event: Json, _out: &mut Effects) -> Node {
        let members = event.get("members").items().map(|id| id.0.parse().unwrap()).collect();
        let mut node = Node { me: event.number("self"), members, ..Node::default() };
        for record in event.get("journal").items() {
            node.promised = record.get("body").number("ballot");
            if record.get("type").text() == "Accepted" {
                node.last = (node.promised, record.get("body").number("value"));
            }
        }
        node
    }

    fn handle(&mut self, event: Json, out: &mut Effects) {
        match event.get("event").text() {
            "request" => self.on_request(event.get("request").0, event.number("value"), out),
            "message" => {
                let (kind, body) = (event.get("type").text(), event.get("body"));
                self.on_message(event.number("from"), kind, body, out);
            }
            "timer" => self.on_timer(out),
            _ => {}
        }
    }

    /// Traces, stories and the page of a run show this.
    fn state(&self) -> String {
        let (ballot, value) = self.last;
        object(&[("last_ballot", &ballot), ("last_value", &value), ("promised", &self.promised)])
    }

    fn on_request(&mut self, request: &str, value: i64, out: &mut Effects) {
        if self.chosen {
            out.reply(request, self.proposal);
            return;
        }
        self.waiting.push(request.into());
        if self.ballot == 0 {
            self.proposal = value;
            out.observe("proposed", &[("value", &value)]);
            self.on_timer(out);
        }
    }

    /// Begins a ballot that no node has used before, unless a value is chosen.
    fn on_timer(&mut self, out: &mut Effects) {
        if self.chosen {
            return;
        }
        let count = self.members.len() as i64;
        self.ballot = (self.promised / count + 1) * count + self.me;
        self.promised = self.ballot;
        (self.adopted, self.promises, self.accepts) = Default::default();
        out.persist("Promised", &[("ballot", &self.ballot)]);
        out.send(&self.members, "Prepare", &[("ballot", &self.ballot)]);
        out.set_timer("retry", "150ms", "300ms");
    }

    fn on_message(&mut self, sender: i64, kind: &str, body: Json, out: &mut Effects) {
        let (ballot, majority) = (body.number("ballot"), self.members.len() / 2 + 1);
        match kind {
            "Prepare" if ballot >= self.promised => {
                self.promised = ballot;
                out.persist("Promised", &[("ballot", &ballot)]);
                let promise: Fields = &[
                    ("ballot", &ballot),
                    ("last_ballot", &self.last.0),
                    ("last_value", &self.last.1),
                ];
                out.send(&[sender], "Promise", promise);
            }
            "Promise" if ballot == self.ballot && self.promises.len() < majority => {
                if body.number("last_ballot") > self.adopted {
                    self.adopted = body.number("last_ballot");
                    self.proposal = body.number("last_value"); // it may be chosen already
                }
                if self.promises.insert(sender) && self.promises.len() == majority {
                    let accept: Fields = &[("ballot", &ballot), ("value", &self.proposal)];
                    out.send(&self.members, "Accept", accept);
                }
            }
            "Accept" if ballot >= self.promised => {
                (self.promised, self.last) = (ballot, (ballot, body.number("value")));
                out.persist("Accepted", &[("ballot", &ballot), ("value", &self.last.1)]);
                out.send(&[sender], "Accepted", &[("ballot", &ballot)]);
            }
            "Accepted" if ballot == self.ballot && !self.chosen => {
                if self.accepts.insert(sender) && self.accepts.len() == majority {
                    self.chosen = true;
                    out.observe("decided", &[("slot", &1), ("value", &self.proposal)]);
                    for request in &self.waiting {
                        out.reply(request, self.proposal);
                    }
                }
            }
            _ => {}
        }
    }
}

fn main() {
    ballast::serve(
        r#"{"protocol": 1, "name": "mynode", "operations": ["propose"], "timers": ["retry"],
            "max_timeout": "300ms"}"#,
    );
}
