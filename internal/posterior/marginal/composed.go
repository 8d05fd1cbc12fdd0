package marginal

// This file compiles a model's density in other coordinates: as one program, or around a call to a device.

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A Change traces the model's position for some coordinates v. finish traces a program's results, given the model's log density
// and gradient at that position.
type Change func(env bundle.Env, v tensor.Value) (position tensor.Value, finish func(logDensity, gradient tensor.Value) []tensor.Value)

// OpenChanged compiles a program (v, the run's columns…, columns…) that evaluates the run's density through a change. Closing d
// frees it.
func (d *Density) OpenChanged(name string, run *bundle.Reduced, columns []dataset.Column, change Change) *compiled.Session {
	s, err := d.openChanged(name, run, columns, change)
	d.Err = cmp.Or(d.Err, err)
	return s
}

func (d *Density) openChanged(name string, run *bundle.Reduced, columns []dataset.Column, change Change) (*compiled.Session, error) {
	columns = slices.Concat(run.Columns, columns)
	v := run.LogDensity.In[:1]
	device := d.device.For(run)
	if device == nil {
		f, err := TraceWith(name, v, columns, func(env bundle.Env, args []tensor.Value) []tensor.Value {
			position, finish := change(env, args[0])
			out := env.Apply(run.LogDensity, position)
			return finish(out[0], out[1])
		})
		if err != nil {
			return nil, err
		}
		return d.compile(f, columns)
	}
	before, err := TraceWith(name, v, columns, func(env bundle.Env, args []tensor.Value) []tensor.Value {
		position, _ := change(env, args[0])
		return []tensor.Value{position}
	})
	if err != nil {
		return nil, err
	}
	results := []tensor.Param{{Name: "log density", DType: tensor.F64}, {Name: "gradient", DType: tensor.F64, Shape: v[0].Shape}}
	after, err := TraceWith(name, slices.Concat(v, results), columns, func(env bundle.Env, args []tensor.Value) []tensor.Value {
		_, finish := change(env, args[0])
		return finish(args[1], args[2])
	})
	if err != nil {
		return nil, err
	}
	call := func(position []byte, results [][]byte) error {
		return device.Evaluate(density.Evaluation{Position: position, Value: results[0], Gradient: results[1]})
	}
	return d.programs.add(compiled.OpenAround(d.engine, before, call, after, columns))
}

// openInCoordinates compiles a run's density as a function of coordinates like those of structure.Structure, which may be nil. They
// read the given columns after the run's.
func (d *Density) openInCoordinates(run *bundle.Reduced, coordinates *tensor.Func, columns []dataset.Column) (*compiled.Session, error) {
	if coordinates == nil && d.device.For(run) == nil {
		return d.compile(run.LogDensity, run.Columns)
	}
	return d.openChanged(run.LogDensity.Name, run, columns, func(env bundle.Env, v tensor.Value) (tensor.Value, func(_, _ tensor.Value) []tensor.Value) {
		if coordinates == nil {
			return v, func(logDensity, gradient tensor.Value) []tensor.Value { return []tensor.Value{logDensity, gradient} }
		}
		changed := env.Apply(coordinates, v)
		return changed[0], func(logDensity, gradient tensor.Value) []tensor.Value {
			return []tensor.Value{logDensity.Add(changed[1]), PullCoordinates(env, coordinates, v, gradient)}
		}
	})
}
