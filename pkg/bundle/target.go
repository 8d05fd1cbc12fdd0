package bundle

import (
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Target is the log density that a kernel samples.
type Target struct {
	// LogDensity: (position f[D], more inputs named in Func.In) → (log density f[], gradient f[D]).
	LogDensity *tensor.Func
	// Surrogate is the bundle's, nil where LogDensity has no expansion in it.
	Surrogate *Surrogate
	// Apart means that the rows that Surrogate sums over are not among the program's inputs.
	Apart bool

	still []tensor.Value // set by Still.With
}

// Env holds what is fixed within a step: the data columns, the model's parameters without a prior, the values of discrete
// sites, the indices of subsampled plates, each by name, and the inverse temperature.
type Env struct {
	Data, Params, Discrete, Index map[string]tensor.Value
	Beta                          tensor.Value
	// Warming, bool[], is true during a warmup step.
	Warming tensor.Value
	// Early, bool[], is true while the chain is still converging to the posterior; absent if unknown.
	Early tensor.Value
	// Accelerator is true if the program is for a GPU or TPU, where extra arithmetic costs less than a loop.
	Accelerator bool

	// Held, f[D], holds the elements of the position that other kernels update, and Holds, bool[D], marks them.
	// Target.At treats the corresponding elements of its argument as standard normal dummies. Both are absent if one
	// kernel updates everything.
	Held, Holds tensor.Value

	// Sum is the contribution of the rows outside the program, at the position where the target is evaluated.
	Sum Sum

	rows  []tensor.Value // of Target.Estimate
	still []tensor.Value // of Target.At
}

// Dim returns the length of the position.
func (t Target) Dim() int { return t.LogDensity.In[0].Shape[0] }

// Float returns the float type of the position.
func (t Target) Float() tensor.DType { return t.LogDensity.Float }

// At computes, in the current trace, the log density f[] at a position f[D] and its gradient f[D]. It panics with
// *tensor.Error where e lacks an input.
func (t Target) At(e Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	f := t.LogDensity
	e.still = t.still
	if t.Outside() {
		f = t.Surrogate.Whole
	}
	if e.Held.IsValid() {
		out, spare := e.Apply(f, tensor.Select(e.Holds, e.Held, position)), tensor.Select(e.Holds, position, 0.0)
		return out[0].Sub(spare.Square().Sum().Mul(0.5)), tensor.Select(e.Holds, position.Neg(), out[1])
	}
	out := e.Apply(f, position)
	return out[0], out[1]
}

// Outside reports whether some rows are outside the program, with their contribution in Env.Sum.
func (t Target) Outside() bool { return t.Surrogate != nil && t.Surrogate.Whole != nil }

// Values returns the quantities f[P] through which the rows missing from LogDensity depend on a position.
func (t Target) Values(e Env, position tensor.Value) tensor.Value {
	return e.Apply(t.Surrogate.Values, position)[0]
}

// Expansion returns LogDensity's approximation f[] of the sum over those rows.
func (t Target) Expansion(e Env, values tensor.Value) tensor.Value {
	return e.Apply(t.Surrogate.Expansion, values)[0]
}

// Fetched reports whether rows must be fetched because the program does not hold them.
func (t Target) Fetched() bool { return t.Apart }

// Rows returns Estimate's row arguments for index, i32[m], or zeros if the rows must be fetched.
func (t Target) Rows(e Env, index tensor.Value) []tensor.Value {
	var out []tensor.Value
	if t.Apart {
		for _, p := range t.Surrogate.RowParams() {
			out = append(out, tensor.In(index, tensor.Zeros(p.DType, append([]int{index.Size()}, p.Shape[1:]...)...)))
		}
		return out
	}
	for _, name := range t.Surrogate.Columns {
		out = append(out, e.Data[name].At(index))
	}
	return out
}

// Ready precomputes Estimate's extra, position-independent arguments for rows: arrays with one row for each.
func (t Target) Ready(e Env, rows []tensor.Value, position tensor.Value) []tensor.Value {
	f := t.Surrogate.Before
	if f == nil {
		return nil
	}
	if first := len(f.In) - len(rows); f.In[first].Shape[0] != rows[0].Dim(0) {
		f = reduce.Resize(f, first, rows[0].Dim(0))
	}
	e.rows = rows
	return e.Apply(f, position)
}

// Estimate returns the log density estimated from a subsample of rows, its gradient and the estimate's variance.
func (t Target) Estimate(e Env, rows []tensor.Value, position tensor.Value) (logDensity, gradient, variance tensor.Value) {
	e.rows = rows
	out := e.Apply(t.Surrogate.Estimate, position)
	return out[0], out[2], out[1]
}

// Subsample returns the number of rows that a subsample is drawn from, and its size.
func (t Target) Subsample() (of, m int) {
	if t.Surrogate.Estimate == nil {
		tensor.Fail("estimate", "the model's bundle has none")
	}
	in := t.Surrogate.Estimate.In
	of = t.Surrogate.Rows
	for _, p := range in {
		if p.Name == skippedRows {
			of -= p.Shape[0]
		}
	}
	return of, in[len(in)-1].Shape[0]
}

// input returns the value of an input of the program, absent where e has none.
func (e Env) input(name string) tensor.Value {
	switch name {
	case beta:
		return e.Beta
	case sum:
		return e.Sum.Value
	case skippedRows:
		return e.Data[skippedRows]
	case slope:
		return e.Sum.Gradient
	}
	if rest, ok := strings.CutPrefix(name, rowPrefix); ok {
		i, _ := strconv.Atoi(rest)
		return e.rows[i]
	}
	if rest, ok := strings.CutPrefix(name, stillPrefix); ok {
		i, _ := strconv.Atoi(rest)
		return e.still[i]
	}
	for _, source := range []struct {
		prefix string
		values map[string]tensor.Value
	}{{DataPrefix, e.Data}, {ParamPrefix, e.Params}, {DiscretePrefix, e.Discrete}, {IndexPrefix, e.Index}} {
		if rest, ok := strings.CutPrefix(name, source.prefix); ok {
			return source.values[rest]
		}
	}
	return tensor.Value{}
}

// DataEnv returns the environment whose data are values, one for each column of the manifest in order.
func (m *Manifest) DataEnv(values []tensor.Value) Env {
	e := Env{Data: map[string]tensor.Value{}}
	for i, c := range m.Columns {
		e.Data[c.Name] = values[i]
	}
	return e
}
