package svi

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/message"
)

// Names of guides.
const (
	GuideNormal         = "normal"
	GuideMultivariate   = "multivariate"
	GuideLowRank        = "low-rank"
	GuideBatched        = "batched-multivariate" // one covariance per row of a plate
	GuideBatchedLowRank = "batched-low-rank"
	GuideIAF            = "iaf"
	GuideBNAF           = "bnaf"
	GuideCoupling       = "coupling"
	GuideDAIS           = "dais"
	GuideSurrogateDAIS  = "surrogate-dais"
	GuideSemiDAIS       = "semi-dais"
	GuideStein          = "stein"
	GuideSVGD           = "svgd"
	GuideASVGD          = "asvgd"
	GuideList           = "list" // several guides, listed in Config.GuideSites
	GuideDelta          = "delta"
	GuideLaplace        = "laplace"
	GuidePathfinder     = "pathfinder"
	GuideOwn            = "own" // written in the modelling language
)

// Guides returns the names of all guides.
func Guides() []string {
	return []string{
		GuideNormal, GuideMultivariate, GuideLowRank, GuideBatched, GuideBatchedLowRank, GuideIAF, GuideBNAF, GuideCoupling, GuideDAIS, GuideSurrogateDAIS, GuideSemiDAIS,
		GuideStein, GuideSVGD, GuideASVGD, GuideDelta, GuideLaplace, GuidePathfinder, GuideList, GuideOwn,
	}
}

// Optimisers of the fits that use no stochastic gradients. Marquardt (Levenberg-Marquardt) is for GuideCoupling.
const (
	LBFGS     = "lbfgs"
	Marquardt = "marquardt"
)

// StartInit starts a guide at the chain's initial position. With GuidePathfinder it starts from a Pathfinder run
// instead.
const StartInit = "init"

// How a fit treats the model's parameters that have no prior.
const (
	ParamsFitted = "fitted"
	ParamsFixed  = "fixed"
)

// Config configures a fit. Complete replaces zero values by defaults.
type Config struct {
	Guide        string
	Steps        int
	Importance   int    // Fit.Candidates
	GuideSites   string // comma-separated names; for GuideList, "guide: name name, guide: name"
	Paths        int
	GuideRank    int
	Flows        int
	Hidden       int // hidden units per layer of a flow (per coordinate for BNAF), or Coupling.Terms
	GuideStart   string
	Optimiser    string
	LearningRate float64
	Schedule     string
	Clip         float64
	Loss         string
	Alpha        float64
	Particles    int
	Annealing    int // DAIS.Steps
	Params       string
	Stein        string // the Stein kernel; setting it turns GuideOwn into a Stein mixture
}

// Choices returns the valid values of the enumerated fields, keyed by flag name.
func Choices() map[string][]string {
	return map[string][]string{
		"guide": Guides(), "guide-start": {GuidePathfinder, StartInit}, "optimiser": append(texts(Optimisers()), LBFGS, Marquardt), "schedule": texts(Schedules()), "loss": texts(Losses()),
		"params": {ParamsFitted, ParamsFixed},
	}
}

func texts[T ~string](all []T) (out []string) {
	for _, x := range all {
		out = append(out, string(x))
	}
	return out
}

func (c Config) is(guides ...string) bool {
	return slices.Contains(guides, cmp.Or(c.Guide, GuideNormal))
}

func (c Config) flow() bool { return c.has(GuideIAF, GuideBNAF) }

// Anneals reports whether the guide is a DAIS variant.
func (c Config) Anneals() bool { return c.is(GuideDAIS, GuideSurrogateDAIS, GuideSemiDAIS) }

// Atoms reports whether the guide is a set of point masses (SVGD).
func (c Config) Atoms() bool { return c.is(GuideSVGD, GuideASVGD) }

func (c Config) stein() bool { return c.is(GuideStein) || c.Atoms() || c.is(GuideOwn) && c.Stein != "" }

// scored reports whether the guide is Scored and benefits from the path derivative estimator.
func (c Config) scored() bool {
	return !c.flow() && !c.Anneals() && !c.stein() && !c.is(GuideDelta, GuideOwn)
}

// FitsParams reports whether the model's parameters without a prior are optimised.
func (c Config) FitsParams() bool {
	return c.Params != ParamsFixed && !c.is(GuidePathfinder, GuideCoupling)
}

// Subsamples reports whether the fit uses the minibatches that the model's plates request, instead of all rows.
func (c Config) Subsamples() bool { return c.Stochastic() && !c.is(GuideDAIS) }

// Stochastic reports whether the fit is an Ascent.
func (c Config) Stochastic() bool {
	return !c.is(GuideLaplace, GuidePathfinder, GuideCoupling) && !(c.is(GuideDelta) && cmp.Or(c.Optimiser, LBFGS) == LBFGS)
}

// Validate reports all unknown values and conflicting settings, joined in one error.
func (c Config) Validate() error {
	var problems []error
	words := Choices()
	for _, w := range [][2]string{{"guide", c.Guide}, {"guide-start", c.GuideStart}, {"optimiser", c.Optimiser}, {"schedule", c.Schedule}, {"loss", c.Loss}, {"params", c.Params}} {
		if w[1] != "" && !slices.Contains(words[w[0]], w[1]) {
			problems = append(problems, message.Errorf("--%s %s: want one of %s", w[0], w[1], strings.Join(words[w[0]], ", ")))
		}
	}
	if _, err := parseKernels(c.Stein); err != nil {
		problems = append(problems, err)
	}
	if _, err := c.requestedGroups(); err != nil {
		return errors.Join(append(problems, err)...)
	}
	for _, x := range append(c.guideConflicts(), c.optimiserConflicts()...) {
		if x.wrong {
			problems = append(problems, message.Errorf("--%s: %w", x.name, message.New(x.why)))
		}
	}
	return errors.Join(problems...)
}

// conflict is a check of one setting against the others.
type conflict struct {
	wrong     bool
	name, why string
}

// guideConflicts checks the settings that define the guide.
func (c Config) guideConflicts() []conflict {
	ranked := c.has(GuideLowRank, GuideBatchedLowRank)
	return []conflict{
		{c.GuideSites != "" && !c.is(GuideMultivariate, GuideBatched, GuideList) && !ranked && !c.flow(), "guide-sites", "want --guide multivariate, low-rank, one of them batched, iaf, bnaf or list with it"},
		{c.Paths != 0 && !c.is(GuidePathfinder), "paths", "want --guide pathfinder with it"},
		{c.GuideRank != 0 && !ranked, "guide-rank", "want --guide low-rank or batched-low-rank with it"},
		{c.Flows != 0 && !c.flow(), "flows", "want --guide iaf or bnaf with it"},
		{c.Hidden != 0 && !c.flow() && !c.is(GuideCoupling), "hidden", "want --guide iaf, bnaf or coupling with it"},
		{c.is(GuideCoupling) && !slices.Contains([]int{0, plainTerms, allTerms}, c.Hidden), "hidden", "coupling has 4 or 5 terms per coordinate"},
		{c.Annealing != 0 && !c.Anneals(), "annealing", "want --guide dais, surrogate-dais or semi-dais with it"},
		{c.Importance > 1 && c.is(GuideDelta), "importance", "the guide delta is a point estimate, which has no importance weights: use --guide laplace"},
		{c.Importance > 1 && c.Atoms(), "importance", "the guide " + c.Guide + " is a set of points, which have no importance weights: use --guide stein"},
		{c.Stein != "" && !c.stein(), "stein", "want --guide stein, svgd or asvgd with it, or a custom guide"},
		{c.usesKernel(ProbabilityProduct) && c.stein() && !c.is(GuideStein), "stein", ProbabilityProduct + " compares normal distributions: want --guide stein with it"},
		{c.Particles == 1 && c.stein(), "particles", "Stein methods need at least 2 particles"},
		{c.Particles > maxSteinParticles && c.stein(), "particles", fmt.Sprintf("each step compares all pairs: want at most %d", maxSteinParticles)},
		{c.Params == ParamsFitted && c.is(GuidePathfinder, GuideCoupling), "params", c.Guide + " cannot make point estimates: use another guide"},
	}
}

// optimiserConflicts checks the settings that control the optimisation.
func (c Config) optimiserConflicts() []conflict {
	guide, ascent, search := cmp.Or(c.Guide, GuideNormal), c.Stochastic(), LBFGS
	if c.is(GuideCoupling) {
		search = Marquardt
	}
	climbs := fmt.Sprintf("the guide %s is fitted by %s, which has no such setting: remove it", guide, search)
	return []conflict{
		{c.Optimiser == LBFGS && ascent, "optimiser", "lbfgs is for the guides delta, laplace and pathfinder: the gradients of " + guide + " are noisy"},
		{c.Optimiser == Marquardt && ascent, "optimiser", "marquardt is for the guide coupling"},
		{cmp.Or(c.Optimiser, search) != search && !ascent, "optimiser", climbs},
		{c.LearningRate != 0 && !ascent, "learning-rate", climbs},
		{c.Schedule != "" && !ascent, "schedule", climbs},
		{c.Clip != 0 && !ascent, "clip", climbs},
		{c.Loss != "" && !ascent, "loss", climbs},
		{c.GuideStart != "" && !ascent, "guide-start", climbs},
		{c.Particles != 0 && !ascent && !c.is(GuidePathfinder), "particles", climbs},
		{ascent && c.Steps == 0 && c.Schedule != "" && c.Schedule != string(Plateau), "schedule", c.Schedule + " has no stopping rule: want --steps with it"},
		{ascent && c.Loss == string(Path) && !c.scored(), "loss", "path is for normal guides: use trace"},
		{ascent && slices.Contains([]Loss{MeanField, Graph, Enum}, Loss(c.Loss)) && !c.is(GuideOwn), "loss", c.Loss + " is for custom guides: the others marginalise discrete sites, so use trace or path"},
		{c.Loss == string(Renyi) && c.stein(), "loss", "Stein methods use the ELBO: remove it"},
		{c.GuideStart == GuidePathfinder && c.is(GuideOwn), "guide-start", "a custom guide starts from the initial values of its parameters: remove it"},
		{c.Schedule == string(Plateau) && c.is(GuideASVGD), "schedule", "the loss of asvgd rises and falls with its cycles, and has no plateau: use cosine"},
		{c.Alpha != 0 && c.Loss != string(Renyi), "alpha", "want --loss renyi with it"},
		{c.Alpha == 1, "alpha", "the Rényi bound of order 1 is the ELBO: use --loss trace"},
		{c.Loss == string(Renyi) && c.Particles == 1, "particles", "the Rényi bound with one particle is the ELBO: want at least 2"},
	}
}
