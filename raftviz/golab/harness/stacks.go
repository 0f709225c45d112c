//go:build go1.22

// Panics and deadlocks, reported by the student's own files and lines. Go's stack traces would also
// show the harness, and addresses that differ between two runs of a seed.

package main

import (
	"fmt"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
)

const maxFrames = 5

var beforeExit = func(reason string) {}

// isStudents reports whether a source file belongs to the student's Raft, rather than to the course.
func isStudents(file string) bool {
	folder := path.Base(path.Dir(file))
	isCourses := path.Base(file) == "persister.go" || folder == "labgob" || folder == "labrpc"
	return strings.HasPrefix(file, sourceDir+"/") && !isCourses && folder != "raftviz-harness"
}

// describe returns text like "raft.go:212 (persist) from raft.go:90 (Start)" for a stack.
func describe(stack []uintptr, most int) string {
	var places []string
	for frames, more := runtime.CallersFrames(stack), true; more && len(places) < most; {
		var frame runtime.Frame
		if frame, more = frames.Next(); isStudents(frame.File) {
			name := path.Base(frame.Function)
			name = name[max(strings.LastIndex(name, ")")+1, strings.Index(name, "."))+1:]
			places = append(places, fmt.Sprintf("%s:%d (%s)", path.Base(frame.File), frame.Line, name))
		}
	}
	return strings.Join(places, " from ")
}

// here describes the innermost frames of the calling goroutine.
func here(most int) string {
	stack := make([]uintptr, 64)
	return describe(stack[:runtime.Callers(0, stack)], most)
}

func onPanic(value any) {
	if place := here(maxFrames); place != "" {
		exit("panic at %s: %v", place, value)
	}
}

// exitDeadlocked lists the places at which the student's goroutines wait, and ends the process.
func exitDeadlocked(symptom string) {
	records := make([]runtime.StackRecord, 2*runtime.NumGoroutine())
	count, _ := runtime.GoroutineProfile(records)
	var places []string
	for _, record := range records[:count] {
		if place := describe(record.Stack(), maxFrames); place != "" {
			places = append(places, place)
		}
	}
	slices.Sort(places)
	for _, place := range slices.Compact(places) {
		fmt.Fprintln(os.Stderr, "a goroutine waits at", place)
	}
	exit("deadlock: %s; is rf.mu locked twice, never unlocked, or held during a send on applyCh or a Call?", symptom)
}

// exit ends the process. The lab quotes the last line of standard error as the reason.
func exit(format string, values ...any) {
	reason := strings.Join(strings.Fields(fmt.Sprintf(format, values...)), " ")
	beforeExit(reason)
	printed := make(chan struct{})
	go func() { // the caller may be the observer, which cannot print
		fmt.Fprintln(os.Stderr, reason)
		close(printed)
	}()
	<-printed
	os.Exit(2)
}
