package density

// This file builds the density of tall data: rows that are streamed, or too many for thousands of gradients.

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/coreset"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// Resource bounds on a coreset.
const (
	// Rows in memory are tall from minTallRows on, if they are minTallSaving times the size that is asked of their coreset.
	// Its strata can double that.
	minTallRows, minTallSaving = 1 << 18, 3
	// For a map it has a share of 1/mapThinning of the rows, so that the audit and the fit cost about a hundred passes.
	mapThinning = 128
	// It exceeds maxCoreset only to give each value leastRowsPerValue.
	maxCoreset, leastRowsPerValue = 100_000, 10
)

// Options say how passes are made, and what for.
type Options struct {
	Context context.Context
	Engine  engine.Engine // of the chains, which the passes over all rows use if that pays; may be nil
	Threads int
	ForMap  bool // a transport map may be fitted, which needs a more accurate coreset than a search
	// ForExpansion says that an expansion starts from the mode. Its bits must not depend on whether the rows are streamed.
	ForExpansion bool
	// LaterOrders are those of the chains' passes, which a device compiles while it makes the first ones.
	LaterOrders []pass.Order
}

// Tall is what a Density has instead of a program for all rows.
type Tall struct {
	// Pass evaluates the density on all rows. It is safe for concurrent use.
	Pass func(positions [][]float64) (values []float64, gradients [][]float64, err error)
	// Values is Pass without the gradients.
	Values func(positions [][]float64) ([]float64, error)
	// Corrected returns Subsample plus a linear function of the values that enter the rows, with which it has the mean log
	// density and gradient of all rows at some positions. That takes one pass. Source: Jordan, Lee & Yang (2019),
	// "Communication-efficient distributed statistical inference".
	Corrected func(positions [][]float64) (*bundle.Reduced, error)
	// Thin says that Subsample has too few rows for each value to be searched without that correction.
	Thin bool
	// Surplus, at least 1, is the ratio of its rows to those that a search needs.
	Surplus float64
}

// isTall reports whether the rows of a cut in memory get a coreset, given how many a gradient reads.
func (o Options) isTall(c *reduce.Cut, read int) bool {
	if o.ForExpansion {
		return read >= minSaving*o.coresetSize(c)
	}
	return read >= minTallRows && read >= minTallSaving*o.coresetSize(c)
}

// coresetSize returns the number of rows that the coreset of a cut should have.
func (o Options) coresetSize(c *reduce.Cut) int {
	size := sampleSize(c)
	if o.ForMap {
		if size > maxCoreset/2 { // the search can have the correction instead: see Tall.Thin
			size = 0
		}
		size = max(size, c.Rows/mapThinning)
	}
	return min(c.Rows, max(min(size, maxCoreset), leastRowsPerValue*valuesOf(c)))
}

func (o Options) choose(table shards.Table, size, values int) (*coreset.Coreset, error) {
	if o.ForExpansion { // a cut in memory has other columns, and so other strata
		return coreset.Uniform(o.Context, table, size, o.Threads)
	}
	return coreset.Choose(o.Context, table, size, values, o.Threads)
}

var errReadsRows = errors.New("the rest of the density reads the rows too")

// OfTable returns the density of a model m of any precision with tall data. table has the columns of its cut c, and is nil
// if m has them.
func OfTable(m *bundle.Reduced, c *reduce.Cut, table shards.Table, o Options) (*Density, error) {
	w := &weighted{cut: c}
	if err := w.takePrograms(m); err != nil {
		return nil, err
	}
	outside, err := outsideOf(m, c)
	if err != nil {
		return nil, err
	}
	w.pass = &allRows{ctx: o.Context, engine: o.Engine, outside: outside, table: table, threads: o.Threads, later: o.LaterOrders}
	if table == nil {
		if table, err = tableOf(outside); err != nil {
			return nil, err
		}
	}
	size := o.coresetSize(c)
	set, err := o.choose(table, size, valuesOf(c))
	if err != nil {
		return nil, err
	}
	complete, err := o.addInfluential(set, c, table, w.values, nil)
	if err != nil {
		return nil, err
	}
	if err := w.trace(m, set); err != nil {
		return nil, err
	}
	none := make([]float64, valuesOf(c))
	run, err := w.with(0, none)
	if err != nil {
		return nil, err
	}
	w.arranged = run.Columns
	w.cut = nil // it has a copy of rows that are in memory
	d := &Density{
		Model:       w.bundle.Whole(w.columnsWith(0, none)),
		Run:         run,
		Subsample:   run,
		Weight:      float64(c.Rows) / float64(len(set.Weights)),
		TableRows:   c.Rows,
		MayLackRows: !complete,
		Tall: &Tall{
			Pass:      w.pass.at,
			Values:    w.pass.logDensities,
			Corrected: w.corrected,
			Thin:      size < min(sampleSize(c), c.Rows),
			Surplus:   max(1, float64(len(set.Weights))/float64(sampleSize(c))),
		},
	}
	d.offerRows(c.Rows, w, func() error { return nil })
	return d, nil
}

// outsideOf returns a model without the rows of its cut.
func outsideOf(m *bundle.Reduced, c *reduce.Cut) (*bundle.Reduced, error) {
	return m.Outside(c, min(c.Rows, pass.ShardRows))
}

// tableOf returns the rows that a model in memory sums outside.
func tableOf(outside *bundle.Reduced) (shards.Table, error) {
	columns, err := pass.NamedColumns(outside.Columns, outside.Surrogate.Columns)
	if err != nil {
		return nil, err
	}
	return shards.Of(columns)
}
