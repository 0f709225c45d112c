//go:build go1.22

// The server's state, as "state" messages to the lab.
//
// The log is read by reflection, and confirmed at every reading. After the first contradiction the
// lab is told that it is a guess: the harness may be misreading a correct program.

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"slices"
)

// maxVariables is the number of Raft's own fields that are reported at most.
const maxVariables = 24

// A reporter turns the state of a node into messages for the lab.
type reporter struct {
	node          *node
	nodeIDs       []string // the node ids, in the order of peers
	studyFindings findings
	raftFields    []field // of the Raft; nil until the first report

	lastVote     serverInTerm // the harness keeps it across restarts, whatever Raft does
	isLogGuessed bool         // whether the lab has been told that the log is a guess; never reset
	// hasMissedStates says whether GetState has blocked since the last report.
	hasMissedStates bool

	// The state at the last report.
	reportedLog           raftLog           // the entries after the snapshot
	reportedSnapshotIndex int               // the snapshot's last index
	reportedCommit        int               // never decreases
	appliedAtLastReport   int               // the last index that arrived on applyCh
	reportedJSON          map[string]string // each field of "state"; nil until the first report

	pendingOutput []message // not written yet
}

// hasReportedState reports whether this process has queued a "state" message for raftviz yet. Until
// it has, raftviz has no log from it to update or to distrust. reportedJSON holds the last reported
// value of each field of that message.
func (r *reporter) hasReportedState() bool { return r.reportedJSON != nil }

// submit gives a client's operation to the service, marked with the index and term that Start
// should return for it. The marks travel with the command, so that every server can confirm that
// the harness reads its log correctly. The index stays 0 (unknown) unless the study, a trial run at
// build time, has confirmed which fields hold the log.
func (r *reporter) submit(client string, op Op) {
	n := r.node
	<-n.makeReturned
	op.Term = n.observed.term
	// The log may yet grow if a call of Start is in progress, or if a goroutine holds the lock.
	isAtRest := n.service.startsInProgress == 0 && !n.isInGetState
	if r.studyFindings.IsConfirmed && n.observed.isLeader && isAtRest {
		op.Index = max(r.studyFindings.Layout.read(n.rf).last(), r.reportedSnapshotIndex) + 1
	}
	n.service.submit(client, op)
}

// markLogAsGuess tells raftviz, once, that the reported log is only a guess, because the harness
// may be misreading the student's struct. It does nothing if reason is "", or if the study (a trial
// run at build time) found no log. It prints the reason only if the study had confirmed the
// reading.
func (r *reporter) markLogAsGuess(reason string) {
	if reason != "" && !r.isLogGuessed && r.studyFindings.Layout.isFound() {
		r.isLogGuessed = true
		r.pendingOutput = append(r.pendingOutput, toLab(body{"type": "guessed"}))
		if r.studyFindings.IsConfirmed {
			fmt.Fprintln(os.Stderr, "raftviz no longer trusts its reading of this log:", reason)
		}
	}
}

// report queues "state" messages that tell raftviz what has changed since the last report. They
// include the log only if the study, a trial run at build time, found the fields that hold it. Call
// it only if GetState has just returned.
func (r *reporter) report() {
	r.reportVotes() // a vote precedes the win that it causes
	r.reportMissedStepDown()
	state := r.electionState()
	if r.studyFindings.Layout.isFound() {
		r.addLog(state)
	}
	r.addVariables(state)
	r.queueChanges(state)
	r.reportVotes()
}

// reportMissedStepDown reports that a leader became a follower, if it is a candidate now and
// GetState was blocked in between. Otherwise raftviz would suspect the leader's election timer.
func (r *reporter) reportMissedStepDown() {
	wasLeader := r.reportedJSON["role"] == `"leader"`
	if r.hasMissedStates && wasLeader && r.node.observed.role() == "candidate" {
		r.queueChanges(body{"role": "follower", "leader": nil, "votes": []string{}})
	}
	r.hasMissedStates = false
}

// electionState returns the role, term, leader and votes, as fields of a "state" message for
// raftviz. They come from what the harness has observed of GetState and the RPCs, which does not
// include when the election timer expires.
func (r *reporter) electionState() body {
	w := &r.node.observed
	votes := []string{}
	if w.role() != "follower" && w.askedTerm == w.term && r.studyFindings.readsVotes() {
		votes = append(votes, r.nodeIDs[r.node.me])
		for _, voter := range w.votesReceived {
			votes = append(votes, r.nodeIDs[voter.Server])
		}
	}
	return body{
		"role":        w.role(),
		"term":        w.term,
		"leader":      r.idIfCurrentTerm(w.lastLeader),
		"election_at": "unknown",
		"votes":       votes,
		"voted_for":   r.idIfCurrentTerm(r.lastVote),
	}
}

// reportVotes reports each vote that the server has granted separately, so that none hides another
// of the same term. It drops the votes of earlier terms, and keeps those of a term that GetState
// has yet to return. It reports none if the study, a trial run at build time, found that the
// harness cannot read them. It waits until the term has been reported, because raftviz would count
// the vote in the previous one.
func (r *reporter) reportVotes() {
	w := &r.node.observed
	if r.reportedJSON["term"] != fmt.Sprint(w.term) {
		return
	}
	for _, vote := range w.votesGranted {
		if vote.Term == w.term && r.studyFindings.readsVotes() {
			r.lastVote = vote
			r.queueChanges(body{"voted_for": r.idIfCurrentTerm(vote)})
		}
	}
	isHandled := func(vote serverInTerm) bool { return vote.Term <= w.term }
	w.votesGranted = slices.DeleteFunc(w.votesGranted, isHandled)
}

// idIfCurrentTerm returns the node id of a server that got a vote or led in some term, or nil
// unless that term is the current one.
func (r *reporter) idIfCurrentTerm(named serverInTerm) any {
	if named.Term == 0 || named.Term != r.node.observed.term {
		return nil
	}
	return r.nodeIDs[named.Server]
}

// addLog adds the changes of the log, the snapshot, commitIndex and lastApplied to the body of a
// "state" message, and remembers them for the next report. It reads the log by reflection, from the
// fields (the layout) that the study, a trial run at build time, has chosen.
func (r *reporter) addLog(state body) {
	n := r.node
	snapshot, _ := decodeSnapshot(n.persister.ReadSnapshot())
	log := r.studyFindings.Layout.read(n.rf)
	applied := n.service.state.Index
	r.crossCheckLog(log, snapshot, applied)
	if r.studyFindings.Layout.ignoresSnapshots() {
		log.first += snapshot.Index // crossCheckLog has marked the log as a guess, unless this is 0
	}
	log = log.after(snapshot.Index)
	r.addEntries(state, log, snapshot.Index)
	commit := max(r.reportedCommit, r.knownCommit(log, applied), snapshot.Index)
	r.writeLines(log, commit, snapshot.Index)

	r.reportedCommit = commit
	r.reportedLog = log
	r.reportedSnapshotIndex = snapshot.Index
	r.appliedAtLastReport = applied
	state["snapshot_index"] = snapshot.Index
	state["snapshot_term"] = snapshot.Term
	state["commit"] = r.reportedCommit
	state["applied"] = min(applied, r.reportedCommit)
}

// crossCheckLog checks the log that was read by reflection, and marks it as a guess unless the
// snapshot, applyCh and the study (the build's trial run, which chose the fields to read) all agree
// with it. applied is the last index that arrived on applyCh.
func (r *reporter) crossCheckLog(log raftLog, snapshot kvState, applied int) {
	if !r.studyFindings.IsConfirmed {
		r.markLogAsGuess("it was never confirmed")
	} else if snapshot.Index > 0 && r.studyFindings.Refutation != "" {
		// If the study confirmed its reading and then refuted it, snapshots were the cause.
		r.markLogAsGuess("in the trial run, " + r.studyFindings.Refutation)
	}
	r.markLogAsGuess(log.contradiction(snapshot))
	// The lab would take the snapshot for committed in the server's own term, and accuse a later leader.
	w := &r.node.observed
	if sent := max(w.snapshotTerm, snapshot.Term); snapshot.Index > r.reportedSnapshotIndex && sent > w.term {
		r.markLogAsGuess(fmt.Sprintf("it has taken a snapshot from term %d, but is still in term %d; "+
			"InstallSnapshot must adopt a later term", sent, w.term))
	}
	if applied != r.appliedAtLastReport {
		r.markLogAsGuess(log.lacks(snapshot, applied, r.node.service.lastAppliedOp))
	}
}

// addEntries adds "log" to the body of a "state" message: the entries that replace the reported
// ones from index "from" on. It may add nothing if the log is unchanged. In the first report, and
// after a new snapshot, it adds all entries.
func (r *reporter) addEntries(state body, log raftLog, snapshotIndex int) {
	from := log.first
	if snapshotIndex == r.reportedSnapshotIndex && r.hasReportedState() {
		from = log.firstDifference(r.reportedLog)
	}
	hasChanged := from <= max(log.last(), r.reportedLog.last())
	if from == log.first || hasChanged {
		state["from"] = from
		state["log"] = log.entries[from-log.first:]
	}
}

// knownCommit returns the index that the server may now be said to have committed, or 0. applied is
// the last index that arrived on applyCh. studyFindings.Commit is the path of the student's
// commitIndex field, or "" if the build's trial run did not find it.
func (r *reporter) knownCommit(log raftLog, applied int) int {
	w := &r.node.observed
	switch {
	case !w.isLeader:
		// A follower may raise commitIndex before it installs a snapshot, so only applyCh counts.
		return applied
	case r.studyFindings.Commit != "":
		return max(applied, readCommit(r.node.rf, r.studyFindings.Commit))
	case log.get(applied).Term == w.term:
		return applied
	default:
		// A leader may apply late what it learned as a follower. That must not look like its own
		// commit of an entry from an earlier term.
		return 0
	}
}

// addVariables adds the fields of the student's Raft that are integers or slices of them to the
// body of a "state" message, uninterpreted, for raftviz to show.
func (r *reporter) addVariables(state body) {
	rf := reflect.ValueOf(r.node.rf)
	if r.raftFields == nil {
		r.raftFields = fieldsOf(rf)
	}
	count := 0
	for _, f := range r.raftFields {
		if count == maxVariables || !isVariable(f) {
			continue
		}
		count++
		text := "nil"
		if v := indirect(valueAt(rf, f.path)); v.IsValid() {
			text = fmt.Sprint(v)
		}
		state["rf."+f.path] = text
	}
}

// isVariable reports whether a field of the student's Raft is worth showing: an integer, or a slice
// of integers, that the course's starter code did not declare.
func isVariable(f field) bool {
	if f.path == "me" || f.path == "dead" {
		return false
	}
	kind := f.value.Kind()
	if kind == reflect.Slice {
		kind = f.value.Type().Elem().Kind()
	}
	// An int64 is usually a time, which would change at every heartbeat.
	return kind == reflect.Int || kind == reflect.Int32 || kind == reflect.Uint64
}

// queueChanges queues a "state" message for raftviz with the fields of state that differ from their
// last reported values, if any do. It modifies state.
func (r *reporter) queueChanges(state body) {
	if r.reportedJSON == nil {
		r.reportedJSON = map[string]string{}
	}
	for name, value := range state {
		text, _ := json.Marshal(value)
		isLogChange := name == "from" || name == "log" // addEntries has compared these
		if !isLogChange && r.reportedJSON[name] == string(text) {
			delete(state, name)
		}
		r.reportedJSON[name] = string(text)
	}
	if len(state) > 0 {
		state["type"] = "state"
		r.pendingOutput = append(r.pendingOutput, toLab(state))
	}
}
