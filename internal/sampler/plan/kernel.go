package plan

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/svi"
)

// KernelAuto lets drey choose the kernel.
const KernelAuto = settings.Auto

// surrogateRows is the number of rows per gradient from which the surrogate kernel is chosen. With fewer, NUTS finishes
// in about the time it takes to find the expansion.
const surrogateRows = 100_000

// With at least manyChains chains of fewer than fewDraws draws each, warmup is most of the work.
const manyChains, fewDraws = 256, 100

// chooseKernel returns the plan for KernelAuto, and reports the reason. A few chains get NUTS, since no kernel fails
// less often on the posteriors of docs/inference/samplers.md.
func chooseKernel(cfg Config, m Model) (*Plan, error) {
	cfg.Kernel, cfg.KernelGiven, cfg.Funnel = string(chain.NUTS), false, false // the candidates are compared with their general defaults
	p, err := New(cfg, m)
	if err != nil {
		return nil, err
	}
	if p.hasMap() {
		return p, nil
	}
	kernel, why := p.suitedKernel()
	if string(kernel) != cfg.Kernel {
		other, quiet := cfg, m
		other.Kernel, quiet.Notice = string(kernel), nil
		if q, err := New(other, quiet); err == nil {
			q.Model, p = m, q
		} else {
			why = fmt.Sprintf("%s, but %s cannot be used (%v)", why, kernel, err)
		}
	}
	p.reasons["kernel"] = why
	if m.Notice != nil {
		m.Notice(fmt.Sprintf("kernel auto: %s: %s", p.Config.Kernel, why))
	}
	return p, nil
}

// suitedKernel returns the best kernel and the reason, given a plan made for NUTS.
func (p *Plan) suitedKernel() (chain.Kernel, string) {
	c := &p.Config
	_, lanes := engines.XLAPlatform(p.Engine.Name())
	switch rows := p.ExpandableRows(); {
	case p.usesGibbs():
		return chain.NUTS, "it alternates with Gibbs updates of the discrete sites that are not marginalised"
	case rows >= surrogateRows:
		return chain.Surrogate, fmt.Sprintf("each step of nuts would read %d rows", rows)
	case c.ShareRows == Yes || !c.pooled() || c.StepSize > 0: // the other kernels gain only through pooled warmup
	case c.Chains >= manyChains && c.Draws*c.Thin < fewDraws:
		return chain.LAPS, fmt.Sprintf("warmup is most of the work of %d short chains", c.Chains)
	case (lanes || c.lanes) && c.Chains >= cpuPack:
		return chain.ChEES, fmt.Sprintf("XLA would compute all branches of nuts for each of %d chains", c.Chains)
	}
	return chain.NUTS, "all sampled parameters are continuous, and a step reads few rows"
}

// ExpandableRows returns the number of rows per gradient that a surrogate would speed up, or 0 if there are none.
func (p *Plan) ExpandableRows() int {
	rows, reach := 0, 0 // reach: values that the rows depend on; a surrogate step costs its square
	if s := p.Run.Surrogate; s != nil {
		rows, reach = s.Rows, s.Values.Out[0].Shape[0]
	} else if cut, err := p.Run.Cut(""); err == nil {
		rows, reach = cut.Rows, cut.Values.Out[0].Shape[0]
	}
	if reach*reach > rows || p.usesGibbs() {
		return 0
	}
	return rows
}

// checkKernel checks the kernel and its Gibbs blocks against the model.
func (p *Plan) checkKernel() error {
	c := &p.Config
	switch {
	case c.IsVariational() && c.Guide == svi.GuideOwn && c.Gibbs == "": // a custom guide draws discrete sites itself
		return nil
	case p.usesGibbs() && c.IsVariational():
		return &InputError{errors.New("the model has discrete sites that can't be marginalised, which only a custom guide supports: write one, or sample them with drey run")}
	case p.usesGibbs() && len(c.Transport.Text) > 0:
		return &InputError{message.New("--transport mixes all sites, so they cannot be split into Gibbs blocks: remove it")}
	}
	if err := c.chain(0).CheckModel(p.Bundle); err != nil {
		return &InputError{err}
	}
	if c.Traits().MovesDiscrete && !p.usesGibbs() && p.Model.Notice != nil {
		p.Model.Notice(fmt.Sprintf("no discrete site is sampled, so %s updates only continuous ones: "+
			"--gibbs 'discrete: NAME' samples one instead of marginalising it", c.Kernel))
	}
	return nil
}

// usesGibbs reports whether the run composes several kernels.
func (p *Plan) usesGibbs() bool {
	return p.Config.Gibbs != "" || slices.ContainsFunc(p.Bundle.Manifest.Sites, func(s model.SiteInfo) bool { return s.Drawn })
}

// whyNotShared explains why the run's kernels cannot have the rows summed outside the chains; "" if they can.
func (p *Plan) whyNotShared() string {
	switch {
	case !p.Config.Traits().Has("share-rows"):
		return fmt.Sprintf("--kernel %s keeps its rows in the chains", p.Config.Kernel)
	case p.usesGibbs():
		return "a Gibbs composition keeps its rows in the chains"
	}
	return ""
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
