// This file joins the course's labrpc, for one build. The student's package imports labrpc, so this
// runs before that package is initialized. It must compile as Go 1.15.

package labrpc

import (
	cryptorand "crypto/rand"
	"encoding/json"
	"math/rand"
	"os"
	"runtime"
)

// RaftvizCall replaces the body of ClientEnd.Call.
var RaftvizCall func(end *ClientEnd, method string, args, reply interface{}) bool

func init() {
	cryptorand.Reader = rand.New(rand.NewSource(0))
	var first struct{ Body struct{ Data string } }
	if json.Unmarshal(runtime.RaftvizInit, &first) == nil {
		os.Chdir(first.Body.Data) // keep a program's own log files out of the user's directory
	}
}
