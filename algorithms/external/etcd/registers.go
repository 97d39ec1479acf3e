// The replicated state machine: registers, and the sessions that make retries harmless.

package main

import (
	"fmt"
	"sort"
	"strings"
)

// registers maps a key to its value, and a session, "[client,session", to "sequence:result" of its
// last command.
type registers map[string]string

// command turns a request into the data of an entry.
func command(request string, event json) []byte {
	return []byte(strings.Join([]string{event.get("digest").text(), request,
		event.get("operation").text(), event.get("key").literal(), event.get("value").literal(),
		event.get("expected").literal()}, " "))
}

func (r registers) read(key string) string {
	if value, written := r[key]; written {
		return value
	}
	return "0"
}

// execute runs a command at most once. The result is empty if the session has moved on.
func (r registers) execute(command []byte) (request, result string) {
	words := strings.Split(string(command), " ")
	request, operation, key, value, expected := words[1], words[2], words[3], words[4], words[5]
	comma := strings.LastIndexByte(request, ',')
	session, sequence := request[:comma], json(request[comma+1:]).number()
	last, result, _ := strings.Cut(r[session], ":")
	switch {
	case sequence < json(last).number():
		return request, ""
	case sequence == json(last).number():
		return request, result
	case operation == "write":
		r[key], result = value, "0"
	case r.read(key) == expected:
		r[key], result = value, "1"
	default:
		result = "0"
	}
	r[session] = fmt.Sprint(sequence, ":", result)
	return request, result
}

func (r registers) save() []byte {
	pairs := make([]string, 0, len(r))
	for key, value := range r {
		pairs = append(pairs, key+"="+value)
	}
	sort.Strings(pairs) // the order of a map is random
	return []byte(strings.Join(pairs, " "))
}

func loadRegisters(data []byte) registers {
	r := registers{}
	for _, pair := range strings.Fields(string(data)) {
		key, value, _ := strings.Cut(pair, "=")
		r[key] = value
	}
	return r
}
