package raft

// The probe prints whatever differs between two runs of an ordinary Go program, as "subject: value".
// Then it takes each kind of lock, again and again.

import (
	cryptorand "crypto/rand"
	"fmt"
	"math/rand"
	randv2 "math/rand/v2"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"
)

type probe struct{ term int }

func (p *probe) GetState() (int, bool) { return p.term, false }

func (*probe) Start(interface{}) (int, int, bool) { panic("no commands, please") } // place: refusal

var drawnAtInit, secretAtInit = rand.Int(), secret()

func init() {
	if has("logs") {
		fmt.Println("log file:", os.WriteFile("raft.log", nil, 0o600) == nil)
	}
}

func secret() []byte {
	data := make([]byte, 8)
	cryptorand.Read(data)
	return data
}

func newProbe() Peer {
	if has("prints") {
		mapOrder()
	}
	if has("starts-thread") { // as the runtime may at any time
		runtime.LockOSThread()
		runtime.UnlockOSThread()
	}
	fmt.Println("init:", drawnAtInit)
	fmt.Println("clock:", time.Now().UnixNano())
	fmt.Println("math/rand:", rand.Int())
	fmt.Println("math/rand/v2:", randv2.Int())
	fmt.Println("constant seed:", rand.New(rand.NewSource(1)).Int())
	fmt.Println("crypto/rand:", secret())
	fmt.Println("crypto/rand in init:", secretAtInit)
	fmt.Println("select:", selectOrder())
	fmt.Println("map:", mapOrder())
	fmt.Println("loop variable:", loopVariable())
	go func() {
		fmt.Println("interrupted:", isInterrupted())
		takeLocks()
	}()
	return new(probe)
}

func mapOrder() (order []int) {
	keys := map[int]bool{}
	for key := 0; key < 40; key++ {
		keys[key] = true
	}
	for key := range keys {
		order = append(order, key)
	}
	return order
}

func selectOrder() (order string) {
	ready := make(chan bool)
	close(ready)
	for len(order) < 40 {
		select {
		case <-ready:
			order += "a"
		case <-ready:
			order += "b"
		}
	}
	return order
}

// loopVariable depends on the go line of go.mod: each iteration has its own variable since 1.22.
func loopVariable() string {
	var addresses []*int
	for i := 0; i < 2; i++ {
		addresses = append(addresses, &i)
	}
	if addresses[0] == addresses[1] {
		return "shared"
	}
	return "fresh"
}

// isInterrupted reports whether another goroutine runs during a system call, such as a slow print.
func isInterrupted() bool {
	hasRun := make(chan bool, 1)
	go func() { hasRun <- true }()
	syscall.Select(0, nil, nil, nil, &syscall.Timeval{Usec: 100_000})
	return len(hasRun) > 0
}

func takeLocks() {
	var plain sync.Mutex
	var shared sync.RWMutex
	repeat := func(action func()) {
		for ; ; time.Sleep(time.Millisecond) {
			action()
		}
	}
	go repeat(func() { plain.Lock(); plain.Unlock() })     // place: Mutex.Lock
	go repeat(func() { shared.Lock(); shared.Unlock() })   // place: RWMutex.Lock
	go repeat(func() { shared.RLock(); shared.RUnlock() }) // place: RWMutex.RLock
}
