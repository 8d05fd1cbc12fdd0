package surrogate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/grad"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
)

// MostValues is the most numbers through which parameters may reach the rows: a step of a chain takes their square, and a pass for the Hessian
// as many gradients.
const MostValues = 2000

// Of returns a model's bundle with an expansion in the place of the rows of its largest plate. So many threads share the passes over them.
// known is the expansion of a run that goes on, nil where there is none yet.
func Of(ctx context.Context, eng engine.Engine, r *bundle.Reduced, threads int, known *bundle.Expansion) (*bundle.Reduced, error) {
	c, err := r.Cut("")
	if err != nil {
		return nil, err
	}
	return expand(ctx, eng, r, c, nil, threads, known)
}

// Transitions returns how many of them chains make on a bundle's expansion between two passes over the rows: more where they are cheap. A gradient takes
// the square of the numbers that reach the rows.
func Transitions(r *bundle.Reduced) int {
	const most, share = 5, 1000
	return min(max(1, share/max(1, len(r.Surrogate.At.Centre))), most)
}

// Rows are the rows of a model whose columns have no elements, since memory holds only some of them at a time.
type Rows struct {
	Table  shards.Table // what the rows take, in the order of the cut's columns
	Totals []float64    // of bundle.Reduced.CutMany
}

// OfMany is Of for such a model.
func OfMany(ctx context.Context, eng engine.Engine, r *bundle.Reduced, rows *Rows, threads int, known *bundle.Expansion) (*bundle.Reduced, error) {
	c, err := r.CutMany(rows.Totals)
	if err != nil {
		return nil, err
	}
	return expand(ctx, eng, r, c, rows.Table, threads, known)
}

// DefaultRows is how many rows estimate a likelihood where nothing else is said: with expansions of the second degree that is enough for most
// regressions, and the summary tells where it isn't.
const DefaultRows = 1000

// Subsample says which rows estimate the likelihood of all.
type Subsample struct {
	Plate  string // "": the one with the most rows
	Size   int    // a multiple of Blocks, or the next one is taken; 0: DefaultRows, or half of the plate
	Blocks int    // of which a draw replaces one; no more than there are rows
	Proxy  bundle.Proxy
}

// Estimated is Of for a plate, or with rows OfMany, with the program that estimates the log density from some of its rows. It sets what s leaves open.
func Estimated(ctx context.Context, eng engine.Engine, r *bundle.Reduced, rows *Rows, threads int, known *bundle.Expansion, s *Subsample) (*bundle.Reduced, error) {
	c, table, err := CutOf(r, rows, s.Plate)
	if err != nil {
		return nil, err
	}
	if err := s.fit(c.Rows); err != nil {
		return nil, err
	}
	if own := r.PlateOf(c); s.Plate == "" {
		s.Plate = own
	} else if rows != nil && s.Plate != own {
		return nil, fmt.Errorf("plate %q: the rows that don't fit in memory are those of %q, and the subsample is to be of them", s.Plate, own)
	}
	out, err := expand(ctx, eng, r, c, table, threads, known)
	if err != nil {
		return nil, err
	}
	return out, out.Estimate(c, s.Size, s.Proxy)
}

// CutOf cuts out a plate's rows, "" being the one with the most; table has those that aren't in memory.
func CutOf(r *bundle.Reduced, rows *Rows, plate string) (c *reduce.Cut, table shards.Table, err error) {
	if rows == nil {
		c, err = r.Cut(plate)
		return c, nil, err
	}
	c, err = r.CutMany(rows.Totals)
	return c, rows.Table, err
}

// fit sets the size of a subsample of so many rows.
func (s *Subsample) fit(rows int) error {
	if s.Size == 0 {
		s.Size = min(DefaultRows, rows/2)
		s.Blocks = max(1, min(s.Blocks, s.Size))
		s.Size -= s.Size % s.Blocks
	}
	s.Blocks = min(s.Blocks, s.Size)
	switch whole := (s.Size + s.Blocks - 1) / s.Blocks * s.Blocks; { // all blocks are equally large
	case s.Size < 2:
		return fmt.Errorf("a plate of %d rows is too small for a subsample: use nuts, which takes them all", rows)
	case s.Size >= rows:
		return fmt.Errorf("a subsample of %d rows, where there are %d: use nuts, which takes them all", s.Size, rows)
	case whole < rows:
		s.Size = whole
	default: // rounded down instead
		s.Size -= s.Size % s.Blocks
	}
	return nil
}

// expand expands the rows of a cut, which are in r's columns where there is no table.
func expand(ctx context.Context, eng engine.Engine, r *bundle.Reduced, c *reduce.Cut, table shards.Table, threads int, known *bundle.Expansion) (*bundle.Reduced, error) {
	if p := c.Values.Out[0].Shape[0]; p > MostValues {
		return nil, fmt.Errorf("%d numbers reach the rows, and an expansion has their square: at most %d", p, MostValues)
	}
	if known != nil {
		return r.Expand(c, min(c.Rows, chain.ShardRows), func(*bundle.Surrogate, []dataset.Column) (*bundle.Expansion, error) { return known, nil })
	}
	own, err := newOwn(eng, c, r.Columns)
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
		start, err := own.start()
		if err != nil {
			return nil, err
		}
		f := &fit{ctx: ctx, rows: p, own: own, n: len(start), count: c.Rows}
		if start, f.penalty, err = f.approach(p, c.Rows, start); err != nil {
			return nil, err
		}
		return f.find(start)
	})
}

// own evaluates the terms of the rest that depend on the rows' values alone: where there are such, the prior among them, they decide too where the
// likelihood is largest.
type own struct {
	cut     *reduce.Cut
	engine  engine.Engine
	columns []dataset.Column
	eval    *chain.Evaluator
	float   tensor.DType
}

func newOwn(eng engine.Engine, c *reduce.Cut, columns []dataset.Column) (*own, error) {
	f, err := grad.Hessian(c.Own, 0)
	if err != nil {
		return nil, err
	}
	o := &own{cut: c, engine: eng, columns: columns, float: f.Float}
	o.eval, err = o.evaluator(f)
	return o, err
}

// evaluator returns one of a program whose parameters after the first are all columns, with the data in it.
func (o *own) evaluator(f *tensor.Func) (*chain.Evaluator, error) {
	f, kept := simplify.Used(f, 1)
	e, err := chain.NewEvaluator(o.engine, f)
	if err != nil {
		return nil, err
	}
	for i, k := range kept {
		if err := e.Put(1+i, o.columns[k-1].Bytes); err != nil {
			return nil, errors.Join(err, e.Close())
		}
	}
	return e, nil
}

// start returns the values where all unconstrained parameters are 0.
func (o *own) start() ([]float64, error) {
	e, err := o.evaluator(o.cut.Values)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	if err := e.Run(); err != nil {
		return nil, err
	}
	return e.Results()[0].Float64s(), nil
}

// at returns the terms, their gradient and Hessian.
func (o *own) at(x []float64) (mapreduce.Sum, error) {
	if err := errors.Join(o.eval.Put(0, engine.Bytes(tensor.ArrayOf(o.float, []int{len(x)}, x))), o.eval.Run()); err != nil {
		return mapreduce.Sum{}, err
	}
	r := o.eval.Results()
	return mapreduce.Sum{Value: r[0].Float64s()[0], Gradient: r[1].Float64s(), Hessian: slices.Clone(r[2].Float64s())}, nil
}

func (o *own) close() { o.eval.Close() }
