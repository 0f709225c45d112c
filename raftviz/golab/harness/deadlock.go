//go:build go1.22

// What a server does about a lock that is still held when all its goroutines are blocked: it ends
// the process if that is a deadlock, and otherwise warns.

package main

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"
)

const (
	// deadlockTime is how long GetState may block, or a lock be stuck, before that is a deadlock.
	deadlockTime = 10 * time.Second
	// signalTime is how long a holder may wait on a channel or a Cond before it seems stuck. Many
	// programs wait so for a ticker that sleeps, and their clocks must not be run ahead for that.
	signalTime = time.Second
	// reminderInterval is how often a recurring hold is printed. The report of a violation or a
	// crash quotes only the latest printed lines.
	reminderInterval = time.Second
)

// A printedHold is the description of a hold, and the time at which it was last printed.
type printedHold struct {
	text string
	at   time.Duration
}

// A lockWatch is what a server remembers about the locks that it has found held.
type lockWatch struct {
	// printed is no map, because a map would draw from the numbers that order the student's maps.
	printed []printedHold
	// hasErred says whether a lock that seemed stuck could not be shown to be. The program may then
	// pass locks between goroutines, and its clock is not run ahead again.
	hasErred bool
}

// checkLocks looks for held locks at the end of a turn. It reports a deadlock in the turn that
// causes it, if that can be established, so that the explorer shows the cause with the exit.
// It first reports what the Calls of this turn have shown, which may block Raft as a lock does.
func (s *server) checkLocks() {
	reportCalls()
	shortSleeps.warn()
	for _, c := range obstacles() {
		if !s.locks.hasErred && s.node.seemsStuck(c) {
			holds := s.describeObstacles() // before the holders move on
			if s.staysHeld(c) {
				exitDeadlocked(holds)
			}
			s.locks.hasErred = true
			s.publish()
			return
		}
	}
	holds := s.describeObstacles()
	isGetStateLockedOut := s.node.isInGetState && slices.ContainsFunc(obstacles(), claim.blocksGetState)
	if isGetStateLockedOut && timeToNextWake() >= never {
		exitDeadlocked(holds) // no timer and no reply can wake the holder
	}
	isHeldAcrossCall := func(c claim) bool { return isCalling(c.goroutine) }
	if stalledCount > 0 && !slices.ContainsFunc(obstacles(), isHeldAcrossCall) {
		return // a holder may be stalled, or wait for a goroutine that is; a true hold outlasts that
	}
	for _, hold := range holds {
		s.warnOfHold(hold)
	}
}

// seemsStuck reports whether the holder of a lock is unlikely ever to unlock it.
func (n *node) seemsStuck(c claim) bool {
	holder := c.goroutine
	if isCalling(holder) || n.mayAwaitReply(c) {
		return false
	}
	isServiceBlocked := n.isApplying(holder) && awaitedLock(n.receiver) == c.lock
	// Only a timer or a reply could make another goroutine signal the holder. staysHeld tries timers.
	hasWaitedLong := holder.AwaitsSignal() && now-c.heldSince > signalTime
	awaitsSignal := hasWaitedLong && c.blocksGetState() && !n.isAnyCalling()
	isAbandoned := holder.HasEnded() || c.returnedFunction() != ""
	return isAbandoned || c.isInCycle() || isServiceBlocked || awaitsSignal
}

// mayAwaitReply reports whether a lock may have been passed to a goroutine that unlocks it once a
// Call succeeds. That is sound for a lock that guards one peer, but not for one that GetState takes.
func (n *node) mayAwaitReply(c claim) bool { return n.isAnyCalling() && !c.blocksGetState() }

// staysHeld reports whether a lock is still held after deadlockTime, since another goroutine may
// yet unlock it. It lets that time pass on the server's clock alone, and fails the pending calls.
// A correct program must survive both, because clocks may jump and replies may be lost. It
// gives up, and returns false, as soon as the lock may await a reply, because none could arrive.
func (s *server) staysHeld(c claim) bool {
	isSuspect := func() bool { return slices.Contains(claims, c) && !s.node.mayAwaitReply(c) }
	for passed := time.Duration(0); passed < deadlockTime && isSuspect(); {
		for _, a := range slices.Clone(pendingAlarms) {
			a.end()
		}
		runUntilBlocked()
		if isSuspect() {
			step := min(timeToNextTimer(), deadlockTime)
			advanceServerClock(step)
			passed += step
		}
	}
	return isSuspect()
}

// describeObstacles returns a sentence for each distinct hold that keeps Raft from working.
func (s *server) describeObstacles() (holds []fact) {
	for _, c := range obstacles() {
		hold := s.node.describeHold(c)
		if !slices.ContainsFunc(holds, func(other fact) bool { return other.Text == hold.Text }) {
			holds = append(holds, hold)
		}
	}
	return holds
}

// warnOfHold tells the lab about a hold the first time that it occurs, and prints it while it recurs.
func (s *server) warnOfHold(hold fact) {
	watch := &s.locks
	i := slices.IndexFunc(watch.printed, func(p printedHold) bool { return p.text == hold.Text })
	switch {
	case i < 0:
		warn(heldLock, hold.after("is blocked: "), noSubject)
		watch.printed = append(watch.printed, printedHold{text: hold.Text, at: now})
	case now-watch.printed[i].at >= reminderInterval:
		watch.printed[i].at = now
	default:
		return
	}
	fmt.Fprintln(os.Stderr, hold)
}

// exitDeadlocked lists the places at which the student's goroutines wait, and ends the process. The
// facts become the reason.
func exitDeadlocked(facts []fact) {
	for _, place := range waitingPlaces() {
		fmt.Fprintln(os.Stderr, "a goroutine waits at", place)
	}
	var texts []string
	for _, f := range facts {
		texts = append(texts, f.Text)
	}
	exitWithFinding("has a deadlock: " + strings.Join(texts, "; "))
}

// waitingPlaces returns the distinct places of the student's goroutines, sorted.
func waitingPlaces() (places []string) {
	records := make([]runtime.StackRecord, 2*runtime.NumGoroutine())
	count, _ := runtime.GoroutineProfile(records)
	for _, record := range records[:count] {
		if place := describeStack(record.Stack(), maxFrames); place != "" {
			places = append(places, place)
		}
	}
	slices.Sort(places)
	return slices.Compact(places)
}
