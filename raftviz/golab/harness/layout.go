//go:build go1.22

// Where the student's struct keeps the log and commitIndex. Names decide nothing about the log:
// every conceivable layout is tried, and the results of Start and applyCh refute the wrong ones.

package main

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// The methods by which a student corrects the harness. They are confirmed like any other layout.
type (
	statedLog interface {
		RaftvizLog() (firstIndex int, terms []int, commands []any)
	}
	statedCommit interface{ RaftvizCommitIndex() int }
)

const statedLogPath, statedCommitPath = "RaftvizLog()", "RaftvizCommitIndex()"

// A logLayout is a hypothesis about where the log is. Its strings are paths, as valueAt takes.
type logLayout struct {
	Log           string // from Raft to the slice of entries, or statedLogPath; "" if no log was found
	Term, Command string // from an entry to its fields
	// The index of the first entry is the integer at Base, if there is one, plus Offset.
	Base   string
	Offset int
}

// baseOffsets are the values of logLayout.Offset: a base may be the index of the first entry, of
// the one before it, or of the one after it. A program that counts its entries from 0 needs one more.
var baseOffsets = []int{0, 1, -1, 2}

// baseName matches the usual names of a base.
var baseName = regexp.MustCompile(`(?i)includ|snap|base|offset|first|start|\.0\.(index|idx)$`)

// isFound reports whether the layout says where the student's Raft keeps its log.
func (l logLayout) isFound() bool { return l.Log != "" }

// hasFields reports whether the log is read from Raft's fields, rather than stated by a method.
func (l logLayout) hasFields() bool { return l.isFound() && l.Log != statedLogPath }

// ignoresSnapshots reports whether this way of reading the student's log gives its first entry a
// constant index, although a snapshot would move it. That is so unless a field (Base) or the
// student's RaftvizLog method supplies the index.
func (l logLayout) ignoresSnapshots() bool { return l.Base == "" && l.Log != statedLogPath }

// An entry is a log entry, in the form that the lab reads.
type entry struct {
	Term int `json:"term"`
	Op   *Op `json:"op"` // nil for a dummy entry or a no-op
}

// A raftLog is a part of a log. first is the index of entries[0].
type raftLog struct {
	first   int
	entries []entry
}

// last returns the index of the last entry, which is first-1 if there is none.
func (l raftLog) last() int { return l.first + len(l.entries) - 1 }

// get returns the entry at an index, or the zero entry.
func (l raftLog) get(index int) entry {
	if index < l.first || index > l.last() {
		return entry{}
	}
	return l.entries[index-l.first]
}

func (e entry) equals(other entry) bool {
	return e.Term == other.Term && e.holds(other.op())
}

func (e entry) holds(op Op) bool { return e.op() == op }

// op returns the command, or the zero Op for a dummy entry or a no-op.
func (e entry) op() Op {
	if e.Op == nil {
		return Op{}
	}
	return *e.Op
}

// newEntry converts a student's entry. A dummy entry's negative term becomes 0.
func newEntry(term int, command any) entry {
	if op, ok := command.(Op); ok {
		return entry{max(term, 0), &op}
	}
	return entry{Term: max(term, 0)}
}

// layoutsOf lists the hypotheses about which fields of the student's Raft hold the log, simplest
// first. A Raft that states its log through RaftvizLog has only that one.
func layoutsOf(rf any) (layouts []logLayout) {
	if _, ok := rf.(statedLog); ok {
		return []logLayout{{Log: statedLogPath}}
	}
	fields := fieldsOf(reflect.ValueOf(rf))
	for _, log := range fields {
		if log.value.Kind() == reflect.Slice {
			layouts = append(layouts, layoutsWithLog(log, fields)...)
		}
	}
	return layouts
}

// layoutsWithLog lists the hypotheses in which a given slice, one of Raft's fields, is the log.
// Each chooses an entry's fields for the command and the term, and a base and an offset whose sum
// is the index of the slice's first entry.
func layoutsWithLog(log field, raftFields []field) (layouts []logLayout) {
	entryFields := fieldsOf(reflect.Zero(log.value.Type().Elem()))
	// The base is absent, or a number in Raft, or in the first entry: even in a dummy's command.
	bases := append([]string{""}, pathsOf(raftFields, isNumber)...)
	for _, f := range entryFields {
		bases = append(bases, log.path+".0."+f.path)
	}
	for _, command := range pathsOf(entryFields, isInterface) {
		for _, term := range pathsOf(entryFields, isNumber) {
			for _, base := range bases {
				for _, offset := range baseOffsets {
					l := logLayout{Log: log.path, Term: term, Command: command, Base: base, Offset: offset}
					layouts = append(layouts, l)
				}
			}
		}
	}
	return layouts
}

// preferredLayout chooses among layouts that all fit. Until there is a snapshot, any constant fits
// as the base, so it prefers a field whose name suggests that a snapshot will move it.
func preferredLayout(fitting []logLayout) logLayout {
	for _, l := range fitting {
		isTerm := snapshotTermName.MatchString(l.Base)
		if l.Log == fitting[0].Log && baseName.MatchString(l.Base) && !isTerm {
			return l
		}
	}
	return fitting[0]
}

// likeliestLayout guesses where the log is, for a Raft whose behaviour has refuted every hypothesis
// about that. It prefers one whose field for the term has "term" in its name.
func likeliestLayout(rf any) logLayout {
	layouts := layoutsOf(rf)
	isNamed := func(l logLayout) bool { return strings.Contains(strings.ToLower(l.Term), "term") }
	if i := slices.IndexFunc(layouts, isNamed); i >= 0 {
		return layouts[i]
	}
	return layouts[0]
}

// commitPathsOf lists the paths of the fields that may be the student's commitIndex. In a calm run
// it equals lastApplied, so only the name tells the two apart. If the student has written a
// RaftvizCommitIndex method to state it, the only path stands for that method.
func commitPathsOf(rf any) []string {
	if _, ok := rf.(statedCommit); ok {
		return []string{statedCommitPath}
	}
	return pathsOf(fieldsOf(reflect.ValueOf(rf)), func(f field) bool {
		name := strings.ToLower(f.path)
		return isNumber(f) && strings.Contains(name, "commit") && !strings.Contains(name, "leader")
	})
}

func pathsOf(fields []field, accepts func(field) bool) (paths []string) {
	for _, f := range fields {
		if accepts(f) {
			paths = append(paths, f.path)
		}
	}
	return paths
}

func isInterface(f field) bool { return f.value.Kind() == reflect.Interface }

func isNumber(f field) bool {
	_, ok := asInt(f.value)
	return ok
}

// readCommit returns a Raft's commitIndex, from the field at a path from commitPathsOf, or from the
// student's RaftvizCommitIndex method if the path stands for that.
func readCommit(rf any, path string) int {
	if path == statedCommitPath {
		return rf.(statedCommit).RaftvizCommitIndex()
	}
	index, _ := asInt(valueAt(reflect.ValueOf(rf), path))
	return index
}

// read returns the log of the student's Raft by reflection, on the assumption that the layout names
// the right fields: Log is the path of the entries, and the first one's index is the integer at
// Base plus Offset. If the student has written a RaftvizLog method, that states the log instead.
func (l logLayout) read(rf any) raftLog {
	if l.Log == statedLogPath {
		return readStated(rf.(statedLog))
	}
	root := reflect.ValueOf(rf)
	base, _ := asInt(valueAt(root, l.Base))
	log := raftLog{first: base + l.Offset}
	if slice := indirect(valueAt(root, l.Log)); slice.Kind() == reflect.Slice {
		for i := range slice.Len() {
			log.entries = append(log.entries, l.readEntry(slice.Index(i)))
		}
	}
	return log
}

// readEntry converts one element of the student's log. The layout's Command and Term are the paths
// of those fields within it.
func (l logLayout) readEntry(element reflect.Value) entry {
	var command any
	if v := valueAt(element, l.Command); v.IsValid() && v.CanInterface() {
		command = v.Interface()
	}
	term, _ := asInt(valueAt(element, l.Term))
	return newEntry(term, command)
}

// readStated returns the log that the student's RaftvizLog method states.
func readStated(rf statedLog) raftLog {
	first, terms, commands := rf.RaftvizLog()
	log := raftLog{first: first}
	for i := range min(len(terms), len(commands)) {
		log.entries = append(log.entries, newEntry(terms[i], commands[i]))
	}
	return log
}

// after returns the entries that follow the last index of a snapshot.
func (l raftLog) after(index int) raftLog {
	covered := min(max(index+1-l.first, 0), len(l.entries))
	return raftLog{first: index + 1, entries: l.entries[covered:]}
}

// firstDifference returns the first index at which the logs differ, or at which one has ended.
func (l raftLog) firstDifference(other raftLog) int {
	index := l.first
	for index <= min(l.last(), other.last()) && l.get(index).equals(other.get(index)) {
		index++
	}
	return index
}

// contradiction returns why a log that was read by reflection must be a misreading, or "". It must
// follow the Persister's snapshot, and have each command at the index and in the term that Start
// returned.
func (l raftLog) contradiction(snapshot kvState) string {
	if !l.follows(snapshot) {
		return fmt.Sprintf("as read, it starts at index %d, but the Persister's snapshot ends at %d", l.first, snapshot.Index)
	}
	for index := snapshot.Index + 1; index <= l.last(); index++ {
		e := l.get(index)
		if e.Term == 0 {
			return fmt.Sprintf("its entry %d has no term", index)
		}
		startIndex, startTerm := e.op().positionFromStart()
		isMisplaced := startIndex != 0 && startIndex != index
		hasOtherTerm := startTerm != 0 && startTerm != e.Term
		if isMisplaced || hasOtherTerm {
			return fmt.Sprintf("it has %v at index %d in term %d, which Start() did not return", e.Op, index, e.Term)
		}
	}
	return ""
}

// follows reports whether the start of the log fits a snapshot, whose Index is 0 if there is none.
// An entry without an Op is taken for the dummy that many logs begin with.
func (l raftLog) follows(snapshot kvState) bool {
	if len(l.entries) == 0 {
		return true
	}
	next := snapshot.Index + 1
	leavesGap := l.first > next
	// A dummy entry stands for the snapshot's last entry, so it cannot come after that.
	hasLateDummy := l.first == next && snapshot.Index > 0 && l.entries[0].Op == nil
	overlapDiffers := l.first < snapshot.Index && l.get(snapshot.Index).Term != snapshot.Term
	return !leavesGap && !hasLateDummy && !overlapDiffers
}

// lacks returns a complaint if the log, as read, does not have op at the index that Start or applyCh
// stated. It returns "" if it does, or if the snapshot covers that index.
func (l raftLog) lacks(snapshot kvState, index int, op Op) string {
	if index > snapshot.Index && (index > l.last() || !l.get(index).holds(op)) {
		return fmt.Sprintf("its entry %d is not what Start() or applyCh stated", index)
	}
	return ""
}
