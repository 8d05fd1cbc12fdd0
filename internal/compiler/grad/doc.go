// Package grad implements automatic differentiation of tensor programs: reverse mode, forward mode and Hessians, each a
// map from Func to Func.
//
// This package is part of drey's implementation, and not meant for users.
//
// A While of unknown length is differentiated in reverse mode by checkpointing.
//
// A derivative is itself a program, so the maps compose. Where no derivative exists, these conventions apply: min and
// max give half to each of two equal operands, min and max reductions share equally among ties, and |x| has derivative
// 0 at 0. Comparisons, rounding, integers and StopGradient have derivative 0.
//
// Values that a selection discards contribute nothing: the unchosen side of a Select, a masked row, the smaller operand
// of Max, an element that is not gathered, exp at -Inf. A zero cotangent or tangent stays zero even if the local
// derivative is infinite or NaN, so an unchosen log 0 needs no dummy operand. The square root of a square or sum of
// squares, such as |x| written as √x² or the distance of a point from itself, has derivative 0 at 0.
package grad
