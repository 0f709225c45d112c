//go:build go1.22

// Where each command enters the student's log, and the change after which the commands are no longer
// at the indexes that Start returned. That leads to a wrong offset after a snapshot. It is only a
// clue, because the harness may be misreading a correct log.

package main

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
)

// A slot is an element of the student's slice of entries.
type slot struct {
	op      Op // only its ID, Index and Term; the zero Op for a dummy entry or a no-op
	term    int
	arrival []uintptr // the stack at which it was first seen in the log
}

// A logReading is the student's slice at one moment. first is the index of slots[0].
type logReading struct {
	first int
	slots []slot
}

// A shift is a change that has left an element of the log out of place.
type shift struct {
	before, after logReading
	position      int // of that element in after.slots
	startIndex    int // what Start returned for it, or 0 if it is an empty element
	stack         []uintptr
	madeBy        goroutine
	isRestart     bool // whether Make returned the log like that
}

// index returns the index at which the log has the element that is out of place.
func (s *shift) index() int { return s.after.first + s.position }

// displacement returns how far that element is from the index that Start gave it, or 0 if unknown.
func (s *shift) displacement() int {
	if s.startIndex == 0 {
		return 0
	}
	return s.index() - s.startIndex
}

// A shiftOrigin is a shift in an earlier process or in another server, which entries carry along.
type shiftOrigin struct {
	Fact         fact
	Displacement int
}

// A logWatch follows the log of one process. It runs inside every Unlock, so only its methods that
// return text may take a lock.
type logWatch struct {
	node    *node
	layout  logLayout
	reading logReading
	hasRead bool
	shift   *shift // the first, or nil
	// deletionStack is where the first deletion since the last report was noticed, or nil.
	deletionStack []uintptr
	// mustReread is set by a Save, because an entry may have been overwritten in the middle of the log.
	mustReread bool
	// inherited is a shift elsewhere that was known before this log's own, or nil.
	inherited *shiftOrigin
}

// notice reads the log if it seems to have changed, and attributes that to the calling goroutine.
func (w *logWatch) notice() {
	if w.node.rf == nil || !w.layout.hasFields() {
		return
	}
	if w.layout.ignoresSnapshots() && max(w.node.service.lastSnapshotIndex, clues.storage.snapshotIndex) > 0 {
		w.reading = logReading{} // the indexes are unknown from now on
		return
	}
	root := reflect.ValueOf(w.node.rf)
	slice := peek(root, w.layout.Log)
	next := logReading{first: w.layout.Offset}
	if w.layout.Base != "" {
		next.first += intOrZero(peek(root, w.layout.Base))
	}
	if w.hasRead && !w.mustReread && w.isUnchanged(next.first, slice) {
		return
	}
	w.mustReread = false
	var stack []uintptr
	if !runtime.RaftvizIsObserver() {
		stack = currentStack()
	}
	for position := range lengthOf(slice) {
		entrySlot := w.peekSlot(slice.Index(position))
		entrySlot.arrival = stack
		if old := next.first + position - w.reading.first; w.reading.has(old, entrySlot) {
			entrySlot.arrival = w.reading.slots[old].arrival
		}
		next.slots = append(next.slots, entrySlot)
	}
	if w.deletionStack == nil && next.lacksEntryOf(w.reading) {
		w.deletionStack = stack
	}
	w.examine(next, stack)
	w.reading = next
	w.hasRead = true
}

// has reports whether the same entry is at a position.
func (r logReading) has(position int, entrySlot slot) bool {
	isInside := 0 <= position && position < len(r.slots)
	return isInside && r.slots[position].op == entrySlot.op && r.slots[position].term == entrySlot.term
}

// isUnchanged compares the ends of the log with the last reading, which is cheap enough for Unlock.
func (w *logWatch) isUnchanged(first int, slice reflect.Value) bool {
	length := lengthOf(slice)
	if first != w.reading.first || length != len(w.reading.slots) {
		return false
	}
	return length == 0 || w.reading.has(length-1, w.peekSlot(slice.Index(length-1)))
}

func (w *logWatch) peekSlot(element reflect.Value) slot {
	entrySlot := slot{term: intOrZero(peek(element, w.layout.Term))}
	if command := peek(element, w.layout.Command); command.IsValid() && command.Type() == reflect.TypeOf(entrySlot.op) {
		number := func(name string) int { return intOrZero(fieldNamed(command, name)) }
		entrySlot.op = Op{ID: number("ID"), Index: number("Index"), Term: number("Term")}
	}
	return entrySlot
}

// examine records the first shift. It forgets one that its goroutine mends in the same turn: a Save
// or a print may come between the trimming of the log and the change of its first index.
func (w *logWatch) examine(next logReading, stack []uintptr) {
	position, startIndex := w.findMisplaced(next)
	me := runtime.RaftvizCurrent()
	if position >= 0 && w.shift == nil {
		w.shift = &shift{w.reading, next, position, startIndex, stack, me, !w.hasRead}
	} else if position < 0 && w.shift != nil && w.shift.madeBy == me {
		w.shift = nil
	}
}

// endTurn makes a shift final.
func (w *logWatch) endTurn() {
	if w.shift != nil {
		w.shift.madeBy = goroutine{}
	}
}

// findMisplaced returns the position of the first element that is out of place, or -1, and the index
// that Start returned for it.
func (w *logWatch) findMisplaced(r logReading) (position, startIndex int) {
	for position, entrySlot := range r.slots {
		index := r.first + position
		startIndex := w.node.service.indexFromStart(entrySlot.op)
		isEmpty := position > 0 && index > 0 && entrySlot.term == 0 && entrySlot.op.ID == 0
		if isEmpty || (startIndex != 0 && startIndex != index) {
			return position, startIndex
		}
	}
	return -1, 0
}

// inherit records a shift elsewhere, unless one is known already.
func (w *logWatch) inherit(origin *shiftOrigin) {
	if w.shift == nil && w.inherited == nil {
		w.inherited = origin
	}
}

// isInherited reports whether the log is out of place just as an earlier one was, from which it may
// have got its entries. An empty element that was shifted elsewhere fits any displacement.
func (w *logWatch) isInherited() bool {
	if w.inherited == nil {
		return false
	}
	isTrimmedHere := !w.shift.isRestart && w.shift.after.first != w.shift.before.first
	fits := w.inherited.Displacement == 0 || w.inherited.Displacement == w.shift.displacement()
	return fits && !isTrimmedHere
}

// origin returns the earliest known shift with its server's name, for others to inherit, or nil.
func (w *logWatch) origin() *shiftOrigin {
	if w.shift == nil || w.isInherited() {
		return w.inherited
	}
	return &shiftOrigin{w.explainShift().after(fmt.Sprintf("in S%d, ", w.node.me+1)), w.shift.displacement()}
}

// explainShift says which change has put the log out of place, if any has.
func (w *logWatch) explainShift() fact {
	s := w.shift
	if s == nil {
		return fact{}
	} else if w.isInherited() {
		return w.inherited.Fact.after("a log was shifted before; ")
	}
	log := fieldFact(w.layout.Log)
	result := factf("%s has an empty element at index %d", log, s.index())
	if s.startIndex != 0 {
		result = factf("%s has at index %d the command for which Start() returned %d", log, s.index(), s.startIndex)
	}
	place := describePlace(s.stack)
	moved := s.after.first - s.before.first
	switch {
	case s.isRestart:
		return result.after("Make returned a shifted log: ")
	case moved != 0:
		trimmed := len(s.before.slots) - len(s.after.slots)
		return factf("the log's first index, %s, moved by %d%s, and len(%s) fell by %d, so %s",
			fieldFact(w.layout.Base), moved, place, log, trimmed, result)
	}
	return factf("len(%s) went from %d to %d%s, and then %s", log, len(s.before.slots), len(s.after.slots), place, result)
}

// describeArrival says where the log got the element at an index, if that holds op. Otherwise it
// says where the log has op instead, if it does.
func (w *logWatch) describeArrival(index int, op Op) fact {
	holdsOp := func(entrySlot slot) bool { return entrySlot.op.ID == op.ID }
	position := slices.IndexFunc(w.reading.slots, holdsOp)
	log := fieldFact(w.layout.Log)
	switch {
	case position < 0 || op.ID == 0:
		return fact{}
	case w.reading.first+position != index:
		return factf("%s has it at index %d, so the applier reads the wrong element", log.Text, w.reading.first+position)
	}
	return factf("%s got it%s", log, describePlace(w.reading.slots[position].arrival))
}

// describeExtent says which indexes the log has, if it is trimmed.
func (w *logWatch) describeExtent() fact {
	if w.reading.first <= 1 {
		return fact{}
	}
	return factf("rf.%s has a length of %d and, since a snapshot, index %d at position 0",
		w.layout.Log, len(w.reading.slots), w.reading.first)
}
