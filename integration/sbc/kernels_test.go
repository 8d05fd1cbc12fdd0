package sbc

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// populous reports whether a transition of a kernel is the work of many replicas, particles or walkers.
func populous(k chain.Kernel) bool {
	return slices.Contains([]chain.Kernel{chain.Tempering, chain.SMC, chain.SA, chain.AIES, chain.ESS}, k)
}

// thorough reports whether there are more simulations than make test has, as under make sbc.
func thorough() bool { return *simulations > usualSimulations }

// under returns a case under a kernel. The draws of a populous one are nearly independent, its warmup needs few, and there is time for fewer simulations.
func under(k chain.Kernel, c Case) Case {
	if k.Traits().Lockstep {
		return inLockstep(16, c)
	}
	c.Chain = config(k)
	if populous(k) {
		c.Thin, c.Chain.Warmup, c.Simulations = 2, 100, *simulations*2/5
		c.Chain.Population, c.Chain.Reference = c.Thin*ranked, plan.FromPrior
	}
	return c
}

// symmetricBarker takes Barker's proposal for a symmetric one.
type symmetricBarker struct{ kernels.Barker }

func (symmetricBarker) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.BarkerState) (kernels.BarkerState, tensor.Value) {
	z := k.With(rng.PurposeMomentum).Normal(t.Dim()).Mul(s.Step).Mul(p.Metric.Factor)
	z = tensor.Select(k.With(rng.PurposeProposal).Uniform(t.Dim()).Lt(z.Mul(s.Chain.Gradient).Sigmoid()), z, z.Neg())
	old, leaf := s.Chain, s.Chain
	leaf.Position = old.Position.Add(z)
	leaf.LogDensity, leaf.Gradient = t.At(e, leaf.Position)
	takes := k.With(rng.PurposeTrajectory).Uniform().Log().Lt(leaf.LogDensity.Sub(old.LogDensity))
	s.Chain = tensor.Cond(takes, func() kernels.Point { return leaf }, func() kernels.Point { return old })
	return s, tensor.In(takes, true)
}

// stillMAMS leaves the kinetic energy of all turns but the last out of the choice.
type stillMAMS struct{ kernels.MAMS }

func (m stillMAMS) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.MAMSState) (kernels.MAMSState, tensor.Value) {
	s.Kinetic = tensor.ZerosLike(s.Kinetic)
	return m.MAMS.Tick(k, t, e, p, s)
}

// eagerTempering has the chain accept every exchange: the ladder says that it is as hot as its neighbour.
type eagerTempering struct{ kernels.Tempering }

func (c eagerTempering) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.TemperingState) (kernels.TemperingState, tensor.Value) {
	beta := s.Ladder.Beta
	s.Ladder.Beta = beta.SetRow(beta.Dim(0)-1, beta.At(beta.Dim(0)-2))
	return c.Tempering.Tick(k, t, e, p, s)
}

// twiceElliptical counts the standard normal density twice: its slice is of the target itself.
type twiceElliptical struct{ kernels.Elliptical }

type timesNormal struct{ kernels.Target }

func (t timesNormal) At(e model.Env, position tensor.Value) (tensor.Value, tensor.Value) {
	logDensity, gradient := t.Target.At(e, position)
	return logDensity.Sub(position.Square().Sum().Mul(0.5)), gradient
}

func (c twiceElliptical) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.EllipticalState) (kernels.EllipticalState, tensor.Value) {
	return c.Elliptical.Tick(k, timesNormal{t}, e, p, s)
}

// forgetting is an ensemble's kernel whose walkers keep the log densities of the places that they began a step at.
type forgetting[S kernels.Located] struct {
	kernels.Kernel[kernels.Params, S, kernels.Info]
	ensemble func(*S) *kernels.Ensemble
}

func (c forgetting[S]) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s S) (S, tensor.Value) {
	before := *c.ensemble(&s)
	s, done := c.Kernel.Tick(k, t, e, p, s)
	now := c.ensemble(&s)
	now.LogDensities = tensor.Select(before.Placed.Lt(before.LogDensities.Dim(0)), now.LogDensities, before.LogDensities)
	return s, done
}

// climbingESS has the first slice of each tick higher by what a slice is below the walker on average.
type climbingESS struct{ kernels.ESS }

func (c climbingESS) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.ESSState) (kernels.ESSState, tensor.Value) {
	s.Ensemble.LogDensities = s.Ensemble.LogDensities.Add(1.0)
	return c.ESS.Tick(k, t, e, p, s)
}

// blamed calibrates a kernel on the conjugate model with a bug, and if thorough without it, in so many times the usual simulations and with chains of one length.
func blamed[S kernels.Located](t *testing.T, c Case, times, thin int, wrong kernels.Kernel[kernels.Params, S, kernels.Info]) {
	t.Helper()
	t.Parallel()
	c.Simulations, c.Thin, c.MostThin, c.Chain.Warmup = times**simulations/2, thin, thin, 30
	if thorough() {
		if p := run(t, c); p < uniformLevel {
			t.Errorf("without the bug: p = %.3g", p)
		}
	}
	requireCaught(t, plant(t, c, wrong))
}

// TestPlantedBugsOfKernels: a bug in each kernel is caught.
func TestPlantedBugsOfKernels(t *testing.T) {
	skipIfShort(t)
	t.Run("barker taken for symmetric", func(t *testing.T) { blamed(t, whitened(t, chain.Barker, 0.6), 9, 15, symmetricBarker{}) })
	t.Run("mams without kinetic energy", func(t *testing.T) { blamed(t, whitened(t, chain.MAMS, 0.3), 6, 3, stillMAMS{}) })
	t.Run("tempering that always exchanges", func(t *testing.T) {
		c := whitened(t, chain.Tempering, 0.7)
		c.Chain.Replicas, c.Chain.MaxTreeDepth = 3, 1
		blamed(t, c, 1, 5, eagerTempering{kernels.Tempering{NUTS: kernels.NUTS{MaxTreeDepth: 1}, Replicas: 3, Reach: c.Chain.Reach}})
	})
	t.Run("elliptical with the prior twice", func(t *testing.T) { blamed(t, whitened(t, chain.Elliptical, 1), 8, 3, twiceElliptical{}) })
	few := func(t *testing.T, k chain.Kernel) Case { // walkers, since they forget between ticks, which have a move for each
		c := whitened(t, k, 1)
		c.Chain.Walkers = 4
		return c
	}
	t.Run("aies that forgets", func(t *testing.T) {
		blamed(t, few(t, chain.AIES), 3, 4, forgetting[kernels.AIESState]{
			kernels.AIES{Walkers: 4, Move: kernels.Conjugate}, func(s *kernels.AIESState) *kernels.Ensemble { return &s.Ensemble },
		})
	})
	t.Run("ess with slices that are too high", func(t *testing.T) {
		blamed(t, few(t, chain.ESS), 4, 1, climbingESS{kernels.ESS{Slice: kernels.DefaultSlice(), Walkers: 4, Move: kernels.Conjugate}})
	})
	t.Run("sa that forgets", func(t *testing.T) {
		blamed(t, whitened(t, chain.SA, 1), 1, 1, forgetting[kernels.SAState]{kernels.SA{}, func(s *kernels.SAState) *kernels.Ensemble { return &s.Ensemble }})
	})
}

// TestOtherMoves: those of ensembles that aren't the default, in more than one dimension, where a stretch has a Jacobian.
func TestOtherMoves(t *testing.T) {
	skipIfShort(t)
	for _, k := range []chain.Kernel{chain.AIES, chain.ESS} {
		t.Run(string(k), func(t *testing.T) {
			t.Parallel()
			c := under(k, Case{Model: constrainedModel(t, constrained), Quantities: ofConstrained})
			c.Chain.Move, c.Chain.Direction = "stretch=4,differential", "differential,gaussian,kde,random"
			if p := run(t, c); p < uniformLevel {
				t.Errorf("ranks are not uniform: p = %.3g", p)
			}
		})
	}
}

// switches has elements of a discrete site that meet, and a categorical one.
func switches(c *model.Context, d numbers) {
	p, mu := c.Sample("p", dist.Beta(2, 2)), c.Sample("mu", dist.Normal(0, 1))
	on := c.Plate("switch", 4).Sample("on", dist.Bernoulli(p))
	shift := c.Sample("shift", dist.Categorical([]float64{0.2, 0.5, 0.3}))
	c.Plate("n", d.Y.Dim(0)).Observe("y", dist.Normal(mu.Add(on.Sum().Add(shift).Float()), 1.5), d.Y)
}

// counted has a count without a bound.
func counted(c *model.Context, d numbers) {
	mu := c.Sample("mu", dist.Gamma(4, 0.5))
	c.Plate("n", d.Y.Dim(0)).Observe("y", dist.Normal(c.Sample("count", dist.Poisson(mu)).Float(), 2), d.Y)
}

func gibbsCase(m *model.Model, k chain.Kernel, blocks string, of ...string) Case {
	c := Case{Model: m, Quantities: quantities(of...), Chain: config(k), Thin: 4}
	c.Chain.Gibbs, c.Chain.OwnElements = blocks, true
	return c
}

// TestGibbs: ranks are uniform where kernels take turns.
func TestGibbs(t *testing.T) {
	skipIfShort(t)
	three := model.Data{"y": make([]float64, 3)}
	for name, c := range map[string]Case{
		"nuts and lists":      gibbsCase(bind(t, "switches", switches, three), chain.NUTS, "", "p", "mu"),
		"mams and a walk":     gibbsCase(bind(t, "counted", counted, three), chain.MAMS, "", "mu"),
		"four on a hierarchy": gibbsCase(hierarchyModel(t), chain.Barker, "nuts: mu, slice: tau, elliptical: theta_base", "mu", "tau", "theta[0]"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if p := run(t, c); p < uniformLevel {
				t.Errorf("ranks are not uniform: p = %.3g", p)
			}
		})
	}
}

// TestPopulousInTurns: ranks are uniform where kernels with many places take turns, and where replicas move outside of the chain.
func TestPopulousInTurns(t *testing.T) {
	skipIfShort(t)
	three := model.Data{"y": make([]float64, 3)}
	of := []string{"mu", "tau", "theta[0]"}
	cases := map[string]Case{"ess, aies and sa on a hierarchy": gibbsCase(hierarchyModel(t), chain.ESS, "aies: mu, sa: tau", of...)}
	if thorough() {
		switched, count := bind(t, "switches", switches, three), bind(t, "counted", counted, three)
		for _, k := range []chain.Kernel{chain.Tempering, chain.SMC, chain.SA, chain.AIES, chain.ESS, chain.LAPS} {
			cases[string(k)+" in a block"] = gibbsCase(hierarchyModel(t), chain.NUTS, string(k)+": mu tau", of...)
			cases[string(k)+" and lists"], cases[string(k)+" and a walk"] = gibbsCase(switched, k, "", "p", "mu"), gibbsCase(count, k, "", "mu")
		}
		cases["mixedhmc and slice"] = gibbsCase(switched, chain.MixedHMC, "slice: p", "p", "mu")
		for _, c := range []Case{gibbsCase(hierarchyModel(t), chain.Tempering, "", of...), {Model: constrainedModel(t, constrained), Quantities: ofConstrained}} {
			c = under(chain.Tempering, c)
			c.Chain.SpreadReplicas = true
			cases["spread on "+c.Model.Name] = c
		}
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.Simulations, c.Chain.Warmup, c.Chain.Population = *simulations*2/5, 100, 400
			if p := run(t, c); p < uniformLevel {
				t.Errorf("ranks are not uniform: p = %.3g", p)
			}
		})
	}
}

// TestShiftedLists: Gibbs steps whose lists of values are off by one are caught.
func TestShiftedLists(t *testing.T) {
	skipIfShort(t)
	c := gibbsCase(bind(t, "switches", switches, model.Data{"y": make([]float64, 3)}), chain.NUTS, "", "p", "mu")
	b, err := model.Compile(c.Model, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	b.Manifest.Site("on").Lowest++
	blocks, err := c.Chain.GibbsBlocks(b)
	if err != nil {
		t.Fatal(err)
	}
	c.MostThin = c.Thin
	requireCaught(t, plant(t, c, composed(t, c, kernels.Erase(kernels.DefaultNUTS()), blocks)))
}
