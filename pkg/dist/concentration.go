package dist

import (
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// A density with a large concentration a is narrow. Its terms, of order a·log a, cancel to a few units, and from a =
// 1e14 only rounding error remains, which a sampler then climbs. The functions below cancel these terms analytically,
// as Loader (2000), "Fast and accurate computation of binomial probabilities", does for counts.

// moderate is the largest concentration for which the direct formula is used: cancellation loses less than 1e-8.
const moderate = 1e6

// areModerate reports whether all concentrations are known at trace time to be at most moderate, as in most priors.
func areModerate(a tensor.Value) bool {
	return allStatic(a, func(v float64) bool { return v <= moderate })
}

// havePerRow reports whether any parameter has one value per row of x, as in a regression. The direct formula is then
// used: the stable form would slow down every row, and matters only for data within 1e-7 of their means.
func havePerRow(x tensor.Value, event int, params ...tensor.Value) bool {
	for _, p := range params {
		if p.Rank() > event && p.Size() >= x.Size() {
			return true
		}
	}
	return false
}

// lgammaRest returns log Γ(a) - a·log a + a, which is about log(2π/a)/2, for a > 0.
func lgammaRest(a tensor.Value) tensor.Value {
	large := a.Ge(stirlingFrom)
	big, small := tensor.Select(large, a, stirlingFrom), tensor.Select(large, 1.0, a)
	far := special.StirlingError(big).Sub(big.Log().Mul(0.5)).Add(halfLog2Pi)
	return tensor.Select(large, far, small.Lgamma().Sub(small.Mul(small.Log().Sub(1.0))))
}

// peaked returns a·(log r - (r-1)) - log x for r = x·inverse and x > 0. This is the part of a log density with
// concentration a that peaks near x = 1/inverse. There it is about -a(r-1)²/2, and keeps several digits even for a =
// 1e30. The last event axes of x are treated separately.
func peaked(a, x, inverse tensor.Value, event int) tensor.Value {
	if isTransformed(x) {
		logx := x.Log() // the model has log x to higher precision than x
		l := logx.Add(inverse.Log())
		return a.Mul(l.Sub(l.Expm1())).Sub(logx)
	}
	m := middleOf(x, event, 0)
	w := m.at.Mul(inverse) // r is (1+d)·w
	atMiddle := a.Mul(logNearOne(w).Sub(tensor.Select(m.near, w.Sub(1.0), -1.0))).Sub(m.at.Log())
	return a.Sub(1.0).Mul(m.logs).Sub(a.Mul(w).Mul(m.d)).Add(atMiddle)
}

// logNearOne returns log w, computed from w - 1 where that is near 0 so that the two share one rounding error. A plain
// log w would be simplified into the operands from which the model computed w.
func logNearOne(w tensor.Value) tensor.Value {
	small := w.Lt(0.5)
	return tensor.Select(small, w.Log(), tensor.Select(small, 1.0, w).Sub(1.0).Log1p())
}

// middle is a reference point for tightly clustered data, such as data from a narrow density. Offsets from it keep full
// precision, and the per-row logarithms are computed only once.
type middle struct {
	near tensor.Value // Bool: whether the data are clustered
	at   tensor.Value // the reference point; 1 if not clustered
	d    tensor.Value // (x-at)/at; x if not clustered
	logs tensor.Value // log(x/at)
}

// middleOf returns the reference point of x > 0, separately for each element of the last event axes. Data with a value
// below least do not count as clustered.
func middleOf(x tensor.Value, event int, least float64) middle {
	lo, hi := x, x
	if axes := x.Rank() - event; axes > 0 {
		over := make([]int, axes)
		for i := range over {
			over[i] = i
		}
		lo, hi = x.MinOver(over...), x.MaxOver(over...)
	}
	near := hi.Lt(lo.Mul(2.0)).And(lo.Ge(least))
	at := tensor.Select(near, lo, 1.0).StopGradient()
	d := tensor.Select(near, x.Sub(at).Div(at), x)
	return middle{near, at, d, tensor.Select(near, tensor.Select(near, d, 0.0).Log1p(), x.Log())}
}

// isTransformed reports whether x or 1-x is the output of a constraining transform, judging by its last operations.
func isTransformed(x tensor.Value) bool {
	seen := map[*tensor.Node]bool{} // an unrolled recursion has exponentially many paths to a value
	var search func(x tensor.Value) bool
	search = func(x tensor.Value) bool {
		n := x.Node()
		if seen[n] {
			return false
		}
		switch seen[n] = true; n.Op {
		case tensor.OpExp, tensor.OpSigmoid:
			return true
		case tensor.OpNeg, tensor.OpReshape, tensor.OpBroadcast, tensor.OpSlice, tensor.OpTake:
			return search(n.In[0])
		case tensor.OpAdd, tensor.OpSelect:
			return search(n.In[len(n.In)-1]) || search(n.In[len(n.In)-2])
		}
		return false
	}
	return search(x)
}
