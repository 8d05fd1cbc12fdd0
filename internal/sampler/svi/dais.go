package svi

import (
	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// DAIS is differentiable annealed importance sampling. It moves a draw from a Normal guide toward the posterior with
// uncorrected leapfrog steps through intermediate densities. Its log density is that of the whole path, which gives a
// valid importance weight.
//
// Sources: Geffner & Domke (2021), "MCMC variational inference via uncorrected Hamiltonian annealing"; Zhang, Hsu, Li,
// Finn & Grosse (2021), "Differentiable annealed importance sampling and the perils of gradient noise"; for Surrogate
// and Local, Jankowiak & Phan (2022), "Surrogate likelihoods for variational annealed importance sampling".
type DAIS struct {
	Dim, Steps int
	Points     []int // coordinates with a point estimate

	// Surrogate lists subsampled plates. The leapfrog steps use a surrogate likelihood: a fixed set of their rows with
	// learned weights.
	Surrogate []bundle.PlateInfo
	// Local, if it has a plate, restricts the steps to the sites in that plate, conditional on the others.
	Local Local
	// Annealed is bundle.Guide.Annealed. Surrogate and Local need it.
	Annealed *tensor.Func

	at drawContext
}

// Local lists the coordinates of the sites in a subsampled plate, and the row of each.
type Local struct {
	Plate             bundle.PlateInfo
	Coordinates, Rows []int
}

// A leapfrog step is stable up to twice the scale of a normal distribution. The step size starts at a quarter of the
// scale and the momentum persistence at 0.9, as in NumPyro.
const (
	maxStep                 = 2
	initialStepLogit        = -2  // logit
	initialPersistenceLogit = 2.2 // logit
)

// Size returns the number of parameters. After Normal's come the step size logit of each coordinate, the persistence
// logit, the step size's slope in β, the log increments of β, and the surrogate's log weights.
func (g DAIS) Size() int {
	n := 3*g.Dim + 2 + g.Steps
	for _, p := range g.Surrogate {
		n += p.Rows
	}
	return n
}

// Init returns parameters that approximate Normal(0, scale).
func (g DAIS) Init(k rng.Key, scale float64) tensor.Value {
	return ravel(Normal{g.Dim}.Init(k, scale), filled(k.Seed, initialStepLogit, g.Dim), filled(k.Seed, initialPersistenceLogit), filled(k.Seed, 0, g.Size()-3*g.Dim-1))
}

func (g DAIS) bind(at drawContext) Guide {
	g.at = at
	return g
}

// Draw returns the end of an annealing path that uses all rows.
func (g DAIS) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	pull := g.at.gradient
	if g.Local.Rows != nil {
		pull = func(x tensor.Value) tensor.Value { return g.annealedGradient(g.at.env, x) }
	}
	position, each := g.path(params, noise, pull)
	return position, each.Sum()
}

// annealedGradient returns the gradient of Annealed in the frame's coordinates.
func (g DAIS) annealedGradient(e bundle.Env, x tensor.Value) tensor.Value {
	return e.Apply(g.Annealed, g.at.toPosition(x))[1].Mul(g.at.root)
}

// surrogate returns the gradient function of the surrogate likelihood, reading its log weights from r.
func (g DAIS) surrogate(r *reader) func(tensor.Value) tensor.Value {
	e, zero := g.at.env, tensor.ZerosLike(g.at.key.Chain)
	e.Index, e.Params = subsamples(rng.Key{Seed: zero.Convert(tensor.U64), Chain: zero, Draw: zero}, g.Surrogate), map[string]tensor.Value{}
	for _, p := range g.Surrogate {
		e.Params[p.Name] = r.next(p.Rows).Exp()
	}
	return func(x tensor.Value) tensor.Value { return g.annealedGradient(e, x) }
}

// annealingState is a path in progress. LogDensity has one term per coordinate.
type annealingState struct{ Position, Momentum, LogDensity tensor.Value }

// annealingStep is the input of one step: the inverse temperature, f[], and the noise that refreshes the momentum.
type annealingStep struct{ Share, Fresh tensor.Value }

// path returns the end of a path and the terms of its log density. pull is the posterior's gradient, which a surrogate
// replaces.
func (g DAIS) path(params, noise tensor.Value, pull func(tensor.Value) tensor.Value) (position, logDensity tensor.Value) {
	loc, logScale, r := Normal{g.Dim}.parts(params)
	step, keep, growth, rises := r.next(g.Dim), r.next().Sigmoid(), r.next(), r.next(g.Steps).Softmax(0)
	if g.Surrogate != nil {
		pull = g.surrogate(r)
	}
	random := maskOut(noise, g.Dim, g.Points)
	scale, moves := logScale.Exp(), random
	if g.Local.Rows != nil {
		moves = tensor.Sub(1, maskOut(noise, g.Dim, g.Local.Coordinates))
	}
	first := annealingState{loc.Add(scale.Mul(noise).Mul(random)), g.at.key.Fold(0).Normal(g.Dim), noise.Square().Mul(-0.5).Sub(logScale).Sub(halfLogTwoPi).Mul(random)}
	end, _ := tensor.Scan(first, annealingStep{rises.Cumsum(0), g.at.key.Fold(1).Normal(g.Steps, g.Dim)}, func(m annealingState, s annealingStep) (annealingState, struct{}) {
		size := step.Add(growth.Mul(s.Share)).Sigmoid().Mul(scale).Mul(moves).Mul(maxStep)
		half := m.Position.Add(m.Momentum.Mul(size).Mul(0.5))
		force := pull(half).Mul(s.Share).Add(loc.Sub(half).Div(scale.Square()).Mul(tensor.Sub(1, s.Share)))
		momentum := m.Momentum.Add(force.Mul(size))
		return annealingState{
			Position:   half.Add(momentum.Mul(size).Mul(0.5)),
			Momentum:   momentum.Mul(keep).Add(s.Fresh.Mul(tensor.Sub(1, keep.Square()).Sqrt())),
			LogDensity: m.LogDensity.Add(momentum.Square().Sub(m.Momentum.Square()).Mul(0.5)),
		}, struct{}{}
	})
	return end.Position, end.LogDensity
}

func (DAIS) alone() bool { return true }

// estimate differentiates through the leapfrog steps. A local coordinate gets the weight that its row has in the
// subsample.
func (g DAIS) estimate(params tensor.Value) (logWeight, gradient tensor.Value) {
	noise, counts, pull := g.at.key.Fold(2).Normal(g.Dim), filled(params, 1), g.at.gradient
	if p := g.Local.Plate; g.Local.Rows != nil {
		ofRows := filled(params, 0, p.Size).ScatterAdd(0, g.at.env.Index[p.Name], filled(params, float64(p.Size)/float64(p.Rows), p.Rows))
		counts = filled(params, 1, g.Dim).Scatter(0, g.Local.Coordinates, ofRows.At(g.Local.Rows))
		pull = func(x tensor.Value) tensor.Value { return g.at.gradient(x).Div(counts.Max(1)) }
	}
	return grad.Of(func(params tensor.Value) tensor.Value {
		x, each := g.path(params, noise, pull)
		held := x.StopGradient()
		logDensity, slope := g.at.density(held)
		return logDensity.Add(x.Sub(held).Mul(slope).Sum()).Sub(each.Mul(counts).Sum())
	}, params)
}
