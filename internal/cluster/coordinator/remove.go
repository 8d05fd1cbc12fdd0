package coordinator

import "slices"

// Remove deletes a run permanently. Its name is never reused, so a delayed Submit cannot recreate it. An active run is
// removed only with Force.
type Remove struct {
	Run   RunID
	Force bool
}

// Cleared records that everything a removed run stored outside the coordinators' directories has been deleted.
type Cleared struct{ Run RunID }

// RunRemoved reports that a run's data must be deleted. Machine.Leftovers describes it until Cleared is applied.
type RunRemoved struct{ Run RunID }

func (RunRemoved) action() {}

// tombstone records a removed run. Each coordinator deletes its own copy of the run's directory in its own time.
type tombstone struct {
	run       RunID
	leftovers [][]byte // the manifest and the warmup decisions' payloads, which name the run's objects; nil once cleared
}

// maxRemoved is the number of tombstones kept. A coordinator that misses more removals than this keeps their
// directories.
const maxRemoved = 1 << 16

func (m *Machine) findTombstone(id RunID) *tombstone {
	if i := slices.IndexFunc(m.removed, func(x tombstone) bool { return x.run == id }); i >= 0 {
		return &m.removed[i]
	}
	return nil
}

func (m *Machine) remove(x *Remove) Result {
	i, ok := m.runIndex(x.Run)
	switch {
	case !ok && m.findTombstone(x.Run) != nil:
		return reject(Duplicate, "run %s was removed before", x.Run)
	case !ok:
		return reject(NotFound, "no run %s", x.Run)
	case m.runs[i].status == Running && !x.Force:
		return reject(Ended, "run %s goes on: stop it first, or force its removal", x.Run)
	}
	r := m.runs[i]
	out := Result{Actions: append(m.revokeAll(r, RunEnded), RunRemoved{r.id})}
	left := [][]byte{r.spec.Manifest}
	for _, d := range r.decisions {
		left = append(left, d.payload)
	}
	m.runs = slices.Delete(m.runs, i, i+1)
	m.removed = append(m.removed[max(0, len(m.removed)+1-maxRemoved):], tombstone{r.id, left})
	return out
}

func (m *Machine) cleared(x *Cleared) Result {
	r := m.findTombstone(x.Run)
	if r == nil || len(r.leftovers) == 0 {
		return reject(Duplicate, "nothing is known to be left of a run %s", x.Run)
	}
	r.leftovers = nil
	return Result{}
}

// Removed returns the removed runs, in order of removal.
func (m *Machine) Removed() []RunID {
	out := make([]RunID, len(m.removed))
	for i := range m.removed {
		out[i] = m.removed[i].run
	}
	return out
}

// Leftovers returns the messages that name a removed run's objects: its manifest, then the payloads of its warmup
// decisions. It returns nil once the run is cleared.
func (m *Machine) Leftovers(id RunID) [][]byte {
	if r := m.findTombstone(id); r != nil {
		return r.leftovers
	}
	return nil
}

func (x *Remove) code(c *coder) {
	c.run(&x.Run)
	c.Bool(&x.Force)
}

func (x *Cleared) code(c *coder) { c.run(&x.Run) }

func (r *tombstone) code(c *coder) {
	c.run(&r.run)
	list(c, &r.leftovers, 1+MaxWarmup, func(b *[]byte) { c.Bytes(b, MaxManifest) })
}
