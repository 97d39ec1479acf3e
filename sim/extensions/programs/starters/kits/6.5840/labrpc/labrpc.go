// Package labrpc carries the lab's remote calls over Ballast's network. A call is two messages,
// such as RequestVote and RequestVoteReply. Either may be lost, late or duplicated.
package labrpc

import (
	"bytes"
	"encoding/gob"
	"math/rand"
	"reflect"
	"strings"
	"sync"
	"time"

	"6.5840/ballast"
)

// Body is the part of a message that its receiver reads.
type Body struct {
	Call    int64  `json:"_call"`
	IsReply bool   `json:"_reply"`
	Gob     []byte `json:"_gob"`
}

// Network is the end of one node.
type Network struct {
	onTraffic func() // called when the Raft sends or has answered; must not block

	mu       sync.Mutex
	lastCall int64
	waiting  map[int64]chan []byte
}

// NewNetwork numbers calls from the seed, so that a reply to an earlier incarnation fits no call.
func NewNetwork(seed int64, onTraffic func()) *Network {
	return &Network{onTraffic: onTraffic, lastCall: seed / 2, waiting: map[int64]chan []byte{}}
}

type ClientEnd struct {
	network *Network
	to      int
}

func (n *Network) End(to int) *ClientEnd { return &ClientEnd{n, to} }

// Call returns false if no reply comes in time. The time varies from 0.5 to 3 s, so a reply may
// be several terms old, as in the lab.
func (e *ClientEnd) Call(method string, args, reply any) bool {
	n, answer := e.network, make(chan []byte, 1)
	n.mu.Lock()
	n.lastCall++
	call := n.lastCall
	n.waiting[call] = answer
	n.mu.Unlock()
	defer n.take(call)

	n.send(e.to, strings.TrimPrefix(method, "Raft."), call, false, args)
	timeout := time.NewTimer(time.Duration(500+rand.Intn(2500)) * time.Millisecond)
	defer timeout.Stop()
	select {
	case data := <-answer:
		decode(data, reply)
		return true
	case <-timeout.C:
		return false
	}
}

// take ends a call, and returns nil if the call has already ended.
func (n *Network) take(call int64) chan []byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	answer := n.waiting[call]
	delete(n.waiting, call)
	return answer
}

// Deliver hands a reply to its call, or runs a handler of the Raft and sends the reply.
func (n *Network) Deliver(raft any, from int, method string, body Body) {
	if body.IsReply {
		if answer := n.take(body.Call); answer != nil {
			answer <- body.Gob
		}
		return
	}
	handler := reflect.ValueOf(raft).MethodByName(method)
	if !handler.IsValid() || handler.Type().NumIn() != 2 {
		ballast.Fail("the Raft has no handler %s(args, reply)", method)
		return
	}
	args, reply := reflect.New(handler.Type().In(0)), reflect.New(handler.Type().In(1).Elem())
	decode(body.Gob, args.Interface())
	handler.Call([]reflect.Value{args.Elem(), reply})
	n.send(from, method+"Reply", body.Call, true, reply.Interface())
}

func decode(data []byte, into any) {
	ballast.Must(gob.NewDecoder(bytes.NewReader(data)).Decode(into))
}

func (n *Network) send(to int, kind string, call int64, isReply bool, value any) {
	var data bytes.Buffer
	ballast.Must(gob.NewEncoder(&data).Encode(value))
	body := summary(value)
	body["_call"], body["_reply"], body["_gob"] = call, isReply, data.Bytes()
	ballast.Print(ballast.Object{"do": "send", "to": to, "type": kind, "body": body})
	n.onTraffic()
}

// summary returns the numbers, booleans and lengths of slices in a struct, for traces and stories.
func summary(value any) ballast.Object {
	fields, v := ballast.Object{}, reflect.Indirect(reflect.ValueOf(value))
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
		switch field, about := v.Field(i), v.Type().Field(i); {
		case !about.IsExported():
		case field.CanInt() || field.CanUint() || field.Kind() == reflect.Bool:
			fields[about.Name] = field.Interface()
		case field.Kind() == reflect.Slice:
			fields[about.Name] = field.Len()
		}
	}
	return fields
}
