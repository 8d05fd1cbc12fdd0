package sbc

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// shifted has a real site that follows a discrete one.
func shifted(c *model.Context, d numbers) {
	shift := c.Sample("shift", dist.Categorical([]float64{0.8, 0.15, 0.05})).Float()
	c.Plate("n", d.Y.Dim(0)).Observe("y", dist.Normal(c.Sample("mu", dist.Normal(shift.Mul(2), 1)), 4), d.Y)
}

// conjugates has draws of its own for a real site, a positive one and a discrete one; another precision of the prior than 1 is a planted bug.
func conjugates(prior float64) func(*model.Context, numbers) {
	return func(c *model.Context, d numbers) {
		n := float64(d.Y.Dim(0))
		mu, precision, on := c.Sample("mu", dist.Normal(0, 1)), c.Sample("precision", dist.Gamma(3, 3)), c.Sample("on", dist.Bernoulli(0.5)).Float()
		c.Plate("n", d.Y.Dim(0)).Observe("y", dist.Normal(mu.Add(on), precision.Rsqrt()), d.Y)
		all := precision.Mul(n).Add(prior)
		c.Conditional("mu", dist.Normal(d.Y.Sub(on).Sum().Mul(precision).Div(all), all.Rsqrt()))
		c.Conditional("precision", dist.Gamma(3+n/2, d.Y.Sub(mu).Sub(on).Square().Sum().Mul(0.5).Add(3)))
		c.Conditional("on", dist.Bernoulli(d.Y.Sub(mu).Sub(0.5).Sum().Mul(precision).Sigmoid()))
	}
}

// TestComposed: ranks are uniform under MixedHMC, each proposal of discrete sites, and draws of the model's own, on three models if it is thorough.
func TestComposed(t *testing.T) {
	skipIfShort(t)
	three := model.Data{"y": make([]float64, 3)}
	models := []*model.Model{bind(t, "shifted", shifted, three), bind(t, "switches", switches, three), bind(t, "counted", counted, three)}
	cases := map[string]Case{}
	for i, m := range models {
		for k, proposal := range kernels.Proposals() {
			for _, main := range []chain.Kernel{chain.NUTS, chain.MixedHMC} {
				if thorough() || i == k%2 && (main == chain.MixedHMC) == (k == 0 || k == 3) {
					c := gibbsCase(m, main, []string{"discrete: shift", "", ""}[i], "mu")
					c.Chain.DiscreteProposal, c.Chain.DiscreteUpdates, c.MostThin = proposal, 7, 80
					cases[string(main)+" "+proposal+" "+m.Name] = c
				}
			}
		}
	}
	own := bind(t, "conjugates", conjugates(1), three)
	cases["own"] = gibbsCase(own, chain.NUTS, "own: mu precision on", "mu", "precision")
	if thorough() {
		cases["own and nuts"] = gibbsCase(own, chain.NUTS, "own: precision on", "mu", "precision")
		cases["own, discrete and slice"] = gibbsCase(own, chain.Slice, "own: mu, discrete: on", "mu", "precision")
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if p := run(t, c); p < uniformLevel {
				t.Errorf("ranks are not uniform: p = %.3g", p)
			}
		})
	}
}

// chargedMixed counts what the discrete updates do to the energy as an error of the trajectory: their correction is left out.
type chargedMixed struct{ kernels.MixedHMC }

func (c chargedMixed) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.MixedState) (kernels.MixedState, tensor.Value) {
	next, done := c.MixedHMC.Tick(k, t, e, p, s)
	next.HMC.StartEnergy = s.HMC.StartEnergy
	return next, done
}

// symmetricModified takes the proposal of another value for a symmetric one, which is always accepted.
type symmetricModified struct{ kernels.Discrete }

func (c symmetricModified) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.DiscreteState) (kernels.DiscreteState, tensor.Value) {
	s, done := c.Discrete.Tick(k, t, e, p, s)
	s.Chain.Position = tensor.Select(done, s.Other.Value, s.Chain.Position)
	return s, done
}

// unweighedSMC comes to the target without the weights of that stage, and takes the particles as they are.
type unweighedSMC struct{ kernels.SMC }

func (c unweighedSMC) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.SMCState) (kernels.SMCState, tensor.Value) {
	s.Stage.Beta = tensor.Select(s.Stage.Beta.Gt(0.0), 1.0, s.Stage.Beta)
	s.Stage.Jumped = s.Stage.Jumped.Add(math.MaxInt32)
	s.Stage.Step = s.Stage.Step.Min(1e-3) // else the moves, whose metric follows the particles, would make up for the weights
	return c.SMC.Tick(k, t, e, p, s)
}

// TestPlantedBugsOfComposed: a correction left out and an asymmetric proposal taken for a symmetric one are caught in these kernels too.
func TestPlantedBugsOfComposed(t *testing.T) {
	skipIfShort(t)
	three := model.Data{"y": make([]float64, 3)}
	list := kernels.Discrete{Lowest: []int{0}, Values: []int{3}}
	spans := []kernels.Span{{Offset: 0, Size: 1}}
	short := func(k chain.Kernel, proposal string, times int) Case {
		c := gibbsCase(bind(t, "shifted", shifted, three), k, "discrete: shift", "mu")
		c.Chain.DiscreteProposal, c.Chain.Warmup, c.MostThin, c.Simulations = proposal, 100, c.Thin, times**simulations
		return c
	}
	t.Run("mixedhmc without the correction", func(t *testing.T) {
		t.Parallel()
		c := short(chain.MixedHMC, "", 8)
		c.Chain.StepSize = 0.5
		hmc := kernels.HMC{TrajectoryLength: 2, Jitter: 0.5, MaxSteps: 100}
		requireCaught(t, plant(t, c, chargedMixed{kernels.MixedHMC{HMC: hmc, Discrete: list, Spans: spans}}))
	})
	t.Run("modified taken for symmetric", func(t *testing.T) {
		t.Parallel()
		c, list := short(chain.MALA, kernels.ProposeModified, 2), list
		list.Proposal = kernels.ProposeModified
		blocks := []kernels.Block{{Kernel: kernels.Erase(symmetricModified{list}), Spans: spans, TargetAcceptanceRate: 1}}
		requireCaught(t, plant(t, c, composed(t, c, kernels.AsGibbsMain(kernels.MALA{}, []kernels.Span{{Offset: 1, Size: 1}}), blocks)))
	})
	t.Run("own draws with another prior", func(t *testing.T) {
		t.Parallel()
		c := gibbsCase(bind(t, "conjugates", conjugates(4), model.Data{"y": make([]float64, 1)}), chain.MALA, "own: mu precision on", "mu")
		c.Thin, c.MostThin, c.Chain.Warmup, c.Simulations = 2, 2, 30, 2**simulations
		requireCaught(t, c)
	})
	t.Run("smc without weights", func(t *testing.T) {
		c := whitened(t, chain.SMC, 0.1)
		c.Chain.MaxTreeDepth, c.Chain.Population = 1, 100
		blamed(t, c, 2, 1, unweighedSMC{kernels.SMC{NUTS: kernels.NUTS{MaxTreeDepth: 1}, Particles: 100, Reach: c.Chain.Reach}})
	})
}

// composed returns kernels that take turns, with the state that they have in a case's chains.
func composed(t *testing.T, c Case, main kernels.AnyKernel, blocks []kernels.Block) kernels.Gibbs {
	t.Helper()
	b, err := model.Compile(c.Model, sampling.Options(c.Chain))
	if err != nil {
		t.Fatal(err)
	}
	g, err := chain.NewGibbs(main, blocks, b)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// neverAdjusted is LAPS that goes on without Metropolis choices.
type neverAdjusted struct{ kernels.LAPS }

func (c neverAdjusted) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.LAPSState) (kernels.LAPSState, tensor.Value) {
	e.Early = tensor.In(e.Warming, true)
	return c.LAPS.Tick(k, t, e, p, s)
}

// alwaysChEES accepts the end of every trajectory.
type alwaysChEES struct{ kernels.ChEES }

func (c alwaysChEES) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.ChEESState) (kernels.ChEESState, tensor.Value) {
	s.HMC.StartEnergy = s.HMC.StartEnergy.Add(100.0)
	return c.ChEES.Tick(k, t, e, p, s)
}

// TestManyChains: the kernels whose chains share numbers are calibrated when they do, and not without their choices.
func TestManyChains(t *testing.T) {
	skipIfShort(t)
	t.Run("laps never adjusted", func(t *testing.T) { blamed(t, whitened(t, chain.LAPS, 2.5), 4, 12, neverAdjusted{}) })
	t.Run("chees that always accepts", func(t *testing.T) { blamed(t, whitened(t, chain.ChEES, 1.7), 2, 2, alwaysChEES{}) })
	for _, k := range []chain.Kernel{chain.ChEES, chain.LAPS} {
		t.Run(string(k), func(t *testing.T) {
			if !thorough() {
				t.Skip("skipped: make sbc has it")
			}
			t.Parallel()
			c := Case{Model: hierarchyModel(t), Quantities: ofHierarchy, Chain: config(k), Chains: 8}
			c.Chain.Pooled = true
			if p := run(t, c); p < uniformLevel {
				t.Errorf("ranks are not uniform: p = %.3g", p)
			}
		})
	}
}

// TestJacobianOfEach: a model whose Jacobian is dropped is caught under each kernel, so that none passes by being blunt.
func TestJacobianOfEach(t *testing.T) {
	if !thorough() {
		t.Skip("skipped: make sbc has it")
	}
	for _, name := range chain.Kernels() {
		if k := chain.Kernel(name); k != chain.Surrogate && k != chain.HMCECS {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				c := under(k, Case{Model: constrainedModel(t, withoutJacobian), Quantities: quantities("sigma")})
				c.Simulations = 2 * usualSimulations
				requireCaught(t, c)
			})
		}
	}
}
