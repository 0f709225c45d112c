//go:build go1.22

// The body of labrpc's Call, and the dispatch of requests. As in the course, values travel as gob.

package main

import (
	"bytes"
	"encoding/json"
	"reflect"
	"regexp"
	"runtime"
	"strings"
	"time"
)

// Without a reply, Call returns false after a random time in this range.
const minCallTime, maxCallTime = 200 * time.Millisecond, time.Second

// The values of packet.Kind that the harness treats specially.
const (
	requestVote     = "RequestVote"
	requestPreVote  = "RequestPreVote"
	appendEntries   = "AppendEntries"
	installSnapshot = "InstallSnapshot"
)

// A packet is a request or a reply. Its exported fields travel beside the body of a message.
type packet struct {
	ID          uint64 // of the call. A reply has its request's ID, Method, Kind and Term
	IsReply     bool
	Method      string          // the name of the student's handler
	Kind        string          // the paper's name for the request, or else the method's
	Gob         []byte          // the encoded arguments or reply
	Term        int             // the request's term, or 0 if it is not recognised
	SenderTerm  int             // the sender's current term, according to GetState
	IsGranted   bool            // whether this is a reply that grants a real vote, not a pre-vote
	Applied     int             // in a reply, the last index that has arrived on its sender's applyCh
	RepliedAt   time.Duration   // in a reply, the time on its sender's clock
	Overdue     int             // in a request, an index that its receiver should long have applied
	entries     entryRange      // those that a request carries
	to          int             // the receiver's index in peers
	payloadJSON json.RawMessage // the arguments or the reply, for the screen
}

func (p *packet) isVoteRequest() bool { return p.Kind == requestVote && !p.IsReply }

// A route is the sender and the receiver that a ClientEnd connects.
type route struct {
	from *node
	to   int
}

// A pendingCall is a call of ClientEnd.Call that has not returned yet.
type pendingCall struct {
	deadline *alarm  // ended early by the reply
	reply    *packet // nil until it arrives
}

var routes = map[*clientEnd]route{}

// The names that students give to the fields of their RPCs, and to Pre-Vote's method or flag.
var (
	termField    = regexp.MustCompile(`(?i)^(|current|candidate|leader)term$`)
	grantedField = regexp.MustCompile(`(?i)grant`)
	successField = regexp.MustCompile(`(?i)^(is)?(vote)?(success|accept(ed)?|agreed?|ok)$`)
	preVoteName  = regexp.MustCompile(`(?i)pre($|.*vot|elect|cand)`)
)

// call replaces ClientEnd.Call. It sends a request to a method such as "Raft.RequestVote", blocks
// until the reply has arrived or the call times out, and reports whether it has filled in reply.
func call(end *clientEnd, method string, args, reply any) bool {
	r, isPeer := routes[end]
	if !isPeer {
		exit("the ClientEnd of the Call at %s is none of the peers that Make got", describeCallers(callFrames))
	}
	n := r.from
	n.lastCallID++
	handler := method[strings.LastIndex(method, ".")+1:]
	request := &packet{
		ID:     n.lastCallID,
		Method: handler,
		Kind:   kindOf(handler, args),
		to:     r.to,
	}
	request.Term, _ = asInt(fieldLike(args, termField))
	request.entries = entriesIn(args)
	request.Overdue = historyOf(r).lag.overdueIndex()
	n.send(request, args)
	n.observed.recordSent(request)
	watchCall(r, request)

	answer := n.awaitReply(request.ID)
	callWatch.election.noteReturn(request, answer)
	if answer == nil {
		noteFailedCall(r, request)
		return false
	}
	if err := newDecoder(bytes.NewReader(answer.Gob)).Decode(reply); err != nil {
		exit("cannot decode the reply to %s, at %s: %v", method, describeCallers(1), err)
	}
	if request.Kind == appendEntries {
		watchLag(r, request, answer, reply)
	}
	return true
}

// awaitReply blocks until the reply to a call arrives, and returns it, or nil after a random
// timeout in simulated time. deliver stores the reply in pendingCalls, and ends the deadline early.
func (n *node) awaitReply(id uint64) *packet {
	timeout := minCallTime + randomBelow(n.random, maxCallTime-minCallTime)
	pending := &pendingCall{deadline: setAlarm(timeout)}
	pending.deadline.caller = runtime.RaftvizCurrent()
	n.pendingCalls[id] = pending
	<-pending.deadline.ended
	delete(n.pendingCalls, id)
	return pending.reply
}

// send encodes the arguments or the reply into a packet, and adds the packet to the outbox.
func (n *node) send(p *packet, value any) {
	var encoded bytes.Buffer
	if err := newEncoder(&encoded).Encode(value); err != nil {
		exit("cannot encode %T for %s: %v", value, p.Method, err)
	}
	p.Gob = encoded.Bytes()
	p.payloadJSON, _ = json.Marshal(value) // a value without a JSON form is merely not shown
	n.outbox = append(n.outbox, p)
}

// deliver hands the node an RPC packet from another server. It records any vote or leader that the
// packet reveals, and then starts the handler of a request, or wakes the call that still waits for
// a reply.
func (n *node) deliver(from int, p *packet) {
	n.observed.recordReceived(from, p)
	if !p.IsReply {
		go n.dispatch(from, p)
	} else if pending := n.pendingCalls[p.ID]; pending != nil {
		pending.reply = p
		pending.deadline.end()
	}
}

// dispatch runs the student's handler for a request, and sends the reply. It marks a reply that
// grants a real vote, because the harness learns of votes only from replies.
func (n *node) dispatch(from int, request *packet) {
	n.checkOverdue(request)
	result, stack := n.runLocatedHandler(request)
	reply := *request
	reply.IsReply = true
	reply.to = from
	reply.Applied = n.service.state.Index
	reply.RepliedAt = now
	// A pre-vote usually asks about a term that its sender has not entered. If other pre-votes pass
	// for votes in the build's trial run, the harness reports no votes at all.
	isRealVote := request.Kind == requestVote && 0 < request.Term && request.Term <= request.SenderTerm
	if isRealVote {
		reply.IsGranted = isTrue(fieldLike(result, grantedField, successField))
	}
	if reply.IsGranted {
		n.writeVoteLine(request.Term, from, stack)
	}
	n.send(&reply, result)
	n.observed.recordSent(&reply)
}

// prepareHandler returns the pointer to a request's reply, and a function that calls
// rf.Method(args, &reply).
func (n *node) prepareHandler(request *packet) (emptyReply any, run func()) {
	<-n.makeReturned
	handler := reflect.ValueOf(n.rf).MethodByName(request.Method)
	if !handler.IsValid() || handler.Type().NumIn() != 2 || handler.Type().In(1).Kind() != reflect.Pointer {
		exit("Call names %q, but Raft has no such method with arguments and a reply", request.Method)
	}
	args := reflect.New(handler.Type().In(0))
	reply := reflect.New(handler.Type().In(1).Elem())
	if err := newDecoder(bytes.NewReader(request.Gob)).Decode(args.Interface()); err != nil {
		exit("cannot decode the arguments of %s: %v", request.Method, err)
	}
	return reply.Interface(), func() { handler.Call([]reflect.Value{args.Elem(), reply}) }
}

// kindOf guesses the paper's name for a request from the name of the student's handler, or from a
// pre-vote flag in its arguments. It returns method if they suggest none.
func kindOf(method string, args any) string {
	switch name := strings.ToLower(method); {
	case preVoteName.MatchString(name) || isTrue(fieldLike(args, preVoteName)):
		return requestPreVote
	case strings.Contains(name, "vote"):
		return requestVote
	case strings.Contains(name, "snapshot"):
		return installSnapshot
	case strings.Contains(name, "append") || strings.Contains(name, "heartbeat"):
		return appendEntries
	}
	return method
}
