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

// pack holds the chains of a lease.
type pack struct {
	run      *run
	first    uint32 // index of its first chain
	chains   []*chain.Chain
	inWarmup bool
	// unfinished is a checkpoint within the next block, or nil.
	unfinished *Cut
	// selfContained means that checkpoints are also read without the run's decisions, as those of a local run are.
	selfContained bool
	// compact means that its checkpoints have version chain.CompactVersion.
	compact bool
}

// errStopped means that a block was interrupted. Its pack cannot be used again.
var errStopped = errors.New("stopped within a block")

// newPack creates the chains of a grant. It restores them from cut if there is one, otherwise from the previous block's
// final state, and otherwise leaves them at their start.
func newPack(r *run, g *transport.Grant, end *transport.Content, cut *Cut) (*pack, error) {
	m := r.manifest
	first, chains := m.Pack(g.Lease.Pack)
	if uint32(g.Lease.Pack) >= m.Packs() || g.Chain != first || g.Chains != chains {
		return nil, fmt.Errorf("the granted chains, from %d, do not match those of pack %d", g.Chain, g.Lease.Pack)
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
	p.inWarmup = slices.ContainsFunc(p.chains, func(c *chain.Chain) bool { return !c.Warm() }) // all or none, except in a partial block
	if p.inWarmup {
		r.enterWarmup()
	}
	return p, nil
}

// close records that the pack is no longer sampled here.
func (p *pack) close() error { return p.checkWarmupEnd(true) }

// checkWarmupEnd records the end of the pack's warmup, if its chains have finished it or over is true.
func (p *pack) checkWarmupEnd(over bool) error {
	if !p.inWarmup || !over && !p.chains[0].Warm() {
		return nil
	}
	p.inWarmup = false
	return p.run.leaveWarmup()
}

// totals sums the counts of all started chains over warmup and sampling.
func (p *pack) totals() (leapfrogs, divergences int64) {
	for _, c := range p.chains {
		if !c.Started() {
			continue
		}
		t := c.Totals()
		leapfrogs += t.WarmupLeapfrogs + t.Leapfrogs
		divergences += t.WarmupDivergences + t.Divergences
	}
	return leapfrogs, divergences
}

// block is a completed block. Its columns are recycled once it has been encoded.
type block struct {
	content                *transport.Content
	leapfrogs, divergences int64
	report                 []adapt.Report  // one per chain at the end of a pooled adaptation window; otherwise empty
	decision               *adapt.Decision // of a lockstep warmup, which the first pack reports
}

// forever is a time slice that never ends.
const forever = time.Duration(math.MaxInt64)

// blockInProgress is a block that a pack is sampling, possibly over several turns on a slot.
type blockInProgress struct {
	*pack
	at    *cursor
	goal  chain.Goal
	block *block
	draws *collector
	// The chains' totals before the block.
	leapfrogs, divergences int64
}

// begin starts the block at a cursor, or resumes it from a partial block.
func (p *pack) begin(at *cursor) (*blockInProgress, error) {
	content := &transport.Content{
		Chain: p.first, Chains: uint32(len(p.chains)), Warmup: !at.sampling(), First: at.first, Draws: at.draws(), StateVersion: chain.CheckpointVersion,
	}
	m := &blockInProgress{pack: p, at: at, goal: chain.Goal{Slice: forever, Draws: int(at.first) + int(at.draws())}, block: &block{content: content}}
	var columns []transport.Column
	if content.Warmup {
		m.goal.Warmup, m.goal.Draws = m.goal.Draws, 0
	}
	if !content.Warmup || p.run.manifest.Save {
		columns = p.run.columns()
	}
	m.draws = newCollector(content, columns)
	m.leapfrogs, m.divergences = p.totals()
	if cut := p.unfinished; cut != nil {
		if err := m.draws.resume(cut); err != nil {
			return nil, err
		}
		m.leapfrogs, m.divergences, p.unfinished = m.leapfrogs-cut.Leapfrogs, m.divergences-cut.Divergences, nil
	}
	return m, nil
}

// advance samples on a slot that holds the pack's run, until the block is done or stop interrupts it. An error means
// that the chains cannot continue.
func (m *blockInProgress) advance(s *slot, stop func() bool) (done bool, err error) {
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

// end adds the chains' final states and adaptation reports to a completed block.
func (m *blockInProgress) end() error {
	if !m.draws.complete() {
		return fmt.Errorf("block %d of chains %d … lacks draws", m.at.index, m.first)
	}
	content := m.block.content
	content.StateVersion, content.States = m.states(m.at)
	if m.at.endsAtBarrier() {
		for _, c := range m.chains {
			if !c.Waiting() {
				return fmt.Errorf("chain %d does not wait for a decision after block %d, where the manifest has one", c.Index(), m.at.index)
			}
			if !m.run.isLockstep() {
				m.block.report = append(m.block.report, m.run.program.Report(c))
			}
		}
	}
	return m.checkWarmupEnd(false)
}

// states returns the chains' checkpoints after the block at a cursor, and their version.
func (p *pack) states(at *cursor) (version uint32, out []transport.EndState) {
	shared := !p.selfContained && p.run.inLedger(at.decision)
	for _, c := range p.chains {
		if !p.compact {
			version, out = chain.CheckpointVersion, append(out, transport.EndState{Bytes: c.AppendState(nil)})
		} else {
			version, out = chain.CompactVersion, append(out, transport.EndState{Bytes: c.AppendCompactState(nil, shared)})
		}
	}
	return version, out
}

// restoreDecision gives restored chains their latest decision.
func (p *pack) restoreDecision(d *adapt.Decision) error {
	for _, c := range p.chains {
		if err := c.RestoreDecision(d); err != nil {
			return err
		}
	}
	return nil
}

// decide applies a decision to all chains.
func (p *pack) decide(d *adapt.Decision) error {
	for chains := range slices.Chunk(p.chains, p.run.lanes()) {
		if err := p.run.program.Decide(chains, d); err != nil {
			return err
		}
	}
	return p.checkWarmupEnd(false)
}

// reached reports whether all chains have reached the end of the block at a cursor.
func (p *pack) reached(at *cursor, g chain.Goal) bool {
	for _, c := range p.chains {
		if at.sampling() && !c.Done(g.Draws) || !at.sampling() && (!c.Started() || c.Totals().Transitions < uint64(g.Warmup)) {
			return false
		}
	}
	return true
}
