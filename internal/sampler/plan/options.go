package plan

import (
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
)

// This file derives from a configuration how its model is compiled, and where its chains start.

// IsVariational reports whether the run is a variational fit.
func (c Config) IsVariational() bool { return c.Traits().Variational }

// ModelOptions returns the compile options for an Init that takes the given sites.
func (c Config) ModelOptions(given []string) model.Options {
	o := model.Options{Init: model.InitStrategy(c.InitStrategy), Given: given, AllRows: true, Drawn: c.Drawn(), Own: c.Owned()} // no kernel chooses row indices
	if c.IsVariational() {
		o.Points, o.Guided = svi.Config(c.Fit).FitsParams(), c.Guide == svi.GuideOwn
	}
	o.Normalised = c.KeepsConstants()
	if o.Init == model.InitValue && len(given) == 0 {
		o.Init = model.InitUniform
	}
	return o
}

// OptionsOf returns the compile options that reproduce the sites of a run, which may be nil.
func OptionsOf(run *store.Run) model.Options {
	var c Config
	if run != nil {
		c.Gibbs, c.Kernel, c.Fit = run.Settings.Gibbs, run.Settings.Kernel, run.Settings.Fit
		c.DropConstants = !run.Normalised
	}
	return c.ModelOptions(nil)
}

// KeepsConstants reports whether the log density needs all normalising constants, because the run reports an evidence
// or an ELBO.
func (c Config) KeepsConstants() bool {
	return !c.DropConstants && (c.Traits().Tempers() && c.Gibbs == "" || c.IsVariational() && c.Guide != svi.GuideDelta)
}

// HasStart reports whether the user has said where the chains start.
func (c Config) HasStart() bool {
	return len(c.Init.Text) > 0 || c.InitStrategy != string(model.InitUniform) && c.InitStrategy != string(model.InitWithin(2))
}

// Learn, given instead of a fit's directory, makes a run fit a normalising flow before its chains start.
const Learn = "learn"

// Learns reports whether that flow has yet to be fitted.
func (c Config) Learns() bool { return string(c.Transport.Text) == Learn }

// checkTransport returns an error if the run cannot be reparameterised by a guide.
func (c Config) checkTransport() error {
	switch {
	case len(c.Transport.Text) == 0:
		return nil
	case c.IsVariational() || c.Traits().Likelihood != settings.FullLikelihood:
		return message.Errorf("--transport: the kernel %s has its own coordinates: remove one of the two", c.Kernel)
	case len(c.Init.Text) > 0 || len(c.InverseMassMatrix.Text) > 0:
		return message.New("--transport: chains move in the guide's coordinates, where the values of --init and --inverse-mass-matrix do not apply: remove them")
	case c.ShareRows == Yes:
		return message.New("--transport: rows are not shared in a guide's coordinates: leave --share-rows out")
	}
	return nil
}
