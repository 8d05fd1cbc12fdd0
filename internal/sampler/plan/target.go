package plan

import "github.com/drey-sampler/drey/internal/sampler/chain"

// The posterior of so many rows for each parameter is nearly Gaussian, and longer steps don't diverge there. In regressions with 2 to 54 columns acceptance
// rates of 0.55 to 0.65 gave the most effective draws a gradient, 1.4 times as many as 0.9.
const (
	rowsGaussian   = 1000
	targetGaussian = 0.6
)

// targetDecided is the acceptance rate of chains whose metric knows correlations.
const targetDecided = 0.8

// chooseTarget settles the acceptance rate of hmcecs where nothing is said.
func (p *Plan) chooseTarget() {
	c := &p.Config
	if c.Kernel == string(chain.HMCECS) && c.TargetAccept == 0 && p.subsampleOf() >= rowsGaussian*p.Bundle.Manifest.Dimension {
		c.TargetAccept = targetGaussian
	}
	if c.TargetAccept == 0 && c.Kernel == string(chain.NUTS) && c.metric().Decided() {
		c.ShortenSteps, c.TargetAccept = c.shortensSteps(), targetDecided
	}
}
