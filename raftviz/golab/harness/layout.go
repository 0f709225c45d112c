//go:build go1.22

// Where the student's struct keeps the log and commitIndex. Names decide nothing about the log:
// every conceivable layout is tried, and the results of Start and applyCh refute the wrong ones.

package main

import (
	"fmt"
	"reflect"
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

// A layout is a hypothesis. Its strings are paths, from Raft or from an entry.
type layout struct {
	Log, Term, Command string
	// The index of the first entry is the integer at Base, if there is one, plus Offset.
	Base   string
	Offset int
}

type entry struct {
	Term int `json:"term"`
	Op   *Op `json:"op"` // nil for a dummy entry or a no-op
}

// A raftLog is a part of a log. first is the index of entries[0].
type raftLog struct {
	first   int
	entries []entry
}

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

func (e entry) op() Op {
	if e.Op == nil {
		return Op{}
	}
	return *e.Op
}

func newEntry(term int, command any) entry {
	if op, ok := command.(Op); ok {
		return entry{max(term, 0), &op}
	}
	return entry{Term: max(term, 0)}
}

// layoutsOf lists the hypotheses about a Raft, simplest first.
func layoutsOf(rf any) (layouts []layout) {
	if _, ok := rf.(statedLog); ok {
		return []layout{{Log: statedLogPath}}
	}
	fields := fieldsOf(reflect.ValueOf(rf))
	for _, log := range fields {
		if log.value.Kind() != reflect.Slice {
			continue
		}
		members := fieldsOf(reflect.Zero(log.value.Type().Elem()))
		bases := append([]string{""}, pathsOf(fields, isNumber)...)
		for _, member := range members { // a dummy entry may keep the index even in its command
			bases = append(bases, log.path+".0."+member.path)
		}
		for _, command := range pathsOf(members, isInterface) {
			for _, term := range pathsOf(members, isNumber) {
				for _, base := range bases {
					for _, offset := range []int{0, 1, -1} {
						layouts = append(layouts, layout{log.path, term, command, base, offset})
					}
				}
			}
		}
	}
	return layouts
}

// likeliestLayout guesses by names, for a Raft that has refuted all of its hypotheses.
func likeliestLayout(rf any) layout {
	layouts := layoutsOf(rf)
	isNamed := func(l layout) bool { return strings.Contains(strings.ToLower(l.Term), "term") }
	return layouts[max(slices.IndexFunc(layouts, isNamed), 0)]
}

// commitPathsOf lists the hypotheses about commitIndex. In a calm run it equals lastApplied, so
// only the name tells the two apart.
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
	_, ok := number(f.value)
	return ok
}

func readCommit(rf any, path string) int {
	if path == statedCommitPath {
		return rf.(statedCommit).RaftvizCommitIndex()
	}
	index, _ := number(at(reflect.ValueOf(rf), path))
	return index
}

func (l layout) read(rf any) (log raftLog) {
	if l.Log == statedLogPath {
		first, terms, commands := rf.(statedLog).RaftvizLog()
		for i := range min(len(terms), len(commands)) {
			log.entries = append(log.entries, newEntry(terms[i], commands[i]))
		}
		return raftLog{first, log.entries}
	}
	base, _ := number(at(reflect.ValueOf(rf), l.Base))
	if slice := indirect(at(reflect.ValueOf(rf), l.Log)); slice.Kind() == reflect.Slice {
		for i := range slice.Len() {
			var command any
			if v := at(slice.Index(i), l.Command); v.IsValid() && v.CanInterface() {
				command = v.Interface()
			}
			term, _ := number(at(slice.Index(i), l.Term))
			log.entries = append(log.entries, newEntry(term, command))
		}
	}
	return raftLog{base + l.Offset, log.entries}
}

// after returns the entries that follow a snapshot.
func (l raftLog) after(index int) raftLog {
	return raftLog{index + 1, l.entries[min(max(index+1-l.first, 0), len(l.entries)):]}
}

// contradiction returns what is wrong with a log that was read, or "". It must follow the
// Persister's snapshot, and have each command at the index and in the term that Start returned.
func (l raftLog) contradiction(snapshot machine) string {
	follows := snapshot.Index + 1
	isDummy := l.first == follows && follows > 1 && len(l.entries) > 0 && l.entries[0].Op == nil
	isStale := l.first < snapshot.Index && l.get(snapshot.Index).Term != snapshot.Term
	if len(l.entries) > 0 && (l.first > follows || isDummy || isStale) {
		return fmt.Sprintf("it starts at index %d, but the Persister's snapshot ends at %d", l.first, snapshot.Index)
	}
	for at := follows; at <= l.last(); at++ {
		e := l.get(at)
		if index, term := e.op().origin(); e.Term == 0 {
			return fmt.Sprintf("its entry %d has no term", at)
		} else if (index != 0 && index != at) || (term != 0 && term != e.Term) {
			return fmt.Sprintf("it has %v at index %d in term %d, which Start() did not return", e.Op, at, e.Term)
		}
	}
	return ""
}

// lacks returns a complaint if the log, as read, does not have a command from Start or applyCh.
func (l raftLog) lacks(snapshot machine, index int, op Op) string {
	if index > snapshot.Index && (index > l.last() || !l.get(index).holds(op)) {
		return fmt.Sprintf("its entry %d is not what Start() or applyCh stated", index)
	}
	return ""
}
