package coordinates

// This file holds interval arithmetic with open and closed bounds (Moore, Interval Analysis, 1966), which proves that
// a scale is never zero. It describes real numbers: exp(x) counts as positive, although it can underflow.

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// bound is an end of an interval.
type bound struct {
	at     float64
	closed bool // the value may be attained
}

// interval contains all values of a scalar.
type interval struct {
	lo, hi    bound
	undefined bool // the scalar may also be NaN or infinite
}

var (
	realLine  = interval{lo: bound{at: math.Inf(-1)}, hi: bound{at: math.Inf(1)}}
	positives = interval{hi: realLine.hi}
	anything  = interval{realLine.lo, realLine.hi, true}
)

func point(x float64) interval { return interval{bound{x, true}, bound{x, true}, !numeric.IsFinite(x)} }

func (x interval) positive() bool { return x.lo.at > 0 || x.lo.at == 0 && !x.lo.closed }

func (x interval) nonZero() bool { return !x.undefined && (x.positive() || x.neg().positive()) }

func (x interval) neg() interval {
	return interval{bound{-x.hi.at, x.hi.closed}, bound{-x.lo.at, x.lo.closed}, x.undefined}
}

func (x interval) add(y interval) interval {
	return interval{lo: bound{x.lo.at + y.lo.at, x.lo.closed && y.lo.closed},
		hi: bound{x.hi.at + y.hi.at, x.hi.closed && y.hi.closed}}
}

// hull returns the smallest interval that reaches all of the bounds.
func hull(bounds ...bound) interval {
	out := interval{lo: bounds[0], hi: bounds[0]}
	for _, b := range bounds[1:] {
		if b.at < out.lo.at || b.at == out.lo.at && b.closed {
			out.lo = b
		}
		if b.at > out.hi.at || b.at == out.hi.at && b.closed {
			out.hi = b
		}
	}
	return out
}

func (a bound) mul(b bound) bound {
	if a.at == 0 || b.at == 0 {
		return bound{0, a.at == 0 && a.closed || b.at == 0 && b.closed}
	}
	return bound{float64(a.at * b.at), a.closed && b.closed}
}

func (x interval) mul(y interval) interval {
	return hull(x.lo.mul(y.lo), x.lo.mul(y.hi), x.hi.mul(y.lo), x.hi.mul(y.hi))
}

func (x interval) reciprocal() interval {
	switch {
	case !x.nonZero():
		return anything
	case !x.positive():
		return x.neg().reciprocal().neg()
	}
	return interval{lo: bound{1 / x.hi.at, x.hi.closed}, hi: bound{1 / math.Abs(x.lo.at), x.lo.closed}}
}

func (x interval) abs() interval {
	switch {
	case x.lo.at >= 0:
		return x
	case x.hi.at <= 0:
		return x.neg()
	}
	return hull(bound{0, true}, x.neg().hi, x.hi)
}

func (x interval) sqrt() interval {
	if x.lo.at < 0 {
		return anything
	}
	return interval{lo: bound{math.Sqrt(x.lo.at), x.lo.closed}, hi: bound{math.Sqrt(x.hi.at), x.hi.closed}}
}

func (x interval) max(y interval) interval {
	lo := x.lo
	if y.lo.at > lo.at || y.lo.at == lo.at && !y.lo.closed {
		lo = y.lo
	}
	return interval{lo: lo, hi: hull(x.hi, y.hi).hi}
}

// increasing returns the image under a strictly increasing function with the given limits and value at 0. It uses only
// the signs of the bounds, so that the result does not depend on the machine's math library.
func (x interval) increasing(infimum, atZero, supremum float64) interval {
	out := interval{lo: bound{at: infimum}, hi: bound{at: supremum}}
	if x.lo.at >= 0 {
		out.lo = bound{atZero, !x.positive()}
	}
	if x.hi.at <= 0 {
		out.hi = bound{atZero, !x.neg().positive()}
	}
	return out
}

// log1p takes 1 + x as well, whose sign decides whether the result is defined.
func (x interval) log1p(onePlus interval) interval {
	if !onePlus.positive() {
		return anything
	}
	return x.increasing(math.Inf(-1), 0, math.Inf(1))
}

func (x interval) pow(y interval) interval {
	exponent, fixed := y.lo.at, y.lo.at == y.hi.at
	switch {
	case fixed && exponent == 2:
		return x.abs().mul(x.abs())
	case x.positive():
		return positives
	case fixed && exponent >= 0 && exponent == math.Floor(exponent):
		return realLine
	}
	return anything
}

// imageOf bounds an operation by the images of its operands.
func (g *graph) imageOf(s *scalar) interval {
	if !s.dtype.IsFloat() {
		return realLine
	}
	x, y, z := g.scalars[s.in[0]].image, g.scalars[s.in[1]].image, g.scalars[s.in[2]].image
	switch {
	case x.undefined || y.undefined || z.undefined:
		return anything
	case s.op == tensor.OpSelect:
		return hull(y.lo, y.hi, z.lo, z.hi)
	case s.op == tensor.OpMul && s.in[0] == s.in[1]:
		return x.pow(point(2))
	case s.op.IsBinary():
		return binaryImage(s.op, x, y)
	}
	return unaryImage(s.op, x)
}

func binaryImage(op tensor.Op, x, y interval) interval {
	switch op {
	case tensor.OpAdd:
		return x.add(y)
	case tensor.OpSub:
		return x.add(y.neg())
	case tensor.OpMul:
		return x.mul(y)
	case tensor.OpDiv:
		if y.nonZero() {
			return x.mul(y.reciprocal())
		}
	case tensor.OpPow:
		return x.pow(y)
	case tensor.OpMax:
		return x.max(y)
	case tensor.OpMin:
		return x.neg().max(y.neg()).neg()
	case tensor.OpLogAddExp:
		return interval{lo: bound{at: x.max(y).lo.at}, hi: realLine.hi}
	case tensor.OpAtan2:
		return realLine
	}
	return anything
}

func unaryImage(op tensor.Op, x interval) interval {
	switch op {
	case tensor.OpNeg:
		return x.neg()
	case tensor.OpAbs:
		return x.abs()
	case tensor.OpSqrt:
		return x.sqrt()
	case tensor.OpRsqrt:
		return x.sqrt().reciprocal()
	case tensor.OpExp:
		return x.increasing(0, 1, math.Inf(1))
	case tensor.OpExpm1:
		return x.increasing(-1, 0, math.Inf(1))
	case tensor.OpLog:
		return x.add(point(-1)).log1p(x)
	case tensor.OpLog1p:
		return x.log1p(x.add(point(1)))
	case tensor.OpSigmoid:
		return x.increasing(0, 0.5, 1)
	case tensor.OpSoftplus:
		return positives
	case tensor.OpTanh, tensor.OpErf:
		return x.increasing(-1, 0, 1)
	case tensor.OpSin, tensor.OpCos, tensor.OpSign:
		return hull(bound{-1, true}, bound{1, true})
	case tensor.OpErfc, tensor.OpFloor, tensor.OpCeil, tensor.OpRound, tensor.OpTrunc, tensor.OpConvert:
		return realLine
	}
	return anything
}
