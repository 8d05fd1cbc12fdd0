//go:build !dreytrace

package drey

import (
	"context"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// Posterior holds posterior or predictive draws. Its methods are safe for concurrent use.
type Posterior struct {
	draws results.Draws
	model modeldata.Model // its Model is nil if the draws were opened from a directory

	parent *Posterior // that the draws were derived from, or nil
	role   string     // in parent, such as store.PosteriorPredictive
	rows   Data       // the new rows that the draws predict, or nil

	estimates atomic.Pointer[[]byte] // see fitted.Host.Estimates

	sampledHere  bool      // its first summary is then a stage of the run
	firstSummary sync.Once // sets summaryTime
	summaryTime  time.Duration

	mu  sync.Mutex // guards what follows
	err error
}

func newPosterior(d results.Draws, m modeldata.Model) *Posterior {
	return &Posterior{draws: d, model: m}
}

// Open opens the draws of a run directory. Methods that need the model rebuild it from the directory's copy of a formula, a
// Stan program or a program file; for a model written in Go they fail.
func Open(dir string) (*Posterior, error) {
	d, err := results.Open(dir)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return newPosterior(d, modeldata.Model{}), nil
}

// Close releases the draws, after which their Arrays must not be used. It is optional for draws in memory.
func (p *Posterior) Close() error { return p.draws.Close() }

// Err returns the first error in reading draws from disk. It is always nil for draws in memory.
func (p *Posterior) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

func (p *Posterior) note(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err == nil && err != nil {
		p.err = fmt.Errorf("drey: %w", err)
	}
}

// Sites returns the names of the sites that have draws.
func (p *Posterior) Sites() []string {
	var names []string
	for _, s := range p.draws.Run().Schema.Sites {
		names = append(names, s.Name)
	}
	return names
}

// Seed returns the seed of the draws.
func (p *Posterior) Seed() uint64 { return p.draws.Run().Seed }

// Divergences returns the number of divergent transitions after warmup.
func (p *Posterior) Divergences() int { return int(p.draws.Run().Counts.Divergences) }

// Draws returns the draws of a site. It panics if there is no such site.
func (p *Posterior) Draws(site string) Array { return p.site(site, store.Sampling) }

// WarmupDraws returns a site's warmup draws, which only the option [SaveWarmup] keeps. It panics if there is no such
// site.
func (p *Posterior) WarmupDraws(site string) Array { return p.site(site, store.Warmup) }

func (p *Posterior) site(name string, phase store.Phase) Array {
	a, err := p.draws.Site(name, phase)
	if err != nil {
		panic(fmt.Sprintf("drey: no site %q among the draws; there are %s", name, strings.Join(p.Sites(), ", ")))
	}
	return Array{a, p}
}

// SampleStats returns a statistic of the sampler for each draw, by ArviZ's name: lp, energy, diverging, acceptance_rate,
// step_size, tree_depth or n_steps; with step halving also halved_steps, abandoned or max_step_error.
// It panics if there is no such statistic.
func (p *Posterior) SampleStats(name string) Array {
	a, err := p.draws.Stat(name, store.Sampling)
	if err != nil {
		panic(fmt.Sprintf("drey: no sample statistic %q: %v", name, err))
	}
	return Array{a, p}
}

// Predict draws from the posterior predictive distribution: one replicated data set for each posterior draw. The
// posterior must have been sampled by this process, not opened from a directory.
func (p *Posterior) Predict(ctx context.Context) (*Posterior, error) {
	m, err := p.asRun().InMemory(ctx)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	d, err := predict.Posterior(ctx, p.draws, m, nil)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return p.derive(d, m, store.PosteriorPredictive), nil
}

// PredictRows is [Posterior.Predict] for new rows of data. They must belong to known groups unless the option
// [NewGroups] is given. Columns that data omits are taken from the fitted model, except for those with one element per
// row. A column to be predicted must be declared optional, and may be omitted.
func (p *Posterior) PredictRows(ctx context.Context, data Data, options ...Option) (*Posterior, error) {
	run := p.asRun()
	m, err := run.Traceable()
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	units, err := run.DurationUnits(m)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	s, err := newSettings(options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	rows := predict.NewRows{Draw: s.newGroups}
	if rows.Model.Model, err = m.WithRows(predict.InUnits(data, units), s.newGroups); err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	formats, err := predict.KeyFormatsOf(run, m)
	if err == nil {
		err = formats.Check(rows.Model.Model, data)
	}
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	d, err := predict.Posterior(ctx, p.draws, m, &rows)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	out := p.derive(d, rows.Model, store.Predictions)
	out.rows = data
	return out, nil
}

// Array holds the draws of one site: chains × draws × the site's shape. Draws on disk are read on demand.
type Array struct {
	array results.Array
	from  *Posterior
}

// Shape returns the number of chains and of draws per chain, followed by the site's shape.
func (a Array) Shape() []int { return a.array.Shape() }

// Dims names the dimensions of the site: the plates' names, or NAME_dim_0 and so on.
func (a Array) Dims() []string { return a.array.Site().Dims }

// At returns one element by chain, draw and position in the site. It panics if an index is out of range; an element that
// can't be read is NaN, and Posterior.Err says why.
func (a Array) At(index ...int) float64 {
	x := a.array.At(index...)
	if e, ok := a.array.(interface{ Err() error }); ok && math.IsNaN(x) {
		a.from.note(e.Err())
	}
	return x
}

// Chains returns all draws of one element of the site, one slice per chain. It panics if the position is out of range.
// If the draws can't be read it returns nil, and [Posterior.Err] says why.
func (a Array) Chains(position ...int) [][]float64 {
	shape := a.Shape()[2:]
	if len(position) != len(shape) {
		panic(fmt.Sprintf("drey: Chains of %s with %d indices for shape %v", a.array.Site().Name, len(position), shape))
	}
	element := 0
	for k, i := range position {
		if i < 0 || i >= shape[k] {
			panic(fmt.Sprintf("drey: Chains of %s: position %v is outside shape %v", a.array.Site().Name, position, shape))
		}
		element = element*shape[k] + i
	}
	out, err := a.array.Element(element)
	a.from.note(err)
	return out
}

// Summary summarises the draws, with 90 % credible intervals. If the draws can't be read the summary has no parameters,
// and [Posterior.Err] says why.
func (p *Posterior) Summary() *Summary { return p.SummaryWith(defaultProb) }

// defaultProb is the probability of credible intervals, as in NumPyro's summary.
const defaultProb = 0.9

// SummaryWith is [Posterior.Summary] with credible intervals of another probability. It panics unless prob is in (0,
// 1).
func (p *Posterior) SummaryWith(prob float64) *Summary {
	if !(prob > 0 && prob < 1) {
		panic(fmt.Sprintf("drey: a summary with intervals of probability %v: want more than 0 and less than 1", prob))
	}
	began := time.Now()
	s, err := results.Summarise(p.draws, prob)
	if err == nil {
		s.StoreVerdict(p.draws)
		err = summary.Explain(s, p.draws, p.given)
	}
	if err != nil {
		p.note(err)
		return &Summary{source: &results.Summary{Run: p.draws.Run(), Prob: prob}}
	}
	if p.sampledHere {
		p.firstSummary.Do(func() {
			p.summaryTime = time.Since(began)
			results.StoreSummaryTime(p.draws, p.summaryTime)
		})
		s.CountTime(p.summaryTime)
	}
	return newSummary(s)
}

// given returns the data that the draws were made with, where they are known, and what was observed.
func (p *Posterior) given() (out summary.Data) {
	if p.model.Model == nil || p.model.Rows != nil {
		return out
	}
	out.Columns = p.model.AllColumns()
	if source, err := loo.FromSampled(p.model, p.draws.Run()); err == nil { // else it has no log likelihood by observation
		if observed, err := source.Observed(); err == nil {
			out.Observed = observed
		}
	}
	return out
}

// Summary holds posterior summaries and convergence diagnostics. It prints as the table of drey summary.
type Summary struct {
	Draws       int // per chain
	Divergences int
	EBFMI       []float64   // energy Bayesian fraction of missing information, by chain
	Parameters  []Parameter // all elements of sites; auxiliary ones only if Save names them
	Advice      []string    // warnings, each with a remedy
	Fit         *Fitted     // diagnostics of a variational fit; nil for a sampler
	// PriorCheck is the result of the check for prior-data conflict, of which Advice warns; nil for predictive draws.
	PriorCheck *PriorCheck
	// DroppedRows says how many rows a formula dropped for missing values; nil if none.
	DroppedRows *DroppedRows

	source *results.Summary
}

// Parts of a Summary that run directories record.
type (
	PriorCheck    = store.PriorCheck    // whether priors were checked for conflict with the data, which, and the conflicts
	PriorConflict = store.PriorConflict // a prior that pulls a parameter against the data
	DroppedRows   = store.DroppedRows   // rows with missing values
)

// Fitted holds the diagnostics of a variational approximation (a guide). With several chains it has the worst values.
type Fitted struct {
	Guide           string
	Steps           int
	Settled         bool    // the optimiser has converged
	ELBO, ELBOError float64 // estimated from the draws; the log density for a MAP estimate
	ParetoK         float64 // of the importance weights; above 0.7 the guide is unreliable. NaN if unknown
}

// Parameter is the summary of one element of a site.
type Parameter struct {
	Name              string // flat: theta[0,1]
	Label             string // with coordinate labels: theta[Linz,1]
	Mean, SD, Median  float64
	Low, High         float64 // central credible interval: by default the 5 % and 95 % quantiles
	HPDILow, HPDIHigh float64 // the highest posterior density interval of the same probability
	MCSEMean, MCSESD  float64 // Monte Carlo standard errors of Mean and SD
	ESSBulk, ESSTail  float64 // effective sample sizes
	RHat              float64 // rank-normalised and split, the larger of bulk and folded; NaN for one chain
}

func newSummary(s *results.Summary) *Summary {
	out := &Summary{Draws: s.Draws, Divergences: int(s.Divergences), EBFMI: s.EBFMI, Advice: summary.GoLibrary.Advice(s), source: s}
	out.PriorCheck, out.DroppedRows = s.PriorCheck(), s.Run.DroppedRows
	if f := s.Fit; f != nil {
		out.Fit = &Fitted{f.Guide, f.Steps, f.Converged, -float64(f.Loss), float64(f.LossError), float64(f.ParetoK)}
	}
	for i := range s.Parameters {
		p := &s.Parameters[i]
		out.Parameters = append(out.Parameters, Parameter{
			Name: p.Name, Label: p.Label, Mean: p.Mean, SD: p.SD, Median: p.Median, Low: p.QLow, High: p.QHigh, HPDILow: p.HPDILow, HPDIHigh: p.HPDIHigh,
			MCSEMean: p.MCSEMean, MCSESD: p.MCSESD, ESSBulk: p.ESSBulk, ESSTail: p.ESSTail, RHat: p.RHat,
		})
	}
	return out
}

// Parameter returns the summary of an element by its label (mu, theta[Linz]) or flat name (theta[0]), or nil.
func (s *Summary) Parameter(name string) *Parameter {
	for _, called := range []func(*Parameter) string{func(p *Parameter) string { return p.Label }, func(p *Parameter) string { return p.Name }} {
		for i := range s.Parameters {
			if called(&s.Parameters[i]) == name {
				return &s.Parameters[i]
			}
		}
	}
	return nil
}

// String returns the table, with at most one screenful of parameters.
func (s *Summary) String() string {
	var b strings.Builder
	_ = summary.Table(&b, s.source, summary.View{More: "Parameters has all", Interface: summary.GoLibrary}) // a strings.Builder takes everything
	return b.String()
}

// MarshalJSON returns the object that the command line prints with --json.
func (s *Summary) MarshalJSON() ([]byte, error) { return s.source.MarshalJSON() }
