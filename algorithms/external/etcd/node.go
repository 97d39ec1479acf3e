// The application around a RawNode: the Ready loop, the disk and the state machine.

package main

import (
	"io"
	"log"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

const (
	tickInterval  = 40 * time.Millisecond
	electionTicks = 5
)

// A node is one life of a server.
type node struct {
	effects
	reporter
	clients
	self, snapshotAfter uint64
	raw                 *raft.RawNode
	storage             *raft.MemoryStorage // the durable log, as the library sees it
	disk                record              // all records merged, including unflushed ones
	flushes             []func()            // the continuations of unflushed writes, oldest first
	busy                bool                // a Ready awaits its Advance
	registers           registers
	members             membership
	applied             uint64
	applyLag            time.Duration
	applies             []func() // the committed batches that wait, oldest first
}

func boot(event json) *node {
	options, seed := event.get("options"), event.get("seed").number()
	n := &node{self: event.get("self").number(), storage: raft.NewMemoryStorage(),
		snapshotAfter: options.get("snapshot_after").number(), clients: newClients(seed),
		applyLag: time.Duration(options.get("apply_lag_ms").number()) * time.Millisecond}
	for each := event.get("journal").first(); each != ""; each = each.skip() {
		n.disk.merge(readRecord(each.get("body")))
	}
	if n.disk.term == 0 {
		n.bootstrap(readList(event.get("members"), json.number), options.get("voters").number())
	}
	store(n.storage, n.disk)
	check(call(n.storage.SetHardState, toHardState(n.disk.hardState)))
	n.seen.hardState = n.disk.hardState
	n.reportCommit(n.disk.hardState)
	n.restore(n.disk.snapshot)

	config := &raft.Config{ID: n.self, Storage: n.storage, Applied: n.applied,
		ElectionTick: electionTicks, HeartbeatTick: 1, MaxSizePerMsg: 1024, MaxInflightMsgs: 16,
		CheckQuorum: true, PreVote: options.get("pre_vote").isTrue(),
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}}
	if bytes := options.get("message_bytes").number(); bytes > 0 {
		config.MaxSizePerMsg = bytes
	}
	prepareLibrary(config, int64(seed))
	n.raw = must(raft.NewRawNode(config))
	n.setTick(0) // nodes that tick in step would split their votes
	return n
}

// bootstrap gives every member the same snapshot at index 1, as NewRawNode recommends.
func (n *node) bootstrap(members []uint64, voters uint64) {
	first := snapshot{index: 1, term: 1, membership: membership{voters: members}}
	if voters > 0 && voters < uint64(len(members)) {
		first.voters, first.learners = members[:voters], members[voters:]
	}
	n.persist("Snapshot", record{hardState{term: 1, commit: 1}, nil, first})
	n.reportBootstrap()
}

func (n *node) setTick(earliest time.Duration) {
	n.add(`{"do":"timer","timer":"tick","after":%d,"max_after":%d}`, earliest, tickInterval)
}

func (n *node) tick() {
	n.raw.Tick()
	n.setTick(tickInterval)
	n.handOverIfDemoted()
}

func (n *node) receive(event json) {
	if kind := event.get("type").text(); kind != "Flushed" {
		n.step(readMessage(kind, event.get("from").number(), n.self, event.get("body")))
	} else if event.get("body").get("life").number() == n.life {
		oldest := n.flushes[0]
		n.flushes = n.flushes[1:]
		oldest()
	}
}

func (n *node) step(m message) {
	_ = call(n.raw.Step, toMessage(m)) // a refused message is a lost message
	n.watch()
}

// send sends a message at once, or when all writes so far are durable.
func (n *node) send(m message, atOnce bool) {
	ahead := ""
	if atOnce {
		ahead = `,"ahead":true`
	}
	n.add(`{"do":"send","to":%d,"type":"%s","body":%s%s}`, m.to, m.kind, m.body(n.self), ahead)
	if m.kind == raftpb.MsgSnap {
		n.afterFlush(func() { n.raw.ReportSnapshot(m.to, raft.SnapshotFinish) })
	}
}

// drain handles all the work that the library has ready.
func (n *node) drain() {
	for n.watch(); !n.busy && n.raw.HasReady(); n.watch() {
		ready := n.raw.Ready()
		n.confirmReads(ready.ReadStates)
		if *async {
			n.handleAsync(&ready)
		} else {
			n.handle(&ready)
		}
	}
	n.answerReads()
}

// handle writes, sends, applies and advances. As under raft.Node, the library receives messages and
// ticks while the disk writes.
func (n *node) handle(ready *raft.Ready) {
	n.busy = true
	r := record{fromHardState(&ready.HardState), fromEntries(ready.Entries),
		fromSnapshot(&ready.Snapshot)}
	wrote := n.write(r)
	for i := range ready.Messages {
		n.send(fromMessage(&ready.Messages[i]), false)
	}
	finish := func() {
		store(n.storage, r)
		n.applyLater(fromEntries(ready.CommittedEntries), func() {})
		if changesMembers(fromEntries(ready.CommittedEntries)) {
			n.applyQueued() // after Advance, the library may campaign with the members that it has
		}
		n.raw.Advance(*ready)
		n.busy = false
	}
	if wrote {
		n.afterFlush(finish)
	} else {
		finish()
	}
}

// afterFlush calls a function when all writes so far are durable.
func (n *node) afterFlush(then func()) {
	n.flushes = append(n.flushes, then)
	n.add(`{"do":"send","to":%d,"type":"Flushed","body":{"life":%d}}`, n.self, n.life)
}

// write saves a record, and returns whether that needs a flush. As raft.MustSync allows, a new
// commit index alone needs none: the next record carries it.
func (n *node) write(r record) (wrote bool) {
	if r.term == 0 {
		r.hardState = n.disk.hardState
	}
	wrote = true
	switch state, entries := (record{hardState: r.hardState}), (record{entries: r.entries}); {
	case r.snapshot.index != 0:
		n.save("Snapshot", r)
	case len(r.entries) == 0 && r.term == n.disk.term && r.vote == n.disk.vote:
		n.disk.commit, wrote = r.commit, false
	case len(r.entries) == 0:
		n.save("HardState", r)
	case *writeOrder == "state-first":
		n.save("HardState", state)
		n.save("Entries", entries)
	case *writeOrder == "entries-first":
		n.save("Entries", entries)
		n.save("HardState", state)
	default:
		n.save("Entries", r)
	}
	n.reportCommit(r.hardState)
	return wrote
}

// save persists a record of the library. The facts follow at once, so that a torn write cannot
// separate them from the record.
func (n *node) save(name string, r record) {
	last := n.disk.lastIndex()
	n.persist(name, r)
	n.reportRecord(r, last)
	if r.snapshot.index != 0 {
		n.restore(r.snapshot)
	}
}

func (n *node) persist(name string, r record) {
	n.add(`{"do":"persist","type":"%s","body":%s,"replaces":%t}`, name, r, r.snapshot.index != 0)
	n.disk.merge(r)
}

func (n *node) restore(s snapshot) {
	n.registers, n.members, n.applied = loadRegisters(s.data), s.membership, s.index
	n.reportMembers(0)
}

// applyLater queues a batch for the state machine, and calls `then` once it is applied.
func (n *node) applyLater(entries []entry, then func()) {
	if len(entries) == 0 {
		then()
		return
	}
	n.applies = append(n.applies, func() {
		n.apply(entries)
		then()
	})
	if n.applyLag == 0 {
		n.applyQueued()
	} else if len(n.applies) == 1 {
		n.add(`{"do":"timer","timer":"apply","after":0,"max_after":%d}`, n.applyLag)
	}
}

func (n *node) applyQueued() {
	for len(n.applies) > 0 {
		oldest := n.applies[0]
		n.applies = n.applies[1:]
		oldest()
	}
}

func changesMembers(entries []entry) bool {
	for _, e := range entries {
		if e.kind != raftpb.EntryNormal {
			return true
		}
	}
	return false
}

func (n *node) apply(entries []entry) {
	for _, e := range entries {
		if e.index <= n.applied {
			continue // a snapshot has overtaken the queue
		}
		n.applied = e.index
		n.observe(`"decided":{"slot":%d,"value":"%s"}`, e.index, e.digest())
		if e.kind != raftpb.EntryNormal {
			n.applyChange(e)
		} else if len(e.data) > 0 {
			n.answer(n.registers.execute(e.data))
		}
	}
	if n.snapshotAfter > 0 && n.applied-n.disk.snapshot.index >= n.snapshotAfter {
		n.takeSnapshot()
	}
}

func (n *node) applyChange(e entry) {
	n.members = fromConfState(n.raw.ApplyConfChange(decodeChange(e.data)))
	n.reportMembers(e.index)
	n.watch()
}

func (n *node) takeSnapshot() {
	covered := n.applied - n.disk.snapshot.index
	s := snapshot{n.applied, n.disk.entries[covered-1].term, n.members, n.registers.save()}
	n.persist("Snapshot", record{n.disk.hardState, n.disk.entries[covered:], s})
	n.reportSnapshot("snapshot_taken", s)
	n.afterFlush(func() {
		must(n.storage.CreateSnapshot(s.index, toConfState(s.membership), s.data))
		check(n.storage.Compact(s.index - n.snapshotAfter/2))
	})
}
