package marginal

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// PullCoordinates returns the gradient in v of the log density of v, given the model's gradient in its position.
func PullCoordinates(env bundle.Env, coordinates *tensor.Func, v, gradient tensor.Value) tensor.Value {
	return PullBack(func(v tensor.Value) (position, logDet tensor.Value) {
		changed := env.Apply(coordinates, v)
		return changed[0], changed[1]
	}, v, gradient)
}

// PullBack is PullCoordinates for a change of coordinates that is yet to be traced.
func PullBack(change func(tensor.Value) (position, logDet tensor.Value), v, gradient tensor.Value) tensor.Value {
	_, pulled := grad.Of(func(v tensor.Value) tensor.Value {
		position, logDet := change(v)
		return position.Mul(gradient).Sum().Add(logDet)
	}, v)
	return pulled
}

// DataParams returns the parameters through which a program reads some columns.
func DataParams(columns []dataset.Column) (params []tensor.Param) {
	for _, c := range columns {
		p := c.Param()
		p.Name = bundle.DataPrefix + c.Name
		params = append(params, p)
	}
	return params
}

// DataEnv returns the environment in which columns have the given values.
func DataEnv(columns []dataset.Column, values []tensor.Value) bundle.Env {
	manifest := bundle.Manifest{Columns: bundle.ColumnInfos(columns)}
	return manifest.DataEnv(values)
}

// A Body traces a program, given its arguments before the columns.
type Body func(env bundle.Env, args []tensor.Value) []tensor.Value

// TraceWith traces a program whose last parameters are some columns.
func TraceWith(name string, in []tensor.Param, columns []dataset.Column, f Body) (*tensor.Func, error) {
	return tensor.Trace(name, tensor.F64, slices.Concat(in, DataParams(columns)), func(args []tensor.Value) []tensor.Value {
		return f(DataEnv(columns, args[len(in):]), args[:len(in)])
	})
}

// OpenPosition compiles f as a function of some coordinates. Either may be nil, for the identity.
func OpenPosition(run *bundle.Reduced, coordinates *tensor.Func, columns []dataset.Column, f *tensor.Func) (*compiled.Session, error) {
	program, err := TraceWith("values", run.LogDensity.In[:1], columns, func(env bundle.Env, args []tensor.Value) []tensor.Value {
		position := args[0]
		if coordinates != nil {
			position = env.Apply(coordinates, position)[0]
		}
		if f == nil {
			return []tensor.Value{position}
		}
		return env.Apply(f, position)
	})
	if err != nil {
		return nil, err
	}
	return compiled.Open(engines.Host(), program, columns)
}
