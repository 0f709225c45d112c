//go:build go1.22

// The harness makes the Raft of an MIT 6.5840 lab a level 3 program (docs/own-raft.md). It is built
// together with the student's package, and with the changes that overlay.py makes to Go.
package main

import (
	"bufio"
	"encoding/json"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"syscall"
	"time"
)

// heapLimitBytes ends the growth of a busy loop's garbage, which no end of a turn would collect.
const heapLimitBytes = 512 << 20

// advice ends the lab's verdicts on these properties.
var advice = map[string]string{
	"Stable Storage":       "call persist() after each change of currentTerm, votedFor or the log, before the RPC is sent or answered",
	"One Vote a Term":      "reset votedFor only when currentTerm rises, and persist() it before RequestVote replies",
	"State Machine Safety": "send only committed entries on applyCh, and only the snapshot that Snapshot() got for that index",
	"Majority of Copies":   "count more than len(peers)/2, set matchIndex from the request that was answered, and truncate only at a conflict",
	"Majority of Votes":    "count more than len(peers)/2; after Call returns, check that currentTerm and the role are still those of the request",
	"Log Matching":         "delete all entries after a conflict, also in InstallSnapshot; build AppendEntries under the lock that checks the role",
}

type body = map[string]any

type message struct {
	Dest    string         `json:"dest"`
	Body    body           `json:"body"`
	Packet  *packet        `json:"rpc,omitempty"`
	Origins map[int][2]int `json:"origins,omitempty"`
}

func toLab(b body) message { return message{Dest: "lab", Body: b} }

// An input is a line from the lab, with the fields of all types of message.
type input struct {
	Src     string
	Packet  *packet `json:"rpc"`
	Origins map[int][2]int
}

type inputBody struct {
	Type, Data           string
	ID                   int      `json:"msg_id"`
	Me                   string   `json:"node_id"`
	Names                []string `json:"node_ids"`
	SnapshotEvery        int      `json:"snapshot_entries"`
	Now, Seconds         float64
	Key, Value, From, To json.RawMessage
}

var stdout *bufio.Writer

func main() {
	descriptor, _ := syscall.Dup(1) // the runtime redirects what is written to 1
	stdout = bufio.NewWriter(os.NewFile(uintptr(descriptor), "stdout"))
	runtime.RaftvizBeforeLock, runtime.RaftvizOnPanic = beforeLock, onPanic
	debug.SetGCPercent(-1) // a collection reorders goroutines, so it must wait for the end of a turn
	debug.SetMemoryLimit(heapLimitBytes)

	first, init := parse(runtime.RaftvizInit)
	if init.Type == "study" {
		runStudy()
		return
	}
	s := newServer(init)
	write(message{Dest: first.Src, Body: body{
		"type": "init_ok", "in_reply_to": init.ID, "lockstep": true, "stalls": true, "advice": advice,
	}})
	for lines := bufio.NewReader(os.Stdin); ; {
		stdout.Flush()
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return
		}
		s.handle(parse(line))
	}
}

func parse(line []byte) (in input, b inputBody) {
	// The body of an RPC has the student's fields, whose types may not fit. Only its packet counts.
	json.Unmarshal(line, &struct {
		*input
		Body *inputBody
	}{&in, &b})
	return in, b
}

func write(m message) { json.NewEncoder(stdout).Encode(m) }

func duration(seconds float64) time.Duration { return time.Duration(math.Round(seconds * 1e9)) }
