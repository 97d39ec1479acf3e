// Paxos (Lamport 2001): clients propose values, and all get the same one of them as the answer.
// The node is ordinary Go, with goroutines, locks, timers and a file. Build: sh build.sh
package main

import (
	"encoding/json"
	"math/rand"
	"os"
	"sync"
	"time"
)

type vote struct{ Ballot, Value int }

type message struct {
	Ballot int
	Vote   vote
}

type answer struct {
	sender int
	kind   string
	message
}

type node struct {
	me      int
	members []int
	answers chan answer   // from acceptors to the proposer
	done    chan struct{} // closed once `chosen` is set
	chosen  int

	mu        sync.Mutex
	proposing bool
	state     struct { // survives a crash
		Promised int
		Vote     vote
	}
}

func boot(e event) *node {
	n := &node{me: e.Self, members: e.Members}
	n.answers, n.done = make(chan answer, 64), make(chan struct{})
	if data, err := os.ReadFile("state.json"); !os.IsNotExist(err) {
		must(err)
		must(json.Unmarshal(data, &n.state))
		n.save() // a killed process may have left its last rename in the cache
	}
	return n
}

// save replaces the file atomically, and returns once it is on disk. The caller holds the lock.
func (n *node) save() {
	file, err := os.Create("state.new")
	must(err)
	defer file.Close()
	must(json.NewEncoder(file).Encode(n.state))
	must(file.Sync())
	must(os.Rename("state.new", "state.json"))
	folder, err := os.Open(".")
	must(err)
	defer folder.Close()
	must(folder.Sync())
	showState(n.state)
}

func (n *node) handle(e event) {
	switch e.Event {
	case "request":
		reply(e.Request, n.onRequest(e.Value))
	case "message":
		n.onMessage(e.From, e.Type, e.Body)
	}
}

func (n *node) onMessage(sender int, kind string, m message) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case kind == "Prepare" && m.Ballot >= n.state.Promised:
		n.state.Promised = m.Ballot
		n.save()
		send(sender, "Promise", message{m.Ballot, n.state.Vote})
	case kind == "Accept" && m.Ballot >= n.state.Promised:
		n.state.Promised, n.state.Vote = m.Ballot, m.Vote
		n.save()
		send(sender, "Accepted", m)
	case kind == "Promise" || kind == "Accepted":
		select {
		case n.answers <- answer{sender, kind, m}:
		default: // the proposer has finished, or lags behind
		}
	}
}

// onRequest returns the chosen value. The first request starts the proposer.
func (n *node) onRequest(value int) int {
	n.mu.Lock()
	if !n.proposing {
		n.proposing = true
		go n.propose(value)
	}
	n.mu.Unlock()
	<-n.done
	return n.chosen
}

func (n *node) propose(value int) {
	observe("proposed", object{"value": value})
	for ; ; time.Sleep(time.Duration(rand.Intn(150)) * time.Millisecond) {
		ballot := n.newBallot()
		last, ok := n.ask("Prepare", "Promise", message{Ballot: ballot})
		if !ok {
			continue
		}
		if last.Ballot > 0 { // that value may be chosen already
			value = last.Value
		}
		if _, ok := n.ask("Accept", "Accepted", message{ballot, vote{ballot, value}}); ok {
			break
		}
	}
	observe("decided", object{"slot": 1, "value": value})
	n.chosen = value
	close(n.done)
}

// newBallot returns a ballot that no node has used before.
func (n *node) newBallot() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state.Promised = (n.state.Promised/len(n.members)+1)*len(n.members) + n.me
	n.save()
	return n.state.Promised
}

// ask sends a message to all nodes, and returns the latest vote in the answers of a majority.
func (n *node) ask(kind, answerKind string, m message) (last vote, ok bool) {
	send(n.members, kind, m)
	timeout := time.After(150 * time.Millisecond)
	for senders := map[int]bool{}; len(senders) <= len(n.members)/2; {
		select {
		case a := <-n.answers:
			if a.kind == answerKind && a.Ballot == m.Ballot {
				senders[a.sender] = true
				if a.Vote.Ballot > last.Ballot {
					last = a.Vote
				}
			}
		case <-timeout:
			return last, false
		}
	}
	return last, true
}

func main() {
	serve(object{"name": "mynode", "operations": []string{"propose"}, "max_timeout": "300ms"})
}
