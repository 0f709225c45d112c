//go:build go1.22

// A follower that sends AppendEntries in its current term, so that the receivers take it for that
// term's leader. It is only a warning, because the harness recognises the request by its names.

package main

// An impostorWatch compares the terms of a server's AppendEntries with the term that it has led.
type impostorWatch struct {
	ledTerm int       // the latest term in which GetState has called the server the leader
	term    int       // of the suspect request
	stack   []uintptr // of its Call; nil if no request is suspect
}

var impostor impostorWatch

// noteCall suspects an AppendEntries of a term that its sender is not known to lead.
func (w *impostorWatch) noteCall(request *packet) {
	isAppend := request.Kind == appendEntries && request.entries.isKnown
	if isAppend && request.Term > w.ledTerm {
		w.term = request.Term
		w.stack = currentStack()
	}
}

// check warns if the sender of the suspect request is a follower of that term. Call it when
// GetState has returned. A candidate is excused: it may have won, and be about to change its role.
func (w *impostorWatch) check(observed *witness) {
	stack := w.stack
	w.stack = nil
	if observed.isLeader {
		w.ledTerm = observed.term
	}
	if stack == nil || observed.term != w.term || observed.role() != "follower" {
		return
	}
	act := factf("sends AppendEntries as a follower, in a term that it does not lead, at %s", describeCall(stack))
	warn(followerAppends, act, aboutTerm(w.term))
}
