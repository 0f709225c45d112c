package raft

// Since 2025, a file of this name connects Raft to the tester, which the harness leaves out.

import tester "6.5840/tester1"

var _ = tester.MakeConfig
