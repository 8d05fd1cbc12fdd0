package surrogate

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/rows/rowprogram"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// fit finds the expansion of a cut's rows about the maximum that it reaches from an unconstrained position, or from the
// origin for nil.
func fit(
	r *bundle.Reduced, c *reduce.Cut, rows likelihood, shared []dataset.Column, start []float64,
	kernel costModel, warn func(error),
) (*bundle.Expansion, error) {
	each, err := c.Each(min(c.Rows, rowprogram.BlockRows))
	if err != nil {
		return nil, err
	}
	if rows.curvature, err = newCurvaturePass(each, compiled.Data(shared)); err != nil {
		return nil, err
	}
	defer rows.curvature.Program.Compiled.Close()
	prior, err := newPriorTerms(c, r.Columns, rows.curvature.Dense)
	if err != nil {
		return nil, err
	}
	defer prior.Close()
	starts, err := valuesAt(c, r.Columns, start, make([]float64, r.Manifest.Dimension))
	if err != nil {
		return nil, err
	}
	origin := starts[len(starts)-1]
	f := &optimizer{rows: rows, solver: &solver{}, prior: prior, n: len(origin), count: c.Rows, origin: origin}
	f.onPosition = f.n == r.Manifest.Dimension // of several minimum cuts, the one nearest to the position is taken
	at, err := f.search(starts[0])
	if errors.Is(err, errNotFinite) && start != nil { // a subsample's mode may rule out other rows
		at, err = f.search(origin)
	}
	if err != nil {
		return nil, err
	}
	if kernel == nil {
		return expansionOf(at.x, at.rows), nil
	}
	return f.stratify(at, each, kernel, warn)
}

// valuesAt returns the rows' values at each unconstrained position that is not nil.
func valuesAt(c *reduce.Cut, columns []dataset.Column, positions ...[]float64) (values [][]float64, err error) {
	e, err := compiled.NewEvaluator(engines.Host(), c.Values, columns...)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	for _, position := range positions {
		if position == nil {
			continue
		}
		out, err := e.At(position)
		if err != nil {
			return nil, err
		}
		values = append(values, out[0].Float64s())
	}
	return values, nil
}

// named returns the columns with the given names, which must exist.
func named(columns []dataset.Column, names []string) (out []dataset.Column) {
	for _, name := range names {
		out = append(out, columns[slices.IndexFunc(columns, func(c dataset.Column) bool { return c.Name == name })])
	}
	return out
}
