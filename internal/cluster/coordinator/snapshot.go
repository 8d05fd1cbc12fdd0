package coordinator

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/fields"
)

// SnapshotVersion is the snapshot format that Encode writes and the only one that Decode accepts.
const SnapshotVersion uint32 = 2

const snapshotMagic = "drey-crd"

// Encode returns a snapshot: magic, version, state, and the SHA-256 of all of these. Equal machines give equal
// snapshots. Each committed block takes 32 bytes.
func (m *Machine) Encode() []byte {
	version := SnapshotVersion
	c := coder{fields.Coder{Out: append(make([]byte, 0, m.sizeHint()), snapshotMagic...)}}
	c.U32(&version)
	m.code(&c)
	sum := sha256.Sum256(c.Out)
	return append(c.Out, sum[:]...)
}

// sizeHint estimates the size of a snapshot, so that a large one needs only one allocation.
func (m *Machine) sizeHint() int {
	const each, around = 128, 4096 // bytes per pack or worker, excluding blocks; bytes per run, excluding packs
	n := around + each*len(m.workers)
	for _, r := range m.runs {
		n += around + len(r.spec.Manifest)
		for i := range r.packs {
			n += each + len(r.packs[i].report) + len(Digest{})*len(r.packs[i].digests)
		}
	}
	return n
}

// Decode restores a machine from a snapshot.
func Decode(b []byte) (*Machine, error) {
	if len(b) < len(snapshotMagic)+4+sha256.Size || string(b[:len(snapshotMagic)]) != snapshotMagic {
		return nil, errors.New("not a coordinator's snapshot")
	}
	body, digest := b[:len(b)-sha256.Size], b[len(b)-sha256.Size:]
	if sum := sha256.Sum256(body); string(sum[:]) != string(digest) {
		return nil, errors.New("the snapshot is damaged (its digest does not match): restore it from another coordinator")
	}
	c := coder{fields.Coder{In: body[len(snapshotMagic):], Reading: true}}
	var version uint32
	c.U32(&version)
	if version != SnapshotVersion {
		return nil, fmt.Errorf("the snapshot has version %d, this program reads %d: run the version that wrote it", version, SnapshotVersion)
	}
	m := new(Machine)
	m.code(&c)
	if c.Err == nil {
		c.Err = m.check()
	}
	if err := c.finish("a snapshot"); err != nil {
		return nil, err
	}
	return m, nil
}

const maxListed = 1 << 30 // for lists that are bounded only by memory

func (m *Machine) code(c *coder) {
	c.U64(&m.order)
	c.U64(&m.now)
	c.U64(&m.term)
	c.U64(&m.total)
	list(c, &m.workers, maxListed, func(v **worker) { each(c, v, (*worker).code) })
	list(c, &m.runs, maxListed, func(v **run) { each(c, v, (*run).code) })
	m.codeExtensions(c)
}

// codeExtensions codes the fields that later versions appended to the format. Trailing empty sections are omitted, so
// older snapshots still decode.
func (m *Machine) codeExtensions(c *coder) {
	of := func(says func(*run) bool, later func() bool) func() bool {
		return func() bool { return later() || slices.ContainsFunc(m.runs, says) }
	}
	fetched := of(func(r *run) bool { return r.fetched > 0 }, func() bool { return false })
	assigns := func() bool { return m.usesAssign || fetched() }
	data := func() bool { return len(m.data) > 0 || assigns() }
	removed := func() bool { return len(m.removed) > 0 || data() }
	limited := of(func(r *run) bool { return r.timeLimit.millis > 0 }, removed)
	moved := of(func(r *run) bool { return len(r.pastClasses) > 0 }, limited)
	compiled := of(func(r *run) bool { return r.times.compile > 0 }, moved)
	m.codeRunExtension(c, compiled, func(r *run) { c.U32(&r.times.compile) })
	m.codeRunExtension(c, moved, func(r *run) {
		list(c, &r.pastClasses, MaxMoves, func(f *PastClass) {
			c.Text(&f.Class, MaxClass)
			c.U64(&f.Least)
			c.U64(&f.Most)
		})
	})
	m.codeRunExtension(c, limited, func(r *run) {
		c.U64(&r.timeLimit.millis)
		c.U64(&r.timeLimit.from)
	})
	c.extension(removed, func() { list(c, &m.removed, maxRemoved, func(r *tombstone) { r.code(c) }) })
	c.extension(data, func() { list(c, &m.data, MaxDataSets, func(s *DataSet) { s.code(c) }) })
	c.extension(assigns, func() { c.Bool(&m.usesAssign) })
	m.codeRunExtension(c, fetched, func(r *run) { c.U64(&r.fetched) })
}

// codeRunExtension codes a per-run section, unless it and all later sections are empty.
func (m *Machine) codeRunExtension(c *coder, says func() bool, code func(*run)) {
	c.extension(says, func() {
		for _, r := range m.runs {
			code(r)
		}
	})
}

// extension codes a trailing section of a snapshot, unless it and all later sections are empty.
func (c *coder) extension(says func() bool, code func()) {
	if c.Err != nil || c.Reading && len(c.In) == 0 || !c.Reading && !says() {
		return
	}
	if code(); c.Err == nil && len(c.In) == 0 && !says() {
		c.Fail(errors.New("its end says nothing"))
	}
}

// each codes the value behind a pointer, allocating it when decoding.
func each[T any](c *coder, v **T, code func(*T, *coder)) {
	if c.Reading {
		*v = new(T)
	}
	code(*v, c)
}

func (w *worker) code(c *coder) {
	c.worker(&w.id)
	c.U64(&w.incarnation)
	c.Text(&w.class, MaxClass)
	c.U32(&w.width)
	c.U64(&w.number)
	c.Bool(&w.drained)
	c.U64(&w.seen)
	list(c, &w.held, maxHeld, func(t *Tenure) { t.code(c) })
}

func (r *run) code(c *coder) {
	c.run(&r.id)
	c.U64(&r.order)
	r.spec.code(c)
	c.Text(&r.class, MaxClass)
	c.U8((*uint8)(&r.status))
	c.Text(&r.reason, MaxReason)
	c.steps(&r.steps)
	c.U64(&r.planned)
	c.U64(&r.target)
	c.Bool(&r.stopping)
	c.U32(&r.decided)
	list(c, &r.decisions, MaxWarmup, func(d *decision) {
		c.U32(&d.k)
		c.Fixed(d.inputs[:])
		c.Bytes(&d.payload, MaxPayload)
	})
	list(c, &r.control, MaxControl, func(id *CommandID) { c.Fixed(id[:]) })
	list(c, &r.packs, MaxPacks, func(p *pack) { p.code(c) })
	r.times.code(c)
	if c.Reading && c.Err == nil {
		r.digest = r.spec.digest(r.id)
		for i := range r.packs {
			r.held += len(r.packs[i].leases)
		}
	}
}

func (t *times) code(c *coder) {
	c.U64(&t.since)
	c.U64(&t.idle)
	c.U64(&t.warmup)
	c.U64(&t.sampling)
	c.Bool(&t.warm)
}

func (p *pack) code(c *coder) {
	c.epoch(&p.epoch)
	c.Bytes(&p.report, MaxReport)
	c.U64(&p.lastProgress)
	list(c, &p.leases, 2, func(l *lease) {
		c.worker(&l.worker)
		c.epoch(&l.epoch)
		c.U64(&l.expires)
	})
	c.digests(&p.digests, MaxWarmup+MaxBlocks)
}

// check verifies the invariants that Apply relies on, and returns an error for a state that no commands could produce.
func (m *Machine) check() error {
	for i, r := range m.runs {
		if i > 0 && r.id <= m.runs[i-1].id {
			return fmt.Errorf("run %q is not in order", r.id)
		}
	}
	for i, w := range m.workers {
		if i > 0 && w.id <= m.workers[i-1].id || !validName(string(w.id)) || w.seen > m.now {
			return fmt.Errorf("worker %q is not in order, or was seen in the future", w.id)
		}
	}
	for i, s := range m.data {
		if i > 0 && s.Name <= m.data[i-1].Name || !validName(string(s.Name)) {
			return fmt.Errorf("data set %q is not in order", s.Name)
		}
	}
	removed := m.Removed()
	slices.Sort(removed)
	for i, id := range removed {
		if !validName(string(id)) || m.findRun(id) != nil || i > 0 && id == removed[i-1] {
			return fmt.Errorf("run %q was removed, and is there or was removed twice", id)
		}
	}
	leases := 0
	for _, r := range m.runs {
		if err := r.check(m); err != nil {
			return fmt.Errorf("run %q: %w", r.id, err)
		}
		for i := range r.packs {
			leases += len(r.packs[i].leases)
		}
	}
	for _, w := range m.workers {
		leases -= len(w.held)
	}
	if leases != 0 {
		return errors.New("workers and packs disagree about leases")
	}
	return nil
}

func (r *run) check(m *Machine) error {
	if err := errors.Join(r.spec.Validate(), validateSteps(r.steps)); err != nil {
		return err
	}
	w := uint32(len(r.steps))
	switch {
	case !validName(string(r.id)) || r.order > m.order || r.status > Failed || uint32(len(r.packs)) != r.spec.Packs:
		return errors.New("its name, order, status or number of packs is wrong")
	case r.times.since > m.now || r.timeLimit.from > r.times.worked():
		return errors.New("it went on in the future")
	case r.target > r.planned || blocksOf(r.planned, r.spec.BlockDraws) > MaxBlocks || r.decided > w+MaxBlocks:
		return errors.New("its draws are out of range")
	}
	for i := range r.packs {
		if err := r.checkPack(m, uint32(i)); err != nil {
			return fmt.Errorf("pack %d: %w", i, err)
		}
	}
	return nil
}

// passed returns the number of blocks that every pack must have, given the decisions made so far.
func (r *run) passed() uint32 {
	w := uint32(len(r.steps))
	if r.decided > w {
		return w
	}
	n := r.decided
	for n > 0 && (!r.steps[n-1].Barrier || r.steps[n-1].Open) { // stragglers may not have reached an open barrier
		n--
	}
	return n
}

func (r *run) checkPack(m *Machine, i uint32) error {
	p := &r.packs[i]
	if w := uint32(len(r.steps)); p.head() > w+MaxBlocks || p.head() < r.passed() || p.lastProgress > m.now {
		return errors.New("its blocks contradict the run's decisions, or its time is to come")
	}
	last := Epoch(0)
	for _, l := range p.leases {
		w := m.findWorker(l.worker)
		if r.status != Running || l.epoch <= last || l.epoch > p.epoch || w == nil || !slices.Contains(w.held, Tenure{r.id, i, l.epoch}) {
			return fmt.Errorf("invalid lease epoch %d", l.epoch)
		}
		last = l.epoch
	}
	return nil
}
