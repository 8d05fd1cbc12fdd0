// Command predator-prey fits the Lotka-Volterra equations.
package main

import (
	"github.com/drey-sampler/drey"
	predatorprey "github.com/drey-sampler/drey/examples/predator-prey"
)

func main() { drey.Main(predatorprey.PredatorPrey, drey.DataFunc(predatorprey.Data)) }
