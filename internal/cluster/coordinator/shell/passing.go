package shell

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// passing are objects that are needed for a while: the states that leases began from, until their packs have gone on, and the reports of warmup.
type passing struct {
	mu     sync.Mutex                                // guards the fields below
	states map[coordinator.Tenure][]transport.Digest // by pack, without an epoch
	spent  []spent                                   // the first the longest
}

// spent is an object that has served its purpose.
type spent struct {
	object
	since time.Time
}

// lend notes that a lease of a pack begins from a state.
func (p *passing) lend(at coordinator.Tenure, state transport.Digest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Contains(p.states[at], state) {
		p.states[at] = append(p.states[at], state)
	}
}

// lent returns the states that leases begin from.
func (p *passing) lent() []transport.Digest {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Concat(slices.Collect(maps.Values(p.states))...)
}

// take returns what has served its purpose since a time or longer, and forgets it.
func (p *passing) take(before time.Time) map[transport.Bucket][]transport.Digest {
	p.mu.Lock()
	defer p.mu.Unlock()
	out, n := map[transport.Bucket][]transport.Digest{}, 0
	for ; n < len(p.spent) && !p.spent[n].since.After(before); n++ {
		out[p.spent[n].bucket] = append(out[p.spent[n].bucket], p.spent[n].digest)
	}
	p.spent = slices.Clone(p.spent[n:])
	return out
}

// spend notes that an object is of no use any more.
func (p *passing) spend(b transport.Bucket, digest transport.Digest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spent = append(p.spent, spent{object{b, digest}, time.Now()})
}

// spendStates notes that a pack has gone on from where its leases began. Until then a worker may still compile the program before it fetches the state.
func (p *passing) spendStates(at coordinator.Tenure) {
	p.mu.Lock()
	states := p.states[at]
	delete(p.states, at)
	p.mu.Unlock()
	for _, digest := range states {
		p.spend(transport.Outcome, digest)
	}
}

// spendRun does so for all packs of a run that has ended.
func (p *passing) spendRun(run coordinator.RunID) {
	p.mu.Lock()
	all := slices.Collect(maps.Keys(p.states))
	p.mu.Unlock()
	for _, at := range all {
		if at.Run == run {
			p.spendStates(at)
		}
	}
}

// spendReport notes that a decision is computed from a report; until it is taken the report is needed.
func (p *passing) spendReport(report []byte, m *transport.Moments) {
	if len(report) == digestBytes {
		p.spend(transport.Outcome, transport.Digest(report))
	}
	if m.Content.Size > 0 {
		p.spend(bucketOf(&m.Content), m.Content.Digest)
	}
}
