package bundle

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// General is a bundle whose log density and Constrain read everything specific to a data set, its sufficient statistics
// and their constants, from one extra column. They are therefore compiled once for many data sets, and for any number
// of rows if they read only sufficient statistics. It is safe for concurrent use.
type General struct {
	*Reduced               // its last column is empty: For fills it
	Summed   bool          // whether the log density uses sufficient statistics
	numbers  *eval.Program // (position, the model's columns…) → the elements of that column; the position is not read
}

// generalColumn is the name of that column.
const generalColumn = reducedPrefix + "general"

// generalPart is one program of a General, which takes pieces of the extra column after the model's columns, together
// with the sources of those pieces.
type generalPart struct {
	rest      *tensor.Func
	before    *tensor.Func // computes the first pieces; nil without sufficient statistics
	constants []*tensor.Array
}

// General returns the General of an f64 bundle, given columns of the shapes that it takes. It returns nil if the bundle
// subsamples, has a guide or conditionals, or has custom derivatives.
func (b *Bundle) General(columns []dataset.Column) (*General, error) {
	if len(b.LogDensity.In) != 1+len(columns) || b.Density == nil || b.Conditionals != nil || b.Guide != (Guide{}) || hasCall(b.LogDensity.Body) || hasCall(b.Constrain.Body) {
		return nil, nil
	}
	density, err := partOf(b.Density, b.LogDensity, func(f *tensor.Func) (*tensor.Func, error) { return WithGradient(f, false) })
	if err != nil {
		return nil, err
	}
	constrain, err := partOf(b.Constrain, b.Constrain, func(f *tensor.Func) (*tensor.Func, error) { return f, nil })
	if err != nil {
		return nil, err
	}
	g := &General{Reduced: b.Whole(columns), Summed: density.before != nil}
	numbers, err := tensor.TraceLike(b.LogDensity, func(args []tensor.Value) []tensor.Value {
		spare := tensor.In(args[0], tensor.Zeros(tensor.F64, 1)) // so that there is a column where there are no pieces
		return []tensor.Value{tensor.Concat(0, slices.Concat(density.pieces(args), constrain.pieces(args), []any{spare})...)}
	})
	if err != nil {
		return nil, err
	}
	if g.numbers, err = eval.Compile(simplify.Run(numbers)); err != nil {
		return nil, err
	}
	column := dataset.Column{Name: generalColumn, DType: tensor.F64, Shape: numbers.Out[0].Shape}
	g.added, g.Columns = []tensor.Param{column.Param()}, append(slices.Clip(columns), column)
	at := 0
	var programs [2]*tensor.Func
	for i, part := range []generalPart{density, constrain} {
		if programs[i], err = part.taking(1+len(columns), column, &at); err != nil {
			return nil, err
		}
	}
	return g, g.take(programs[0], programs[1])
}

// partOf returns the part that computes whole, where whole is finish(f).
func partOf(f, whole *tensor.Func, finish func(*tensor.Func) (*tensor.Func, error)) (p generalPart, err error) {
	if p.before, p.rest, err = reduce.HoistSums(f); err != nil {
		return p, err
	}
	if p.before != nil && !slices.ContainsFunc(p.before.Out, func(o tensor.Param) bool { return o.DType != tensor.F64 && o.DType != tensor.Bool }) {
		for i := len(f.In); i < len(p.rest.In); i++ {
			p.rest.In[i].Finite = p.rest.In[i].DType == tensor.F64 // For guarantees it
		}
		if whole, err = finish(simplify.Run(p.rest)); err != nil {
			return p, err
		}
	} else {
		p.before = nil
	}
	p.rest, p.constants, err = reduce.LiftConstants(simplify.Run(whole))
	return p, err
}

// pieces computes the part's pieces of the column.
func (p generalPart) pieces(args []tensor.Value) (out []any) {
	var all []tensor.Value
	if p.before != nil {
		all = p.before.ApplyWith(nil, args...)
	}
	for _, a := range p.constants {
		all = append(all, tensor.In(args[0], a))
	}
	for _, v := range all {
		out = append(out, v.Convert(tensor.F64).Reshape(v.Size()))
	}
	return out
}

// taking returns the program with its parameters from first on replaced by column. It reads them from offset *at and
// advances *at.
func (p generalPart) taking(first int, column dataset.Column, at *int) (*tensor.Func, error) {
	last := column.Param()
	last.Name, last.Finite = DataPrefix+last.Name, true
	f, err := tensor.Trace(p.rest.Name, p.rest.Float, append(slices.Clip(p.rest.In[:first]), last), func(args []tensor.Value) []tensor.Value {
		in := slices.Clone(args[:first])
		for _, param := range p.rest.In[first:] {
			size := tensor.NumElements(param.Shape)
			piece := args[first].Slice(0, *at, *at+size).Reshape(param.Shape...)
			if param.DType == tensor.Bool {
				piece = piece.Ne(0.0)
			}
			in, *at = append(in, piece), *at+size
		}
		return p.rest.ApplyWith(nil, in...)
	})
	if err != nil {
		return nil, err
	}
	copy(f.Out, p.rest.Out)
	return simplify.Run(f), nil
}

// For returns the bundle for a data set's columns. It returns nil if a sufficient statistic is not finite, which can
// happen even with finite rows.
func (g *General) For(columns []dataset.Column) (*Reduced, error) {
	in := []*tensor.Array{tensor.NewArray(tensor.F64, g.LogDensity.In[0].Shape)}
	for _, c := range columns {
		in = append(in, c.Shared())
	}
	out, err := g.numbers.Run(in)
	if err != nil || slices.ContainsFunc(out[0].Float64s(), notFinite) {
		return nil, err
	}
	r := *g.Reduced
	r.Columns = append(slices.Clip(columns), dataset.ColumnOf(generalColumn, out[0]))
	r.read(r.LogDensity, 1)
	return &r, nil
}

// Code returns a key that is equal for General bundles whose chains run the same programs, regardless of the shapes of
// unread columns. It returns "" for other bundles. inits are their initialisation programs.
func (b *Bundle) Code(inits ...*tensor.Func) string {
	m := &b.Manifest
	if len(m.Columns) == 0 || m.Columns[len(m.Columns)-1].Name != generalColumn || b.Guide != (Guide{}) || b.Conditionals != nil || b.Surrogate != nil {
		return ""
	}
	var text strings.Builder
	for _, f := range append([]*tensor.Func{b.LogDensity, b.Constrain}, inits...) {
		used, kept := simplify.Used(f, len(f.In)-len(m.Columns))
		fmt.Fprint(&text, used.Digest(), kept)
	}
	for _, s := range m.Sites {
		if s.Kind != Observed && s.Kind != FactorSite {
			s.Constraint = "" // its text may depend on the data
			fmt.Fprint(&text, s)
		}
	}
	return text.String()
}
