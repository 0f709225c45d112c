//go:build go1.22

// Clues for a command on applyCh whose index is not the next one. Each must account for that index.

package main

// countingSlack is by how much a variable may differ from the index that it stands for: a log may
// count from 0, and lastApplied may rise before or after a send.
const countingSlack = 2

func isNear(a, b int) bool { return max(a-b, b-a) <= countingSlack }

// explainDisorder returns the earliest known act that has led to a command at an unexpected index.
func (c *clueFinder) explainDisorder(index int, op Op) fact {
	c.noticeChanges()
	return firstKnown(
		c.explainFirstIndex(index),
		c.explainMisplaced(index, op),
		c.explainRepeat(index),
		c.describeResumption(),
		c.describeInstall(index),
		c.describeUnsentSnapshot(index),
		c.describePreviousSend(),
	)
}

// explainFirstIndex says why a restarted Raft begins at another index than the service.
func (c *clueFinder) explainFirstIndex(index int) fact {
	if !c.node.service.isAsRestarted() {
		return fact{}
	}
	earlier := c.storage.earlier
	if index <= c.node.service.state.Index {
		return firstKnown(c.lostBase, c.explainLateStart(index))
	}
	if earlier.SnapshotLoss.isKnown() && index+countingSlack > earlier.HighestSnapshot {
		return earlier.SnapshotLoss
	}
	return c.explainMissingSnapshot(index)
}

// explainLateStart says that Make left lastApplied behind the snapshot, and at about an index. It
// prefers Raft's own variable to the Persister, because some programs count their entries from 0.
func (c *clueFinder) explainLateStart(index int) fact {
	covered := c.storage.snapshotIndex
	if c.snapshotIndex != nil && c.snapshotIndex.value == covered-1 {
		covered--
	}
	if c.applied == nil || c.storage.snapshotIndex == 0 || c.madeApplied >= covered || !isNear(c.madeApplied, index) {
		return fact{}
	}
	return factf("Make restarted with %s = %d, behind the snapshot of index %d",
		c.applied.asFact(), c.madeApplied, c.storage.snapshotIndex)
}

// explainMissingSnapshot says that Raft continues at an index from a snapshot that the Persister lacks.
func (c *clueFinder) explainMissingSnapshot(index int) fact {
	base := c.snapshotIndex
	if base == nil || base.value <= c.storage.snapshotIndex+1 || !isNear(base.value, index) {
		return fact{}
	}
	saved := factf("no snapshot")
	if c.storage.snapshotIndex > 0 {
		saved = factf("the snapshot of index %d", c.storage.snapshotIndex)
	}
	return factf("%s, but the last Save%s left %s in the Persister",
		base.describeChange(), c.storage.record(nil).LastSave.after(" at "), saved)
}

// explainMisplaced returns the shift of the log, if a command is not at the index that Start gave it.
func (c *clueFinder) explainMisplaced(index int, op Op) fact {
	if startIndex := c.node.service.indexFromStart(op); startIndex == 0 || startIndex == index {
		return fact{}
	}
	return c.log.explainShift()
}

// explainRepeat names the variable whose fall has led back to an index that the service has had.
func (c *clueFinder) explainRepeat(index int) fact {
	if index > c.node.service.state.Index {
		return fact{}
	}
	return firstKnown(describeFallTo(c.snapshotIndex, index), describeFallTo(c.applied, index))
}

// describeFallTo describes the latest fall of a variable, if that has taken it back to about an index.
func describeFallTo(v *variable, index int) fact {
	if v == nil || v.lastFall == nil || !isNear(v.lastFall.value, index) || index > v.lastFall.previous+1 {
		return fact{}
	}
	return v.lastFall.describeChange()
}

// describeResumption says where the service resumes, if this is a restart and nothing has arrived
// on applyCh yet.
func (c *clueFinder) describeResumption() fact {
	save := c.storage.earlier.LastSave
	if !save.isKnown() || !c.node.service.isAsRestarted() || c.storage.snapshotStack != nil {
		return fact{}
	}
	// That Save need not be wrong, so its line is only text.
	if c.storage.snapshotIndex == 0 {
		return factf("it has restarted without a snapshot from the last Save, at %s, so it must send all commands again", save.Text)
	}
	return factf("it has restarted from the last Save, at %s, and must continue just after the snapshot of index %d",
		save.Text, c.storage.snapshotIndex)
}

// describeInstall describes the previous ApplyMsg, if that was a snapshot.
func (c *clueFinder) describeInstall(index int) fact {
	service := &c.node.service
	install := service.lastInstall
	if install == nil {
		return fact{}
	}
	sent := factf("just before, it sent the snapshot of index %d%s, when the service was at index %d",
		install.index, service.previousSend.place().after(" at "), install.replacedIndex)
	if index <= install.index {
		return factf("%s; no command that a snapshot covers may follow it on applyCh", sent)
	}
	return sent
}

// describeUnsentSnapshot says that an index follows a snapshot which the service has not got.
func (c *clueFinder) describeUnsentSnapshot(index int) fact {
	saved := c.storage.snapshotIndex
	if saved <= c.node.service.state.Index || index != saved+1 {
		return fact{}
	}
	return factf("it has saved the snapshot of index %d%s, but has not sent it on applyCh before this command",
		saved, describeAct(c.storage.snapshotStack).after(" at "))
}

// describePreviousSend says who sent the previous command. That need not be wrong, so its line is
// only text.
func (c *clueFinder) describePreviousSend() fact {
	service := &c.node.service
	previous := service.previousSend
	if !service.hasApplied || !previous.place().isKnown() {
		return fact{}
	}
	sender := "the same goroutine"
	if previous.sender != service.latestSend.sender {
		sender = "another goroutine"
	}
	return factf("%s sent the previous command, of index %d, at %s", sender, service.state.Index, previous.place().Text)
}
