//go:build go1.22

// What the harness tells the lab about the student's code: a sentence with its lines and variables,
// sent as a clue, a warning or a violation.

package main

import (
	"fmt"
	"slices"
)

// The properties about which the harness has something to say.
const (
	stableStorage      = "Stable Storage"
	oneVoteATerm       = "One Vote a Term"
	risingTerms        = "Rising Terms"
	majorityOfCopies   = "Majority of Copies"
	stateMachineSafety = "State Machine Safety"
	orderOfIndexes     = "Order of Indexes"
)

// A fact is something that the run has shown. The zero fact stands for none.
type fact struct {
	Text   string
	Lines  []string // such as "raft.go:212", the most telling first
	Fields []string // the student's variables that it is about, such as "votedFor"
}

func (f fact) String() string { return f.Text }

func (f fact) isKnown() bool { return f.Text != "" }

// factf formats a fact. It has the lines and fields of the facts among the values, in their order.
func factf(format string, values ...any) fact {
	whole := fact{Text: fmt.Sprintf(format, values...)}
	for _, value := range values {
		if part, isFact := value.(fact); isFact {
			whole = whole.supportedBy(part)
		}
	}
	return whole
}

// supportedBy returns the fact with the lines and fields of another after its own.
func (f fact) supportedBy(other fact) fact {
	return fact{f.Text, union(f.Lines, other.Lines), union(f.Fields, other.Fields)}
}

// causedBy returns the fact with the lines and fields of another before its own.
func (f fact) causedBy(cause fact) fact {
	cause.Text = f.Text
	return cause.supportedBy(f)
}

// after returns the fact with some words before it, or no fact if there is none.
func (f fact) after(words string) fact {
	if f.isKnown() {
		f.Text = words + f.Text
	}
	return f
}

func union(first, second []string) []string {
	all := slices.Clone(first)
	for _, text := range second {
		if !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}

// firstKnown returns the first of some facts that is known, or else none.
func firstKnown(facts ...fact) fact {
	if i := slices.IndexFunc(facts, fact.isKnown); i >= 0 {
		return facts[i]
	}
	return fact{}
}

// A subject is the term and the log index that a fact is about. Either may be unstated.
type subject struct{ Term, Index int }

const unstated = -1

var noSubject = subject{unstated, unstated}

func aboutTerm(term int) subject   { return subject{term, unstated} }
func aboutIndex(index int) subject { return subject{unstated, index} }

// messageOf completes the body of a message for the lab with the members that describe a fact.
func messageOf(b body, f fact, about subject) message {
	if about.Term >= 0 {
		b["term"] = about.Term
	}
	if about.Index >= 0 {
		b["index"] = about.Index
	}
	if len(f.Lines) > 0 {
		b["lines"] = f.Lines
	}
	if len(f.Fields) > 0 {
		b["fields"] = f.Fields
	}
	return toLab(b)
}

// A clue is a fact with which the lab ends a verdict on this server, if that has the same subject.
type clue struct {
	Fact  fact
	About subject
}

// equals reports whether the lab need not be told of a change from one clue to the other.
func (c clue) equals(other clue) bool {
	return c.Fact.Text == other.Fact.Text && (c.About == other.About || !c.Fact.isKnown())
}

// messageFor returns the message that offers the clue for a property. That of no clue withdraws one.
func (c clue) messageFor(property string) message {
	advice := body{"type": "advice", "advice": body{property: c.Fact.Text}}
	if !c.Fact.isKnown() {
		return toLab(advice)
	}
	return messageOf(advice, c.Fact, c.About)
}

// A warningKind is the stable name by which the lab groups warnings.
type warningKind string

const (
	lostSnapshot     warningKind = "lost-snapshot"
	snapshotRollback warningKind = "snapshot-rollback"
	followerAppends  warningKind = "follower-appends"
	requestFlood     warningKind = "request-flood"
	shortSleep       warningKind = "short-sleep"
	heldLock         warningKind = "held-lock"
)

// A mistake is a kind of warning, with its first line if it has one.
type mistake struct {
	kind warningKind
	line string
}

// warnedOf is no map, because a map would draw from the numbers that order the student's maps.
var warnedOf []mistake

// warn writes a warning, unless this process has given one of its kind for the same first line.
func warn(kind warningKind, f fact, about subject) {
	made := mistake{kind: kind}
	if len(f.Lines) > 0 {
		made.line = f.Lines[0]
	}
	if !slices.Contains(warnedOf, made) {
		warnedOf = append(warnedOf, made)
		write(messageOf(body{"type": "warning", "kind": kind, "text": f.Text}, f, about))
	}
}
