package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// source is the program being rewritten. Its first parameter is the position, and the others are data.
type source struct {
	data   func(param int) *tensor.Array
	fixed  map[*tensor.Node]bool
	arrays map[*tensor.Node]*tensor.Array
	// position is valid only for HoistFixed and HoistSums, where the data are symbolic.
	position tensor.Value
	policy   hoistPolicy
	work     int // see baseWork

	derivations map[rowValue]derivation     // cache of derivationOf
	pieces      map[*tensor.Node]*piecewise // cache of piecewiseOf
}

func newSource(f *tensor.Func, data func(param int) *tensor.Array) *source {
	s := &source{data: data, fixed: map[*tensor.Node]bool{}, arrays: map[*tensor.Node]*tensor.Array{}}
	for _, p := range f.Body.Params[1:] {
		s.fixed[p.Node()] = true
	}
	for _, n := range f.Body.Nodes {
		s.classify(n)
	}
	return s
}

// classify records whether n is fixed. Its operands must already be classified.
func (s *source) classify(n *tensor.Node) {
	s.fixed[n] = n.Op != tensor.OpGet && !n.Op.HasRegions() && !slices.ContainsFunc(n.In, func(v tensor.Value) bool { return !s.fixed[v.Node()] })
}

// isFixed reports whether v depends only on the data. The results of loops and branches count as varying.
func (s *source) isFixed(v tensor.Value) bool { return s.fixed[v.Node()] }

// array returns the elements of a fixed Value.
func (s *source) array(v tensor.Value) *tensor.Array {
	n := v.Node()
	if a := s.arrays[n]; a != nil {
		return a
	}
	if s.needsBlocks(v) {
		s.arrays[n] = s.arrayInBlocks(v)
		return s.arrays[n]
	}
	in := make([]*tensor.Array, len(n.In))
	for i, x := range n.In {
		in[i] = s.array(x)
	}
	var a *tensor.Array
	switch n.Op {
	case tensor.OpParam:
		a = s.data(n.Attr.Index)
	case tensor.OpConst:
		a = n.Attr.Array
	default:
		a = mustFold(n.Op, n.Attr, in)
	}
	s.arrays[n] = a
	return a
}

// paramsOf returns the parameters that a fixed Value depends on.
func (s *source) paramsOf(v tensor.Value) (out []int) {
	seen := map[*tensor.Node]bool{}
	var look func(n *tensor.Node)
	look = func(n *tensor.Node) {
		if seen[n] {
			return
		}
		seen[n] = true
		if n.Op == tensor.OpParam {
			out = append(out, n.Attr.Index)
		}
		for _, in := range n.In {
			look(in.Node())
		}
	}
	look(v.Node())
	return out
}

// column holds one number per row: element i is x[first+i·step], negated if negative is set.
type column struct {
	x           []float64
	first, step int
	negative    bool
	formula     *formula // replaces x when the data are symbolic
}

// constant returns a column with the same number in every row.
func constant(x float64) column { return column{x: []float64{x}} }

func (c column) at(i int) float64 {
	if c.negative {
		return -c.x[c.first+i*c.step]
	}
	return c.x[c.first+i*c.step]
}

// same reports whether two columns share their memory or are the same constant.
func (c column) same(d column) bool {
	if c.formula != nil || d.formula != nil {
		return c.formula == d.formula
	}
	if c.step == 0 || d.step == 0 {
		return c.step == d.step && c.at(0) == d.at(0)
	}
	return &c.x[0] == &d.x[0] && c.first == d.first && c.step == d.step && c.negative == d.negative
}

// join applies op to two columns row by row.
func join(rows int, c, d column, op operation) column {
	if c.formula != nil || d.formula != nil {
		return formulaOf(func(e *emission) tensor.Value { return op.traced(e.column(c), e.column(d)) })
	}
	if c.step == 0 && d.step == 0 {
		return constant(op.of(c.at(0), d.at(0)))
	}
	out := make([]float64, rows)
	for i := range out {
		out[i] = op.of(c.at(i), d.at(i))
	}
	return column{x: out, step: 1}
}

// operation is a binary operation in two forms: on numbers and on traced Values.
type operation struct {
	of     func(x, y float64) float64
	traced func(x, y tensor.Value) tensor.Value
}

var (
	adding = operation{func(x, y float64) float64 { return x + y }, func(x, y tensor.Value) tensor.Value { return x.Add(y) }}
	times  = operation{func(x, y float64) float64 { return float64(x * y) }, func(x, y tensor.Value) tensor.Value { return x.Mul(y) }}
	over   = operation{func(x, y float64) float64 { return x / y }, func(x, y tensor.Value) tensor.Value { return x.Div(y) }}
	// maskedTimes is a product in which 0 times anything, even NaN, is 0.
	maskedTimes = operation{
		func(x, y float64) float64 {
			if x == 0 || y == 0 {
				return 0
			}
			return float64(x * y)
		},
		func(x, y tensor.Value) tensor.Value { return tensor.Select(x.Eq(0.0).Or(y.Eq(0.0)), 0.0, x.Mul(y)) },
	}
)
