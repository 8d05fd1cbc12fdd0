package main

import (
	"slices"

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
)

// program returns the command line of drey with its models.
func program() *cli.Program {
	schools := cli.ModelOf("eight-schools", "coaching for a test, in eight schools (Rubin)", eightschools.EightSchools, eightschools.Data)
	schools.Funnel = true
	admissions := cli.ModelOf("berkeley", "who is admitted to six departments: men or women?", berkeley.Berkeley, berkeley.Data)
	admissions.Funnel = true
	p := cli.Drey(cli.Daemons{Coordinator: daemon.RunCoordinator, Worker: daemon.RunWorker, Page: daemon.ServePage}, slices.Concat(
		kind("Groups",
			schools,
			cli.ModelOf("radon", "radon in 919 houses of 85 counties", radon.Radon, radon.Data),
			cli.ModelOf("baseball", "how well 18 players bat", baseball.Baseball, baseball.Data),
			admissions,
			cli.ModelOf("mortality", "of what people die in town and country", mortality.Mortality, mortality.Data),
		),
		kind("Regression",
			cli.ModelOf("linear-regression", "children's test scores by two figures of their mothers", linearregression.LinearRegression, linearregression.Data),
			cli.ModelOf("logistic-regression", "yes or no: 20,000 rows and 54 columns", logisticregression.LogisticRegression, logisticregression.Data),
			cli.ModelOf("rating-curve", "a river's discharge by its height, in log space", ratingcurve.RatingCurve, ratingcurve.Data),
			cli.ModelOf("proportions", "two proportions: did a campaign bring customers?", proportions.Proportions, proportions.Data),
			cli.ModelOf("fishing", "counts of fish, with many zeros", fishing.Fishing, fishing.Data),
			cli.ModelOf("horseshoe", "20 columns of which few matter", horseshoe.Horseshoe, horseshoe.Data),
			cli.ModelOf("sparse-regression", "columns and pairs of them of which few matter", sparseregression.SparseRegression, sparseregression.Data),
		),
		kind("Curves",
			cli.ModelOf("gp", "a Gaussian process, 100 points", gp.GP, gp.Data),
			cli.ModelOf("motorcycle", "a sum of smooth functions: a head in a crash", motorcycle.Motorcycle, motorcycle.Data),
			cli.ModelOf("bnn", "a neural network whose weights have priors: minutes", bnn.BNN, bnn.Data),
		),
		kind("Hidden classes",
			cli.ModelOf("mixture", "two kinds of eruptions of Old Faithful", mixture.Mixture, mixture.Data),
			cli.ModelOf("toy-mixture", "who is ill, by who smokes and who coughs?", toymixture.ToyMixture, toymixture.Data),
			cli.ModelOf("annotation", "who of the annotators is right? (Dawid & Skene)", annotation.DawidSkene, annotation.Data),
			cli.ModelOf("capture-recapture", "do birds that aren't caught again live?", capturerecapture.CaptureRecapture, capturerecapture.Data),
			cli.ModelOf("hmm", "words whose categories follow each other", hmm.HMM, hmm.Data),
		),
		kind("Time",
			cli.ModelOf("random-walk", "a level that walks at random: the flow of the Nile", randomwalk.RandomWalk, randomwalk.Data),
			cli.ModelOf("ar2", "an autoregression: the lynx and its cycle of ten years", ar2.AR2, ar2.Data),
			cli.ModelOf("var2", "a vector autoregression: hares and lynxes", var2.VAR2, var2.Data),
			cli.ModelOf("predator-prey", "a differential equation of hares and lynxes", predatorprey.PredatorPrey, predatorprey.Data),
			cli.ModelOf("holt-winters", "carbon dioxide by month, with a trend and seasons", holtwinters.HoltWinters, holtwinters.Data),
			cli.ModelOf("stochastic-volatility", "returns of 1,000 days whose size changes", stochasticvolatility.StochasticVolatility, stochasticvolatility.Data),
		),
		kind("Hard shapes",
			cli.ModelOf("eight-schools-centred", "a funnel that makes chains diverge", eightschoolscentred.EightSchoolsCentred, eightschoolscentred.Data),
			cli.ModelOf("funnel", "Neal's funnel, in coordinates that make it easy", funnel.Funnel, nil),
			cli.ModelOf("gaussian-shells", "two thin rings that cross: take --draws 4000", gaussianshells.GaussianShells, nil),
		),
	))
	p.Languages = languages.All()
	return p
}

// kind gives models what they stand under in the list of models.
func kind(name string, models ...cli.Model) []cli.Model {
	for i := range models {
		models[i].Kind = name
	}
	return models
}
