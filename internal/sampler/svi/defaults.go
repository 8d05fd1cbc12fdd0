package svi

import (
	"cmp"
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// Defaults.
const (
	maxSteps = 100_000 // limit for an ascent that stops by itself
	// A subsampled fit may make 40 passes over its rows, however many steps that takes, up to the setting's limit.
	maxEpochs, stepLimit = 40, 1_000_000_000
	modeSteps            = 10_000
	pathSteps            = 1000 // per path; this and paths are Stan's defaults
	paths                = 4
	pathParticles        = 5 // Zhang et al. (2022), section 3
	normalRate           = 0.05
	flowRate             = 0.005
	annealedRate         = 0.02
	annealing            = 4 // steps, as in NumPyro
	// Stein particles keep spreading while the loss is flat or rising, so the loss cannot signal convergence. NumPyro
	// uses ten; SVGD needs more to estimate quantiles.
	steinSteps        = 3000
	steinParticles    = 10
	svgdParticles     = 50
	maxSteinParticles = 2000
	// Initial window lengths for Plateau. Neural networks learn more slowly.
	normalWindow = 200
	flowWindow   = 1000
	// A mean that is off by 0.1 standard deviations costs 0.005 in the ELBO. Neural networks keep making such small
	// gains indefinitely.
	normalGain = 0.005
	flowGain   = 0.03
	// decayGain bounds the gain per parameter that a decaying learning rate makes just by reducing noise.
	decayGain = 0.02
	// maxGuideParams bounds the size of a guide. The chain's state is five times as large.
	maxGuideParams = 1 << 23
)

// Complete resolves all defaults for a model. subsampled says whether its density is estimated from subsamples.
func (c Config) Complete(m *bundle.Manifest, subsampled bool) (Config, error) {
	shares, err := c.siteGroups(m)
	if err != nil {
		return c, err
	}
	c.Guide = cmp.Or(c.Guide, GuideNormal)
	points := slices.ContainsFunc(m.Sites, func(s bundle.SiteInfo) bool { return s.Point })
	switch {
	case c.Stochastic():
		if !c.is(GuideList) {
			c = c.sized(shares[0])
		}
		most := maxSteps
		if subsampled {
			most = min(max(most, maxEpochs*stepsPerEpoch(subsampledPlates(m))), stepLimit)
		}
		c = c.completeAscent(subsampled || points, drawsDiscrete(m), most)
	case c.is(GuidePathfinder):
		c.Optimiser, c.Steps, c.Paths, c.Particles = LBFGS, cmp.Or(c.Steps, pathSteps), cmp.Or(c.Paths, paths), cmp.Or(c.Particles, pathParticles)
		c.Importance = cmp.Or(c.Importance, c.Paths)
	case c.is(GuideCoupling):
		c.Hidden = cmp.Or(c.Hidden, allTerms)
		c.Optimiser, c.Steps = Marquardt, cmp.Or(c.Steps, pilotWindows*couplingOf(m, c.Hidden).window())
	default:
		c.Optimiser, c.Steps = LBFGS, cmp.Or(c.Steps, modeSteps)
	}
	if c.Importance = cmp.Or(c.Importance, 1); points {
		c.Params = ParamsFitted
	}
	for _, s := range shares {
		if (s.guide == GuideLowRank || s.guide == GuideBatchedLowRank) && c.GuideRank > s.width() {
			return c, message.Errorf("--guide-rank %d: want at most %d, the number of parameters", c.GuideRank, s.width())
		}
	}
	return c, c.checkModel(m, subsampled)
}

// drawsDiscrete reports whether a model has discrete sites that are not marginalised.
func drawsDiscrete(m *bundle.Manifest) bool {
	return slices.ContainsFunc(m.Sites, func(s bundle.SiteInfo) bool { return s.Drawn })
}

// checkModel returns an error if a complete configuration does not suit a model.
func (c Config) checkModel(m *bundle.Manifest, subsampled bool) error {
	n := 0
	if !c.is(GuidePathfinder, GuideOwn) {
		n = c.Map(m).Size()
	}
	switch {
	case n > max(maxGuideParams, 4*m.Dimension+1):
		return message.Errorf("--guide %s needs %d variational parameters for %d model parameters, and the limit is %d: use normal, pathfinder, low-rank with a small --guide-rank, or few --guide-sites", c.Guide, n, m.Dimension, maxGuideParams)
	case subsampled && c.Importance > 1:
		return message.New("--importance: importance weights need all rows, but the model subsamples a plate: remove one of the two")
	case subsampled && c.GuideStart == GuidePathfinder:
		return message.New("--guide-start: pathfinder needs all rows, but the model subsamples a plate: remove one of the two")
	case c.usesKernel(ProbabilityProduct) && c.Particles*n > maxGuideParams:
		return message.Errorf("--stein %s compares all pairs of particles in every parameter: use fewer than %d --particles, or rbf", ProbabilityProduct, c.Particles)
	case c.Loss == string(Renyi) && drawsDiscrete(m):
		return message.New("--loss renyi has no gradient for a guide's discrete sites: use graph or enum")
	case c.is(GuideSurrogateDAIS, GuideSemiDAIS) && !subsampled:
		return message.Errorf("--guide %s needs a plate with model.Subsample: use dais", c.Guide)
	case c.is(GuideSurrogateDAIS) && len(locals(m)) > 0:
		return message.Errorf("--guide %s: the subsampled plate %q has latent sites, which a surrogate likelihood cannot replace: use %s", c.Guide, locals(m)[0].Plate.Name, GuideSemiDAIS)
	case c.is(GuideSemiDAIS) && (len(locals(m)) != 1 || len(subsampledPlates(m)) != 1):
		return message.Errorf("--guide %s needs exactly one subsampled plate, with latent sites in it: otherwise use %s", c.Guide, GuideSurrogateDAIS)
	}
	return nil
}

// subsampledPlates returns the plates that request a subsample.
func subsampledPlates(m *bundle.Manifest) []bundle.PlateInfo {
	return slices.DeleteFunc(slices.Clone(m.Plates), func(p bundle.PlateInfo) bool { return p.Rows == p.Size })
}

// stepsPerEpoch returns the number of steps that read as many rows as the plates have.
func stepsPerEpoch(plates []bundle.PlateInfo) (steps int) {
	for _, p := range plates {
		steps = max(steps, p.Size/p.Rows)
	}
	return steps
}

// Reading adapts the ascent to minibatches of the given plates. Minibatch noise hides a slowly decreasing loss, and an
// average of steps that read a fraction f of the rows is off by 1/√f posterior standard deviations. So the first
// Plateau window reads half of the rows, and the last reads all of them four times.
func (a Ascent) Reading(plates []bundle.PlateInfo) Ascent {
	if a.Schedule == Plateau {
		a.Window = max(a.Window, min(stepsPerEpoch(plates)/2, a.Steps/(2*maxEpochs)))
	}
	return a
}

// locals returns the subsampled plates that contain latent sites.
func locals(m *bundle.Manifest) (out []Local) {
	for _, p := range subsampledPlates(m) {
		if coordinates, rows := inPlate(m, p.Name, func(*bundle.SiteInfo) bool { return true }); rows != nil {
			out = append(out, Local{p, coordinates, rows})
		}
	}
	return out
}

// completeAscent is Complete for an Ascent. blind disables Pathfinder initialisation, discrete says that the guide
// draws discrete sites, and most is the step limit of a fit that stops by itself.
func (c Config) completeAscent(blind, discrete bool, most int) Config {
	rate, loss, start, schedule := normalRate, Trace, GuidePathfinder, Cosine
	switch {
	case c.scored():
		loss = Path
	case discrete:
		loss = Graph
	case c.flow():
		rate = flowRate
	case c.Anneals():
		rate, c.Annealing = annealedRate, cmp.Or(c.Annealing, annealing)
	}
	if c.Atoms() {
		c.Particles = cmp.Or(c.Particles, svgdParticles)
	}
	if c.stein() {
		c.Steps, c.Particles = cmp.Or(c.Steps, steinSteps), cmp.Or(c.Particles, steinParticles)
	}
	if c.Optimiser = cmp.Or(c.Optimiser, string(Adam)); !slices.Contains([]Optimiser{Adam, ClippedAdam, Adagrad, SM3, RMSProp}, Optimiser(c.Optimiser)) {
		rate /= 10 // momentum 0.9 makes steps ten times longer, and SGD's grow with the gradient
	}
	if blind || c.is(GuideDelta, GuideOwn) {
		start = StartInit
	}
	if c.Steps == 0 {
		c.Steps, schedule = most, Plateau
	}
	c.LearningRate, c.Loss, c.GuideStart, c.Schedule = cmp.Or(c.LearningRate, rate), cmp.Or(c.Loss, string(loss)), cmp.Or(c.GuideStart, start), cmp.Or(c.Schedule, string(schedule))
	if c.Loss == string(Renyi) {
		c.Particles = cmp.Or(c.Particles, 2)
	}
	c.Particles = cmp.Or(c.Particles, 1)
	return c
}

// Ascent returns the method of a complete configuration that is Stochastic. Call With on the result to supply its
// guide's programs.
func (c Config) Ascent(m *bundle.Manifest) Ascent {
	shares, _ := c.siteGroups(m)
	dim := m.Dimension
	a := Ascent{
		Frame: Frame{Dim: dim}, Points: c.Points(m), Loss: Loss(c.Loss), Alpha: c.Alpha, Particles: c.Particles,
		Optimiser: Optimiser(c.Optimiser), Rate: c.LearningRate, Clip: c.Clip, Schedule: Schedule(c.Schedule), Steps: c.Steps, Window: normalWindow, Gain: normalGain,
	}
	if c.Atoms() { // so that the loss is their log density in any frame
		a.Points = coordinatesOf(m, func(*bundle.SiteInfo) bool { return true })
	}
	annealed := DAIS{Dim: dim, Steps: c.Annealing, Points: a.Points}
	switch {
	case c.is(GuideOwn) && c.stein():
		a.Guide = Custom{Stein: Stein{Particles: c.Particles, Kernel: c.Stein}}
	case c.is(GuideOwn):
		a.Guide = Custom{}
	case !c.Anneals():
		a.Guide = c.guideOf(shares)
	case c.is(GuideSurrogateDAIS):
		annealed.Surrogate = subsampledPlates(m)
	case c.is(GuideSemiDAIS) && len(locals(m)) > 0:
		annealed.Local = locals(m)[0]
	}
	if c.Anneals() {
		a.Guide = annealed
	}
	if c.GuideStart == GuidePathfinder {
		a.Scout = new(newInitializer(dim))
		if c.is(GuideMultivariate) && len(shares) == 1 && len(a.Points) == 0 { // a correlated frame would change the family of any other guide
			a.Frame.History = pathHistory
		}
	}
	if c.flow() || c.Anneals() {
		a.Window, a.Gain, a.Tame = flowWindow, flowGain, true
	}
	if a.Schedule != Plateau {
		a.Window = max(1, c.Steps/4)
	}
	if a.Cycles = c.is(GuideASVGD); a.Cycles {
		a.Window = max(1, a.Window/2)
	}
	if a.Schedule == Cosine || a.Schedule == Exponential {
		a.Gain += float64(decayGain * float64(dim+10))
	}
	return a
}

// With supplies the programs from a bundle that the guide needs.
func (a Ascent) With(p bundle.Guide) (Ascent, error) {
	switch g := a.Guide.(type) {
	case Custom:
		if a.Guide = (Custom{Programs: p, Stein: g.Stein}); p.Start == nil || p.Draw == nil || p.Gradient == nil && p.Bound == nil {
			return a, errors.New("svi: the bundle has no custom guide")
		}
	case DAIS:
		g.Annealed = p.Annealed
		if a.Guide = g; p.Annealed == nil && (g.Surrogate != nil || g.Local.Rows != nil) {
			return a, errors.New("svi: the bundle has no density to anneal towards")
		}
	}
	return a, nil
}

// Pathfinder returns the method of a complete configuration whose guide is GuidePathfinder.
func (c Config) Pathfinder(dim int) Pathfinder {
	return Pathfinder{Dim: dim, Paths: c.Paths, Steps: c.Steps, Particles: c.Particles}
}

func newInitializer(dim int) Pathfinder {
	return Pathfinder{Dim: dim, Paths: 1, Steps: pathSteps, Particles: pathParticles}
}

// Pilot returns the method of a complete configuration whose guide is GuideCoupling.
func (c Config) Pilot(m *bundle.Manifest) Pilot {
	return Pilot{Flow: couplingOf(m, c.Hidden), Scout: newInitializer(m.Dimension), Steps: c.Steps}
}

// Map returns the map that the fitted parameters of a complete configuration belong to.
func (c Config) Map(m *bundle.Manifest) Map {
	dim := m.Dimension
	switch {
	case c.Stochastic():
		return c.Ascent(m).Map()
	case c.is(GuidePathfinder):
		return c.Pathfinder(dim).Map()
	case c.is(GuideCoupling):
		return couplingOf(m, c.Hidden)
	case c.is(GuideLaplace):
		return precisionNormal{dim, c.Points(m)}
	}
	return Delta{dim}
}
