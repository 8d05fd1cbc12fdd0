package store

// NegligibleMass is the mass of a mode, relative to the heaviest, below which it is not reported. Leaving such a mode out
// changes a 1 % quantile's probability by about its Monte Carlo error.
const NegligibleMass = 0.002

// ModeSearch is the result of the search for modes that precedes the fit of a transport map.
type ModeSearch struct {
	Searches int `json:"searches"` // from dispersed starts, that converged
	Failed   int `json:"failed"`   // searches that did not, and so checked nothing
	Optima   int `json:"optima"`   // distinct ones that the searches ended in
	// Incomplete says that new optima kept appearing, so that a heavier one may exist.
	Incomplete bool `json:"incomplete"`
	// Others are the modes besides the heaviest, by falling mass. Only the first few are recorded. If the search did
	// not finish, those that the pilot chains of a block map have found follow.
	Others []OtherMode `json:"other_modes"`
}

// OtherMode is a mode that is not the heaviest.
type OtherMode struct {
	// LogMassRatio compares its mass with that of the heaviest mode, by Laplace's method. It is NaN if the mode could not be weighed.
	LogMassRatio Float `json:"log_mass_ratio"`
	// Parameters are those that distinguish the two modes best. There is at least one.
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
