package shell

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// tempObjects tracks short-lived objects: warmup reports, and the checkpoints that leases start from until their packs
// advance.
type tempObjects struct {
	mu       sync.Mutex                                // guards the fields below
	states   map[coordinator.Tenure][]transport.Digest // by pack, with a zero epoch
	released []releasedObject                          // oldest first
}

// releasedObject is an object that is no longer needed.
type releasedObject struct {
	object
	since time.Time
}

// pin records that a lease on a pack starts from a checkpoint.
func (p *tempObjects) pin(at coordinator.Tenure, state transport.Digest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Contains(p.states[at], state) {
		p.states[at] = append(p.states[at], state)
	}
}

// pinned returns the checkpoints that leases start from.
func (p *tempObjects) pinned() []transport.Digest {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Concat(slices.Collect(maps.Values(p.states))...)
}

// take removes and returns the objects that were released no later than before.
func (p *tempObjects) take(before time.Time) map[transport.Bucket][]transport.Digest {
	p.mu.Lock()
	defer p.mu.Unlock()
	out, n := map[transport.Bucket][]transport.Digest{}, 0
	for ; n < len(p.released) && !p.released[n].since.After(before); n++ {
		out[p.released[n].bucket] = append(out[p.released[n].bucket], p.released[n].digest)
	}
	p.released = slices.Clone(p.released[n:])
	return out
}

// release marks an object as no longer needed.
func (p *tempObjects) release(b transport.Bucket, digest transport.Digest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.released = append(p.released, releasedObject{object{b, digest}, time.Now()})
}

// releaseStates unpins a pack's checkpoints once it has advanced past them. Before that, a worker may still be
// compiling the program and not have fetched its checkpoint.
func (p *tempObjects) releaseStates(at coordinator.Tenure) {
	p.mu.Lock()
	states := p.states[at]
	delete(p.states, at)
	p.mu.Unlock()
	for _, digest := range states {
		p.release(transport.Outcome, digest)
	}
}

// releaseRun unpins the checkpoints of all packs of a run that has ended.
func (p *tempObjects) releaseRun(run coordinator.RunID) {
	p.mu.Lock()
	all := slices.Collect(maps.Keys(p.states))
	p.mu.Unlock()
	for _, at := range all {
		if at.Run == run {
			p.releaseStates(at)
		}
	}
}

// releaseReport marks a report as consumed by a decision. It is still kept until that decision is committed.
func (p *tempObjects) releaseReport(report []byte, m *transport.Moments) {
	if len(report) == digestBytes {
		p.release(transport.Outcome, transport.Digest(report))
	}
	if m.Content.IsObject() {
		p.release(bucketOf(&m.Content), m.Content.Digest)
	}
}
