// Speaks Ballast's protocol: reads one event per line, and answers each with one line of effects.
// Standard output belongs to the protocol, so log with package log. Go ranges over a map in random
// order, so no effect may depend on that order.

package main

import (
	"encoding/json"
	"io"
	"log"
	"os"
)

type (
	object    map[string]any
	requestID [3]int // client, session, sequence
	record    struct {
		Type string
		Body json.RawMessage
	}
)

// An event has the members of all kinds of events. The guide's page on the protocol explains them.
type event struct {
	Event          string
	Now, Monotonic int64 // These are the node's two clocks, in nanoseconds.
	From           int

	// A boot has these.
	Self    int
	Members []int
	Groups  map[string][]int
	Seed    int64
	Options json.RawMessage
	Journal []record

	// A request or a reply has these.
	Request                             requestID
	Operation, Digest, Command, Outcome string
	Value, Expected, Leader             int
	Key, Work                           uint64

	// A message has these.
	Type string
	Body json.RawMessage

	Timer   string
	Records []record // A write_error has these.
	Failure string   // A connection_error has this.
}

// decode reads a body or the options into a struct or a map.
func decode[T any](body json.RawMessage) (value T) {
	if err := json.Unmarshal(body, &value); err != nil {
		panic(err)
	}
	return value
}

// encode copies a body, so that a later change cannot reach its effect.
func encode(body any) json.RawMessage {
	text, err := json.Marshal(body)
	if err != nil {
		panic(err)
	}
	return text
}

var effects = []object{}

// effect asks for any effect of the protocol, such as "request", "exit" or "fail".
func effect(name string, members object) object {
	effects = append(effects, members.with("do", name))
	return members
}

// with adds an optional member to an effect, as in reply(id, 0).with("outcome", "failed").
func (o object) with(key string, value any) object {
	o[key] = value
	return o
}

// send sends a message to a node or a list of nodes. It may be lost, late or duplicated.
func send[To int | []int](to To, kind string, body any) object {
	return effect("send", object{"to": to, "type": kind, "body": encode(body)})
}

// persist writes a record to the journal. Messages, replies and facts wait until it is on disk.
func persist(kind string, body any) object {
	return effect("persist", object{"type": kind, "body": encode(body)})
}

// setTimer fires the timer once, at a random time between the two durations.
func setTimer(name, after, maxAfter string) {
	effect("timer", object{"timer": name, "after": after, "max_after": maxAfter})
}

func cancelTimer(name string) { effect("timer", object{"timer": name}) }

// reply answers a client.
func reply[Value int | []int](request requestID, value Value) object {
	return effect("reply", object{"request": request, "value": encode(value)})
}

// observe states a fact for the checks.
func observe(fact string, fields any) object {
	return effect("observe", object{"fact": object{fact: encode(fields)}})
}

// serve makes a new node from each boot event, and passes all other events to that node.
func serve(hello object) {
	hello["protocol"] = 1
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var n *node
	for {
		var e event
		if err := in.Decode(&e); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		effects = effects[:0]
		answer := hello
		if e.Event != "hello" {
			if e.Event == "boot" { // Ballast reuses the process, so nothing may survive a boot.
				n = boot(e)
			} else {
				n.handle(e)
			}
			answer = object{"effects": effects, "state": n.state()}
		}
		if err := out.Encode(answer); err != nil {
			log.Fatal(err)
		}
	}
}
