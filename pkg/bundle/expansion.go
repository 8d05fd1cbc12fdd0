package bundle

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Surrogate gives access to the rows that a bundle's LogDensity does not evaluate. If a second-order expansion replaces
// them, the model's log density is LogDensity + Sum(Values) - Expansion(Values). Otherwise it is LogDensity +
// Sum(Values), which Whole computes.
type Surrogate struct {
	// Values: (position, columns…) → f[P], the quantities through which the rows depend on the position.
	Values *tensor.Func
	// Expansion: (values f[P], columns…) → f[], LogDensity's approximation of the sum over rows; nil if it omits them.
	Expansion *tensor.Func
	// Whole: (position, sum f[], its gradient f[P] with respect to values, columns…) → (log density f[], gradient
	// f[D]), given the rows' sum computed elsewhere; nil if LogDensity has an expansion.
	Whole *tensor.Func
	// Sum: (values f[P], rows i32[], shared…, columns…) → f[], the sum over the rows in columns of the height for which
	// it was traced.
	Sum *tensor.Func
	// AnyRows is Sum for a device, in the form of reduce.Cut.Pattern. It is nil in the jobs of older versions.
	AnyRows *tensor.Func
	// Shared and Columns name the columns that Sum takes.
	Shared, Columns []string
	Rows            int // total number of rows
	// Estimate: (position, columns…, m rows of each of Columns…) → (log density f[], its variance f[], gradient f[D]),
	// with the sum over rows estimated from those m. It is nil unless Reduced.Estimate has set it.
	Estimate *tensor.Func
	// Before precomputes the position-independent functions of the subsample's rows, which Estimate takes as extra
	// arguments. It takes Estimate's other arguments, and is nil if there is little to precompute.
	Before *tensor.Func
	// At holds the coefficients of Expansion. It is not serialised.
	At *Expansion

	taylor *taylor      // locates At among the columns
	rest   *tensor.Func // (position, columns…) → f[], the log density without the rows
}

// Expansion approximates a sum over rows. It evaluates ExactRows, and replaces all other rows by their second-order Taylor
// expansion about Centre, a vector of length P.
type Expansion struct {
	Centre   []float64 `json:"centre"`
	Value    float64   `json:"value"`
	Gradient []float64 `json:"gradient"`
	// Hessian is a symmetric matrix of P·P elements. If it is nil, Entries holds the nonzero elements of its lower triangle,
	// and Positions holds row·P + column for each.
	Hessian   []float64 `json:"hessian,omitempty"`
	Positions []int64   `json:"positions,omitempty"`
	Entries   []float64 `json:"entries,omitempty"`

	ExactRows []int    `json:"exact_rows,omitempty"` // ascending indices
	ExactData [][]byte `json:"exact_data,omitempty"` // those rows of each of Surrogate.Columns
	// Subsample is the number of rows that estimate the expansion's error well enough; 0 if it is unknown.
	Subsample int `json:"subsample,omitempty"`
	// Covariance approximates that of the posterior on unconstrained space, where warmup couldn't estimate it; otherwise nil.
	Covariance [][]float64 `json:"covariance,omitempty"`
}

// Finder chooses the centre and computes the expansion of a cut's sum over rows. s has Sum and the names of its
// columns, which are among columns.
type Finder func(s *Surrogate, columns []dataset.Column) (*Expansion, error)

// Expand returns r with the rows of a cut replaced by a Taylor expansion. The exact sum is computed in chunks of at
// most height rows.
func (r *Reduced) Expand(c *reduce.Cut, height int, find Finder) (*Reduced, error) {
	out, b := *r, *r.Bundle
	out.Bundle = &b
	known := len(r.added)
	s, err := out.rowsOf(c, height)
	if err != nil {
		return nil, err
	}
	x, err := find(s, out.Columns)
	if err != nil {
		return nil, err
	}
	if err := x.check(c); err != nil {
		return nil, fmt.Errorf("model %s: %w", r.Manifest.Model, err)
	}
	s.At = x
	if s.rest, err = out.wider(c.Rest, known); err != nil {
		return nil, err
	}
	if s.rest, err = out.once(s.rest); err != nil { // whether all rows are in the support, for example
		return nil, err
	}
	before := len(out.added)
	if s.taylor, err = out.addTaylor(c, s); err != nil {
		return nil, err
	}
	if s.Values, err = out.wider(c.Values, known); err != nil {
		return nil, err
	}
	if s.Expansion, err = out.expansion(s.taylor); err != nil {
		return nil, err
	}
	if s.rest, err = out.wider(s.rest, before); err != nil {
		return nil, err
	}
	density, err := expanded(s)
	if err != nil {
		return nil, err
	}
	for _, f := range []**tensor.Func{&b.Constrain, &b.Init, &b.SiteLogDensity} {
		if *f, err = out.wider(*f, known); err != nil {
			return nil, err
		}
	}
	b.Surrogate, b.Manifest.Columns, b.LogDensity = s, ColumnInfos(out.Columns), simplify.Run(density)
	out.read(b.LogDensity, 1)
	return &out, nil
}

// rowsOf returns the program of a cut's rows, and adds the columns that it takes and r lacks.
func (r *Reduced) rowsOf(c *reduce.Cut, height int) (*Surrogate, error) {
	names := func(arrays []*tensor.Array, param func(i int) int) (out []string) {
		for i, a := range arrays {
			if p := param(i); p > 0 {
				out = append(out, r.Columns[p-1].Name)
				continue
			}
			out = append(out, r.addColumn(a))
			if a.DType == tensor.F64 { // the cut shares the new column's memory, which frees its own copy
				arrays[i] = r.Columns[len(r.Columns)-1].Shared()
			}
		}
		return out
	}
	s := &Surrogate{Rows: c.Rows, Shared: names(c.Shared, c.SharedParam), Columns: names(c.Columns, c.ColumnParam)}
	var err error
	if s.Sum, err = c.Sum(height); err != nil {
		return nil, err
	}
	s.AnyRows, err = c.Pattern()
	return s, err
}

// addColumn adds a column and returns its name.
func (r *Reduced) addColumn(a *tensor.Array) string {
	return r.addNamedColumn(fmt.Sprint(reducedPrefix, len(r.added)), a)
}

func (r *Reduced) addNamedColumn(name string, a *tensor.Array) string {
	c := dataset.ColumnOf(name, a)
	r.added = append(r.added[:len(r.added):len(r.added)], c.Param())
	r.Columns = append(r.Columns[:len(r.Columns):len(r.Columns)], c)
	return c.Name
}

// expansion traces Surrogate.Expansion. Its gradient takes one product with the Hessian, as its value does.
func (r *Reduced) expansion(t *taylor) (*tensor.Func, error) {
	at := r.Columns[t.first]
	in := []tensor.Param{{Name: "values", DType: at.DType, Shape: at.Shape, Finite: true}}
	for _, c := range r.Columns {
		p := c.Param()
		p.Name = DataPrefix + p.Name
		in = append(in, p)
	}
	f, err := tensor.Trace("expansion", at.DType, in, func(v []tensor.Value) []tensor.Value {
		columns := v[1:]
		centre, gradient, value := t.coefficients(columns)
		d := v[0].Sub(centre)
		turn := tensor.Emit(tensor.OpStopGradient, nil, t.hessianTimes(columns, d))
		still := tensor.Emit(tensor.OpStopGradient, nil, d)
		sum := gradient.Add(turn).Mul(d).Sum().Sub(turn.Mul(still).Sum().Mul(0.5)).Add(value)
		return []tensor.Value{t.addExactRows(columns, v[0], sum)}
	})
	if err != nil {
		return nil, err
	}
	f.Out[0].Name = "expansion"
	return f, nil
}

// expanded returns the log density and its gradient with the rows replaced by the expansion.
func expanded(s *Surrogate) (*tensor.Func, error) {
	f, err := tensor.TraceLike(s.rest, func(args []tensor.Value) []tensor.Value {
		values := s.Values.ApplyWith(nil, args...)
		about := append(values, args[1:]...)
		return []tensor.Value{s.rest.ApplyWith(nil, args...)[0].Add(s.Expansion.ApplyWith(nil, about...)[0])}
	})
	if err != nil {
		return nil, err
	}
	g, err := grad.ValueAndGrad(f, 0)
	if err != nil {
		return nil, err
	}
	g.Name, g.Out[0].Name, g.Out[1].Name = "log_density", "log_density", "gradient"
	return g, nil
}
