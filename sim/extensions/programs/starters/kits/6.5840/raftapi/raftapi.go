// Package raftapi has the two types that a Raft of 2025 or later imports.
package raftapi

// Raft is the result of Make. Ballast ends the process at a crash, so nothing calls Kill.
type Raft interface {
	GetState() (term int, isLeader bool)
	Start(command any) (index, term int, isLeader bool)
	Snapshot(index int, snapshot []byte)
	PersistBytes() int
}

// ApplyMsg carries a committed command, or a snapshot.
type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	CommandIndex, SnapshotIndex, SnapshotTerm int
	Command                                   any
	Snapshot                                  []byte
}
