//go:build go1.22

// What the student's code saves, and what it reads back after a restart. A comparison of the two
// tells a missing persist() from a faulty readPersist().

package main

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
)

// A storageRecord is what a process leaves to the next one about its use of the Persister.
type storageRecord struct {
	Values   []lastValue
	LastSave fact // the place of the latest Save
	// SnapshotLoss says which Save has erased the snapshot, or replaced it by an older one. It is none
	// once the Persister has a snapshot as late as HighestSnapshot again.
	SnapshotLoss    fact
	HighestSnapshot int
}

// A lastValue is the value of a persistent variable when its process ended.
type lastValue struct {
	Path          string
	Kind          variableKind
	Value         int
	SavedValue    int  // see variable
	UnsavedChange fact // describes the latest change if no Save has followed it
}

// isRecordedAs reports whether a record of the variable is up to date.
func (v *variable) isRecordedAs(last lastValue) bool {
	return v.value == last.Value && v.savedValue == last.SavedValue && v.isSaved != last.UnsavedChange.isKnown()
}

// asSaved returns the variable as it was at the latest Save.
func (v lastValue) asSaved() lastValue {
	v.Value = v.SavedValue
	v.UnsavedChange = fact{}
	return v
}

// isIn reports whether the variable is read from a field with a path in some struct.
func (v lastValue) isIn(path string) bool {
	return strings.HasSuffix(v.Path, "."+path)
}

// A storageWatch follows one process's calls of Save, and the calls of Decode in its Make.
type storageWatch struct {
	snapshotStack []uintptr // of the Save that last changed the snapshot, or nil

	earlier storageRecord // from the previous process

	saveStack       []uintptr // of the latest Save
	snapshot        []byte    // the Persister's
	snapshotIndex   int       // its last index, or 0
	highestSnapshot int
	snapshotLoss    fact // see storageRecord
	isLossNew       bool // whether that has happened since the last call of warnOfLoss

	numbers     []int    // the integers that Make has decoded
	lengths     []int    // those of the slices that it has decoded
	unexported  []string // the lower-case fields in what it has decoded
	lastDecode  fact     // the place of the latest Decode
	decodeError fact     // describes the first Decode that failed
}

func newStorageWatch(earlier storageRecord, saved disk) storageWatch {
	snapshot, _ := decodeSnapshot(saved.Snapshot)
	return storageWatch{
		earlier:         earlier,
		snapshot:        saved.Snapshot,
		snapshotIndex:   snapshot.Index,
		highestSnapshot: earlier.HighestSnapshot,
		snapshotLoss:    earlier.SnapshotLoss,
	}
}

// onSnapshot records the snapshot that the calling goroutine gives to the Persister.
func (w *storageWatch) onSnapshot(data []byte) {
	if bytes.Equal(data, w.snapshot) {
		return
	}
	snapshot, _ := decodeSnapshot(data)
	if snapshot.Index >= w.highestSnapshot {
		w.highestSnapshot = snapshot.Index
		w.snapshotLoss = fact{}
	} else if snapshot.Index < w.snapshotIndex {
		w.snapshotLoss = describeSnapshotLoss(w.snapshotIndex, data)
		w.isLossNew = true
	}
	w.snapshotStack = currentStack()
	w.snapshot = slices.Clone(data)
	w.snapshotIndex = snapshot.Index
}

// describeSnapshotLoss describes the calling goroutine's Save of some data over a later snapshot.
func describeSnapshotLoss(lostIndex int, data []byte) fact {
	stack := currentStack()
	save := placeOf(studentFrames(stack), shownCallers)
	if len(data) == 0 {
		return factf("the Save at %s erased the snapshot of index %d; every Save must pass the current snapshot, "+
			"also after a restart (ReadSnapshot)", save, lostIndex)
	}
	snapshot, isSnapshot := decodeSnapshot(data)
	if !isSnapshot {
		return factf("the Save at %s replaced the snapshot of index %d by %d bytes that are none", save, lostIndex, len(data))
	}
	// A function such as persist saves what it is given, so the mistake is its caller's.
	return factf("the Save at %s replaced the snapshot of index %d by the older one of index %d",
		save, lostIndex, snapshot.Index).causedBy(describeAct(stack))
}

// describeSnapshotOf says since when the Persister has had the snapshot of an index, if it has that.
func (w *storageWatch) describeSnapshotOf(index int) fact {
	if w.snapshotIndex == 0 || w.snapshotIndex != index {
		return fact{}
	}
	if w.snapshotStack == nil {
		return factf("the Persister has had the snapshot of that index since before the restart (ReadSnapshot)")
	}
	// That Save was right, so its line is only text.
	return factf("the Persister has the snapshot of that index%s", describeAct(w.snapshotStack).after(", saved at ").Text)
}

// warnOfLoss warns of a new loss of the snapshot, unless another Save has already undone it.
func (w *storageWatch) warnOfLoss() {
	if w.isLossNew && w.snapshotLoss.isKnown() {
		warn(lostSnapshot, w.snapshotLoss.after("lost a snapshot: "), aboutIndex(w.highestSnapshot))
	}
	w.isLossNew = false
}

// onDecode records the result of a Decode by the student's code.
func (w *storageWatch) onDecode(target any, err error) {
	place := placeOf(studentFrames(currentStack()), shownCallers)
	if !place.isKnown() || target == nil {
		return
	}
	w.lastDecode = place
	if err != nil && !w.decodeError.isKnown() {
		w.decodeError = factf("the Decode at %s failed: %v", place, err)
	}
	for _, f := range fieldsOf(reflect.ValueOf(target)) {
		if number, ok := asInt(f.value); ok {
			w.numbers = append(w.numbers, number)
		} else if f.value.Kind() == reflect.Slice {
			w.lengths = append(w.lengths, f.value.Len())
		}
		if !f.value.CanInterface() {
			w.unexported = append(w.unexported, f.path)
		}
	}
}

// record returns what the next process must know, if this one ends now.
func (w *storageWatch) record(persistent []*variable) storageRecord {
	record := w.earlier
	record.SnapshotLoss = w.snapshotLoss
	record.HighestSnapshot = w.highestSnapshot
	if w.saveStack != nil {
		record.LastSave = placeOf(studentFrames(w.saveStack), shownCallers)
	}
	record.Values = nil
	for _, v := range persistent {
		last := lastValue{Path: v.path, Kind: v.kind, Value: v.value, SavedValue: v.savedValue}
		if !v.isSaved {
			last.UnsavedChange = v.describeChange()
		}
		record.Values = append(record.Values, last)
	}
	return record
}

// describeLastSave says where the previous process last saved.
func (w *storageWatch) describeLastSave() fact {
	if !w.earlier.LastSave.isKnown() {
		return factf("persist() had never saved anything")
	}
	return factf("persist() had last run at %s", w.earlier.LastSave)
}

// A difference is a persistent variable that Make has returned with another value than its last.
type difference struct {
	last     lastValue
	restored *variable
}

func (d difference) describe() fact {
	return factf("%s as %d instead of %d", d.restored.asFact(), d.restored.value, d.last.Value)
}

// isSwappedWith reports whether two variables have got each other's values.
func (d difference) isSwappedWith(other difference) bool {
	return d.restored.value == other.last.Value && other.restored.value == d.last.Value
}

// explainRestart says why one of some wanted variables, as Make has returned it, differs from that
// of the previous process. It returns no fact if none does.
func (w *storageWatch) explainRestart(persistent []*variable, wanted ...*variable) fact {
	var differences []difference
	for i, last := range w.earlier.Values {
		if i >= len(persistent) || persistent[i].value == last.Value {
			continue
		}
		if persistent[i].value != last.SavedValue { // one more Save would not have helped
			last = last.asSaved()
		}
		differences = append(differences, difference{last, persistent[i]})
	}
	i := slices.IndexFunc(differences, func(d difference) bool { return slices.Contains(wanted, d.restored) })
	if i < 0 {
		return fact{}
	}
	lost := differences[i]
	if unsaved := lost.last.UnsavedChange; unsaved.isKnown() {
		return factf("%s, and no persist() followed before the crash", unsaved)
	}
	values := lost.describe()
	reading := w.explainReading(lost.last, persistent)
	if j := slices.IndexFunc(differences, lost.isSwappedWith); j >= 0 && !w.decodeError.isKnown() {
		values = factf("%s and %s", values, differences[j].describe())
		reading = factf("the two have changed places, so compare the order of Decode in readPersist() with that of Encode")
		reading = reading.supportedBy(w.lastDecode)
	}
	if !w.earlier.LastSave.isKnown() {
		return factf("Make returned %s, and %s", values, w.describeLastSave())
	}
	return factf("Make returned %s, although persist() had run at %s%s", values, w.earlier.LastSave, reading.after("; ")).causedBy(reading)
}

// explainReading says how Make came to return another value than that at the last Save.
func (w *storageWatch) explainReading(lost lastValue, persistent []*variable) fact {
	lowerCase := slices.IndexFunc(w.unexported, lost.isIn)
	switch {
	case !hasLabgob:
		return fact{}
	case !w.lastDecode.isKnown():
		return factf("no Decode of labgob ran in Make")
	case w.decodeError.isKnown():
		return w.decodeError
	case lowerCase >= 0:
		return factf("the field %s is lower-case, so labgob does not save it", w.unexported[lowerCase])
	case w.hasDecoded(lost, persistent):
		return factf("Make had decoded %d by %s, and then did not assign it or overwrote it", lost.Value, w.lastDecode)
	}
	return factf("no Decode up to %s yielded %d", w.lastDecode, lost.Value)
}

// hasDecoded reports whether Make has decoded a lost value. An equal value does not count if it is
// of another kind, or if another variable has got it.
func (w *storageWatch) hasDecoded(lost lastValue, persistent []*variable) bool {
	decoded := w.numbers
	if lost.Kind == sliceLength {
		decoded = w.lengths
	}
	unused := 0
	for _, value := range decoded {
		if value == lost.Value {
			unused++
		}
	}
	for _, v := range persistent {
		if v.kind == lost.Kind && v.value == lost.Value {
			unused--
		}
	}
	return unused > 0 && lost.Kind != lastEntryTerm
}
