//go:build go1.22

// Panics and busy loops, reported by the student's own files and lines. Go's stack traces would also
// show the harness, and addresses that differ between two runs of a seed.

package main

import (
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

const (
	// maxFrames is how many of the student's frames the report of a panic or a deadlock shows.
	maxFrames = 5
	// maxStackDepth is how many frames are searched for those.
	maxStackDepth = 64
	// exitStatus is that of an ordinary Go program after a panic.
	exitStatus = 2
	// fatalStatus is that after log.Fatal.
	fatalStatus = 1
	// findingStatus tells the lab that the reason for an exit is a sentence about the server.
	findingStatus = 113
	// ourFaultStatus is like findingStatus, but the run then says nothing about the student's Raft.
	ourFaultStatus = 114
)

type goroutine = runtime.RaftvizGoroutine

// wrapperName matches the functions that the compiler generates for go and defer statements.
var wrapperName = regexp.MustCompile(`\.(go|defer)wrap\d+$`)

// beforeExit lets the study print its findings when exit ends the process.
var beforeExit = func(reason string, isHarnessFault bool) {}

func isHarnessFrame(frame runtime.Frame) bool { return path.Dir(frame.File) == harnessDir }

// isLabFrame reports whether a frame is in the student's tree, rather than in Go or the harness.
func isLabFrame(frame runtime.Frame) bool {
	return strings.HasPrefix(frame.File, sourceDir+"/") && !isHarnessFrame(frame)
}

// isStudentFrame reports whether a frame belongs to the student's Raft, rather than to the course.
func isStudentFrame(frame runtime.Frame) bool {
	if !isLabFrame(frame) {
		return false
	}
	folder := path.Dir(frame.File)
	isCourses := folder == sourceDir+"/labgob" || folder == sourceDir+"/labrpc"
	return !isCourses && !isOfPersister(frame.Function)
}

// isOfPersister reports whether a function is a method of the Persister, in whichever file it is.
func isOfPersister(function string) bool {
	return strings.Contains(function, ".(*Persister).") || strings.Contains(function, ".Persister.")
}

// framesOf returns the frames of a stack, innermost first.
func framesOf(stack []uintptr) (all []runtime.Frame) {
	frames := runtime.CallersFrames(stack)
	for more := len(stack) > 0; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		all = append(all, frame)
	}
	return all
}

// studentFrames returns the frames of a stack that are the student's, innermost first.
func studentFrames(stack []uintptr) (found []runtime.Frame) {
	for _, frame := range framesOf(stack) {
		if isStudentFrame(frame) && !wrapperName.MatchString(frame.Function) {
			found = append(found, frame)
		}
	}
	return found
}

// describeStack returns text like "raft.go:212 (persist) from raft.go:90 (Start)" for the student's
// innermost frames in a stack, up to limit of them. It returns "" if the stack has none.
func describeStack(stack []uintptr, limit int) string {
	return describeFrames(studentFrames(stack), limit)
}

func describeFrames(frames []runtime.Frame, limit int) string {
	var places []string
	for _, frame := range frames[:min(limit, len(frames))] {
		places = append(places, fmt.Sprintf("%s (%s)", lineOf(frame), shortName(frame.Function)))
	}
	return strings.Join(places, " from ")
}

// lineOf returns text like "raft.go:212". The file is relative to the folder of the Raft.
func lineOf(frame runtime.Frame) string {
	file, _ := filepath.Rel(raftDir, frame.File)
	return fmt.Sprintf("%s:%d", file, frame.Line)
}

// placeOf describes some frames, up to limit of them. Its line is that of the first.
func placeOf(frames []runtime.Frame, limit int) fact {
	return placeOutside(frames, limit, func(runtime.Frame) bool { return false })
}

// placeOutside is like placeOf, but its line is that of the caller if the first frame is a wrapper.
func placeOutside(frames []runtime.Frame, limit int, isWrapper func(runtime.Frame) bool) fact {
	if len(frames) == 0 {
		return fact{}
	}
	telling := frames[0]
	if len(frames) > 1 && isWrapper(telling) {
		telling = frames[1]
	}
	return fact{Text: describeFrames(frames, limit), Lines: []string{lineOf(telling)}}
}

// stackOf returns the stack of another goroutine than the calling one. It is empty if that has ended.
func stackOf(g goroutine) []uintptr {
	stack := make([]uintptr, maxStackDepth)
	return stack[:g.Callers(stack)]
}

// shortName drops the package and a pointer receiver: "6.5840/raft.(*Raft).Start" becomes "Start".
func shortName(function string) string {
	name := path.Base(function)
	dotAfterPackage := strings.Index(name, ".")
	dotAfterReceiver := strings.LastIndex(name, ")") + 1 // 0 without a receiver
	return name[max(dotAfterPackage, dotAfterReceiver)+1:]
}

// describeCallers returns the files, lines and functions of the student's innermost frames in the
// calling goroutine, up to limit of them.
func describeCallers(limit int) string { return describeStack(currentStack(), limit) }

// onPanic ends the process if a fatal panic involves the harness or the student's code. Go reports
// any other.
func onPanic(value any) {
	if frame, isOurs := harnessFrameBehindPanic(); isOurs {
		exitByOurFault("%s:%d of the harness: %v", path.Base(frame.File), frame.Line, value)
	}
	if place := describeCallers(maxFrames); place != "" {
		exit("panic at %s: %v", place, withClue(value))
	}
}

// harnessFrameBehindPanic returns the frame that has caused the calling goroutine's panic, and
// whether that is the harness's. Its hooks run inside the student's calls, so only the innermost
// frame counts. The package gob panics only at the student's values.
func harnessFrameBehindPanic() (frame runtime.Frame, isOurs bool) {
	frames := framesOf(currentStack())
	panicking := slices.IndexFunc(frames, func(f runtime.Frame) bool { return f.Function == "runtime.gopanic" })
	for _, frame := range frames[panicking+1:] {
		if isLabFrame(frame) || strings.HasPrefix(frame.Function, "encoding/gob.") {
			return frame, false
		}
		if isHarnessFrame(frame) {
			return frame, true
		}
	}
	return frame, false
}

// A fatalWatch is the output of the package log. It adds the student's line to the message of
// log.Fatal, which prints no stack.
type fatalWatch struct{ output io.Writer }

func (w fatalWatch) Write(text []byte) (int, error) {
	if function := fatalCaller(); function != "" {
		if place := describeCallers(maxFrames); place != "" {
			exitWith(fatalStatus, oneLine(fmt.Sprintf("%s at %s: %s", function, place, text)))
		}
	}
	return w.output.Write(text)
}

// fatalCaller returns a name such as "log.Fatalf" if that function is writing, or else "".
func fatalCaller() string {
	const callerOfWrite = 3 // after Callers, this function and Write
	const framesInLog = 3   // output, Output and Fatalf
	stack := make([]uintptr, framesInLog)
	frames := runtime.CallersFrames(stack[:runtime.Callers(callerOfWrite, stack)])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if strings.HasPrefix(frame.Function, "log.Fatal") {
			return frame.Function
		}
	}
	return ""
}

// exitIfBusy ends the process if the runtime has had to preempt a goroutine in the student's code,
// because it kept the harness from running for several seconds of CPU time.
func exitIfBusy() {
	if busy, exists := runtime.RaftvizTakeBusy(); exists {
		if place := describeStack(stackOf(busy), maxFrames); place != "" {
			exitWithFinding("has a busy loop: it keeps running without a pause at " + place)
		}
	}
}

// exit ends the process after a fatal error. raftviz quotes the last line of standard error as the
// reason. In the build's trial run, beforeExit first prints what that run has learned.
func exit(format string, values ...any) {
	reason := oneLine(fmt.Sprintf(format, values...))
	beforeExit(reason, false)
	exitWith(exitStatus, reason)
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// exitWithFinding ends a process that would have run on. The lab puts the server's name before the
// finding, which has the form "has a deadlock: details".
func exitWithFinding(finding string) {
	beforeExit("a server "+finding, false)
	exitWith(findingStatus, finding)
}

// exitByOurFault ends the process after a failure for which the student's code is not to blame.
func exitByOurFault(format string, values ...any) {
	finding := "was stopped by a fault of raftviz, not of your Raft: " + oneLine(fmt.Sprintf(format, values...))
	beforeExit("a server "+finding, true)
	exitWith(ourFaultStatus, finding)
}

func exitWith(status int, reason string) {
	printed := make(chan struct{})
	go func() { // the caller may be the goroutine that calls GetState, whose prints are discarded
		fmt.Fprintln(os.Stderr, reason)
		close(printed)
	}()
	<-printed
	os.Exit(status)
}
