//go:build go1.22

// Which goroutine holds which mutex, and since which line. Every Lock and Unlock of the process
// passes here, so recording allocates nothing, and addresses become lines only for a report.

package main

import (
	"regexp"
	"runtime"
	"slices"
	"time"
)

const (
	// recordedFrames covers the hook, Lock, perhaps Cond.Wait, and the student's innermost frames.
	recordedFrames = 8
	// lockFrames is how many of the student's frames name a place in a sentence about a lock: the
	// function, which may be a mere wrapper, and its caller.
	lockFrames = 2
)

// A claim is a call of Lock or RLock that has not been undone yet.
type claim struct {
	number    int // distinguishes it from a later call at the same place
	lock      any // a *sync.Mutex or a *sync.RWMutex
	goroutine goroutine
	addresses [recordedFrames]uintptr // of the call
	heldSince time.Duration
	isHeld    bool // false while the goroutine waits for the lock
}

var (
	claims     []claim // oldest first
	claimCount int     // the number of the latest claim
	// stateLocks are the locks that GetState takes. Others, such as one for each peer, may well be
	// held across a Call.
	stateLocks []any
)

var (
	lockingWord = regexp.MustCompile(`(?i)lock|acquire`)
	// lookalikeWord matches the words that merely contain "lock".
	lookalikeWord = regexp.MustCompile(`([BbCc]|[Uu]n)lock`)
)

// isLockingName reports whether a function's name says that its purpose is to return with a lock.
func isLockingName(name string) bool {
	return lockingWord.MatchString(lookalikeWord.ReplaceAllString(name, " "))
}

// beforeLock runs at the start of every Lock and RLock, and records that the goroutine waits.
func beforeLock(lock any) {
	delayBeforeLock()
	me := runtime.RaftvizCurrent()
	if last := len(claims) - 1; last >= 0 && claims[last].goroutine == me && !claims[last].isHeld {
		return // RWMutex.Lock takes a Mutex of its own
	}
	if runtime.RaftvizIsObserver() && !slices.Contains(stateLocks, lock) {
		stateLocks = append(stateLocks, lock)
	}
	claimCount++
	claims = append(claims, claim{number: claimCount, lock: lock, goroutine: me})
	runtime.RaftvizReturnAddresses(claims[len(claims)-1].addresses[:])
}

// afterLock runs at the end of every Lock and RLock, and records that the goroutine holds the lock.
func afterLock(lock any) {
	me := runtime.RaftvizCurrent()
	for i := len(claims) - 1; i >= 0; i-- {
		if c := &claims[i]; c.goroutine == me && c.lock == lock {
			c.isHeld = true
			c.heldSince = now
			return
		}
	}
}

// onUnlock runs at the start of every Unlock and RUnlock. It forgets the goroutine's own claim, or
// else another's: Go lets one goroutine unlock what another has locked.
func onUnlock(lock any) {
	me := runtime.RaftvizCurrent()
	undone := -1
	for i := len(claims) - 1; i >= 0; i-- {
		if c := &claims[i]; c.isHeld && c.lock == lock {
			undone = i
			if c.goroutine == me {
				break
			}
		}
	}
	if undone >= 0 {
		claims = slices.Delete(claims, undone, undone+1)
	}
}

// obstacles returns the held claims that keep Raft from working: those on a lock that GetState
// takes, or for which a handler, Start or Snapshot waits. The claims for which their goroutines
// wait in turn follow. Call it only while all goroutines are blocked.
func obstacles() (found []claim) {
	needed := slices.Clip(stateLocks)
	need := func(lock any) {
		if !slices.Contains(needed, lock) {
			needed = append(needed, lock)
		}
	}
	for _, c := range claims {
		if !c.isHeld && c.goroutine.IsChildOfMain() { // the harness has called the student's code
			need(c.lock)
		}
	}
	for i := 0; i < len(needed); i++ {
		for _, c := range holdersOf(needed[i]) {
			found = append(found, c)
			if next := awaitedLock(c.goroutine); next != nil {
				need(next)
			}
		}
	}
	return found
}

// holdersOf returns the held claims on a lock. Only the readers of an RWMutex can be several.
func holdersOf(lock any) (holders []claim) {
	for _, c := range claims {
		if c.isHeld && c.lock == lock {
			holders = append(holders, c)
		}
	}
	return holders
}

// awaitedLock returns the lock for which a goroutine waits, or nil.
func awaitedLock(g goroutine) any {
	for _, c := range claims {
		if c.goroutine == g && !c.isHeld {
			return c.lock
		}
	}
	return nil
}

// blocksGetState reports whether the claim is on a lock that GetState takes.
func (c claim) blocksGetState() bool { return slices.Contains(stateLocks, c.lock) }

// stack returns the innermost frames of the call of Lock.
func (c claim) stack() []uintptr { return runtime.RaftvizExpand(c.addresses[:]) }

// returnedFunction returns the name of the student's function that took the lock, if that has since
// returned and is not meant to keep the lock. Otherwise it returns "".
func (c claim) returnedFunction() string {
	frames := studentFrames(c.stack())
	if len(frames) == 0 {
		return ""
	}
	name := shortName(frames[0].Function)
	isSame := func(frame runtime.Frame) bool { return frame.Function == frames[0].Function }
	if isLockingName(name) || slices.ContainsFunc(studentFrames(stackOf(c.goroutine)), isSame) {
		return ""
	}
	return name
}

// isInCycle reports whether the holder waits for its own lock, directly or through other holders.
func (c claim) isInCycle() bool {
	waiters := []goroutine{c.goroutine}
	for i := 0; i < len(waiters); i++ {
		lock := awaitedLock(waiters[i])
		if lock == c.lock {
			return true
		}
		for _, holder := range holdersOf(lock) {
			if !slices.Contains(waiters, holder.goroutine) {
				waiters = append(waiters, holder.goroutine)
			}
		}
	}
	return false
}

// describeHold says where a lock was taken, and what its holder, a goroutine of this node, does now.
func (n *node) describeHold(c claim) fact {
	isWrapper := func(frame runtime.Frame) bool { return isLockingName(shortName(frame.Function)) }
	taken := placeOutside(studentFrames(c.stack()), lockFrames, isWrapper).after("a goroutine took a lock at ")
	if !taken.isKnown() {
		taken = factf("a goroutine took a lock")
	}
	if c.goroutine.HasEnded() {
		return factf("%s, and has ended without unlocking", taken)
	}
	if function := c.returnedFunction(); function != "" {
		taken = factf("%s, returned from %s without unlocking", taken, function)
	}
	place := placeOutside(studentFrames(stackOf(c.goroutine)), lockFrames, isWrapper)
	switch awaited := awaitedLock(c.goroutine); {
	case !place.isKnown():
		return factf("%s, and has left Raft's code", taken)
	case awaited == c.lock:
		return factf("%s, and locks it again at %s", taken, place)
	case awaited != nil:
		return factf("%s, and holds it while it waits for another lock at %s", taken, place)
	case isCalling(c.goroutine):
		return factf("%s, and holds it across a Call at %s", taken, place)
	case n.isApplying(c.goroutine):
		return factf("%s, and holds it across a blocked send on applyCh at %s", taken, place)
	}
	return factf("%s, and holds it while it waits at %s", taken, place)
}

// isCalling reports whether a goroutine waits for the reply to a Call.
func isCalling(g goroutine) bool {
	return slices.ContainsFunc(pendingAlarms, func(a *alarm) bool { return a.caller == g })
}

// isAnyCalling reports whether any goroutine waits for the reply to a Call.
func (n *node) isAnyCalling() bool { return len(n.pendingCalls) > 0 }

// isApplying reports whether a goroutine is blocked in a send on applyCh.
func (n *node) isApplying(g goroutine) bool { return g.IsSendingOn(n.applyCh.UnsafePointer()) }
