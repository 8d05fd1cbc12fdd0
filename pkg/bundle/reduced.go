package bundle

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/internal/compiler/subjects"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// Reduced is a bundle specialised to its data, whose log density reads sufficient statistics or distinct rows instead
// of all rows. Its programs take the model's columns followed by the added ones, so it runs wherever a bundle does.
type Reduced struct {
	*Bundle
	Columns []dataset.Column
	Read    []dataset.Column // the columns that the log density reads
	Sums    []reduce.Sum     // how the rows were reduced
	Parts   int              // of the rows or subjects, which several cores can compute at once; 0 unless they are divided
	added   []tensor.Param   // of the columns after the model's

	hoisting   hoisting
	hasLookups bool
}

// HasLookups reports whether r looks up the product of a sparse matrix.
func HasLookups(r *Reduced) bool { return r.hasLookups }

// hoisting is a log density before and after Reduce has turned its functions of the data into columns.
type hoisting struct{ before, after *tensor.Func }

// reducedPrefix begins the names of the columns that Reduce adds.
const reducedPrefix = "reduced:"

// Whole returns the bundle with its model's columns, unreduced.
func (b *Bundle) Whole(columns []dataset.Column) *Reduced {
	return &Reduced{Bundle: b, Columns: columns, Read: columns}
}

// Reduce specialises a bundle to its model's columns. It returns Whole if the log density must read all rows, or if
// sufficient statistics would be no smaller. The log density and its gradient are unchanged up to rounding.
func (b *Bundle) Reduce(columns []dataset.Column, mixed bool) (*Reduced, error) {
	return b.reduce(columns, mixed, reduce.Run)
}

// ReduceRows is Reduce without the lookups that replace products with sparse matrices.
func ReduceRows(b *Bundle, columns []dataset.Column, mixed bool) (*Reduced, error) {
	return b.reduce(columns, mixed, reduce.Rows)
}

func (b *Bundle) reduce(columns []dataset.Column, mixed bool, rewrite reduce.Rewrite) (*Reduced, error) {
	if len(b.LogDensity.In) != 1+len(columns) { // it takes indices of subsamples
		return b.Whole(columns), nil
	}
	r := b.Whole(columns)
	density, err := r.sums(mixed, rewrite)
	if err != nil {
		return nil, err
	}
	r.hoisting.before = density
	if density, err = r.once(density); err != nil {
		return nil, err
	}
	known := len(r.added)
	constrain, err := r.wider(b.Constrain, 0)
	if err != nil {
		return nil, err
	}
	if constrain, err = r.once(constrain); err != nil || len(r.added) == 0 && density == b.LogDensity {
		return r, err
	}
	if density, err = r.wider(density, known); err != nil {
		return nil, err
	}
	if !hasCall(density.Body) { // a device engine may have its own implementation of the call
		density = simplify.Run(density)
	}
	r.hoisting.after = density
	return r, r.take(density, constrain)
}

// Arrange returns r with the rows of a large data set sorted and split for a fast pass (see reduce.Arrange), or r itself
// if there are none. The log density and its gradient are unchanged up to rounding. It comes last: the result's rows
// cannot be cut from the rest any more.
func (r *Reduced) Arrange() (*Reduced, error) {
	if len(r.LogDensity.In) != 1+len(r.Columns) || !slices.ContainsFunc(r.Read, isLong) {
		return r, nil
	}
	a, err := reduce.Arrange(simplify.Run(r.LogDensity), r.array)
	if a == nil || err != nil {
		return r, err
	}
	return r.replaced(r.LogDensity, a.Func, a.Data, a.Parts)
}

// DivideSubjects returns r with independent subjects, such as patients with an ODE each, divided into parts for several
// cores, or r itself if there are none. Without loops they are the units of large arrays, unless Arrange has divided the rows.
// Results are unchanged up to rounding. It comes after Arrange.
func (r *Reduced) DivideSubjects() (*Reduced, error) {
	if len(r.LogDensity.In) != 1+len(r.Columns) || (r.Parts > 1 && !subjects.HasLoop(r.LogDensity)) {
		return r, nil
	}
	d, err := subjects.Divide(r.LogDensity, r.array)
	if d == nil || err != nil {
		return r, err
	}
	if r, err = r.replaced(r.LogDensity, d.Func, d.Data, d.Parts); err != nil {
		return nil, err
	}
	if d, err = subjects.Divide(r.Constrain, r.array); d == nil || err != nil { // stored solutions cost a forward pass for each draw
		return r, err
	}
	return r.replaced(r.Constrain, d.Func, d.Data, r.Parts)
}

// replaced returns r with f instead of the program old. f takes more data, and the other programs are widened to match.
func (r *Reduced) replaced(old, f *tensor.Func, data []*tensor.Array, parts int) (_ *Reduced, err error) {
	out, b := *r, *r.Bundle
	out.Bundle, out.added, out.Parts = &b, slices.Clip(r.added), max(r.Parts, parts)
	out.add(f, data)
	for _, program := range []**tensor.Func{&b.LogDensity, &b.Constrain, &b.Init, &b.SiteLogDensity} {
		if *program == old {
			*program = simplify.Run(f)
		} else if *program, err = out.wider(*program, len(r.added)); err != nil {
			return nil, err
		}
	}
	b.Manifest.Columns = ColumnInfos(out.Columns)
	out.read(b.LogDensity, 1)
	return &out, nil
}

// isLong reports whether a column has enough elements for Arrange.
func isLong(c dataset.Column) bool { return tensor.NumElements(c.Shape) >= reduce.MinArrangedRows }

// once hoists the data-only computations of f into new columns.
func (r *Reduced) once(f *tensor.Func) (*tensor.Func, error) {
	f, data, err := reduce.HoistData(f, r.array)
	if err == nil {
		r.add(f, data)
	}
	return f, err
}

// array returns the column for a parameter of the log density after the position, without copying if possible.
func (r *Reduced) array(param int) *tensor.Array { return r.Columns[param-1].Shared() }

// add adds columns, which the last parameters of f take.
func (r *Reduced) add(f *tensor.Func, data []*tensor.Array) {
	first := 0 // more than len(r.added) if the model is a subsample of a reduced one
	for _, c := range r.Columns {
		if strings.HasPrefix(c.Name, reducedPrefix) {
			first++
		}
	}
	for i, a := range data {
		c := dataset.ColumnOf(fmt.Sprint(reducedPrefix, first+i), a)
		f.In[len(f.In)-len(data)+i].Name = DataPrefix + c.Name
		r.added = append(r.added, c.Param())
		r.Columns = append(r.Columns[:len(r.Columns):len(r.Columns)], c)
	}
}

// sums returns LogDensity rewritten to use sufficient statistics, if that pays off, and adds their columns.
func (r *Reduced) sums(mixed bool, rewrite reduce.Rewrite) (*tensor.Func, error) {
	if r.Density == nil && hasCall(r.LogDensity.Body) {
		return r.LogDensity, nil // keep custom derivatives, which exist because they are faster
	}
	f, err := r.PlainDensity()
	if err != nil {
		return nil, err
	}
	s, err := rewrite(f, r.array)
	if s == nil || err != nil {
		return r.LogDensity, err
	}
	if r.Density == nil && s.Func.Body.Contains(tensor.OpWhile) {
		return r.LogDensity, nil // JAX's gradients of its scans and special functions are faster than those of their loops
	}
	g, err := WithGradient(s.Func, mixed && r.Density != nil)
	if err != nil && r.Density == nil {
		return r.LogDensity, nil
	}
	if err != nil {
		return nil, err
	}
	if r.Density == nil {
		if same, err := r.agrees(g, s.Data); err != nil || !same {
			return r.LogDensity, err
		}
	}
	r.Sums, r.hasLookups = s.Sums, s.Lookups > 0
	r.add(g, s.Data)
	return g, nil
}

func hasCall(r *tensor.Region) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool {
		custom := n.Op == tensor.OpCall && n.Attr.Custom != nil && !solver.IsShortcut(n)
		return custom || slices.ContainsFunc(n.Regions, hasCall)
	})
}

// take installs density and constrain, which take all columns, and widens the chains' other programs to match.
func (r *Reduced) take(density, constrain *tensor.Func) (err error) {
	r.read(density, 1)
	b := *r.Bundle
	b.Manifest.Columns, b.LogDensity, b.Constrain = ColumnInfos(r.Columns), density, constrain
	if b.Init, err = r.Take(b.Init); err != nil {
		return err
	}
	b.SiteLogDensity, err = r.Take(b.SiteLogDensity)
	r.Bundle = &b
	return err
}

// read sets Read to the columns that density uses. first is the parameter index of the first column.
func (r *Reduced) read(density *tensor.Func, first int) {
	used := usedBy(density)
	r.Read = nil
	for i, c := range r.Columns {
		if used[density.Body.Params[first+i]] {
			r.Read = append(r.Read, c)
		}
	}
}

// usedBy returns the Values that a program's instructions take.
func usedBy(f *tensor.Func) map[tensor.Value]bool {
	used := map[tensor.Value]bool{}
	var mark func(r *tensor.Region)
	mark = func(r *tensor.Region) {
		for _, n := range r.Nodes {
			for _, v := range n.In {
				used[v] = true
			}
			for _, inner := range n.Regions {
				mark(inner)
			}
		}
	}
	mark(f.Body)
	return used
}

// Take widens a program whose last parameters are the model's columns so that it takes r's columns.
func (r *Reduced) Take(f *tensor.Func) (*tensor.Func, error) { return r.wider(f, 0) }

// wider widens a program that takes only the first known added columns so that it takes all.
func (r *Reduced) wider(f *tensor.Func, known int) (*tensor.Func, error) {
	if len(r.added) == known {
		return f, nil
	}
	params := slices.Clone(f.In)
	for _, p := range r.added[known:] {
		p.Name = DataPrefix + p.Name
		params = append(params, p)
	}
	g, err := tensor.Trace(f.Name, f.Float, params, func(args []tensor.Value) []tensor.Value { return f.ApplyWith(nil, args[:len(f.In)]...) })
	if err != nil {
		return nil, err
	}
	copy(g.Out, f.Out)
	return g, nil
}

// PlainDensity returns the log density without its gradient: Density if there is one, else the first result of
// LogDensity.
func (b *Bundle) PlainDensity() (*tensor.Func, error) {
	if b.Density != nil {
		return b.Density, nil
	}
	f, err := tensor.TraceLike(b.LogDensity, func(args []tensor.Value) []tensor.Value { return b.LogDensity.ApplyWith(nil, args...)[:1] })
	if err != nil {
		return nil, err
	}
	return simplify.Run(f), nil
}

// Without Density, the gradient may come from custom rules that the log density does not reveal, so it is compared with
// the gradient of the reduced program.
const (
	comparedAt = 3    // positions, within ±1
	comparedTo = 1e-6 // relative to the largest derivative: f32 has no more digits after many rows
)

// agrees reports whether f, which takes more data than LogDensity, has the same gradients.
func (r *Reduced) agrees(f *tensor.Func, more []*tensor.Array) (bool, error) {
	data := make([]*tensor.Array, len(r.Columns))
	for i := range data {
		data[i] = r.array(1 + i)
	}
	at := make([]float64, r.Manifest.Dimension)
	for k := range comparedAt {
		for i := range at {
			at[i] = float64((i*(2*k+3)+5*k)%17-8) / 8
		}
		in := append([]*tensor.Array{tensor.ArrayOf(f.Float, []int{len(at)}, at)}, data...)
		want, err := eval.Run(r.LogDensity, in)
		if err != nil {
			return false, err
		}
		got, err := eval.Run(f, slices.Concat(in, more))
		if err != nil {
			return false, err
		}
		if !near(got[1].Float64s(), want[1].Float64s()) {
			return false, nil
		}
	}
	return true, nil
}

// near reports whether gradient x matches y within comparedTo, or y is not finite.
func near(x, y []float64) bool {
	largest, off := 0.0, 0.0
	for i := range y {
		largest, off = math.Max(largest, math.Abs(y[i])), math.Max(off, math.Abs(x[i]-y[i]))
	}
	return off <= comparedTo*math.Max(1, largest) || notFinite(largest)
}

func notFinite(x float64) bool { return math.IsNaN(x) || math.IsInf(x, 0) }
