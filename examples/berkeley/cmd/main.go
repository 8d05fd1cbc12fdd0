// Command berkeley estimates whether Berkeley admitted women at a lower rate than men.
package main

import (
	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/examples/berkeley"
)

func main() { drey.Main(berkeley.Berkeley, drey.DataFunc(berkeley.Data)) }
