package plan

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// KernelAuto, the default, leaves the kernel to the plan.
const KernelAuto = settings.Auto

// candidates are the kernels that a plan chooses from, the most specialised first. Each returns the reason to choose it, or
// an error that rejects it. NUTS remains, since no kernel fails less often on the posteriors of docs/inference/samplers.md.
var candidates = []struct {
	kernel chain.Kernel
	suits  func(*Plan) (why string, _ error)
}{
	{chain.Split, func(p *Plan) (string, error) { return p.mapping.Reason, p.noMap }},
	{chain.Surrogate, (*Plan).suitsSurrogate},
	{chain.HMCECS, func(*Plan) (string, error) {
		return "", errors.New("its draws are approximate, so it runs only on request")
	}},
	{chain.Lockstep, (*Plan).suitsLockstep},
	{chain.LAPS, func(p *Plan) (string, error) {
		c := &p.given
		return fmt.Sprintf("warmup is most of the work of %d short chains", c.Chains), first(
			unless(c.Chains >= manyChains && c.Draws*c.Thin < fewDraws, "it needs %d chains or more, of fewer than %d draws", manyChains, fewDraws),
			p.poolsWarmup())
	}},
	{chain.ChEES, func(p *Plan) (string, error) {
		return fmt.Sprintf("XLA would compute all branches of nuts for each of %d chains", p.given.Chains), first(
			unless(p.Facts.XLA && p.given.Chains >= CPUPack, "it needs %d chains or more on XLA", CPUPack),
			p.poolsWarmup())
	}},
	{chain.NUTS, func(p *Plan) (string, error) { return p.mapping.Reason, nil }},
}

// chooseKernel resolves KernelAuto.
func (p *Plan) chooseKernel() {
	p.core = store.PlanChoice{Topic: "kernel", Value: p.given.Kernel, Reason: "the kernel was given"}
	if !p.auto() {
		if p.Config.Traits().FitsMap {
			p.core.Reason = p.mapping.Reason
		}
		return
	}
	open := ""
	for _, c := range candidates {
		why, err := c.suits(p)
		if err == nil {
			p.Config.Kernel, p.core.Value, p.core.Reason, p.Reasons["kernel"] = string(c.kernel), string(c.kernel), why, why
			if open != "" {
				p.core.Value, p.core.Reason = open+p.core.Value, "the first that passes its checks when the run starts"
			}
			return
		}
		if isPending(err) {
			open += string(c.kernel) + " or "
		} else {
			p.core.Rejected = append(p.core.Rejected, store.PlanAlternative{Name: string(c.kernel), Reason: err.Error()})
		}
	}
}

func (p *Plan) suitsSurrogate() (string, error) {
	c, f := &p.given, &p.Facts
	if err := first(
		unless(f.Rows >= surrogateRows, "a gradient reads fewer than %d rows", surrogateRows),
		unless(!f.Gibbs && !f.BlackBox && !c.Series && len(c.Transport.Text) == 0, "the rows stay in the chains"),
		unless(c.ShareRows == "", "share_rows was given"),
		unless(c.Warmup >= burnIn && c.StepSize == 0, "it needs a warmup on the surrogate"),
		unless(p.allowsOneMode(), "it describes one mode, and the posterior may have several"),
	); err != nil {
		return "", err
	}
	switch s := f.Separation; {
	case s == nil:
		return "", p.measure(SeparateRows, "the rows are unknown")
	case s.Obstacle != nil:
		return "", s.Obstacle
	case s.Rows < surrogateRows || s.Inputs*s.Inputs > s.Rows: // a step on the surrogate costs the square of its inputs
		return "", fmt.Errorf("%d rows are too few for the %d values that they depend on", s.Rows, s.Inputs)
	case f.Expansion == nil:
		return "", p.measure(ExpandRows, "the rows are not expanded yet")
	}
	return fmt.Sprintf("each step of nuts would read %d rows", f.Separation.Rows), first(f.Expansion.Failure, f.Expansion.Drawback)
}

// poolsWarmup returns why laps and chees would gain nothing. They gain only through pooled warmup.
func (p *Plan) poolsWarmup() error {
	c, f := &p.given, &p.Facts
	return first(
		unless(!f.Gibbs && !f.BlackBox, "the run alternates with other updates"),
		unless(c.Adapt != AdaptPerChain && c.StepSize == 0, "the chains don't adapt together"),
		unless(c.ShareRows != Yes && !f.OutOfCore && !p.sharingPays(), "the chains share their passes over the rows"),
	)
}

// dropUnused records the settings that were given and have no effect on the chosen kernel, so that tuning for one kernel
// never rules out a better one. Those that the plan has made void return to their defaults.
func (p *Plan) dropUnused() {
	c, standard := &p.Config, settings.Default()
	if c.IsVariational() {
		return
	}
	for _, d := range settings.All() {
		given, unset := reflect.ValueOf(d.Field(&c.Settings)).Elem(), reflect.ValueOf(d.Field(&standard)).Elem()
		if c.Stored || given.Kind() == reflect.Slice || given.Equal(unset) {
			continue
		}
		var why string
		switch {
		case !c.Has(&d) || c.Traits().Lacks(d.Name):
			why = c.Kernel + " has no such setting"
		case d.Name == "metric" && p.auto() && p.UsesMap:
			why = "the transport map replaces the mass matrix"
		case d.Name == "adapt" && p.auto() && p.UsesMap:
			why = "the transport map's pilot chain adapts the step size"
		case d.Name == "target-accept" && p.given.StepSize > 0 && c.Gibbs == "":
			why = "the step size was given"
		default:
			continue
		}
		if p.ignored = append(p.ignored, store.PlanAlternative{Name: d.Key, Reason: why}); p.auto() && d.Name != "target-accept" {
			given.Set(unset)
			if p.Next == Nothing { // a measurement serves the kernels that are still open, which may have the setting
				reflect.ValueOf(d.Field(&p.given.Settings)).Elem().Set(unset)
			}
		}
	}
}

// unless returns an error with the given text if ok is false.
func unless(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}

func first(errs ...error) error { return cmp.Or(errs...) }
