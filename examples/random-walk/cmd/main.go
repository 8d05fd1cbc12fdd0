// Command random-walk fits a local level model: a random walk observed with noise.
package main

import (
	"github.com/drey-sampler/drey"
	randomwalk "github.com/drey-sampler/drey/examples/random-walk"
)

func main() { drey.Main(randomwalk.RandomWalk, drey.DataFunc(randomwalk.Data)) }
