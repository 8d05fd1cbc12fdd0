package plan

// This file says how often a stop rule is checked, and how long a run with one is expected to take.

const (
	// The stop rule is checked about every ruleDraws draws of all chains, and at most every minRuleBlock of each.
	ruleDraws, minRuleBlock = 1024, 4
	// A run that stops at convergence typically has drawsPerESS draws per effective draw, and a lockstep warmup costs as
	// much as lockstepTransitions of NUTS.
	drawsPerESS, lockstepTransitions = 5, 100
)

// RuleBlock returns the draws per chain between two checks of the stop rule of a run that should end soon after it has
// converged; 0 for other runs. It depends only on the settings, so that a run stops at the same draw anywhere.
func (c Config) RuleBlock() int {
	if c.StopRule().Every == 0 || !c.AutoChains && !c.Traits().Lockstep {
		return 0
	}
	return max((ruleDraws+c.Chains-1)/c.Chains, minRuleBlock)
}

// ExpectedTransitions returns roughly how many transitions of NUTS a chain's warmup and its sampling will cost.
func (c Config) ExpectedTransitions() (warmup, sampling float64) {
	warmup, sampling = float64(c.Warmup), float64(c.Draws)
	if c.Traits().Lockstep {
		warmup = lockstepTransitions
	}
	if c.RuleBlock() > 0 {
		sampling = min(sampling, drawsPerESS*max(c.StopESS, AutoESS)/float64(c.Chains))
	}
	return warmup, sampling * float64(c.Thin)
}
