// The library's data as plain structs, and their form in messages and records.

package main

import (
	"encoding/hex"
	"fmt"
	"strings"

	"go.etcd.io/raft/v3/raftpb"
)

// An entry holds a client's command, a membership change, or nothing.
type entry struct {
	index, term uint64
	kind        raftpb.EntryType
	data        []byte
}

const changePrefix = "change:"

func (e entry) text() string {
	if e.kind == raftpb.EntryNormal {
		return string(e.data)
	}
	return changePrefix + hex.EncodeToString(e.data)
}

// digest names the entry's content in facts.
func (e entry) digest() string {
	digest, _, _ := strings.Cut(e.text(), " ")
	return digest
}

func (e entry) String() string { return fmt.Sprintf(`[%d,%d,"%s"]`, e.index, e.term, e.text()) }

func readEntry(j json) entry {
	index := j.first()
	term := index.skip()
	text := term.skip().text()
	if !strings.HasPrefix(text, changePrefix) {
		return entry{index.number(), term.number(), raftpb.EntryNormal, []byte(text)}
	}
	change := must(hex.DecodeString(text[len(changePrefix):]))
	return entry{index.number(), term.number(), raftpb.EntryConfChangeV2, change}
}

type membership struct {
	voters, outgoing, learners, learnersNext []uint64
	autoLeave                                bool
}

// bits returns a set of nodes with n1 as the lowest bit.
func bits(nodes ...uint64) (set uint64) {
	for _, node := range nodes {
		set |= 1 << (node - 1)
	}
	return set
}

// A snapshot with index 0 is absent.
type snapshot struct {
	index, term uint64
	membership
	data []byte
}

func (s snapshot) String() string {
	return fmt.Sprintf(`{"index":%d,"term":%d,"voters":%s,"outgoing":%s,"learners":%s,`+
		`"learners_next":%s,"auto_leave":%t,"data":"%s"}`, s.index, s.term, writeList(s.voters),
		writeList(s.outgoing), writeList(s.learners), writeList(s.learnersNext), s.autoLeave, s.data)
}

func readSnapshot(j json) snapshot {
	nodes := func(key string) []uint64 { return readList(j.get(key), json.number) }
	members := membership{nodes("voters"), nodes("outgoing"), nodes("learners"),
		nodes("learners_next"), j.get("auto_leave").isTrue()}
	return snapshot{j.get("index").number(), j.get("term").number(), members,
		[]byte(j.get("data").text())}
}

// A hardState with term 0 is absent.
type hardState struct{ term, vote, commit uint64 }

// A record is one atomic write. A record with a snapshot replaces the log.
type record struct {
	hardState
	entries  []entry
	snapshot snapshot
}

// merge makes r the state of a disk that held r and has written next.
func (r *record) merge(next record) {
	if next.term != 0 {
		r.hardState = next.hardState
	}
	if next.snapshot.index != 0 {
		r.snapshot, r.entries = next.snapshot, nil
	}
	if len(next.entries) > 0 {
		r.entries = append(r.entries[:next.entries[0].index-r.snapshot.index-1], next.entries...)
	}
}

func (r record) lastIndex() uint64 { return r.snapshot.index + uint64(len(r.entries)) }

func (r record) String() string {
	return fmt.Sprintf(`{"term":%d,"vote":%d,"commit":%d%s}`, r.term, r.vote, r.commit,
		writePayload(r.entries, r.snapshot))
}

func readRecord(j json) record {
	return record{hardState{j.get("term").number(), j.get("vote").number(), j.get("commit").number()},
		readList(j.get("entries"), readEntry), readSnapshot(j.get("snapshot"))}
}

func writePayload(entries []entry, s snapshot) (members string) {
	if len(entries) > 0 {
		members = `,"entries":` + writeList(entries)
	}
	if s.index != 0 {
		members += `,"snapshot":` + s.String()
	}
	return members
}

type message struct {
	kind                                         raftpb.MessageType
	from, to, term, index, logTerm, commit, hint uint64
	reject                                       bool
	context                                      []byte
	entries                                      []entry
	snapshot                                     snapshot
}

// body leaves out the fields that are zero.
func (m *message) body(sender uint64) []byte {
	body := fmt.Appendf(make([]byte, 0, 128), `{"term":%d`, m.term)
	number := func(format string, value uint64) {
		if value != 0 {
			body = fmt.Appendf(body, format, value)
		}
	}
	number(`,"index":%d`, m.index)
	number(`,"log_term":%d`, m.logTerm)
	number(`,"commit":%d`, m.commit)
	number(`,"hint":%d`, m.hint)
	if m.from != sender {
		number(`,"origin":%d`, m.from) // of a forwarded message
	}
	if m.reject {
		body = append(body, `,"reject":true`...)
	}
	if len(m.context) > 0 {
		body = fmt.Appendf(body, `,"context":"%x"`, m.context)
	}
	return append(append(body, writePayload(m.entries, m.snapshot)...), '}')
}

func readMessage(kind string, from, to uint64, j json) message {
	if origin := j.get("origin"); origin != "" {
		from = origin.number()
	}
	return message{raftpb.MessageType(raftpb.MessageType_value[kind]), from, to,
		j.get("term").number(), j.get("index").number(), j.get("log_term").number(),
		j.get("commit").number(), j.get("hint").number(), j.get("reject").isTrue(),
		must(hex.DecodeString(j.get("context").text())),
		readList(j.get("entries"), readEntry), readSnapshot(j.get("snapshot"))}
}
