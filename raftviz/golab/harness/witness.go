//go:build go1.22

// A server's term, role and votes, deduced from GetState and its RPCs alone. No field of the
// student's struct is read, so a vote counts only once the server has granted it in a reply.

package main

import "slices"

// A ballot names a server in a term: the receiver of a vote, a voter, or a leader.
type ballot struct{ Term, Server int }

type witness struct {
	term     int
	isLeader bool

	isObserved bool
	heard      int      // the highest term of any sender
	started    int      // the latest term that the server entered before it had heard of it
	asked      int      // the latest term in which it requested votes
	leader     ballot   // the latest sender of entries
	granted    []ballot // the votes that it has granted, until the caller takes them
	voters     []ballot // the votes that it has received
}

func (w *witness) update(term int, isLeader bool) {
	if w.isObserved && term > max(w.term, w.heard) {
		w.started = term
	}
	w.term, w.isLeader, w.isObserved = term, isLeader, true
	w.voters = slices.DeleteFunc(w.voters, func(b ballot) bool { return b.Term != term })
}

func (w *witness) sent(p *packet) {
	if p.IsGranted {
		w.granted = append(w.granted, ballot{p.Term, p.to})
	} else if p.Kind == "RequestVote" && !p.IsReply {
		w.asked = max(w.asked, p.Term)
	}
}

func (w *witness) received(from int, p *packet) {
	w.heard = max(w.heard, p.SenderTerm)
	isFromLeader := !p.IsReply && (p.Kind == "AppendEntries" || p.Kind == "InstallSnapshot")
	if p.IsGranted {
		w.voters = append(w.voters, ballot{p.Term, from})
	} else if isFromLeader && p.Term >= w.leader.Term {
		w.leader = ballot{p.Term, from}
	}
}

// hasCampaigned reports whether the server has started an election in its current term.
func (w *witness) hasCampaigned() bool {
	return w.term > 0 && w.started == w.term && w.asked == w.term
}

func (w *witness) role() string {
	if w.isLeader {
		return "leader"
	} else if w.hasCampaigned() && w.leader.Term < w.term {
		return "candidate"
	}
	return "follower"
}
