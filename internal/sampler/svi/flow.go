package svi

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// IAF is a stack of inverse autoregressive flows, with the coordinate order reversed between flows. Each flow shifts
// and scales a coordinate by a masked network of the earlier ones, with two hidden layers and a skip connection.
// Sources: Kingma, Salimans, Jozefowicz, Chen, Sutskever & Welling (2016), "Improved variational inference with inverse
// autoregressive flow"; for the masks, Germain, Gregor, Murray & Larochelle (2015), "MADE".
type IAF struct{ Dim, Flows, Hidden int }

// maxLogScale is a soft bound on a flow's log scale.
const maxLogScale = 10

// Size returns the number of parameters: Normal's, then the networks'.
func (g IAF) Size() int { return totalSize(g.arrays()) }

func (g IAF) arrays() [][]int {
	d, h := g.Dim, g.Hidden
	return append([][]int{{2 * d}}, slices.Repeat([][]int{{h, d}, {h}, {h, h}, {h}, {2 * d, h}, {2 * d, d}, {2 * d}}, g.Flows)...)
}

func (g IAF) rateScales() []float64 {
	p := rateScaleFor(g.Dim)
	return append([]float64{1}, slices.Repeat([]float64{p, 1, p, 1, p, p, 1}, g.Flows)...)
}

// totalSize returns the total number of elements in arrays of the given shapes.
func totalSize(shapes [][]int) (n int) {
	for _, shape := range shapes {
		n += tensor.NumElements(shape)
	}
	return n
}

// Init returns the parameters of Normal(0, scale), with the output layers set to 0.
func (g IAF) Init(k rng.Key, scale float64) tensor.Value {
	d, h := g.Dim, g.Hidden
	parts := []tensor.Value{Normal{d}.Init(k, scale)}
	for i := range g.Flows {
		parts = append(parts, initWeights(k.Fold(2*i), h, d), filled(k.Seed, 0, h), initWeights(k.Fold(2*i+1), h, h), filled(k.Seed, 0, h+2*d*(h+d+1)))
	}
	return ravel(parts...)
}

// initWeights returns variance-preserving random weights for a layer (LeCun initialisation).
func initWeights(k rng.Key, out, in int) tensor.Value {
	return k.Normal(out, in).Mul(1 / math.Sqrt(float64(in)))
}

// Draw pushes the noise through all flows.
func (g IAF) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	d, h := g.Dim, g.Hidden
	_, _, r := Normal{d}.parts(params)
	// A hidden unit sees the coordinates up to its degree; an output sees those before its own.
	coordinate, hidden, result := make([]int, d), make([]int, h), make([]int, 2*d)
	for i := range d {
		coordinate[i], result[i], result[d+i] = i, i-1, i-1
	}
	for i := range h {
		hidden[i] = i * (d - 1) / h
	}
	x, logDensity := noise, stdNormalLogDensity(noise)
	for i := range g.Flows {
		if i > 0 {
			x = x.Reverse(0)
		}
		first := elu(matVec(masked(r, hidden, coordinate), x).Add(r.next(h)))
		second := elu(matVec(masked(r, hidden, hidden), first).Add(r.next(h)))
		out := matVec(masked(r, result, hidden), second).Mul(1 / math.Sqrt(float64(h)))
		out = out.Add(matVec(masked(r, result, coordinate), x)).Add(r.next(2 * d))
		logScale := out.Slice(0, d, 2*d).Div(maxLogScale).Tanh().Mul(maxLogScale)
		x, logDensity = x.Mul(logScale.Exp()).Add(out.Slice(0, 0, d)), logDensity.Sub(logScale.Sum())
	}
	if g.Flows%2 == 0 {
		x = x.Reverse(0)
	}
	return Normal{d}.transform(params, x, logDensity)
}

// masked reads a layer's weights and masks them, so that a unit sees only inputs of the same or lower degree.
func masked(r *reader, units, inputs []int) tensor.Value {
	mask := make([]float64, 0, len(units)*len(inputs))
	for _, unit := range units {
		for _, input := range inputs {
			mask = append(mask, float64(min(1, max(0, unit-input+1))))
		}
	}
	shape := []int{len(units), len(inputs)}
	return r.next(shape...).Mul(tensor.Lift(tensor.ArrayOf(r.from.DType(), shape, mask)))
}

// elu is the exponential linear unit. Its gradient is continuous, which samplers need.
func elu(x tensor.Value) tensor.Value {
	positive := x.Gt(0)
	return tensor.Select(positive, x, tensor.Select(positive, 0, x).Expm1())
}

// BNAF is a stack of block neural autoregressive flows. Each flow adds to a coordinate a network of that coordinate and
// the earlier ones, which is increasing in the former. Its two hidden layers have Width units per coordinate. Source:
// De Cao, Aziz & Titov (2019), "Block neural autoregressive flow".
type BNAF struct{ Dim, Flows, Width int }

// widths returns the input and output units per coordinate of each layer.
func (g BNAF) widths() [3][2]int { return [3][2]int{{1, g.Width}, {g.Width, g.Width}, {g.Width, 1}} }

// Size returns the number of parameters: Normal's, then the layers'.
func (g BNAF) Size() int { return totalSize(g.arrays()) }

func (g BNAF) arrays() [][]int {
	var flow [][]int
	for _, w := range g.widths() {
		flow = append(flow, []int{g.Dim, w[1], w[0]}, []int{g.Dim * w[1], g.Dim * w[0]}, []int{g.Dim * w[1]})
	}
	return append([][]int{{2 * g.Dim}}, slices.Repeat(flow, g.Flows)...)
}

func (g BNAF) rateScales() []float64 {
	layer := []float64{1, rateScaleFor(g.Dim), 1}
	return append([]float64{1}, slices.Repeat(layer, (len(g.arrays())-1)/len(layer))...)
}

// Init returns parameters that approximate Normal(0, scale), with small output layers.
func (g BNAF) Init(k rng.Key, scale float64) tensor.Value {
	d := g.Dim
	parts := []tensor.Value{Normal{d}.Init(k, scale)}
	for i := range g.Flows {
		for j, w := range g.widths() {
			k, size := k.Fold(3*i+j), [3]float64{1, 1, 0.1}[j]
			own := k.Fold(0).Normal(d, w[1], w[0]).Mul(0.5).Add(filled(k.Seed, size/float64(w[0])).Log())
			parts = append(parts, own, initWeights(k.Fold(1), d*w[1], d*w[0]).Mul(size/2), k.Fold(2).Normal(d*w[1]).Mul(size))
		}
	}
	return ravel(parts...)
}

// Draw pushes the noise through all flows.
func (g BNAF) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	_, _, r := Normal{g.Dim}.parts(params)
	x, logDensity := noise, stdNormalLogDensity(noise)
	for i := range g.Flows {
		if i > 0 {
			x = x.Reverse(0)
		}
		more, slope := g.network(r, x)
		x, logDensity = x.Add(more), logDensity.Sub(slope.Log1p().Sum())
	}
	if g.Flows%2 == 0 {
		x = x.Reverse(0)
	}
	return Normal{g.Dim}.transform(params, x, logDensity)
}

// network returns a flow's network at x, and the diagonal of its Jacobian, f[D] each.
func (g BNAF) network(r *reader, x tensor.Value) (out, slope tensor.Value) {
	d := g.Dim
	out, slope = x.Reshape(d, 1), filled(x, 1, d, 1)
	widths := g.widths()
	for j, w := range widths {
		units, inputs := make([]int, d*w[1]), make([]int, d*w[0])
		for i := range units {
			units[i] = i/w[1] - 1
		}
		for i := range inputs {
			inputs[i] = i / w[0]
		}
		own := r.next(d, w[1], w[0]).Exp()
		block := func(v tensor.Value) tensor.Value { return own.Mul(v.ExpandDims(1)).Sum(2) }
		earlier := matVec(masked(r, units, inputs), out.Reshape(-1)).Add(r.next(d * w[1]))
		out, slope = block(out).Add(earlier.Reshape(d, w[1])), block(slope)
		if j < len(widths)-1 {
			out = out.Tanh()
			slope = slope.Mul(tensor.Sub(1, out.Square()))
		}
	}
	return out.Reshape(d), slope.Reshape(d)
}
