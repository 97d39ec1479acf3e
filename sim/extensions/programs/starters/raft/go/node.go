// A node for Ballast: registers, replicated by the Raft of Figure 2 (Ongaro and Ousterhout 2014).
//
// Ballast writes one event per line, and the node answers each with one line of effects. The node
// has no clock, goroutine, socket or file of its own. Standard output belongs to the protocol: log
// with package log. Numbers such as 5.2 are sections of the paper.
//
// Go ranges over a map in random order, so no effect may depend on such a loop.
//
// Build: go build -o node *.go
package main

import (
	"encoding/json"
	"io"
	"log"
	"os"
	"sort"
)

type object = map[string]any

var hello = object{
	"protocol":    1,
	"name":        "mynode",
	"timers":      []string{"election", "heartbeat"},
	"operations":  []string{"read", "write"},
	"max_timeout": "300ms",

	"removes_duplicates": true,
}

const batch = 32 // entries per message

type command struct {
	Request   [3]int `json:"request"` // client, session, sequence
	Operation string `json:"operation"`
	Key       int    `json:"key"`
	Value     int64  `json:"value"`
	Digest    string `json:"digest"`
}

type entry struct {
	Term int `json:"term"`
	command
}

// A message has the members of all types of message.
type message struct {
	Term, Commit, Index int
	Success             bool
	Entries             []entry
	LastIndex           int `json:"last_index"`
	LastTerm            int `json:"last_term"`
	PrevIndex           int `json:"prev_index"`
	PrevTerm            int `json:"prev_term"`
}

type record struct {
	Type string
	Body struct {
		entry
		VotedFor int `json:"voted_for"`
		LastKept int `json:"last_kept"`
	}
}

type event struct {
	Event, Timer, Type string
	Self, From         int
	Members            []int
	Journal            []record
	Body               message
	command
}

type session struct {
	sequence int
	result   int64
}

// A node lasts from its boot to its crash.
type node struct {
	me, majority   int
	peers          []int
	term, votedFor int
	log            []entry // real entries count from 1
	role           string
	leader, commit int
	votes          map[int]bool
	sent, matched  map[int]int
	registers      map[int]int64
	sessions       map[[2]int]session
	effects        []object
}

// --- Events and effects ---

func (n *node) handle(e *event) object {
	n.effects = nil
	switch {
	case e.Event == "hello":
		return hello
	case e.Event == "boot":
		n.boot(e)
	case e.Event == "request":
		n.onRequest(e.command)
	case e.Event == "message":
		n.onMessage(e.From, e.Type, e.Body)
	case e.Timer == "election":
		n.campaign()
	case n.role == "leader":
		n.broadcast()
	}
	// Traces and stories show the state.
	state := object{"role": n.role, "term": n.term, "commit": n.commit}
	return object{"effects": n.effects, "state": state}
}

func (n *node) do(effect string, members object) {
	members["do"] = effect
	n.effects = append(n.effects, members)
}

func (n *node) send(to int, kind string, body object) {
	body["term"] = n.term
	n.do("send", object{"to": to, "type": kind, "body": body})
}

// observe states a fact for the checks. A fact about a record must directly follow the record.
func (n *node) observe(fact string, fields object) {
	n.do("observe", object{"fact": object{fact: fields}})
}

// persist writes a record. Ballast holds messages and replies back until it is on disk.
func (n *node) persist(kind string, body any) {
	n.do("persist", object{"type": kind, "body": body})
}

func (n *node) boot(e *event) {
	// Ballast reuses the process, so nothing may survive a boot.
	*n = node{
		me: e.Self, majority: len(e.Members)/2 + 1, log: []entry{{}}, role: "follower",
		sent: map[int]int{}, matched: map[int]int{},
		registers: map[int]int64{}, sessions: map[[2]int]session{},
	}
	for _, member := range e.Members {
		if member != n.me {
			n.peers = append(n.peers, member)
		}
	}
	for _, r := range e.Journal {
		switch r.Type {
		case "Vote":
			n.term, n.votedFor = r.Body.Term, r.Body.VotedFor
		case "Truncate":
			n.log = n.log[:r.Body.LastKept+1]
		case "Entry":
			n.log = append(n.log, r.Body.entry)
		}
	}
	n.resetElectionTimer()
}

func (n *node) onMessage(from int, kind string, m message) {
	if m.Term > n.term {
		n.startTerm(m.Term)
	}
	switch {
	case m.Term < n.term:
		n.send(from, "NewerTerm", object{})
	case kind == "RequestVote":
		n.onRequestVote(from, m)
	case kind == "VoteGranted" && n.role == "candidate":
		n.countVote(from)
	case kind == "AppendEntries":
		n.onAppendEntries(from, m)
	case kind == "AppendReply" && n.role == "leader":
		n.onAppendReply(from, m)
	}
}

// --- Elections (5.2) ---

func (n *node) resetElectionTimer() {
	n.do("timer", object{"timer": "election", "after": "150ms", "max_after": "300ms"})
}

func (n *node) follow(leader int) {
	if n.role != "follower" {
		n.observe("stepped_down", object{"term": n.term})
	}
	n.role, n.leader = "follower", leader
}

func (n *node) startTerm(term int) {
	n.follow(0)
	n.term, n.votedFor = term, 0
	n.persist("Vote", object{"term": term, "voted_for": 0})
	n.observe("term_started", object{"term": term})
}

func (n *node) vote(candidate int) {
	n.votedFor = candidate
	n.persist("Vote", object{"term": n.term, "voted_for": candidate})
	n.observe("vote_granted", object{"term": n.term, "candidate": candidate})
}

func (n *node) campaign() {
	n.resetElectionTimer()
	if n.role == "leader" {
		return
	}
	n.startTerm(n.term + 1)
	n.role, n.votes = "candidate", map[int]bool{}
	n.observe("campaigned", object{"term": n.term})
	n.vote(n.me)
	for _, peer := range n.peers {
		n.send(peer, "RequestVote", object{"last_index": n.last(), "last_term": n.log[n.last()].Term})
	}
	n.countVote(n.me)
}

func (n *node) onRequestVote(candidate int, m message) {
	// The candidate's log must be at least as up to date as the voter's (5.4.1).
	mine := n.log[n.last()].Term
	upToDate := m.LastTerm > mine || m.LastTerm == mine && m.LastIndex >= n.last()
	if n.votedFor == 0 && upToDate {
		n.vote(candidate)
		n.resetElectionTimer()
		n.send(candidate, "VoteGranted", object{})
	}
}

func (n *node) countVote(voter int) {
	n.votes[voter] = true // a set, because the network may duplicate a message
	if len(n.votes) < n.majority {
		return
	}
	n.role = "leader"
	n.observe("elected", object{"term": n.term})
	for _, peer := range n.peers {
		n.sent[peer], n.matched[peer] = n.last(), 0
	}
	n.broadcast()
}

// --- Replication (5.3) ---

func (n *node) last() int { return len(n.log) - 1 }

func (n *node) append(e entry) {
	n.log = append(n.log, e)
	n.persist("Entry", e)
	n.observe("appended", object{"index": n.last(), "term": e.Term, "value": e.Digest})
}

func (n *node) broadcast() {
	for _, peer := range n.peers {
		n.replicate(peer)
	}
	n.do("timer", object{"timer": "heartbeat", "after": "50ms"})
}

func (n *node) replicate(peer int) {
	prev := n.sent[peer]
	entries := n.log[prev+1:]
	if len(entries) > batch {
		entries = entries[:batch]
	}
	n.sent[peer] += len(entries)
	n.send(peer, "AppendEntries", object{
		"prev_index": prev, "prev_term": n.log[prev].Term, "commit": n.commit, "entries": entries,
	})
}

func (n *node) onAppendEntries(leader int, m message) {
	n.follow(leader)
	n.resetElectionTimer()
	index := m.PrevIndex
	if index > n.last() || n.log[index].Term != m.PrevTerm {
		// The committed entries are sure to match, so the leader continues after them.
		n.send(leader, "AppendReply", object{"success": false, "index": n.commit})
		return
	}
	for _, e := range m.Entries {
		index++
		if index <= n.last() && n.log[index].Term != e.Term {
			n.log = n.log[:index]
			n.persist("Truncate", object{"last_kept": index - 1})
			n.observe("truncated", object{"last_kept": index - 1})
		}
		if index > n.last() {
			n.append(e)
		}
	}
	if m.Commit > index {
		m.Commit = index
	}
	n.commitUpTo(m.Commit)
	n.send(leader, "AppendReply", object{"success": true, "index": index})
}

func (n *node) onAppendReply(peer int, m message) {
	if m.Index < n.matched[peer] {
		m.Index = n.matched[peer]
	}
	if m.Success {
		n.matched[peer] = m.Index
		n.advanceCommit()
	} else {
		n.sent[peer] = m.Index
	}
}

func (n *node) advanceCommit() {
	held := []int{n.last()}
	for _, peer := range n.peers {
		held = append(held, n.matched[peer])
	}
	sort.Ints(held)
	// Counting replicas commits only entries of the leader's own term (5.4.2).
	if index := held[len(held)-n.majority]; n.log[index].Term == n.term {
		n.commitUpTo(index)
	}
}

func (n *node) commitUpTo(index int) {
	if index > n.commit {
		n.observe("committed", object{"index": index, "term": n.term})
	}
	for n.commit < index {
		n.commit++
		n.observe("decided", object{"slot": n.commit, "value": n.log[n.commit].Digest})
		n.apply(n.log[n.commit])
	}
}

// --- Clients (8) ---

func (n *node) onRequest(c command) {
	if n.role != "leader" {
		n.do("reply", object{"request": c.Request, "outcome": "redirect", "leader": n.leader})
		return
	}
	// Reads go through the log too: this leader may have been deposed without knowing it.
	n.observe("proposed", object{"value": c.Digest})
	n.append(entry{n.term, c})
	n.broadcast()
	n.advanceCommit()
}

func (n *node) apply(e entry) {
	// A retry puts a request into the log again. The session lets it take effect only once.
	name, sequence := [2]int{e.Request[0], e.Request[1]}, e.Request[2]
	latest := n.sessions[name]
	if sequence > latest.sequence {
		latest = session{sequence: sequence}
		if e.Operation == "write" {
			n.registers[e.Key] = e.Value
		} else {
			latest.result = n.registers[e.Key]
		}
		n.sessions[name] = latest
	}
	if sequence == latest.sequence && n.role == "leader" && e.Term == n.term {
		n.do("reply", object{"request": e.Request, "value": latest.result})
	}
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var n node
	for {
		var e event
		if err := in.Decode(&e); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if err := out.Encode(n.handle(&e)); err != nil {
			log.Fatal(err)
		}
	}
}
