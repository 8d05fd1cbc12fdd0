// Command toy-mixture infers unobserved illness from smoking and coughing.
package main

import (
	"github.com/drey-sampler/drey"
	toymixture "github.com/drey-sampler/drey/examples/toy-mixture"
)

func main() { drey.Main(toymixture.ToyMixture, drey.DataFunc(toymixture.Data)) }
