//go:build go1.22

// Observations that lead from a verdict back to the student's line. A clue accuses nobody: it ends a
// verdict that rests on other evidence, and only one about the clue's own term or index.

package main

import (
	"fmt"
	"slices"
)

// keptReplies is how many replies are remembered, for goroutines that stall before they handle one.
const keptReplies = 32

// A sentRequest is a request for which a goroutine waits, or has got the reply.
type sentRequest struct {
	packet *packet
	caller goroutine
}

// A clueSet has a server's clue for each property on which the lab gives the verdict.
type clueSet struct{ Restart, Vote, Term, Commit, Apply clue }

// A termRecord says how far a process has come.
type termRecord struct {
	Reached   int // its term
	Announced int // the term in which it last sent a packet; others may rely on no later one
}

// A clueFinder watches the Raft of one process. Its variables are unknown until Make has returned.
type clueFinder struct {
	variables
	node    *node
	layout  logLayout
	storage storageWatch
	log     logWatch

	// current has the clues that apply now, and offered those that the lab has. Both outlive a
	// process, as the lab's do.
	current, offered clueSet

	isCommitConfirmed bool // whether the study has matched commitIndex with applyCh
	examinedCommit    int
	matchDoubts       []matchDoubt // by peer
	examinedVote      int          // the value of votedFor at its last reading
	clearedVote       *variable    // votedFor just after it has lost a vote, until that is a clue
	hasExplainedApply bool         // whether a wrong command has a clue; later ones are consequences

	waiting, answered []sentRequest

	terms, earlierTerms termRecord // of this process, and of the previous one
	lostLog             fact       // why Make has not returned the log of the previous process
	lostBase            fact       // likewise, for the index of its snapshot
	madeApplied         int        // lastApplied, as Make has returned it
}

// clues is nil in the study, which reports no violation.
var clues *clueFinder

// watchForClues starts to watch a node whose goroutines have not run yet.
func watchForClues(n *node, found findings, saved savedState) {
	layout := found.Layout
	c := &clueFinder{node: n, layout: layout, current: saved.Clues, offered: saved.Clues}
	c.earlierTerms = saved.Terms
	c.isCommitConfirmed = found.Commit != "" && found.Commit != statedCommitPath
	c.log = logWatch{node: n, inherited: saved.LogShift}
	if found.IsConfirmed || found.Refutation == "" {
		c.log.layout = layout
	}
	c.storage = newStorageWatch(saved.Storage, saved.Disk)
	clues = c
	n.onMade = c.onMade
	watchStorage(c.onSave, c.storage.onSnapshot)
}

// onDecode follows every Decode of labgob, if the skeleton has it. Only those in Make count.
func onDecode(target any, err error) {
	if clues != nil && clues.node.rf == nil {
		clues.storage.onDecode(target, err)
	}
}

// onMade compares the Raft that Make has just returned with what was saved.
func (c *clueFinder) onMade(peers int) {
	c.variables = findVariables(c.node.rf, c.layout, peers)
	c.matchDoubts = make([]matchDoubt, peers)
	c.log.notice()
	if c.applied != nil {
		c.madeApplied = c.applied.value
	}
	// Stable Storage concerns the term and the log. A lost vote shows only in a second one.
	c.lostLog = c.storage.explainRestart(c.persistent, c.ofLog...)
	c.lostBase = c.storage.explainRestart(c.persistent, c.snapshotIndex)
	var lostTerm fact
	if c.term != nil && c.term.value < c.earlierTerms.Announced {
		lostTerm = c.storage.explainRestart(c.persistent, c.term)
	}
	c.current.Restart = c.clueOf(firstKnown(lostTerm, c.lostLog), aboutTerm(c.earlierTerms.Reached))
	c.current.Commit = clue{}
	c.examineRestoredVote()
}

// noticeChanges attributes the changes of the variables and of the log to the calling goroutine.
func (c *clueFinder) noticeChanges() {
	c.variables.noticeChanges()
	c.examineVote()
	c.log.notice()
	locateVoteHandler()
}

func (c *clueFinder) onSave() {
	c.log.mustReread = true
	c.noticeChanges()
	c.storage.saveStack = currentStack()
	for _, v := range c.persistent {
		v.isSaved = true
		v.savedValue = v.value
	}
}

// recordSent remembers the requests among the packets, and forgets those that nobody waits for.
func (c *clueFinder) recordSent(packets []*packet) {
	c.waiting = slices.DeleteFunc(c.waiting, func(r sentRequest) bool { return c.node.pendingCalls[r.packet.ID] == nil })
	for _, p := range packets {
		c.terms.Announced = p.SenderTerm
		if pending := c.node.pendingCalls[p.ID]; pending != nil && !p.IsReply {
			c.waiting = append(c.waiting, sentRequest{p, pending.deadline.caller})
		}
	}
}

// recordReceived remembers the request that a packet answers, if any. The latest comes first.
func (c *clueFinder) recordReceived(p *packet) {
	i := slices.IndexFunc(c.waiting, func(r sentRequest) bool { return r.packet.ID == p.ID })
	if i >= 0 && p.IsReply {
		c.answered = slices.Insert(c.answered[:min(len(c.answered), keptReplies)], 0, c.waiting[i])
	}
}

// update brings the current clues up to date, once all goroutines have blocked.
func (c *clueFinder) update() {
	c.terms.Reached = c.node.observed.term
	c.log.endTurn()
	c.updateVoteClue()
	c.updateCommitClue()
	c.current.Term = c.explainTerm()
	if !c.hasExplainedApply && c.log.shift != nil {
		c.current.Apply = c.clueOf(c.log.explainShift(), aboutIndex(c.log.shift.index()))
	}
}

// takeMessages returns the messages that offer the new clues, and withdraw those that no longer
// apply. They must precede the report of the state that they explain.
func (c *clueFinder) takeMessages() (messages []message) {
	offer := func(property string, current, offered clue) {
		if !current.equals(offered) {
			messages = append(messages, current.messageFor(property))
		}
	}
	offer(stableStorage, c.current.Restart, c.offered.Restart)
	offer(oneVoteATerm, c.current.Vote, c.offered.Vote)
	offer(risingTerms, c.current.Term, c.offered.Term)
	offer(majorityOfCopies, c.current.Commit, c.offered.Commit)
	offer(stateMachineSafety, c.current.Apply, c.offered.Apply)
	c.offered = c.current
	return messages
}

// clueOf adds the server's name to a fact, because a verdict may name several servers.
func (c *clueFinder) clueOf(f fact, about subject) clue {
	if !f.isKnown() {
		return clue{}
	}
	return clue{f.after(fmt.Sprintf("in S%d, ", c.node.me+1)), about}
}

// explainTerm returns the fall of currentTerm, for as long as the term is below the earlier one.
func (c *clueFinder) explainTerm() clue {
	if c.term == nil || c.term.lastFall == nil || c.term.value >= c.term.lastFall.previous {
		return clue{}
	}
	return c.clueOf(c.term.lastFall.describeChange(), aboutTerm(c.term.lastFall.previous))
}

// noticeChangesOnUnlock extends the runtime's hook for Unlock, whose argument is of any type.
func noticeChangesOnUnlock[Mutex any](hook func(Mutex)) func(Mutex) {
	return func(mutex Mutex) {
		if clues != nil {
			clues.noticeChanges()
		}
		hook(mutex)
	}
}
