//go:build go1.22

// Clues for two servers that apply different commands at one index. The lab sees only that they
// differ. The server whose ApplyMsg contradicts Start, its snapshot or its commitIndex says so.

package main

import (
	"bytes"
	"runtime"
)

// A send is the sending of an ApplyMsg.
type send struct {
	sender goroutine
	stack  []uintptr
}

// latestSend returns the send of the ApplyMsg that the calling goroutine has just received.
func latestSend() send {
	sender, stack := runtime.RaftvizLatestSend()
	return send{sender, stack}
}

func (s send) place() fact { return placeOf(studentFrames(s.stack), shownCallers) }

// examineApply looks for what is wrong with a command on applyCh, before the service executes it.
func (c *clueFinder) examineApply(index int, op Op) {
	if c == nil || c.hasExplainedApply {
		return
	}
	c.noticeChanges()
	if wrong := c.explainApply(index, op); wrong.isKnown() {
		c.hasExplainedApply = true
		c.current.Apply = c.clueOf(wrong, aboutIndex(index))
	}
}

// explainApply says what is wrong with a command on applyCh, if anything is known to be.
func (c *clueFinder) explainApply(index int, op Op) fact {
	service := &c.node.service
	startIndex := service.indexFromStart(op)
	isMisplaced := startIndex != 0 && startIndex != index
	isCovered := 0 < index && index <= min(service.state.Index, c.storage.snapshotIndex) && startIndex != index
	isUncommitted := c.isCommitConfirmed && c.commit != nil && index > max(c.commit.value, c.commit.previous)
	if !isMisplaced && !isCovered && !isUncommitted {
		return fact{}
	}
	from := service.latestSend.place().after(" from ")
	switch {
	case isCovered && c.log.shift == nil:
		return factf("applyCh got index %d%s, which the snapshot of index %d covers", index, from, c.storage.snapshotIndex)
	case isMisplaced:
		cause := firstKnown(c.log.explainShift(), c.log.describeArrival(index, op))
		return factf("applyCh got %v at index %d, but Start() returned %d; it came%s%s",
			op, index, startIndex, from, cause.after("; ")).causedBy(cause)
	case isUncommitted:
		return factf("applyCh got index %d%s, but %s is only %d", index, from, c.commit.asFact(), c.commit.value)
	}
	return fact{}
}

// explainSnapshot says where the server got a snapshot whose data does not fit its index on applyCh.
func (c *clueFinder) explainSnapshot(index int, data []byte) fact {
	c.noticeChanges()
	if !bytes.Equal(data, c.storage.snapshot) {
		return c.storage.describeSnapshotOf(index)
	}
	if c.storage.snapshotLoss.isKnown() && index <= c.storage.highestSnapshot {
		return c.storage.snapshotLoss
	}
	return describeAct(c.storage.snapshotStack).after("that data was saved at ")
}

// warnOfRollback warns of a snapshot on applyCh that is older than the service's state. The course's
// Raft tests accept that if the commands follow again, but a service may have answered from them.
func (c *clueFinder) warnOfRollback(index int) {
	service := &c.node.service
	var saved fact
	if c.storage.snapshotIndex == index && service.lastSnapshotIndex != index {
		saved = describeAct(c.storage.snapshotStack)
	}
	rollback := factf("moves the service backwards, by a snapshot on applyCh that is older than the last command%s%s",
		saved.after(", saved at "), service.latestSend.place().after(", sent at "))
	warn(snapshotRollback, rollback, aboutIndex(index))
}
