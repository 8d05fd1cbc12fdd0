package kernels

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// modeJumps is the number of proposals before each draw. An SMC particle gets no others, so they must reach
	// equilibrium: at an acceptance rate of 0.3 the remaining error is 0.3%.
	modeJumps = 16
	// jumpStream identifies their random stream.
	jumpStream = swapStream + 1
)

// ModeJumps are Metropolis-Hastings moves between known modes. Tempering cannot find a narrow mode that the reference
// never hits; these moves give such a mode its correct weight.
type ModeJumps struct {
	Modes []bundle.Mode // modes of the full target; at least one
}

// modeMixture is the mixture of the Laplace approximations at K modes.
type modeMixture struct {
	positions, factors, heights tensor.Value // f[K, D], f[K, D, D], f[K]
	// defensive gives half of each approximation's mass to a copy whose whitened elements are Student-t. Otherwise a
	// state in a tail that the approximation lacks rejects every jump, which biases SMC. Source: Hesterberg (1995),
	// "Weighted average importance sampling and defensive mixture distributions".
	defensive bool
}

func mixtureOf(modes []bundle.Mode, position tensor.Value) modeMixture {
	var positions, factors, heights []float64
	for _, m := range modes {
		positions, factors = append(positions, m.Position...), append(factors, m.Factor...)
		heights = append(heights, m.LogDensity-modes[0].LogDensity)
	}
	n, dim := len(modes), position.Dim(0)
	return modeMixture{
		positions: tensor.In(position, positions).Reshape(n, dim),
		factors:   tensor.In(position, factors).Reshape(n, dim, dim),
		heights:   tensor.In(position, heights),
		defensive: slices.ContainsFunc(modes, func(m bundle.Mode) bool { return m.Variational }),
	}
}

// at returns a position in the whitened coordinates of each component, f[K, D], and their weighted log densities there, f[K].
func (q modeMixture) at(position tensor.Value) (whitened, logDensities tensor.Value) {
	whitened = q.factors.Mul(position.Sub(q.positions).ExpandDims(2)).Sum(1)
	logDensities = q.heights.Sub(whitened.Square().Sum(1).Mul(0.5))
	if !q.defensive {
		return whitened, logDensities
	}
	// With 4 degrees of freedom and the scale √3/2, the Student-t is close to the standard normal in its bulk. Its density
	// is √3/4 (1 + z²/3)^-2.5; like the normal one, it is multiplied by √(2π).
	student := whitened.Square().Div(3.0).Log1p().Mul(-2.5)
	constant := tensor.In(position, math.Sqrt(3*math.Pi/8)).Log()
	return whitened, logDensities.LogAddExp(q.heights.Add(student.Add(constant).Sum(1)))
}

// draw returns a draw in the whitened coordinates of any component, f[D]. It uses the words 0, 4 and 5 of r.
func (q modeMixture) draw(r rng.Series) tensor.Value {
	dim := q.positions.Dim(1)
	z := r.Fold(0).Normals(dim)
	if !q.defensive {
		return z
	}
	chiSquared := r.Fold(4).Uniforms(2, dim).Log().Sum(0).Mul(-2.0) // 4 degrees of freedom
	return tensor.Select(r.Uniform(5).Lt(0.5), z, z.Mul(chiSquared.Div(3.0).Rsqrt()))
}

// categorical draws an index, i32[], with probability proportional to exp(logits), using the uniform number u.
func categorical(logits, u tensor.Value) tensor.Value {
	return logits.Softmax(0).Cumsum(0).Lt(u).Convert(tensor.I32).Sum().Min(logits.Dim(0) - 1)
}

// move returns the point after the jumps and the number of evaluations, i32[].
//
// Proposals alternate between the mixture of Laplace approximations and the affine map between two of its components.
// The map is accepted more often if the modes have similar non-normal shapes. Both have the acceptance ratio of an
// independence sampler. Sources: Tjelmeland & Hegstad (2001), "Mode jumping proposals in MCMC"; for the map, Wang,
// Jones & Meng (2022), "Warp bridge sampling: the next generation".
func (c *ModeJumps) move(k rng.Key, t Target, e bundle.Env, from Point) (Point, tensor.Value) {
	q, count := mixtureOf(c.Modes, from.Position), tensor.In(from.Position, int32(modeJumps))
	logMasses := q.heights.Sub(q.factors.Diagonal().Log().Sum(1))
	series := k.Fold(jumpStream).With(rng.PurposeProposal).Series()
	return foriLoop(tensor.ZerosLike(count), count, from, func(i tensor.Value, here Point) Point {
		r := series.Part(i)
		whitened, before := q.at(here.Position)
		z := tensor.Select(i.And(1).Eq(0), whitened.Row(categorical(before, r.Uniform(1))), q.draw(r))
		to := categorical(logMasses, r.Uniform(2))
		there := evalPoint(t, e, q.positions.Row(to).Add(q.factors.Row(to).TriangularSolve(z, true, true)))
		there.Energy = here.Energy
		_, after := q.at(there.Position)
		accept := acceptProb(there.LogDensity.Sub(here.LogDensity).Add(before.LogSumExp().Sub(after.LogSumExp())))
		return either(r.Uniform(3).Lt(accept).And(there.Gradient.IsFinite().All()), there, here)
	}), count
}
