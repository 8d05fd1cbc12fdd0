package sink

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/scalar"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// figures are the running diagnostics of a run, over the blocks that the ledger has. They are lost with the process, and made
// again from the store.
type figures struct {
	mu     sync.Mutex   // guards the fields below
	behind bool         // there may be blocks in the store that were not taken
	stream *diag.Stream // nil where there are too many numbers
	seen   []uint64     // blocks of each pack that were taken, warmup's too
	names  []string     // of the parameters
	at     []element
	counts store.RunCounts
	chains []chainFigures
	places *places // nil where there are no statistics
	stats  []scalar.Statistic
	told   told
	draws  draws // of a chain in a block: scratch of add
}

// draws are those of a chain.
type draws struct {
	parameters [][]float64
	stat       []float64
}

// told is what statuses say of the parameters, which changes when all chains have another block.
type told struct {
	blocks     int // that it is of
	parameters []transport.ParameterStatus
	nestedRHat float64 // the largest
	ess        float64 // the smallest
	at         time.Time
	took       time.Duration
}

// Of very many parameters it takes long to say something: that rests for restTimes as long, unless it took less than freeTime.
const (
	freeTime  = 20 * time.Millisecond
	restTimes = 50
)

// rests reports whether there is something newer to say that can wait.
func (t *told) rests() bool { return t.took >= freeTime && time.Since(t.at) < restTimes*t.took }

// element is where a parameter is in the columns of a block.
type element struct {
	column, offset int
	dtype          scalar.Type
}

// chainFigures are what is known of a chain's draws.
type chainFigures struct {
	draws  float64
	stats  []float64 // of each statistic the sum over them, or the last, as scalar.Live says
	worker string    // who made the last block
}

// mostFigures bounds the numbers that running diagnostics keep: beyond it a run has none, and is judged by what is stored.
const mostFigures = 1 << 22

func newFigures(packs, chains, superchains int, schema *store.Schema) *figures {
	f := &figures{behind: true, seen: make([]uint64, packs), chains: make([]chainFigures, chains)}
	for _, s := range schema.StatSites() {
		f.stats = append(f.stats, scalar.Named(s.Name))
	}
	for i, site := range schema.Sites {
		if site.Kind == store.Auxiliary || !site.DType.Type().IsFloat() {
			continue
		}
		for k, name := range store.Labels(site) {
			f.names = append(f.names, name)
			f.at = append(f.at, element{len(f.stats) + i, k, site.DType.Type()})
		}
	}
	f.draws.parameters = make([][]float64, len(f.at))
	if schema.SampleStats {
		f.places = newPlaces(f.names, f.at, chains)
	}
	if schema.SampleStats && len(f.names)*chains <= mostFigures {
		f.stream = diag.NewStream(chains, len(f.names), superchains)
		for i := range f.chains {
			f.chains[i].stats = make([]float64, len(f.stats))
		}
	}
	return f
}

// figuresOf returns the figures of a run, which have taken nothing yet where this process has not stored for it.
func (s *Sink) figuresOf(ctx context.Context, l View, run transport.RunID) (*figures, error) {
	s.mu.Lock()
	f := s.figures[run]
	s.mu.Unlock()
	if f != nil {
		return f, nil
	}
	d, err := s.open(ctx, l, run)
	if err != nil {
		return nil, err
	}
	about := d.blocks.Run()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.figures[run] == nil {
		s.forget()
		m := d.manifest
		s.figures[run] = newFigures(int(m.Packs()), int(m.Chains), int(m.Chains/m.Super), &about.Schema)
	}
	return s.figures[run], nil
}

// forget drops figures of a run that is not under way, where there are many. mu is held.
func (s *Sink) forget() {
	if len(s.figures) < heldFigures {
		return
	}
	for run := range s.figures {
		if s.runs[run] == nil {
			delete(s.figures, run)
			return
		}
	}
}

// doubt notes that the store may get blocks that are not taken.
func (f *figures) doubt() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.behind = true
}

// take takes a block that the ledger has.
func (f *figures) take(b *store.Block, worker string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.add(b, worker)
}

// add takes a block of the ledger, unless it was taken before or others come first. mu is held.
func (f *figures) add(b *store.Block, worker string) error {
	if b.Index != f.seen[b.Pack] {
		f.behind = f.behind || b.Index > f.seen[b.Pack]
		return nil
	}
	f.seen[b.Pack]++
	if b.Phase == store.Warmup {
		f.counts.WarmupLeapfrogs += int64(b.Leapfrogs)
		return nil
	}
	f.counts.Leapfrogs += int64(b.Leapfrogs)
	f.counts.Divergences += int64(b.Divergences)
	if f.places != nil {
		f.places.take(b)
	}
	if f.stream == nil {
		return nil
	}
	sum := diag.NewBlockMoments(b.Chain, b.Chains, len(f.names))
	for c := range b.Chains {
		chain := &f.chains[b.Chain+c]
		if worker != "" {
			chain.worker = worker
		}
		f.addChain(sum, b, c)
	}
	return f.stream.Add(sum)
}

// addChain takes what a block has of its chain of an index. mu is held.
func (f *figures) addChain(sum *diag.BlockMoments, b *store.Block, c int) {
	first, end := c*b.Draws, (c+1)*b.Draws
	for i, e := range f.at {
		f.draws.parameters[i] = e.read(f.draws.parameters[i], b, first, end)
	}
	stat := func(i int) []float64 {
		f.draws.stat = element{i, 0, f.stats[i].Type}.read(f.draws.stat, b, first, end)
		return f.draws.stat
	}
	divergences := 0
	for _, diverging := range b.Columns[scalar.Diverging][first:end] {
		divergences += int(diverging)
	}
	sum.Set(c, f.draws.parameters, stat(scalar.Energy), divergences)
	chain := &f.chains[b.Chain+c]
	chain.draws += float64(b.Draws)
	for i := range f.stats {
		switch f.stats[i].Live {
		case scalar.Mean:
			for _, x := range stat(i) {
				chain.stats[i] += x
			}
		case scalar.Last:
			chain.stats[i] = stat(i)[b.Draws-1]
		}
	}
}

// read returns the element of some rows of a block, in dst's memory where it is large enough.
func (e element) read(dst []float64, b *store.Block, first, end int) []float64 {
	dst = slices.Grow(dst[:0], end-first)[:end-first]
	column := b.Columns[e.column]
	width := len(column) / (b.Chains * b.Draws)
	e.dtype.Floats(dst, column[first*width+e.offset*e.dtype.Size():], width)
	return dst
}

// worstParameters is how many a status lists by R-hat, and as many by ESS.
const worstParameters = 20

// Describe fills in the diagnostics of a run's status: those of the blocks that the ledger has of all chains. What this process
// has not seen it reads from the store.
func (s *Sink) Describe(ctx context.Context, l View, run transport.RunID, out *transport.RunStatus) error {
	if !s.cfg.Figures {
		return nil
	}
	f, err := s.figuresOf(ctx, l, run)
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.behind {
		if err := s.Note(ctx, l, run); err != nil {
			return err
		}
		if err := f.catchUp(ctx, s.cfg.Path(run)); err != nil {
			return err
		}
		ledger, _, err := l.Ledger(run)
		if err != nil {
			return err
		}
		f.behind = s.cfg.Group != nil && f.misses(&ledger)
	}
	f.describe(out)
	return nil
}

// misses reports whether a ledger has blocks that were not taken. mu is held.
func (f *figures) misses(l *store.Ledger) bool {
	for p := range l.Heads {
		if f.seen[p] < l.Heads[p].Blocks {
			return true
		}
	}
	return false
}

// catchUp takes the blocks that a run directory has and that were not taken. mu is held.
func (f *figures) catchUp(ctx context.Context, dir string) (err error) {
	r, err := store.Open(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	for p := range f.seen {
		for i := int(f.seen[p]); i < r.Blocks(p) && ctx.Err() == nil; i++ {
			b, err := r.Block(p, i)
			if err != nil {
				return err
			}
			if err := f.add(&b, ""); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// describe writes the figures to a status.
func (f *figures) describe(out *transport.RunStatus) {
	out.Leapfrogs, out.Divergences = uint64(f.counts.Leapfrogs+f.counts.WarmupLeapfrogs), uint64(f.counts.Divergences)
	if f.places != nil {
		f.places.describe(out)
	}
	if f.stream == nil {
		return
	}
	f.describeChains(out)
	if f.stream.Draws() == 0 {
		return // chains lack their first draws: nothing is known of a parameter
	}
	if f.told.blocks != f.stream.Blocks() && (!f.told.rests() || out.State.Ended()) {
		f.told = f.judge()
	}
	out.Parameters, out.NestedRHat = slices.Concat(f.told.parameters, f.statistics()), f.told.nestedRHat
	if out.Sampling > 0 {
		out.ESSRate = f.told.ess / out.Sampling
	}
}

// describeChains writes the figures of chains that have draws to a status.
func (f *figures) describeChains(out *transport.RunStatus) {
	var all []transport.ChainStatus
	most := 0.0
	for c := range f.chains {
		most = max(most, f.chains[c].draws)
	}
	for c := range f.chains {
		x := &f.chains[c]
		if x.draws == 0 {
			continue
		}
		state := f.stream.Chain(c)
		all = append(all, transport.ChainStatus{
			Chain: uint32(c), Worker: x.worker, StepSize: x.stats[scalar.StepSize], Acceptance: x.stats[scalar.AcceptanceRate] / x.draws, EBFMI: state.EBFMI,
			Leapfrogs: uint64(x.stats[scalar.Steps] * (most / x.draws)), Divergences: uint32(state.Divergences),
		})
	}
	out.Chains = listed(all, out.Suspects)
}

// statistics returns the means over all draws of what this kernel alone tells, where figures are to have them. No rule is about them.
func (f *figures) statistics() (out []transport.ParameterStatus) {
	for i := scalar.Common; i < len(f.stats); i++ {
		if f.stats[i].Live != scalar.Mean {
			continue
		}
		var sum, draws float64
		for _, chain := range f.chains {
			sum, draws = sum+chain.stats[i], draws+chain.draws
		}
		nan := math.NaN()
		out = append(out, transport.ParameterStatus{Name: transport.StatisticPrefix + f.stats[i].Name, Mean: sum / draws, SD: nan, MCSE: nan, ESS: nan, RHat: nan, NestedRHat: nan})
	}
	return out
}

// judge returns what is to be said of the parameters.
func (f *figures) judge() told {
	t := told{blocks: f.stream.Blocks(), nestedRHat: math.NaN(), ess: math.NaN(), at: time.Now()}
	all := make([]transport.ParameterStatus, 0, len(f.names))
	for i, name := range f.names {
		x := f.stream.Parameter(i)
		all = append(all, transport.ParameterStatus{Name: name, Mean: x.Mean, SD: x.SD, MCSE: x.MCSE, ESS: x.ESS, RHat: x.RHat, NestedRHat: x.NestedRHat})
		if x.NestedRHat > t.nestedRHat || math.IsNaN(t.nestedRHat) { // what is NaN, or constant, has none, and hides no other's
			t.nestedRHat = x.NestedRHat
		}
		if x.ESS < t.ess || math.IsNaN(t.ess) {
			t.ess = x.ESS
		}
	}
	t.parameters, t.took = worst(all), time.Since(t.at)
	return t
}

// worst returns the parameters with the largest R-hat and those with the smallest ESS, in their own order. What is not known is
// the worst; there is nothing to say of one that is constant, unless all are, for then chains are stuck.
func worst(all []transport.ParameterStatus) []transport.ParameterStatus {
	if varying := slices.DeleteFunc(slices.Clone(all), func(p transport.ParameterStatus) bool { return p.SD == 0 }); len(varying) > 0 {
		all = varying
	}
	if len(all) <= 2*worstParameters {
		return all
	}
	index := make([]int, len(all))
	for i := range index {
		index[i] = i
	}
	keep := map[int]bool{}
	for _, by := range []func(i int) float64{
		func(i int) float64 { return -all[i].RHat }, func(i int) float64 { return all[i].ESS },
	} {
		slices.SortStableFunc(index, func(i, k int) int { return cmp.Compare(by(i), by(k)) }) // NaN is before all others
		for _, i := range index[:worstParameters] {
			keep[i] = true
		}
	}
	var out []transport.ParameterStatus
	for i := range all {
		if keep[i] {
			out = append(out, all[i])
		}
	}
	return out
}
