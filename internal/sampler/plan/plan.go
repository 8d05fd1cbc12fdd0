package plan

import (
	"cmp"
	"errors"

	"github.com/drey-sampler/drey/internal/store"
)

// Plan says how a model is sampled.
type Plan struct {
	Config Config // with every default resolved
	Facts  Facts
	// Next is the measurement that the plan is waiting for. Until it is Nothing, the plan is the one that applies if that
	// measurement finds nothing of use.
	Next Measurement

	Form    Form
	UsesMap bool // the chains move in the coordinates of a transport map
	// TriesMap says that a map is fitted once the modes are known.
	TriesMap bool
	// Attempt is the one that Next asks for, or whose map is used.
	Attempt Attempt
	// MapBudget is the most gradients that the fit of a map may take; 0 for its own limits.
	MapBudget int
	// MapLimit is a smaller number for a fit after which a block map can be tried; 0 for none.
	MapLimit int
	// StartsAtMode and MetricFromMode say that the chains use the audit's Placement.
	StartsAtMode, MetricFromMode bool

	Reasons map[string]string // for the defaults that were chosen, by key in run.json
	// UnusedGPU says why the chains don't run on this machine's GPU; "" if they do, or if it has none.
	UnusedGPU string

	noMap                     error // why UsesMap is false
	given                     Config
	likelihood, mapping, core store.PlanChoice
	ignored                   []store.PlanAlternative
}

// Decide returns the plan for a valid configuration. It has no effects, and reads no clock.
func Decide(c Config, f Facts) (Plan, error) {
	c = c.Provisional()
	p := &Plan{Config: c, Facts: f, given: c, Reasons: map[string]string{}}
	if c.HasSavedMap() {
		p.useSavedMap()
	} else if !p.chooseJumps() {
		p.chooseMap()
	}
	p.requestAudit()
	p.chooseKernel()
	p.explainNoJumps()
	p.dropUnused()
	p.startFromMode()
	if err := errors.Join(p.chooseForm(), p.chooseReference()); err != nil && p.Next == Nothing {
		return *p, &InputError{err}
	}
	p.chooseChains()
	p.resolveDefaults()
	return *p, nil
}

// pending rejects a choice that depends on a measurement which has not been made.
type pending string

func (why pending) Error() string { return string(why) }

func isPending(err error) bool { return errors.As(err, new(pending)) }

// measure asks for a measurement, unless an earlier one is still to come. A dry run makes none that samples or optimises.
func (p *Plan) measure(m Measurement, why string) error {
	if !p.given.DryRun || m == AnalyseStructure || m == SeparateRows {
		p.Next = cmp.Or(p.Next, m)
	}
	return pending(why)
}

// auto reports whether the kernel is left to the plan.
func (p *Plan) auto() bool { return p.given.Kernel == KernelAuto }

// transitions returns the number of transitions of all chains, if their warmup runs to its end.
func (c Config) transitions() float64 {
	return float64(c.Chains) * (float64(c.Warmup) + float64(float64(c.Draws)*float64(c.Thin)))
}
