package plan

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/svi"
)

// KernelAuto is the word for a kernel that drey chooses.
const KernelAuto = settings.Auto

// surrogateRows is from how many rows, read in each step, an expansion of them is chosen: with fewer, nuts is done in about the time that it takes to find one.
const surrogateRows = 100_000

// Chains of which warmup is most of the work: so many, with fewer draws each.
const manyChains, fewDraws = 256, 100

// chooseKernel returns the plan of KernelAuto, and tells why. On the posteriors of docs/inference/samplers.md no kernel fails as seldom as nuts, which a few chains have.
func chooseKernel(cfg Config, m Model) (*Plan, error) {
	cfg.Kernel, cfg.Funnel = string(chain.NUTS), false // the candidates are compared with their general defaults
	p, err := New(cfg, m)
	if err != nil {
		return nil, err
	}
	kernel, why := p.suitedKernel()
	if string(kernel) != cfg.Kernel {
		other, quiet := cfg, m
		other.Kernel, quiet.Notice = string(kernel), nil
		if q, err := New(other, quiet); err == nil {
			q.Model, p = m, q
		} else {
			why = fmt.Sprintf("%s, but %s can't be had (%v)", why, kernel, err)
		}
	}
	if m.Notice != nil {
		m.Notice(fmt.Sprintf("kernel auto: %s: %s", p.Config.Kernel, why))
	}
	return p, nil
}

// suitedKernel returns the kernel for the run of a plan under nuts, and the reason.
func (p *Plan) suitedKernel() (chain.Kernel, string) {
	c := &p.Config
	_, lanes := engines.XLAPlatform(p.Engine.Name())
	switch rows := p.ExpandableRows(); {
	case p.takesTurns():
		return chain.NUTS, "it takes turns with Gibbs steps of the discrete sites that aren't summed out"
	case rows >= surrogateRows:
		return chain.Surrogate, fmt.Sprintf("each step of nuts would read %d rows", rows)
	case c.ShareRows == Yes || !c.pooled() || c.StepSize > 0: // what the others gain comes of adapting together
	case c.Chains >= manyChains && c.Draws*c.Thin < fewDraws:
		return chain.LAPS, fmt.Sprintf("warmup is most of the work of %d short chains", c.Chains)
	case (lanes || c.lanes) && c.Chains >= processorPack:
		return chain.ChEES, fmt.Sprintf("XLA would compute all branches of nuts for each of %d chains", c.Chains)
	}
	return chain.NUTS, "all that chains move is continuous, and a step reads few rows"
}

// ExpandableRows returns how many rows a step reads for which surrogate would have an expansion that is quicker; 0 where there are none such.
func (p *Plan) ExpandableRows() int {
	rows, reach := 0, 0 // numbers through which parameters reach them: a step of surrogate takes their square
	if s := p.Run.Surrogate; s != nil {
		rows, reach = s.Rows, s.Values.Out[0].Shape[0]
	} else if cut, err := p.Run.Cut(""); err == nil {
		rows, reach = cut.Rows, cut.Values.Out[0].Shape[0]
	}
	if reach*reach > rows || p.takesTurns() {
		return 0
	}
	return rows
}

// fitKernel checks the kernel and its blocks against the model.
func (p *Plan) fitKernel() error {
	c := &p.Config
	switch {
	case c.Fits() && c.Guide == svi.GuideOwn && c.Gibbs == "": // which draws discrete sites itself
		return nil
	case p.takesTurns() && c.Fits():
		return &InputError{errors.New("the model has discrete sites that can't be summed out, and only a guide of its own has such: write one, or drey run draws them")}
	case p.takesTurns() && len(c.Transport.Text) > 0:
		return &InputError{errors.New("--transport mixes all sites, so that kernels can't take turns on them (Gibbs): leave it out")}
	}
	if err := c.chain(0).Fits(p.Bundle); err != nil {
		return &InputError{err}
	}
	if c.Traits().MovesDiscrete && !p.takesTurns() && p.Model.Notice != nil {
		p.Model.Notice("chains draw no discrete site, so mixedhmc is hmc: --gibbs 'discrete: NAME' has them draw one that would be summed out")
	}
	return nil
}

// takesTurns reports whether several kernels do.
func (p *Plan) takesTurns() bool {
	return p.Config.Gibbs != "" || slices.ContainsFunc(p.Bundle.Manifest.Sites, func(s model.SiteInfo) bool { return s.Drawn })
}

// unshared says why the rows can't be summed outside of the chains under the run's kernels; "" where they can.
func (p *Plan) unshared() string {
	switch {
	case !p.Config.Traits().Has("share-rows"):
		return fmt.Sprintf("--kernel %s has its rows in the chains", p.Config.Kernel)
	case p.takesTurns():
		return "kernels that take turns (Gibbs) have their rows in the chains"
	}
	return ""
}

// OptionsOf returns what a model is compiled with to have the sites of a run, which may be nil.
func OptionsOf(run *store.Run) model.Options {
	var c Config
	if run != nil {
		c.Gibbs, c.Kernel, c.Fit = run.Settings.Gibbs, run.Settings.Kernel, run.Settings.Fit
		c.DropConstants = !run.Normalised
	}
	return c.ModelOptions(nil)
}
