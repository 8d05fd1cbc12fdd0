package transport

// JobResult asks for the result of a job, which is a run whose only block holds the value of a function. Reply: Pulled,
// with that block's Content as one file. The error has kind Unavailable while a worker is computing the job, and NotFound
// if none is.
type JobResult struct {
	Command Command
	Run     RunID
}

func (m *JobResult) fields(c *codec) {
	m.Command.visit(c)
	c.run("Run", &m.Run)
}

// Subject implements Sealed.
func (m *JobResult) Subject() Subject { return control(m, m.Command.Party) }
