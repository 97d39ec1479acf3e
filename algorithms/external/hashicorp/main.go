// This program runs hashicorp/raft, unmodified, as a node of Ballast. The library keeps its
// goroutines, its timers and its NetworkTransport, so a scenario must say "threads": true.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"reflect"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Two flags are the controls of findings: each takes the cause of one away from the library.
var (
	noFastPath = flag.Bool("no-fast-path", false, "let the main loop handle heartbeats")
	atomicVote = flag.Bool("atomic-vote", false, "write the two keys of a vote as one record")
	verbose    = flag.Bool("log", false, "write the library's log to standard error")
)

type event struct {
	command
	Event, Type, Command string
	Self, From, Seed     uint64
	Members              []uint64
	Body                 segment
	Journal              []struct{ Body record }
	Options              struct {
		Voters        uint
		SnapshotAfter uint64 `json:"snapshot_after"`
		PreVote       bool   `json:"pre_vote"`
		LogReads      bool   `json:"log_reads"`
	}
}

var (
	boot    event                     // each life is a new process
	library atomic.Pointer[raft.Raft] // nil until the library has started
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func encode(value any) []byte { return must(json.Marshal(value)) }

// A server's number is also its ID and its address.
func idOf(node uint64) raft.ServerID           { return raft.ServerID(fmt.Sprint(node)) }
func addressOf(node uint64) raft.ServerAddress { return raft.ServerAddress(idOf(node)) }
func nodeAt(address raft.ServerAddress) uint64 {
	node, _ := strconv.ParseUint(string(address), 10, 64)
	return node
}

func hello(line []byte) string {
	refusal := "null"
	if json.Unmarshal(line, new(event)) != nil {
		refusal = `"voters and snapshot_after take a whole number, the others true or false"`
	}
	return `{"protocol":1,"name":"hashicorp","summary":"Registers on hashicorp/raft.",` +
		`"operations":["read","write","cas","administer"],` +
		`"max_timeout":"400ms","removes_duplicates":true,` +
		`"vary":{"snapshot_after":[0,0,3,10,40],"pre_vote":[false,true],` +
		`"log_reads":[false,true]},` +
		`"options":{"voters":"The number of initial voters; 0 for all. The others are learners.",` +
		`"snapshot_after":"The number of entries between snapshots; 0 for never.",` +
		`"log_reads":"Whether reads go through the log, and not through VerifyLeader.",` +
		`"pre_vote":"Whether an election begins with a pre-vote; ignored before version 1.7."},` +
		`"error":` + refusal + `}`
}

func configure() *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID, c.ShutdownOnRemove = idOf(boot.Self), false // a demoted leader stays as a learner
	// These three times are a fifth of the defaults.
	c.HeartbeatTimeout, c.ElectionTimeout = 200*time.Millisecond, 200*time.Millisecond
	c.LeaderLeaseTimeout = 100 * time.Millisecond
	if n := boot.Options.SnapshotAfter; n > 0 {
		c.SnapshotThreshold, c.TrailingLogs, c.SnapshotInterval = n, n/2+1, 100*time.Millisecond
	}
	if field := reflect.ValueOf(c).Elem().FieldByName("PreVoteDisabled"); field.IsValid() {
		field.SetBool(!boot.Options.PreVote)
	}
	if c.LogOutput = os.Stderr; !*verbose {
		c.LogOutput, c.LogLevel = io.Discard, "ERROR"
	}
	return c
}

// withoutFastPath ignores the handler of heartbeats, as the interface of transports allows.
type withoutFastPath struct{ *raft.NetworkTransport }

func (withoutFastPath) SetHeartbeatHandler(func(raft.RPC)) {}

func start() {
	disk.open()
	facts.begin()
	if len(boot.Journal) == 0 {
		disk.bootstrap()
	}
	config := configure()
	sockets := raft.NewNetworkTransport(network, 3, callTimeout, config.LogOutput)
	var transport raft.Transport = sockets
	if *noFastPath {
		transport = withoutFastPath{sockets}
	}
	r := must(raft.NewRaft(config, machine, disk, disk, disk, transport))
	// The library calls an observer's filter at once, in the goroutine that has changed the role.
	r.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if _, isRole := o.Data.(raft.RaftState); isRole {
			reign.Add(1)
			facts.report(func() {})
		}
		return false
	}))
	library.Store(r)
	facts.report(func() {})
}

func main() {
	flag.Parse()
	for input := bufio.NewReaderSize(os.Stdin, 1<<16); ; {
		line, err := input.ReadBytes('\n')
		if err != nil {
			return
		}
		var e event
		if err = json.Unmarshal(line, &e); e.Event == "hello" {
			fmt.Println(hello(line))
			continue
		}
		check(err)
		switch r := library.Load(); {
		case e.Event == "boot":
			boot = e
			go start() // waits for the disk, whose notices come through this loop
		case e.Type == "Flushed":
			if e.Body.Port == firstPort() {
				disk.flushed <- struct{}{}
			}
		case r == nil:
		case e.Event == "message":
			network.receive(e.From, e.Type, e.Body)
		case e.Operation == "administer":
			go administer(r, e.Command, uint64(e.Value))
		default:
			go serve(r, e.command)
		}
	}
}
