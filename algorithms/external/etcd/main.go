// This program runs etcd's raft library, unmodified, as a node of Ballast.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"runtime"
	"strconv"
	"strings"
)

// Flags choose how the application uses this library. Options, which all adapters share, come from
// the scenario.
var (
	async      = flag.Bool("async", false, "use AsyncStorageWrites (from version 3.6)")
	writeOrder = flag.String("write", "atomic",
		"how HardState and entries reach the disk: atomic, state-first or entries-first")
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

func mistakes(options json) (found []string) {
	if *async && !hasAsync {
		found = append(found, "--async needs version 3.6 or later of the library")
	}
	if *writeOrder != "atomic" && *writeOrder != "state-first" && *writeOrder != "entries-first" {
		found = append(found, "--write takes atomic, state-first or entries-first")
	}
	for _, key := range []string{"voters", "snapshot_after", "apply_lag_ms", "message_bytes"} {
		value := options.get(key)
		if _, err := strconv.ParseUint(value.literal(), 10, 64); value != "" && err != nil {
			found = append(found, key+" takes a whole number, such as 3")
		}
	}
	if v := options.get("pre_vote").literal(); v != "" && v != "true" && v != "false" {
		found = append(found, "pre_vote takes true or false")
	}
	return found
}

func hello(options json) string {
	refusal := "null"
	if found := mistakes(options); found != nil {
		refusal = strconv.Quote(strings.Join(found, "; "))
	}
	return `{"protocol":1,"name":"etcd","summary":"Registers on etcd's raft library.",` +
		`"timers":["tick","apply"],"operations":["read","write","cas","administer"],` +
		`"max_timeout":"400ms","removes_duplicates":true,` +
		`"vary":{"snapshot_after":[0,0,3,10,40],"pre_vote":[false,true],` +
		`"apply_lag_ms":[0,0,5,100],"message_bytes":[1,100,1024]},` +
		`"options":{"voters":"The number of initial voters; 0 for all. The others are learners.",` +
		`"snapshot_after":"The number of applied entries between snapshots; 0 for never.",` +
		`"apply_lag_ms":"The longest time that a batch of committed entries takes to apply.",` +
		`"message_bytes":"The library's MaxSizePerMsg; by default 1024.",` +
		`"pre_vote":"Whether an election begins with a pre-vote."},"error":` + refusal + `}`
}

func main() {
	flag.Parse()
	runtime.GOMAXPROCS(1) // idle threads would spin after each event
	input := bufio.NewReaderSize(pipe(0), 1<<16)
	var n *node
	for {
		line, err := input.ReadString('\n')
		if err != nil {
			return
		}
		switch event := json(line); event.get("event").text() {
		case "hello":
			fmt.Println(hello(event.get("options")))
			continue
		case "boot":
			n = boot(event)
		case "timer":
			if event.get("timer").text() == "apply" {
				n.applyQueued()
			} else {
				n.tick()
			}
		case "message":
			n.receive(event)
		case "request":
			n.serve(event)
		}
		n.drain()
		fmt.Fprintf(pipe(1), "{\"effects\":[%s]%s}\n", n.Bytes(), n.changedState())
		n.Reset()
	}
}
