package kernels

import (
	"cmp"
	"fmt"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Walkers is the size of an ensemble, 4 to 4,096; 0, the default, is 4 D and at least 16.
//
// Each chain has an ensemble of its own, so chains are independent, and R-hat and effective sample sizes mean what they always do. Of the walkers
// of one ensemble they would not.
type Walkers int

const mostWalkers = 4096

func (w Walkers) validate() error {
	if w != 0 && (w < 4 || w > mostWalkers) {
		return fmt.Errorf("%d walkers, want 4 … %d", w, mostWalkers)
	}
	return nil
}

// of returns the size for a position of some length.
func (w Walkers) of(dim int) int { return cmp.Or(int(w), min(max(4*dim, 16), mostWalkers)) }

// Check returns an error where the walkers are too few to have the shape of a target of some dimension.
func (w Walkers) Check(dim int) error {
	switch least := 2*dim + 2; {
	case least > mostWalkers:
		return fmt.Errorf("%d parameters are too many for an ensemble: want a kernel with gradients, such as nuts", dim)
	case w.of(dim) < least:
		return fmt.Errorf("%d walkers are too few for %d parameters: want at least %d", w, dim, least)
	}
	return nil
}

// Ensemble is N walkers. The first step of a chain places them, one a tick.
type Ensemble struct {
	Positions    tensor.Value // f[N, D]
	LogDensities tensor.Value // f[N]
	Placed       tensor.Value // i32[]
	Radius       tensor.Value // f[], of the normal distribution about the first walker that places the next
	Turn         tensor.Value // i32[], the walker that moved last in a round
	Axes         Axes         // absent without Conjugate moves

	alone bool // after warmup only the first walker moves: see among
}

// gather returns an ensemble of which only the first walker has been placed.
func gather(at Point, w Walkers, m Move) Ensemble {
	all, count := repeated(at, w.of(at.Position.Dim(0))), tensor.In(at.Position, int32(0))
	out := Ensemble{Positions: all.Position, LogDensities: all.LogDensity, Placed: count.Add(1), Radius: at.Energy.Add(1.0), Turn: count}
	if m.has(Conjugate) {
		out.Axes = noAxes(at.Position)
	}
	return out
}

func (w Ensemble) size() int { return w.Positions.Dim(0) }

// refreshed returns the ensemble with its log densities computed anew.
func (w Ensemble) refreshed(t Target, e bundle.Env) Ensemble {
	_, w.LogDensities = tensor.Scan(w.Turn, w.Positions, func(n, position tensor.Value) (tensor.Value, tensor.Value) {
		return n, arrive(t, e, position).LogDensity
	})
	return w
}

// placing reports whether walkers are still to be placed.
func (w Ensemble) placing() tensor.Value { return w.Placed.Lt(w.size()) }

// place tries to place the next walker; where the density isn't finite the next try is nearer to the first. The key is one of this tick's own.
func (w Ensemble) place(k rng.Key, t Target, e bundle.Env) Ensemble {
	at := arrive(t, e, w.Positions.Row(0).Add(k.With(rng.PurposeInit).Normal(t.Dim()).Mul(w.Radius)))
	ok := at.LogDensity.IsFinite().Or(w.Radius.Le(0.0))
	w = w.with(w.Placed, at)
	w.Placed, w.Radius = w.Placed.Add(ok.Convert(tensor.I32)), tensor.Select(ok, w.Radius.Mul(2.0).Min(1.0), w.Radius.Mul(0.5))
	return w
}

// walker returns the place of one, i32[], with a gradient of zero.
func (w Ensemble) walker(i tensor.Value) Point {
	position, logDensity := w.Positions.Row(i), w.LogDensities.Row(i)
	return Point{position, tensor.ZerosLike(position), logDensity, tensor.ZerosLike(logDensity)}
}

// with returns the ensemble with a walker at another place.
func (w Ensemble) with(i tensor.Value, at Point) Ensemble {
	w.Positions, w.LogDensities = w.Positions.SetRow(i, at.Position), w.LogDensities.SetRow(i, at.LogDensity)
	return w
}

// pair returns the positions of two different walkers other than one, drawn by a random word.
func (w Ensemble) pair(word, i tensor.Value) (a, b tensor.Value) {
	past := func(n, taken tensor.Value) tensor.Value { return n.Add(n.Ge(taken).Convert(tensor.I32)) }
	first, second := rng.Below(word, w.size()-1, w.size()-2)
	return w.Positions.Row(past(first, i)), w.Positions.Row(past(past(second, first), i))
}

// mostMoves bounds the moves of a tick. They are a loop of their own, and their logarithms are computed side by side before it.
const mostMoves = 64

// between returns x after f has changed it for each i, i32[], from first on and below n.
func between[T any](first, n tensor.Value, x T, f func(i tensor.Value, x T) T) T {
	type carry struct {
		I tensor.Value
		X T
	}
	return tensor.While(carry{first, x},
		func(c carry) tensor.Value { return c.I.Lt(n) },
		func(c carry) carry { return carry{c.I.Add(1), f(c.I, c.X)} }).X
}

// spread returns a normal draw with mean zero and the covariance matrix of the walkers other than one.
func (w Ensemble) spread(k rng.Key, i tensor.Value) tensor.Value {
	n := w.size()
	others := tensor.Iota(tensor.I32, 0, n).Ne(i)
	z := tensor.Select(others, k.Normal(n), 0.0)
	z = tensor.Select(others, z.Sub(z.Sum().Div(n-1)), 0.0)
	return z.MatMul(w.Positions).Mul(tensor.In(w.Radius, float64(n-1)).Rsqrt())
}
