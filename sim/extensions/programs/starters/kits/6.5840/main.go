// Runs a Raft of MIT's 6.5840 as a node of Ballast. Each incarnation of a node is a new process.
package main

import (
	"encoding/json"
	"io"
	"math/rand"
	"os"
	"reflect"

	"6.5840/ballast"
	"6.5840/labrpc"
	"6.5840/raft"
	"6.5840/raftapi"
	tester "6.5840/tester1"
)

type object = ballast.Object

var hello = object{
	"protocol":    1,
	"name":        "mynode",
	"operations":  []string{"read", "write"},
	"max_timeout": "1s", // the longest election timeout
	"options":     object{"snapshot_every": "Entries per snapshot, or 0 for none; default 10."},
	"vary":        object{"snapshot_every": []int{0, 3, 10}},

	"removes_duplicates": true,
}

type event struct {
	Event, Type string
	Self, From  int
	Members     []int
	Seed        int64
	Options     struct {
		SnapshotEvery int `json:"snapshot_every"`
	}
	Journal []struct{ Body tester.Saved }
	Body    labrpc.Body
	command
}

// The methods that a Raft has had since 2021.
type anyRaft interface {
	GetState() (int, bool)
	Start(any) (int, int, bool)
	Snapshot(int, []byte)
}

func boot(e *event) (*service, *labrpc.Network) {
	rand.Seed(e.Seed) // before Go 1.20, all nodes would draw the same timeouts
	traffic := make(chan bool, 1)
	network := labrpc.NewNetwork(e.Seed, func() {
		select {
		case traffic <- true:
		default:
		}
	})
	var peers []*labrpc.ClientEnd
	var me int
	for i, member := range e.Members {
		peers = append(peers, network.End(member))
		if member == e.Self {
			me = i
		}
	}
	var saved tester.Saved
	for _, record := range e.Journal {
		saved = record.Body
	}

	s := newService(e.Options.SnapshotEvery, saved.Snapshot)
	applied := channelOf(raft.Make)
	s.raft = raft.Make(peers, me, tester.Restore(saved), applied)
	go func() {
		for message := range applied {
			s.onApply(converted(message))
		}
	}()
	go watch(s.raft, traffic)
	return s, network
}

// channelOf makes the channel that Make expects: until 2024, a Raft declared ApplyMsg itself.
func channelOf[M, R any](func([]*labrpc.ClientEnd, int, *tester.Persister, chan M) R) chan M {
	return make(chan M)
}

func converted(message any) (result raftapi.ApplyMsg) {
	from, to := reflect.ValueOf(message), reflect.ValueOf(&result).Elem()
	for i := 0; i < to.NumField(); i++ {
		if field := from.FieldByName(to.Type().Field(i).Name); field.IsValid() {
			to.Field(i).Set(field)
		}
	}
	return result
}

// watch states who leads. A Raft may send while it holds its lock, so watch has its own goroutine.
func watch(r anyRaft, traffic chan bool) {
	lastTerm, wasLeader := 0, false
	for range traffic {
		term, isLeader := r.GetState()
		if term == lastTerm && isLeader == wasLeader {
			continue
		}
		if wasLeader {
			ballast.Observe("stepped_down", object{"term": lastTerm})
		}
		role := "follower" // or candidate: GetState does not tell
		if isLeader {
			role = "leader"
			ballast.Observe("elected", object{"term": term})
		}
		ballast.Print(object{"state": object{"role": role, "term": term}})
		lastTerm, wasLeader = term, isLeader
	}
}

func main() {
	var s *service
	var network *labrpc.Network
	for in := json.NewDecoder(os.Stdin); ; {
		var e event
		e.Options.SnapshotEvery = 10
		err := in.Decode(&e)
		if err == io.EOF {
			return
		}
		ballast.Must(err)
		switch e.Event {
		case "hello":
			ballast.Print(hello)
		case "boot":
			s, network = boot(&e)
		case "request":
			go s.onRequest(e.command)
		case "message":
			go network.Deliver(s.raft, e.From, e.Type, e.Body)
		}
	}
}
