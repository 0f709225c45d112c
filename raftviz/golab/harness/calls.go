//go:build go1.22

// Three mistakes in the pace of Calls: waiting for one peer before calling the next, waiting for
// every peer before counting votes, and repeating a request without a pause.

package main

import (
	"bytes"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"
)

const (
	// A request that is sent floodCalls times within floodTime is sent without a pause. Even a loop
	// that waits for each reply gets there, and heartbeats at four times the course's limit do not.
	floodCalls, floodTime = 20, 450 * time.Millisecond
	// callFrames is how many of the student's frames name a Call: its wrapper, and two callers.
	callFrames = 3
	// A majority that arrives within promptVotesTime finds even an impatient candidate waiting, and
	// one that polls its tally has looked at it after tallyTime.
	promptVotesTime, tallyTime = 50 * time.Millisecond, 100 * time.Millisecond
	// maxWastedMajorities is how many such majorities a server may leave unused.
	maxWastedMajorities = 3
)

// A failedCall is a Call that has returned false, because no reply came.
type failedCall struct {
	request *packet
	caller  goroutine
	endedAt time.Duration
}

// A streak is a series of equal requests to one peer, during which Start was not called: a leader may
// send at every Start, and a peer that is behind then gets the same snapshot or batch each time.
type streak struct {
	gob           []byte
	startCount    int // the service's
	since, lastAt time.Duration
	count         int // of the instants at which a request was sent
}

// A routeHistory is what has been sent and answered on a route.
type routeHistory struct {
	lastCallID uint64
	repeats    streak
	lag        lag
}

// An election is the Calls of RequestVote that a server has made in one term.
type election struct {
	candidate  *node
	term       int
	startedAt  time.Duration
	awaited    []int         // the peers whose Calls have not returned
	voters     []int         // the other servers that have granted their votes
	majorityAt time.Duration // when the votes became a majority; 0 unless they did so promptly
	isWon      bool
}

// routeHistories is indexed by the receiver. It is no map, because a map would draw from the numbers
// that order the student's maps.
var routeHistories []routeHistory

func historyOf(r route) *routeHistory {
	for len(routeHistories) <= r.to {
		routeHistories = append(routeHistories, routeHistory{})
	}
	return &routeHistories[r.to]
}

// callWatch is what a server remembers about its Calls. The study has several nodes in one process,
// and ignores it.
var callWatch struct {
	lastFailure failedCall
	fatal       string // describes the first mistake that fails the course's tests; "" if none
	flood       fact   // the first flood of this turn, if any

	election         election // the latest
	wastedMajorities int      // the elections that it gave up with a majority, awaiting a Call
	countsEarly      bool     // whether it has ever won while it awaited a Call
}

// describeCall returns the place of a Call. Its line is outside a function such as sendRequestVote.
func describeCall(stack []uintptr) fact {
	isWrapper := func(frame runtime.Frame) bool {
		name := shortName(frame.Function)
		return strings.HasPrefix(name, "send") && !strings.Contains(name, ".")
	}
	return placeOutside(studentFrames(stack), callFrames, isWrapper)
}

// watchCall examines a request that the calling goroutine is about to send on a route.
func watchCall(r route, request *packet) {
	sent := historyOf(r)
	if failed := callWatch.lastFailure; callWatch.fatal == "" && r.wasHeldUpBy(failed, request) {
		callWatch.fatal = fmt.Sprintf(
			"sends serial RPCs: %s to S%d waits for the unreachable S%d; use a goroutine for each peer at %s",
			request.Kind, request.to+1, failed.request.to+1, describeCallers(callFrames))
	}
	if sent.repeats.extend(request, r.from.service.startCount) == floodCalls && !callWatch.flood.isKnown() {
		callWatch.flood = factf("sends the same %s to one peer %d times within %v, at %s",
			request.Kind, floodCalls, floodTime, describeCall(currentStack()))
	}
	if request.isVoteRequest() {
		watchElection(r, request)
	}
	impostor.noteCall(request)
	sent.lastCallID = request.ID
}

// watchElection records a request for a vote, and finds a candidate that keeps timing out with a
// majority. In the course's tests a Call to an unreachable peer takes up to 7 s, so such a candidate
// hardly ever wins. Here it soon does, because a Call fails within maxCallTime.
func watchElection(r route, request *packet) {
	if request.to == r.from.me || request.Term == 0 {
		return // the candidate's own vote counts anyway, and a term of 0 was not recognised
	}
	e := &callWatch.election
	if request.Term > e.term {
		if e.isWastedBy(request) && !callWatch.countsEarly {
			noteWastedMajority(e.awaited[0])
		}
		*e = election{candidate: r.from, term: request.Term, startedAt: now}
	}
	if request.Term == e.term {
		e.awaited = append(e.awaited, request.to)
	}
}

// noteWastedMajority counts an election that was given up while a Call to a peer had not returned.
func noteWastedMajority(peer int) {
	callWatch.wastedMajorities++
	if callWatch.wastedMajorities == maxWastedMajorities && callWatch.fatal == "" {
		callWatch.fatal = fmt.Sprintf(
			"ignores a majority of the votes: it timed out %d times, with a Call pending to the unreachable S%d; "+
				"it requests them from %s",
			maxWastedMajorities, peer+1, describeCallers(callFrames))
	}
}

// isWastedBy reports whether a request of the next term ends an election that should have been won.
func (e *election) isWastedBy(request *packet) bool {
	if e.isWon || e.majorityAt == 0 || len(e.awaited) == 0 {
		return false
	}
	isSameTerm := e.candidate.observed.term == e.term && !e.candidate.isInGetState
	return isSameTerm && request.Term == e.term+1 && unstalledSince(e.majorityAt) >= tallyTime
}

// noteReturn records the end of a Call, if it is one of this election. answer is nil if it failed.
func (e *election) noteReturn(request, answer *packet) {
	i := slices.Index(e.awaited, request.to)
	if !request.isVoteRequest() || request.Term != e.term || i < 0 {
		return
	}
	e.awaited = slices.Delete(e.awaited, i, i+1)
	if answer != nil && answer.IsGranted && !slices.Contains(e.voters, request.to) {
		e.voters = append(e.voters, request.to)
	}
	hasMajority := 2*(len(e.voters)+1) > len(routes)
	if hasMajority && e.majorityAt == 0 && now-e.startedAt <= promptVotesTime {
		e.majorityAt = now
	}
}

// noteWin records, at the end of a turn, whether the candidate has become the leader.
func (e *election) noteWin() {
	if e.candidate != nil && !e.isWon && e.candidate.observed.isLeader {
		e.isWon = true
		callWatch.countsEarly = callWatch.countsEarly || len(e.awaited) > 0
	}
}

// noteFailedCall records that the calling goroutine has waited in vain for the reply to a request.
func noteFailedCall(r route, request *packet) {
	historyOf(r).lag.replies = 0
	callWatch.lastFailure = failedCall{request, runtime.RaftvizCurrent(), now}
}

// wasHeldUpBy reports whether the calling goroutine goes straight from a failed Call to the same
// kind of request for another peer, which has been left waiting. In the course's tests a Call to an
// unreachable peer takes up to 7 s, so that no election and no leader survives this.
func (r route) wasHeldUpBy(failed failedCall, request *packet) bool {
	if failed.caller != runtime.RaftvizCurrent() || failed.endedAt != now {
		return false
	}
	earlier := failed.request
	if earlier.to == request.to || earlier.Kind != request.Kind || earlier.Term != request.Term {
		return false
	}
	switch request.Kind {
	case requestVote:
		return historyOf(r).lastCallID < earlier.ID
	case appendEntries: // other goroutines may have sent heartbeats meanwhile
		isOnlySender := request.ID == earlier.ID+1
		return isOnlySender && r.from.observed.isLeader
	}
	return false
}

// extend adds a request to the streak, or begins a new one with it, and returns the streak's length.
func (s *streak) extend(request *packet, startCount int) int {
	isRepeated := bytes.Equal(s.gob, request.Gob) && s.startCount == startCount
	if !isRepeated || now-s.since > floodTime {
		*s = streak{gob: request.Gob, startCount: startCount, since: now, count: 1}
	} else if now > s.lastAt {
		s.count++
	}
	s.lastAt = now
	return s.count
}

// reportCalls ends the process after a fatal mistake, and warns of a flood.
func reportCalls() {
	callWatch.election.noteWin()
	if callWatch.flood.isKnown() {
		warn(requestFlood, callWatch.flood, noSubject)
		callWatch.flood = fact{}
	}
	if callWatch.fatal != "" {
		exitWithFinding(callWatch.fatal)
	}
}
