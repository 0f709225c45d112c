//go:build go1.22

// A key-value service on Start and applyCh. Reads go through the log, like writes.

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Maelstrom's error codes.
const (
	notLeader   = 11
	noSuchKey   = 20
	casMismatch = 22 // a cas found a value that it did not expect
)

// snapshotFields are the fields of ApplyMsg that carry a snapshot, since the skeleton of 2021.
var snapshotFields = []string{"SnapshotValid", "Snapshot", "SnapshotIndex", "SnapshotTerm"}

// An Op is the command that the service gives to Start. Key, From and Value are JSON text.
type Op struct {
	ID                     int // unique; 0 stands for a command that the service did not submit
	Type, Key, From, Value string
	// The index (or 0) and the term that Start was expected to return. They travel with the command,
	// so that every server can confirm that the harness reads its log correctly.
	Index, Term int
}

// A logPosition is the index and the term of an entry. It is an array, to keep its JSON short.
type logPosition [2]int

func (p logPosition) index() int { return p[0] }
func (p logPosition) term() int  { return p[1] }

// correctedOpPositions has the index and term that Start returned, by ID, for each Op that states
// others. Those are few: their Start was stalled. The servers pass the map on with every packet,
// and store it.
var correctedOpPositions = map[int]logPosition{}

// positionFromStart returns the index and the term that Start gave the command. Either is 0 if it
// is unknown. The Op carries a prediction of both; correctedOpPositions overrides a wrong one.
func (op Op) positionFromStart() (index, term int) {
	if actual, ok := correctedOpPositions[op.ID]; ok {
		return actual.index(), actual.term()
	}
	return op.Index, op.Term
}

// String returns text like "put 'x' 1 #7", in the words of raftviz's commands.
func (op Op) String() string {
	formats := map[string]string{"write": "put %s %[3]s", "read": "get %[1]s", "cas": "cas %s %s %s"}
	text := fmt.Sprintf(formats[op.Type], op.Key, op.From, op.Value)
	return fmt.Sprintf("%s #%d", strings.ReplaceAll(text, `"`, "'"), op.ID)
}

// MarshalJSON returns the command in the form of the client's request, which raftviz can show.
func (op Op) MarshalJSON() ([]byte, error) {
	values := map[string]string{
		"write": `,"value":` + op.Value,
		"cas":   `,"from":` + op.From + `,"to":` + op.Value,
	}
	return fmt.Appendf(nil, `{"type":%q,"key":%s%s,"id":%d}`, op.Type, op.Key, values[op.Type], op.ID), nil
}

// A kvState is the state of the service. Its JSON is a snapshot.
type kvState struct {
	Index, Term int // of the last applied entry
	Values      map[string]string
}

// decodeSnapshot returns the key-value service's state in a snapshot, or an empty state and false
// if data holds none.
func decodeSnapshot(data []byte) (state kvState, ok bool) {
	// The skeleton of 2021 allowed Raft to wrap the service's snapshot in its own.
	if start := bytes.Index(data, []byte(`{"Index":`)); start >= 0 {
		data = data[start:]
	}
	if json.NewDecoder(bytes.NewReader(data)).Decode(&state) != nil || state.Values == nil {
		return kvState{Values: map[string]string{}}, false
	}
	return state, true
}

// A clientRequest is a client's operation that has not been answered yet.
type clientRequest struct {
	client string
	id     int // of its Op
	index  int // what Start returned, or 0 until it has
}

// An installation is the replacement of the service's state by a snapshot from applyCh.
type installation struct {
	index         int // the snapshot's last
	replacedIndex int // the last that the service had applied
}

// A service is the replicated state machine on top of one node's Raft.
type service struct {
	node                     *node
	snapshotEvery            int // the number of entries between two snapshots, or 0 for none
	state                    kvState
	lastSnapshotIndex        int           // the index of the last snapshot that this process took or installed
	lastAppliedOp            Op            // the last applied command, or the zero Op if it was not the service's
	hasApplied               bool          // whether this process has executed a command
	hasPartD                 bool          // whether Raft has been seen to save or send a snapshot
	hasViolated              bool          // whether it has reported a violation; later ones are consequences
	lastInstall              *installation // nil unless the latest command or snapshot was a snapshot
	latestSend, previousSend send          // of the last two commands or snapshots
	startedAt                map[Op]int    // the index that Start returned, for each command that is not applied yet
	unanswered               []*clientRequest
	startCount               int       // the number of calls of Start so far
	startsInProgress         int       // the number of calls of Start in progress
	pendingOutput            []message // for the clients and the lab
}

// submit passes an operation to Start. The client is answered at once only if this is no leader. If
// Start returns another index or term than the operation predicts, correctedOpPositions records the
// actual ones, against which the harness checks its reading of the log.
func (s *service) submit(client string, op Op) {
	<-s.node.makeReturned
	r := &clientRequest{client: client, id: op.ID}
	s.unanswered = append(s.unanswered, r)
	if isStartStub {
		s.answer(r, errorReply(notLeader))
		return
	}
	s.startCount++
	s.startsInProgress++
	index, term, isLeader := s.node.rf.Start(op)
	s.startsInProgress--
	r.index = index
	isAsExpected := term == op.Term && (op.Index == 0 || index == op.Index)
	if !isLeader {
		s.answer(r, errorReply(notLeader))
		return
	}
	s.startedAt[op] = index
	if !isAsExpected {
		correctedOpPositions[op.ID] = logPosition{index, term}
	}
}

// checkStart reports a violation if Start has returned another index for a command than applyCh.
func (s *service) checkStart(index int, op Op) {
	promised, wasStartedHere := s.startedAt[op]
	delete(s.startedAt, op)
	if !wasStartedHere || promised == index || clues == nil {
		return
	}
	act := factf("returned index %d from Start() for %v, but sends it on applyCh at index %d%s",
		promised, op, index, s.latestSend.place().after(", at "))
	s.reportViolation(orderOfIndexes, index, act, s.explainStart(promised, index, op))
}

// explainStart says why Start has promised another index for a command than applyCh has.
func (s *service) explainStart(promised, index int, op Op) fact {
	if s.lastSnapshotIndex > 0 && max(index-promised, promised-index) == s.lastSnapshotIndex {
		return factf("the two differ by the %d entries in the snapshot", s.lastSnapshotIndex)
	}
	return clues.explainMisplaced(index, op)
}

// indexFromStart returns the index that Start gave a command. It returns 0 if that is unknown, as it
// is while this server's call has not returned.
func (s *service) indexFromStart(op Op) int {
	isInStart := func(r *clientRequest) bool { return r.id == op.ID && r.index == 0 }
	if slices.ContainsFunc(s.unanswered, isInStart) {
		return 0
	}
	index, _ := op.positionFromStart()
	return index
}

// isAsRestarted reports whether the service has taken neither a command nor a snapshot from applyCh.
func (s *service) isAsRestarted() bool { return !s.hasApplied && s.lastInstall == nil }

// reportDisorder reports a command on applyCh whose index is not the next one, with what preceded it.
func (s *service) reportDisorder(index int, op Op) {
	if clues == nil || s.hasViolated {
		return
	}
	act := factf("sends CommandIndex %d on applyCh%s, but the service expects %d",
		index, s.latestSend.place().after(" at "), s.state.Index+1)
	s.reportViolation(orderOfIndexes, index, act, clues.explainDisorder(index, op))
}

// receive handles each ApplyMsg, until Raft closes applyCh.
func (s *service) receive(applyCh reflect.Value) {
	for {
		m, isOpen := applyCh.Recv()
		if !isOpen {
			return
		}
		if isTrue(valueAt(m, "SnapshotValid")) && s.takesSnapshots() {
			index, _ := asInt(valueAt(m, "SnapshotIndex"))
			term, _ := asInt(valueAt(m, "SnapshotTerm"))
			s.recordSend()
			s.install(index, term, valueAt(m, "Snapshot").Bytes())
		} else if index, isCommand := commandIndex(m); isCommand {
			op, _ := valueAt(m, "Command").Interface().(Op)
			s.recordSend()
			s.apply(index, op)
		}
	}
}

// recordSend remembers who has sent the ApplyMsg that has just been received.
func (s *service) recordSend() { s.previousSend, s.latestSend = s.latestSend, latestSend() }

// commandIndex returns the index in an ApplyMsg, and whether the message carries a command. The
// skeleton of COS 418 has the fields Index and UseSnapshot instead of CommandIndex and CommandValid.
func commandIndex(m reflect.Value) (index int, isCommand bool) {
	if index, exists := asInt(valueAt(m, "CommandIndex")); exists {
		return index, isTrue(valueAt(m, "CommandValid"))
	}
	index, exists := asInt(valueAt(m, "Index"))
	return index, exists && !isTrue(valueAt(m, "UseSnapshot"))
}

// takesSnapshots reports whether snapshots are wanted and begun, and ApplyMsg has the course's
// fields for them. In the course of 2020, each student invents an interface.
func (s *service) takesSnapshots() bool {
	isMissing := func(name string) bool {
		_, exists := applyMsgType.FieldByName(name)
		return !exists
	}
	return s.snapshotEvery > 0 && !isSnapshotStub && !slices.ContainsFunc(snapshotFields, isMissing)
}

// install replaces the state by a snapshot from applyCh, unless CondInstallSnapshot declines it.
func (s *service) install(index, term int, data []byte) {
	<-s.node.makeReturned
	rf, asks := s.node.rf.(interface{ CondInstallSnapshot(_, _ int, _ []byte) bool })
	if asks && testerCallsCondInstall && !rf.CondInstallSnapshot(term, index, data) {
		return
	}
	if clues != nil {
		s.checkSnapshot(index, data)
	}
	state, _ := decodeSnapshot(data)
	s.hasPartD = true
	s.lastInstall = &installation{index, s.state.Index}
	s.state = state
	s.lastSnapshotIndex = state.Index
	s.lastAppliedOp = Op{}
}

// checkSnapshot reports a violation if the data is not the service's snapshot at an index, and warns
// if it is an old one.
func (s *service) checkSnapshot(index int, data []byte) {
	state, ok := decodeSnapshot(data)
	place := s.latestSend.place().after(" at ")
	var act fact
	switch {
	case !ok:
		act = factf("sends %d bytes on applyCh%s as the snapshot at index %d, which no service has given to Snapshot()",
			len(data), place, index)
	case state.Index != index:
		act = factf("sends a snapshot on applyCh%s with SnapshotIndex %d, but its data is that of index %d",
			place, index, state.Index)
	case index < s.state.Index:
		clues.warnOfRollback(index)
	}
	if act.isKnown() {
		s.reportViolation(stateMachineSafety, index, act, clues.explainSnapshot(index, data))
	}
}

// apply handles a command from applyCh. It checks the order of indexes, tells raftviz, and executes
// the command unless its index is a repetition. It then answers the waiting clients, and takes a
// snapshot if one is due.
func (s *service) apply(index int, op Op) {
	expected := s.state.Index + 1
	if index > expected {
		s.reportDisorder(index, op)
		return
	}
	s.reportApplied(index, op)
	if index < expected {
		if s.rejectsRepeats() {
			s.reportDisorder(index, op)
		}
		return
	}
	s.checkStart(index, op)
	s.hasApplied = true
	s.lastInstall = nil
	result := s.state.execute(op)
	_, term := op.positionFromStart()
	s.state.Index = index
	s.state.Term = term
	s.lastAppliedOp = op
	s.answerWaiting(index, op, result)
	// A snapshot records its last term, which is unknown for a command of Raft's own.
	if index >= s.lastSnapshotIndex+s.snapshotEvery && term > 0 && s.takesSnapshots() {
		s.snapshot()
	}
}

// rejectsRepeats reports whether a repeated index is a violation. The course tolerates one, except in
// the tests of part D in some years.
func (s *service) rejectsRepeats() bool {
	return testerRejectsRepeats && s.takesSnapshots() && s.hasPartD
}

// reportApplied tells raftviz of a command on applyCh, which compares it with those of all servers.
func (s *service) reportApplied(index int, op Op) {
	if index < 0 {
		return // the lab accepts no such index
	}
	clues.examineApply(index, op)
	text := "a command of Raft's own"
	if op.ID != 0 { // the service submitted it
		text = op.String()
	}
	applied := body{"type": "applied", "index": index, "op": text}
	s.pendingOutput = append(s.pendingOutput, toLab(applied))
}

// answerWaiting answers the requests that are decided now that op has been applied at an index.
func (s *service) answerWaiting(index int, op Op, result body) {
	for _, r := range slices.Clone(s.unanswered) {
		if r.id == op.ID {
			s.answer(r, result)
		} else if r.index == index { // another command has taken its place
			s.answer(r, errorReply(notLeader))
		}
	}
}

// snapshot passes the key-value state to Raft's Snapshot method, if it has one.
func (s *service) snapshot() {
	<-s.node.makeReturned
	if rf, ok := s.node.rf.(interface{ Snapshot(int, []byte) }); ok {
		data, _ := json.Marshal(s.state)
		s.lastSnapshotIndex = s.state.Index
		rf.Snapshot(s.state.Index, data)
	}
}

// execute performs an operation on the values, and returns the reply for the client.
func (m *kvState) execute(op Op) body {
	value, exists := m.Values[op.Key]
	switch {
	case op.Type != "write" && !exists:
		return errorReply(noSuchKey)
	case op.Type == "read":
		return body{"type": "read_ok", "value": json.RawMessage(value)}
	case op.Type == "cas" && value != op.From:
		return errorReply(casMismatch)
	}
	m.Values[op.Key] = op.Value
	return body{"type": op.Type + "_ok"}
}

func errorReply(code int) body { return body{"type": "error", "code": code} }

// answer queues the reply to a client's request, which then no longer waits.
func (s *service) answer(r *clientRequest, reply body) {
	isAnswered := func(other *clientRequest) bool { return other == r }
	s.unanswered = slices.DeleteFunc(s.unanswered, isAnswered)
	reply["in_reply_to"] = r.id
	s.pendingOutput = append(s.pendingOutput, message{Dest: r.client, Body: reply})
}

// reportViolation tells raftviz of the first act by which the server violates a safety property at
// an index, and of its cause if that is known.
func (s *service) reportViolation(property string, index int, act, cause fact) {
	if s.hasViolated {
		return
	}
	s.hasViolated = true
	about := aboutIndex(index)
	if cause.isKnown() {
		s.pendingOutput = append(s.pendingOutput, clue{cause, about}.messageFor(property))
	}
	violation := body{"type": "violation", "property": property, "text": act.Text}
	s.pendingOutput = append(s.pendingOutput, messageOf(violation, act.causedBy(cause), about))
}
