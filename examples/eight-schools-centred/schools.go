// Package eightschoolscentred is the centred parameterisation of eight schools. Its funnel slows mixing, which is why
// package eightschools reparameterises it.
package eightschoolscentred

import (
	"github.com/drey-sampler/drey"
	eightschools "github.com/drey-sampler/drey/examples/eight-schools"
	"github.com/drey-sampler/drey/pkg/model"
)

// EightSchoolsCentred is eightschools.Centred.
func EightSchoolsCentred(c *model.Context, d eightschools.Schools) { eightschools.Centred(c, d) }

// Data returns the data of package eightschools.
func Data() (drey.Data, error) { return eightschools.Data() }
