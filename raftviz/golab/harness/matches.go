//go:build go1.22

// Clues for a commit without a majority: the values of matchIndex that no reply supports.

package main

import "slices"

// A matchDoubt is the result of examining one value of a peer's matchIndex.
type matchDoubt struct {
	value, term int
	reason      fact // none if nothing speaks against the value
}

// updateCommitClue names a doubtful matchIndex on which the leader's latest commit rests. Without the
// variable commitIndex, any doubtful matchIndex of the term counts.
func (c *clueFinder) updateCommitClue() {
	committed := 0
	if c.commit != nil {
		committed = c.commit.value
	}
	isNewCommit := c.commit == nil || committed > c.examinedCommit
	c.examinedCommit = committed
	var reason fact
	if c.node.observed.isLeader && c.term != nil {
		c.examineMatches()
		reason = c.doubtAtOrAbove(committed)
	}
	if !isNewCommit {
		return
	}
	about := aboutTerm(c.node.observed.term)
	if c.isCommitConfirmed && c.commit != nil {
		about.Index = committed
	}
	c.current.Commit = c.clueOf(reason, about)
}

// examineMatches examines each matchIndex that is new, because later replies say nothing about it.
func (c *clueFinder) examineMatches() {
	for peer, match := range c.match {
		doubt := &c.matchDoubts[peer]
		if doubt.value != match.value || doubt.term != c.term.value {
			*doubt = matchDoubt{match.value, c.term.value, c.explainMatch(peer, match)}
		}
	}
}

// doubtAtOrAbove returns what speaks against a matchIndex that counts as a copy of an index.
func (c *clueFinder) doubtAtOrAbove(index int) fact {
	for _, doubt := range c.matchDoubts {
		if doubt.value >= index && doubt.reason.isKnown() {
			return doubt.reason
		}
	}
	return fact{}
}

// explainMatch describes a leader's matchIndex that no reply of its term supports.
func (c *clueFinder) explainMatch(peer int, match *variable) fact {
	if peer == c.node.me || match.value <= max(match.previous, c.storage.snapshotIndex) {
		return fact{}
	}
	if match.changedInTerm < c.term.value {
		return factf("%s is still %d from term %d; a new leader must reset it", match.asFact(), match.value, match.changedInTerm)
	}
	if doubt := c.doubtMatch(peer, match); doubt.isKnown() {
		return factf("%s, %s", match.describeChange(), doubt)
	}
	return fact{}
}

// doubtMatch says why the latest reply to the goroutine that raised a matchIndex does not support the
// new value. It returns no fact if it does, or if that goroutine has had no reply from the peer.
func (c *clueFinder) doubtMatch(peer int, match *variable) fact {
	i := slices.IndexFunc(c.answered, func(r sentRequest) bool { return r.caller == match.changedBy && r.packet.to == peer })
	if i < 0 {
		return fact{}
	}
	request := c.answered[i].packet
	if 0 < request.Term && request.Term < match.changedInTerm {
		return factf("on the reply to a request of the earlier term %d", request.Term)
	}
	if entries := request.entries; entries.isKnown && entries.last < match.value {
		return factf("on the reply to a request whose entries ended at %d", entries.last)
	}
	return fact{}
}
