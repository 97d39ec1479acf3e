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
	object    = map[string]any
	fields    = map[string]int // the body of a message, a record or a fact
	requestID [3]int           // client, session, sequence
	record    struct {
		Type string
		Body fields
	}
)

var effects = []object{}

// send sends a message to a node or a list of nodes. It may be lost, late or duplicated.
func send[To int | []int](to To, kind string, body fields) {
	effects = append(effects, object{"do": "send", "to": to, "type": kind, "body": body})
}

// persist writes a record to the journal. Messages, replies and facts wait until it is on disk.
func persist(kind string, body fields) {
	effects = append(effects, object{"do": "persist", "type": kind, "body": body})
}

// setTimer fires the timer once, at a random time between the two durations.
func setTimer(name, after, maxAfter string) {
	effects = append(effects,
		object{"do": "timer", "timer": name, "after": after, "max_after": maxAfter})
}

// reply answers a client.
func reply(request requestID, value int) {
	effects = append(effects, object{"do": "reply", "request": request, "value": value})
}

// observe states a fact for the checks.
func observe(fact string, body fields) {
	effects = append(effects, object{"do": "observe", "fact": object{fact: body}})
}

func serve(hello object) {
	hello["protocol"] = 1
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var n *node
	for {
		var e struct {
			Event, Type       string
			Self, From, Value int
			Members           []int
			Journal           []record
			Request           requestID
			Body              fields
		}
		if err := in.Decode(&e); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		effects = effects[:0]
		switch e.Event {
		case "boot": // Ballast reuses the process, so nothing may survive a boot
			n = boot(e.Self, e.Members, e.Journal)
		case "request":
			n.onRequest(e.Request, e.Value)
		case "message":
			n.onMessage(e.From, e.Type, e.Body)
		case "timer":
			n.onTimer()
		}
		answer := object{"effects": effects}
		if e.Event == "hello" {
			answer = hello
		}
		if err := out.Encode(answer); err != nil {
			log.Fatal(err)
		}
	}
}
