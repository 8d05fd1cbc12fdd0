package coordinator

// Fetched says that somebody has fetched a run with all draws, when its packs had so many blocks together.
type Fetched struct {
	Run    RunID
	Blocks uint64
}

func (m *Machine) fetched(x *Fetched) Result {
	r := m.findRun(x.Run)
	if r == nil {
		return refuse(NotFound, "no run %s", x.Run)
	}
	if x.Blocks <= r.fetched {
		return refuse(Duplicate, "somebody has fetched run %s with %d blocks", x.Run, r.fetched)
	}
	r.fetched = x.Blocks
	return Result{}
}

// Resting returns for how many milliseconds a run has ended, and whether somebody has fetched all that it has; false if there is no such run, or it goes on.
func (m *Machine) Resting(id RunID) (millis uint64, fetched, rests bool) {
	r := m.findRun(id)
	if r == nil || r.status == Running {
		return 0, false, false
	}
	blocks := uint64(0)
	for i := range r.packs {
		blocks += uint64(r.packs[i].head())
	}
	return m.now - r.times.since, r.fetched >= blocks, true
}

func (*Fetched) kind() kind { return kindFetched }

func (x *Fetched) code(c *coder) {
	c.run(&x.Run)
	c.U64(&x.Blocks)
}
