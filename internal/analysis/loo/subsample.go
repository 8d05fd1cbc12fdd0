package loo

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/rng"
)

// PSIS-LOO from a subsample of the rows, as loo_subsample in R. One pass evaluates all rows at the posterior mean, and
// the subsample estimates the error of that approximation.

// DefaultSubsample is ten times the default of R's loo, so that an event in 1 % of the rows occurs about 40 times.
const DefaultSubsample = 4000

// ErrNoSubsample matches the errors of Subsampled for a likelihood that needs all rows.
var ErrNoSubsample = errors.New("its rows can't be subsampled")

// ErrFewRows says that a subsample would have all rows.
var ErrFewRows = errors.New("the subsample is not smaller than the table")

// Subsample describes an Estimate whose pointwise values are those of a random subset of the rows. Its totals are
// estimates for all rows.
type Subsample struct {
	Size         int     // rows in the subsample
	Observations int     // in all rows
	SE           float64 // the standard error that subsampling adds to elpd_loo
	DiffSE       float64 // the same for the difference from the best model; set by Compare

	approximate *approximation
}

// Subsampled estimates PSIS-LOO and WAIC for an observed site from at most size rows. m is the model that made d.
func Subsampled(ctx context.Context, m modeldata.Model, d results.Draws, site string, size int) (*Estimate, error) {
	obstacle := IndependentRows(m, d.Run())
	if obstacle != nil && m.File.Whole && m.Rows == nil { // an exported program, whose observations may outnumber its rows
		return subsampleElements(ctx, m, d, site, size)
	}
	if table, err := m.Shards(); err == nil && shards.Rows(table) <= size {
		return nil, ErrFewRows
	}
	if obstacle != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoSubsample, obstacle)
	}
	whole, err := FromModel(m, d.Run())
	if err != nil {
		return nil, err
	}
	pass, err := newPlugIn(whole, m, d, site, size)
	if err != nil {
		return nil, err
	}
	sample, err := m.Gather(ctx, pass.rows, func(x *shards.Shard) error {
		chain.AddProgress(ctx, float64(x.Rows)/float64(m.Columns[0].Shape[0]))
		return pass.add(x)
	})
	if err := errors.Join(err, pass.program.Close()); err != nil {
		return nil, err
	}
	source, err := FromSampled(sample, d.Run())
	if err != nil {
		return nil, err
	}
	return pass.estimate(ctx, source, d, site)
}

// estimate completes Subsampled after the pass, given the likelihood of its subsample.
func (p *plugIn) estimate(ctx context.Context, source *Source, d results.Draws, site string) (*Estimate, error) {
	source.masked = false // a log density of 0 adds nothing, and both passes must count the same observations
	e, err := source.Estimate(ctx, d, site)
	if err != nil {
		return nil, err
	}
	a := p.approximate
	e.Subsample = &Subsample{Size: len(p.rows), Observations: a.count, SE: a.extrapolate(&e.LOO), approximate: a}
	a.extrapolate(&e.WAIC)
	labels := make([]string, len(p.rows))
	for i, row := range p.rows {
		labels[i] = strconv.Itoa(row)
	}
	e.Site.Dims, e.Site.Coords = []string{"row"}, map[string][]string{"row": labels}
	return e, nil
}

// plugIn is the pass that evaluates the log likelihood of all rows at the posterior mean.
type plugIn struct {
	program     *compiled.Evaluator // of a shard's log densities and mask
	rows        []int               // of the subsample
	signs       *rng.Stream
	approximate *approximation
}

func newPlugIn(whole *Source, m modeldata.Model, d results.Draws, site string, size int) (*plugIn, error) {
	at, err := whole.find(site)
	if err != nil {
		return nil, err
	}
	if s := whole.describe(at); len(s.Shape) != 1 {
		return nil, fmt.Errorf("%w: %s has several observations in each", ErrNoSubsample, s.Name)
	}
	mean, err := whole.posteriorMean(d)
	if err != nil {
		return nil, err
	}
	shard, err := FromSampled(m.Subset(modeldata.Resized(m.Columns, shards.Size)), d.Run())
	if err != nil {
		return nil, err
	}
	f, err := shard.results(resultsPerSite*at, resultsPerSite*at+1)
	if err != nil {
		return nil, err
	}
	program, err := compiled.NewEvaluator(engines.Host(), f)
	if err != nil {
		return nil, err
	}
	if err := program.PutFloats(0, mean); err != nil {
		return nil, errors.Join(err, program.Close())
	}
	p := startPlugIn(modeldata.RandomRows(m.Columns[0].Shape[0], size))
	p.program = program
	return p, nil
}

// startPlugIn returns a pass without a program, given the rows of the subsample in ascending order.
func startPlugIn(rows []int) *plugIn {
	return &plugIn{rows: rows, signs: rng.NewStream(0, 0, 0, rng.PurposePredictive, 0), approximate: newApproximation()}
}

// add evaluates the next shard.
func (p *plugIn) add(x *shards.Shard) error {
	for i, c := range x.Columns {
		values := c.Bytes
		if x.Rows < shards.Size { // filled with copies of its first row
			values = slices.Concat(values, slices.Repeat(values[:len(values)/x.Rows], shards.Size-x.Rows))
		}
		if err := p.program.Put(1+i, values); err != nil {
			return err
		}
	}
	if err := p.program.Run(); err != nil {
		return err
	}
	out := p.program.Results()
	p.record(x.First, out[0].Float64s()[:x.Rows], out[1].Bits)
	return nil
}

// record takes the log densities and the mask of the next rows.
func (p *plugIn) record(first int, densities []float64, counts []uint64) {
	a := p.approximate
	for i, density := range densities {
		if math.IsNaN(density) || math.IsInf(density, 0) {
			densities[i] = 0 // the mean need not be in the support; any approximation leaves the estimator unbiased
		}
		if counts[i] != 0 {
			a.add(densities[i], float64(p.signs.Uint32()&2)-1)
		}
	}
	from, _ := slices.BinarySearch(p.rows, first)
	to, _ := slices.BinarySearch(p.rows, first+len(densities))
	for _, row := range p.rows[from:to] {
		if counts[row-first] != 0 {
			a.sampled = append(a.sampled, densities[row-first])
		}
	}
}

// posteriorMean returns the means of the latent sites, on constrained space, as the program takes them.
func (s *Source) posteriorMean(d results.Draws) (all []float64, err error) {
	latent, err := s.latent(d)
	if err != nil {
		return nil, err
	}
	draws := d.Len(store.Sampling)
	total := d.Run().Settings.Chains * draws
	for _, a := range latent {
		site := a.Site()
		mean, draw := make([]float64, site.Size()), make([]float64, site.Size())
		for k := range total {
			if err := a.Draw(draw, k/draws, k%draws); err != nil {
				return nil, err
			}
			for i, x := range draw {
				mean[i] += x / float64(total)
			}
		}
		all = append(all, mean...)
	}
	return all, nil
}

// Count returns the number of observations that the totals cover.
func (e *Estimate) Count() int {
	if e.Subsample != nil {
		return e.Subsample.Observations
	}
	return len(e.Elements)
}

// subsampleMismatch describes how two estimates differ in their subsamples, or returns "".
func (e *Estimate) subsampleMismatch(other *Estimate) string {
	switch a, b := e.Subsample, other.Subsample; {
	case a == nil && b == nil:
	case e.Count() != other.Count():
		return fmt.Sprintf("the numbers of observations differ: %d and %d", e.Count(), other.Count())
	case a == nil || b == nil || !slices.Equal(e.Site.Coords["row"], other.Site.Coords["row"]):
		return "they are not estimated from the same subsample of the rows"
	}
	return ""
}

// extrapolateDifferences turns a comparison on a common subsample into one on all rows. Stacking needs the exact value of
// every observation, so its weights become NaN.
func extrapolateDifferences(estimates []*Estimate, compared []diag.Comparison) {
	best := estimates[slices.IndexFunc(compared, func(c diag.Comparison) bool { return c.Rank == 0 })]
	for i, e := range estimates {
		c, difference := &compared[i], best.Subsample.approximate.minus(e.Subsample.approximate)
		c.ELPDDiff, c.SEDiff, e.Subsample.DiffSE = difference.total(subtract(best.LOO.Pointwise, e.LOO.Pointwise))
		c.Weight = math.NaN()
	}
}
