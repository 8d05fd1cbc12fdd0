package reduce

// This file recognises a basis whose columns are continuous piecewise polynomials of one number in each row, however it
// was written. It runs the basis's instructions on polynomials instead of numbers, with one row for each piece. Wherever a
// comparison would change its outcome within a piece, the piece is split and the run starts again.

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// maxDegree is the highest degree of a piece. Each power costs a lookup, and the power basis loses a digit for each
// degree or two.
const maxDegree = 5

// Resource bounds on the search. The splines of formulas have at most 100 knots, and need a few runs.
const (
	maxBreaks = 200
	maxRuns   = 50
)

// piecewise is a basis of splines in their pp-form (de Boor 1978, A Practical Guide to Splines, chapter VII). Piece p lies
// between breaks[p-1] and breaks[p], and the outer two are unbounded. Its polynomials are in t = (x - origin(p)) / unit().
type piecewise struct {
	x      tensor.Value   // f[rows], the covariate
	steps  []*tensor.Node // that compute the basis from x, in order
	breaks []float64
	powers polynomial // of the basis: f64[pieces, columns] each
}

// polynomial holds the coefficients of t⁰, t¹, … for each element of a Value. Floats are f64, and other types have only t⁰.
type polynomial []*tensor.Array

// piecewiseOf returns the pp-form of a fixed basis f[rows, columns], or nil if it has none with several pieces.
func (s *source) piecewiseOf(basis tensor.Value) *piecewise {
	p, ok := s.pieces[basis.Node()]
	if !ok {
		if s.pieces == nil {
			s.pieces = map[*tensor.Node]*piecewise{}
		}
		p = s.findPieces(basis)
		s.pieces[basis.Node()] = p
	}
	return p
}

func (s *source) findPieces(basis tensor.Value) *piecewise {
	if !basis.DType().IsFloat() {
		return nil
	}
	p := &piecewise{}
	axes := s.findCovariate(p, basis)
	if axes == nil {
		return nil
	}
	isEvened := false
	for range maxRuns {
		run := &polynomialRun{source: s, piecewise: p, axes: axes}
		p.powers = run.basis(p.covariateByPiece())
		if len(run.found) > 0 {
			if p.addBreaks(run.found); len(p.breaks) > maxBreaks {
				return nil
			}
			continue
		}
		if !isEvened && p.isUniform() { // a row's t will come from the first break, so the polynomials' must too
			unit := p.unit()
			for i := range p.breaks {
				p.breaks[i] = p.breaks[0] + float64(float64(i)*unit)
			}
			isEvened = true
			continue
		}
		if p.powers == nil || len(p.breaks) == 0 || !p.isContinuous() {
			return nil
		}
		return p
	}
	return nil
}

// findCovariate sets x and steps: x is the last vector through which all the data reach the basis. It returns the axis of
// the rows in each step, or nil if there is no such vector.
func (s *source) findCovariate(p *piecewise, basis tensor.Value) map[*tensor.Node]int {
	axes := map[*tensor.Node]int{basis.Node(): 0}
	frontier := []tensor.Value{basis}
	for len(frontier) > 0 {
		slices.SortFunc(frontier, func(a, b tensor.Value) int { return cmp.Compare(a.Node().ID, b.Node().ID) })
		last := frontier[len(frontier)-1]
		n := last.Node()
		if len(frontier) == 1 && last.Rank() == 1 && n.DType.IsFloat() {
			p.x = last
			slices.Reverse(p.steps)
			return axes
		}
		frontier = frontier[:len(frontier)-1]
		of, ok := rowAxes(n, axes[n])
		if !ok {
			return nil
		}
		p.steps = append(p.steps, n)
		for i, x := range n.In {
			if of[i] == Shared {
				if len(s.paramsOf(x)) > 0 {
					return nil
				}
				continue
			}
			if axis, seen := axes[x.Node()]; seen && axis != of[i] {
				return nil
			}
			axes[x.Node()] = of[i]
			frontier = union(frontier, x)
		}
	}
	return nil
}

func (p *piecewise) pieces() int { return len(p.breaks) + 1 }

// origin returns the value of x at which a piece's t is 0.
func (p *piecewise) origin(piece int) float64 {
	if len(p.breaks) == 0 {
		return 0
	}
	return p.breaks[max(piece-1, 0)]
}

// unit returns the mean width of the bounded pieces.
func (p *piecewise) unit() float64 {
	n := len(p.breaks)
	if n < 2 {
		return 1
	}
	return (p.breaks[n-1] - p.breaks[0]) / float64(n-1)
}

// epsilon returns the relative rounding error of the program's constants.
func (p *piecewise) epsilon() float64 {
	if p.x.DType() == tensor.F32 {
		return 0x1p-23
	}
	return 0x1p-52
}

// resolution returns the distance within which two breaks are one, since only the rounding of a few operations separates them.
func (p *piecewise) resolution() float64 {
	if len(p.breaks) == 0 {
		return 0
	}
	return float64(8 * p.epsilon() * max(-p.breaks[0], p.breaks[len(p.breaks)-1]))
}

// bounds returns the ends of a piece.
func (p *piecewise) bounds(piece int) (low, high float64) {
	low, high = math.Inf(-1), math.Inf(1)
	if piece > 0 {
		low = p.breaks[piece-1]
	}
	if piece < len(p.breaks) {
		high = p.breaks[piece]
	}
	return low, high
}

// interior returns a value of t that is well inside a piece.
func (p *piecewise) interior(piece int) float64 {
	low, high := p.bounds(piece)
	beyond := 1 + 2*p.resolution()/p.unit()
	switch {
	case piece == 0:
		return -beyond
	case piece == len(p.breaks):
		return beyond
	}
	return (high - low) / (2 * p.unit())
}

// addBreaks adds breaks, of which it keeps one wherever several coincide.
func (p *piecewise) addBreaks(found []float64) {
	p.breaks = slices.Sorted(slices.Values(append(found, p.breaks...)))
	resolution := p.resolution()
	p.breaks = slices.CompactFunc(p.breaks, func(a, b float64) bool { return math.Abs(a-b) <= resolution })
}

// covariateByPiece returns x as a polynomial in the t of each piece.
func (p *piecewise) covariateByPiece() polynomial {
	origins := make([]float64, p.pieces())
	for piece := range origins {
		origins[piece] = p.origin(piece)
	}
	shape := []int{p.pieces()}
	units := slices.Repeat([]float64{p.unit()}, p.pieces())
	return polynomial{tensor.ArrayOf(tensor.F64, shape, origins), tensor.ArrayOf(tensor.F64, shape, units)}
}

// isContinuous reports whether neighbouring pieces meet, to half the digits. Otherwise rounding could put a row on the wrong
// side of a jump.
func (p *piecewise) isContinuous() bool {
	columns := p.powers[0].Shape[1]
	for column := range columns {
		var size, jump float64
		for piece := range p.breaks {
			end := (p.breaks[piece] - p.origin(piece)) / p.unit()
			left := p.powers.at(piece*columns+column, end)
			right := p.powers.at((piece+1)*columns+column, 0)
			size = max(size, math.Abs(left), math.Abs(p.powers.at(piece*columns+column, p.interior(piece))))
			jump = max(jump, math.Abs(left-right))
		}
		size = max(size, math.Abs(p.powers.at(len(p.breaks)*columns+column, 1)))
		if !(jump <= math.Sqrt(p.epsilon())*size) {
			return false
		}
	}
	return !slices.ContainsFunc(p.powers, func(a *tensor.Array) bool { return !isFinite(a) })
}

// basisAt returns the basis at each element of x.
func (p *piecewise) basisAt(x *tensor.Array, d tensor.DType) *tensor.Array {
	columns := p.powers[0].Shape[1]
	out := tensor.NewArray(d, []int{len(x.Bits), columns})
	powers := make([][]float64, len(p.powers))
	for i, a := range p.powers {
		powers[i] = a.Float64s()
	}
	unit := p.unit()
	sums := make([]float64, columns)
	for row, bits := range x.Bits {
		at := tensor.DecodeFloat(x.DType, bits)
		piece := sort.Search(len(p.breaks), func(i int) bool { return p.breaks[i] > at })
		t := (at - p.origin(piece)) / unit
		clear(sums)
		for power := len(powers) - 1; power >= 0; power-- {
			for column, coefficient := range powers[power][piece*columns:][:columns] {
				sums[column] = float64(sums[column]*t) + coefficient
			}
		}
		for column, sum := range sums {
			out.Bits[row*columns+column] = tensor.EncodeFloat(d, sum)
		}
	}
	return out
}

// coefficient returns that of a power of t in one element.
func (q polynomial) coefficient(element, power int) float64 {
	if power >= len(q) {
		return 0
	}
	return tensor.DecodeFloat(q[power].DType, q[power].Bits[element])
}

// at returns the value of one element.
func (q polynomial) at(element int, t float64) float64 {
	sum := q.coefficient(element, len(q)-1)
	for power := len(q) - 2; power >= 0; power-- {
		sum = float64(sum*t) + q.coefficient(element, power)
	}
	return sum
}

// term returns the coefficients of a power of t, which may exceed the degree.
func (q polynomial) term(power int) *tensor.Array {
	if power >= len(q) {
		return tensor.NewArray(q[0].DType, q[0].Shape)
	}
	return q[power]
}

// trimmed returns q without leading terms that are zero.
func (q polynomial) trimmed() polynomial {
	isNonzero := func(x float64) bool { return x != 0 }
	for len(q) > 1 && !slices.ContainsFunc(q[len(q)-1].Float64s(), isNonzero) {
		q = q[:len(q)-1]
	}
	return q
}

// polynomialRun is one run of a basis's steps on polynomials.
type polynomialRun struct {
	source *source
	*piecewise
	axes  map[*tensor.Node]int
	found []float64 // breaks that piecewise lacks
}

// basis returns the result of the last step, or nil if a step has no polynomial result or finds a break.
func (r *polynomialRun) basis(x polynomial) (out polynomial) {
	made := map[*tensor.Node]polynomial{r.x.Node(): x}
	for _, n := range r.steps {
		in := make([]polynomial, len(n.In))
		of, _ := rowAxes(n, r.axes[n])
		for i, v := range n.In {
			if in[i] = made[v.Node()]; of[i] == Shared {
				in[i] = polynomial{widened(r.source.array(v))}
			}
		}
		out = r.step(n, in).trimmed()
		if out == nil || len(out) > 1+maxDegree || len(r.found) > 0 {
			return nil
		}
		made[n] = out
	}
	return out
}

// widened returns an array with f64 instead of any other float type.
func widened(a *tensor.Array) *tensor.Array {
	if !a.DType.IsFloat() {
		return a
	}
	return tensor.ArrayOf(tensor.F64, a.Shape, a.Float64s())
}

// step returns the result of one instruction, or nil.
func (r *polynomialRun) step(n *tensor.Node, in []polynomial) polynomial {
	attr := ResizedAttr(n, r.axes[n], r.pieces())
	if attr.DType.IsFloat() {
		attr.DType = tensor.F64
	}
	terms := 0
	for _, q := range in {
		terms = max(terms, len(q))
	}
	// linear applies an operation to each power of the operands from first to before last. The others must be constant.
	linear := func(op tensor.Op, first, last int, in ...polynomial) (out polynomial) {
		for power := range max(terms, 1) {
			operands := make([]*tensor.Array, len(in))
			for i, q := range in {
				if first <= i && i < last {
					operands[i] = q.term(power)
				} else if len(q) == 1 {
					operands[i] = q[0]
				} else {
					return nil
				}
			}
			out = append(out, mustFold(op, attr, operands))
		}
		return out
	}
	if terms <= 1 && n.Op != tensor.OpBitcast {
		return linear(n.Op, 0, 0, in...)
	}
	switch n.Op {
	case tensor.OpAdd, tensor.OpSub, tensor.OpNeg, tensor.OpBroadcast, tensor.OpReshape, tensor.OpTranspose, tensor.OpSlice,
		tensor.OpConcat, tensor.OpPad, tensor.OpReduceSum:
		return linear(n.Op, 0, len(in), in...)
	case tensor.OpDiv, tensor.OpTake:
		return linear(n.Op, 0, 1, in...)
	case tensor.OpSelect:
		return linear(n.Op, 1, 3, in...)
	case tensor.OpMul, tensor.OpDot:
		return convolve(n.Op, attr, in[0], in[1])
	case tensor.OpMin:
		return linear(tensor.OpSelect, 1, 3, r.compare(n, tensor.OpLt, in[0], in[1]), in[0], in[1])
	case tensor.OpMax:
		return linear(tensor.OpSelect, 1, 3, r.compare(n, tensor.OpGt, in[0], in[1]), in[0], in[1])
	case tensor.OpLt, tensor.OpLe, tensor.OpGt, tensor.OpGe:
		return r.compare(n, n.Op, in[0], in[1])
	}
	return nil
}

// convolve returns a product of two polynomials.
func convolve(op tensor.Op, attr *tensor.Attr, a, b polynomial) polynomial {
	out := make(polynomial, len(a)+len(b)-1)
	for i := range a {
		for j := range b {
			product := mustFold(op, attr, []*tensor.Array{a[i], b[j]})
			if out[i+j] != nil {
				product = mustFold(tensor.OpAdd, nil, []*tensor.Array{out[i+j], product})
			}
			out[i+j] = product
		}
	}
	return out
}

// compare returns the outcome in each piece of a comparison that step n makes, and records where it changes within one.
// It returns nil unless the operands are lines, and a break has the outcome on its right: (x < 0) + (x > 0) is not constant.
func (r *polynomialRun) compare(n *tensor.Node, op tensor.Op, a, b polynomial) polynomial {
	if len(a) > 2 || len(b) > 2 {
		return nil
	}
	out := tensor.NewArray(tensor.Bool, a[0].Shape)
	inner := tensor.NumElements(out.Shape[r.axes[n]+1:])
	wantsGreater := op == tensor.OpGt || op == tensor.OpGe
	tieIsGreater := op == tensor.OpGe || op == tensor.OpLt
	for i := range out.Bits {
		piece := i / inner % r.pieces()
		level := a.coefficient(i, 0) - b.coefficient(i, 0)
		slope := a.coefficient(i, 1) - b.coefficient(i, 1)
		if math.IsNaN(level) || math.IsNaN(slope) || (n.Op.IsCompare() && slope != 0 && (slope > 0) != tieIsGreater) {
			return nil
		}
		root := r.origin(piece) - float64(level/slope*r.unit())
		low, high := r.bounds(piece)
		if low+r.resolution() < root && root < high-r.resolution() {
			r.found = append(r.found, root)
		}
		gap := level + float64(slope*r.interior(piece))
		if isGreater := gap > 0 || (gap == 0 && tieIsGreater); isGreater == wantsGreater {
			out.Bits[i] = 1
		}
	}
	return polynomial{out}
}
