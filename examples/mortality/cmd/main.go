// Command mortality compares causes of death in urban and rural areas.
package main

import (
	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/examples/mortality"
)

func main() { drey.Main(mortality.Mortality, drey.DataFunc(mortality.Data)) }
