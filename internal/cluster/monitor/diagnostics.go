package monitor

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/transport"
)

// diagnostics holds a run's running moments and statistics over its committed blocks. They live in memory and are
// rebuilt from the store after a restart.
type diagnostics struct {
	names    []string       // of the continuous parameters
	index    map[string]int // in names
	elements []store.Element
	at       []element
	ended    atomic.Bool

	mu          sync.Mutex   // guards the fields below
	stale       bool         // the store may have blocks that have not been added
	stream      *diag.Stream // nil if it would be too large
	seen        []uint64     // blocks added per pack, including warmup
	counts      store.RunCounts
	chains      []chainStats
	divergences *divergenceTracker // nil without sampler statistics
	stats       []scalar.Statistic
	draws       draws // scratch space for one chain's draws in a block
}

// draws holds one chain's draws.
type draws struct {
	parameters [][]float64
	stat       []float64
}

// element locates a parameter in a block's columns.
type element struct {
	column, offset int
	dtype          scalar.Type
}

// chainStats accumulates one chain's sampler statistics.
type chainStats struct {
	draws  float64
	stats  []float64 // per statistic, the sum or the last value, according to scalar.Live
	worker string    // the worker that sampled the last block
}

// maxStreamSize bounds parameters × chains for streaming diagnostics. A larger run has none, and no statistics
// of its chains.
const maxStreamSize = 1 << 22

func newDiagnostics(packs, chains, superchains int, schema *store.Schema) *diagnostics {
	f := &diagnostics{index: map[string]int{}, stale: true, seen: make([]uint64, packs), chains: make([]chainStats, chains)}
	for _, s := range schema.StatSites() {
		f.stats = append(f.stats, scalar.Statistic{Name: s.Name, Type: s.DType.Type(), Live: scalar.Named(s.Name).Live})
	}
	for i, site := range schema.Sites {
		if site.Kind == store.Auxiliary || !site.DType.Type().IsFloat() {
			continue
		}
		for k, name := range store.Labels(site) {
			f.index[name] = len(f.names)
			f.names, f.elements = append(f.names, name), append(f.elements, store.Element{Site: site.Name, Index: k})
			f.at = append(f.at, element{len(f.stats) + i, k, site.DType.Type()})
		}
	}
	f.draws.parameters = make([][]float64, len(f.at))
	if schema.SampleStats {
		f.divergences = newDivergenceTracker(f.names, f.at, chains)
	}
	if schema.SampleStats && len(f.names)*chains <= maxStreamSize {
		f.stream = diag.NewStream(chains, len(f.names), superchains)
		f.stream.Columns = len(f.names)
		for i := range f.chains {
			f.chains[i].stats = make([]float64, len(f.stats))
		}
	}
	return f
}

// markStale records that the store may receive blocks that are not added here.
func (f *diagnostics) markStale() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stale = true
}

// observe adds a committed block.
func (f *diagnostics) observe(b *store.Block, worker string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.add(b, worker)
}

// add adds a committed block, unless it is a duplicate or out of order. The caller holds mu.
func (f *diagnostics) add(b *store.Block, worker string) error {
	if b.Index != f.seen[b.Pack] {
		f.stale = f.stale || b.Index > f.seen[b.Pack]
		return nil
	}
	f.seen[b.Pack]++
	if b.Phase == store.Warmup {
		f.counts.WarmupLeapfrogs += int64(b.Leapfrogs)
		return nil
	}
	f.counts.Leapfrogs += int64(b.Leapfrogs)
	f.counts.Divergences += int64(b.Divergences)
	if f.divergences != nil {
		f.divergences.observe(b)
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

// addChain adds the draws of a block's c-th chain. The caller holds mu.
func (f *diagnostics) addChain(sum *diag.BlockMoments, b *store.Block, c int) {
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

// read returns the element's values in a range of a block's rows, reusing dst if it is large enough.
func (e element) read(dst []float64, b *store.Block, first, end int) []float64 {
	dst = slices.Grow(dst[:0], end-first)[:end-first]
	column := b.Columns[e.column]
	width := len(column) / (b.Chains * b.Draws)
	e.dtype.Floats(dst, column[first*width+e.offset*e.dtype.Size():], width)
	return dst
}

// refresh adds the committed blocks that this process has not seen, from the run's directory. In a group of
// coordinators that may lack some.
func (f *diagnostics) refresh(ctx context.Context, src Source, run transport.RunID, dir string, grouped bool) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.stale {
		return nil
	}
	if err := src.Flush(ctx, run); err != nil {
		return err
	}
	if err := f.catchUp(ctx, dir); err != nil {
		return err
	}
	ledger, _, err := src.Ledger(run)
	f.stale = err != nil || (grouped && f.misses(&ledger))
	return err
}

// misses reports whether a ledger has blocks that have not been added. The caller holds mu.
func (f *diagnostics) misses(l *store.Ledger) bool {
	for p := range l.Heads {
		if f.seen[p] < l.Heads[p].Blocks {
			return true
		}
	}
	return false
}

// catchUp adds the blocks in a run directory that have not been added yet. The caller holds mu.
func (f *diagnostics) catchUp(ctx context.Context, dir string) (err error) {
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
			if b.Cut { // the resumed run will commit the whole block
				break
			}
			if err := f.add(&b, ""); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// describe writes the counts, the divergences and the chains to a status.
func (f *diagnostics) describe(out *transport.RunStatus) {
	f.mu.Lock()
	defer f.mu.Unlock()
	out.Leapfrogs, out.Divergences = uint64(f.counts.Leapfrogs+f.counts.WarmupLeapfrogs), uint64(f.counts.Divergences)
	if f.divergences != nil {
		f.divergences.describe(out)
	}
	if f.stream != nil {
		f.describeChains(out)
	}
}

// describeParameters writes the parameters that a check has found worst to a status, and the kernel's statistics.
func (f *diagnostics) describeParameters(out *transport.RunStatus, found finding) {
	f.mu.Lock()
	defer f.mu.Unlock()
	out.Parameters = slices.Clone(found.parameters)
	rhat, ess := found.verdict.Worst()
	if checked := found.verdict.Chains * found.verdict.Draws; out.Sampling > 0 && checked > 0 {
		out.ESSRate = ess / out.Sampling * max(1, float64(out.Committed)/float64(checked))
	}
	if f.stream == nil || f.stream.Draws() == 0 {
		return
	}
	f.addNestedRHat(out, rhat)
	out.Parameters = append(out.Parameters, f.statistics()...)
}

// addNestedRHat adds nested R-hat, from the running moments, to a status whose largest R-hat is given. In many short chains
// it exceeds its threshold by chance, so it is left out unless R-hat confirms that. The caller holds mu.
func (f *diagnostics) addNestedRHat(out *transport.RunStatus, rhat float64) {
	nested, largest := make([]float64, len(out.Parameters)), math.NaN()
	for k, p := range out.Parameters {
		nested[k] = math.NaN()
		if i, ok := f.index[p.Name]; ok {
			nested[k] = f.stream.Parameter(i).NestedRHat
		}
		if nested[k] > largest || math.IsNaN(largest) { // a constant has none, and must not mask the others
			largest = nested[k]
		}
	}
	out.NestedRHat = math.NaN()
	if len(f.chains) > diag.FewChains && largest > diag.MaxRHat && !(rhat > diag.MaxRHat) {
		return
	}
	out.NestedRHat = largest
	for k := range nested {
		out.Parameters[k].NestedRHat = nested[k]
	}
}

// describeChains writes the statistics of the chains that have draws to a status.
func (f *diagnostics) describeChains(out *transport.RunStatus) {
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
	out.Chains = selectChains(all, out.Suspects)
}

// statistics returns the means of the kernel-specific statistics that are marked for live display. The stop rule
// ignores them.
func (f *diagnostics) statistics() (out []transport.ParameterStatus) {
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

// estimatedESS returns the ESS of each parameter that varies, by its running moments. It holds mu for one at a time, since
// commits wait for that.
func (f *diagnostics) estimatedESS() map[store.Element]float64 {
	if f.stream == nil {
		return nil
	}
	out := map[store.Element]float64{}
	for i, e := range f.elements {
		f.mu.Lock()
		x := f.stream.Parameter(i)
		f.mu.Unlock()
		if x.ESS > 0 {
			out[e] = x.ESS
		}
	}
	return out
}
