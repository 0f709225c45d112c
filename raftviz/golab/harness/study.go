//go:build go1.22

// The study: a run of three servers in one process, once for each build. It measures the timeouts,
// and tests the hypotheses of layout.go. It reports no violation. Each round prints the findings
// so far, because a bug may end the process at any time.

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
	studyServers = 3                // servers
	networkDelay = time.Millisecond // of the network
	// A round replicates some commands, and then replaces the leader. The first plainRounds have no
	// snapshots, so that a layout is confirmed even if the student has not finished those.
	plainRounds      = 6
	totalRounds      = 12
	commandsPerRound = 5
	commandInterval  = 100 * time.Millisecond
	// studySnapshotEvery is less than commandsPerRound, so that each later round has a snapshot.
	studySnapshotEvery = 3
	// doomedCommands is how many commands an isolated leader gets: more than its successor will.
	doomedCommands = 8
	// catchUpTime is enough for all connected servers to apply what has been submitted.
	catchUpTime = time.Second
	// heartbeatSampleTime is how long each round measures heartbeats.
	heartbeatSampleTime = time.Second
	// maxElectionTime is how long the harness waits for an election, in simulated time.
	maxElectionTime = 10 * time.Second
	// A server whose timeouts differ by at most pollingJitter has probably drawn only one, in Make.
	// The study then starts extraServers more, to see the range from which they draw.
	pollingJitter = 50 * time.Millisecond
	extraServers  = 30
	// cpuSeconds ends a study whose program spins without ever yielding.
	cpuSeconds = 10
)

// findings are what golab/findings.py reads, and what a server starts with.
type findings struct {
	Elects, Applies, Persists, Compacts bool // whether parts A to D of the lab were seen to work

	Calls          bool      // whether any server sent an RPC
	Timeouts       []float64 // samples of the election timeout, in seconds
	Heartbeats     []float64 // samples of the interval between heartbeats, in seconds
	Layout         logLayout // one that has survived, or else a guess
	IsConfirmed    bool      // whether a layout survived the rounds without snapshots
	Refutation     string    // why the layout failed, in any round
	Commit         string    // the path of commitIndex, or "" if it was not found
	SeesVotes      bool      // whether any reply looked like a vote
	DoubtsVotes    bool      // whether a reply that looks like a vote may be none
	Ending         string    // the panic or other error that ended the study
	IsHarnessFault bool      // whether that error was not the student's
	AsksSnapshots  bool      // whether the rounds with snapshots have begun, and the Raft is asked for them
	IsComplete     bool      // whether the study ran to its end
	Checksum       uint32    // of all packets and their times, to compare two runs
}

// readsVotes reports whether votes may be reported. Without a leader, there need not have been any.
func (f *findings) readsVotes() bool { return !f.DoubtsVotes && (f.SeesVotes || !f.Elects) }

// A study is a cluster, the network between its nodes, and the hypotheses about them.
type study struct {
	findings
	nodes               []*node
	possibleLayouts     []logLayout // the hypotheses about the log that remain, simplest first
	possibleCommitPaths []string    // the paths that may still be that of commitIndex
	plainLayout         logLayout   // the one preferred before the first snapshot
	commandCount        int         // the number submitted so far

	isIsolated         [studyServers]bool          // whether its packets are dropped, both ways
	requestReceivedAt  [studyServers]time.Duration // when each server last received a request
	firstRequestSentAt [studyServers]time.Duration // when it first sent one after that, or 0
	deliveredAt        [studyServers]time.Duration // when it last received any packet

	timeoutsOf [studyServers][]time.Duration // the samples in Timeouts, by server

	isHoldingVoteRequests bool     // whether they are kept in heldDeliveries
	heldDeliveries        []func() // each delivers one of those requests
	isMeasuringHeartbeats bool     // true while no commands are in progress
}

// runStudy tries out the student's Raft on three servers in this process, to measure its timeouts
// and find the fields that hold its log. It runs all rounds, or as many as begin with a leader, and
// prints the findings.
func runStudy() {
	syscall.Setrlimit(syscall.RLIMIT_CPU, &syscall.Rlimit{Cur: cpuSeconds, Max: cpuSeconds})
	s := &study{}
	beforeExit = func(reason string, isHarnessFault bool) {
		s.Ending = reason
		s.IsHarnessFault = isHarnessFault
		s.printLastFindings()
	}
	s.printFindings() // shows that the harness runs, whatever the student's code does next
	for me := range studyServers {
		s.nodes = append(s.nodes, newNode(me, studyServers, disk{}, 0))
		advanceTime(networkDelay) // some programs seed their timeouts with the time
	}
	for round := range totalRounds {
		if !s.runUntil(s.hasLeader, maxElectionTime) {
			break
		}
		s.Elects = true // a finding: the student's Raft can elect a leader
		s.runRound(round)
	}
	s.IsComplete = true
	s.printLastFindings()
	if s.drawsTimeoutOnce() {
		beforeExit = func(string, bool) {} // a program need not survive so many servers in one process
		s.measureFirstTimeouts()
		s.printFindings()
	}
}

// runRound replicates commands, and then replaces the leader. There must be a leader. The first
// (plain) rounds take no snapshots, so that a layout, a hypothesis about which fields hold the log,
// is confirmed even if the student has not finished snapshots.
func (s *study) runRound(round int) {
	const lastPlainRound = plainRounds - 1
	if round == 0 {
		s.possibleLayouts = layoutsOf(s.leader().rf)
		s.possibleCommitPaths = commitPathsOf(s.leader().rf)
	}
	if round > lastPlainRound {
		for _, n := range s.nodes {
			n.service.snapshotEvery = studySnapshotEvery
		}
		s.AsksSnapshots = s.leader().service.takesSnapshots()
		// In every other round a follower misses the commands, and so needs InstallSnapshot.
		follower := (s.leader().me + 1) % studyServers
		s.isIsolated[follower] = round%2 == 1
	}
	s.printFindings() // a busy loop ends the study without a last line
	s.replicate()
	if round == lastPlainRound {
		// The layout is confirmed if commands have been applied, and some hypothesis still fits.
		s.IsConfirmed = s.Applies && len(s.possibleLayouts) > 0
	}
	s.printFindings()
	s.replaceLeader(round < lastPlainRound)
}

// printFindings writes what the trial run has learned about the student's Raft so far, as one line
// of JSON. build.py keeps the last line, because a bug may end the process at any time.
func (s *study) printFindings() {
	json.NewEncoder(stdout).Encode(s.findings)
	stdout.Flush()
}

// printLastFindings is printFindings, but adds the parts that have worked since the last examination.
func (s *study) printLastFindings() {
	for _, n := range s.nodes {
		s.examineParts(n)
	}
	s.printFindings()
}

// replicate submits commands, reconnects all servers, and lets them catch up. It then samples the
// heartbeat interval in the idle cluster, and examines each server to learn which fields hold its
// log.
func (s *study) replicate() {
	for range commandsPerRound {
		s.submit(s.leader())
		s.run(commandInterval)
	}
	s.heal()
	s.run(catchUpTime)
	s.isMeasuringHeartbeats = true
	s.run(heartbeatSampleTime)
	s.isMeasuringHeartbeats = false
	for _, n := range s.nodes {
		if n.observe() {
			s.examine(n, Op{})
		}
	}
}

// examine learns from a server at rest which parts of Raft work (it applies commands, persists
// state, compacts its log), and which fields hold the log and commitIndex. started is a command
// that the server has accepted and cannot commit, which its log must have, or the zero Op.
func (s *study) examine(n *node, started Op) {
	snapshot, _ := decodeSnapshot(n.disk().Snapshot)
	s.examineParts(n)
	s.examineVotes(n)
	s.examineLayouts(n, snapshot, started)
	if n.observed.isLeader && s.Applies {
		s.examineCommits(n)
	}
}

// examineParts records whether a server has applied a command, saved its state and saved a snapshot.
func (s *study) examineParts(n *node) {
	saved := n.disk()
	_, hasSnapshot := decodeSnapshot(saved.Snapshot)
	s.Applies = s.Applies || n.service.lastAppliedOp.ID > 0
	s.Persists = s.Persists || len(saved.State) > 0
	s.Compacts = s.Compacts || hasSnapshot
}

// examineLayouts drops the layouts that a server refutes, and chooses one that remains. A
// layout is a hypothesis about which fields of the student's Raft hold the log. It chooses only
// once Raft has applied a command (Applies). If the last ones are refuted, it records why, and
// keeps one that survived the rounds without snapshots (IsConfirmed), or else guesses one by its
// names.
func (s *study) examineLayouts(n *node, snapshot kvState, started Op) {
	var survivors []logLayout
	var refutationOfSimplest string
	for _, l := range s.possibleLayouts {
		problem := refute(l.read(n.rf), &n.service, snapshot, started)
		if problem == "" {
			survivors = append(survivors, l)
		} else if l == s.possibleLayouts[0] {
			refutationOfSimplest = problem
		}
	}
	if len(survivors) == 0 && s.Layout.ignoresSnapshots() && s.plainLayout.isFound() {
		s.Layout = s.plainLayout // a log that Snapshot fails to trim fits a constant base for a while
	}
	if len(survivors) == 0 && s.hasAppliedDifferently() {
		return // the Raft is to blame, not the layouts
	}
	s.possibleLayouts = survivors
	if s.Applies && len(survivors) > 0 {
		s.Layout = preferredLayout(survivors)
		if !s.Compacts {
			s.plainLayout = s.Layout
		}
	} else if refutationOfSimplest != "" {
		s.Refutation = refutationOfSimplest
		if !s.IsConfirmed {
			s.Layout = likeliestLayout(n.rf)
		}
	}
}

// hasAppliedDifferently reports whether two servers have applied different commands at one index.
func (s *study) hasAppliedDifferently() bool {
	first := map[any]any{}
	for _, n := range s.nodes {
		for _, m := range n.service.pendingOutput {
			if m.Body["type"] != "applied" {
				continue
			}
			index, op := m.Body["index"], m.Body["op"]
			if other, exists := first[index]; exists && other != op {
				return true
			}
			first[index] = op
		}
	}
	return false
}

// refute returns why a log, as read from a guess at the student's fields, cannot be that of a
// server at rest, or "" if it can. The log must fit the snapshot, and have both the last applied
// command and started: an uncommitted command that Start has accepted, or the zero Op.
func refute(log raftLog, service *service, snapshot kvState, started Op) string {
	applied := service.state.Index
	startedAt, _ := started.positionFromStart()
	problem := cmp.Or(
		log.contradiction(snapshot),
		log.lacks(snapshot, applied, service.lastAppliedOp),
		log.lacks(snapshot, startedAt, started),
	)
	// Terms never decrease along a log. Perhaps the slice has a stale tail, and a field its length.
	if next := log.get(applied + 1); next.Op != nil && next.Term < log.get(applied).Term {
		return "it has entries that a later leader has replaced"
	}
	return problem
}

// examineCommits narrows down which field of the student's Raft is commitIndex, which on a leader
// at rest equals the last applied index. It drops the paths of the fields that differ, and chooses
// the first that remains.
func (s *study) examineCommits(leader *node) {
	isRefuted := func(path string) bool { return readCommit(leader.rf, path) != leader.service.state.Index }
	s.possibleCommitPaths = slices.DeleteFunc(s.possibleCommitPaths, isRefuted)
	s.Commit = cmp.Or(s.possibleCommitPaths...)
}

// examineVotes looks for two votes in one term. No server has crashed, so they suggest that the
// harness mistakes other replies for votes. DoubtsVotes then keeps it from reporting votes.
func (s *study) examineVotes(n *node) {
	for i, vote := range n.observed.votesGranted {
		isRival := func(other serverInTerm) bool { return other.Term == vote.Term && other != vote }
		s.DoubtsVotes = s.DoubtsVotes || slices.ContainsFunc(n.observed.votesGranted[:i], isRival)
	}
}

// replaceLeader forces an election, to measure election timeouts and to vary the logs. It cuts all
// links until the followers have asked for votes, and then lets them compete. If leavesConflict,
// the old leader first gets commands that it must delete once it returns.
func (s *study) replaceLeader(leavesConflict bool) {
	old := s.leader() // nil if there is none
	s.isIsolated = [studyServers]bool{true, true, true}
	s.isHoldingVoteRequests = true
	if old != nil && leavesConflict {
		s.submitDoomed(old)
	}
	s.measureTimeouts(old)
	s.releaseHeld()
	s.heal()
	if old != nil {
		s.electSuccessor(old)
	}
	s.run(2 * catchUpTime) // the old leader steps down, and then catches up
}

// submitDoomed gives an isolated leader commands that it cannot commit, and examines it. A field of
// its Raft that lacks the last of them cannot be the log.
func (s *study) submitDoomed(leader *node) {
	var last Op
	for range doomedCommands {
		last = s.submit(leader)
		s.run(networkDelay)
	}
	if leader.observe() {
		s.examine(leader, last)
	}
}

// measureTimeouts samples the election timeout. It runs until each isolated follower has sent a
// request, and records how long after the leader's last request that was. If leader is nil, it
// waits for all servers and records nothing.
func (s *study) measureTimeouts(leader *node) {
	isSilentFollower := func(n *node) bool { return n != leader && s.firstRequestSentAt[n.me] == 0 }
	s.runUntil(func() bool { return !slices.ContainsFunc(s.nodes, isSilentFollower) }, maxElectionTime)
	if leader == nil {
		return
	}
	for _, n := range s.nodes {
		if n != leader && s.firstRequestSentAt[n.me] > 0 {
			timeout := s.firstRequestSentAt[n.me] - s.requestReceivedAt[n.me]
			s.Timeouts = append(s.Timeouts, timeout.Seconds())
			s.timeoutsOf[n.me] = append(s.timeoutsOf[n.me], timeout)
		}
	}
}

// drawsTimeoutOnce reports whether each server has timed out after the same time in every round.
func (s *study) drawsTimeoutOnce() bool {
	varies := func(samples []time.Duration) bool {
		return len(samples) > 0 && slices.Max(samples)-slices.Min(samples) > pollingJitter
	}
	return len(s.Timeouts) > studyServers && !slices.ContainsFunc(s.timeoutsOf[:], varies)
}

// measureFirstTimeouts starts unconnected servers, and samples the time until each sends a request.
// It ignores a time that is far from all earlier samples, because a first election may be special.
func (s *study) measureFirstTimeouts() {
	const tolerance = 2 // the factor by which a sample may lie outside the earlier ones
	shortest := duration(slices.Min(s.Timeouts)) / tolerance
	longest := duration(slices.Max(s.Timeouts)) * tolerance
	type newcomer struct {
		*node
		startedAt time.Duration
	}
	var silent []newcomer
	for i := range extraServers {
		silent = append(silent, newcomer{newNode(i%studyServers, studyServers, disk{}, 0), now})
		runUntilBlocked()
		s.run(networkDelay) // some programs seed their timeouts with the time
	}
	hasCalled := func(n newcomer) bool { return len(n.outbox) > 0 }
	s.runUntil(func() bool {
		for _, n := range silent {
			if timeout := now - n.startedAt; hasCalled(n) && timeout >= shortest {
				s.Timeouts = append(s.Timeouts, timeout.Seconds())
			}
		}
		silent = slices.DeleteFunc(silent, hasCalled)
		return len(silent) == 0
	}, longest)
}

// releaseHeld delivers the requests for votes that were held back while the servers were cut off,
// all at once so that the candidates compete. It holds no further ones.
func (s *study) releaseHeld() {
	for _, deliver := range s.heldDeliveries {
		deliver()
	}
	s.isHoldingVoteRequests = false
	s.heldDeliveries = nil
}

// electSuccessor isolates the old leader until a new one has had time to commit a command.
func (s *study) electSuccessor(old *node) {
	s.isIsolated[old.me] = true
	s.runUntil(func() bool { return s.hasLeader() && s.leader() != old }, maxElectionTime)
	s.submit(s.leader())
	s.run(catchUpTime)
	s.isIsolated[old.me] = false
}

// heal reconnects all servers.
func (s *study) heal() { s.isIsolated = [studyServers]bool{} }

// submit returns a new command, which it gives to the leader unless that is nil. The command's
// index and term, as Start returns them, later test the hypotheses about where the log is.
func (s *study) submit(leader *node) Op {
	s.commandCount++
	// The Op predicts no term, so the service always records what Start returns for it.
	op := Op{ID: s.commandCount, Type: "write", Key: "1", Value: "1"}
	if leader != nil {
		go leader.service.submit("", op)
	}
	return op
}

func (s *study) hasLeader() bool { return s.leader() != nil }

// leader returns the server that leads in the latest term, or nil if none claims to lead.
func (s *study) leader() (latest *node) {
	for _, n := range s.nodes {
		if n.observed.isLeader && (latest == nil || n.observed.term > latest.observed.term) {
			latest = n
		}
	}
	return latest
}

// run lets time pass, and transmits the servers' packets meanwhile.
func (s *study) run(length time.Duration) {
	s.runUntil(func() bool { return false }, length)
}

// runUntil lets simulated time pass for at most limit, and transmits the servers' packets
// meanwhile. It stops as soon as isDone holds, and reports whether that happened.
func (s *study) runUntil(isDone func() bool, limit time.Duration) bool {
	end := now + limit
	for now < end {
		runUntilBlocked()
		for _, n := range s.nodes {
			s.transmitOutbox(n)
		}
		runUntilBlocked()
		if isDone() {
			return true
		}
		advanceTime(min(timeToNextWake(), end-now))
	}
	return false
}

// transmitOutbox transmits a server's packets. It calls GetState (observe) only if the server has
// just sent or received one, because GetState may wake an event loop that then restarts its timer.
func (s *study) transmitOutbox(n *node) {
	isActive := len(n.outbox) > 0 || s.deliveredAt[n.me] == now
	isObserved := isActive && n.observe()
	for _, p := range n.takeOutbox(isObserved) {
		s.transmit(n.me, p)
	}
}

// transmit is the trial run's network. It delivers a packet after networkDelay, unless one of its
// ends is isolated. During a forced election it also holds each request for a vote, for releaseHeld
// to deliver at once, so that the candidates compete. If such a request looks like a pre-vote,
// DoubtsVotes keeps the harness from reporting votes. Every packet enters a checksum, which shows
// whether two runs were identical. A server's first request after hearing one marks its election
// timeout.
func (s *study) transmit(from int, p *packet) {
	s.Calls = true
	s.SeesVotes = s.SeesVotes || p.IsGranted
	timeAndPayload := append([]byte(now.String()), p.payloadJSON...)
	s.Checksum = crc32.Update(s.Checksum, crc32.IEEETable, timeAndPayload)
	if !p.IsReply && s.firstRequestSentAt[from] == 0 {
		s.firstRequestSentAt[from] = now
	}
	deliver := func() {
		s.deliveredAt[p.to] = now
		s.nodes[p.to].deliver(from, p)
	}
	if p.isVoteRequest() && s.isHoldingVoteRequests {
		s.heldDeliveries = append(s.heldDeliveries, deliver)
		// A real candidate has incremented its term, so it never asks about its last leader's term.
		isPreVote := 0 < p.Term && p.Term == s.nodes[from].observed.lastLeader.Term
		s.DoubtsVotes = s.DoubtsVotes || isPreVote
	}
	if s.isIsolated[from] || s.isIsolated[p.to] {
		return
	}
	if !p.IsReply {
		s.recordRequestTo(p.to)
	}
	time.AfterFunc(networkDelay, deliver)
}

// recordRequestTo notes that a server receives a request, which restarts the measurement of its
// election timeout. In an idle cluster, the time since the previous request is a sample of the
// heartbeat interval.
func (s *study) recordRequestTo(receiver int) {
	if gap := now - s.requestReceivedAt[receiver]; s.isMeasuringHeartbeats && gap > 0 {
		s.Heartbeats = append(s.Heartbeats, gap.Seconds())
	}
	s.requestReceivedAt[receiver] = now
	s.firstRequestSentAt[receiver] = 0
}
