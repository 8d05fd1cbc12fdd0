package main

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/integration/exact"
	"github.com/drey-sampler/drey/pkg/model"
)

// kind says what a target was built to hide.
type kind string

const (
	healthy  kind = "healthy"
	neck     kind = "neck"
	spiked   kind = "spike"
	twoModes kind = "two modes"
	wall     kind = "wall"
	tail     kind = "tail"

	// The targets of these kinds are simulated.
	localMode    kind = "local mode"
	globalMode   kind = "global mode"
	symmetry     kind = "symmetry"
	scaleMode    kind = "mode of a scale"
	heldOut      kind = "held out"
	healthyLarge kind = "healthy, large"
	smooth       kind = "healthy smooth"
	reported     kind = "reported"
	tuned        kind = "tuned"
	reserved     kind = "reserved"
	ordinary     kind = "ordinary"
	natural      kind = "natural"
)

// isHealthy reports whether a warning is a false alarm.
func (k kind) isHealthy() bool { return k == healthy || k == healthyLarge || k == smooth }

// target is a posterior with exact answers.
type target struct {
	name  string
	kind  kind
	fixed problem
	// simulate replaces fixed in a target that has new data for each seed.
	simulate simulator
	// alwaysRight says that a warning is not enough: every default run must be right, and close to the truths.
	alwaysRight bool
	// needsMap says that the target mixes poorly without a transport map.
	needsMap bool
	// routes replaces the default of the flag -routes.
	routes string
}

func ofKind(k kind, targets ...target) []target {
	for i := range targets {
		targets[i].kind = k
	}
	return targets
}

// allTargets returns the targets with fixed data, then the simulated ones, without those that run only if they are named.
func allTargets() ([]target, error) {
	known, err := exactTargets()
	return slices.Concat(necks(), spikes(), separateModes(), walls(), tails(), healthyTargets(), known,
		localModes(), globalModes(), symmetricModes(), scaleModes(), multilevelTargets(), fieldTargets(), smooths(),
		heldOutTargets(), reportedTargets()), err
}

// hiddenNeckData make tau look well identified: its density dips before the neck, which holds 2 % of the mass.
var hiddenNeckData = []float64{1.27, 0.11, 0.28, -3.03, 3.9, 2.83, 0.43, 2.22}

func necks() []target {
	return ofKind(neck,
		hierarchical("hidden-neck", centred, hiddenNeckData, gamma(0.05, 0.05)),
		hierarchical("hidden-neck-4-groups", centred, spread(4, 3), gamma(0.05, 0.05)),
		hierarchical("hidden-neck-20-groups", centred, spread(20, 1.65), gamma(0.05, 0.05)),
		hierarchical("hidden-neck-lognormal", centred, spread(8, 2.1), lognormal(5)),
		hierarchical("hidden-neck-non-centred", nonCentred, hiddenNeckData, gamma(0.05, 0.05)),
		hierarchical("centred-half-cauchy", centred, spread(8, 1.7), halfCauchy(1)),
		hierarchical("centred-half-normal-30-groups", centred, spread(30, 1.35), halfNormal(2)),
		hierarchical("centred-weak-data", centred, spread(8, 0.8), halfCauchy(1)),
		hierarchical("non-centred-strong-data", nonCentred, spread(4, 8), halfCauchy(5)),
		centredSchools(),
		funnel("funnel-2", 1, 3),
		funnel("funnel-10", 9, 3),
		funnel("funnel-shallow", 4, 1.5),
		shrinkage("horseshoe", 3, halfCauchy(1)),
		shrinkage("normal-gamma", 4, gamma(0.1, 0.1)),
		unknownScale("two-observations", spread(2, 0.3), halfCauchy(1)),
		product("product", 1, 0.1),
	)
}

func spikes() []target {
	return ofKind(spiked,
		spike("spike-1", 1, 0.2, 0, 0.01),
		spike("spike-2", 2, 0.1, 0, 0.05),
		spike("spike-4", 4, 0.1, 0, 0.15),
		spike("spike-in-tail", 1, 0.05, 2.5, 0.02),
	)
}

// separateModes have two modes of equal mass, each of which attracts half of the starts. Replacing stragglers loses one.
func separateModes() []target {
	signs := func(name, density string) target {
		t := stanTarget(name, "parameters { vector[10] x; } model { "+density+" }", marginal{})
		t.fixed.truths = symmetric("x")
		return t
	}
	return ofKind(twoModes,
		signs("equal-modes", "1 ~ normal(square(x[1]), 0.05); x[2:] ~ normal(1, 0.05);"),
		signs("narrow-and-wide-modes",
			"real s = x[1] > 0 ? 0.002 : 0.1; target += normal_lpdf(abs(x[1]) | 1, s) + normal_lpdf(x[2:] | 0, s);"),
	)
}

func hardWall() target {
	t := withNuisance("hard-wall", "x ~ std_normal(); if (x < -1) target += negative_infinity();", func(x float64) float64 {
		if x < -1 {
			return math.Inf(-1)
		}
		return logNormal(x, 1)
	})
	t.fixed.needsOrigin = true
	return t
}

func walls() []target {
	return ofKind(wall,
		hardWall(),
		withNuisance("steep-wall", "x ~ std_normal(); target += log_inv_logit(100 * x);", func(x float64) float64 {
			return logNormal(x, 1) - math.Log1p(math.Exp(-100*x))
		}),
		withNuisance("barrier", "x ~ std_normal(); target += -12 * exp(-square((x - 1.5) / 0.05));", func(x float64) float64 {
			return logNormal(x, 1) - 12*math.Exp(-(x-1.5)*(x-1.5)/0.0025)
		}),
		positive("log-gamma-wall", gamma(0.05, 1)),
	)
}

func tails() []target {
	return ofKind(tail,
		withNuisance("cauchy", "x ~ cauchy(0, 1);", func(x float64) float64 { return logStudent(x, 1) }),
		withNuisance("light-tail", "target += -x^8;", func(x float64) float64 { return -math.Pow(x, 8) }),
		withNuisance("wide-component", "target += log_mix(0.05, normal_lpdf(x | 0, 100), normal_lpdf(x | 0, 1));",
			func(x float64) float64 {
				return math.Log(0.05*math.Exp(logNormal(x, 100)) + 0.95*math.Exp(logNormal(x, 1)))
			}),
		ridge("banana", "square(x)", 0.3),
		ridge("exponential-ridge", "exp(x)", 0.3),
	)
}

// healthyTargets are posteriors that a user would not expect a warning about.
func healthyTargets() []target {
	return ofKind(healthy,
		hierarchical("centred-strong-data", centred, spread(8, 8), halfCauchy(5)),
		hierarchical("centred-strong-data-30-groups", centred, spread(30, 3), halfNormal(5)),
		hierarchical("centred-informative-prior", centred, spread(8, 2), gamma(10, 5)),
		hierarchical("non-centred-weak-data", nonCentred, spread(8, 0.8), halfNormal(1)),
		hierarchical("non-centred-30-groups", nonCentred, spread(30, 1.3), halfNormal(1)),
		unknownScale("normal-sample-6", spread(6, 1), halfNormal(2)),
		unknownScale("normal-sample-10", spread(10, 1), halfCauchy(2)),
		unknownScale("normal-sample-50", spread(50, 1), halfCauchy(2)),
		positive("exponential", gamma(1, 1)),
		positive("half-normal", halfNormal(1)),
		positive("half-cauchy", halfCauchy(1)),
		positive("lognormal", lognormal(1)),
		withNuisance("student-t-5", "x ~ student_t(5, 0, 1);", func(x float64) float64 { return logStudent(x, 5) }),
		withNuisance("laplace", "x ~ double_exponential(0, 1);", func(x float64) float64 { return -math.Abs(x) }),
		withNuisance("gumbel", "x ~ gumbel(0, 1);", func(x float64) float64 { return -x - math.Exp(-x) }),
		withNuisance("rare-event", "x ~ normal(0, 2.5); 1 ~ binomial_logit(40, x);", func(x float64) float64 {
			return logNormal(x, 2.5) + x - 40*math.Log1p(math.Exp(x))
		}),
	)
}

// exactTargets returns the cases of package exact that need no settings of their own and are cheap to sample.
func exactTargets() ([]target, error) {
	cases, err := exact.Cases()
	var out []target
	for _, c := range cases {
		if c.Configure != nil || c.Name == "gaussian_wishart_250" || c.Name == "mixture_2d" {
			continue
		}
		t := target{name: c.Name, kind: healthy, fixed: problem{
			model:  func() (*model.Model, error) { return c.Model(c.Data) },
			truths: func() []truth { return figureTruths(c) },
		}}
		if c.Name == "local_level_unknown_scales" { // a centred random walk: a funnel in the scale of its steps
			program, err := localLevelInStan(c)
			if err != nil {
				return nil, err
			}
			t.kind = neck
			t.fixed.inStan = func() problem { return program }
		}
		out = append(out, t)
	}
	return out, err
}
