// Package tester replaces the parts of the lab's tester that a Raft uses.
package tester

import (
	"bytes"
	"sync"

	"6.5840/ballast"
)

// Saved is a record of the node's journal. Each record replaces the one before.
type Saved struct{ State, Snapshot []byte }

// Persister saves atomically and returns at once, as in the lab. Ballast holds later messages and
// replies back until the record is on disk.
type Persister struct {
	mu    sync.Mutex
	saved Saved
}

// Restore returns a persister that holds the last record before a crash.
func Restore(saved Saved) *Persister { return &Persister{saved: saved} }

func clone(data []byte) []byte { return append([]byte{}, data...) }

func (p *Persister) read() Saved {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.saved
}

// write needs the lock.
func (p *Persister) write(state, snapshot []byte) {
	if bytes.Equal(state, p.saved.State) && bytes.Equal(snapshot, p.saved.Snapshot) {
		return
	}
	p.saved = Saved{clone(state), clone(snapshot)}
	ballast.Print(ballast.Object{
		"do": "persist", "type": "Saved", "body": p.saved, "replaces": true,
	})
}

func (p *Persister) Save(state, snapshot []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.write(state, snapshot)
}

func (p *Persister) ReadRaftState() []byte { return clone(p.read().State) }
func (p *Persister) ReadSnapshot() []byte  { return clone(p.read().Snapshot) }
func (p *Persister) RaftStateSize() int    { return len(p.read().State) }
func (p *Persister) SnapshotSize() int     { return len(p.read().Snapshot) }

// The lab had the next two methods until 2022.

func (p *Persister) SaveStateAndSnapshot(state, snapshot []byte) { p.Save(state, snapshot) }

func (p *Persister) SaveRaftState(state []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.write(state, p.saved.Snapshot)
}
