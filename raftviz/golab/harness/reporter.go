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

const maxVariables = 24

type reporter struct {
	node     *node
	names    []string // the node ids
	findings findings
	fields   []field // of the Raft

	vote      ballot // the latest. The harness keeps it across restarts, whatever Raft does
	isGuessed bool
	log       raftLog
	snapshot  int
	commit    int
	applied   int
	reported  map[string]string // the JSON of each field of "state", as last reported
	output    []message
}

// submit gives an operation to the service, marked with the index and term that it should get.
func (r *reporter) submit(client string, op Op) {
	n := r.node
	<-n.made
	op.Term = n.witness.term
	if r.findings.IsConfirmed && n.witness.isLeader && n.service.starting == 0 && !n.isAsked {
		op.Index = max(r.findings.Layout.read(n.rf).last(), r.snapshot) + 1
	}
	n.service.submit(client, op)
}

// doubt marks the log as a guess, if there is a reason.
func (r *reporter) doubt(reason string) {
	if reason != "" && !r.isGuessed && r.findings.Layout.Log != "" {
		r.isGuessed = true
		r.output = append(r.output, toLab(body{"type": "guessed"}))
		if r.findings.IsConfirmed {
			fmt.Fprintln(os.Stderr, "raftviz no longer trusts its reading of this log:", reason)
		}
	}
}

// report adds the changes of state to output. Call it only if GetState has just returned.
func (r *reporter) report() {
	if r.reported["term"] == fmt.Sprint(r.node.witness.term) { // a vote precedes the win that it causes
		r.reportVotes()
	}
	state := r.standing()
	if r.findings.Layout.Log != "" {
		r.addLog(state)
	}
	r.addVariables(state)
	r.emit(state)
	r.reportVotes()
}

func (r *reporter) standing() body {
	w := &r.node.witness
	votes := []string{}
	if w.role() != "follower" {
		votes = append(votes, r.names[r.node.me])
		for _, voter := range w.voters {
			votes = append(votes, r.names[voter.Server])
		}
	}
	return body{
		"role": w.role(), "term": w.term, "leader": r.nameIn(w.leader), "election_at": "unknown",
		"votes": votes, "voted_for": r.nameIn(r.vote),
	}
}

// reportVotes reports each vote separately, so that none hides another of the same term.
func (r *reporter) reportVotes() {
	w := &r.node.witness
	for _, vote := range w.granted {
		if vote.Term == w.term && !r.findings.DoubtsVotes {
			r.vote = vote
			r.emit(body{"voted_for": r.nameIn(vote)})
		}
	}
	w.granted = slices.DeleteFunc(w.granted, func(vote ballot) bool { return vote.Term <= w.term })
}

// nameIn returns the node id in a ballot of the current term, or else nil.
func (r *reporter) nameIn(b ballot) any {
	if b.Term == 0 || b.Term != r.node.witness.term {
		return nil
	}
	return r.names[b.Server]
}

func (r *reporter) addLog(state body) {
	n := r.node
	snapshot, _ := decodeSnapshot(n.persister.ReadSnapshot())
	log, applied := r.findings.Layout.read(n.rf), n.service.state.Index
	if !r.findings.IsConfirmed {
		r.doubt("it was never confirmed")
	} else if snapshot.Index > 0 {
		r.doubt(r.findings.Refutation)
	}
	r.doubt(log.contradiction(snapshot))
	if applied != r.applied {
		r.doubt(log.lacks(snapshot, applied, n.service.last))
	}
	if layout := r.findings.Layout; layout.Base == "" && layout.Log != statedLogPath {
		log.first += snapshot.Index // a guess by now, if there is a snapshot
	}
	log = log.after(snapshot.Index)

	from := log.first
	if snapshot.Index == r.snapshot && r.reported != nil {
		for from <= min(log.last(), r.log.last()) && log.get(from).equals(r.log.get(from)) {
			from++
		}
	}
	if from == log.first || from <= max(log.last(), r.log.last()) {
		state["from"], state["log"] = from, log.entries[from-log.first:]
	}
	// A follower may raise commitIndex before it installs a snapshot, so only applyCh speaks for it.
	// A leader may apply late what it learned as a follower, which must not look like its own commit.
	if n.witness.isLeader && r.findings.Commit != "" {
		r.commit = max(r.commit, applied, readCommit(n.rf, r.findings.Commit))
	} else if !n.witness.isLeader || log.get(applied).Term == n.witness.term {
		r.commit = max(r.commit, applied)
	}
	r.log, r.snapshot, r.applied, r.commit = log, snapshot.Index, applied, max(r.commit, snapshot.Index)
	state["snapshot_index"], state["snapshot_term"] = snapshot.Index, snapshot.Term
	state["commit"], state["applied"] = r.commit, min(applied, r.commit)
}

// addVariables adds the fields of the Raft that are integers or slices of them, uninterpreted.
func (r *reporter) addVariables(state body) {
	rf, count := reflect.ValueOf(r.node.rf), 0
	if r.fields == nil {
		r.fields = fieldsOf(rf)
	}
	for _, f := range r.fields {
		if f.path == "me" || f.path == "dead" || count == maxVariables {
			continue
		}
		kind, v := f.value.Kind(), at(rf, f.path)
		if kind == reflect.Slice {
			kind = f.value.Type().Elem().Kind()
		}
		// An int64 is usually a time, which would change at every heartbeat.
		if kind == reflect.Int || kind == reflect.Int32 || kind == reflect.Uint64 {
			count++
			if state["rf."+f.path] = "nil"; indirect(v).IsValid() {
				state["rf."+f.path] = fmt.Sprint(indirect(v))
			}
		}
	}
}

// emit adds a message with the fields that have changed, if any have.
func (r *reporter) emit(state body) {
	if r.reported == nil {
		r.reported = map[string]string{}
	}
	for name, value := range state {
		text, _ := json.Marshal(value)
		if name != "from" && name != "log" && r.reported[name] == string(text) {
			delete(state, name)
		}
		r.reported[name] = string(text)
	}
	if len(state) > 0 {
		state["type"] = "state"
		r.output = append(r.output, toLab(state))
	}
}
