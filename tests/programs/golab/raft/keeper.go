package raft

// The keeper has the variables of Figure 2 under their usual names, and little else. It adopts the
// term of every request. Server 0 sends one request to the others, once it has waited for a while.

import (
	"fmt"
	"log"
	"sync"
	"time"
)

const keptTerm = 3

type keeper struct {
	mu                    sync.Mutex
	persister             *Persister
	currentTerm, votedFor int
	lastApplied           int
	matchIndex            []int
	isLeader              bool
}

func newKeeper(peers []*ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) Peer {
	k := &keeper{persister: persister, votedFor: nobody, matchIndex: make([]int, len(peers))}
	if !has("never-reads") {
		k.readPersist()
	}
	if has("overwrites") {
		k.currentTerm = 0
	}
	if has("counts-from-zero") {
		k.lastApplied = -1
	}
	if me == 0 {
		go func() {
			time.Sleep(10 * time.Millisecond)
			k.Adopt(&Ballot{Term: keptTerm}, new(Answer))
			if has("leads") { // so that its vote for itself counts
				k.lead(keptTerm)
			}
			peers[1].Call("Raft.Adopt", &Confirmation{Term: keptTerm, PrevLogIndex: 1}, new(Answer))
			k.blunder(applyCh)
		}()
	}
	return k
}

// blunder makes the variant's mistake, if it has one for the moment at which the reply arrives.
func (k *keeper) blunder(applyCh chan ApplyMsg) {
	switch {
	case has("lowers-term"):
		k.change(func() { k.currentTerm-- }) // place: lower term
	case has("resets-vote"):
		k.change(func() { k.votedFor = nobody }) // place: reset vote
		if has("overwrites-vote") {
			k.change(func() { k.votedFor = 0 })
			k.change(func() { k.votedFor = 1 })
		}
	case has("keeps-match"):
		k.change(func() { k.matchIndex[1] = 1 })
		k.lead(keptTerm + 1)
	case has("trusts-old-reply"):
		k.lead(keptTerm + 1)
		k.change(func() { k.matchIndex[1] = 1 })
	case has("matches"):
		k.lead(keptTerm)
		k.change(func() { k.matchIndex[1] = 1 })
	case has("overmatches"):
		k.lead(keptTerm)
		k.change(func() { k.matchIndex[1] = 2 })
	case has("rewinds"):
		k.change(func() { k.lastApplied = 4 })
		k.change(func() { k.lastApplied = 2 })
		k.matchIndex[k.lastApplied+1]++
	case has("counts-from-zero"):
		k.matchIndex[k.lastApplied]++
	case has("overruns-elsewhere"):
		k.change(func() { k.lastApplied = 4 })
		k.change(func() { k.lastApplied = 2 })
		k.matchIndex[k.currentTerm*100]++
	case has("jumps"):
		for _, index := range []int{1, 2, 4, 2, 9} {
			k.change(func() { k.lastApplied = index })
			applyCh <- ApplyMsg{CommandValid: true, Command: 0, CommandIndex: index} // place: jump
		}
	case has("skips-after-fall"):
		k.change(func() { k.lastApplied = 1 })
		k.change(func() { k.lastApplied = 0 })
		applyCh <- ApplyMsg{CommandValid: true, Command: 0, CommandIndex: 9}
	case has("erases-twice"):
		for index := 2; index <= 3; index++ {
			save(k.persister, nil, snapshotAt(index))
			time.Sleep(time.Millisecond)
			k.persist()
			time.Sleep(time.Millisecond)
		}
	case has("prints-fall"):
		k.change(func() {
			k.currentTerm--
			debugf("the term is %d", k.currentTerm) // place: print fall
		})
	case has("saves-older"):
		save(k.persister, k.persister.ReadRaftState(), snapshotAt(4))
		save(k.persister, k.persister.ReadRaftState(), snapshotAt(2)) // place: save older
	case has("applies-covered"):
		save(k.persister, k.persister.ReadRaftState(), snapshotAt(4))
		applyCh <- ApplyMsg{CommandValid: true, Command: 0, CommandIndex: 1}
		applyCh <- ApplyMsg{CommandValid: true, Command: 0, CommandIndex: 1}
	case has("rolls-back"):
		save(k.persister, k.persister.ReadRaftState(), snapshotAt(2)) // place: roll back
		applyCh <- ApplyMsg{SnapshotValid: true, Snapshot: snapshotAt(4), SnapshotIndex: 4}
		applyCh <- ApplyMsg{SnapshotValid: true, Snapshot: snapshotAt(2), SnapshotIndex: 2}
	case has("mislabels"):
		save(k.persister, k.persister.ReadRaftState(), snapshotAt(2)) // place: mislabel
		applyCh <- ApplyMsg{SnapshotValid: true, Snapshot: snapshotAt(2), SnapshotIndex: 4}
	case has("sends-nothing"):
		save(k.persister, k.persister.ReadRaftState(), snapshotAt(2))
		applyCh <- ApplyMsg{SnapshotValid: true, SnapshotIndex: 2}
	case has("overtakes"):
		applyCh <- ApplyMsg{SnapshotValid: true, Snapshot: snapshotAt(4), SnapshotIndex: 4}
		applyCh <- ApplyMsg{CommandValid: true, Command: 0, CommandIndex: 2}
	}
}

func debugf(format string, values ...interface{}) { log.Printf(format, values...) }

func (k *keeper) change(update func()) {
	k.mu.Lock()
	update()
	k.mu.Unlock()
}

func (k *keeper) lead(term int) {
	k.change(func() {
		k.currentTerm = term
		k.isLeader = true
	})
}

// snapshotAt returns the snapshot of a service without any keys.
func snapshotAt(index int) []byte { return []byte(fmt.Sprintf(`{"Index":%d,"Values":{}}`, index)) }

// A careless state has a field that gob skips.
type careless struct{ currentTerm, VotedFor int }

func (k *keeper) persist() {
	if has("lower-case") {
		save(k.persister, encode(careless{k.currentTerm, k.votedFor}), nil)
		return
	}
	state := Ballot{k.currentTerm, k.votedFor}
	if has("omits-term") {
		state.Term = 0
	}
	if has("omits-term-beside-slice") {
		save(k.persister, encode(make([]int, k.currentTerm)), nil)
		return
	}
	save(k.persister, encode(state), nil)
}

func (k *keeper) readPersist() {
	data := k.persister.ReadRaftState()
	if len(data) == 0 {
		return
	}
	var state Ballot
	if has("decodes-text") {
		decode(data, new(string))
		return
	}
	if has("lower-case") {
		decode(data, new(careless))
		return
	}
	if has("omits-term-beside-slice") { // whose length happens to equal the term
		decode(data, new([]int))
		return
	}
	decode(data, &state) // place: decode
	k.currentTerm, k.votedFor = state.Term, state.Server
	if has("swaps") {
		k.currentTerm, k.votedFor = state.Server, state.Term
	}
}

func (k *keeper) Adopt(request *Ballot, answer *Answer) {
	saves := !has("saves-nothing")
	changesAgain := has("changes-after-saving")
	k.mu.Lock()
	k.currentTerm, k.votedFor = request.Term, request.Server
	if saves {
		k.persist()
	}
	if changesAgain {
		k.currentTerm++
	}
	answer.Term = k.currentTerm
	k.mu.Unlock() // place: adopted
}

func (k *keeper) GetState() (int, bool) { return k.currentTerm, k.isLeader }

func (k *keeper) Start(command interface{}) (int, int, bool) { return 0, 0, false }
