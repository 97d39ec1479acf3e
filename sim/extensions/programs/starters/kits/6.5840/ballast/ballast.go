// Package ballast prints the effects of Ballast's protocol. Any goroutine may call it.
package ballast

import (
	"encoding/json"
	"fmt"
	"os"
)

type Object = map[string]any

var protocol = os.Stdout

// Standard output belongs to the protocol, so a Raft's fmt.Printf goes to program.log.
func init() { os.Stdout = os.Stderr }

func Must(err error) {
	if err != nil {
		panic(err)
	}
}

// Print writes a line at once, so that the lines of two goroutines cannot mix.
func Print(line Object) { Must(json.NewEncoder(protocol).Encode(line)) }

// Observe states a fact for the checks.
func Observe(fact string, fields Object) {
	Print(Object{"do": "observe", "fact": Object{fact: fields}})
}

// Fail ends the run as a violation.
func Fail(format string, values ...any) {
	Print(Object{"do": "fail", "sentence": fmt.Sprintf(format, values...)})
}
