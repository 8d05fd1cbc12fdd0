package worker

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/transport"
)

// pack is the chains of a lease.
type pack struct {
	run    *run
	first  uint32 // chain
	chains []*chain.Chain
	cold   bool // in warmup
	// unfinished is what there is already of the next block, nil if nothing.
	unfinished *Cut
}

// errStopped says that a block was left unfinished; its pack is of no use any more.
var errStopped = errors.New("stopped within a block")

// newPack returns the chains of a grant, in the state that the block before the first has left, or before their start, or in which the
// first was left unfinished.
func newPack(r *run, g *transport.Grant, end *transport.Content, cut *Cut) (*pack, error) {
	m := r.manifest
	first, chains := m.Pack(g.Lease.Pack)
	if uint32(g.Lease.Pack) >= m.Packs() || g.Chain != first || g.Chains != chains {
		return nil, fmt.Errorf("a grant of chains %d … of pack %d, which has others", g.Chain, g.Lease.Pack)
	}
	p := &pack{run: r, first: first, unfinished: cut}
	for i := range chains {
		start := r.job.Starts[0]
		if len(r.job.Starts) > 1 {
			start = r.job.Starts[first+i]
		}
		c := r.program.NewChain(int(first+i), start)
		from := end
		if cut != nil && len(cut.Content.States[i].Bytes) > 0 {
			from = cut.Content
		}
		if from != nil {
			if err := c.RestoreState(from.StateVersion, from.States[i].Bytes); err != nil {
				return nil, err
			}
		}
		p.chains = append(p.chains, c)
	}
	p.cold = slices.ContainsFunc(p.chains, func(c *chain.Chain) bool { return !c.Warm() }) // all are, but those within a block
	if p.cold {
		r.chill()
	}
	return p, nil
}

// close notes that the pack is not run here any more.
func (p *pack) close() error { return p.warmed(true) }

// warmed notes that the pack's warmup is over, if it is or over says so.
func (p *pack) warmed(over bool) error {
	if !p.cold || !over && !p.chains[0].Warm() {
		return nil
	}
	p.cold = false
	return p.run.warm()
}

// totals are counts over all chains that have begun, and both phases.
func (p *pack) totals() (leapfrogs, divergences int64) {
	for _, c := range p.chains {
		if !c.Begun() {
			continue
		}
		t := c.Totals()
		leapfrogs += t.WarmupLeapfrogs + t.Leapfrogs
		divergences += t.WarmupDivergences + t.Divergences
	}
	return leapfrogs, divergences
}

// block is a block that is made. Its columns are the run's again once it is encoded.
type block struct {
	content                *transport.Content
	leapfrogs, divergences int64
	report                 []adapt.Report // of each chain where a window of pooled warmup ends; else none
}

// forever is a slice of time that is never over.
const forever = time.Duration(math.MaxInt64)

// making is a block that a pack is within. It may have one slot after another.
type making struct {
	*pack
	at    *cursor
	goal  chain.Goal
	block *block
	draws *collector
	// Counts of the chains before the block.
	leapfrogs, divergences int64
}

// begin begins the block at a cursor, or goes on with what there is of it already.
func (p *pack) begin(at *cursor) (*making, error) {
	content := &transport.Content{
		Chain: p.first, Chains: uint32(len(p.chains)), Warmup: !at.sampling(), First: at.first, Draws: at.draws(), StateVersion: chain.CheckpointVersion,
	}
	m := &making{pack: p, at: at, goal: chain.Goal{Slice: forever, Draws: int(at.first) + int(at.draws())}, block: &block{content: content}}
	var columns []transport.Column
	if content.Warmup {
		m.goal.Warmup, m.goal.Draws = m.goal.Draws, 0
	}
	if !content.Warmup || p.run.manifest.Save {
		columns = p.run.columns()
	}
	m.draws = collect(content, columns)
	m.leapfrogs, m.divergences = p.totals()
	if cut := p.unfinished; cut != nil {
		if err := m.draws.resume(cut); err != nil {
			return nil, err
		}
		m.leapfrogs, m.divergences, p.unfinished = m.leapfrogs-cut.Leapfrogs, m.divergences-cut.Divergences, nil
	}
	return m, nil
}

// advance goes on with the block in a slot that has the pack's run, until it is made or stop interrupts it; done says which. An error means that the
// chains can't go on.
func (m *making) advance(s *slot, stop func() bool) (done bool, err error) {
	m.goal.Stop = stop
	if err := s.advance(m.chains, m.goal, m.draws); err != nil {
		return false, err
	}
	leapfrogs, divergences := m.totals()
	m.block.leapfrogs, m.block.divergences = leapfrogs-m.leapfrogs, divergences-m.divergences
	if !m.reached(m.at, m.goal) {
		return false, nil
	}
	return true, m.end()
}

// end adds the chains' states to a block that is made, and what they report.
func (m *making) end() error {
	if !m.draws.whole() {
		return fmt.Errorf("block %d of chains %d … lacks draws", m.at.index, m.first)
	}
	content := m.block.content
	for _, c := range m.chains {
		content.States = append(content.States, transport.EndState{Bytes: c.AppendState(nil)})
	}
	if content.Warmup && m.run.manifest.Warmup[m.at.step].Barrier {
		for _, c := range m.chains {
			if !c.Waiting() {
				return fmt.Errorf("chain %d does not wait for a decision after block %d, where the manifest has one", c.Index(), m.at.index)
			}
			m.block.report = append(m.block.report, m.run.program.Report(c))
		}
	}
	return m.warmed(false)
}

// decide gives all chains a decision, as adapt.Decision.Append has it.
func (p *pack) decide(raw []byte) error {
	d, err := adapt.ParseDecision(raw)
	if err != nil {
		return err
	}
	for chains := range slices.Chunk(p.chains, max(1, p.run.abreast)) {
		if err := p.run.program.Decide(chains, d); err != nil {
			return err
		}
	}
	return p.warmed(false)
}

// reached reports whether all chains are at the end of the block at a cursor.
func (p *pack) reached(at *cursor, g chain.Goal) bool {
	for _, c := range p.chains {
		if at.sampling() && !c.Done(g.Draws) || !at.sampling() && (!c.Begun() || c.Totals().Transitions < uint64(g.Warmup)) {
			return false
		}
	}
	return true
}
