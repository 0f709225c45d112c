//go:build go1.22

// One server of a lab: it handles each line of input, and writes what the student's Raft then does.

package main

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"time"
)

const (
	deadlockTime  = 10 * time.Second
	maxLateness   = 50 * time.Millisecond
	maxShownBytes = 100_000 // the fields of a larger message are not shown
	garbageBytes  = 16 << 20
)

// stored is what survives a restart: the Persister, and what the harness knows of its own.
type stored struct {
	Disk    disk
	Vote    ballot
	Origins map[int][2]int
}

type server struct {
	reporter
	file             string
	saved            stored
	heap             uint64        // its size after the last collection
	activeAt, wakeAt time.Duration // the times of the last report, and of the next tick
	isDue            bool          // whether the state may have changed since the last report
}

// load reads a JSON file that the harness or build.py has written, if it exists.
func load(file string, value any) {
	if data, err := os.ReadFile(file); err == nil {
		json.Unmarshal(data, value)
	}
}

func newServer(init inputBody) *server {
	s := &server{file: filepath.Join(init.Data, "persister.json")}
	load(os.Args[0]+".json", &s.findings)
	load(s.file, &s.saved)
	maps.Copy(origins, s.saved.Origins)
	s.names, s.vote, s.isDue = init.Names, s.saved.Vote, true
	advance(duration(init.Now))
	s.node = newNode(slices.Index(s.names, init.Me), len(s.names), s.saved.Disk, init.SnapshotEvery)
	return s
}

func (s *server) handle(in input, b inputBody) {
	switch {
	case in.Packet != nil:
		maps.Copy(origins, in.Origins)
		s.node.deliver(slices.Index(s.names, in.Src), in.Packet)
	case b.Type == "tick":
		to := max(duration(b.Now), now)
		for now+nextWake() < min(to, s.wakeAt) { // the polls that endTurn has put off
			advance(nextWake())
		}
		advance(to - now)
		s.publish(false)
		s.endTurn()
		return
	case b.Type == "timeout":
		s.campaign()
	case b.Type == "stall":
		// A goroutine that stalled with a lock would leave its state half changed, and hide it.
		stallFor(duration(b.Seconds), func() bool {
			return s.fields != nil && isUnlocked(reflect.ValueOf(s.node.rf), s.fields)
		})
	default:
		value := string(b.Value) + string(b.To)
		go s.submit(in.Src, Op{ID: b.ID, Type: b.Type, Key: string(b.Key), From: string(b.From), Value: value})
	}
	s.publish(true)
}

// campaign runs the server's clock ahead until it starts an election, so no timer needs a name.
func (s *server) campaign() {
	for passed := time.Duration(0); passed < patience && len(s.node.outbox) == 0; {
		step := min(nextTimer(), patience)
		runAhead(step)
		passed += step
	}
}

// publish runs the goroutines, and writes the changes of state and then the messages.
func (s *server) publish(hadInput bool) {
	settle()
	n := s.node
	hasActed := len(n.outbox)+len(n.service.output) > 0
	// Most turns only wake a goroutine that polls. GetState must not be called in those, because it
	// may wake an event loop that then restarts its timer.
	if s.isDue = s.isDue || hadInput || hasActed || !n.disk().equals(s.saved.Disk); !s.isDue {
		return
	}
	isObserved := n.observe()
	packets, current := n.takeOutbox(isObserved), n.disk()
	if isObserved {
		s.isDue, s.activeAt = false, now
		s.report()
	} else if hasActed && s.reported != nil {
		s.doubt("the server sends messages while GetState() blocks")
		s.reportVotes()
	}
	if !isObserved && now-n.askedAt >= deadlockTime {
		exitDeadlocked("GetState() has not returned for " + deadlockTime.String())
	}
	if !current.equals(s.saved.Disk) || s.vote != s.saved.Vote {
		s.saved = stored{current, s.vote, origins}
		data, _ := json.Marshal(s.saved)
		if err := os.WriteFile(s.file, data, 0o600); err != nil {
			exit("cannot save the Persister: %v", err)
		}
	}
	for _, m := range slices.Concat(s.output, n.service.output) {
		write(m)
	}
	s.output, n.service.output = nil, nil
	for _, p := range packets {
		write(message{s.names[p.to], shown(p), p, origins})
	}
}

// shown returns the body of a packet's message, which only the lab and the screen read.
func shown(p *packet) body {
	var fields map[string]json.RawMessage
	if len(p.fields) <= maxShownBytes {
		json.Unmarshal(p.fields, &fields)
	}
	b := body{}
	for name, value := range fields {
		b[name] = value
	}
	if p.IsReply {
		b["type"], b["in_reply_to"] = p.Kind+"Reply", p.ID
	} else {
		b["type"], b["msg_id"] = p.Kind, p.ID
	}
	return b
}

// endTurn collects garbage if there is much, and tells the lab when the next tick is due.
func (s *server) endTurn() {
	if runtime.RaftvizHeap() > 2*s.heap+garbageBytes {
		runtime.GC()
		settle()
		s.heap = runtime.RaftvizHeap()
	}
	idle := body{"type": "idle", "next": nil}
	wait := nextWake()
	if !s.node.witness.isLeader {
		// Each poll costs the lab a turn, so those of a quiet follower are run late, several at once.
		// To the other servers, that is a slightly longer election timeout.
		lateness := maxLateness - time.Duration(s.node.random.Int63n(int64(maxLateness/2)))
		wait = max(wait, min(now-s.activeAt, lateness))
	}
	if s.node.isAsked { // in a deadlock, nothing else may wake the server
		wait = min(wait, s.node.askedAt+deadlockTime-now)
	}
	if s.wakeAt = now + wait; wait < never {
		idle["next"] = s.wakeAt.Seconds()
	}
	write(toLab(idle))
}
