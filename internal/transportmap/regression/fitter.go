package regression

import (
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
)

// fitter holds a regression map while it is fitted. Its pilot chains move in q = (u, z).
type fitter struct {
	*marginal.Problem
	mode   *marginal.Mode
	points []*marginal.Normal // that the local map was fitted to
	global *globalMap
	local  *marginal.LocalMap
	chains *pilot.Chains
	target float64 // the run's acceptance rate; 0 for the default
}

// state evaluates the density.
func (c *fitter) state(q []float64) pilot.State {
	k := len(c.Transformed)
	theta, logDet, pull := c.global.at(q[:k])
	e := c.Mapped(c.local, theta, q[k:])
	return pilot.State{Q: q, Gradient: append(pull(e.Global), e.Local...), Value: e.Value + logDet}
}

// On returns a shallow copy that evaluates another thread's density.
func (c fitter) On(d *marginal.Density) *fitter {
	c.Problem = c.Problem.On(d)
	return &c
}
