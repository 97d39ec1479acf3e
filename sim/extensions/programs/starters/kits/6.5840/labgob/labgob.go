// Package labgob is encoding/gob under the lab's names, without the lab's warnings.
package labgob

import "encoding/gob"

type (
	LabEncoder = gob.Encoder
	LabDecoder = gob.Decoder
)

var (
	NewEncoder   = gob.NewEncoder
	NewDecoder   = gob.NewDecoder
	Register     = gob.Register
	RegisterName = gob.RegisterName
)
