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

const notLeader, noSuchKey, otherValue = 11, 20, 22 // Maelstrom's error codes

var snapshotFields = []string{"SnapshotValid", "Snapshot", "SnapshotIndex", "SnapshotTerm"}

// An Op is the command that the service gives to Start. Key, From and Value are JSON text.
type Op struct {
	ID                     int
	Type, Key, From, Value string
	// The index (or 0) and the term that Start was expected to return. They travel with the command,
	// so that every server can confirm that the harness reads its log correctly.
	Index, Term int
}

// origins has the index and term that Start returned, by ID, for each Op that states others. Those
// are few: their Start was stalled. The servers pass the map on with every packet, and store it.
var origins = map[int][2]int{}

// origin returns the index and the term that Start gave the command. Either is 0 if it is unknown.
func (op Op) origin() (index, term int) {
	if actual, ok := origins[op.ID]; ok {
		return actual[0], actual[1]
	}
	return op.Index, op.Term
}

func (op Op) String() string {
	verb := map[string]string{"write": "put %s %[3]s", "read": "get %[1]s", "cas": "cas %s %s %s"}
	text := fmt.Sprintf(verb[op.Type], op.Key, op.From, op.Value)
	return fmt.Sprintf("%s #%d", strings.ReplaceAll(text, `"`, "'"), op.ID)
}

// MarshalJSON returns the client's request, which the lab knows how to show.
func (op Op) MarshalJSON() ([]byte, error) {
	values := map[string]string{"write": `,"value":` + op.Value, "cas": `,"from":` + op.From + `,"to":` + op.Value}
	return fmt.Appendf(nil, `{"type":%q,"key":%s%s,"id":%d}`, op.Type, op.Key, values[op.Type], op.ID), nil
}

// A machine is the state of the service. Its JSON is a snapshot.
type machine struct {
	Index, Term int // of the last applied entry
	Values      map[string]string
}

// decodeSnapshot also finds a snapshot that Raft has wrapped in its own, which 2021 allowed.
func decodeSnapshot(data []byte) (state machine, ok bool) {
	data = data[max(bytes.Index(data, []byte(`{"Index":`)), 0):]
	if json.NewDecoder(bytes.NewReader(data)).Decode(&state) != nil || state.Values == nil {
		return machine{Values: map[string]string{}}, false
	}
	return state, true
}

type request struct {
	client    string
	id, index int
}

type service struct {
	node          *node
	snapshotEvery int
	state         machine
	snapshotAt    int
	last          Op // the last applied command, or the zero Op if it was not the service's
	waiting       []*request
	starting      int       // the number of calls of Start in progress
	output        []message // for the clients and the lab
}

// submit passes an operation to Start.
func (s *service) submit(client string, op Op) {
	<-s.node.made
	r := &request{client: client, id: op.ID}
	s.waiting = append(s.waiting, r)
	s.starting++
	index, term, isLeader := s.node.rf.Start(op)
	s.starting--
	if r.index = index; !isLeader {
		s.answer(r, failure(notLeader))
	} else if term != op.Term || (op.Index != 0 && index != op.Index) {
		origins[op.ID] = [2]int{index, term}
	}
}

func (s *service) receive(applyCh reflect.Value) {
	for m, isOpen := applyCh.Recv(); isOpen; m, isOpen = applyCh.Recv() {
		if isTrue(at(m, "SnapshotValid")) && s.takesSnapshots() {
			index, _ := number(at(m, "SnapshotIndex"))
			term, _ := number(at(m, "SnapshotTerm"))
			s.install(index, term, at(m, "Snapshot").Bytes())
		} else if isTrue(at(m, "CommandValid")) {
			index, _ := number(at(m, "CommandIndex"))
			op, _ := at(m, "Command").Interface().(Op)
			s.apply(index, op)
		}
	}
}

// takesSnapshots is false for the skeleton of 2020, in which each student invents an interface.
func (s *service) takesSnapshots() bool {
	return s.snapshotEvery > 0 && !slices.ContainsFunc(snapshotFields, func(name string) bool {
		_, exists := applyMsg.FieldByName(name)
		return !exists
	})
}

func (s *service) install(index, term int, data []byte) {
	<-s.node.made
	rf, asks := s.node.rf.(interface{ CondInstallSnapshot(_, _ int, _ []byte) bool })
	if asks && asksToInstall && !rf.CondInstallSnapshot(term, index, data) {
		return
	}
	state, ok := decodeSnapshot(data)
	if !ok {
		s.violate("State Machine Safety", "sends %d bytes on applyCh as the snapshot at index %d, "+
			"which no service has given to Snapshot()", len(data), index)
	} else if state.Index != index {
		s.violate("State Machine Safety", "sends a snapshot on applyCh with SnapshotIndex %d, "+
			"but its data is that of index %d", index, state.Index)
	}
	s.state, s.snapshotAt, s.last = state, state.Index, Op{}
}

func (s *service) apply(index int, op Op) {
	// The course tolerates a repeated index, except in the snapshot tests of some years.
	expected := s.state.Index + 1
	if index > expected || (index < expected && rejectsRepeats && s.takesSnapshots()) {
		s.violate("Order of Indexes", "sends CommandIndex %d on applyCh, but the service expects %d: "+
			"send each index once and in order, from one goroutine; after a snapshot or a restart, "+
			"continue just after the snapshot's index", index, expected)
		return
	}
	text := "a command of Raft's own"
	if op.ID != 0 {
		text = op.String()
	}
	s.output = append(s.output, toLab(body{"type": "applied", "index": index, "op": text}))
	if index < expected {
		return
	}
	result := s.state.execute(op)
	_, term := op.origin()
	s.state.Index, s.state.Term, s.last = index, term, op
	for _, r := range slices.Clone(s.waiting) {
		if r.id == op.ID {
			s.answer(r, result)
		} else if r.index == index { // another command has taken its place
			s.answer(r, failure(notLeader))
		}
	}
	if index >= s.snapshotAt+s.snapshotEvery && term > 0 && s.takesSnapshots() {
		s.snapshot()
	}
}

func (s *service) snapshot() {
	<-s.node.made
	if rf, ok := s.node.rf.(interface{ Snapshot(int, []byte) }); ok {
		data, _ := json.Marshal(s.state)
		s.snapshotAt = s.state.Index
		rf.Snapshot(s.state.Index, data)
	}
}

func (m *machine) execute(op Op) body {
	value, exists := m.Values[op.Key]
	switch {
	case op.Type != "write" && !exists:
		return failure(noSuchKey)
	case op.Type == "read":
		return body{"type": "read_ok", "value": json.RawMessage(value)}
	case op.Type == "cas" && value != op.From:
		return failure(otherValue)
	}
	m.Values[op.Key] = op.Value
	return body{"type": op.Type + "_ok"}
}

func failure(code int) body { return body{"type": "error", "code": code} }

func (s *service) answer(r *request, reply body) {
	s.waiting = slices.DeleteFunc(s.waiting, func(other *request) bool { return other == r })
	reply["in_reply_to"] = r.id
	s.output = append(s.output, message{Dest: r.client, Body: reply})
}

func (s *service) violate(property, format string, values ...any) {
	text := fmt.Sprintf(format, values...)
	s.output = append(s.output, toLab(body{"type": "violation", "property": property, "text": text}))
}
