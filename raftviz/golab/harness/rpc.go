//go:build go1.22

// The body of labrpc's Call, and the dispatch of requests. As in the course, values travel as gob.

package main

import (
	"bytes"
	"encoding/json"
	"reflect"
	"regexp"
	"strings"
	"time"
)

// Without a reply, Call returns false after a random time in this range.
const minCallTime, maxCallTime = 200 * time.Millisecond, time.Second

const requestVote, requestPreVote = "RequestVote", "RequestPreVote"

// A packet is a request or a reply. Its exported fields travel beside the body of a message.
type packet struct {
	ID         uint64
	IsReply    bool
	Method     string
	Kind       string // the paper's name for the request, or else the method's
	Gob        []byte
	Term       int // the request's term, or 0 if it is not recognised
	SenderTerm int // by GetState
	IsGranted  bool
	to         int
	fields     json.RawMessage // for the screen
}

type route struct {
	from *node
	to   int
}

type pendingCall struct {
	deadline *alarm
	reply    *packet
}

var (
	routes = map[*clientEnd]route{}

	termField    = regexp.MustCompile(`(?i)^(|current|candidate|leader)term$`)
	grantedField = regexp.MustCompile(`(?i)grant`)
	successField = regexp.MustCompile(`(?i)^(is)?(vote)?(success|accept(ed)?|agreed?|ok)$`)
	preVoteName  = regexp.MustCompile(`(?i)pre($|.*vot|elect|cand)`)
)

func call(end *clientEnd, method string, args, reply any) bool {
	n, to := routes[end].from, routes[end].to
	n.lastCall++
	request := &packet{ID: n.lastCall, Method: method[strings.LastIndex(method, ".")+1:], to: to}
	request.Kind = kindOf(request.Method, args)
	request.Term, _ = number(fieldLike(args, termField))
	n.send(request, args)
	n.witness.sent(request)

	wait := minCallTime + time.Duration(n.random.Int63n(int64(maxCallTime-minCallTime)))
	pending := &pendingCall{deadline: setAlarm(wait)}
	n.calls[request.ID] = pending
	<-pending.deadline.ended
	delete(n.calls, request.ID)
	if pending.reply == nil {
		return false
	}
	if err := newDecoder(bytes.NewReader(pending.reply.Gob)).Decode(reply); err != nil {
		exit("cannot decode the reply to %s, at %s: %v", method, here(1), err)
	}
	return true
}

func (n *node) send(p *packet, value any) {
	var encoded bytes.Buffer
	if err := newEncoder(&encoded).Encode(value); err != nil {
		exit("cannot encode %T for %s: %v", value, p.Method, err)
	}
	p.Gob = encoded.Bytes()
	p.fields, _ = json.Marshal(value) // a value without a JSON form is merely not shown
	n.outbox = append(n.outbox, p)
}

func (n *node) deliver(from int, p *packet) {
	n.witness.received(from, p)
	if !p.IsReply {
		go n.dispatch(from, p)
	} else if pending := n.calls[p.ID]; pending != nil {
		pending.reply = p
		pending.deadline.end()
	}
}

func (n *node) dispatch(from int, request *packet) {
	<-n.made
	handler := reflect.ValueOf(n.rf).MethodByName(request.Method)
	if !handler.IsValid() || handler.Type().NumIn() != 2 || handler.Type().In(1).Kind() != reflect.Pointer {
		exit("Call names %q, but Raft has no such method with arguments and a reply", request.Method)
	}
	args, result := reflect.New(handler.Type().In(0)), reflect.New(handler.Type().In(1).Elem())
	if err := newDecoder(bytes.NewReader(request.Gob)).Decode(args.Interface()); err != nil {
		exit("cannot decode the arguments of %s: %v", request.Method, err)
	}
	handler.Call([]reflect.Value{args.Elem(), result})

	reply := *request
	reply.IsReply, reply.to = true, from
	// A pre-vote usually asks about a term that its sender has not entered. The study checks the rest.
	if request.Kind == requestVote && 0 < request.Term && request.Term <= request.SenderTerm {
		reply.IsGranted = isTrue(fieldLike(result.Interface(), grantedField, successField))
	}
	n.send(&reply, result.Interface())
	n.witness.sent(&reply)
}

func kindOf(method string, args any) string {
	switch name := strings.ToLower(method); {
	case preVoteName.MatchString(name) || isTrue(fieldLike(args, preVoteName)):
		return requestPreVote
	case strings.Contains(name, "vote"):
		return requestVote
	case strings.Contains(name, "snapshot"):
		return "InstallSnapshot"
	case strings.Contains(name, "append") || strings.Contains(name, "heartbeat"):
		return "AppendEntries"
	}
	return method
}
