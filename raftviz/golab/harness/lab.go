//go:build go1.22

// The student's package and what is known about its skeleton. overlay.py fills in each $$name.

package main

import (
	labgob "$labgob"
	labrpc "$labrpc"
	tester "$persister"
	raft "$raft"
)

type clientEnd = labrpc.ClientEnd

const (
	sourceDir  = "$source"
	raftDir    = "$raft_folder"
	harnessDir = "$harness_folder"
	// Whether a method belongs to a part that the student has not begun. It is then never called.
	isStartStub    = "$is_start_stub" == "True"
	isSnapshotStub = "$is_snapshot_stub" == "True"
	// Whether the harness sees each Decode of the course's labgob.
	hasLabgob = "$labgob" != "encoding/gob"
	// Whether the course's tester calls CondInstallSnapshot, and whether it rejects a repeated index.
	testerCallsCondInstall = "$asks_to_install" == "True"
	testerRejectsRepeats   = "$rejects_repeats" == "True"
)

var (
	makeRaft      = raft.Make
	makePersister = tester.MakePersister
	newEncoder    = labgob.NewEncoder
	newDecoder    = labgob.NewDecoder
)

// watchStorage installs the functions that overlay.py makes the Persister call.
func watchStorage(onSave func(), onSnapshot func([]byte)) {
	tester.RaftvizOnSave = onSave
	tester.RaftvizOnSnapshot = onSnapshot
}

func init() {
	labgob.Register(Op{})
	labrpc.RaftvizCall = call
}
