package raft

// Since 2025, such code connects Raft to the tester. The harness leaves it out.

import tester "6.5840/tester1"

type rfsrv struct{ config *tester.Config }

func (s *rfsrv) Start(command interface{}) (int, int, bool) { return 0, 0, false }
