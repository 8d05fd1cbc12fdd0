// Command horseshoe fits a sparse regression with a regularised horseshoe prior.
package main

import (
	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/examples/horseshoe"
)

func main() { drey.Main(horseshoe.Horseshoe, drey.DataFunc(horseshoe.Data)) }
