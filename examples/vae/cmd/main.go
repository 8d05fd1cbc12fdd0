// Command vae fits a variational autoencoder to generated bars or, with --data, to other images such as scikit-learn's
// digits.
package main

import (
	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/examples/vae"
)

func main() { drey.Main(vae.VAE, drey.OwnGuide(vae.Encoder), drey.DataFunc(vae.Bars), drey.Draws(100)) }
