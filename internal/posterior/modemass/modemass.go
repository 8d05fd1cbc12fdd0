// Package modemass defines when a mode is too light to matter. It is separate from package audit because workers need it
// too, and they don't link the modelling language.
package modemass

import (
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/store"
)

// Negligible is the log mass, relative to the heaviest mode's, below which a mode does not matter.
var Negligible = numeric.Log(store.NegligibleMass)

// RoughlyNegligible is the same for an estimate that is only good enough to select candidates. It allows for an error as
// large as the threshold itself.
var RoughlyNegligible = 2 * Negligible
