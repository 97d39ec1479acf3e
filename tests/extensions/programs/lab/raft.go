// A compact Raft with snapshots, written against the interface of MIT 6.5840 in 2025.
package raft

import (
	"bytes"
	"fmt"
	"math/rand"
	"sort"
	"sync"
	"time"

	"6.5840/labgob"
	"6.5840/labrpc"
	"6.5840/raftapi"
	tester "6.5840/tester1"
)

type Entry struct {
	Term    int
	Command any
}

// Args serves all calls. Index and LogTerm name the entry before Entries, or the last one.
type Args struct {
	Term, From, Index, LogTerm, Commit int
	Entries                            []Entry
	Snapshot                           []byte
}

type Reply struct {
	Term, Index int
	OK          bool
}

type durable struct {
	Term, Vote int
	First      int // the index of Log[0], which is the last entry of the snapshot
	Log        []Entry
}

type Raft struct {
	mu        sync.Mutex
	committed *sync.Cond
	peers     []*labrpc.ClientEnd
	me        int
	persister *tester.Persister
	durable
	snapshot    []byte
	leads       bool
	commit      int
	deadline    time.Time
	next, match []int
}

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister,
	applyCh chan raftapi.ApplyMsg) raftapi.Raft {
	rf := &Raft{peers: peers, me: me, persister: persister, snapshot: persister.ReadSnapshot()}
	if state := persister.ReadRaftState(); len(state) == 0 {
		rf.Vote, rf.Log = -1, []Entry{{}}
	} else if err := labgob.NewDecoder(bytes.NewReader(state)).Decode(&rf.durable); err != nil {
		panic(err)
	}
	fmt.Println("starting in term", rf.Term) // students log to standard output
	rf.committed, rf.commit = sync.NewCond(&rf.mu), rf.First
	rf.postpone()
	go rf.apply(applyCh, rf.First)
	go rf.tick()
	return rf
}

func (rf *Raft) lock() func()         { rf.mu.Lock(); return rf.mu.Unlock }
func (rf *Raft) last() int            { return rf.First + len(rf.Log) - 1 }
func (rf *Raft) termAt(index int) int { return rf.Log[index-rf.First].Term }
func (rf *Raft) PersistBytes() int    { return rf.persister.RaftStateSize() }

func (rf *Raft) postpone() {
	rf.deadline = time.Now().Add(time.Duration(300+rand.Intn(300)) * time.Millisecond)
}

func (rf *Raft) persist() {
	var state bytes.Buffer
	if err := labgob.NewEncoder(&state).Encode(rf.durable); err != nil {
		panic(err)
	}
	rf.persister.Save(state.Bytes(), rf.snapshot)
}

// isCurrent adopts a newer term, and says whether the term is the current one.
func (rf *Raft) isCurrent(term int) bool {
	if term > rf.Term {
		rf.Term, rf.Vote, rf.leads = term, -1, false
		rf.persist()
	}
	return term == rf.Term
}

func (rf *Raft) GetState() (int, bool) {
	defer rf.lock()()
	return rf.Term, rf.leads
}

func (rf *Raft) Start(command any) (int, int, bool) {
	defer rf.lock()()
	if rf.leads {
		rf.Log = append(rf.Log, Entry{rf.Term, command})
		rf.persist()
		rf.replicate()
	}
	return rf.last(), rf.Term, rf.leads
}

func (rf *Raft) Snapshot(index int, snapshot []byte) {
	defer rf.lock()()
	if index > rf.First {
		rf.Log, rf.First, rf.snapshot = rf.Log[index-rf.First:], index, snapshot
		rf.persist()
	}
}

func (rf *Raft) tick() {
	for ; ; time.Sleep(time.Duration(80+rand.Intn(40)) * time.Millisecond) {
		rf.mu.Lock()
		if rf.leads {
			rf.postpone()
			rf.replicate()
		} else if time.Now().After(rf.deadline) {
			rf.campaign()
		}
		rf.mu.Unlock()
	}
}

// call runs `then` under the lock, if the reply arrives in the term of the call.
func (rf *Raft) call(peer int, method string, args Args, then func(Reply)) {
	var reply Reply
	if peer != rf.me && rf.peers[peer].Call("Raft."+method, &args, &reply) {
		defer rf.lock()()
		if rf.isCurrent(reply.Term) && args.Term == rf.Term {
			then(reply)
		}
	}
}

func (rf *Raft) campaign() {
	rf.Term, rf.Vote = rf.Term+1, rf.me
	rf.persist()
	rf.postpone()
	args := Args{Term: rf.Term, From: rf.me, Index: rf.last(), LogTerm: rf.termAt(rf.last())}
	votes := 1
	for peer := range rf.peers {
		go rf.call(peer, "RequestVote", args, func(reply Reply) {
			if !reply.OK {
				return
			}
			if votes++; votes == len(rf.peers)/2+1 {
				rf.leads, rf.next, rf.match = true, nil, make([]int, len(rf.peers))
				for range rf.peers {
					rf.next = append(rf.next, rf.last()+1)
				}
				rf.replicate()
			}
		})
	}
}

func (rf *Raft) RequestVote(args *Args, reply *Reply) {
	defer rf.lock()()
	mine := rf.termAt(rf.last())
	upToDate := args.LogTerm > mine || args.LogTerm == mine && args.Index >= rf.last()
	if rf.isCurrent(args.Term) && (rf.Vote == -1 || rf.Vote == args.From) && upToDate {
		rf.Vote, reply.OK = args.From, true
		rf.persist()
		rf.postpone()
	}
	reply.Term = rf.Term
}

func (rf *Raft) replicate() {
	for peer := range rf.peers {
		peer := peer
		args := Args{Term: rf.Term, From: rf.me, Index: rf.next[peer] - 1, Commit: rf.commit}
		if args.Index < rf.First {
			args.Index, args.Snapshot = rf.First, rf.snapshot
		}
		args.LogTerm = rf.termAt(args.Index)
		args.Entries = append(args.Entries, rf.Log[args.Index+1-rf.First:]...)
		go rf.call(peer, "AppendEntries", args, func(reply Reply) { rf.onAppended(peer, reply) })
	}
}

func (rf *Raft) onAppended(peer int, reply Reply) {
	if reply.Index < rf.match[peer] {
		reply.Index = rf.match[peer]
	}
	rf.next[peer] = reply.Index + 1
	if !reply.OK {
		return
	}
	rf.match[peer], rf.match[rf.me] = reply.Index, rf.last()
	held := append([]int{}, rf.match...)
	sort.Ints(held)
	if index := held[(len(held)-1)/2]; index > rf.commit && rf.termAt(index) == rf.Term {
		rf.commit = index
		rf.committed.Signal()
	}
}

func (rf *Raft) AppendEntries(args *Args, reply *Reply) {
	defer rf.lock()()
	current := rf.isCurrent(args.Term)
	reply.Term, reply.Index = rf.Term, rf.commit // the committed entries are sure to match
	if !current {
		return
	}
	rf.postpone()
	index := args.Index
	if index < rf.First {
		return
	}
	if index > rf.last() || rf.termAt(index) != args.LogTerm {
		if args.Snapshot == nil {
			return
		}
		rf.Log, rf.First, rf.commit = []Entry{{Term: args.LogTerm}}, index, index
		rf.snapshot = args.Snapshot
		rf.persist()
	}
	for _, entry := range args.Entries {
		if index++; index > rf.last() || rf.termAt(index) != entry.Term {
			rf.Log = append(rf.Log[:index-rf.First], entry)
		}
	}
	if len(args.Entries) > 0 {
		rf.persist()
	}
	for rf.commit < args.Commit && rf.commit < index {
		rf.commit++
	}
	rf.committed.Signal()
	reply.OK, reply.Index = true, index
}

func (rf *Raft) apply(applyCh chan raftapi.ApplyMsg, applied int) {
	for {
		rf.mu.Lock()
		for applied >= rf.commit {
			rf.committed.Wait()
		}
		var m raftapi.ApplyMsg
		if applied++; applied <= rf.First {
			applied = rf.First
			m.SnapshotValid, m.Snapshot = true, rf.snapshot
			m.SnapshotIndex, m.SnapshotTerm = applied, rf.termAt(applied)
		} else {
			m.CommandValid, m.Command = true, rf.Log[applied-rf.First].Command
			m.CommandIndex = applied
		}
		rf.mu.Unlock()
		applyCh <- m
	}
}
