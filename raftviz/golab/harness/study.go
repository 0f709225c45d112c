//go:build go1.22

// The study: a run of three servers in one process, once for each build. It measures the timeouts,
// and tests the hypotheses of layout.go. It accuses nothing. Each round prints the findings so far,
// because a bug may end the process at any time.

package main

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"slices"
	"syscall"
	"time"
)

const (
	studySize, studyDelay    = 3, time.Millisecond
	plainRounds, totalRounds = 6, 12 // the later rounds have snapshots
	cpuSeconds               = 10
	patience                 = 10 * time.Second
)

// findings are what golab/findings.py reads, and what a server starts with.
type findings struct {
	Elects, Applies, Persists, Compacts bool
	Timeouts, Heartbeats                []float64 // in seconds
	Layout                              layout
	IsConfirmed                         bool   // in the rounds without snapshots
	Refutation                          string // why the layout failed, in any round
	Commit                              string
	DoubtsVotes                         bool   // whether a reply that looks like a vote may be none
	Ending                              string // the panic or other error that ended the study
	IsComplete                          bool
	Checksum                            uint32 // of all packets and their times
}

type study struct {
	findings
	nodes             []*node
	isCut             [studySize]bool
	heardAt           [studySize]time.Duration // when each server last received a request
	askedAt           [studySize]time.Duration // when it first sent one after that
	deliveredAt       [studySize]time.Duration // when it last received any packet
	layouts           []layout
	commits           []string
	commands          int
	held              []func() // the deliveries of requests for votes
	isHolding, isIdle bool
}

func runStudy() {
	syscall.Setrlimit(syscall.RLIMIT_CPU, &syscall.Rlimit{Cur: cpuSeconds, Max: cpuSeconds})
	s := &study{}
	beforeExit = func(reason string) {
		s.Ending = reason
		s.print()
	}
	for me := range studySize {
		s.nodes = append(s.nodes, newNode(me, studySize, disk{}, 0))
		advance(studyDelay) // some programs seed their timeouts with the time
	}
	for round := 0; round < totalRounds && s.run(patience, s.hasLeader); round++ {
		if round == 0 {
			s.layouts, s.commits = layoutsOf(s.leader().rf), commitPathsOf(s.leader().rf)
		}
		s.Elects = true
		s.replicate(round)
		s.IsConfirmed = s.IsConfirmed || (round == plainRounds-1 && s.Applies && len(s.layouts) > 0)
		s.print()
		s.expireTimeouts(round)
	}
	s.IsComplete = true
	s.print()
}

func (s *study) print() {
	json.NewEncoder(stdout).Encode(s.findings)
	stdout.Flush()
}

// replicate gives the leader some commands. With snapshots, a follower misses them at first.
func (s *study) replicate(round int) {
	if round >= plainRounds {
		for _, n := range s.nodes {
			n.service.snapshotEvery = 3
		}
		s.isCut[(s.leader().me+1)%studySize] = round%2 == 1
	}
	for range 5 {
		s.submit(s.leader())
		s.run(100*time.Millisecond, nil)
	}
	s.isCut = [studySize]bool{}
	s.run(time.Second, nil)
	s.isIdle = true
	s.run(time.Second, nil)
	s.isIdle = false
	for _, n := range s.nodes {
		if n.observe() {
			s.examine(n, Op{})
		}
	}
}

// examine drops the hypotheses that a server at rest refutes. A leader that cannot commit must
// also have the command that it has just started.
func (s *study) examine(n *node, started Op) {
	saved, applied := n.disk(), n.service.state.Index
	snapshot, isCompacted := decodeSnapshot(saved.Snapshot)
	s.Applies, s.Compacts = s.Applies || n.service.last.ID > 0, s.Compacts || isCompacted
	s.Persists = s.Persists || len(saved.State) > 0
	s.examineVotes(n)
	var survivors []layout
	var refutation string
	for _, l := range s.layouts {
		log := l.read(n.rf)
		startedAt, _ := started.origin()
		problem := cmp.Or(
			log.contradiction(snapshot),
			log.lacks(snapshot, applied, n.service.last),
			log.lacks(snapshot, startedAt, started),
		)
		if next := log.get(applied + 1); next.Op != nil && next.Term < log.get(applied).Term {
			problem = "it has entries that a later leader has replaced" // or a field holds its length
		}
		if problem == "" {
			survivors = append(survivors, l)
		} else if l == s.layouts[0] {
			refutation = problem
		}
	}
	if s.layouts = survivors; s.Applies && len(survivors) > 0 {
		s.Layout = survivors[0]
	} else if refutation != "" {
		if s.Refutation = refutation; !s.IsConfirmed {
			s.Layout = likeliestLayout(n.rf)
		}
	}
	if n.witness.isLeader && s.Applies {
		s.commits = slices.DeleteFunc(s.commits, func(p string) bool { return readCommit(n.rf, p) != applied })
		s.Commit = cmp.Or(s.commits...)
	}
}

// examineVotes looks for two votes in one term. Without crashes, they suggest a misreading.
func (s *study) examineVotes(n *node) {
	for i, vote := range n.witness.granted {
		isRival := func(other ballot) bool { return other.Term == vote.Term && other != vote }
		s.DoubtsVotes = s.DoubtsVotes || slices.ContainsFunc(n.witness.granted[:i], isRival)
	}
}

// expireTimeouts cuts all links until the followers have asked for votes, and then lets them compete.
// Meanwhile the leader gets more commands than its successor will. It cannot commit them, and must
// delete them once it returns.
func (s *study) expireTimeouts(round int) {
	leader := s.leader()
	s.isCut, s.isHolding = [studySize]bool{true, true, true}, true
	if leader != nil && round < plainRounds-1 {
		var last Op
		for range 8 {
			last = s.submit(leader)
			s.run(studyDelay, nil)
		}
		if leader.observe() {
			s.examine(leader, last)
		}
	}
	s.run(patience, func() bool {
		return !slices.ContainsFunc(s.nodes, func(n *node) bool { return n != leader && s.askedAt[n.me] == 0 })
	})
	for _, n := range s.nodes {
		if leader != nil && n != leader && s.askedAt[n.me] > 0 {
			s.Timeouts = append(s.Timeouts, (s.askedAt[n.me] - s.heardAt[n.me]).Seconds())
		}
	}
	for _, deliver := range s.held {
		deliver()
	}
	s.isCut, s.isHolding, s.held = [studySize]bool{}, false, nil
	if leader != nil {
		s.isCut[leader.me] = true
		s.run(patience, func() bool { return s.hasLeader() && s.leader() != leader })
		s.submit(s.leader())
		s.run(time.Second, nil)
		s.isCut[leader.me] = false
	}
	s.run(2*time.Second, nil)
}

func (s *study) submit(leader *node) Op {
	s.commands++ // the Op states no term, so origins gets what Start returns
	op := Op{ID: s.commands, Type: "write", Key: "1", Value: "1"}
	if leader != nil {
		go leader.service.submit("", op)
	}
	return op
}

func (s *study) hasLeader() bool { return s.leader() != nil }

func (s *study) leader() (latest *node) {
	for _, n := range s.nodes {
		if n.witness.isLeader && (latest == nil || n.witness.term > latest.witness.term) {
			latest = n
		}
	}
	return latest
}

// run lets time pass, and reports whether it stopped early because isDone held.
func (s *study) run(length time.Duration, isDone func() bool) bool {
	for end := now + length; now < end; advance(min(nextWake(), end-now)) {
		settle()
		for _, n := range s.nodes {
			isActive := len(n.outbox) > 0 || s.deliveredAt[n.me] == now // see server.publish
			for _, p := range n.takeOutbox(isActive && n.observe()) {
				s.transmit(n.me, p)
			}
		}
		if settle(); isDone != nil && isDone() {
			return true
		}
	}
	return false
}

func (s *study) transmit(from int, p *packet) {
	s.Checksum = crc32.Update(s.Checksum, crc32.IEEETable, append([]byte(now.String()), p.fields...))
	if !p.IsReply && s.askedAt[from] == 0 {
		s.askedAt[from] = now
	}
	deliver := func() {
		s.deliveredAt[p.to] = now
		s.nodes[p.to].deliver(from, p)
	}
	if p.Kind == requestVote && !p.IsReply && s.isHolding {
		s.held = append(s.held, deliver)
		isPreVote := 0 < p.Term && p.Term == s.nodes[from].witness.leader.Term
		s.DoubtsVotes = s.DoubtsVotes || isPreVote
	}
	if s.isCut[from] || s.isCut[p.to] {
		return
	}
	if !p.IsReply {
		if gap := now - s.heardAt[p.to]; s.isIdle && gap > 0 {
			s.Heartbeats = append(s.Heartbeats, gap.Seconds())
		}
		s.heardAt[p.to], s.askedAt[p.to] = now, 0
	}
	time.AfterFunc(studyDelay, deliver)
}
