//go:build go1.22

// Clues for an index out of range. Each must account for the position or the length in the panic.

package main

import (
	"fmt"
	"os"
	"reflect"
)

// An overrun is an access to a slice at a position that it does not have.
type overrun struct {
	position int
	limit    int // the slice's length or capacity, or the other end of a range
}

// overrunIn returns the access that has caused a panic, or false if the cause is another.
func overrunIn(value any) (access overrun, isOverrun bool) {
	v := reflect.ValueOf(value)
	if !v.IsValid() || v.Type().String() != "runtime.boundsError" {
		return access, false
	}
	return overrun{intOrZero(fieldNamed(v, "x")), intOrZero(fieldNamed(v, "y"))}, true
}

// withClue adds a clue to the value of a panic, if it has one.
func withClue(value any) any {
	access, isOverrun := overrunIn(value)
	if !isOverrun || clues == nil {
		return value
	}
	cause := clues.explainOverrun(access)
	if !cause.isKnown() {
		return value
	}
	fmt.Fprintln(os.Stderr, "before the panic:", cause) // in full: the lab abridges a long last line
	return fmt.Sprintf("%v; before that: %s", value, cause)
}

// explainOverrun returns the earliest known act that has led to an access out of range.
func (c *clueFinder) explainOverrun(access overrun) fact {
	c.noticeChanges()
	byApplied := c.explainAppliedPosition(access)
	if !c.isOfLog(access) {
		return byApplied
	}
	var byRestart, byBase fact
	if c.node.service.isAsRestarted() { // otherwise the restart has done no harm
		byRestart = c.lostLog
	}
	if c.snapshotIndex.hasFallen() {
		byBase = c.snapshotIndex.describeChange()
	}
	return firstKnown(byRestart, c.log.explainShift(), byBase, byApplied, c.explainCommitPosition(access), c.log.describeExtent())
}

// isOfLog reports whether the slice may be the log. The limit says nothing if the position is negative.
func (c *clueFinder) isOfLog(access overrun) bool {
	if c.node.rf == nil || !c.layout.hasFields() {
		return false
	}
	log := peek(reflect.ValueOf(c.node.rf), c.layout.Log)
	if log.Kind() != reflect.Slice {
		return false
	}
	isBeforeTrimmedLog := access.position < 0 && c.log.reading.first > 1
	return isBeforeTrimmedLog || access.limit == log.Len() || access.limit == log.Cap()
}

// isAtIndex reports whether the position is about that of a log index, before or after trimming.
func (c *clueFinder) isAtIndex(access overrun, index int) bool {
	isInTrimmedLog := c.snapshotIndex != nil && isNear(access.position, index-c.snapshotIndex.value)
	return isInTrimmedLog || isNear(access.position, index)
}

// explainAppliedPosition says how lastApplied came to point at the position, outside the log.
func (c *clueFinder) explainAppliedPosition(access overrun) fact {
	if c.applied == nil || !c.isAtIndex(access, c.applied.value) {
		return fact{}
	}
	if fall := describeFallTo(c.applied, c.applied.value); fall.isKnown() {
		return fall
	}
	if access.position >= 0 {
		return fact{}
	}
	if lateStart := c.explainLateStart(c.applied.value); lateStart.isKnown() && c.node.service.isAsRestarted() {
		return lateStart
	}
	// Some programs declare lastApplied, and never use it.
	isUsed := c.applied.hasChanged() || !c.node.service.hasApplied
	if isUsed && c.snapshotIndex != nil && c.snapshotIndex.value > max(c.applied.value, 0) {
		return factf("%s, but %s is still %d", c.snapshotIndex.describeChange(), c.applied.asFact(), c.applied.value)
	}
	return fact{}
}

// explainCommitPosition describes a commitIndex beyond the end of the log, if the position is too.
func (c *clueFinder) explainCommitPosition(access overrun) fact {
	if c.commit == nil || access.position < 0 {
		return fact{}
	}
	snapshot, _ := decodeSnapshot(c.storage.snapshot)
	log := c.layout.read(c.node.rf)
	last := max(log.last(), snapshot.Index)
	fitsSnapshot := snapshot.Index == 0 || !c.layout.ignoresSnapshots()
	isReadable := fitsSnapshot && log.contradiction(snapshot) == ""
	if !isReadable || c.commit.value <= last {
		return fact{}
	}
	return factf("%s, but the log now ends at %d", c.commit.describeChange(), last)
}
