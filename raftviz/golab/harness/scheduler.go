//go:build go1.22

// Simulated time, and stalls before locks. There is one processor and no preemption, so a goroutine
// runs until it blocks, and the harness needs no locks of its own.

package main

import (
	"fmt"
	"math/rand"
	"os"
	"runtime"
	"slices"
	"time"
)

const (
	// never is a wait so long that it stands for "no timer is set".
	never = 1e6 * time.Second
	// A goroutine that takes this many locks, or yields this often, in one instant is in a busy
	// loop. It must sleep, or time would never pass.
	busyLoopLocks, busyLoopYields = 1000, 1000
	busyLoopSleep                 = 5 * time.Millisecond
	// A real sleep lasts a little too long. Programs rely on that: after three sleeps of 50 ms,
	// they expect time.Since to exceed 150 ms.
	oversleep = 10 * time.Microsecond
	// stallProbability is the probability of a stall before a lock, during a period of stalls.
	stallProbability = 1.0 / 3
)

// An alarm is a timer on the lab's time, which stands still while the server's clock runs ahead.
type alarm struct {
	at     time.Duration
	ended  chan struct{} // closed when the alarm expires or is ended early
	caller goroutine     // the one that waits, if the alarm is the deadline of a Call
}

var (
	now              time.Duration // the lab's time
	pendingAlarms    []*alarm      // those that have not ended
	locksThisInstant int           // the number of locks taken in this instant
	stalledCount     int           // the number of goroutines that stall before a lock
)

// stallPeriod is the latest period in which goroutines may stall before a lock, as if preempted.
var stallPeriod struct {
	until  time.Duration // the period is over once now has reached this
	random *rand.Rand
	isSafe func() bool // whether a goroutine may stall at this moment
}

// setAlarm starts a timer on the lab's simulated time, for an RPC that awaits its reply or a
// stalled goroutine. The caller waits on the alarm's channel ended, which is closed when the time
// is up or when end is called earlier.
func setAlarm(after time.Duration) *alarm {
	a := &alarm{at: now + after, ended: make(chan struct{})}
	pendingAlarms = append(pendingAlarms, a)
	return a
}

// end wakes the goroutine that waits for the alarm, unless that has happened already.
func (a *alarm) end() {
	if i := slices.Index(pendingAlarms, a); i >= 0 {
		pendingAlarms = slices.Delete(pendingAlarms, i, i+1)
		close(a.ended)
	}
}

// runUntilBlocked runs all other goroutines until they block. It gives up on a busy loop.
// RaftvizNextWork is the time until another goroutine can run, so at most 0 if one can now.
func runUntilBlocked() {
	for i := 0; i < busyLoopYields && runtime.RaftvizNextWork() <= 0; i++ {
		runtime.Gosched()
		exitIfBusy()
	}
}

// timeToNextTimer returns the time until a timer of the student's program expires, plus the little
// by which a real sleep overruns. Call it after runUntilBlocked: a goroutine that is still runnable
// then is in a busy loop, and counts as a short sleep.
func timeToNextTimer() time.Duration {
	wait := time.Duration(runtime.RaftvizNextWork())
	if wait <= 0 || shortSleeps.isBusyLoop(wait) {
		return busyLoopSleep
	}
	return min(wait+oversleep, never)
}

// timeToNextWake returns the time until a goroutine next wakes: by a timer of the student's
// program, or by an alarm, which is the harness's own timer for an RPC's timeout or an imitated
// preemption.
func timeToNextWake() time.Duration {
	wait := timeToNextTimer()
	for _, a := range pendingAlarms {
		wait = min(wait, a.at-now)
	}
	return wait
}

// advanceServerClock advances the clock that the student's code reads, but not the simulation's
// time (now), and runs the goroutines whose timers expire. It restarts the count of locks by which
// delayBeforeLock detects a busy loop.
func advanceServerClock(by time.Duration) {
	locksThisInstant = 0
	shortSleeps.note(time.Duration(runtime.RaftvizNextWork()), by)
	runtime.RaftvizAdvance(int64(by))
	runUntilBlocked()
}

// advanceTime advances both the simulation's time (now) and the clock that the student's code
// reads. It ends the alarms that are due: the harness's own timers, for RPC timeouts and imitated
// preemptions.
func advanceTime(by time.Duration) {
	now += by
	for _, a := range slices.Clone(pendingAlarms) {
		if a.at <= now {
			a.end()
		}
	}
	advanceServerClock(by)
}

// stallFor starts a period in which goroutines may stall before a lock, as if preempted, whenever
// isSafe allows it. The length seeds the random choices, so that they stay the same when raftviz
// removes other steps to shrink a failing script.
func stallFor(length time.Duration, isSafe func() bool) {
	stallPeriod.until = now + length
	stallPeriod.isSafe = isSafe
	stallPeriod.random = rand.New(rand.NewSource(int64(length)))
}

// unstalledSince returns how much of the time since an instant follows the latest period of stalls.
// Only that time can be held against the student's code.
func unstalledSince(instant time.Duration) time.Duration {
	return now - max(instant, stallPeriod.until)
}

// delayBeforeLock precedes every Lock and RLock. If the student's code is the caller, it
// makes a busy loop sleep so that simulated time can pass, and may stall the goroutine as if it
// were preempted. It never delays the harness's main goroutine, or the observer that calls GetState.
func delayBeforeLock() {
	locksThisInstant++
	shortSleeps.locate()
	isBusyLoop := locksThisInstant > busyLoopLocks
	mayStall := now < stallPeriod.until
	isHarness := runtime.RaftvizIsObserver() || runtime.RaftvizCurrent().IsMain()
	if !(isBusyLoop || mayStall) || isHarness || !isStudentFrame(callerOfLock()) {
		return
	}
	if isBusyLoop {
		locksThisInstant = 0
		time.Sleep(busyLoopSleep)
	} else if stallPeriod.isSafe() && stallPeriod.random.Float64() < stallProbability {
		stall()
	}
}

// callerOfLock returns the frame that calls Lock or RLock. Only delayBeforeLock may call it.
func callerOfLock() runtime.Frame {
	const skipped = 5 // Callers, this function, delayBeforeLock, beforeLock and Lock
	var stack [1]uintptr
	frame, _ := runtime.CallersFrames(stack[:runtime.Callers(skipped, stack[:])]).Next()
	return frame
}

// stall imitates a preemption. It blocks the calling goroutine for a random part of what remains of
// the stall period, rounded up to whole milliseconds, and prints where.
func stall() {
	const shownFrames = 2 // the function that locks, and its caller
	length := randomBelow(stallPeriod.random, stallPeriod.until-now)
	length = length.Truncate(time.Millisecond) + time.Millisecond
	place := describeCallers(shownFrames)
	fmt.Fprintf(os.Stderr, "[raftviz] stalls a goroutine for %v before Lock at %s\n", length, place)
	stalledCount++
	<-setAlarm(length).ended
	stalledCount--
}

// randomBelow returns a uniformly distributed duration in [0, limit).
func randomBelow(random *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(random.Int63n(int64(limit)))
}
