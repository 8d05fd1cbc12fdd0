package coordinator

import "slices"

// Remove takes a run out of the machine for good. Its name is not given again, so that a submission which comes late is no new run. One
// that goes on is removed only where it is forced.
type Remove struct {
	Run   RunID
	Force bool
}

// Cleared says that nothing is left anywhere of what a removed run had outside of coordinators' directories.
type Cleared struct{ Run RunID }

// RunRemoved says that what a run had is to be removed: Left has it until Cleared is applied.
type RunRemoved struct{ Run RunID }

func (RunRemoved) action() {}

// removal is a run that was removed. What of it is in the directories of coordinators each of them removes in its own time.
type removal struct {
	run  RunID
	left [][]byte // the manifest, and the payloads of the decisions of warmup: they say which objects it had; none once it is cleared
}

// maxRemoved is how many removed runs are remembered: a coordinator that was away while more than these were removed keeps directories.
const maxRemoved = 1 << 16

func (m *Machine) findRemoval(id RunID) *removal {
	if i := slices.IndexFunc(m.removed, func(x removal) bool { return x.run == id }); i >= 0 {
		return &m.removed[i]
	}
	return nil
}

func (m *Machine) remove(x *Remove) Result {
	i, ok := m.runIndex(x.Run)
	switch {
	case !ok && m.findRemoval(x.Run) != nil:
		return refuse(Duplicate, "run %s was removed before", x.Run)
	case !ok:
		return refuse(NotFound, "no run %s", x.Run)
	case m.runs[i].status == Running && !x.Force:
		return refuse(Ended, "run %s goes on: stop it first, or force its removal", x.Run)
	}
	r := m.runs[i]
	out := Result{Actions: append(m.endLeases(r, RunEnded), RunRemoved{r.id})}
	left := [][]byte{r.spec.Manifest}
	for _, d := range r.decisions {
		left = append(left, d.payload)
	}
	m.runs = slices.Delete(m.runs, i, i+1)
	m.removed = append(m.removed[max(0, len(m.removed)+1-maxRemoved):], removal{r.id, left})
	return out
}

func (m *Machine) cleared(x *Cleared) Result {
	r := m.findRemoval(x.Run)
	if r == nil || len(r.left) == 0 {
		return refuse(Duplicate, "nothing is known to be left of a run %s", x.Run)
	}
	r.left = nil
	return Result{}
}

// Removed returns the runs that were removed, in that order.
func (m *Machine) Removed() []RunID {
	out := make([]RunID, len(m.removed))
	for i := range m.removed {
		out[i] = m.removed[i].run
	}
	return out
}

// Left returns what says which objects a removed run had: its manifest, then the payloads of its decisions of warmup; nil once it is cleared.
func (m *Machine) Left(id RunID) [][]byte {
	if r := m.findRemoval(id); r != nil {
		return r.left
	}
	return nil
}

func (x *Remove) code(c *coder) {
	c.run(&x.Run)
	c.Bool(&x.Force)
}

func (x *Cleared) code(c *coder) { c.run(&x.Run) }

func (r *removal) code(c *coder) {
	c.run(&r.run)
	list(c, &r.left, 1+MaxWarmup, func(b *[]byte) { c.Bytes(b, MaxManifest) })
}
