// Paxos (Lamport 2001): clients propose values, and all get the same one of them as the answer.
// Build: go build -o node *.go
package main

// A node from its boot to its crash. Only the journal survives.
type node struct {
	me, majority                    int
	members                         []int
	promised, lastBallot, lastValue int // as an acceptor
	ballot, proposal, adopted       int // as a proposer
	promises, accepts               map[int]bool
	chosen                          bool
	waiting                         []requestID
}

// All messages and records of this algorithm hold numbers only. A struct would work too.
type fields = map[string]int

func boot(e event) *node {
	n := &node{me: e.Self, members: e.Members, majority: len(e.Members)/2 + 1}
	for _, each := range e.Journal {
		body := decode[fields](each.Body)
		n.promised = body["ballot"]
		if each.Type == "Accepted" {
			n.lastBallot, n.lastValue = n.promised, body["value"]
		}
	}
	return n
}

func (n *node) handle(e event) {
	switch e.Event {
	case "request":
		n.onRequest(e.Request, e.Value)
	case "message":
		n.onMessage(e.From, e.Type, decode[fields](e.Body))
	case "timer":
		n.onTimer()
	}
}

// state returns what traces, stories and the page of a run show.
func (n *node) state() any {
	return fields{"last_ballot": n.lastBallot, "last_value": n.lastValue, "promised": n.promised}
}

func (n *node) onRequest(request requestID, value int) {
	if n.chosen {
		reply(request, n.proposal)
		return
	}
	n.waiting = append(n.waiting, request)
	if n.ballot == 0 {
		n.proposal = value
		observe("proposed", fields{"value": value})
		n.onTimer()
	}
}

// onTimer begins a ballot that no node has used before, unless a value is chosen.
func (n *node) onTimer() {
	if n.chosen {
		return
	}
	n.ballot = (n.promised/len(n.members)+1)*len(n.members) + n.me
	n.promised, n.adopted, n.promises, n.accepts = n.ballot, 0, map[int]bool{}, map[int]bool{}
	persist("Promised", fields{"ballot": n.ballot})
	send(n.members, "Prepare", fields{"ballot": n.ballot})
	setTimer("retry", "150ms", "300ms")
}

func (n *node) onMessage(sender int, kind string, body fields) {
	switch ballot := body["ballot"]; {
	case kind == "Prepare" && ballot >= n.promised:
		n.promised = ballot
		persist("Promised", fields{"ballot": ballot})
		send(sender, "Promise",
			fields{"ballot": ballot, "last_ballot": n.lastBallot, "last_value": n.lastValue})
	case kind == "Promise" && ballot == n.ballot && len(n.promises) < n.majority:
		if body["last_ballot"] > n.adopted { // that value may be chosen already
			n.adopted, n.proposal = body["last_ballot"], body["last_value"]
		}
		if n.promises[sender] = true; len(n.promises) == n.majority {
			send(n.members, "Accept", fields{"ballot": ballot, "value": n.proposal})
		}
	case kind == "Accept" && ballot >= n.promised:
		n.promised, n.lastBallot, n.lastValue = ballot, ballot, body["value"]
		persist("Accepted", body)
		send(sender, "Accepted", fields{"ballot": ballot})
	case kind == "Accepted" && ballot == n.ballot && !n.chosen:
		if n.accepts[sender] = true; len(n.accepts) == n.majority {
			n.chosen = true
			observe("decided", fields{"slot": 1, "value": n.proposal})
			for _, request := range n.waiting {
				reply(request, n.proposal)
			}
		}
	}
}

func main() {
	serve(object{"name": "mynode", "operations": []string{"propose"}, "timers": []string{"retry"},
		"max_timeout": "300ms"})
}
