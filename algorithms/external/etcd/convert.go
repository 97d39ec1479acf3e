// Converts between the plain structs and those of raftpb. Version 3.7 turned nearly every field
// and argument into a pointer; get, set and call accept both forms. An adapter for a single
// version needs none of this.

package main

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// get reads a T or *T through its address. A nil pointer reads as zero.
func get[T any](field any) *T {
	if value, ok := field.(*T); ok {
		return value
	}
	if value := *field.(**T); value != nil {
		return value
	}
	return new(T)
}

// set assigns a T or *T through its address.
func set[T any](field any, value *T) {
	if target, ok := field.(*T); ok {
		*target = *value
	} else {
		*field.(**T) = value
	}
}

// call calls a function that takes a T or *T.
func call[P, T any](function func(P) error, value *T) error {
	var argument P
	set(&argument, value)
	return function(argument)
}

func fromEntries[E any](list []E) []entry {
	entries := make([]entry, len(list))
	for i := range list {
		e := get[raftpb.Entry](&list[i])
		entries[i] = entry{*get[uint64](&e.Index), *get[uint64](&e.Term),
			*get[raftpb.EntryType](&e.Type), e.Data}
	}
	return entries
}

func setEntries[E any](list *[]E, entries []entry) {
	*list = make([]E, len(entries))
	for i := range entries {
		plain := entries[i]
		e := &raftpb.Entry{Data: plain.data}
		set(&e.Index, &plain.index)
		set(&e.Term, &plain.term)
		set(&e.Type, &plain.kind)
		set(&(*list)[i], e)
	}
}

func fromConfState(c *raftpb.ConfState) membership {
	return membership{c.Voters, c.VotersOutgoing, c.Learners, c.LearnersNext,
		*get[bool](&c.AutoLeave)}
}

func toConfState(m membership) *raftpb.ConfState {
	c := &raftpb.ConfState{Voters: m.voters, VotersOutgoing: m.outgoing, Learners: m.learners,
		LearnersNext: m.learnersNext}
	set(&c.AutoLeave, &m.autoLeave)
	return c
}

func fromSnapshot(field any) snapshot {
	s := get[raftpb.Snapshot](field)
	about := get[raftpb.SnapshotMetadata](&s.Metadata)
	return snapshot{*get[uint64](&about.Index), *get[uint64](&about.Term),
		fromConfState(get[raftpb.ConfState](&about.ConfState)), s.Data}
}

func toSnapshot(plain snapshot) *raftpb.Snapshot {
	s, about := &raftpb.Snapshot{Data: plain.data}, &raftpb.SnapshotMetadata{}
	set(&about.Index, &plain.index)
	set(&about.Term, &plain.term)
	set(&about.ConfState, toConfState(plain.membership))
	set(&s.Metadata, about)
	return s
}

func fromHardState(field any) hardState {
	h := get[raftpb.HardState](field)
	return hardState{*get[uint64](&h.Term), *get[uint64](&h.Vote), *get[uint64](&h.Commit)}
}

func toHardState(plain hardState) *raftpb.HardState {
	h := &raftpb.HardState{}
	set(&h.Term, &plain.term)
	set(&h.Vote, &plain.vote)
	set(&h.Commit, &plain.commit)
	return h
}

func fromMessage(field any) message {
	m := get[raftpb.Message](field)
	return message{*get[raftpb.MessageType](&m.Type), *get[uint64](&m.From), *get[uint64](&m.To),
		*get[uint64](&m.Term), *get[uint64](&m.Index), *get[uint64](&m.LogTerm),
		*get[uint64](&m.Commit), *get[uint64](&m.RejectHint), *get[bool](&m.Reject), m.Context,
		fromEntries(m.Entries), fromSnapshot(&m.Snapshot)}
}

func toMessage(plain message) *raftpb.Message {
	m := &raftpb.Message{Context: plain.context}
	set(&m.Type, &plain.kind)
	set(&m.From, &plain.from)
	set(&m.To, &plain.to)
	set(&m.Term, &plain.term)
	set(&m.Index, &plain.index)
	set(&m.LogTerm, &plain.logTerm)
	set(&m.Commit, &plain.commit)
	set(&m.RejectHint, &plain.hint)
	set(&m.Reject, &plain.reject)
	setEntries(&m.Entries, plain.entries)
	if plain.snapshot.index != 0 {
		set(&m.Snapshot, toSnapshot(plain.snapshot))
	}
	return m
}

func decodeChange(data []byte) *raftpb.ConfChangeV2 {
	change := &raftpb.ConfChangeV2{}
	check(unmarshal(data, change))
	return change
}

// store shows the library the log of a durable record.
func store(storage *raft.MemoryStorage, r record) {
	if r.snapshot.index != 0 {
		check(call(storage.ApplySnapshot, toSnapshot(r.snapshot)))
	}
	if len(r.entries) > 0 {
		entries := raft.Ready{}.Entries // of the type that this version uses
		setEntries(&entries, r.entries)
		check(storage.Append(entries))
	}
}
