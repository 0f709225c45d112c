//go:build go1.22

// The student's lines behind the votes, deletions, commits and snapshots in a report of state.

package main

import (
	"encoding/json"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
)

// A voteHandler is a running handler of RequestVote.
type voteHandler struct {
	goroutine goroutine
	granted   reflect.Value // the field of its reply that grants the vote
	stack     []uintptr     // at its latest Unlock or Save with that field set
}

var voteHandlers []*voteHandler

// runLocatedHandler runs a request's handler. It also returns where a handler of RequestVote last
// unlocked or saved, if it had granted its vote by then.
func (n *node) runLocatedHandler(request *packet) (reply any, stack []uintptr) {
	reply, run := n.prepareHandler(request)
	if !request.isVoteRequest() {
		run()
		return reply, nil
	}
	handler := &voteHandler{
		goroutine: runtime.RaftvizCurrent(),
		granted:   fieldLike(reply, grantedField, successField),
	}
	voteHandlers = append(voteHandlers, handler)
	run()
	voteHandlers = slices.DeleteFunc(voteHandlers, func(h *voteHandler) bool { return h == handler })
	return reply, handler.stack
}

// locateVoteHandler records the stack of the calling goroutine, if that has granted a vote.
func locateVoteHandler() {
	for _, handler := range voteHandlers {
		if handler.goroutine == runtime.RaftvizCurrent() && isTrue(handler.granted) {
			handler.stack = currentStack()
		}
	}
}

// lacksEntryOf reports whether an entry of an earlier reading is gone, and no snapshot has replaced it.
func (r logReading) lacksEntryOf(earlier logReading) bool {
	for earlierPosition, entrySlot := range earlier.slots {
		position := earlier.first + earlierPosition - r.first
		mayBeNewDummy := position == 0 && r.first != earlier.first && len(r.slots) > 0
		if position >= 0 && !mayBeNewDummy && !r.has(position, entrySlot) {
			return true
		}
	}
	return false
}

// writeLines tells the lab the line of each act that a "state" message is about to report.
func (r *reporter) writeLines(log raftLog, commit, snapshotIndex int) {
	deletion := clues.log.deletionStack
	clues.log.deletionStack = nil
	if !r.hasReportedState() || r.isLogGuessed {
		return
	}
	if first := log.firstDifference(r.reportedLog); first <= r.reportedLog.last() {
		writeLine("deletion", first, deletion)
	}
	if snapshotIndex != r.reportedSnapshotIndex {
		writeLine("snapshot", snapshotIndex, clues.storage.snapshotStack)
	}
	if commit > r.reportedCommit {
		writeLine("commit", commit, clues.commitStack(commit))
	}
}

// writeLine writes a "source" message, if the stack has a line of the student's. It makes no body,
// because a map would draw from the numbers that order the student's maps.
func writeLine(act string, index int, stack []uintptr) {
	const format = `{"dest":"lab","body":{"type":"source","act":%q,"index":%d,"line":%s}}` + "\n"
	if place := describeAct(stack); place.isKnown() {
		quoted, _ := json.Marshal(place.Text)
		fmt.Fprintf(stdout, format, act, index, quoted)
	}
}

// writeVoteLine is writeLine for a vote. It names the candidate, because one turn may have two votes.
func (n *node) writeVoteLine(term, candidate int, stack []uintptr) {
	const format = `{"dest":"lab","body":{"type":"source","act":"vote","index":%d,"candidate":%q,"line":%s}}` + "\n"
	if place := describeAct(stack); place.isKnown() {
		quoted, _ := json.Marshal(place.Text)
		fmt.Fprintf(stdout, format, term, n.peerIDs[candidate], quoted)
	}
}

// commitStack returns the stack of the latest change of commitIndex, if that has raised it to an
// index or beyond. Otherwise it returns nil.
func (c *clueFinder) commitStack(index int) []uintptr {
	if c.commit == nil || c.commit.hasFallen() || c.commit.value < index {
		return nil
	}
	return c.commit.stack
}

// describeAct returns the place of an act, if any. It starts at the caller of a function such as
// persist, because raftviz groups failures by the first line that they name.
func describeAct(stack []uintptr) fact {
	frames := placeFrames(stack)
	start := 0
	for i := 1; i < len(frames); i++ {
		if isCommonHelper(frames[i-1]) {
			start = i
		}
	}
	return placeOf(frames[start:], shownCallers)
}

// isCommonHelper reports whether a frame is of a function in which unrelated acts are noticed alike.
func isCommonHelper(frame runtime.Frame) bool {
	name := strings.ToLower(shortName(frame.Function))
	for _, word := range []string{"persist", "save", "encode", "unlock"} {
		if strings.Contains(name, word) {
			return true
		}
	}
	return false
}
