//go:build go1.22

// Clues for a second vote in a term: how the server has forgotten its first.

package main

// examineRestoredVote looks for the loss of the latest granted vote, once Make has returned.
func (c *clueFinder) examineRestoredVote() {
	if c.vote != nil {
		c.examinedVote = c.vote.value
	}
	term := c.node.observed.latestVoteTerm
	hasLeftTerm := c.term != nil && c.term.value > term
	if term == 0 || hasLeftTerm {
		return
	}
	lost := c.storage.explainRestart(c.persistent, c.vote, c.term)
	if !lost.isKnown() && c.vote == nil {
		lost = factf("a restart followed the first vote, and %s", c.storage.describeLastSave())
	}
	if lost.isKnown() {
		c.current.Vote = c.clueOf(lost, aboutTerm(term))
	}
}

// examineVote follows the changes of votedFor. It runs inside every Unlock, so it must take no lock.
func (c *clueFinder) examineVote() {
	if c.vote == nil || c.term == nil || c.vote.value == c.examinedVote {
		return
	}
	c.examinedVote = c.vote.value
	hadVoted := c.vote.previous >= 0 && c.node.observed.latestVoteTerm == c.term.value
	switch {
	case hadVoted && c.vote.value < 0:
		c.clearedVote = c.vote.frozen()
	case hadVoted: // it has replaced a vote that it knew of, so forgetting is not the cause
		c.clearedVote = nil
		c.current.Vote = clue{}
	}
}

// updateVoteClue words the latest loss of a vote within its term.
func (c *clueFinder) updateVoteClue() {
	cleared := c.clearedVote
	if cleared == nil {
		return
	}
	c.clearedVote = nil
	term := cleared.changedInTerm
	lost := factf("%s, within term %d; reset it only when the term rises", cleared.describeChange(), term)
	c.current.Vote = c.clueOf(lost, aboutTerm(term))
}
