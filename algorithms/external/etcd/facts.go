// Derives Ballast's facts from the library's public status and from its writes.

package main

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

type status struct {
	hardState
	raft.SoftState
	lastIndex, applied uint64
}

type reporter struct {
	seen, shown status
	committed   uint64   // the highest commit index that was stated
	unsaved     []string // facts that wait for the write of a new term or vote
}

// report states a fact, but not before the term and vote that it rests on are written.
func (n *node) report(format string, arguments ...any) {
	if n.seen.term == n.disk.term && n.seen.vote == n.disk.vote {
		n.observe(format, arguments...)
	} else {
		n.unsaved = append(n.unsaved, fmt.Sprintf(format, arguments...))
	}
}

// watch reports the changes of the library's status. A Ready would show only the last of them.
func (n *node) watch() {
	s := n.raw.BasicStatus()
	was, is := n.seen, status{fromHardState(&s.HardState), s.SoftState, n.disk.lastIndex(), n.applied}
	newTerm, leads := is.term != was.term, is.RaftState == raft.StateLeader
	newRole := newTerm || is.RaftState != was.RaftState
	wasActive := was.RaftState == raft.StateLeader || was.RaftState == raft.StateCandidate
	if newRole && wasActive && !leads {
		n.report(`"stepped_down":{"term":%d}`, was.term)
	}
	n.seen = is
	if newTerm {
		n.report(`"term_started":{"term":%d}`, is.term)
	}
	if newTerm && is.vote == n.self {
		n.report(`"campaigned":{"term":%d}`, is.term)
	}
	if is.vote != raft.None && (newTerm || is.vote != was.vote) {
		n.report(`"vote_granted":{"term":%d,"candidate":%d}`, is.term, is.vote)
	}
	if newRole && leads {
		n.report(`"elected":{"term":%d}`, is.term)
	}
	// The checks judge a leader's commit by its membership, which may change before the next write.
	if leads && len(n.unsaved) == 0 && is.commit <= is.lastIndex {
		n.reportCommit(is.hardState)
	}
}

// Entry 1 is committed by definition, so its commit is not stated. Like a no-op, it is empty.
func (n *node) reportBootstrap() {
	n.observe(`"proposed":{"value":""}`)
	n.observe(`"appended":{"index":1,"term":1,"value":""}`)
	n.observe(`"decided":{"slot":1,"value":""}`)
}

func (n *node) reportCommit(h hardState) {
	if h.commit > n.committed && h.commit > 1 {
		n.committed = h.commit
		n.observe(`"committed":{"index":%d,"term":%d}`, h.commit, h.term)
	}
}

// A proposal is stated ahead, because others may decide it before this node's disk has it.
func (n *node) reportProposal(digest string) {
	n.add(`{"do":"observe","fact":{"proposed":{"value":"%s"}},"ahead":true}`, digest)
}

// reportRecord states the facts of a record that was written to a log of the given length.
func (n *node) reportRecord(r record, lastIndex uint64) {
	if r.term != 0 {
		for _, fact := range n.unsaved {
			n.observe("%s", fact)
		}
		n.unsaved = nil
	}
	if r.snapshot.index != 0 {
		n.reportSnapshot("snapshot_installed", r.snapshot)
	} else if len(r.entries) > 0 && r.entries[0].index <= lastIndex {
		n.observe(`"truncated":{"last_kept":%d}`, r.entries[0].index-1)
	}
	for _, e := range r.entries {
		if e.kind != raftpb.EntryNormal {
			n.reportProposal(e.digest()) // the library proposes some changes by itself
		}
		n.observe(`"appended":{"index":%d,"term":%d,"value":"%s"}`, e.index, e.term, e.digest())
	}
}

func (n *node) reportSnapshot(fact string, s snapshot) {
	n.observe(`"%s":{"index":%d,"term":%d,"content":"%s"}`, fact, s.index, s.term, s.data)
}

func (n *node) reportMembers(index uint64) {
	n.report(`"reconfigured":{"index":%d,"voters":%d,"outgoing":%d,"learners":%d}`, index,
		bits(n.members.voters...), bits(n.members.outgoing...), bits(n.members.learners...))
}

// changedState returns the answer's member "state", or nothing if the last one stands.
func (n *node) changedState() string {
	s := n.seen
	if s == n.shown {
		return ""
	}
	n.shown = s
	return fmt.Sprintf(`,"state":{"role":"%s","term":%d,"vote":%d,"last_index":%d,"commit":%d,`+
		`"applied":%d}`, s.RaftState, s.term, s.vote, s.lastIndex, s.commit, s.applied)
}
