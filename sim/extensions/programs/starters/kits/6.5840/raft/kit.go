// Copy your raft.go, and the other files of your package, into this folder.

package raft

import tester "6.5840/tester1"

// Persister was part of this package until 2024.
type Persister = tester.Persister
