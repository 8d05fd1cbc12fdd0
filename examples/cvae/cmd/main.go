// Command cvae learns to complete images. Its guide sees both halves of an image, like the guide of examples/vae.
package main

import (
	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/examples/cvae"
	"github.com/drey-sampler/drey/examples/vae"
)

func main() {
	drey.Main(cvae.CVAE, drey.OwnGuide(vae.Encoder), drey.DataFunc(vae.Bars), drey.Draws(100))
}
