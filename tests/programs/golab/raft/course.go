package raft

// The names that differ between the skeletons, as they have been since 2025.

import (
	"6.5840/labgob"
	"6.5840/labrpc"
	"6.5840/raftapi"
	tester "6.5840/tester1"
)

type (
	ApplyMsg  = raftapi.ApplyMsg
	ClientEnd = labrpc.ClientEnd
	Persister = tester.Persister
	Peer      = raftapi.Raft
)

var newEncoder, newDecoder = labgob.NewEncoder, labgob.NewDecoder

func save(persister *Persister, state, snapshot []byte) {
	tester.Annotate("disk", "saved", "")
	if tester.GetAnnotateTimestamp() >= 0 {
		tester.AnnotatePointColor("disk", "saved", "", tester.COLOR_INFO)
	}
	persister.Save(state, snapshot) // place: call Save
}
