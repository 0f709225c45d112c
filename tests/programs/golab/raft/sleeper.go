package raft

// The sleeper prints what its clock and its timers show, and sends nothing.

import (
	"fmt"
	"time"
)

type sleeper struct {
	probe
	terms chan int
}

func (s *sleeper) GetState() (int, bool) { return <-s.terms, false }

func newSleeper() Peer {
	s := &sleeper{terms: make(chan int)}
	fmt.Println("clock:", time.Now().UnixNano())
	go s.poll()
	go s.serve()
	return s
}

func (s *sleeper) poll() {
	for start, sleeps := time.Now(), 1; ; sleeps++ {
		if time.Sleep(50 * time.Millisecond); sleeps == 3 {
			fmt.Println("three sleeps:", time.Since(start).Nanoseconds())
		}
	}
}

// serve is an event loop, whose timer starts again at each call of GetState.
func (s *sleeper) serve() {
	for {
		select {
		case s.terms <- 0:
		case <-time.After(300 * time.Millisecond):
			fmt.Println("timed out")
		}
	}
}
