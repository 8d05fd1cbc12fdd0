// Package vae is a variational autoencoder for small binary images, after NumPyro's example.
package vae

import (
	"github.com/gomlx/gomlx/core/graph"
	"github.com/gomlx/gomlx/ml/layers"
	ml "github.com/gomlx/gomlx/ml/model"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/network"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Pictures has one row of pixels, each 0 or 1, per image.
type Pictures struct {
	Pixels tensor.Value `drey:"pixels"`
}

// Sizes of the latent code, the hidden layers and the minibatch.
const (
	Code   = 10
	hidden = 100
	batch  = 128
)

// Network returns a network with one hidden layer and the given number of outputs.
func Network(results int) func(*ml.Scope, *graph.Node) *graph.Node {
	return func(s *ml.Scope, x *graph.Node) *graph.Node {
		return layers.NewDense(s.In("out"), graph.Softplus(layers.NewDense(s.In("hidden"), x, hidden).WithBias(true).Done()), results).WithBias(true).Done()
	}
}

// Batch returns the subsampled plate of images.
func (d Pictures) Batch(c *model.Context) *model.Context {
	return c.Plate("picture", d.Pixels.Dim(0), model.Subsample(min(batch, d.Pixels.Dim(0))))
}

// Coded returns the normal distribution of latent codes given a network's output: the means, then the log scales.
func Coded(out tensor.Value) dist.Distribution {
	return dist.ToEvent(dist.Normal(out.Slice(1, 0, Code), out.Slice(1, Code, 2*Code).Exp()), 1)
}

// VAE decodes each image from its own latent code.
func VAE(c *model.Context, d Pictures) {
	picture := d.Batch(c)
	z := picture.Sample("z", dist.ToEvent(dist.Expand(dist.Normal(0, 1), Code), 1))
	logits := network.Params(c, "decoder", z, Network(d.Pixels.Dim(1)))
	picture.Observe("obs", dist.ToEvent(dist.BernoulliLogits(logits), 1), picture.Rows(d.Pixels))
}

// Encoder is the guide (variational approximation). It is amortised: it computes an image's code from its pixels, so it
// has no per-image parameters.
func Encoder(c *model.Context, d Pictures) {
	picture := d.Batch(c)
	picture.Sample("z", Coded(network.Params(c, "encoder", picture.Rows(d.Pixels), Network(2*Code))))
}

// Side is the width and height of the images that Bars returns.
const Side = 8

// Bars returns 512 generated images, each with one black row and one black column: an entropy of log 64 = 4.16 nats.
func Bars() (drey.Data, error) {
	const pictures = 512
	s, pixels := rng.NewStream(1, 0, 0, rng.PurposeSimulate, 0), make([]float64, pictures*Side*Side)
	for i := range pictures {
		picture, row, column := pixels[i*Side*Side:], s.Intn(Side), s.Intn(Side)
		for k := range Side {
			picture[row*Side+k], picture[k*Side+column] = 1, 1
		}
	}
	return drey.Data{"pixels": model.Array{Shape: []int{pictures, Side * Side}, F64: pixels}}, nil
}
