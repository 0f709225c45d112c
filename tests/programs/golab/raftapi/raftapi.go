// Package raftapi stands in for the course's package.
package raftapi

type Raft interface {
	GetState() (int, bool)
	Start(command interface{}) (int, int, bool)
}

type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	CommandIndex, SnapshotIndex, SnapshotTerm int
	Command                                   interface{}
	Snapshot                                  []byte
}
