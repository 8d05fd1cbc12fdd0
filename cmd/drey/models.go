package main

import (
	"slices"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/docs"
	"github.com/drey-sampler/drey/examples/annotation"
	"github.com/drey-sampler/drey/examples/ar2"
	"github.com/drey-sampler/drey/examples/baseball"
	"github.com/drey-sampler/drey/examples/berkeley"
	"github.com/drey-sampler/drey/examples/bnn"
	capturerecapture "github.com/drey-sampler/drey/examples/capture-recapture"
	eightschools "github.com/drey-sampler/drey/examples/eight-schools"
	eightschoolscentred "github.com/drey-sampler/drey/examples/eight-schools-centred"
	"github.com/drey-sampler/drey/examples/fishing"
	"github.com/drey-sampler/drey/examples/funnel"
	gaussianshells "github.com/drey-sampler/drey/examples/gaussian-shells"
	"github.com/drey-sampler/drey/examples/gp"
	"github.com/drey-sampler/drey/examples/hmm"
	holtwinters "github.com/drey-sampler/drey/examples/holt-winters"
	"github.com/drey-sampler/drey/examples/horseshoe"
	linearregression "github.com/drey-sampler/drey/examples/linear-regression"
	logisticregression "github.com/drey-sampler/drey/examples/logistic-regression"
	"github.com/drey-sampler/drey/examples/mixture"
	"github.com/drey-sampler/drey/examples/mortality"
	"github.com/drey-sampler/drey/examples/motorcycle"
	predatorprey "github.com/drey-sampler/drey/examples/predator-prey"
	"github.com/drey-sampler/drey/examples/proportions"
	"github.com/drey-sampler/drey/examples/radon"
	randomwalk "github.com/drey-sampler/drey/examples/random-walk"
	ratingcurve "github.com/drey-sampler/drey/examples/rating-curve"
	sparseregression "github.com/drey-sampler/drey/examples/sparse-regression"
	stochasticvolatility "github.com/drey-sampler/drey/examples/stochastic-volatility"
	toymixture "github.com/drey-sampler/drey/examples/toy-mixture"
	"github.com/drey-sampler/drey/examples/var2"
	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cli/languages"
	"github.com/drey-sampler/drey/internal/daemon"
	"github.com/drey-sampler/drey/internal/frontend/golang"
	"github.com/drey-sampler/drey/internal/provision/publish"
)

// program returns the command line of drey with its models.
func program() *cli.Program {
	schools := cli.ModelOf("eight-schools", "effects of coaching in eight schools (Rubin)", eightschools.EightSchools, eightschools.Data)
	schools.Funnel = true
	admissions := cli.ModelOf("berkeley", "admissions to six departments, by sex", berkeley.Berkeley, berkeley.Data)
	admissions.Funnel = true
	images := publish.Publisher{Unpack: func() (string, error) { return golang.Unpack(drey.Source()) }}
	p := cli.Drey(cli.Daemons{Coordinator: daemon.RunCoordinator, Worker: daemon.RunWorker, Page: daemon.ServePage, Images: images}, slices.Concat(
		kind("Multilevel",
			schools,
			cli.ModelOf("radon", "radon in 919 houses of 85 counties", radon.Radon, radon.Data),
			cli.ModelOf("baseball", "batting averages of 18 players", baseball.Baseball, baseball.Data),
			admissions,
			cli.ModelOf("mortality", "causes of death in urban and rural areas", mortality.Mortality, mortality.Data),
		),
		kind("Regression",
			cli.ModelOf("linear-regression", "children's test scores, with two maternal predictors", linearregression.LinearRegression, linearregression.Data),
			cli.ModelOf("logistic-regression", "a binary outcome: 20,000 rows and 54 predictors", logisticregression.LogisticRegression, logisticregression.Data),
			cli.ModelOf("rating-curve", "a river's discharge against its stage, log-log", ratingcurve.RatingCurve, ratingcurve.Data),
			cli.ModelOf("proportions", "two proportions: did a campaign bring customers?", proportions.Proportions, proportions.Data),
			cli.ModelOf("fishing", "zero-inflated counts of fish", fishing.Fishing, fishing.Data),
			cli.ModelOf("horseshoe", "a horseshoe prior on 20 predictors", horseshoe.Horseshoe, horseshoe.Data),
			cli.ModelOf("sparse-regression", "sparse main effects and pairwise interactions", sparseregression.SparseRegression, sparseregression.Data),
		),
		kind("Nonparametric",
			cli.ModelOf("gp", "a Gaussian process, 100 points", gp.GP, gp.Data),
			cli.ModelOf("motorcycle", "additive smooths: head acceleration in a crash", motorcycle.Motorcycle, motorcycle.Data),
			cli.ModelOf("bnn", "a Bayesian neural network (takes minutes)", bnn.BNN, bnn.Data),
		),
		kind("Latent classes",
			cli.ModelOf("mixture", "two kinds of eruptions of Old Faithful", mixture.Mixture, mixture.Data),
			cli.ModelOf("toy-mixture", "latent illness, given smoking and coughing", toymixture.ToyMixture, toymixture.Data),
			cli.ModelOf("annotation", "true labels from noisy raters (Dawid & Skene)", annotation.DawidSkene, annotation.Data),
			cli.ModelOf("capture-recapture", "survival of birds from capture histories", capturerecapture.CaptureRecapture, capturerecapture.Data),
			cli.ModelOf("hmm", "a hidden Markov model of word categories", hmm.HMM, hmm.Data),
		),
		kind("Time series",
			cli.ModelOf("random-walk", "a local-level model of the flow of the Nile", randomwalk.RandomWalk, randomwalk.Data),
			cli.ModelOf("ar2", "an autoregression: the ten-year cycle of the lynx", ar2.AR2, ar2.Data),
			cli.ModelOf("var2", "a vector autoregression: hares and lynxes", var2.VAR2, var2.Data),
			cli.ModelOf("predator-prey", "Lotka-Volterra equations for hares and lynxes", predatorprey.PredatorPrey, predatorprey.Data),
			cli.ModelOf("holt-winters", "monthly carbon dioxide, with trend and seasonality", holtwinters.HoltWinters, holtwinters.Data),
			cli.ModelOf("stochastic-volatility", "1,000 daily returns with changing volatility", stochasticvolatility.StochasticVolatility, stochasticvolatility.Data),
		),
		kind("Hard geometry",
			cli.ModelOf("eight-schools-centred", "a funnel that causes divergences", eightschoolscentred.EightSchoolsCentred, eightschoolscentred.Data),
			cli.ModelOf("funnel", "Neal's funnel, non-centred", funnel.Funnel, nil),
			cli.ModelOf("gaussian-shells", "two thin rings that cross: use --draws 4000", gaussianshells.GaussianShells, nil),
		),
	))
	p.Languages, p.Source = languages.All(), drey.Source()
	p.Diagnostics = docs.Diagnostics
	return p
}

// kind sets the heading of models in the list of models.
func kind(name string, models ...cli.Model) []cli.Model {
	for i := range models {
		models[i].Kind = name
	}
	return models
}
