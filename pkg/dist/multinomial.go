package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MultinomialDist is the distribution of the counts of K categories in TotalCount trials.
type MultinomialDist struct {
	shape
	TotalCount tensor.Value // as floats
	category   CategoricalDist
}

// Multinomial returns the distribution of category counts in totalCount trials, with the probabilities in the last axis
// of probs.
func Multinomial(totalCount, probs any) MultinomialDist {
	return multinomial("Multinomial", totalCount, Categorical(probs))
}

// MultinomialLogits is Multinomial with probabilities softmax(logits) over the last axis.
func MultinomialLogits(totalCount, logits any) MultinomialDist {
	return multinomial("MultinomialLogits", totalCount, CategoricalLogits(logits))
}

func multinomial(name string, totalCount any, category CategoricalDist) MultinomialDist {
	p := newParams(name)
	n := p.count("total_count", totalCount)
	d := MultinomialDist{shape: p.shape(category.categories()), TotalCount: n, category: category}
	both, ok := tensor.BroadcastShapes(d.batch, category.batch)
	if !ok {
		tensor.Fail(name, "total_count %s does not broadcast with batch shape %v of the probabilities", n, category.batch)
	}
	d.batch = both
	return d
}

func (d MultinomialDist) Support() Constraint               { return CountsOf(d.TotalCount) }
func (d MultinomialDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb keeps the multinomial coefficient in a term that depends only on the data.
func (d MultinomialDist) LogProb(x tensor.Value) tensor.Value {
	in := d.Support().Check(x)
	k := tensor.Select(in.ExpandDims(-1), number(x), 0.0)
	coefficient := d.TotalCount.Add(1.0).Lgamma().Sub(k.Add(1.0).Lgamma().Sum(-1))
	if d.category.probs.IsValid() {
		return d.full(within(in, coefficient).Add(xlogy(k, d.category.probs).Sum(-1)))
	}
	logs := d.category.LogProbs()
	possible := logs.Gt(minusInf)
	product := k.Mul(tensor.Select(possible, logs, 0.0))
	return d.full(within(in, coefficient).Add(tensor.Select(possible, product, timesLogZero(k)).Sum(-1)))
}

func (d MultinomialDist) Mean() tensor.Value {
	return d.filled(d.category.Probs().Mul(d.TotalCount.ExpandDims(-1)))
}
func (d MultinomialDist) Variance() tensor.Value {
	p := d.category.Probs()
	return d.filled(p.Mul(p.Neg().Add(1.0)).Mul(d.TotalCount.ExpandDims(-1)))
}

func (d MultinomialDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return drawMultinomial(k, d.TotalCount, d.category.Probs(), d.whole(sample))
}

// placing is the state of a multinomial draw as it moves through the categories.
type placing struct {
	Category tensor.Value // I32[]
	Left     tensor.Value // trials not yet assigned
	Mass     tensor.Value // total probability of the remaining categories
}

// drawMultinomial returns draws of the given shape, whose last axis indexes the categories. Each count is a conditional
// binomial draw from the remaining trials.
func drawMultinomial(k rng.Key, totalCount, probs tensor.Value, all []int) tensor.Value {
	batch, n := all[:len(all)-1], all[len(all)-1]
	probs = tensor.In(k.Seed, probs.BroadcastTo(all...))
	axes := []int{len(batch)}
	for i := range batch {
		axes = append(axes, i)
	}
	init := placing{
		Category: tensor.In(k.Seed, 0),
		Left:     tensor.In(k.Seed, totalCount.BroadcastTo(batch...)),
		Mass:     probs.Sum(-1),
	}
	_, counts := tensor.Scan(init, probs.Transpose(axes...), func(s placing, p tensor.Value) (placing, tensor.Value) {
		last := s.Category.Eq(n - 1)
		share := tensor.Select(last, 1.0, p.Div(s.Mass).Clamp(0.0, 1.0))
		x := BinomialDist{shape: shape{batch: batch}, TotalCount: s.Left, probs: share}.Sample(k.FoldAt(s.Category))
		return placing{s.Category.Add(1), s.Left.Sub(x), s.Mass.Sub(p)}, x
	})
	back := []int{}
	for i := range batch {
		back = append(back, i+1)
	}
	return counts.Transpose(append(back, 0)...)
}

// DirichletMultinomialDist is a Multinomial whose probabilities are Dirichlet(Concentration).
type DirichletMultinomialDist struct {
	shape
	Concentration, TotalCount tensor.Value
}

// DirichletMultinomial returns the distribution of category counts in totalCount trials whose common probabilities are
// Dirichlet(concentration).
func DirichletMultinomial(concentration, totalCount any) DirichletMultinomialDist {
	p := newParams("DirichletMultinomial")
	d := DirichletMultinomialDist{
		Concentration: p.take("concentration", concentration, 1, "> 0", func(v float64) bool { return v > 0 && isFinite(v) }),
		TotalCount:    p.count("total_count", totalCount),
	}
	d.shape = p.shape(d.Concentration.Dim(-1))
	return d
}

func (d DirichletMultinomialDist) Support() Constraint               { return CountsOf(d.TotalCount) }
func (d DirichletMultinomialDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is the log of n! Γ(A)/Γ(n+A) Π Γ(x+a)/(Γ(a) x!), where A is the sum of the concentrations a.
func (d DirichletMultinomialDist) LogProb(x tensor.Value) tensor.Value {
	in := d.Support().Check(x)
	k := tensor.Select(in.ExpandDims(-1), number(x), 0.0)
	coefficient := d.TotalCount.Add(1.0).Lgamma().Sub(k.Add(1.0).Lgamma().Sum(-1))
	rise := lgammaRise(d.Concentration, k).Sum(-1).Sub(lgammaRise(d.Concentration.Sum(-1), d.TotalCount))
	return d.full(within(in, coefficient).Add(rise))
}

func (d DirichletMultinomialDist) Mean() tensor.Value {
	p, _ := Dirichlet(d.Concentration).proportions()
	return d.filled(p.Mul(d.TotalCount.ExpandDims(-1)))
}
func (d DirichletMultinomialDist) Variance() tensor.Value {
	p, sum := Dirichlet(d.Concentration).proportions()
	n := d.TotalCount.ExpandDims(-1)
	return d.filled(p.Mul(p.Neg().Add(1.0)).Mul(n).Mul(sum.Add(n).Div(sum.Add(1.0))))
}

func (d DirichletMultinomialDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	g := drawLogGamma(k.Fold(0), d.Concentration, all)
	return drawMultinomial(k.Fold(1), d.TotalCount, g.Sub(g.LogSumExp(-1).ExpandDims(-1)).Exp(), all)
}

// OneHotCategorical returns the distribution of one-hot vectors, with the category probabilities in the last axis of
// probs.
func OneHotCategorical(probs any) MultinomialDist {
	return multinomial("OneHotCategorical", 1, Categorical(probs))
}

// OneHotCategoricalLogits is OneHotCategorical with probabilities softmax(logits) over the last axis.
func OneHotCategoricalLogits(logits any) MultinomialDist {
	return multinomial("OneHotCategoricalLogits", 1, CategoricalLogits(logits))
}
