package surrogate

import (
	"context"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor/grad"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// MaxValues bounds the number of values through which the parameters enter the rows. A chain's step costs its square,
// and a Hessian pass costs that many gradients.
const MaxValues = 2000

// Of returns a model's bundle with the rows of its largest plate replaced by an expansion. threads is the number of
// threads for the passes. known is the expansion of a resumed run, or nil. start is the unconstrained position at which
// the search for the centre begins; nil means the origin.
func Of(
	ctx context.Context, eng engine.Engine, r *bundle.Reduced, threads int,
	known *bundle.Expansion, start []float64,
) (*bundle.Reduced, error) {
	c, err := r.Cut("")
	if err != nil {
		return nil, err
	}
	return expand(ctx, eng, r, c, nil, threads, known, start)
}

// Transitions returns the number of transitions on a bundle's expansion between two passes over the rows. It is higher
// if they are cheap: a gradient costs the square of the number of values.
func Transitions(r *bundle.Reduced) int {
	const most, share = 5, 1000
	return min(max(1, share/max(1, len(r.Surrogate.At.Centre))), most)
}

// Rows is the data of an out-of-core model, of which only a part is in memory at a time.
type Rows struct {
	Table  shards.Table // the columns that the rows need, in the cut's order
	Totals []float64    // of bundle.Reduced.CutMany
}

// OfOutOfCore is Of for an out-of-core model.
func OfOutOfCore(
	ctx context.Context, eng engine.Engine, r *bundle.Reduced, rows *Rows, threads int,
	known *bundle.Expansion, start []float64,
) (*bundle.Reduced, error) {
	c, err := r.CutMany(rows.Totals)
	if err != nil {
		return nil, err
	}
	return expand(ctx, eng, r, c, rows.Table, threads, known, start)
}

// DefaultRows is the default subsample size. With second-order control variates it suffices for most regressions, and
// the summary warns if it does not.
const DefaultRows = 1000

// Subsample configures the subsample that estimates the likelihood.
type Subsample struct {
	Plate  string // "" means the largest plate
	Size   int    // rounded up to a multiple of Blocks; 0 means min(DefaultRows, half of the plate)
	Blocks int    // each draw replaces one block; at most Size
	Proxy  bundle.Proxy
}

// Subsampled is like Of (or OfOutOfCore, if rows is not nil), and adds the program that estimates the log density from
// a subsample. It fills in the defaults in s.
func Subsampled(
	ctx context.Context, eng engine.Engine, r *bundle.Reduced, rows *Rows, threads int,
	known *bundle.Expansion, start []float64, s *Subsample,
) (*bundle.Reduced, error) {
	c, table, err := CutOf(r, rows, s.Plate)
	if err != nil {
		return nil, err
	}
	if err := s.resolveSize(c.Rows); err != nil {
		return nil, err
	}
	if own := r.PlateOf(c); s.Plate == "" {
		s.Plate = own
	} else if rows != nil && s.Plate != own {
		return nil, fmt.Errorf("plate %q: the rows that don't fit in memory are those of %q, so the subsample must be from that plate", s.Plate, own)
	}
	out, err := expand(ctx, eng, r, c, table, threads, known, start)
	if err != nil {
		return nil, err
	}
	return out, out.Estimate(c, s.Size, s.Proxy)
}

// CutOf separates the rows of a plate; "" means the largest. table holds the out-of-core rows.
func CutOf(r *bundle.Reduced, rows *Rows, plate string) (c *reduce.Cut, table shards.Table, err error) {
	if rows == nil {
		c, err = r.Cut(plate)
		return c, nil, err
	}
	c, err = r.CutMany(rows.Totals)
	return c, rows.Table, err
}

// resolveSize sets the subsample size for a plate with the given number of rows.
func (s *Subsample) resolveSize(rows int) error {
	if s.Size == 0 {
		s.Size = min(DefaultRows, rows/2)
		s.Blocks = max(1, min(s.Blocks, s.Size))
		s.Size -= s.Size % s.Blocks
	}
	s.Blocks = min(s.Blocks, s.Size)
	switch whole := (s.Size + s.Blocks - 1) / s.Blocks * s.Blocks; { // all blocks have the same size
	case s.Size < 2:
		return fmt.Errorf("a plate of %d rows is too small for a subsample: use nuts, which reads them all", rows)
	case s.Size >= rows:
		return fmt.Errorf("a subsample of %d rows, where there are %d: use nuts, which reads them all", s.Size, rows)
	case whole < rows:
		s.Size = whole
	default: // round down instead
		s.Size -= s.Size % s.Blocks
	}
	return nil
}

// expand expands the rows of a cut. Without a table they are in r's columns.
func expand(
	ctx context.Context, eng engine.Engine, r *bundle.Reduced, c *reduce.Cut, table shards.Table, threads int,
	known *bundle.Expansion, start []float64,
) (*bundle.Reduced, error) {
	if p := c.Values.Out[0].Shape[0]; p > MaxValues {
		return nil, fmt.Errorf("the rows depend on %d values, and an expansion is quadratic in them: want at most %d", p, MaxValues)
	}
	if known != nil {
		return r.Expand(c, min(c.Rows, chain.ShardRows), func(*bundle.Surrogate, []dataset.Column) (*bundle.Expansion, error) { return known, nil })
	}
	own, err := newPriorTerms(eng, c, r.Columns)
	if err != nil {
		return nil, err
	}
	defer own.close()
	return r.Expand(c, min(c.Rows, chain.ShardRows), func(s *bundle.Surrogate, columns []dataset.Column) (x *bundle.Expansion, err error) {
		p, err := chain.NewPass(eng, s, columns, table, threads)
		if err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, p.Close()) }()
		origin, err := own.values(make([]float64, r.Manifest.Dimension))
		if err != nil {
			return nil, err
		}
		f := &optimizer{ctx: ctx, rows: p, prior: own, n: len(origin), count: c.Rows, origin: origin}
		if start != nil {
			values, err := own.values(start)
			if err != nil {
				return nil, err
			}
			if x, err := f.search(p, values); !errors.Is(err, errNotFinite) { // a subsample's mode may rule out other rows
				return x, err
			}
		}
		return f.search(p, origin)
	})
}

// priorTerms evaluates the terms outside the rows that depend only on the rows' values, such as their prior. They are
// included in the objective.
type priorTerms struct {
	cut     *reduce.Cut
	engine  engine.Engine
	columns []dataset.Column
	eval    *chain.Evaluator
}

func newPriorTerms(eng engine.Engine, c *reduce.Cut, columns []dataset.Column) (*priorTerms, error) {
	f, err := grad.Hessian(c.Own, 0)
	if err != nil {
		return nil, err
	}
	o := &priorTerms{cut: c, engine: eng, columns: columns}
	o.eval, err = chain.NewEvaluator(eng, f, columns...)
	return o, err
}

// values returns the rows' values at an unconstrained position.
func (o *priorTerms) values(position []float64) ([]float64, error) {
	e, err := chain.NewEvaluator(o.engine, o.cut.Values, o.columns...)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	out, err := e.At(position)
	if err != nil {
		return nil, err
	}
	return out[0].Float64s(), nil
}

// at returns the terms with their gradient and Hessian.
func (o *priorTerms) at(x []float64) (mapreduce.Sum, error) {
	r, err := o.eval.At(x)
	if err != nil {
		return mapreduce.Sum{}, err
	}
	return mapreduce.Sum{Value: r[0].Float64s()[0], Gradient: r[1].Float64s(), Hessian: r[2].Float64s()}, nil
}

func (o *priorTerms) close() { o.eval.Close() }
