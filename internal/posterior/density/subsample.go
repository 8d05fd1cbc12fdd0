package density

// This file builds the density of a subsample.

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/rows/coreset"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// InMemory returns the density of an unreduced f64 model m. reduced is m with its sufficient statistics, and run returns
// reduced, arranged or not.
func InMemory(m, reduced *bundle.Reduced, run func() (*bundle.Reduced, error), o Options) (*Density, error) {
	d := &Density{Model: m}
	if bundle.HasLookups(reduced) && len(reduced.Sums) == 0 { // it has all rows, and they are cheaper
		m = reduced
	}
	c, read, err := cutManyRows(m, reduced)
	inseparable := errors.Is(err, bundle.ErrSummed) || errors.As(err, new(*reduce.Obstacle))
	if err != nil && !inseparable {
		return nil, err
	}
	if c != nil && o.isTall(c, read) {
		if d, err := OfTable(m, c, nil, o); !errors.Is(err, errNoGradient) && !errors.Is(err, errReadsRows) {
			return d, err
		}
	}
	if c != nil {
		d.TableRows = c.Rows
	}
	if d.Run, err = run(); err != nil {
		return nil, err
	}
	if c != nil {
		d.offerRowsInMemory(m, c, read, o)
	}
	if c == nil || read < minSaving*sampleSize(c) {
		return d, nil
	}
	set, complete, err := o.sample(m, c)
	if err != nil {
		return nil, err
	}
	sub, err := subsample(m, c, set)
	if errors.Is(err, errNoGradient) { // Run has the custom derivative that is missing
		return d, nil
	} else if err != nil {
		return nil, err
	}
	d.Weight = float64(c.Rows) / float64(len(set.Weights))
	d.MayLackRows = !complete
	if d.Subsample, err = sub.Reduce(sub.Columns, false); err != nil {
		return nil, err
	}
	return d, nil
}

// cutManyRows separates the rows of m that reduced still reads, and says how many it reads. The cut is nil if they are few.
//
// A subsample of reduced itself would be far noisier: its rows may have very unequal weights, and a term that has a
// sufficient statistic would no longer cancel the sampling error of the others.
func cutManyRows(m, reduced *bundle.Reduced) (_ *reduce.Cut, read int, _ error) {
	isLong := func(c dataset.Column) bool { return tensor.NumElements(c.Shape) >= minSaving*minRows }
	if !slices.ContainsFunc(reduced.Read, isLong) {
		return nil, 0, nil
	}
	if len(reduced.Sums) == 0 {
		reduced = m
	}
	c, err := reduced.Cut("")
	if err != nil {
		return nil, 0, err
	}
	read = c.Rows
	if reduced != m {
		rows := read
		if i := slices.IndexFunc(reduced.Sums, func(s reduce.Sum) bool { return s.Kinds == read }); i >= 0 {
			rows = reduced.Sums[i].Rows
		}
		f, err := m.PlainDensity()
		if err != nil {
			return nil, 0, err
		}
		data := func(param int) *tensor.Array { return m.Columns[param-1].Shared() }
		if c, err = reduce.CutRows(simplify.Run(f), data, rows); err != nil {
			return nil, 0, err
		}
	}
	return c, read, nil
}

// sharedColumns returns the data of a cut that all rows share.
func sharedColumns(c *reduce.Cut) (columns []dataset.Column) {
	for i, a := range c.Shared {
		columns = append(columns, dataset.ColumnOf(fmt.Sprint("shared:", i), a))
	}
	return columns
}

var errNoGradient = errors.New("the density of a subsample has no gradient")

// subsample returns the unreduced model Rest + the weighted sum over some rows. m is in f64, and its cut in any precision.
// Its columns are m's and then those of weightedSum.
func subsample(m *bundle.Reduced, c *reduce.Cut, set *coreset.Coreset) (*bundle.Reduced, error) {
	sum, added, err := weightedSum(c, set)
	if err != nil {
		return nil, err
	}
	params := sum.In[1:]
	columns := slices.Concat(m.Columns, added)
	b, err := variant(m.Bundle, columns, func(f *tensor.Func) (*tensor.Func, error) { return withParams(f, params) })
	if err != nil {
		return nil, err
	}
	own := len(m.LogDensity.In)
	return b.Whole(columns), setDensity(b, m.LogDensity, slices.Concat(m.LogDensity.In, params), func(args []tensor.Value) tensor.Value {
		values := applyPromoted(c.Values, args[:own]...)[0]
		rest := applyPromoted(c.Rest, args[:own]...)[0]
		return rest.Add(sum.ApplyWith(nil, append([]tensor.Value{values}, args[own:]...)...)[0])
	})
}

// withParams returns f with further parameters, which it ignores.
func withParams(f *tensor.Func, params []tensor.Param) (*tensor.Func, error) {
	return retrace(f, slices.Concat(f.In, params), func(args []tensor.Value) []tensor.Value {
		return f.ApplyWith(nil, args[:len(f.In)]...)
	})
}

// setDensity traces the density of b, with the names of another, and differentiates it.
func setDensity(b *bundle.Bundle, like *tensor.Func, in []tensor.Param, body func(args []tensor.Value) tensor.Value) error {
	f, err := retrace(like, in, func(args []tensor.Value) []tensor.Value { return []tensor.Value{body(args)} })
	if err != nil {
		return err
	}
	b.Density = simplify.Run(f)
	if b.LogDensity, err = bundle.WithGradient(b.Density, false); err != nil {
		return fmt.Errorf("%w: %w", errNoGradient, err)
	}
	return nil
}
