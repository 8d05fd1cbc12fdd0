// Package hmm is a semi-supervised hidden Markov model of words and their categories: only the first words are
// labelled.
package hmm

import (
	"slices"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/bench/recipe"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Text is a sequence of labelled words followed by unlabelled ones.
type Text struct {
	Category tensor.Value `drey:"category,index=3"`
	Known    tensor.Value `drey:"known,index=10"` // labelled words
	Words    tensor.Value `drey:"words,index=10"` // unlabelled words
}

// HMM infers the transition and emission probabilities. The unknown categories are marginalised out.
func HMM(c *model.Context, d Text) {
	category := c.Plate("from", 3)
	transition := category.Sample("transition", dist.Dirichlet([]float64{1, 1, 1}), model.Dims("to"))
	emission := c.Plate("category", 3).Sample("emission", dist.Dirichlet(slices.Repeat([]float64{0.1}, 10)), model.Dims("word"))
	n := d.Category.Dim(0)
	c.Observe("next", dist.Categorical(transition.At(d.Category.Slice(0, 0, n-1))), d.Category.Slice(0, 1, n))
	c.Observe("known", dist.Categorical(emission.At(d.Category)), d.Known)
	// The unlabelled sequence continues from the last labelled category.
	model.Scan(c, "word", d.Words.Dim(0), d.Category.At(n-1), func(c *model.Context, category, t tensor.Value) tensor.Value {
		category = c.Sample("unknown", dist.Categorical(transition.At(category)))
		c.Observe("words", dist.Categorical(emission.At(category)), d.Words)
		return category
	})
}

// The true transition and emission probabilities, from which Data simulates.
var (
	Transition = [][]float64{{0.7, 0.2, 0.1}, {0.1, 0.6, 0.3}, {0.3, 0.3, 0.4}}
	Emission   = [][]float64{
		{0.4, 0.3, 0.2, 0.1, 0, 0, 0, 0, 0, 0},
		{0, 0, 0, 0.1, 0.3, 0.3, 0.2, 0.1, 0, 0},
		{0.1, 0, 0, 0, 0, 0, 0.1, 0.2, 0.3, 0.3},
	}
)

// Data returns 600 words simulated with bench/recipe's random numbers. The first 100 are labelled.
func Data() (drey.Data, error) {
	const known, all = 100, 600
	draw := func(p []float64, counter uint64) int32 {
		u := recipe.Uniform(counter)
		for i, q := range p {
			if u -= q; u < 0 {
				return int32(i)
			}
		}
		return int32(len(p) - 1)
	}
	categories, words := make([]int32, all), make([]int32, all)
	for i := range words {
		if i > 0 {
			categories[i] = draw(Transition[categories[i-1]], uint64(2*i))
		}
		words[i] = draw(Emission[categories[i]], uint64(2*i+1))
	}
	return drey.Data{"category": categories[:known], "known": words[:known], "words": words[known:]}, nil
}
