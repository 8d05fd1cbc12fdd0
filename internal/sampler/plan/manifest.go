package plan

import (
	"encoding/json"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// How a run of this machine is cut into packs and blocks. None of it changes a draw.
const (
	ownPacks     = 32      // at least, where there are as many chains: so many of them, or groups of them, take turns
	widest       = 64      // chains that take turns within a group, where a worker may hold as many groups
	blockSeconds = 0.5     // of a block at most, by a rough reckoning
	unknownTime  = 1e-4    // seconds of a gradient with loops of which nobody knows how often they turn
	ruleBlocks   = 8       // of a run with a stop rule, about, at each of which it is asked: 20 took it a sixth of its time, where that is short
	ruleDraws    = 200     // of a chain in such a block, at least
	mostBytes    = 2 << 20 // of the draws of a block, about: enough that what is done once for each takes no time to speak of
	fewestRows   = 128     // draws of a chain in a block, where they have no more than mostRowBytes: its state is some twenty draws long
	mostRowBytes = 16 << 20
	largeRow     = 64 << 10  // bytes of a draw from which on blocks take longer, since a state is handed over with each
	MostPacks    = 1024      // that a worker holds at once
	leaseMillis  = 3_600_000 // the worker does not outlive who leases to it
)

// Blocks of packs whose chains one call advances are longer: the chains wait for each other at the end of a block, which takes the more
// of the time the fewer draws it has.
const (
	packSeconds   = 4.0
	packRows      = 1024
	mostPackBytes = 16 << 20
)

// Width returns how many chains a pack of the run has: those of a call of the engine, or few that take turns.
func (p *Plan) Width() int {
	if p.Chain.Batch > 0 {
		return p.Batch
	}
	atLeast := (p.Config.Chains + MostPacks - 1) / MostPacks
	return max(atLeast, min(widest, (p.Config.Chains+ownPacks-1)/ownPacks))
}

// Packs returns how many packs the run has.
func (p *Plan) Packs() int { return (p.Config.Chains + p.Width() - 1) / p.Width() }

// Job returns what the run's chains are made from.
func (p *Plan) Job() *job.Job {
	j := &job.Job{Bundle: p.Run.Bundle, Columns: p.Run.Columns, Config: p.Chain, Starts: p.Starts}
	if len(p.uniqueStarts()) == 1 && len(p.Starts[0].Given) == 0 {
		j.Starts = p.Starts[:1]
	}
	return j
}

// Manifest returns the manifest of a run whose worker is in this process and has its job.
func (p *Plan) Manifest(run *store.Run) (*transport.Manifest, error) {
	width := p.Width()
	row := max(1, width*run.Schema.RowBytes())
	rows, seconds := max(mostBytes/row, min(fewestRows, mostRowBytes/row)), blockSeconds
	seconds *= min(max(1, float64(row)/largeRow), packSeconds/blockSeconds)
	if p.Chain.Batch > 0 {
		rows, seconds = max(rows, min(packRows, mostPackBytes/row)), packSeconds
	}
	transition := typicalLeapfrogs * p.gradientSeconds() * float64(width)
	warm, draws := int(min(seconds/transition, math.MaxInt32)), int(min(seconds/transition/float64(p.Config.Thin), math.MaxInt32))
	if p.Config.Fits() { // a transition of its warmup has many steps
		warm = int(min(seconds/transition*typicalLeapfrogs*float64(p.Config.Warmup)/float64(p.Config.Steps), math.MaxInt32))
		warm = max(warm, fitRounds)
	} else if p.Config.ShareRows == Yes { // chains that wait for each other take fewer than they could to a pass
		warm, draws = max(warm, leastBlock), max(draws, leastBlock)
	}
	if draws = min(draws, rows); p.Config.SaveWarmup {
		warm = min(warm, rows)
	}
	rule := p.Config.StopRule()
	if rule.Every > 0 {
		draws = min(draws, max(p.Config.Draws/ruleBlocks, ruleDraws))
	}
	m := &transport.Manifest{
		Chains: uint32(p.Config.Chains), Width: uint32(width), Warmup: job.Warmup(p.Chain, blockDraws(p.Config.Warmup, warm)),
		Block: uint32(blockDraws(p.Config.Draws, draws)), Draws: uint64(p.Config.Draws), Stop: rule, Lease: leaseMillis,
	}
	p.Job().Describe(m)
	about := *run
	about.Files, about.State, about.Error, about.Warmup = nil, store.Running, "", nil // a run whose log is lost is submitted as it was
	about.Seconds, about.Counts, about.Evidence = store.Seconds{}, store.RunCounts{}, nil
	about.Schema.Sites = nil // the store's own description has them
	var err error
	if m.About, err = json.Marshal(about); err != nil {
		return nil, fmt.Errorf("describe the run: %w", err)
	}
	return m, nil
}

// gradientSeconds is a bound on the time of a gradient, roughly, with its part of a pass over rows that chains share.
func (p *Plan) gradientSeconds() float64 {
	w, ok := workOf(p.Run.LogDensity.Body)
	if !ok {
		return unknownTime
	}
	if s := p.Run.Surrogate; s != nil && s.Whole != nil {
		height := s.Sum.In[len(s.Sum.In)-1].Shape[0]
		if rows, ok := workOf(s.Sum.Body); ok {
			w.all += 2 * rows.all * float64(s.Rows) / float64(height) / float64(p.Config.Threads())
		}
	}
	return w.all
}

// blockDraws returns the number of draws of a block of a phase that has so many: at most most, but at least one, and a divisor where
// there is one near it, so that no more draws are made than are wanted.
func blockDraws(draws, most int) int {
	most = max(1, min(draws, most))
	best, beyond := most, draws
	for b := most; 2*b >= most && b > 0; b-- {
		if over := (draws+b-1)/b*b - draws; over < beyond {
			best, beyond = b, over
		}
	}
	return best
}
