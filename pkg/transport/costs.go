package transport

// Costs is what a worker has spent on a run since its last such message. It stays out of blocks, whose bytes must not depend
// on a clock. It is delivered at most once. Coordinators of earlier versions ignore it.
type Costs struct {
	Worker          PartyID
	Run             RunID
	Calls           uint64 // to the devices of an XLA engine
	BytesToDevice   uint64
	BytesFromDevice uint64
	BusyNanos       uint64 // summed over the devices
	CheckNanos      uint64 // of the run's review
}

func (m *Costs) fields(c *codec) {
	c.party("Worker", &m.Worker)
	c.run("Run", &m.Run)
	c.u64("Calls", &m.Calls)
	c.u64("BytesToDevice", &m.BytesToDevice)
	c.u64("BytesFromDevice", &m.BytesFromDevice)
	c.u64("BusyNanos", &m.BusyNanos)
	c.u64("CheckNanos", &m.CheckNanos)
}

// Subject implements Sealed.
func (m *Costs) Subject() Subject { return Subject{Channel: Heartbeats, Party: m.Worker} }
