package kernels

import "github.com/drey-sampler/drey/pkg/tensor"

// Axes are directions that are conjugate under the covariance matrix of the walkers but the first: on a normal target a move along one doesn't change how far
// off the walker is along another. So D moves do what twice as many or more do in random directions. Source: Tibbits, Groendyke, Haran & Liechty (2014),
// "Automated factor slice sampling". They are a function of where the others stand, so that moves along them are as exact as those by differences.
type Axes struct {
	Rows  tensor.Value // f[D, D], each about as long as the difference of two walkers
	Duals tensor.Value // f[D, D]: the product of one with a vector says how many of its row that has
	Mean  tensor.Value // f[D], of those walkers
	Count tensor.Value // i32[]: D, or 0 where they are too nearly in a plane to have axes
	Fresh tensor.Value // bool[]: none of them has moved since
}

// noAxes returns those of an ensemble that has not been placed, for positions like one.
func noAxes(position tensor.Value) Axes {
	none := tensor.ZerosLike(position).Diag()
	return Axes{none, none, position, tensor.In(position, int32(0)), tensor.In(position, false)}
}

// oriented returns the ensemble with its axes, if it has any, ready for the first walker's moves, or void if those of a round are to come.
func (w Ensemble) oriented(round tensor.Value) Ensemble {
	if old := w.Axes; old.Rows.IsValid() {
		w.Axes = tensor.Cond(round.Or(old.Fresh), func() Axes { return old }, w.axes)
		w.Axes.Fresh = round.Not()
	}
	return w
}

// axes returns the columns of a Cholesky factor.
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

// onAxis returns what is made of the axis of a move of a kind, or, where it has none, what otherwise makes.
func onAxis[T any](m moveOf, kind Move, of func(row tensor.Value) T, otherwise func() T) T {
	if kind != Conjugate {
		return otherwise()
	}
	axes := m.others.Axes
	return tensor.Cond(m.axis.Lt(axes.Count), func() T { return of(axes.Rows.Row(m.axis)) }, otherwise)
}

// share returns where a position is, from 0 to 1, in its cell of the line along an axis. Cells are so many rows wide, and the mean is in the middle of one.
func (a Axes) share(axis, position, wide tensor.Value) tensor.Value {
	z := a.Duals.Row(axis).Mul(position.Sub(a.Mean)).Sum().Mul(wide.Reciprocal()).Add(0.5)
	return z.Sub(z.Floor())
}
