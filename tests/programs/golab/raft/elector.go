package raft

// The elector elects leaders and does nothing else: it has no log, and refuses every command.

import (
	"fmt"
	"math/rand"
	"os"
	"runtime"
	"sync"
	"time"
)

const nobody = -1

type Ballot struct{ Term, Server int }

type Answer struct {
	Ok          bool // whether RequestVote has run, whatever its decision
	Term        int
	VoteGranted bool
}

type elector struct {
	drawn time.Duration // the latest election timeout

	mu        sync.Mutex
	peers     []*ClientEnd
	me        int
	persister *Persister
	vote      Ballot
	isLeader  bool
	deadline  time.Time
}

// electors counts the servers in this process. Only the study has more than one.
var electors int

func newElector(peers []*ClientEnd, me int, persister *Persister) Peer {
	e := &elector{peers: peers, me: me, persister: persister}
	if electors++; electors > 1 && has("panics-in-study") {
		panic("a second server in one process")
	}
	decode(persister.ReadRaftState(), &e.vote)
	if has("forgets-vote") {
		e.vote.Server = nobody
	}
	if has("forgets-term") {
		e.vote.Term = 0
	}
	e.resetTimer()
	go e.tick()
	go e.spin()
	return e
}

// scaled returns a number of milliseconds, or four times as many in the variant "slow".
func scaled(milliseconds int) time.Duration {
	if has("slow") {
		milliseconds *= 4
	}
	return time.Duration(milliseconds) * time.Millisecond
}

func (e *elector) resetTimer() {
	if e.drawn == 0 || !has("draws-once") {
		e.drawn = scaled(300 + rand.Intn(200))
	}
	e.deadline = time.Now().Add(e.drawn)
}

func (e *elector) setVote(vote Ballot) {
	if e.vote = vote; !has("saves-nothing") {
		save(e.persister, encode(vote), nil)
	}
}

func (e *elector) notice(term int) {
	if term > e.vote.Term {
		e.isLeader = e.isLeader && has("stays-leader")
		e.setVote(Ballot{term, nobody})
	}
}

func (e *elector) GetState() (int, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.vote.Term, e.isLeader
}

func (e *elector) Start(command interface{}) (int, int, bool) {
	if has("exits-at-start") {
		os.Exit(1)
	}
	if has("beats-at-start") {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.sendHeartbeats()
	}
	return 0, 0, false
}

func (e *elector) tick() {
	for {
		e.mu.Lock()
		wait := time.Until(e.deadline)
		if e.isLeader {
			e.resetTimer()
			if has("beats-in-turn") {
				e.beatInTurn()
			} else if has("relocks") {
				e.beatUnderSecondLock()
			} else if !has("sends-no-heartbeats") {
				e.sendHeartbeats()
			}
			wait = scaled(100)
			if has("floods") {
				wait = time.Millisecond
			}
		} else if wait <= 0 && has("asks-first") {
			e.resetTimer()
			e.broadcast(preVoteMethod(), func(Answer) { e.campaign() })
		} else if has("never-campaigns") || (has("campaigns-once") && e.vote.Term > 0) {
			wait = scaled(100)
		} else if wait <= 0 {
			e.campaign()
		}
		e.mu.Unlock()
		if wait > scaled(100) {
			wait = scaled(100)
		}
		time.Sleep(wait)
	}
}

func (e *elector) campaign() {
	if has("prints") {
		for key := range map[int]bool{1: true, 2: true, 3: true} {
			fmt.Println("key", key)
		}
	}
	e.setVote(Ballot{e.vote.Term + 1, e.me})
	e.resetTimer()
	if has("awaits-all") {
		go e.awaitAll(e.vote)
		return
	}
	if has("asks-itself") { // as a loop over all peers does
		request := e.vote
		go e.peers[e.me].Call("Raft.RequestVote", &request, new(Answer))
	}
	votes := 1
	e.broadcast("Raft.RequestVote", func(answer Answer) {
		if answer.VoteGranted && e.vote.Server == e.me {
			if has("tallies-late") { // the term may have risen by the second Lock
				e.mu.Unlock()
				e.mu.Lock()
			}
			votes++
			e.isLeader = votes > len(e.peers)/2
		}
	})
}

// awaitAll counts the votes once every Call has returned, or after 250 ms in the variant "briefly".
func (e *elector) awaitAll(request Ballot) {
	answers := make(chan Answer, len(e.peers))
	for server := range e.peers {
		if server != e.me {
			go func(peer *ClientEnd) {
				var answer Answer
				peer.Call("Raft.RequestVote", &request, &answer) // place: await all
				answers <- answer
			}(e.peers[server])
		}
	}
	var limit <-chan time.Time
	if has("briefly") {
		limit = time.After(scaled(250))
	}
	votes := 1
	for awaited := len(e.peers) - 1; awaited > 0; awaited-- {
		select {
		case answer := <-answers:
			if answer.VoteGranted {
				votes++
			}
		case <-limit:
			awaited = 0
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.vote == request {
		e.isLeader = votes > len(e.peers)/2
	}
}

func (e *elector) sendHeartbeats() {
	isAnswered, answered := false, make(chan bool)
	e.broadcast("Raft.Heartbeat", func(Answer) {
		if isAnswered {
			return
		}
		if has("races") { // two answers can both get here, and the second closes a closed channel
			e.mu.Unlock()
			e.mu.Lock() // place: race
		}
		isAnswered = true
		close(answered)
	})
}

// beatUnderSecondLock reads the term under another Lock than the one under which it was the leader.
func (e *elector) beatUnderSecondLock() {
	e.mu.Unlock()
	e.mu.Lock()
	request := Confirmation{Term: e.vote.Term}
	for server, peer := range e.peers {
		if server != e.me {
			go peer.Call("Raft.Heartbeat", &request, new(Answer))
		}
	}
}

// beatInTurn sends heartbeats from the ticker itself, which holds the lock before and after.
func (e *elector) beatInTurn() {
	request := Ballot{e.vote.Term, e.me}
	e.mu.Unlock()
	defer e.mu.Lock()
	for server, peer := range e.peers {
		if server != e.me {
			peer.Call("Raft.Heartbeat", &request, &Answer{}) // place: beat in turn
		}
	}
}

// broadcast calls all others, and handles each answer under the lock if the term is still the same.
func (e *elector) broadcast(method string, handle func(Answer)) {
	request := Ballot{e.vote.Term, e.me}
	ask := func(peer *ClientEnd) {
		var answer Answer
		if has("calls-locked") || (has("beats-locked") && method == "Raft.Heartbeat") {
			e.mu.Lock() // place: before ask
			peer.Call(method, &request, &answer)
			e.mu.Unlock()
		}
		if peer.Call(method, &request, &answer) { // place: ask
			e.mu.Lock()
			defer e.mu.Unlock()
			if e.notice(answer.Term); e.vote.Term == request.Term {
				handle(answer)
			}
		}
	}
	isSerial := has("asks-in-turn") && method == "Raft.RequestVote"
	for server, peer := range e.peers {
		if server != e.me && !isSerial {
			go ask(peer)
		}
	}
	if isSerial {
		go func() {
			for server, peer := range e.peers {
				if server != e.me {
					ask(peer) // place: in turn
				}
			}
		}()
	}
}

func (e *elector) RequestVote(request *Ballot, answer *Answer) {
	e.mu.Lock() // place: vote
	if has("unlocks-early") {
		e.mu.Unlock()
		answer.VoteGranted = true
		return
	}
	defer e.mu.Unlock()
	if has("panics") {
		answer.Term = []int{}[request.Server] // place: panic
	}
	if has("deadlocks") {
		e.GetState() // place: deadlock
	}
	e.notice(request.Term)
	if has("gives-up") && !e.isLeader && e.vote.Server == e.me {
		e.vote.Server = nobody
	}
	answer.Ok = has("says-ok")
	answer.VoteGranted = e.vote == *request || e.vote == Ballot{request.Term, nobody}
	if has("never-grants") {
		answer.VoteGranted = false
	}
	if answer.VoteGranted {
		e.setVote(*request)
		e.resetTimer()
	}
	answer.Term = e.vote.Term
}

func preVoteMethod() string {
	if has("obscurely") {
		return "Raft.WouldVote"
	}
	return "Raft.PreRequestVote"
}

// PreRequestVote gets its sender's current term, not the next. It encourages every server.
func (e *elector) PreRequestVote(request *Ballot, answer *Answer) { answer.VoteGranted = true }

func (e *elector) WouldVote(request *Ballot, answer *Answer) { e.PreRequestVote(request, answer) }

func (e *elector) Heartbeat(request *Ballot, answer *Answer) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.notice(request.Term); request.Term == e.vote.Term {
		e.resetTimer()
	}
	answer.Term = e.vote.Term
}

// spin is a busy loop, like that of a student who polls without sleeping, until the first election.
func (e *elector) spin() {
	if has("spins-on-lock") {
		for term := 0; term == 0; term, _ = e.GetState() {
		}
	}
	for has("spins-on-gosched") && e.vote.Term == 0 {
		runtime.Gosched()
	}
}
