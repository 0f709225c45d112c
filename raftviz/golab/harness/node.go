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

// applyMsgType is the type ApplyMsg, taken from Make(peers, me, persister, applyCh chan ApplyMsg).
var applyMsgType = reflect.TypeOf(makeRaft).In(3).Elem()

// A disk holds the contents of a Persister.
type disk struct{ State, Snapshot []byte }

func (d disk) equals(other disk) bool {
	return bytes.Equal(d.State, other.State) && bytes.Equal(d.Snapshot, other.Snapshot)
}

// copyTo saves the contents in a Persister, whose methods for that differ between skeletons.
func (d disk) copyTo(persister raftPersister) {
	switch p := persister.(type) {
	case interface{ Save(_, _ []byte) }:
		p.Save(d.State, d.Snapshot)
	case interface{ SaveStateAndSnapshot(_, _ []byte) }:
		p.SaveStateAndSnapshot(d.State, d.Snapshot)
	case interface{ SaveRaftState([]byte) }: // COS 418, where the service takes no snapshots
		p.SaveRaftState(d.State)
	default:
		if !d.equals(disk{}) {
			exitByOurFault("cannot restore a Persister whose Save has another signature than the course's")
		}
	}
}

// A node is the student's Raft, with what the course's tester would put around it.
type node struct {
	peerIDs []string // the node ids, in the order of peers; nil in the study, which locates no vote

	me           int             // its index in peers
	rf           raftPeer        // nil until Make has returned
	makeReturned chan struct{}   // closed when Make has returned
	onMade       func(peers int) // runs just before that, unless it is nil
	persister    raftPersister
	service      service
	observed     witness
	applyCh      reflect.Value
	receiver     goroutine // the service's, which reads applyCh

	pendingCalls map[uint64]*pendingCall // the RPCs that wait for a reply, by ID
	lastCallID   uint64                  // the ID of the latest RPC
	random       *rand.Rand              // for the harness's own timing
	outbox       []*packet               // sent by Raft, and not yet taken by takeOutbox

	isInGetState     bool          // whether a call of GetState has not returned yet
	getStateCalledAt time.Duration // when the latest call of GetState began, plus any pauses since
}

// newNode starts the student's Raft as server me of a cluster, from its saved state, with a
// key-value service on top. The service takes a snapshot every snapshotEvery entries, or never if
// that is 0.
func newNode(me, size int, saved disk, snapshotEvery int) *node {
	n := &node{
		me:           me,
		makeReturned: make(chan struct{}),
		persister:    makePersister(),
		pendingCalls: map[uint64]*pendingCall{},
		// The seed differs at each restart, so a reply to an earlier process matches no call.
		lastCallID: runtime.RaftvizSeed,
		random:     rand.New(rand.NewSource(int64(me))),
	}
	saved.copyTo(n.persister)
	n.service = service{node: n, snapshotEvery: snapshotEvery, startedAt: map[Op]int{}}
	n.service.state, _ = decodeSnapshot(saved.Snapshot)

	peers := make([]*clientEnd, size)
	for peer := range peers {
		peers[peer] = new(clientEnd)
		routes[peers[peer]] = route{from: n, to: peer} // where a Call on this ClientEnd goes
	}
	n.start(peers)
	return n
}

// start starts the key-value service on applyCh, and calls the student's Make in a goroutine of its
// own, because Make may block. It uses reflection, because the types of the Persister and of
// ApplyMsg differ between the years of the course.
func (n *node) start(peers []*clientEnd) {
	n.applyCh = reflect.MakeChan(reflect.ChanOf(reflect.BothDir, applyMsgType), 0)
	arguments := []reflect.Value{
		reflect.ValueOf(peers), reflect.ValueOf(n.me), reflect.ValueOf(n.persister), n.applyCh,
	}
	go func() {
		n.receiver = runtime.RaftvizCurrent()
		runtime.RaftvizWatchSends(n.applyCh.UnsafePointer())
		n.service.receive(n.applyCh)
	}()
	go func() {
		n.rf = callMake(arguments)
		if n.onMade != nil {
			n.onMade(len(peers))
		}
		close(n.makeReturned)
	}()
}

// callMake returns the student's new Raft, and ends the process if Make is not the skeleton's.
func callMake(arguments []reflect.Value) raftPeer {
	function := reflect.ValueOf(makeRaft)
	if function.Type().NumIn() != len(arguments) || function.Type().NumOut() == 0 {
		exit("Make must keep the skeleton's signature, but is a %v", function.Type())
	}
	made := function.Call(arguments)[0].Interface()
	rf, isPeer := made.(raftPeer)
	if !isPeer {
		exit("Make returned %T, which lacks the skeleton's Start or GetState", made)
	}
	return rf
}

// disk returns what Raft has persisted so far.
func (n *node) disk() disk { return disk{n.persister.ReadRaftState(), n.persister.ReadSnapshot()} }

// observe runs the goroutines, and then records the term and role that GetState returns in
// n.observed. It reports false if GetState blocks, as it does while a sleeping goroutine holds the
// lock. The goroutine that calls GetState is the observer. There is at most one; the harness never
// delays it, and discards what it prints.
func (n *node) observe() bool {
	runUntilBlocked()
	if !n.isInGetState {
		n.isInGetState = true
		n.getStateCalledAt = now
		go func() {
			runtime.RaftvizObserve() // makes this goroutine the observer
			<-n.makeReturned
			term, isLeader := n.rf.GetState()
			n.observed.update(n.me, term, isLeader)
			n.isInGetState = false
		}()
		runUntilBlocked()
	}
	return !n.isInGetState
}

// takeOutbox returns and forgets the packets that Raft has sent, each with the sender's current
// term as SenderTerm. isObserved says whether GetState has just returned that term. If not, the
// recorded term may be stale, so a later Term in the packet counts.
func (n *node) takeOutbox(isObserved bool) []*packet {
	packets := n.outbox
	n.outbox = nil
	for _, p := range packets {
		p.SenderTerm = n.observed.term
		if !isObserved {
			p.SenderTerm = max(p.SenderTerm, p.Term)
		}
	}
	return packets
}
