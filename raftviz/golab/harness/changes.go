//go:build go1.22

// Where the student's code changes the variables of Figure 2. They are found by their names, so no
// verdict rests on them: they only lead from a verdict back to a line (clues.go).

package main

import (
	"fmt"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// shownCallers is how many frames name a place: a function such as persist, and its caller.
const shownCallers = 2

// The names that students give to the variables, also inside a nested struct.
var (
	termName         = regexp.MustCompile(`(?i)(^|\.)(cur(r|rent)?_?)?term$`)
	voteName         = regexp.MustCompile(`(?i)voted?_?for$`)
	commitName       = regexp.MustCompile(`(?i)(^|\.)(last)?commit(ted)?_?(index|idx)$`)
	appliedName      = regexp.MustCompile(`(?i)applied_?(index|idx)?$`)
	matchName        = regexp.MustCompile(`(?i)match(ed)?_?(index|idx)(es|s)?$`)
	snapshotName     = regexp.MustCompile(`(?i)(include|snap).*(index|idx)$`)
	snapshotTermName = regexp.MustCompile(`(?i)(include|snap).*term$`)
)

// loggingFunction matches the names of the functions with which students print.
var loggingFunction = regexp.MustCompile(`(?i)print|debug|^(d?log|trace|info|warn|error)(f|ln|ger)?$`)

// A variableKind says how a variable is derived from its field.
type variableKind int

const (
	plainNumber variableKind = iota
	sliceLength
	lastEntryTerm
)

// A variable is an integer of the student's Raft, with its latest change.
type variable struct {
	name string // such as "rf.votedFor" or "len(rf.log)"
	path string // of its field, such as "rf.log"
	kind variableKind
	read func() int

	value, previous int
	stack           []uintptr // where the change was noticed; nil if Make has set the value
	changedBy       goroutine
	changedInTerm   int
	isSaved         bool      // whether a Save has followed the change
	savedValue      int       // at the latest Save, or else as Make has returned it
	lastFall        *variable // as it was just after it last fell, or nil
}

func (v *variable) hasFallen() bool { return v != nil && v.value < v.previous }

// hasChanged reports whether the variable has changed since Make returned.
func (v *variable) hasChanged() bool { return v.value != v.previous }

// frozen returns a copy that later changes do not affect.
func (v *variable) frozen() *variable {
	copied := *v
	copied.lastFall = nil
	return &copied
}

// asFact returns the variable's name, with its field.
func (v *variable) asFact() fact {
	return fact{Text: v.name}.supportedBy(fieldFact(v.path))
}

// fieldFact returns the name of the Raft's field at a path.
func fieldFact(path string) fact {
	return fact{Text: "rf." + path, Fields: []string{path[strings.LastIndex(path, ".")+1:]}}
}

// describeChange returns text like "rf.votedFor went from -1 to 2 at or before raft.go:90 (vote)".
// The line is that of the next Unlock or Save, at which the change was noticed.
func (v *variable) describeChange() fact {
	if !v.hasChanged() {
		return factf("Make returned %s as %d", v.asFact(), v.value)
	}
	return factf("%s went from %d to %d%s", v.asFact(), v.previous, v.value, describePlace(v.stack))
}

// describePlace returns text like " at or before raft.go:90 (vote)" for the stack at which a change
// was noticed, if that has a line of the student's.
func describePlace(stack []uintptr) fact {
	place := placeOf(placeFrames(stack), maxFrames)
	place.Lines = describeAct(stack).Lines
	return place.after(" at or before ")
}

// placeFrames returns the student's frames in the stack at which a change was noticed. A print takes
// a lock too, but a line inside a logging function is no place.
func placeFrames(stack []uintptr) []runtime.Frame {
	frames := studentFrames(stack)
	for len(frames) > 1 && isLogging(frames[0]) {
		frames = frames[1:]
	}
	return frames
}

func isLogging(frame runtime.Frame) bool {
	return loggingFunction.MatchString(shortName(frame.Function))
}

// variables are those of one Raft. Each is nil if no field has a fitting name.
type variables struct {
	term, vote, commit, applied *variable
	snapshotIndex               *variable
	match                       []*variable // by peer

	ofLog      []*variable // those that describe the log and its snapshot
	persistent []*variable // those that must survive a restart
	all        []*variable
}

// findVariables looks for the variables in a Raft that Make has just returned.
func findVariables(rf any, layout logLayout, peers int) (found variables) {
	root := reflect.ValueOf(rf)
	fields := fieldsOf(root)
	add := func(name, path string, kind variableKind, read func() int) *variable {
		v := &variable{name: name, path: "rf." + path, kind: kind, read: read, value: read(), previous: read(), isSaved: true}
		v.savedValue = v.value
		found.all = append(found.all, v)
		return v
	}
	addNamed := func(name *regexp.Regexp) *variable {
		paths := pathsOf(fields, func(f field) bool { return isNumber(f) && name.MatchString(f.path) })
		if len(paths) == 0 || valueAt(root, paths[0]).Kind() == reflect.Pointer {
			return nil // no number stands for a pointer that is nil
		}
		return add("rf."+paths[0], paths[0], plainNumber, func() int { return intOrZero(peek(root, paths[0])) })
	}

	found.term = addNamed(termName)
	found.vote = addNamed(voteName)
	firstOfLog := len(found.all)
	found.snapshotIndex = addNamed(snapshotName)
	addNamed(snapshotTermName)
	if layout.hasFields() {
		length := func() int { return lengthOf(peek(root, layout.Log)) }
		add("len(rf."+layout.Log+")", layout.Log, sliceLength, length)
		add("the last term in rf."+layout.Log, layout.Log, lastEntryTerm, func() int {
			return intOrZero(peek(elementOf(peek(root, layout.Log), length()-1), layout.Term))
		})
	}
	found.persistent = slices.Clone(found.all)
	found.ofLog = found.persistent[firstOfLog:]

	found.commit = addNamed(commitName)
	found.applied = addNamed(appliedName)
	if paths := pathsOf(fields, func(f field) bool { return matchName.MatchString(f.path) }); len(paths) > 0 {
		for peer := range peers {
			read := func() int { return intOrZero(elementOf(peek(root, paths[0]), peer)) }
			name := fmt.Sprintf("rf.%s[%d] (for S%d)", paths[0], peer, peer+1)
			found.match = append(found.match, add(name, paths[0], plainNumber, read))
		}
	}
	return found
}

// noticeChanges attributes each new value to the calling goroutine and its current line. It runs
// inside every Unlock, also those of Go's library, so it must take no lock.
func (vs *variables) noticeChanges() {
	for _, v := range vs.all {
		value := v.read()
		if value == v.value {
			continue
		}
		v.previous = v.value
		v.value = value
		v.isSaved = false
		v.changedBy = runtime.RaftvizCurrent()
		v.stack = nil
		if !runtime.RaftvizIsObserver() {
			v.stack = currentStack()
		}
		if vs.term != nil {
			v.changedInTerm = vs.term.value
		}
		if v.hasFallen() {
			v.lastFall = v.frozen()
		}
	}
}

func currentStack() []uintptr {
	stack := make([]uintptr, maxStackDepth)
	return stack[:runtime.Callers(0, stack)]
}

// peek returns the field at a path, or an invalid Value. Unlike valueAt it takes no lock inside the
// package reflect, and its result serves only to read integers and lengths.
func peek(v reflect.Value, path string) reflect.Value {
	for name := ""; path != ""; {
		name, path, _ = strings.Cut(path, ".")
		if v = indirect(v); v.Kind() == reflect.Struct {
			v = fieldNamed(v, name)
		} else {
			v = elementOf(v, 0)
		}
	}
	return indirect(v)
}

func intOrZero(v reflect.Value) int {
	number, _ := asInt(v)
	return number
}

// lengthOf returns the length of a slice, or 0 for any other value.
func lengthOf(v reflect.Value) int {
	if v.Kind() != reflect.Slice {
		return 0
	}
	return v.Len()
}

// elementOf returns an element of a slice, or an invalid Value if there is none.
func elementOf(slice reflect.Value, i int) reflect.Value {
	if i < 0 || i >= lengthOf(slice) {
		return reflect.Value{}
	}
	return slice.Index(i)
}
