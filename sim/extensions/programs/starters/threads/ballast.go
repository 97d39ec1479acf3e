// Speaks Ballast's protocol for programs with threads: reads one event per line, and lets any
// goroutine print an effect at any time. Standard output belongs to the protocol, so log with
// package log.

package main

import (
	"encoding/json"
	"io"
	"math/rand"
	"os"
)

type (
	object    = map[string]any
	requestID [3]int // client, session, sequence
)

// An event has the members of a boot, a request, a reply and a message. The guide's page on the
// protocol explains them.
type event struct {
	Event, Type, Operation, Digest, Outcome string
	Self, From, Value, Expected, Leader     int
	Key, Work                               uint64
	Seed                                    int64
	Members                                 []int
	Groups                                  map[string][]int
	Options                                 json.RawMessage
	Request                                 requestID
	Body                                    message
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// printLine writes a line at once, so that the lines of two goroutines cannot mix. The line may
// be any effect of the protocol.
func printLine(line object) { must(json.NewEncoder(os.Stdout).Encode(line)) }

// send sends a message to a node or a list of nodes. It may be lost, late or duplicated.
func send[To int | []int](to To, kind string, body message) {
	printLine(object{"do": "send", "to": to, "type": kind, "body": body})
}

// reply answers a client.
func reply(request requestID, value int) {
	printLine(object{"do": "reply", "request": request, "value": value})
}

// observe states a fact for the checks.
func observe(fact string, fields object) {
	printLine(object{"do": "observe", "fact": object{fact: fields}})
}

// showState sets the state that traces and stories show for this node.
func showState(state any) { printLine(object{"state": state}) }

// serve handles each event after the boot in a goroutine of its own.
func serve(hello object) {
	hello["protocol"] = 1
	var n *node
	for in := json.NewDecoder(os.Stdin); ; {
		var e event
		err := in.Decode(&e)
		if err == io.EOF {
			return
		}
		must(err)
		switch e.Event {
		case "hello":
			printLine(hello)
		case "boot": // each incarnation is a new process
			rand.Seed(e.Seed) // before Go 1.20, all nodes would draw the same numbers
			n = boot(e)
		default:
			go n.handle(e)
		}
	}
}
