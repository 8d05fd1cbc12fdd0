package sink

import (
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

// diagnostics holds a run's streaming convergence diagnostics over its committed blocks. They live in memory and are
// rebuilt from the store after a restart.
type diagnostics struct {
	mu          sync.Mutex   // guards the fields below
	stale       bool         // the store may have blocks that have not been added
	stream      *diag.Stream // nil if it would be too large
	seen        []uint64     // blocks added per pack, including warmup
	names       []string     // parameter names
	at          []element
	counts      store.RunCounts
	chains      []chainStats
	divergences *divergenceTracker // nil without sampler statistics
	stats       []scalar.Statistic
	summary     cachedSummary
	draws       draws // scratch space for one chain's draws in a block
}

// draws holds one chain's draws.
type draws struct {
	parameters [][]float64
	stat       []float64
}

// cachedSummary caches the parameter summaries for statuses. They change when every chain has another block.
type cachedSummary struct {
	blocks     int  // blocks it covers
	final      bool // see finalise
	parameters []transport.ParameterStatus
	nestedRHat float64 // the maximum
	ess        float64 // the minimum
	at         time.Time
	took       time.Duration
}

// Summarising very many parameters is slow. If it took cheapSummary or longer, it is not repeated until throttleFactor
// times that long has passed.
const (
	cheapSummary   = 20 * time.Millisecond
	throttleFactor = 50
)

// throttled reports whether a refresh should be postponed.
func (t *cachedSummary) throttled() bool {
	return t.took >= cheapSummary && time.Since(t.at) < throttleFactor*t.took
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

// maxStreamSize bounds parameters × chains for streaming diagnostics. A larger run has none, and is diagnosed from its
// stored draws.
const maxStreamSize = 1 << 22

func newDiagnostics(packs, chains, superchains int, schema *store.Schema) *diagnostics {
	f := &diagnostics{stale: true, seen: make([]uint64, packs), chains: make([]chainStats, chains)}
	for _, s := range schema.StatSites() {
		f.stats = append(f.stats, scalar.Statistic{Name: s.Name, Type: s.DType.Type(), Live: scalar.Named(s.Name).Live})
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

// diagnosticsOf returns a run's diagnostics, which are empty if this process has stored nothing for it.
func (s *Sink) diagnosticsOf(ctx context.Context, l View, run transport.RunID) (*diagnostics, error) {
	s.mu.Lock()
	f := s.diagnostics[run]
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
	if s.diagnostics[run] == nil {
		s.evictDiagnostics()
		m := d.manifest
		s.diagnostics[run] = newDiagnostics(int(m.Packs()), int(m.Chains), int(m.Chains/m.Super), &about.Schema)
	}
	return s.diagnostics[run], nil
}

// evictDiagnostics drops the diagnostics of one inactive run if too many are cached. The caller holds mu.
func (s *Sink) evictDiagnostics() {
	if len(s.diagnostics) < maxCachedRuns {
		return
	}
	for run := range s.diagnostics {
		if s.runs[run] == nil {
			delete(s.diagnostics, run)
			return
		}
	}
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

// Describe fills in a status with the diagnostics of the blocks committed for all chains. It reads any that this
// process has not seen from the store.
func (s *Sink) Describe(ctx context.Context, l View, run transport.RunID, out *transport.RunStatus) error {
	if !s.cfg.Figures {
		return nil
	}
	f, err := s.diagnosticsOf(ctx, l, run)
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stale {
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
		f.stale = s.cfg.Group != nil && f.misses(&ledger)
	}
	if out.State.Ended() && s.cfg.Open == nil && f.needsFinal() { // a local run prints its summary instead
		if err = s.Note(ctx, l, run); err == nil {
			err = f.finalise(ctx, s.cfg.Path(run))
		}
	}
	f.describe(out)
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

// describe writes the diagnostics to a status.
func (f *diagnostics) describe(out *transport.RunStatus) {
	out.Leapfrogs, out.Divergences = uint64(f.counts.Leapfrogs+f.counts.WarmupLeapfrogs), uint64(f.counts.Divergences)
	if f.divergences != nil {
		f.divergences.describe(out)
	}
	if f.stream == nil {
		return
	}
	f.describeChains(out)
	if f.stream.Draws() == 0 {
		return // some chains have no draws yet, so there are no summaries
	}
	if f.summary.blocks != f.stream.Blocks() && (!f.summary.throttled() || out.State.Ended()) {
		f.summary = f.summarise()
	}
	out.Parameters, out.NestedRHat = slices.Concat(f.summary.parameters, f.statistics()), f.summary.nestedRHat
	if out.Sampling > 0 {
		out.ESSRate = f.summary.ess / out.Sampling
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

// summarise computes the parameter summaries.
func (f *diagnostics) summarise() cachedSummary {
	begin := time.Now()
	t := f.summaryOf(f.estimates())
	t.at, t.took = begin, time.Since(begin)
	return t
}

// estimates returns the streaming diagnostics of all parameters.
func (f *diagnostics) estimates() []transport.ParameterStatus {
	all := make([]transport.ParameterStatus, 0, len(f.names))
	for i, name := range f.names {
		x := f.stream.Parameter(i)
		all = append(all, transport.ParameterStatus{Name: name, Mean: x.Mean, SD: x.SD, MCSE: x.MCSE, ESS: x.ESS, RHat: x.RHat, NestedRHat: x.NestedRHat})
	}
	return all
}

// summaryOf selects what a status shows of all parameters.
func (f *diagnostics) summaryOf(all []transport.ParameterStatus) cachedSummary {
	t := cachedSummary{blocks: f.stream.Blocks(), nestedRHat: math.NaN(), ess: math.NaN()}
	for _, x := range all {
		if x.NestedRHat > t.nestedRHat || math.IsNaN(t.nestedRHat) { // a NaN or constant parameter has no R-hat, and must not mask the others
			t.nestedRHat = x.NestedRHat
		}
		if x.ESS < t.ess || math.IsNaN(t.ess) {
			t.ess = x.ESS
		}
	}
	t.parameters = worst(all)
	// In many short chains nested R-hat exceeds its threshold by chance. It is left out unless R-hat confirms that.
	if rhat, _ := (&transport.RunStatus{Parameters: t.parameters}).Worst(); len(f.chains) > diag.FewChains && t.nestedRHat > diag.MaxRHat && !(rhat > diag.MaxRHat) {
		t.nestedRHat = math.NaN()
		for i := range t.parameters {
			t.parameters[i].NestedRHat = math.NaN()
		}
	}
	return t
}
