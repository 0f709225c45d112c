//go:build go1.22

// The harness makes the Raft of an MIT 6.5840 lab a level 3 program (docs/json-protocol.md). It is
// built together with the student's package, and with the changes that overlay.py makes to Go.
//
// "The lab" is raftviz itself. It sends one JSON message per line, and owns the simulated time: each
// "tick" starts a turn, which the harness ends with "idle". A process is either one server
// (server.go) or the study (study.go), which learns how to read the student's Raft.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"log"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"syscall"
	"time"
)

// heapLimitBytes forces a collection in a busy loop, which never reaches the end of its turn.
const heapLimitBytes = 512 << 20

// advice replaces the lab's own, which speaks of a data directory. It states the rule, and no cause.
var advice = body{
	stableStorage: "persist() must save currentTerm, votedFor and the log before an RPC is sent or answered, and Make must restore them",
}

// A body is the JSON object inside a message. Its "type" determines the other keys.
type body = map[string]any

// A message is a line of output, for the lab, a client or another server.
type message struct {
	Dest string `json:"dest"`
	Body body   `json:"body"`
	// Only a message for another server has these. OpPositions is correctedOpPositions.
	Packet      *packet             `json:"rpc,omitempty"`
	OpPositions map[int]logPosition `json:"origins,omitempty"`
	LogShift    *shiftOrigin        `json:"shift,omitempty"` // see logWatch.origin
}

// toLab addresses a message to the lab: raftviz itself, which runs and checks the servers.
func toLab(b body) message { return message{Dest: "lab", Body: b} }

// An input is a line from the lab, without its body. Packet is nil unless a server sent it.
type input struct {
	Src         string
	Packet      *packet             `json:"rpc"`
	OpPositions map[int]logPosition `json:"origins"`
	LogShift    *shiftOrigin        `json:"shift"`
}

// An inputBody has the fields of all types of input. Those of other types are zero.
type inputBody struct {
	Type string
	ID   int `json:"msg_id"`

	// "init"
	Data          string   // the directory for persistent state
	Me            string   `json:"node_id"`
	Names         []string `json:"node_ids"`
	SnapshotEvery int      `json:"snapshot_entries"`

	Now     float64 // "init" and "tick": the lab's time in seconds
	Seconds float64 // "stall": the length of the period

	// "read", "write" and "cas". Value is that of a write; From and To are those of a cas.
	Key, Value, From, To json.RawMessage
}

// op returns the command for a client's read, write or compare-and-set ("cas"). The new value is in
// Value for a write, and in To for a cas.
func (b inputBody) op() Op {
	newValue := string(b.Value) + string(b.To) // a request has at most one of them
	return Op{ID: b.ID, Type: b.Type, Key: string(b.Key), From: string(b.From), Value: newValue}
}

// stdout is the real standard output, which carries only the protocol.
var stdout *bufio.Writer

// main runs one server for the lab, or the study: a trial run of three servers that learns how to
// read the student's Raft. The lab's first message decides which.
func main() {
	descriptor, _ := syscall.Dup(1) // the runtime redirects what is written to 1
	stdout = bufio.NewWriter(os.NewFile(uintptr(descriptor), "stdout"))
	runtime.RaftvizBeforeLock = beforeLock
	runtime.RaftvizAfterLock = afterLock
	runtime.RaftvizOnUnlock = noticeChangesOnUnlock(onUnlock)
	runtime.RaftvizOnPanic = onPanic
	runtime.RaftvizWatchCPU()
	debug.SetGCPercent(-1) // a collection reorders goroutines, so it must wait for the end of a turn
	debug.SetMemoryLimit(heapLimitBytes)

	first, init := parse(runtime.RaftvizInit) // the patched runtime has read the first line
	if init.Type == "study" {
		runStudy()
		return
	}
	if log.Writer() != io.Discard { // log does not even format what it would discard
		log.SetOutput(fatalWatch{log.Writer()})
	}
	s := newServer(init)
	// Declare that the server runs only on the lab's ticks (lockstep), and can imitate preemption
	// (stalls). advice ends a verdict that has no clue.
	write(message{Dest: first.Src, Body: body{
		"type": "init_ok", "in_reply_to": init.ID, "lockstep": true, "stalls": true, "advice": advice,
	}})
	s.serve()
}

// serve handles each line of standard input, until the lab (raftviz itself) closes it.
func (s *server) serve() {
	lines := bufio.NewReader(os.Stdin)
	for {
		stdout.Flush()
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return
		}
		s.handle(parse(line))
	}
}

// parse decodes a JSON line from raftviz into its envelope (the sender, and any RPC) and its body.
func parse(line []byte) (input, inputBody) {
	if now, isTick := parseTick(line); isTick {
		return input{Src: "lab"}, inputBody{Type: "tick", Now: now}
	}
	return parseJSON(line)
}

// parseTick returns the time in a tick, without the cost of parseJSON. Most lines are ticks.
func parseTick(line []byte) (now float64, isTick bool) {
	if !bytes.HasPrefix(line, []byte(`{"src":"lab",`)) {
		return 0, false
	}
	_, rest, _ := bytes.Cut(line, []byte(`{"type":"tick","now":`))
	now, err := strconv.ParseFloat(string(bytes.TrimSuffix(rest, []byte("}}\n"))), 64)
	return now, err == nil
}

func parseJSON(line []byte) (in input, b inputBody) {
	// The body of an RPC has the student's fields, whose types may not fit. Only its packet counts.
	json.Unmarshal(line, &struct {
		*input
		Body *inputBody
	}{&in, &b})
	return in, b
}

// write buffers a message. serve flushes the buffer before it waits for input.
func write(m message) { json.NewEncoder(stdout).Encode(m) }

// duration converts seconds, as raftviz's messages state them, to the nearest nanosecond.
func duration(seconds float64) time.Duration { return time.Duration(math.Round(seconds * 1e9)) }
