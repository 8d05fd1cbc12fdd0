package plan

// With this many rows per parameter the posterior is nearly Gaussian, and longer steps do not diverge.
const rowsGaussian = 1000

// chooseTarget sets the target acceptance rate if the user gave none and the kernel has a special one for this run.
func (p *Plan) chooseTarget() {
	c, k := &p.Config, p.Config.Traits()
	if c.TargetAccept == 0 && k.LargeSubsampleTarget > 0 && p.subsampleOf() >= rowsGaussian*p.Bundle.Manifest.Dimension {
		c.TargetAccept = k.LargeSubsampleTarget
	}
	if c.TargetAccept == 0 && k.PooledMetricTarget > 0 && c.metric().Decided() {
		c.ShortenSteps, c.TargetAccept = c.shortensSteps(), k.PooledMetricTarget
	}
}
