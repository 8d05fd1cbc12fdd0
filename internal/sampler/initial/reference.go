package initial

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// priorDraws draws locate the prior. The reference may miss a region with less than 1/priorDraws of its mass.
	priorDraws = 1000
	// For a normal prior, the farthest draw is rarely beyond normalReach standard deviations. If it is, the reference
	// is widened to put that draw at farthestDraw standard deviations, which covers heavy tails and minor modes.
	normalReach, farthestDraw = 4, 3
)

// ReferenceOf returns a diagonal normal distribution that covers a model's prior on unconstrained space. An element
// whose prior is wider than reach gets Normal(0, reach). It returns an error if the prior cannot be sampled. b is the
// model's bundle.
func ReferenceOf(m *model.Model, b *model.Bundle, reach float64) (*bundle.Reference, error) {
	prior, err := model.CompilePrior(m)
	if err != nil {
		return nil, err
	}
	f, err := priorMoments(prior.Prior, b)
	if err != nil {
		return nil, err
	}
	out, err := evaluate(f, [][]byte{make([]byte, tensor.U64.Size())}, m.Columns) // every run uses seed 0
	if err != nil {
		return nil, err
	}
	r := &bundle.Reference{Mean: out[0].Float64s(), SD: out[1].Float64s()}
	for i, sd := range r.SD {
		if !(sd > 0 && sd <= reach) || math.IsNaN(r.Mean[i]) {
			r.Mean[i], r.SD[i] = 0, reach
		}
	}
	return r, nil
}

// priorMoments traces the program (seed, columns…) → the mean and the scale of draws from the prior.
func priorMoments(prior *tensor.Func, b *model.Bundle) (*tensor.Func, error) {
	if b.Unconstrain == nil {
		return nil, errors.New("the program file has no program unconstrain")
	}
	const keys = 3 // seed, chain and draw
	var results []int
	for _, s := range b.Manifest.Sites {
		if s.IsLatent() {
			i := slices.IndexFunc(prior.Out, func(out tensor.Param) bool { return out.Name == s.Name && slices.Equal(out.Shape, s.Shape) })
			if results = append(results, i); i < 0 {
				return nil, fmt.Errorf("the prior has no draws of site %q", s.Name)
			}
		}
	}
	return tensor.Trace("reference", prior.Float, append([]tensor.Param{{Name: "seed", DType: tensor.U64}}, prior.In[keys:]...), func(v []tensor.Value) []tensor.Value {
		seed, columns := v[0], v[1:]
		_, x := tensor.Scan(seed, tensor.In(seed, tensor.Iota(tensor.U32, 0, priorDraws)), func(seed, draw tensor.Value) (tensor.Value, tensor.Value) {
			sites := prior.ApplyWith(nil, append([]tensor.Value{seed, tensor.ZerosLike(draw), draw}, columns...)...)
			var latent []tensor.Value
			for _, i := range results {
				latent = append(latent, sites[i])
			}
			return seed, b.Unconstrain.ApplyWith(nil, append(latent, columns...)...)[0]
		})
		mean := x.Mean(0)
		off := x.Sub(mean)
		sd, farthest := off.Square().Mean(0).Sqrt(), off.Abs().MaxOver(0)
		return []tensor.Value{mean, tensor.Select(farthest.Le(sd.Mul(normalReach)), sd, farthest.Div(farthestDraw))}
	})
}
