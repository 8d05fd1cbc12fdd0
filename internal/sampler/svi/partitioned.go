package svi

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Partitioned combines one guide for some coordinates with another for the rest. Its parameters are Guide's followed by
// Rest's. Nesting it through Rest gives a list of guides.
type Partitioned struct {
	Guide Guide
	// Chosen are Guide's coordinates, in its order. Others are the remaining ones and may be empty.
	Chosen, Others []int
	Rest           Guide // nil means mean-field normal
}

func (g Partitioned) rest() Guide {
	if g.Rest == nil {
		return Normal{len(g.Others)}
	}
	return g.Rest
}

// Size returns the number of parameters.
func (g Partitioned) Size() int { return g.Guide.Size() + g.rest().Size() }

func (g Partitioned) arrays() [][]int { return slices.Concat(arraysOf(g.Guide), arraysOf(g.rest())) }

func (g Partitioned) rateScales() []float64 {
	return slices.Concat(rateScalesOf(g.Guide), rateScalesOf(g.rest()))
}

func (g Partitioned) bind(at drawContext) Guide {
	g.Guide = withContext(g.Guide, at)
	return g
}

// Init returns parameters that approximate Normal(0, scale).
func (g Partitioned) Init(k rng.Key, scale float64) tensor.Value {
	if len(g.Others) == 0 {
		return g.Guide.Init(k, scale)
	}
	return ravel(g.Guide.Init(k, scale), g.rest().Init(k.Fold(len(g.Chosen)).With(rng.PurposeInit), scale))
}

// both applies fn to each guide with its parameters and noise, and merges the results in coordinate order.
func (g Partitioned) both(params, noise tensor.Value, fn func(g Guide, params, noise tensor.Value) tensor.Value) tensor.Value {
	r := reader{from: params}
	all := fn(g.Guide, r.next(g.Guide.Size()), elements(noise, g.Chosen))
	if len(g.Others) > 0 {
		all = ravel(all, fn(g.rest(), r.next(g.rest().Size()), elements(noise, g.Others)))
	}
	from := make([]int, all.Size())
	for i, at := range slices.Concat(g.Chosen, g.Others) {
		from[at] = i
	}
	return elements(all, from)
}

// Draw returns the combined draw.
func (g Partitioned) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	var each []tensor.Value
	position = g.both(params, noise, func(g Guide, params, noise tensor.Value) tensor.Value {
		position, logDensity := g.Draw(params, noise)
		each = append(each, logDensity)
		return position
	})
	if len(each) == 1 {
		return position, each[0]
	}
	return position, each[0].Add(each[1])
}

// Score returns the combined score. Both guides must be Scored.
func (g Partitioned) Score(params, noise tensor.Value) tensor.Value {
	return g.both(params, noise, func(g Guide, params, noise tensor.Value) tensor.Value { return g.(Scored).Score(params, noise) })
}

// maxRuns is the number of contiguous runs up to which copying slices is faster than a gather.
const maxRuns = 16

// elements selects elements of a vector. A site's elements are contiguous, so the thousands of weights of a network
// need no index table.
func elements(v tensor.Value, at []int) tensor.Value {
	var runs []tensor.Value
	for first, i := 0, 1; i <= len(at); i++ {
		if i < len(at) && at[i] == at[i-1]+1 {
			continue
		}
		if runs, first = append(runs, v.Slice(0, at[first], at[i-1]+1)), i; len(runs) > maxRuns {
			return v.At(at)
		}
	}
	return ravel(runs...)
}

// Batched applies an independent copy of a guide to each of N equal runs of coordinates, the rows of a plate.
type Batched struct {
	Guide Guide
	N     int
}

// Size returns the number of parameters, which are stored row by row.
func (g Batched) Size() int { return g.N * g.Guide.Size() }

// Init returns the same parameters for every row.
func (g Batched) Init(k rng.Key, scale float64) tensor.Value {
	return ravel(g.Guide.Init(k, scale).BroadcastTo(g.N, g.Guide.Size()))
}

// row is the input or the output of one row's guide.
type row struct{ Vector, Other tensor.Value }

// each applies fn to the parameters and the noise of each row.
func (g Batched) each(params, noise tensor.Value, fn func(params, noise tensor.Value) row) row {
	_, out := tensor.Scan(struct{}{}, row{params.Reshape(g.N, -1), noise.Reshape(g.N, -1)}, func(none struct{}, x row) (struct{}, row) {
		return none, fn(x.Vector, x.Other)
	})
	return out
}

// Draw returns the draws of all rows.
func (g Batched) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	out := g.each(params, noise, func(params, noise tensor.Value) (r row) {
		r.Vector, r.Other = g.Guide.Draw(params, noise)
		return r
	})
	return ravel(out.Vector), out.Other.Sum()
}

// Score returns the scores of all rows. The guide must be Scored.
func (g Batched) Score(params, noise tensor.Value) tensor.Value {
	return ravel(g.each(params, noise, func(params, noise tensor.Value) row { return row{Vector: g.Guide.(Scored).Score(params, noise)} }).Vector)
}
