package posterior

// This file builds the density of rows that do not fit in memory.

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
)

// Streamed returns the density of an out-of-core model m of any precision. table has the columns of its cut c, and all
// its shards have been added to s. ctx and threads apply to each Pass.
func Streamed(ctx context.Context, m *bundle.Reduced, c *reduce.Cut, table shards.Table, s *Sample, threads int) (*Density, error) {
	wide, err := Promote(m)
	if err != nil {
		return nil, err
	}
	sub, err := subsample(wide, c, len(s.rows), s.columns)
	if err != nil {
		return nil, err
	}
	drop := func(f *tensor.Func) (*tensor.Func, error) {
		end := len(f.In) - len(s.columns)
		return dropParams(f, end-len(m.Columns), end)
	}
	b, err := variant(sub.Bundle, s.columns, drop)
	if err != nil {
		return nil, err
	}
	if b.Density, err = drop(sub.Density); err != nil {
		return nil, err
	}
	if b.LogDensity, err = drop(sub.LogDensity); err != nil {
		return nil, err
	}
	run, err := b.Reduce(s.columns, false)
	if err != nil {
		return nil, err
	}
	p := &pass{ctx: ctx, model: m, cut: c, table: table, threads: threads}
	weight := float64(c.Rows) / float64(len(s.rows))
	return &Density{Model: b.Whole(s.columns), Run: run, Subsample: run, Weight: weight, Pass: p.at, pass: p}, nil
}

// dropParams returns f without the parameters in [from, to). A result that depends on them becomes a scalar NaN.
func dropParams(f *tensor.Func, from, to int) (*tensor.Func, error) {
	f = simplify.Run(f)
	lost := map[*tensor.Node]bool{}
	isLost := func(v tensor.Value) bool { return lost[v.Node()] }
	for _, v := range f.Body.Params[from:to] {
		lost[v.Node()] = true
	}
	kept := &tensor.Region{Params: slices.Concat(f.Body.Params[:from], f.Body.Params[to:])}
	for _, n := range f.Body.Nodes {
		lost[n] = slices.ContainsFunc(n.Inputs(), isLost)
		if !lost[n] {
			kept.Nodes = append(kept.Nodes, n)
		}
	}
	g, err := retrace(f, slices.Concat(f.In[:from], f.In[to:]), func(args []tensor.Value) (out []tensor.Value) {
		env := tensor.Env{}
		tensor.CopyRegion(kept, env, args, nil)
		for _, v := range f.Body.Results {
			if isLost(v) {
				env[v] = tensor.In(args[0], math.NaN())
			}
			out = append(out, env[v])
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	return simplify.Run(g), nil // removes the broadcasts to all rows, which are now unused
}

// pass evaluates a density on all streamed rows.
type pass struct {
	ctx     context.Context
	model   *bundle.Reduced
	cut     *reduce.Cut
	table   shards.Table
	threads int

	mu            sync.Mutex
	rows          *mapreduce.Holder // nil unless the pass is open
	values, whole *compiled.Session // see bundle.Surrogate
}

// at implements Density.Pass.
func (p *pass) at(position []float64) (value float64, gradient []float64, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rows == nil {
		if err := p.open(); err != nil {
			return 0, nil, errors.Join(err, p.release())
		}
	}
	x := vector(position)
	values, err := p.values.Call(x)
	if err != nil {
		return 0, nil, err
	}
	sums, err := p.rows.Sums(p.ctx, mapreduce.Gradient, [][]float64{values[0].Float64s()})
	if err != nil {
		return 0, nil, err
	}
	sum := tensor.ArrayOf(tensor.F64, nil, []float64{sums[0].Value})
	out, err := p.whole.Call(x, sum, vector(sums[0].Gradient))
	if err != nil {
		return 0, nil, err
	}
	return out[0].Float64s()[0], out[1].Float64s(), nil
}

func vector(x []float64) *tensor.Array { return tensor.ArrayOf(tensor.F64, []int{len(x)}, x) }

// open compiles the programs. They are promoted after the cut, because the table has that cut's columns.
func (p *pass) open() error {
	r, err := p.model.Outside(p.cut, min(p.cut.Rows, chain.ShardRows))
	if err != nil {
		return err
	}
	compile := func(f *tensor.Func) (*compiled.Session, error) {
		f, err := PromoteFunc(f, len(r.Columns))
		if err != nil {
			return nil, err
		}
		return compiled.Open(wasm.Engine{}, f, r.Columns)
	}
	s := r.Surrogate
	if p.values, err = compile(s.Values); err != nil {
		return err
	}
	if p.whole, err = compile(s.Whole); err != nil {
		return err
	}
	if s.Sum, err = PromoteFunc(s.Sum, len(s.Shared)+len(s.Columns)); err != nil {
		return err
	}
	p.rows, err = chain.NewPass(wasm.Engine{}, s, r.Columns, p.table, p.threads)
	return err
}

func (p *pass) close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.release()
}

// release frees whatever is open. The caller holds mu.
func (p *pass) release() error {
	err := errors.Join(p.values.Close(), p.whole.Close())
	if p.rows != nil {
		err = errors.Join(err, p.rows.Close())
	}
	p.rows, p.values, p.whole = nil, nil, nil
	return err
}
