package kernels

import (
	"cmp"
	"fmt"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Walkers is the size of an ensemble, 4 to 4,096. The default, 0, means max(4D, 16).
//
// Each chain has its own ensemble, so chains are independent, and R-hat and ESS keep their usual meaning. They would
// not if computed across the walkers of one ensemble.
type Walkers int

const maxWalkers = 4096

func (w Walkers) validate() error {
	if w != 0 && (w < 4 || w > maxWalkers) {
		return fmt.Errorf("%d walkers, want 4 … %d", w, maxWalkers)
	}
	return nil
}

// of returns the ensemble size for a dimension.
func (w Walkers) of(dim int) int { return cmp.Or(int(w), min(max(4*dim, 16), maxWalkers)) }

// Check returns an error if there are too few walkers to span a target of the given dimension.
func (w Walkers) Check(dim int) error {
	switch least := 2*dim + 2; {
	case least > maxWalkers:
		return fmt.Errorf("%d parameters are too many for an ensemble: want a kernel with gradients, such as nuts", dim)
	case w.of(dim) < least:
		return fmt.Errorf("%d walkers are too few for %d parameters: want at least %d", w, dim, least)
	}
	return nil
}

// Ensemble holds N walkers. A chain's first transition initialises them, one per tick.
type Ensemble struct {
	Positions    tensor.Value // f[N, D]
	LogDensities tensor.Value // f[N]
	Placed       tensor.Value // i32[], walkers initialised so far
	Radius       tensor.Value // f[], standard deviation of the next walker's offset from the first
	Turn         tensor.Value // i32[], the walker that moved last in a round
	Axes         Axes         // absent without Conjugate moves

	firstOnly bool // after warmup only the first walker moves: see ensembleInGibbs
}

// newEnsemble returns an ensemble in which only the first walker is initialised.
func newEnsemble(at Point, w Walkers, m Move) Ensemble {
	all, count := repeated(at, w.of(at.Position.Dim(0))), tensor.In(at.Position, int32(0))
	out := Ensemble{Positions: all.Position, LogDensities: all.LogDensity, Placed: count.Add(1), Radius: at.Energy.Add(1.0), Turn: count}
	if m.has(Conjugate) {
		out.Axes = noAxes(at.Position)
	}
	return out
}

func (w Ensemble) size() int { return w.Positions.Dim(0) }

// refreshed recomputes the walkers' log densities.
func (w Ensemble) refreshed(t Target, e bundle.Env) Ensemble {
	_, w.LogDensities = tensor.Scan(w.Turn, w.Positions, func(n, position tensor.Value) (tensor.Value, tensor.Value) {
		return n, evalPoint(t, e, position).LogDensity
	})
	return w
}

// initializing reports whether any walker is still uninitialised.
func (w Ensemble) initializing() tensor.Value { return w.Placed.Lt(w.size()) }

// initNext tries to initialise the next walker. If the density is not finite, the next attempt is closer to the first
// walker. k must be unique to this tick.
func (w Ensemble) initNext(k rng.Key, t Target, e bundle.Env) Ensemble {
	return w.place(evalPoint(t, e, w.nextStart(k)))
}

// nextStart returns the position that initNext tries.
func (w Ensemble) nextStart(k rng.Key) tensor.Value {
	return w.Positions.Row(0).Add(k.With(rng.PurposeInit).Normal(w.Positions.Dim(1)).Mul(w.Radius))
}

// place finishes initNext, given the point at nextStart.
func (w Ensemble) place(at Point) Ensemble {
	ok := at.LogDensity.IsFinite().Or(w.Radius.Le(0.0))
	w = w.with(w.Placed, at)
	w.Placed, w.Radius = w.Placed.Add(ok.Convert(tensor.I32)), tensor.Select(ok, w.Radius.Mul(2.0).Min(1.0), w.Radius.Mul(0.5))
	return w
}

// walker returns the point of walker i, i32[], with a zero gradient.
func (w Ensemble) walker(i tensor.Value) Point {
	position, logDensity := w.Positions.Row(i), w.LogDensities.Row(i)
	return Point{position, tensor.ZerosLike(position), logDensity, tensor.ZerosLike(logDensity)}
}

// with returns the ensemble with walker i moved to a point.
func (w Ensemble) with(i tensor.Value, at Point) Ensemble {
	w.Positions, w.LogDensities = w.Positions.SetRow(i, at.Position), w.LogDensities.SetRow(i, at.LogDensity)
	return w
}

// pair returns the positions of two distinct walkers other than i, selected by a random word.
func (w Ensemble) pair(word, i tensor.Value) (a, b tensor.Value) {
	past := func(n, taken tensor.Value) tensor.Value { return n.Add(n.Ge(taken).Convert(tensor.I32)) }
	first, second := rng.Below(word, w.size()-1, w.size()-2)
	return w.Positions.Row(past(first, i)), w.Positions.Row(past(past(second, first), i))
}

// maxMovesPerTick bounds the moves of a tick. They run in an inner loop, before which the logarithms of their uniform
// numbers are computed as one vector.
const maxMovesPerTick = 64

// foriLoop applies f to x for each i, i32[], in [first, n), like jax.lax.fori_loop.
func foriLoop[T any](first, n tensor.Value, x T, f func(i tensor.Value, x T) T) T {
	type carry struct {
		I tensor.Value
		X T
	}
	return tensor.While(carry{first, x},
		func(c carry) tensor.Value { return c.I.Lt(n) },
		func(c carry) carry { return carry{c.I.Add(1), f(c.I, c.X)} }).X
}

// gaussianDraw draws from a zero-mean normal with the covariance of the walkers other than i.
func (w Ensemble) gaussianDraw(k rng.Key, i tensor.Value) tensor.Value {
	n := w.size()
	others := tensor.Iota(tensor.I32, 0, n).Ne(i)
	z := tensor.Select(others, k.Normal(n), 0.0)
	z = tensor.Select(others, z.Sub(z.Sum().Div(n-1)), 0.0)
	return z.MatMul(w.Positions).Mul(tensor.In(w.Radius, float64(n-1)).Rsqrt())
}
