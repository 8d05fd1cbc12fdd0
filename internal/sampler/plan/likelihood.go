package plan

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
)

// Form is how the chains evaluate the likelihood.
type Form string

// The values of Form.
const (
	InChains    Form = "all rows"         // each chain's program reads them, or their sufficient statistics
	SharedRows  Form = "shared rows"      // all cores or workers sum them, for several chains at once
	Taylor      Form = "Taylor surrogate" // corrected by a pass over all rows
	Subsample   Form = "subsample"
	Minibatches Form = "minibatches" // of a variational fit
	BlackBox    Form = "black box"
)

// chooseForm sets Form, and the settings that describe it. It must depend only on the job, because it affects the last
// bits of the draws.
func (p *Plan) chooseForm() (err error) {
	c, f := &p.Config, &p.Facts
	var why string
	switch trait := c.Traits().Likelihood; {
	case f.BlackBox:
		p.Form, why, c.ShareRows = BlackBox, "another process evaluates it", No
	case f.Minibatches:
		p.Form, why, c.ShareRows = Minibatches, "the model requests them", No
	case c.IsVariational() && (f.Fit.Guide == svi.GuideOwn || svi.Config(f.Fit).Anneals()):
		p.Form, why, c.ShareRows = InChains, "the guide needs all rows in its program", No
	case trait != settings.FullLikelihood:
		p.Form, why, err = p.expandedForm(trait)
	default:
		var share bool
		share, why, err = p.sharesRows()
		if p.Form, c.ShareRows = InChains, No; share {
			p.Form, c.ShareRows = SharedRows, Yes
		}
	}
	p.likelihood = store.PlanChoice{Topic: "likelihood", Value: string(p.Form), Reason: why}
	if p.Form == InChains {
		p.likelihood.Reason, p.likelihood.Rejected = "no sufficient statistics replace them", []store.PlanAlternative{{Name: string(SharedRows), Reason: why}}
		if f.SufficientStatistics {
			p.likelihood.Value, p.likelihood.Reason = "sufficient statistics", "they give the same density from fewer rows"
		}
	}
	return err
}

// expandedForm is chooseForm for the kernels that warm up on a Taylor expansion.
func (p *Plan) expandedForm(trait settings.LikelihoodTrait) (_ Form, why string, _ error) {
	c, x := &p.Config, p.Facts.Expansion
	switch {
	case c.Warmup == 0 && len(c.Init.Text) == 0: // the chains would start where the expansion is uninformative
		return "", "", message.Errorf("--kernel %s: --warmup 0: chains start from draws of the surrogate, and warmup on it is cheap: leave it at %d", c.Kernel, settings.Default().Warmup)
	case x == nil:
		return InChains, p.measure(ExpandRows, "the rows are expanded when the run starts").Error(), nil
	case trait == settings.SubsampledLikelihood:
		c.Subsample, c.Blocks = x.Subsample, x.Blocks
		return Subsample, fmt.Sprintf("%s estimates it from %s", c.Kernel, x.Subsample), nil
	}
	return Taylor, "one pass over all rows corrects each draw", nil
}

// sharesRows reports whether the sum over the rows leaves the chains, and why or why not. It does if the rows do not fit
// in memory, if the user asks, or if it pays.
func (p *Plan) sharesRows() (share bool, why string, err error) {
	asked, f := p.Config.ShareRows, &p.Facts
	obstacle := p.sharingPossible()
	if obstacle == nil && (asked == Yes || asked == "" && (f.OutOfCore || p.sharingPays() || p.lanesPay())) {
		if f.Separation == nil {
			return false, p.measure(SeparateRows, "the rows are unknown").Error(), nil
		}
		obstacle = f.Separation.Obstacle
	}
	switch s := f.Separation; {
	case obstacle != nil && f.OutOfCore:
		return false, "", message.Errorf("the rows don't fit in memory, and can't be summed in parts: %w: drop rows or columns, or use a larger machine", obstacle)
	case obstacle != nil && asked == Yes:
		return false, "", message.Errorf("--share-rows yes: %w: leave it out", obstacle)
	case obstacle != nil:
		return false, obstacle.Error(), nil
	case f.OutOfCore && asked == No:
		return false, "", message.New("--share-rows no: the rows don't fit in memory: omit the flag to read them in parts")
	case asked != "":
		return asked == Yes, "share_rows was given", nil
	case f.OutOfCore:
		return true, "the rows do not fit in memory", nil
	case p.lanesPay() && p.lanesBeatChains(s):
		return true, "the chains move in step, as the vector lanes of each pass", nil
	case !p.sharingPays():
		return false, "a gradient is too quick to split, or stays one program", nil
	case 16*s.RestSeconds > f.GradientSeconds:
		return false, "one thread would do the rest of the gradient for a whole pack", nil
	case s.Inputs > pass.ShardRows/4: // as with thousands of group levels
		return false, "sending its inputs to each shard would cost as much as its rows", nil
	}
	return true, "the rows dominate a slow gradient", nil
}

// sharingPossible returns why the run's kernels cannot have the rows summed outside the chains.
func (p *Plan) sharingPossible() error {
	c := &p.Config
	switch {
	case !c.Traits().Has("share-rows"):
		return message.Errorf("--kernel %s keeps its rows in the chains", c.Kernel)
	case p.jumps():
		return errors.New("chains that jump between modes keep their rows")
	case p.Facts.Gibbs:
		return errors.New("a Gibbs composition keeps its rows in the chains")
	case len(c.Transport.Text) > 0:
		return message.New("--transport keeps its rows in the chains")
	}
	return nil
}

// sharingPays reports whether a gradient is slow enough to split. On XLA it stays one program.
func (p *Plan) sharingPays() bool {
	f := &p.Facts
	return !f.CustomGradient && !f.forXLA() && !f.Loops.Adaptive && f.GradientSeconds >= pass.MinSharedSeconds
}

// chooseReference chooses the distribution that SMC particles start from.
func (p *Plan) chooseReference() error {
	switch c, err := &p.Config, p.Facts.NoPriorDraws; {
	case !c.Traits().Has("reference") || c.Reference == FromWide:
	case err == nil:
		c.Reference = FromPrior
	case c.Reference == "":
		c.Reference = FromWide
	default:
		return message.Errorf("--reference %s is not available: omit it, and give the width of the priors with --reach: %w", FromPrior, err)
	}
	return nil
}
