package model

// UnnormalisedPriors names latent sites whose priors don't integrate to 1. This leaves the posterior unchanged, but
// shifts the evidence (marginal likelihood) or makes it undefined.
type UnnormalisedPriors struct {
	Improper []string // flat on an unbounded set
	Bounded  []string // restricted by bounds or a constraint, and not renormalised
}

// DropsConstants reports whether the log density lacks normalising constants unless Options.Normalised is set.
func (m *Model) DropsConstants() bool { return m.normalised != nil }

// withConstants returns the model with all normalising constants, if they are wanted.
func (m *Model) withConstants(wanted bool) *Model {
	if !wanted || m.normalised == nil {
		return m
	}
	out := *m
	out.program, out.normalised = m.normalised, nil
	return &out
}
