// Serves the requests of clients and of the operator.

package main

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

type read struct {
	request, key string
	index        uint64
}

type clients struct {
	life, attempts uint64          // together they make the context of each ReadIndex unique
	writes         map[string]bool // the requests that this node has proposed
	unconfirmed    map[string]read // by context
	confirmed      []read          // waiting for the state machine to reach their index
	handOvers      int
}

func newClients(seed uint64) clients {
	return clients{life: seed % 1e9, writes: map[string]bool{}, unconfirmed: map[string]read{}}
}

// serve lets any node read through ReadIndex. Everything else is for the leader.
func (n *node) serve(event json) {
	request := writeList(readList(event.get("request"), json.literal))
	switch operation := event.get("operation").text(); {
	case operation == "read" && n.seen.Lead != raft.None:
		n.attempts++
		context := fmt.Sprintf("%x.%x", n.life, n.attempts)
		n.unconfirmed[context] = read{request: request, key: event.get("key").literal()}
		n.raw.ReadIndex([]byte(context))
	case n.seen.RaftState != raft.StateLeader:
		n.add(`{"do":"reply","request":%s,"outcome":"redirect","leader":%d}`, request, n.seen.Lead)
	case operation == "administer":
		n.administer(event.get("command").text(), event.get("value").number())
	case n.raw.Propose(command(request, event)) == nil:
		n.writes[request] = true
		n.reportProposal(event.get("digest").text())
	}
}

func (n *node) answer(request, result string) {
	if n.writes[request] && result != "" {
		n.reply(request, result)
	}
	delete(n.writes, request)
}

func (n *node) confirmReads(states []raft.ReadState) {
	for _, state := range states {
		if r, open := n.unconfirmed[string(state.RequestCtx)]; open {
			delete(n.unconfirmed, string(state.RequestCtx))
			r.index = state.Index
			n.confirmed = append(n.confirmed, r)
		}
	}
}

func (n *node) answerReads() {
	for len(n.confirmed) > 0 && n.confirmed[0].index <= n.applied {
		n.reply(n.confirmed[0].request, n.registers.read(n.confirmed[0].key))
		n.confirmed = n.confirmed[1:]
	}
}

func (n *node) administer(command string, value uint64) {
	switch voters := bits(n.members.voters...); command {
	case "transfer_leadership":
		n.handOver(value)
	case "add_voter":
		n.reconfigure(voters|bits(value), raft.None)
	case "add_learner":
		n.reconfigure(voters&^bits(value), raft.None)
	case "remove":
		n.reconfigure(voters&^bits(value), value)
	case "set_voters":
		n.reconfigure(value, raft.None)
	}
}

// reconfigure proposes new voters; the other members become learners. The library uses joint
// consensus for more than one change. A removed node never returns: the library forbids that.
func (n *node) reconfigure(voters, removed uint64) {
	changes := ""
	for _, members := range [][]uint64{n.members.learners, n.members.voters} {
		for _, id := range members {
			switch was, is := bits(n.members.voters...)&bits(id) != 0, voters&bits(id) != 0; {
			case id == removed:
				changes += fmt.Sprint(" r", id)
			case is && !was:
				changes += fmt.Sprint(" v", id)
			case was && !is:
				changes += fmt.Sprint(" l", id)
			}
		}
	}
	if changes != "" && voters&(bits(n.members.voters...)|bits(n.members.learners...)) != 0 {
		change := &raftpb.ConfChangeV2{Changes: must(raftpb.ConfChangesFromString(changes))}
		_ = n.raw.ProposeConfChange(change) // the operator gets no answer
	}
}

// handOver transfers the leadership to a node, or to each other voter in turn.
func (n *node) handOver(to uint64) {
	for voters := n.members.voters; to == raft.None; n.handOvers++ {
		if next := voters[n.handOvers%len(voters)]; next != n.self || len(voters) == 1 {
			to = next
		}
	}
	n.raw.TransferLeader(to)
}

// By default, the library leaves it to the application to depose a leader that is no voter.
func (n *node) handOverIfDemoted() {
	demoted := (bits(n.members.voters...)|bits(n.members.outgoing...))&bits(n.self) == 0
	if s := n.raw.BasicStatus(); demoted && s.Lead == n.self && s.LeadTransferee == raft.None {
		n.handOver(raft.None)
	}
}
