//go:build go1.22

// A follower that stores committed entries, but does not apply them. No client notices that, because
// the leader answers. The leader's harness does: each reply tells it what the follower has applied.
// It says so in its next request, and the follower's harness reports it.

package main

import (
	"fmt"
	"reflect"
	"regexp"
	"time"
)

const (
	// maxLag is how long the course's tests wait for a follower to apply a committed command.
	maxLag = 2 * time.Second
	// A lag counts only while replies keep coming: at least minLagReplies of them, with no gap of
	// more than maxReplyGap, and no failed Call. So no pause and no lost message can explain it.
	minLagReplies, maxReplyGap = 5, 500 * time.Millisecond
)

var (
	previousIndexField = regexp.MustCompile(`(?i)^pre(v|vious)?_?(log)?_?(index|idx)$`)
	entriesField       = regexp.MustCompile(`(?i)entries|^logs?$`)
	plainSuccessField  = regexp.MustCompile(`(?i)^success$`)
)

// indexOffset is what applyCh adds to the indexes in requests. A prevLogIndex of -1 shows that the
// student's log counts from 0.
var indexOffset int

// A lag is what a leader has seen, in one term, of a follower's log and of its applyCh.
type lag struct {
	term    int
	stored  int // the last index of the entries that the follower has accepted
	applied int // the last index that arrived on its applyCh

	// The latest unbroken series of replies at which the follower could have applied more. Its
	// duration is measured on both clocks, because either may run fast.
	replies              int
	onLeader, onFollower timeSpan
}

// A timeSpan has the times of the first and the last of some events, on one server's clock.
type timeSpan struct{ first, last time.Duration }

func (s timeSpan) length() time.Duration { return s.last - s.first }

// watchLag examines the answer to an AppendEntries. reply is the student's struct.
func watchLag(r route, request, answer *packet, reply any) {
	success := fieldLike(reply, plainSuccessField)
	if !success.IsValid() {
		return
	}
	l := &historyOf(r).lag
	if l.term != answer.Term {
		*l = lag{term: answer.Term}
	}
	isAccepted := isTrue(success)
	if request.entries.last-request.entries.count < 0 {
		indexOffset = 1
	}
	if isAccepted && request.entries.count > 0 {
		l.stored = max(l.stored, request.entries.last+indexOffset)
	}
	// A follower that is still catching up may wait until it has all committed entries.
	committed := r.from.appliedInTerm(answer.Term)
	couldApply := isAccepted && answer.Applied < committed && committed <= l.stored
	if !couldApply || answer.Applied != l.applied || now-l.onLeader.last > maxReplyGap {
		l.replies = 0
	}
	if l.replies == 0 {
		l.onLeader.first = now
		l.onFollower.first = answer.RepliedAt
	}
	l.onLeader.last = now
	l.onFollower.last = answer.RepliedAt
	l.applied = answer.Applied
	l.replies++
}

// overdueIndex returns the index that the follower has failed to apply for maxLag, or 0.
func (l *lag) overdueIndex() int {
	hasLasted := min(l.onLeader.length(), l.onFollower.length()) >= maxLag
	isCurrent := now-l.onLeader.last <= maxReplyGap
	if l.replies >= minLagReplies && hasLasted && isCurrent {
		return l.applied + 1
	}
	return 0
}

// checkOverdue notes a fatal mistake if the node still has not applied the index that a request
// calls overdue. The leader cannot know that the harness has stalled this node's applier.
func (n *node) checkOverdue(request *packet) {
	if unstalledSince(0) < maxLag {
		return
	}
	if request.Overdue == n.service.state.Index+1 && callWatch.fatal == "" {
		callWatch.fatal = fmt.Sprintf(
			"does not apply a committed entry: it has had entry %d for %v as a follower%s",
			request.Overdue, maxLag, clues.describeCommit().after("; "))
	}
}

// describeCommit describes the latest change of commitIndex, if the study has confirmed that variable.
func (c *clueFinder) describeCommit() fact {
	if c == nil || !c.isCommitConfirmed || c.commit == nil {
		return fact{}
	}
	if !c.commit.hasChanged() {
		return factf("%s is still %d", c.commit.asFact(), c.commit.value)
	}
	return c.commit.describeChange()
}

// An entryRange describes the entries of a request.
type entryRange struct {
	isKnown bool // whether the request has fields named like those of AppendEntries
	count   int
	last    int // prevLogIndex plus count
}

// entriesIn returns the entries in the student's arguments of a Call.
func entriesIn(args any) entryRange {
	previous, hasPrevious := asInt(fieldLike(args, previousIndexField))
	entries := fieldLike(args, entriesField)
	if !hasPrevious || entries.Kind() != reflect.Slice {
		return entryRange{}
	}
	return entryRange{isKnown: true, count: entries.Len(), last: previous + entries.Len()}
}

// appliedInTerm returns the last applied index if the node leads a term, and that command was
// started in it. Otherwise it returns 0: after a restart, commitIndex may be below the snapshot's.
func (n *node) appliedInTerm(term int) int {
	if n.observed.isLeader && n.observed.term == term && n.service.lastAppliedOp.Term == term {
		return n.service.state.Index
	}
	return 0
}
