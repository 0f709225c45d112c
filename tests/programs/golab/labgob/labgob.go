// Package labgob stands in for the course's package, and is plain gob.
package labgob

import "encoding/gob"

var (
	NewEncoder = gob.NewEncoder
	NewDecoder = gob.NewDecoder
	Register   = gob.Register
)
