//go:build before36

// The parts for version 3.4 of the library.

package main

import (
	"math/rand"
	"sync"
	_ "unsafe" // for go:linkname

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

const hasAsync = false

// The library draws election timeouts from this private generator, seeded with the time of day.
//
//go:linkname globalRand go.etcd.io/raft/v3.globalRand
var globalRand *struct {
	sync.Mutex
	rand *rand.Rand
}

func prepareLibrary(_ *raft.Config, seed int64) { globalRand.rand.Seed(seed) }

func (n *node) handleAsync(*raft.Ready) { panic("hello refuses --async") }

func unmarshal(data []byte, change *raftpb.ConfChangeV2) error { return change.Unmarshal(data) }
