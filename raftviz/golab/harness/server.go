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
	// maxTimerDelay is the most by which timeToNextTick postpones a quiet follower's timers.
	maxTimerDelay = 50 * time.Millisecond
	// minPause is how late a tick must be to show that the lab has paused the server.
	minPause = time.Millisecond
	// maxShownBytes is the size of the largest message whose fields are shown.
	maxShownBytes = 100_000
	// minGarbageBytes is the least growth of the heap that is worth a collection.
	minGarbageBytes = 16 << 20
)

// savedState is what survives a restart: the Persister, and the harness's own records.
type savedState struct {
	Disk        disk
	Vote        serverInTerm        // the latest vote that the server was seen to grant
	OpPositions map[int]logPosition `json:"Origins"` // a copy of correctedOpPositions
	Storage     storageRecord
	LogShift    *shiftOrigin
	Terms       termRecord
	Clues       clueSet // those that the lab has
}

// A server connects one node to the lab.
type server struct {
	reporter
	locks           lockWatch
	savePath        string // the path of the JSON file that holds saved
	saved           savedState
	heapAfterGC     uint64        // the heap's size in bytes after the last collection
	lastReportAt    time.Duration // the time of the last report
	requestedTickAt time.Duration // the time of the next tick that the server has asked for
	needsReport     bool          // whether the state may have changed since the last report
}

// loadJSON reads a JSON file that the harness or build.py has written, if it exists.
func loadJSON(file string, value any) {
	if data, err := os.ReadFile(file); err == nil {
		json.Unmarshal(data, value)
	}
}

// newServer starts the server that an "init" message describes, from its saved state if it has any.
// It loads what the study, a trial run at build time, found out about the student's Raft, such as
// which fields hold the log. It also restores the harness's own records: the last vote that it saw,
// and the log positions of the commands that Start did not put where they were expected.
func newServer(init inputBody) *server {
	s := &server{savePath: filepath.Join(init.Data, "persister.json")}
	loadJSON(os.Args[0]+".json", &s.studyFindings) // build.py saves them beside the binary
	loadJSON(s.savePath, &s.saved)
	maps.Copy(correctedOpPositions, s.saved.OpPositions)
	s.nodeIDs = init.Names
	s.lastVote = s.saved.Vote
	s.needsReport = true
	advanceTime(duration(init.Now)) // a new process starts at time 0
	me := slices.Index(s.nodeIDs, init.Me)
	s.node = newNode(me, len(s.nodeIDs), s.saved.Disk, init.SnapshotEvery)
	s.node.peerIDs = s.nodeIDs
	s.node.observed.latestVoteTerm = s.saved.Vote.Term
	s.node.service.hasPartD = s.studyFindings.Compacts || len(s.saved.Disk.Snapshot) > 0
	watchForClues(s.node, s.studyFindings, s.saved)
	return s
}

// handle acts on one line of input, and writes what Raft does in response. The line is another
// server's RPC, a tick of simulated time, an order to time out or to stall (to imitate preemption
// for a while), or a client's request. An RPC also brings the sender's record of the commands that
// Start put at unexpected log positions, which the harness needs to check its reading of the log.
func (s *server) handle(in input, b inputBody) {
	switch {
	case in.Packet != nil:
		maps.Copy(correctedOpPositions, in.OpPositions)
		clues.recordReceived(in.Packet)
		clues.log.inherit(in.LogShift)
		s.node.deliver(slices.Index(s.nodeIDs, in.Src), in.Packet)
	case b.Type == "tick":
		s.tick(max(duration(b.Now), now))
		return
	case b.Type == "timeout":
		s.campaign()
	case b.Type == "stall":
		stallFor(duration(b.Seconds), s.holdsNoLock)
	default: // a client's request
		go s.submit(in.Src, b.op())
	}
	s.needsReport = true
	s.publish()
}

// tick advances simulated time to the given instant, writes what Raft does meanwhile, and ends the
// turn. A turn is the server's work at one instant. The lab (raftviz itself) starts it with a tick,
// and waits for its end before time moves on.
func (s *server) tick(to time.Duration) {
	if lateness := to - max(now, s.requestedTickAt); lateness >= minPause {
		s.node.getStateCalledAt += lateness // GetState had no chance to return meanwhile
	}
	// To save turns, a quiet follower requests its tick later than its next timers are due. First
	// fire those timers, one by one.
	for now+timeToNextWake() < min(to, s.requestedTickAt) {
		advanceTime(timeToNextWake())
	}
	advanceTime(to - now)
	s.publish()
	s.checkLocks()
	s.collectGarbage() // only at the end of a turn, because a collection reorders goroutines
	s.endTurn()
}

// holdsNoLock reports whether all of Raft's mutexes are known to be free, so that the harness may
// stall a goroutine as if it were preempted. One that stalled with a lock would leave the state
// half changed, and block GetState. Raft's fields are unknown until the first report.
func (s *server) holdsNoLock() bool {
	return s.raftFields != nil && isUnlocked(reflect.ValueOf(s.node.rf), s.raftFields)
}

// campaign forces an election timeout. The harness cannot tell which timer that is, so it runs the
// server's clock ahead, timer by timer, until the server sends an RPC.
func (s *server) campaign() {
	for passed := time.Duration(0); passed < maxElectionTime && len(s.node.outbox) == 0; {
		step := min(timeToNextTimer(), maxElectionTime)
		advanceServerClock(step)
		passed += step
	}
}

// publish runs the goroutines. If Raft's state may have changed, it saves the persistent state, and
// writes the changes of state and then the messages. If GetState blocks, needsReport stays set, so
// that the next call tries again.
func (s *server) publish() {
	runUntilBlocked()
	n := s.node
	hasOutput := len(n.outbox) > 0 || len(n.service.pendingOutput) > 0
	s.needsReport = s.needsReport || hasOutput || !n.disk().equals(s.saved.Disk)
	if !s.needsReport {
		// Most turns only wake a goroutine that polls. GetState must not be called in those, because
		// it may wake an event loop that then restarts its timer.
		return
	}
	isObserved := n.observe()
	packets := n.takeOutbox(isObserved)
	persisted := n.disk()
	clues.recordSent(packets)
	clues.update()
	clues.storage.warnOfLoss()
	clueMessages := clues.takeMessages()
	s.pendingOutput = append(s.pendingOutput, clueMessages...)
	if isObserved {
		s.needsReport = false
		s.lastReportAt = now
		s.report()
		impostor.check(&n.observed)
	} else {
		s.reportBlocked(hasOutput)
	}
	if len(clueMessages) > 0 || s.differsFromSaved(persisted) {
		s.save(persisted)
	}
	s.writeOutput(packets)
}

// reportBlocked reports what is known while GetState blocks, and exits if that has lasted too long.
// hasOutput says whether the server has messages to send. If so, they overtake the report of the
// state behind them, so the log that was reported earlier can no longer be trusted.
func (s *server) reportBlocked(hasOutput bool) {
	s.hasMissedStates = true
	if hasOutput && s.hasReportedState() {
		s.markLogAsGuess("the server sends messages while GetState() blocks")
		s.reportVotes()
	}
	if now-s.node.getStateCalledAt >= deadlockTime {
		symptom := "GetState() has not returned for " + deadlockTime.String()
		exitDeadlocked(append([]fact{{Text: symptom}}, s.describeObstacles()...))
	}
}

// differsFromSaved reports whether the Persister's contents, the term, the last vote that the
// harness saw or a persistent variable have changed since the last save.
func (s *server) differsFromSaved(persisted disk) bool {
	hasSameValues := slices.EqualFunc(clues.persistent, s.saved.Storage.Values, (*variable).isRecordedAs)
	hasSameRecords := s.lastVote == s.saved.Vote && clues.terms == s.saved.Terms
	return !(persisted.equals(s.saved.Disk) && hasSameRecords && hasSameValues)
}

// save writes what must survive a restart to the server's file.
func (s *server) save(persisted disk) {
	s.saved = savedState{
		Disk:        persisted,
		Vote:        s.lastVote,
		OpPositions: correctedOpPositions,
		Storage:     clues.storage.record(clues.persistent),
		LogShift:    clues.log.origin(),
		Terms:       clues.terms,
		Clues:       clues.offered,
	}
	data, _ := json.Marshal(s.saved)
	if err := os.WriteFile(s.savePath, data, 0o600); err != nil {
		exitByOurFault("cannot save the Persister: %v", err)
	}
}

// writeOutput writes the pending reports of state, then the key-value service's messages, and then
// Raft's RPCs. Each RPC carries the record of the commands that Start put at unexpected log
// positions, so that the receiver can check its reading of the log.
func (s *server) writeOutput(packets []*packet) {
	for _, m := range slices.Concat(s.pendingOutput, s.node.service.pendingOutput) {
		write(m)
	}
	s.pendingOutput = nil
	s.node.service.pendingOutput = nil
	for _, p := range packets {
		write(message{
			Dest:        s.nodeIDs[p.to],
			Body:        displayBody(p),
			Packet:      p,
			OpPositions: correctedOpPositions,
			LogShift:    clues.log.origin(),
		})
	}
}

// displayBody returns a readable form of an RPC, for raftviz to trace and show. The receiving
// server ignores it and decodes the packet's gob, so a very large payload can be left out.
func displayBody(p *packet) body {
	var fields map[string]json.RawMessage
	if len(p.payloadJSON) <= maxShownBytes {
		json.Unmarshal(p.payloadJSON, &fields)
	}
	b := body{}
	for name, value := range fields {
		b[name] = value
	}
	if p.IsReply {
		b["type"] = p.Kind + "Reply"
		b["in_reply_to"] = p.ID
	} else {
		b["type"] = p.Kind
		b["msg_id"] = p.ID
	}
	return b
}

// collectGarbage runs a collection if the heap has more than doubled since the last one. Automatic
// collection is off, because it would reorder goroutines at unrepeatable moments.
func (s *server) collectGarbage() {
	if runtime.RaftvizHeap() > 2*s.heapAfterGC+minGarbageBytes {
		runtime.GC()
		runUntilBlocked()
		s.heapAfterGC = runtime.RaftvizHeap()
	}
}

// endTurn tells the lab (raftviz itself) that the server has finished its work at this instant, and
// when it next needs a tick of simulated time, if ever.
func (s *server) endTurn() {
	idle := body{"type": "idle", "next": nil}
	wait := s.timeToNextTick()
	s.requestedTickAt = now + wait
	if wait < never {
		idle["next"] = s.requestedTickAt.Seconds()
	}
	write(toLab(idle))
}

// timeToNextTick returns how long the server can stay idle if it gets no input. The lab (raftviz
// itself) then wakes it with a tick, a message that advances simulated time.
func (s *server) timeToNextTick() time.Duration {
	wait := timeToNextWake()
	if !s.node.observed.isLeader {
		// Each timer costs the lab a tick, and many programs poll. So the timers of a quiet
		// follower fire late, several at once. To the other servers, that is a slightly longer
		// election timeout.
		lateness := maxTimerDelay - randomBelow(s.node.random, maxTimerDelay/2)
		quietFor := now - s.lastReportAt
		wait = max(wait, min(quietFor, lateness))
	}
	if s.node.isInGetState { // in a deadlock, nothing else may wake the server
		wait = min(wait, s.node.getStateCalledAt+deadlockTime-now)
	}
	return wait
}
