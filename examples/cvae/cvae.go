// Package cvae is a conditional variational autoencoder, after NumPyro's example: it completes an image from its upper
// half.
package cvae

import (
	"github.com/drey-sampler/drey/examples/vae"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/network"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// CVAE generates the lower half of each image from a latent code, whose prior a network computes from the upper half.
func CVAE(c *model.Context, d vae.Pictures) {
	picture, n := d.Batch(c), d.Pixels.Dim(1)
	pixels := picture.Rows(d.Pixels).Float()
	upper, lower := pixels.Slice(1, 0, n/2), pixels.Slice(1, n/2, n)
	z := picture.Sample("z", vae.Coded(network.Params(c, "prior", upper, vae.Network(2*vae.Code))))
	logits := network.Params(c, "decoder", tensor.Concat(1, z, upper), vae.Network(n-n/2))
	picture.Observe("lower", dist.ToEvent(dist.BernoulliLogits(logits), 1), lower)
}
