// Command fishing fits a zero-inflated Poisson regression to counts of fish caught.
package main

import (
	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/examples/fishing"
)

func main() { drey.Main(fishing.Fishing, drey.DataFunc(fishing.Data)) }
