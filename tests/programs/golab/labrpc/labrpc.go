// Package labrpc stands in for the course's package. It has only the method that a Raft calls.
package labrpc

type ClientEnd struct{ name string }

func (end *ClientEnd) Call(method string, args interface{}, reply interface{}) bool {
	panic("the harness did not replace Call")
}
