package store

// Evidence is the bridge sampling estimate of a run's log marginal likelihood.
type Evidence struct {
	Draws       int    `json:"draws"`                 // per chain; the estimate is stale once there are more
	Unavailable string `json:"unavailable,omitempty"` // why there is no estimate
	LogEvidence Float  `json:"log_evidence"`
	Error       Float  `json:"log_evidence_se"` // Monte Carlo standard error
	// Inconsistent says that the mean gradient of the log density over the draws is not 0, as it would be if they followed it.
	Inconsistent bool `json:"inconsistent,omitempty"`
	// Modes are those that were found, if there are several.
	Modes []ModeMass `json:"modes,omitempty"`
	// Improper and Bounded name sites whose priors are flat, and restricted without being renormalised.
	Improper []string `json:"improper_priors,omitempty"`
	Bounded  []string `json:"unnormalised_priors,omitempty"`
}

// ModeMass compares the posterior mass of a mode with its share of the draws.
type ModeMass struct {
	Near  string `json:"near"` // the first parameters at the mode, as in "x[1] = 1.5, x[2] = 1.5"
	Mass  Float  `json:"mass"`
	Draws Float  `json:"share_of_draws"`
	Error Float  `json:"se"` // standard error of their difference
}
