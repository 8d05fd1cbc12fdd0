package coordinator

// Fetched records that a client has downloaded all draws of a run, at a time when its packs had Blocks blocks in total.
type Fetched struct {
	Run    RunID
	Blocks uint64
}

func (m *Machine) fetched(x *Fetched) Result {
	r := m.findRun(x.Run)
	if r == nil {
		return reject(NotFound, "no run %s", x.Run)
	}
	if x.Blocks <= r.fetched {
		return reject(Duplicate, "somebody has fetched run %s with %d blocks", x.Run, r.fetched)
	}
	r.fetched = x.Blocks
	return Result{}
}

// SinceEnd returns the milliseconds since a run ended and whether all of its draws have been downloaded. The last
// result is false if the run does not exist or is still active.
func (m *Machine) SinceEnd(id RunID) (millis uint64, fetched, rests bool) {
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
