package raft

// The names that differ between the skeletons, as they were before 2025.

import (
	"6.5840/labgob"
	"6.5840/labrpc"
)

type ClientEnd = labrpc.ClientEnd

type Peer interface {
	GetState() (int, bool)
	Start(command interface{}) (int, int, bool)
}

type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	CommandIndex, SnapshotIndex, SnapshotTerm int
	Command                                   interface{}
	Snapshot                                  []byte
}

var newEncoder, newDecoder = labgob.NewEncoder, labgob.NewDecoder

func save(persister *Persister, state, snapshot []byte) { persister.Save(state, snapshot) }
