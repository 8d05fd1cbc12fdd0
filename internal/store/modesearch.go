package store

// NegligibleMass is the mass of a mode, relative to the heaviest, below which it is not reported. Leaving such a mode out
// changes a 1 % quantile's probability by about its Monte Carlo error.
const NegligibleMass = 0.002

// ModeSearch is the result of the search for modes that precedes sampling.
type ModeSearch struct {
	Searches int `json:"searches"` // from dispersed starts, that converged
	Failed   int `json:"failed"`   // searches that did not, and so checked nothing
	Optima   int `json:"optima"`   // distinct ones that the searches ended in
	// Incomplete says that new optima kept appearing, so that a heavier one may exist.
	Incomplete bool `json:"incomplete"`
	// Position is that of the heaviest mode, unconstrained, for TailCheck.Peak. It is nil in a large model.
	Position []float64 `json:"position,omitempty"`
	// Others are the modes besides the heaviest, by falling mass. Only the first few are recorded.
	Others []OtherMode `json:"other_modes"`
	// Coarse says that the budget allowed fewer starts or shorter profiles than usual.
	Coarse bool `json:"coarse,omitempty"`
	// NotMade is why the search is no evidence against further modes, as a clause; "" if it is. Any Others still count.
	NotMade string `json:"not_made,omitempty"`
	// Crashed says that an error ended the search. NotMade then has its message.
	Crashed bool `json:"crashed,omitempty"`
	// Warmup is the verdict on Warmed.Modes; "" if there are none, and until the search has been repeated with them.
	Warmup string `json:"warmup,omitempty"`
}

// The values of ModeSearch.Warmup.
const (
	WarmupModesConsidered = "considered" // Others has those that the search could name
	WarmupModesNegligible = "negligible" // it has weighed them all, and only the sampled one matters
)

// WarmupMode is a mode that a lockstep warmup found, and a candidate for ModeSearch.
type WarmupMode struct {
	Position     []float64 `json:"position"`       // unconstrained
	LogMassRatio Float     `json:"log_mass_ratio"` // a rough estimate, relative to the sampled mode
}

// OtherMode is a mode that is not the heaviest.
type OtherMode struct {
	// LogMassRatio compares its mass with that of the heaviest mode, by Laplace's method. It is NaN if the mode could not be weighed.
	LogMassRatio Float `json:"log_mass_ratio"`
	// Parameters are those that distinguish the two modes best. There is at least one.
	Parameters []ModeParameter `json:"parameters"`
	// Plateau says that the density has no maximum there, but a long, low stretch. Parameters then describe its middle.
	Plateau bool `json:"plateau,omitempty"`
}

// SampledMode is one of several modes that each chain visits. The first is the heaviest.
type SampledMode struct {
	// LogMassRatio compares its mass with that of the first, by Laplace's method. The draws weigh it better.
	LogMassRatio Float `json:"log_mass_ratio"`
	// Parameters distinguish it from the first. The first itself has those of the second, with Value equal to Main.
	Parameters []ModeParameter `json:"parameters"`
}

// ModeParameter is an element of a site that differs between two modes.
type ModeParameter struct {
	Site    string `json:"site"`
	Element int    `json:"element"` // row-major, from 0
	Label   string `json:"label"`
	Main    Float  `json:"main"`  // its value in the heaviest mode
	Value   Float  `json:"value"` // in the other one
}
