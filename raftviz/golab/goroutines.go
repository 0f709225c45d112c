//go:build faketime

// This file joins Go's runtime, for one build. It lets the harness see where a goroutine is, and
// regain control from one that never blocks.

package runtime

import "unsafe"

const (
	// raftvizMainID is the id of the main goroutine, which runs the harness's own loop.
	raftvizMainID = 1
	// A tick is an interval of CPU time. Other goroutines may keep the main one waiting for
	// raftvizBusyTicks of them. That is enough for a heavy computation, and fits into the real time
	// that the lab allows for a turn (HANG_SECONDS) even if the process gets only half a core.
	raftvizTickMicroseconds, raftvizBusyTicks = 100_000, 45
	// raftvizSendFrames covers the runtime's frames in a send, and the sender's innermost ones.
	raftvizSendFrames = 10
)

var (
	raftvizTicks   int      // since the last call of RaftvizTakeBusy
	raftvizBusyOne guintptr // the goroutine that raftvizOnTick has interrupted, or 0
)

// A RaftvizGoroutine names a goroutine, even after it has ended and the runtime has reused its g.
type RaftvizGoroutine struct {
	g  *g
	id uint64
}

// RaftvizCurrent returns the calling goroutine.
func RaftvizCurrent() RaftvizGoroutine { return RaftvizGoroutine{getg(), getg().goid} }

// HasEnded reports whether the goroutine's function has returned.
func (r RaftvizGoroutine) HasEnded() bool { return r.g.goid != r.id || readgstatus(r.g) == _Gdead }

// IsMain reports whether this is the goroutine that runs the harness's own loop.
func (r RaftvizGoroutine) IsMain() bool { return r.id == raftvizMainID }

// IsChildOfMain reports whether the main goroutine has started this one, which must not have ended.
func (r RaftvizGoroutine) IsChildOfMain() bool { return r.g.parentGoid == raftvizMainID }

// Callers is like the function Callers, for another goroutine than the calling one.
func (r RaftvizGoroutine) Callers(stack []uintptr) int {
	if r.HasEnded() {
		return 0
	}
	return gcallers(r.g, 0, stack)
}

// IsSendingOn reports whether the goroutine is blocked in a send on a channel.
func (r RaftvizGoroutine) IsSendingOn(channel unsafe.Pointer) bool {
	for sender := (*hchan)(channel).sendq.first; sender != nil; sender = sender.next {
		if sender.g.goid == r.id {
			return true
		}
	}
	return false
}

// AwaitsSignal reports whether the goroutine is blocked on a single channel, or on a sync.Cond.
func (r RaftvizGoroutine) AwaitsSignal() bool {
	if r.HasEnded() || readgstatus(r.g) != _Gwaiting {
		return false
	}
	switch r.g.waitreason {
	case waitReasonChanSend, waitReasonChanReceive, waitReasonSyncCondWait,
		waitReasonChanSendNilChan, waitReasonChanReceiveNilChan:
		return true
	}
	return false
}

// RaftvizReturnAddresses records the calling goroutine's innermost frames. It follows the frame
// pointers, which is cheap enough for every Lock. RaftvizExpand makes the result readable.
//
//go:noinline
func RaftvizReturnAddresses(addresses []uintptr) {
	if framepointer_enabled {
		fpTracebackPCs(unsafe.Pointer(getfp()), addresses)
	} else {
		callers(1, addresses)
	}
}

// RaftvizExpand returns a stack like that of Callers: with inlined functions, and without wrappers.
func RaftvizExpand(addresses []uintptr) (stack []uintptr) {
	for _, address := range addresses {
		if address != 0 {
			stack = append(stack, runtime_expandFinalInlineFrame([]uintptr{address})...)
		}
	}
	return stack
}

// RaftvizWatchCPU starts the ticks, which arrive as the signal SIGPROF.
func RaftvizWatchCPU() {
	var timer itimerval
	timer.it_interval.set_usec(raftvizTickMicroseconds)
	timer.it_value = timer.it_interval
	setitimer(_ITIMER_PROF, &timer, nil)
}

// raftvizOnTick runs in the signal handler. After too many ticks it preempts the running goroutine,
// as Go's own monitor would. An attempt may fail, so each further tick makes another.
func raftvizOnTick() {
	thread := allp[0].m.ptr()
	if thread == nil {
		return
	}
	running := thread.curg
	if running == nil || running.goid == raftvizMainID || isSystemGoroutine(running, true) {
		return
	}
	raftvizTicks++
	if raftvizTicks >= raftvizBusyTicks {
		raftvizBusyOne.set(running)
		running.preempt = true
		running.stackguard0 = stackPreempt
		signalM(thread, sigPreempt)
	}
}

// RaftvizTakeBusy returns the goroutine that had to be preempted since the last call, if any.
func RaftvizTakeBusy() (busy RaftvizGoroutine, exists bool) {
	preempted := raftvizBusyOne.ptr()
	raftvizTicks = 0
	raftvizBusyOne = 0
	if preempted == nil {
		return busy, false
	}
	return RaftvizGoroutine{preempted, preempted.goid}, true
}

// raftvizSends has the channel whose senders are recorded, and the latest of them.
var raftvizSends struct {
	channel  *hchan
	receiver uint64 // the id of the only goroutine that receives from it
	sender   RaftvizGoroutine
	stack    [raftvizSendFrames]uintptr
	depth    int
}

// RaftvizWatchSends records the sends on an unbuffered channel, from which the caller will receive.
func RaftvizWatchSends(channel unsafe.Pointer) {
	raftvizSends.channel = (*hchan)(channel)
	raftvizSends.receiver = getg().goid
}

// raftvizOnHandOver runs when a value passes between the calling goroutine and one that has waited.
func raftvizOnHandOver(channel *hchan, waiter *sudog) {
	sends := &raftvizSends
	if channel != sends.channel {
		return
	}
	if getg().goid == sends.receiver {
		sends.sender = RaftvizGoroutine{waiter.g, waiter.g.goid}
		sends.depth = gcallers(waiter.g, 0, sends.stack[:])
	} else {
		sends.sender = RaftvizCurrent()
		sends.depth = callers(0, sends.stack[:])
	}
}

// RaftvizLatestSend returns the sender of the value that was last received, and its stack then.
func RaftvizLatestSend() (sender RaftvizGoroutine, stack []uintptr) {
	return raftvizSends.sender, append(stack, raftvizSends.stack[:raftvizSends.depth]...)
}
