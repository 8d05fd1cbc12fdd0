package model

// This file defines the strategies for choosing the initial values of chains.

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// InitStrategy determines the initial values of chains.
type InitStrategy string

// The initialisation strategies. The median and mean are taken over 15 prior draws of each site given the preceding
// sites, as in NumPyro's init_to_median, and in unconstrained space, where any average is valid. A site without a
// sampler falls back to InitUniform.
const (
	InitUniform  InitStrategy = "uniform" // each unconstrained coordinate from U(-2, 2), as Stan does; InitWithin has other widths
	InitMedian   InitStrategy = "median"
	InitMean     InitStrategy = "mean"
	InitPrior    InitStrategy = "prior"    // one draw from the prior
	InitFeasible InitStrategy = "feasible" // 0 in each unconstrained coordinate: the same in all chains
	InitValue    InitStrategy = "value"    // Options.Given, other sites as in InitUniform
)

// InitStrategies returns the strategies.
func InitStrategies() []InitStrategy {
	return []InitStrategy{InitUniform, InitMedian, InitMean, InitPrior, InitFeasible, InitValue}
}

const (
	initRadius   = 2.0 // half width of the uniform starts (Stan reference manual, "initialization")
	radiusPrefix = string(InitUniform) + ":"
)

// InitWithin returns the strategy that draws each unconstrained coordinate from U(-radius, radius): the text uniform:RADIUS.
func InitWithin(radius float64) InitStrategy {
	return InitStrategy(radiusPrefix + strconv.FormatFloat(radius, 'g', -1, 64))
}

// Validate returns an error for an unknown strategy or an invalid radius. The empty strategy means InitUniform.
func (s InitStrategy) Validate() error {
	if text, ok := strings.CutPrefix(string(s), radiusPrefix); ok {
		if r, err := strconv.ParseFloat(text, 64); err != nil || !(r > 0) || math.IsInf(r, 0) {
			return fmt.Errorf("start strategy %q: the radius %q is not a positive number", s, text)
		}
		return nil
	}
	if s == "" || slices.Contains(InitStrategies(), s) {
		return nil
	}
	return fmt.Errorf("unknown start strategy %q (want uniform, uniform:RADIUS, median, mean, prior, feasible or value)", s)
}

// radius returns the half width of uniform starts: that of the strategy, or else of InitUniform.
func (s InitStrategy) radius() float64 {
	if text, ok := strings.CutPrefix(string(s), radiusPrefix); ok {
		if r, err := strconv.ParseFloat(text, 64); err == nil {
			return r
		}
	}
	return initRadius
}
