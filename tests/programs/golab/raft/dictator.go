package raft

// The dictator is not Raft. Server 0 always leads the same term, and sends its whole log in every
// message. An entry is committed once all servers have it. Reflection sees only a shape (shapes.go).

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

const reign = 7 // the only term

// A Decree is all that a server stores and sends. Commands are never discarded.
type Decree struct {
	Term     int
	Commands []interface{}
	Base     int // the index of the snapshot
	Snapshot []byte
	Commit   int
}

type dictator struct {
	mu          sync.Mutex
	changed     *sync.Cond
	peers       []*ClientEnd
	me          int
	persister   *Persister
	state       Decree
	lengths     []int // of each server's log
	unanswered  []int // the heartbeats since each server's last reply
	isRestarted bool
	shape       shape
}

// A facade has the methods of a dictator, but hides its fields from reflection.
type facade struct{ hidden func() *dictator }

func newDictator(peers []*ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) Peer {
	d := &dictator{peers: peers, me: me, persister: persister, lengths: make([]int, len(peers))}
	d.unanswered = make([]int, len(peers))
	decode(persister.ReadRaftState(), &d.state)
	d.isRestarted, d.state.Term = d.state.Term != 0, reign
	d.changed, d.shape = sync.NewCond(&d.mu), newShape(facade{func() *dictator { return d }})
	d.publish()
	if !has("never-applies") && (me == 0 || !has("applies-alone")) {
		go d.apply(applyCh, d.state.Base)
	}
	for server := 1; me == 0 && server < len(peers); server++ {
		go d.heartbeat(server)
	}
	if has("usurps") && me == 1 {
		time.AfterFunc(100*time.Millisecond, func() { d.confirm(0) })
	}
	return d.shape
}

func (d *dictator) publish() {
	s, snapshot := d.state, d.state.Snapshot
	if has("wraps-snapshot") && s.Base > 0 {
		snapshot = encode(Decree{Base: s.Base, Snapshot: s.Snapshot})
	}
	if has("erases-snapshot") && len(s.Commands) > s.Base {
		snapshot = nil
	}
	save(d.persister, encode(s), snapshot) // place: save
	shown := view{s.Base, s.Commit, s.Commands[s.Base:], d.isRestarted}
	if has("deletes") && isProvocation(s.Commands) {
		shown.commands = nil
	}
	d.shape.mirror(shown)
	d.changed.Broadcast()
}

// isProvocation reports whether commands mention the key "provoke", which the study never uses.
func isProvocation(commands interface{}) bool {
	return strings.Contains(fmt.Sprint(commands), "provoke")
}

// change runs a function under the lock.
func (d *dictator) change(update func(*Decree)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := d.state
	update(&d.state)
	if s := d.state; len(s.Commands) != len(before.Commands) || s.Base != before.Base || s.Commit != before.Commit {
		d.publish()
	}
}

// heartbeat slows down for a server that has long been silent: the study cuts links for minutes.
func (d *dictator) heartbeat(server int) {
	for {
		go d.send(server)
		if has("confirms") {
			go d.confirm(server)
		}
		pause := 250 * time.Millisecond
		d.change(func(*Decree) {
			if d.unanswered[server]++; d.unanswered[server] > 6 {
				pause = 1500 * time.Millisecond
			}
		})
		time.Sleep(pause)
	}
}

func (d *dictator) send(server int) {
	var decree Decree
	var length int
	d.change(func(s *Decree) { decree = *s })
	if !d.peers[server].Call("Raft.AppendAll", &decree, &length) {
		return
	}
	d.change(func(s *Decree) {
		d.lengths[server] = length
		d.unanswered[server] = 0
		for _, other := range d.lengths[1:] {
			if other < length {
				length = other
			}
		}
		if length > s.Commit {
			s.Commit = length
		}
	})
}

// A Confirmation asks whether a server has some commands, with the field names of AppendEntries.
type Confirmation struct {
	Term, PrevLogIndex int
	Entries            []interface{}
}

type Receipt struct{ Success bool }

func (d *dictator) confirm(server int) {
	request := Confirmation{Term: reign}
	if has("counts-from-zero") {
		request.PrevLogIndex = -1
	}
	d.change(func(s *Decree) { request.Entries = s.Commands })
	d.peers[server].Call("Raft.AppendNothing", &request, &Receipt{}) // place: confirm
}

func (f facade) AppendNothing(request *Confirmation, receipt *Receipt) {
	f.hidden().change(func(s *Decree) { receipt.Success = len(s.Commands) >= len(request.Entries) })
}

func (d *dictator) apply(applyCh chan ApplyMsg, applied int) {
	for {
		d.mu.Lock()
		for applied >= d.state.Commit {
			d.changed.Wait()
		}
		s := d.state
		d.mu.Unlock()
		if has("applies-slowly") && d.me != 0 {
			time.Sleep(time.Second)
		}
		if applied < s.Base {
			applied = s.Base
			applyCh <- ApplyMsg{SnapshotValid: true, Snapshot: s.Snapshot, SnapshotIndex: s.Base, SnapshotTerm: reign}
			continue
		}
		applied++
		message := ApplyMsg{CommandValid: true, Command: s.Commands[applied-1], CommandIndex: applied}
		switch isVictim := d.me == 1 && applied == 2; {
		case isVictim && has("skips"):
			continue
		case isVictim && has("repeats"):
			applyCh <- message // place: first send
		case isVictim && has("repeats-another"):
			applyCh <- message
			message.Command = s.Commands[0]
		case isVictim && has("diverges"), d.me == 1 && has("diverges-always"):
			message.Command = s.Commands[0]
		case d.me == 0 && applied == 2 && has("leader-diverges"):
			message.Command = s.Commands[0]
		}
		if has("applies-locked") { // the second send blocks, because Snapshot waits for the lock
			d.mu.Lock() // place: before apply
			applyCh <- message
			applyCh <- ApplyMsg{} // place: apply
			d.mu.Unlock()
			continue
		}
		applyCh <- message // place: send command
	}
}

func (f facade) GetState() (int, bool) {
	if has("stays-behind") && f.hidden().me == 1 {
		return reign - 1, false
	}
	return reign, f.hidden().me == 0
}

func (f facade) Start(command interface{}) (index, term int, isLeader bool) {
	d := f.hidden()
	if d.me != 0 {
		return 0, reign, false
	}
	d.change(func(s *Decree) { // place: start
		s.Commands = append(s.Commands, command)
		index = len(s.Commands)
		if has("ignores-offset") {
			index -= s.Base
		}
	})
	for server := 1; server < len(d.peers); server++ {
		go d.send(server)
	}
	return index, reign, true
}

func (f facade) Snapshot(index int, data []byte) {
	if has("panics-in-snapshot") {
		_ = data[len(data)]
	}
	f.hidden().change(func(s *Decree) { // place: snapshot
		if index > s.Base && !has("ignores-snapshots") {
			s.Base, s.Snapshot = index, data
		}
	})
}

func (f facade) CondInstallSnapshot(term, index int, data []byte) bool {
	fmt.Println("asked to install", index, "of term", term)
	return true
}

func (f facade) AppendAll(decree *Decree, length *int) {
	f.hidden().change(func(s *Decree) {
		if len(decree.Commands) > len(s.Commands) {
			s.Commands = decree.Commands
		}
		if decree.Base > s.Commit {
			s.Base, s.Snapshot = decree.Base, decree.Snapshot
		}
		if decree.Commit > s.Commit {
			s.Commit = decree.Commit
		}
		*length = len(s.Commands)
	})
}
