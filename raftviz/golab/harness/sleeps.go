//go:build go1.22

// A loop whose time.Sleep lacks a unit, and so sleeps for nanoseconds. It may well pass the course's
// tests, but would wake too often for simulated time to pass.

package main

import (
	"runtime"
	"time"
)

// maxShortSleeps is the number of short sleeps in a row that make a busy loop.
const maxShortSleeps = 100

// minSightings is how often in a row a place must follow such a sleep. Any goroutine may do so once.
const minSightings = 5

// A sleepWatch follows the sleeps that are shorter than the overrun of a real one.
type sleepWatch struct {
	count     int           // of those in a row; it stays at maxShortSleeps once it gets there
	length    time.Duration // of the sleep that has just ended; 0 if that was not short
	place     fact          // of the first Lock after the latest such sleep
	sightings int           // the number of such sleeps in a row that this place has followed
	warning   fact          // none until the loop has been located
}

var shortSleeps sleepWatch

// note records that the clock is about to advance, while the next timer is due after a wait.
func (w *sleepWatch) note(wait, advance time.Duration) {
	w.length = 0
	switch {
	case wait <= 0 || wait > advance: // no timer expires
	case wait < oversleep:
		w.length = wait
		w.count = min(w.count+1, maxShortSleeps)
	case w.count < maxShortSleeps:
		w.count = 0
	}
}

// isBusyLoop reports whether a timer that is due after a wait belongs to such a loop.
func (w *sleepWatch) isBusyLoop(wait time.Duration) bool {
	return w.count == maxShortSleeps && wait < oversleep
}

// locate precedes every Lock. The one that keeps coming first after such a sleep is in the loop.
func (w *sleepWatch) locate() {
	if w.count < maxShortSleeps || w.length == 0 || w.warning.isKnown() || runtime.RaftvizIsObserver() {
		return
	}
	length := w.length
	w.length = 0 // describing a place may take a lock
	place := placeOf(studentFrames(currentStack()), 1)
	if !place.isKnown() {
		w.length = length
		return
	}
	if place.Text != w.place.Text {
		w.place = place
		w.sightings = 0
	}
	w.sightings++
	if w.sightings == minSightings {
		w.warning = factf("sleeps only %v in the loop at %s; does its time.Sleep lack a unit, "+
			"such as time.Millisecond?", length, place)
	}
}

// warn tells the lab of the loop.
func (w *sleepWatch) warn() {
	if w.warning.isKnown() {
		warn(shortSleep, w.warning, noSubject)
	}
}
