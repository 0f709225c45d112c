//go:build go1.22

// A server's term, role and votes, deduced from GetState and its RPCs alone. No field of the
// student's struct is read, so a vote counts only once the server has granted it in a reply. Its
// vote for itself counts only once it leads a term in which it has asked for votes: a candidate that
// has given up may harmlessly vote again.

package main

import "slices"

// A serverInTerm names a server in a term: the receiver of a vote, a voter, or a leader.
type serverInTerm struct{ Term, Server int }

// A witness holds what has been observed of one server.
type witness struct {
	term           int            // as GetState last returned it
	isLeader       bool           // likewise
	askedTerm      int            // the latest term in which it has asked for votes
	campaignTerm   int            // likewise, but 0 if it has granted a vote since
	lastLeader     serverInTerm   // the latest sender of entries
	snapshotTerm   int            // the latest term of an InstallSnapshot that it has received
	latestVoteTerm int            // the latest term in which it has granted a vote or led
	votesGranted   []serverInTerm // the votes that it has granted, until the caller takes them
	votesReceived  []serverInTerm // the votes that it has received
}

// update records what GetState has returned on server me, and forgets the votes received in other
// terms. A new leader has voted for itself, unless it has asked for no vote in its term.
func (w *witness) update(me, term int, isLeader bool) {
	wasLeaderOfTerm := w.isLeader && term == w.term
	if isLeader && !wasLeaderOfTerm {
		w.lastLeader = serverInTerm{term, me}
		w.latestVoteTerm = term
		if w.askedTerm == term {
			w.recordVote(w.lastLeader)
		}
	}
	w.term, w.isLeader = term, isLeader
	isOfOtherTerm := func(vote serverInTerm) bool { return vote.Term != term }
	w.votesReceived = slices.DeleteFunc(w.votesReceived, isOfOtherTerm)
}

func (w *witness) recordVote(vote serverInTerm) {
	w.votesGranted = append(w.votesGranted, vote)
	w.latestVoteTerm = vote.Term
}

// recordSent records what an outgoing RPC reveals: a vote that the server grants, which ends its
// own campaign, or an election that it starts.
func (w *witness) recordSent(p *packet) {
	if p.IsGranted {
		w.recordVote(serverInTerm{p.Term, p.to})
		w.campaignTerm = 0
	} else if p.isVoteRequest() {
		w.askedTerm = max(w.askedTerm, p.Term)
		w.campaignTerm = max(w.campaignTerm, p.Term)
	}
}

// recordReceived records what an incoming RPC reveals: a vote for the server, or the leader from
// which it hears.
func (w *witness) recordReceived(from int, p *packet) {
	isFromLeader := !p.IsReply && p.Kind != requestVote && p.Kind != requestPreVote
	if !p.IsReply && p.Kind == installSnapshot {
		w.snapshotTerm = max(w.snapshotTerm, p.Term)
	}
	if p.IsGranted {
		w.votesReceived = append(w.votesReceived, serverInTerm{p.Term, from})
	} else if isFromLeader && p.Term >= w.lastLeader.Term {
		w.lastLeader = serverInTerm{p.Term, from}
	}
}

// role deduces the role. A candidate requests votes in its current term, and knows no leader of it.
// campaignTerm is the term of its requests, or 0 if it has voted for another server since.
func (w *witness) role() string {
	if w.isLeader {
		return "leader"
	} else if w.campaignTerm == w.term && w.lastLeader.Term < w.term {
		return "candidate"
	}
	return "follower"
}
