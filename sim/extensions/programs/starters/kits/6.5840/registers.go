// The service on top of the Raft: registers that clients read and write through the log.

package main

import (
	"encoding/json"
	"fmt"
	"sync"

	"6.5840/ballast"
	"6.5840/raftapi"
)

// A command enters the log as a string of JSON.
type command struct {
	Request   [3]int // client, session, sequence
	Operation string
	Key       int
	Value     int64
	Digest    string
}

type session struct {
	Sequence int
	Result   int64
}

// A snapshot is this struct as JSON.
type machine struct {
	Index     int
	Registers map[int]int64
	Sessions  map[string]session
}

type service struct {
	raft          anyRaft
	snapshotEvery int
	waiting       sync.Map // the requests that this node has passed to Start

	// Only the goroutine that reads applyCh uses these.
	machine
	stated int // the last index that the checks have heard of
}

func newService(snapshotEvery int, snapshot []byte) *service {
	s := &service{snapshotEvery: snapshotEvery}
	s.restore(snapshot)
	return s
}

func (s *service) restore(snapshot []byte) {
	s.machine = machine{Registers: map[int]int64{}, Sessions: map[string]session{}}
	if len(snapshot) > 0 && json.Unmarshal(snapshot, &s.machine) != nil {
		ballast.Fail("the Raft has returned a snapshot that no service gave it")
	}
}

func (s *service) onRequest(c command) {
	text, err := json.Marshal(c)
	ballast.Must(err)
	ballast.Observe("proposed", object{"value": c.Digest})
	s.waiting.Store(c.Request, true)
	if _, _, isLeader := s.raft.Start(string(text)); !isLeader {
		s.waiting.Delete(c.Request)
		ballast.Print(object{"do": "reply", "request": c.Request, "outcome": "redirect"})
	}
}

func (s *service) onApply(m raftapi.ApplyMsg) {
	switch {
	case m.SnapshotValid:
		// Until 2022, the service asked the Raft before it installed a snapshot.
		old, asks := s.raft.(interface{ CondInstallSnapshot(int, int, []byte) bool })
		if asks && !old.CondInstallSnapshot(m.SnapshotTerm, m.SnapshotIndex, m.Snapshot) {
			return
		}
		if s.restore(m.Snapshot); s.Index != m.SnapshotIndex {
			ballast.Fail("applyCh delivered the snapshot of index %d with SnapshotIndex %d",
				s.Index, m.SnapshotIndex)
		}
	case m.CommandValid && m.CommandIndex != s.Index+1:
		ballast.Fail("applyCh delivered index %d after index %d", m.CommandIndex, s.Index)
	case m.CommandValid:
		s.Index++
		s.execute(m.Command)
		if s.snapshotEvery > 0 && s.Index%s.snapshotEvery == 0 {
			snapshot, err := json.Marshal(s.machine)
			ballast.Must(err)
			s.raft.Snapshot(s.Index, snapshot)
		}
	}
}

func (s *service) execute(entry any) {
	var c command
	text, _ := entry.(string)
	isRequest := json.Unmarshal([]byte(text), &c) == nil
	if !isRequest { // an entry of the Raft's own, such as a new leader's no-op
		c.Digest = "no request"
		ballast.Observe("proposed", object{"value": c.Digest})
	}
	if s.Index > s.stated { // like the lab's tester, the service lets a snapshot take it back
		s.stated = s.Index
		ballast.Observe("decided", object{"slot": s.Index, "value": c.Digest})
	}
	if !isRequest {
		return
	}

	// A retry puts a request into the log again. The session lets it take effect only once.
	name, sequence := fmt.Sprint(c.Request[:2]), c.Request[2]
	latest := s.Sessions[name]
	if sequence > latest.Sequence {
		latest = session{Sequence: sequence}
		if c.Operation == "write" {
			s.Registers[c.Key] = c.Value
		} else {
			latest.Result = s.Registers[c.Key]
		}
		s.Sessions[name] = latest
	}
	if _, waits := s.waiting.LoadAndDelete(c.Request); waits && sequence == latest.Sequence {
		ballast.Print(object{"do": "reply", "request": c.Request, "value": latest.Result})
	}
}
