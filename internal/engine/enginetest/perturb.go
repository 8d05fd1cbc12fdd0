package enginetest

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// perturber changes what instructions compute.
type perturber struct {
	r     *rand.Rand
	flush bool // take subnormal numbers as zero instead
	// otherTerms has sums be as uncertain as the rounding of their terms makes them, though these be whole numbers: a program that multiplies them first
	// rounds each.
	otherTerms bool
}

// flushConstants returns f without the subnormal numbers among its constants.
func (p *perturber) flushConstants(f *tensor.Func) (*tensor.Func, error) {
	own, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value { return f.ApplyWith(nil, args...) })
	if err != nil {
		return nil, err
	}
	var flush func(r *tensor.Region)
	flush = func(r *tensor.Region) {
		for _, n := range r.Nodes {
			if a := n.Attr.Array; a != nil {
				a = &tensor.Array{DType: a.DType, Shape: a.Shape, Bits: slices.Clone(a.Bits)}
				p.change(a, 0)
				n.Attr = &tensor.Attr{Array: a} // the program that is copied has the other
			}
			for _, inner := range n.Regions {
				flush(inner)
			}
		}
	}
	flush(own.Body)
	return own, nil
}

// changed returns arguments of a program, changed by up to a unit of the last place where it rounds.
func (p *perturber) changed(args []*tensor.Array, rounds bool) []*tensor.Array {
	out := make([]*tensor.Array, len(args))
	for i, a := range args {
		out[i] = &tensor.Array{DType: a.DType, Shape: a.Shape, Bits: slices.Clone(a.Bits)}
		if rounds || p.flush {
			p.change(out[i], 1)
		}
	}
	return out
}

// observe changes the result of an instruction. What depends on the order or fusion of operations beyond the range of
// floats, where infinity meets infinity or zero, turns over; and so do angles of which only the other engines know the remainder.
func (p *perturber) observe(n *tensor.Node, out *tensor.Array, in []*tensor.Array) {
	units := roundings(n.Op)
	switch n.Op {
	case tensor.OpReduceSum, tensor.OpCumsum, tensor.OpScatterAdd, tensor.OpDot, tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve:
		if out.DType.IsFloat() && (beyond(out) || slices.ContainsFunc(in, beyond)) {
			for i := range out.Bits {
				p.turnOver(out, i)
			}
		} else if n.Op >= tensor.OpCholesky { // products of small and large elements cancel
			size := largest(out)
			if n.Op == tensor.OpTriangularSolve {
				size *= growth(in[0])
			}
			p.spread(out, func(int) float64 { return units * unit(out.DType) * size })
		} else if p.otherTerms {
			size := magnitudes(n, in)
			p.spread(out, func(i int) float64 { return otherTermsUnits * unit(out.DType) * size[i] })
		}
	case tensor.OpSin, tensor.OpCos, tensor.OpTan:
		for i, b := range in[0].Bits {
			if math.Abs(tensor.DecodeFloat(in[0].DType, b)) > 1<<30 {
				p.turnOver(out, i)
			}
		}
	case tensor.OpDiv: // the reciprocal of what is this large is subnormal
		for i, b := range in[1].Bits {
			if p.flush && out.DType.IsFloat() && math.Abs(tensor.DecodeFloat(out.DType, b)) > 0.5/smallest(out.DType) {
				out.Bits[i] = 0
			}
		}
	case tensor.OpAtan2, tensor.OpLog1p:
		p.approximate(n.Op, out, in)
	case tensor.OpLgamma, tensor.OpDigamma: // near their roots they are the difference of larger terms
		p.spread(out, func(int) float64 { return units * unit(out.DType) })
		for i, b := range in[0].Bits {
			if n.Op == tensor.OpDigamma && tensor.DecodeFloat(in[0].DType, b) == 0 { // a pole, of a sign that is as good as the other
				out.Bits[i] = tensor.EncodeFloat(out.DType, math.NaN())
			}
		}
	case tensor.OpRem: // the difference of x and a product as large
		p.spread(out, func(i int) float64 {
			return units * unit(out.DType) * math.Abs(tensor.DecodeFloat(out.DType, in[0].Bits[i]))
		})
	}
	p.change(out, units)
}

// approximate allows for what XLA makes of some arguments on CPUs.
func (p *perturber) approximate(op tensor.Op, out *tensor.Array, in []*tensor.Array) {
	for i, b := range in[0].Bits {
		x := tensor.DecodeFloat(out.DType, b)
		switch {
		case op == tensor.OpAtan2: // C's, which tells subnormal numbers from zero while comparisons don't: of -π and π it may take the other one
			if x != 0 && math.Abs(x) < smallest(out.DType) && tensor.DecodeFloat(out.DType, in[1].Bits[i]) < smallest(out.DType) {
				p.turnOver(out, i)
			}
		case out.DType == tensor.F64 && 1-math.Sqrt2 < x && x < math.Sqrt2/2-1 && !p.flush:
			// The rational function of Cephes, which is made for x > √½ - 1, down to 1 - √2: there it is off by 120 units.
			y := tensor.DecodeFloat(out.DType, out.Bits[i])
			out.Bits[i] = tensor.EncodeFloat(out.DType, y*(1+128*unit(out.DType)*(2*p.r.Float64()-1)))
		}
	}
}

// turnOver makes an element one that is not near any: no number, or zero where it would be none.
func (p *perturber) turnOver(a *tensor.Array, i int) {
	other := math.NaN()
	if p.flush {
		other = 0
	}
	a.Bits[i] = tensor.EncodeFloat(a.DType, other)
}

// otherTermsUnits is how much of what terms add up to, signs aside, sums of other terms may be off by: with what Close allows, 1e-14 in double precision.
const otherTermsUnits = 12

// magnitudes returns what the terms of each sum that n takes add up to, signs aside.
func magnitudes(n *tensor.Node, in []*tensor.Array) []float64 {
	sizes := make([]*tensor.Array, len(in))
	for i, a := range in {
		if sizes[i] = a; a.DType.IsFloat() {
			x := a.Float64s()
			for k := range x {
				x[k] = math.Abs(x[k])
			}
			sizes[i] = tensor.ArrayOf(a.DType, a.Shape, x)
		}
	}
	out, err := eval.Fold(n.Op, n.Attr, sizes)
	if err != nil {
		panic("enginetest: " + err.Error()) // the program has just done the same
	}
	return out.Float64s()
}

// largest returns the size of the largest float.
func largest(a *tensor.Array) float64 {
	size := 0.0
	for _, b := range a.Bits {
		size = max(size, math.Abs(tensor.DecodeFloat(a.DType, b)))
	}
	return size
}

// growth says by how much a step of a substitution may make an error grow: the largest element of the triangles over the
// smallest on their diagonals.
func growth(a *tensor.Array) float64 {
	n, least := a.Shape[len(a.Shape)-1], math.Inf(1)
	for i, b := range a.Bits {
		if i/n%n == i%n {
			least = min(least, math.Abs(tensor.DecodeFloat(a.DType, b)))
		}
	}
	return largest(a) / least
}

// smallest returns the smallest float that is not subnormal.
func smallest(d tensor.DType) float64 {
	if d == tensor.F32 {
		return 0x1p-126
	}
	return 0x1p-1022
}

// beyond reports whether an array has a float whose square is not finite.
func beyond(a *tensor.Array) bool {
	most := 0x1p511
	if a.DType == tensor.F32 {
		most = 0x1p63
	}
	return a.DType.IsFloat() && slices.ContainsFunc(a.Bits, func(b uint64) bool { return !(math.Abs(tensor.DecodeFloat(a.DType, b)) < most) })
}

// spread adds up to so much to each float.
func (p *perturber) spread(a *tensor.Array, size func(i int) float64) {
	if !a.DType.IsFloat() || p.flush {
		return
	}
	for i, b := range a.Bits {
		a.Bits[i] = tensor.EncodeFloat(a.DType, tensor.DecodeFloat(a.DType, b)+size(i)*(2*p.r.Float64()-1))
	}
}

// change moves each float by up to so many units of its last place.
func (p *perturber) change(a *tensor.Array, units float64) {
	if !a.DType.IsFloat() {
		return
	}
	for i, b := range a.Bits {
		x := tensor.DecodeFloat(a.DType, b)
		switch {
		case p.flush && math.Abs(x) < smallest(a.DType):
			x = math.Copysign(0, x)
		case p.flush:
		default:
			x *= 1 + units*unit(a.DType)*(2*p.r.Float64()-1)
		}
		a.Bits[i] = tensor.EncodeFloat(a.DType, x)
	}
}

// roundings says how many units of the last place an engine may be off in an operation: none where the result is one of
// the operands or prescribed to the bit, two for arithmetic, of which a compiler may fuse two operations or multiply by a
// reciprocal, eight for special functions and linear algebra.
func roundings(op tensor.Op) float64 {
	switch op {
	case tensor.OpAdd, tensor.OpSub, tensor.OpMul, tensor.OpDiv, tensor.OpRem, tensor.OpSqrt, tensor.OpRsqrt, tensor.OpReduceSum,
		tensor.OpReduceProd, tensor.OpCumsum, tensor.OpScatterAdd, tensor.OpDot:
		return 2
	case tensor.OpExp, tensor.OpExpm1, tensor.OpLog, tensor.OpLog1p, tensor.OpSin, tensor.OpCos, tensor.OpTan, tensor.OpTanh, tensor.OpErf,
		tensor.OpErfc, tensor.OpErfInv, tensor.OpLgamma, tensor.OpDigamma, tensor.OpTrigamma, tensor.OpSigmoid, tensor.OpSoftplus, tensor.OpPow,
		tensor.OpAtan2, tensor.OpLogAddExp, tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve:
		return 8
	}
	return 0
}

// roundsAnything reports whether an instruction of the region rounds floats.
func roundsAnything(r *tensor.Region) bool {
	for _, n := range r.Nodes {
		if roundings(n.Op) > 0 && n.DType.IsFloat() || slices.ContainsFunc(n.Regions, roundsAnything) {
			return true
		}
	}
	return false
}
