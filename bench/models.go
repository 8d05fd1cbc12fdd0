// Package bench has Go's benchmarks of the sampler: their models, and the time of a gradient alone.
package bench

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/bench/recipe"
	"github.com/drey-sampler/drey/examples/annotation"
	eightschools "github.com/drey-sampler/drey/examples/eight-schools"
	"github.com/drey-sampler/drey/examples/gp"
	"github.com/drey-sampler/drey/examples/hmm"
	logisticregression "github.com/drey-sampler/drey/examples/logistic-regression"
	"github.com/drey-sampler/drey/examples/radon"
	stochasticvolatility "github.com/drey-sampler/drey/examples/stochastic-volatility"
	"github.com/drey-sampler/drey/pkg/model"
)

// models are the examples' own, and those of regressions.go.
var models = []struct {
	name string
	bind func(p model.Precision, name string) (*model.Model, error)
}{
	{"eight-schools", binder(eightschools.EightSchools, eightschools.Data)},
	{"radon", binder(radon.Radon, radon.Data)},
	{"gp", binder(gp.GP, gp.Data)},
	{regression, binder(logisticregression.LogisticRegression, logisticregression.Data)},
	{"linear-rows", binder(linearRows, generated(recipe.Linear))},
	{"poisson-kinds", binder(poissonKinds, generated(recipe.Poisson))},
	{"logistic-groups", binder(logisticGroups, generated(recipe.Grouped))},
	{"negative-binomial", binder(negativeBinomial, generated(recipe.NegativeBinomial))},
	{"annotation-multinomial", binder(annotation.Multinomial, annotation.Data)},
	{"annotation-dawid-skene", binder(annotation.DawidSkene, annotation.Data)},
	{"annotation-mace", binder(annotation.MACE, annotation.Data)},
	{"annotation-hierarchical", binder(annotation.HierarchicalDawidSkene, annotation.Data)},
	{"annotation-difficulty", binder(annotation.ItemDifficulty, annotation.Data)},
	{"annotation-effects", binder(annotation.LogisticRandomEffects, annotation.Data)},
	{"hmm", binder(hmm.HMM, hmm.Data)},
	{"stochastic-volatility", binder(stochasticvolatility.StochasticVolatility, stochasticvolatility.Data)},
}

// binder returns the function that binds a model's own data to it.
func binder[D any](fn func(*model.Context, D), data func() (model.Data, error)) func(model.Precision, string) (*model.Model, error) {
	return func(p model.Precision, name string) (*model.Model, error) {
		d, err := data()
		if err != nil {
			return nil, err
		}
		return model.NewIn(p, name, fn, d)
	}
}

// Names returns the names of the models.
func Names() []string {
	var out []string
	for _, m := range models {
		out = append(out, m.name)
	}
	return out
}

// Regression returns the logistic regression on the first rows and columns of its data.
func Regression(p model.Precision, rows, columns int) (*model.Model, error) {
	return model.NewIn(p, regression, logisticregression.LogisticRegression, logisticregression.Table(rows, columns))
}

// regression is the name of the model whose data can be of any size.
const regression = "logistic-regression"

// Model returns a model with its data in a precision. The error of an unknown name lists those there are.
func Model(p model.Precision, name string) (*model.Model, error) {
	for _, m := range models {
		if m.name == name {
			return m.bind(p, name)
		}
	}
	return nil, fmt.Errorf("unknown model %q (models: %s)", name, strings.Join(Names(), ", "))
}
