package kernels

import "github.com/drey-sampler/drey/pkg/tensor"

// Axes are directions that are conjugate with respect to the covariance of all walkers except the first. On a normal
// target, moves along different axes do not interfere, so D moves achieve what takes at least twice as many in random
// directions. The axes depend only on the other walkers, so moves along them are as exact as differential moves.
// Source: Tibbits, Groendyke, Haran & Liechty (2014), "Automated factor slice sampling".
type Axes struct {
	Rows  tensor.Value // f[D, D], each about as long as the difference of two walkers
	Duals tensor.Value // f[D, D], the dual basis: row i times a vector is its coordinate along axis i
	Mean  tensor.Value // f[D], mean of those walkers
	Count tensor.Value // i32[]: D, or 0 if their covariance is numerically singular
	Fresh tensor.Value // bool[]: none of them has moved since the axes were computed
}

// noAxes returns the axes of an uninitialised ensemble. position supplies the shape.
func noAxes(position tensor.Value) Axes {
	none := tensor.ZerosLike(position).Diag()
	return Axes{none, none, position, tensor.In(position, int32(0)), tensor.In(position, false)}
}

// updateAxes recomputes stale axes before the first walker moves, or marks them stale if a round over all walkers
// follows. It does nothing for an ensemble without axes.
func (w Ensemble) updateAxes(round tensor.Value) Ensemble {
	if old := w.Axes; old.Rows.IsValid() {
		w.Axes = tensor.Cond(round.Or(old.Fresh), func() Axes { return old }, w.axes)
		w.Axes.Fresh = round.Not()
	}
	return w
}

// axes returns the columns of the Cholesky factor of the walkers' scaled covariance.
func (w Ensemble) axes() Axes {
	n, dim := w.size()-1, w.Positions.Dim(1)
	others := w.Positions.Slice(0, 1, n+1)
	mean := others.Mean(0)
	off := others.Sub(mean)
	lower := off.Transpose(1, 0).MatMul(off).Mul(2 * float64(dim) / float64(n-1)).Cholesky()
	duals := lower.TriangularSolve(tensor.ZerosLike(mean).Add(1.0).Diag(), true, false)
	ok := duals.IsFinite().All().And(lower.IsFinite().All())
	return Axes{lower.Transpose(1, 0), duals, mean, ok.Convert(tensor.I32).Mul(dim), w.Axes.Fresh}
}

// onAxis calls of with the axis of a Conjugate move. If the move has no axis, it calls otherwise.
func onAxis[T any](m moveContext, kind Move, of func(row tensor.Value) T, otherwise func() T) T {
	if kind != Conjugate {
		return otherwise()
	}
	axes := m.others.Axes
	return tensor.Cond(m.axis.Lt(axes.Count), func() T { return of(axes.Rows.Row(m.axis)) }, otherwise)
}

// cellFraction divides an axis into cells that are wide axis lengths long, with the mean at the centre of one, and
// returns the position's offset within its cell, from 0 to 1.
func (a Axes) cellFraction(axis, position, wide tensor.Value) tensor.Value {
	z := a.Duals.Row(axis).Mul(position.Sub(a.Mean)).Sum().Mul(wide.Reciprocal()).Add(0.5)
	return z.Sub(z.Floor())
}
