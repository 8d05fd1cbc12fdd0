// Package annotation has models of annotators who label items of unknown true class, from Paun et al. (2018),
// "Comparing Bayesian Models of Annotation". The discrete true classes are marginalised out.
package annotation

import (
	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/bench/recipe"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Annotations has one row per label that an annotator gave to an item.
type Annotations struct {
	Item      model.Groups `drey:"item"`
	Annotator model.Groups `drey:"annotator"`
	Class     model.Groups `drey:"class"`
}

// prevalence declares the class probabilities.
func prevalence(c *model.Context, d Annotations) tensor.Value {
	return c.Sample("pi", dist.Dirichlet(tensor.Full(1.0, d.Class.Len())), model.Dims("class"))
}

// Multinomial pools all annotators: the distribution of a label depends only on the item's true class.
func Multinomial(c *model.Context, d Annotations) {
	classes := d.Class.Len()
	pi := prevalence(c, d)
	zeta := c.Plate("class", classes).Sample("zeta", dist.Dirichlet(tensor.Full(1.0, classes)), model.Dims("said"))
	truth := c.Plate("item", d.Item.Len()).Sample("truth", dist.Categorical(pi))
	c.Plate("row", d.Class.Dim(0)).Observe("said", dist.Categorical(zeta.At(truth.At(d.Item))), d.Class.Value)
}

// DawidSkene has a confusion matrix for each annotator: Dawid & Skene (1979), "Maximum likelihood estimation of
// observer error-rates using the EM algorithm". The prior favours correct labels; otherwise the classes would be
// identified only up to a permutation.
func DawidSkene(c *model.Context, d Annotations) {
	classes := d.Class.Len()
	pi := prevalence(c, d)
	expected := tensor.Eye(classes).Mul(3).Add(1)
	beta := c.Plate("class", classes).Plate("annotator", d.Annotator.Len()).Sample("beta", dist.Dirichlet(expected), model.Dims("said"))
	truth := c.Plate("item", d.Item.Len()).Sample("truth", dist.Categorical(pi))
	c.Plate("row", d.Class.Dim(0)).Observe("said", dist.Categorical(beta.At(d.Annotator, truth.At(d.Item))), d.Class.Value)
}

// MACE lets annotators sometimes guess instead of looking at the item: Hovy et al. (2013), "Learning Whom to Trust with
// MACE".
func MACE(c *model.Context, d Annotations) {
	classes := d.Class.Len()
	annotators := c.Plate("annotator", d.Annotator.Len())
	epsilon := annotators.Sample("epsilon", dist.Dirichlet(tensor.Full(10.0, classes)), model.Dims("said"))
	theta := annotators.Sample("theta", dist.Beta(0.5, 0.5)) // probability of not guessing
	truth := c.Plate("item", d.Item.Len()).Sample("truth", dist.DiscreteUniform(0, classes-1))
	rows := c.Plate("row", d.Class.Dim(0))
	looked := rows.Sample("looked", dist.Bernoulli(theta.At(d.Annotator)))
	right := tensor.Eye(classes).At(truth.At(d.Item))
	rows.Observe("said", dist.Categorical(tensor.Select(looked.Eq(1).ExpandDims(-1), right, epsilon.At(d.Annotator))), d.Class.Value)
}

// lastZero appends 0 to the last axis of logits, which are identified only up to an additive constant.
func lastZero(x tensor.Value) tensor.Value {
	low, high := make([]int, x.Rank()), make([]int, x.Rank())
	high[x.Rank()-1] = 1
	return x.Pad(0.0, low, high)
}

// noFunnel gives the named effects a non-centred parameterisation, because few labels inform each of them.
func noFunnel(effects ...string) model.Handler {
	how := map[string]model.Reparameterization{}
	for _, name := range effects {
		how[name] = model.LocScaleReparam{}
	}
	return model.Reparam(how)
}

// HierarchicalDawidSkene partially pools the confusion matrices, which helps annotators with few items.
func HierarchicalDawidSkene(c *model.Context, d Annotations) {
	model.With(hierarchical, noFunnel("beta"))(c, d)
}

func hierarchical(c *model.Context, d Annotations) {
	classes := d.Class.Len()
	pi := prevalence(c, d)
	class := c.Plate("class", classes)
	zeta := class.Sample("zeta", dist.ToEvent(dist.Normal(tensor.Full(0.0, classes, classes-1), 1), 1))
	omega := class.Sample("omega", dist.ToEvent(dist.HalfNormal(tensor.Full(1.0, classes, classes-1)), 1))
	beta := class.Plate("annotator", d.Annotator.Len()).Sample("beta", dist.ToEvent(dist.Normal(zeta, omega), 1))
	truth := c.Plate("item", d.Item.Len()).Sample("truth", dist.Categorical(pi))
	logits := lastZero(beta).At(d.Annotator, truth.At(d.Item))
	c.Plate("row", d.Class.Dim(0)).Observe("said", dist.CategoricalLogits(logits), d.Class.Value)
}

// ItemDifficulty gives each item its own label probabilities, partially pooled within its class.
func ItemDifficulty(c *model.Context, d Annotations) {
	model.With(difficulty, noFunnel("theta"))(c, d)
}

func difficulty(c *model.Context, d Annotations) {
	classes := d.Class.Len()
	pi := prevalence(c, d)
	class := c.Plate("class", classes)
	eta := class.Sample("eta", dist.ToEvent(dist.Normal(tensor.Full(0.0, classes, classes-1), 1), 1))
	chi := class.Sample("chi", dist.ToEvent(dist.HalfNormal(tensor.Full(1.0, classes, classes-1)), 1))
	items := c.Plate("item", d.Item.Len())
	truth := items.Sample("truth", dist.Categorical(pi))
	theta := items.Sample("theta", dist.ToEvent(dist.Normal(eta.At(truth), chi.At(truth)), 1))
	c.Plate("row", d.Class.Dim(0)).Observe("said", dist.CategoricalLogits(lastZero(theta).At(d.Item)), d.Class.Value)
}

// LogisticRandomEffects has random effects for both annotators and items.
func LogisticRandomEffects(c *model.Context, d Annotations) {
	model.With(effects, noFunnel("beta", "theta"))(c, d)
}

func effects(c *model.Context, d Annotations) {
	classes := d.Class.Len()
	pi := prevalence(c, d)
	class := c.Plate("class", classes)
	zeta := class.Sample("zeta", dist.ToEvent(dist.Normal(tensor.Full(0.0, classes, classes-1), 1), 1))
	omega := class.Sample("omega", dist.ToEvent(dist.HalfNormal(tensor.Full(1.0, classes, classes-1)), 1))
	chi := class.Sample("chi", dist.ToEvent(dist.HalfNormal(tensor.Full(1.0, classes, classes-1)), 1))
	beta := class.Plate("annotator", d.Annotator.Len()).Sample("beta", dist.ToEvent(dist.Normal(zeta, omega), 1))
	items := c.Plate("item", d.Item.Len())
	truth := items.Sample("truth", dist.Categorical(pi))
	theta := items.Sample("theta", dist.ToEvent(dist.Normal(0, chi.At(truth)), 1))
	logits := lastZero(beta).At(d.Annotator, truth.At(d.Item)).Sub(lastZero(theta).At(d.Item))
	c.Plate("row", d.Class.Dim(0)).Observe("said", dist.CategoricalLogits(logits), d.Class.Value)
}

// Data returns simulated annotations of 45 items in 4 classes by 5 annotators. The first annotator labels each item
// three times, as in the data of Dawid & Skene. A label is correct with probability at least 0.8, and otherwise names a
// neighbouring class.
func Data() (drey.Data, error) {
	var item, annotator, class []int
	counter := uint64(0)
	uniform := func() float64 { counter++; return recipe.Uniform(counter) }
	for i := range 45 {
		truth := 0
		for u := uniform(); truth < 3 && u > []float64{0.4, 0.8, 0.95}[truth]; {
			truth++
		}
		for _, a := range []int{0, 0, 0, 1, 2, 3, 4} {
			said := truth
			if u := uniform(); u > 0.9 && said < 3 {
				said++
			} else if u < 0.1 && said > 0 {
				said--
			}
			item, annotator, class = append(item, i), append(annotator, a), append(class, said)
		}
	}
	return drey.Data{"item": item, "annotator": annotator, "class": class}, nil
}
