package tester

// Persister stands in for the course's type.
type Persister struct{ state, snapshot []byte }

func MakePersister() *Persister { return new(Persister) }

func (p *Persister) ReadRaftState() []byte { return p.state }

func (p *Persister) ReadSnapshot() []byte { return p.snapshot }

func (p *Persister) Save(state, snapshot []byte) { p.state, p.snapshot = state, snapshot }
