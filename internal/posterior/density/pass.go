package density

// This file evaluates the density of tall data by passes over their shards.

import (
	"context"
	"errors"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// allRows evaluates a density on all rows.
type allRows struct {
	ctx     context.Context
	engine  engine.Engine
	outside *bundle.Reduced // the model without its rows
	table   shards.Table
	threads int
	later   []pass.Order // see Options.LaterOrders

	mu            sync.Mutex
	rows          *pass.Holder      // nil unless the pass is open
	values, whole *compiled.Session // see bundle.Surrogate
}

// at implements Tall.Pass.
func (p *allRows) at(positions [][]float64) (values []float64, gradients [][]float64, _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, sums, err := p.sums(pass.Gradient, positions)
	if err != nil {
		return nil, nil, err
	}
	for i, sum := range sums {
		out, err := p.whole.Call(vec.Vector(positions[i]), tensor.ArrayOf(tensor.F64, nil, []float64{sum.Value}), vec.Vector(sum.Gradient))
		if err != nil {
			return nil, nil, err
		}
		values = append(values, out[0].Float64s()[0])
		gradients = append(gradients, out[1].Float64s())
	}
	return values, gradients, nil
}

// logDensities implements Tall.Values.
func (p *allRows) logDensities(positions [][]float64) (values []float64, _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	inputs, sums, err := p.sums(pass.Value, positions)
	if err != nil {
		return nil, err
	}
	for i, sum := range sums {
		noGradient := make([]float64, len(inputs[i]))
		out, err := p.whole.Call(vec.Vector(positions[i]), tensor.ArrayOf(tensor.F64, nil, []float64{sum.Value}), vec.Vector(noGradient))
		if err != nil {
			return nil, err
		}
		values = append(values, out[0].Float64s()[0])
	}
	return values, nil
}

// sums returns the cut's values at some positions, and the sums over the rows there. The caller holds mu.
func (p *allRows) sums(order pass.Order, positions [][]float64) (inputs [][]float64, sums []pass.Sum, err error) {
	if p.rows == nil {
		if err := p.open(); err != nil {
			return nil, nil, errors.Join(err, p.release())
		}
	}
	for _, position := range positions {
		out, err := p.values.Call(vec.Vector(position))
		if err != nil {
			return nil, nil, err
		}
		inputs = append(inputs, out[0].Float64s())
	}
	sums, err = p.rows.Sums(p.ctx, order, inputs)
	return inputs, sums, p.rows.Blame(p.ctx, err)
}

// open compiles the programs. They are promoted after the cut, because the table has that cut's columns.
func (p *allRows) open() (err error) {
	r := p.outside
	compile := func(f *tensor.Func) (*compiled.Session, error) {
		f, err := PromoteFunc(f, len(r.Columns))
		if err != nil {
			return nil, err
		}
		return compiled.Open(engines.Host(), f, r.Columns)
	}
	s := new(*r.Surrogate)
	if p.values, err = compile(s.Values); err != nil {
		return err
	}
	if p.whole, err = compile(s.Whole); err != nil {
		return err
	}
	if s.Sum, err = PromoteFunc(s.Sum, len(s.Shared)+len(s.Columns)); err != nil {
		return err
	}
	if s.AnyRows, err = PromoteFunc(s.AnyRows, len(s.Shared)+len(s.Columns)); err != nil {
		return err
	}
	if p.rows, err = pass.ResidenceOf(p.ctx).NewPass(p.engineFor(s), s, r.Columns, p.table, p.threads); err != nil {
		return err
	}
	p.rows.CompileAhead(p.later...)
	return nil
}

// minDeviceSeconds is the static bound on the time of a gradient on one core from which a device makes the passes. A fit takes
// some hundred, which then repay the two seconds of compiling them. It is that of about half a million rows with two factors.
const minDeviceSeconds = 0.05

// engineFor returns the engine of the passes. Peers can repeat only the host's sums.
func (p *allRows) engineFor(s *bundle.Surrogate) engine.Engine {
	if _, hasPeers := p.table.(pass.Distributor); hasPeers || p.engine == nil || !engines.OnDevice(p.engine) {
		return engines.Host()
	}
	if pass.Work(s, 1).Seconds < minDeviceSeconds {
		return engines.Host()
	}
	return p.engine
}

func (p *allRows) close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.release()
}

// release frees whatever is open. The caller holds mu.
func (p *allRows) release() error {
	err := errors.Join(p.values.Close(), p.whole.Close())
	if p.rows != nil {
		err = errors.Join(err, p.rows.Close())
	}
	p.rows, p.values, p.whole = nil, nil, nil
	return err
}
