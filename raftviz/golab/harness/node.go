//go:build go1.22

// One instance of the student's Raft, used only through the course's interface.

package main

import (
	"bytes"
	"math/rand"
	"reflect"
	"runtime"
	"time"
)

type raftPeer interface {
	GetState() (term int, isLeader bool)
	Start(command any) (index, term int, isLeader bool)
}

type raftPersister interface {
	ReadRaftState() []byte
	ReadSnapshot() []byte
}

var applyMsg = reflect.TypeOf(makeRaft).In(3).Elem()

// A disk holds the contents of a Persister.
type disk struct{ State, Snapshot []byte }

func (d disk) equals(other disk) bool {
	return bytes.Equal(d.State, other.State) && bytes.Equal(d.Snapshot, other.Snapshot)
}

type node struct {
	me        int
	rf        raftPeer      // nil until Make has returned
	made      chan struct{} // closed then
	persister raftPersister
	service   service
	witness   witness

	calls    map[uint64]*pendingCall
	lastCall uint64
	random   *rand.Rand
	outbox   []*packet

	isAsked bool // whether a call of GetState has not returned yet
	askedAt time.Duration
}

// newNode calls Make, as the course's tester does. The service takes a snapshot every so many
// entries, or never if that is 0.
func newNode(me, size int, saved disk, snapshotEvery int) *node {
	n := &node{me: me, made: make(chan struct{}), persister: makePersister()}
	// A reply to a call of an earlier process must match no call of this one.
	n.calls, n.lastCall = map[uint64]*pendingCall{}, runtime.RaftvizSeed
	n.random = rand.New(rand.NewSource(int64(me)))
	switch p := n.persister.(type) {
	case interface{ Save(_, _ []byte) }:
		p.Save(saved.State, saved.Snapshot)
	case interface{ SaveStateAndSnapshot(_, _ []byte) }:
		p.SaveStateAndSnapshot(saved.State, saved.Snapshot)
	}
	n.service = service{node: n, snapshotEvery: snapshotEvery}
	n.service.state, _ = decodeSnapshot(saved.Snapshot)

	peers := make([]*clientEnd, size)
	for peer := range peers {
		peers[peer] = new(clientEnd)
		routes[peers[peer]] = route{n, peer}
	}
	// The types of the Persister and of ApplyMsg differ between the skeletons.
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, applyMsg), 0)
	arguments := []reflect.Value{
		reflect.ValueOf(peers), reflect.ValueOf(me), reflect.ValueOf(n.persister), applyCh,
	}
	go n.service.receive(applyCh)
	go func() {
		n.rf = reflect.ValueOf(makeRaft).Call(arguments)[0].Interface().(raftPeer)
		close(n.made)
	}()
	return n
}

func (n *node) disk() disk { return disk{n.persister.ReadRaftState(), n.persister.ReadSnapshot()} }

// observe runs the goroutines, and then tells the witness what GetState returns. It reports false
// if GetState blocks, as it does while a sleeping goroutine holds the lock.
func (n *node) observe() bool {
	settle()
	if !n.isAsked {
		n.isAsked, n.askedAt = true, now
		go func() {
			runtime.RaftvizObserve()
			<-n.made
			term, isLeader := n.rf.GetState()
			n.witness.update(n.me, term, isLeader)
			n.isAsked = false
		}()
		settle()
	}
	return !n.isAsked
}

// takeOutbox returns the packets to be sent. isObserved is the latest result of observe.
func (n *node) takeOutbox(isObserved bool) []*packet {
	packets := n.outbox
	n.outbox = nil
	for _, p := range packets {
		p.SenderTerm = n.witness.term
		if !isObserved {
			p.SenderTerm = max(p.SenderTerm, p.Term)
		}
	}
	return packets
}
