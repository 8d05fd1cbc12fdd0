package chain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/scalar"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Kernel names a transition kernel.
type Kernel string

// The kernels.
const (
	NUTS  Kernel = "nuts"
	HMC   Kernel = "hmc"
	MALA  Kernel = "mala"
	Slice Kernel = "slice"
	// Surrogate needs a bundle with an expansion of its rows: package surrogate makes it.
	Surrogate Kernel = "surrogate"
	// HMCECS needs one with an estimate too.
	HMCECS Kernel = "hmcecs"

	Barker     Kernel = "barker"
	MAMS       Kernel = "mams"
	Tempering  Kernel = "tempering"
	Elliptical Kernel = "elliptical"
	SA         Kernel = "sa"
	AIES       Kernel = "aies"
	ESS        Kernel = "ess"
	SMC        Kernel = "smc"
	MixedHMC   Kernel = "mixedhmc"
	ChEES      Kernel = "chees"
	LAPS       Kernel = "laps"
)

// table returns a row for each kernel: its name, what warms it up, and what makes it of the settings. All else that a kernel needs stands in
// its file of pkg/kernels and in internal/settings.
func table() []row {
	return []row{
		evenOrHalved(),
		of(HMC, stepAndMetric(), hmcOf),
		of(MALA, stepAndMetric(), func(settings.Kernels) kernels.MALA { return kernels.MALA{} }),
		of(Slice, stepAndMetric(), func(s settings.Kernels) kernels.Slice { return kernels.Slice{MaxExpansions: s.MaxExpansions} }),
		subsampling(),
		proposing(),
		of(Barker, stepAndMetric(), func(settings.Kernels) kernels.Barker { return kernels.Barker{} }),
		of(MAMS, stepAndMetric(), func(settings.Kernels) kernels.MAMS { return kernels.MAMS{} }),
		tempering(),
		particles(),
		of(Elliptical, stepAlone(), func(settings.Kernels) kernels.Elliptical { return kernels.Elliptical{} }),
		of(SA, stepAlone(), func(s settings.Kernels) kernels.SA { return kernels.SA{Walkers: kernels.Walkers(s.Walkers)} }),
		of(AIES, stepAlone(), func(s settings.Kernels) kernels.AIES {
			return kernels.AIES{Walkers: kernels.Walkers(s.Walkers), Move: kernels.Move(s.Move)}
		}),
		of(ESS, stepAlone(), func(s settings.Kernels) kernels.ESS {
			return kernels.ESS{Slice: kernels.Slice{MaxExpansions: s.MaxExpansions}, Walkers: kernels.Walkers(s.Walkers), Move: kernels.Move(s.Direction)}
		}),
		mixing(),
		of(ChEES, stepAndMetric(), func(settings.Kernels) kernels.ChEES { return kernels.ChEES{} }),
		of(LAPS, lateAdjusted(), func(settings.Kernels) kernels.LAPS { return kernels.LAPS{} }),
	}
}

func hmcOf(s settings.Kernels) kernels.HMC {
	return kernels.HMC{TrajectoryLength: s.TrajectoryLength, Jitter: s.TrajectoryJitter, MaxSteps: kernels.DefaultHMC().MaxSteps}
}

// mixing returns the row of MixedHMC, which is HMC where chains draw no discrete site.
func mixing() row {
	r := of(MixedHMC, stepAndMetric(), hmcOf)
	plain := r.trace
	r.trace = func(t *tracer) (*traced, error) {
		k, spans, _ := t.cfg.discrete(&t.bundle.Manifest)
		if len(spans) == 0 {
			return plain(t)
		}
		mixed := kernels.MixedHMC{HMC: hmcOf(t.cfg.Kernels), Discrete: k, Spans: spans, Updates: t.cfg.DiscreteUpdates}
		blocks, err := t.cfg.GibbsBlocks(t.bundle)
		if err != nil {
			return nil, err
		}
		if blocks = blocks[1:]; len(blocks) == 0 { // the first is that of the discrete sites
			return traceWith(t, mixed, stepAndMetric())
		}
		g, err := inTurns(t, mixed, blocks)
		if err != nil {
			return nil, err
		}
		g.Mixed = spans
		return traceWith(t, g, stepAndMetric())
	}
	return r
}

// tempering returns the row of Tempering, configured with the model's sites and modes.
func tempering() row {
	over := func(sites []int, modes []bundle.Mode, spread bool) row {
		with := func(s settings.Kernels) kernels.Tempering {
			return kernels.Tempering{NUTS: kernels.NUTS{MaxTreeDepth: s.MaxTreeDepth}, Replicas: s.Replicas, Reach: s.Reach, Sites: sites, Jumps: jumpsBetween(modes)}
		}
		if spread {
			return of(Tempering, stepAndMetric(), func(s settings.Kernels) kernels.Spread { return kernels.Spread{Tempering: with(s)} })
		}
		return of(Tempering, stepAndMetric(), with)
	}
	r := over(nil, nil, false)
	r.trace = func(t *tracer) (*traced, error) {
		return over(siteLengths(&t.bundle.Manifest), t.bundle.Manifest.Modes, t.cfg.SpreadReplicas).trace(t)
	}
	return r
}

// jumpsBetween returns the jumps between modes, nil without any.
func jumpsBetween(modes []bundle.Mode) *kernels.ModeJumps {
	if len(modes) == 0 {
		return nil
	}
	return &kernels.ModeJumps{Modes: modes}
}

// particles returns the row of SMC, configured with the model's reference distribution and modes.
func particles() row {
	from := func(m *bundle.Manifest) row {
		return of(SMC, stepAndMetric(), func(s settings.Kernels) kernels.SMC {
			return kernels.SMC{NUTS: kernels.NUTS{MaxTreeDepth: s.MaxTreeDepth}, Particles: s.Population, Reference: m.Reference, Reach: s.Reach, Jumps: jumpsBetween(m.Modes)}
		})
	}
	r := from(&bundle.Manifest{})
	r.trace = func(t *tracer) (*traced, error) { return from(&t.bundle.Manifest).trace(t) }
	return r
}

// evenOrHalved returns the row of NUTS. Runs from before there was a choice go on with steps of one size.
func evenOrHalved() row {
	nuts := func(s settings.Kernels) kernels.NUTS { return kernels.NUTS{MaxTreeDepth: s.MaxTreeDepth} }
	even := of(NUTS, stepAndMetric(), nuts)
	halving := func(record bool) row {
		return of(NUTS, stepAndMetric(), func(s settings.Kernels) kernels.Halving {
			h := kernels.DefaultHalving()
			h.NUTS, h.Record = nuts(s), record
			return h
		})
	}
	r := even
	r.trace = func(t *tracer) (*traced, error) {
		if t.cfg.HalveSteps == settings.Yes {
			// The checkpoints of a run that began without these statistics have no counters for them.
			return halving(t.cfg.Tells == nil || t.cfg.Tells("halved_steps")).trace(t)
		}
		return even.trace(t)
	}
	return r
}

// subsampling returns the row of HMCECS, within which chains move by NUTS or HMC.
func subsampling() row {
	nuts := of(HMCECS, stepAndMetric(), func(s settings.Kernels) kernels.ECS[kernels.NUTSState] {
		return kernels.ECS[kernels.NUTSState]{Inner: kernels.NUTS{MaxTreeDepth: s.MaxTreeDepth}, Blocks: s.Blocks, Weigh: weighed}
	})
	hmc := of(HMCECS, stepAndMetric(), func(s settings.Kernels) kernels.ECS[kernels.HMCState] {
		return kernels.ECS[kernels.HMCState]{Inner: hmcOf(s), Blocks: s.Blocks, Weigh: weighed}
	})
	r := nuts
	r.check = func(s settings.Kernels) error {
		if s.Inner == string(HMC) {
			return hmc.check(s)
		}
		return nuts.check(s)
	}
	r.trace = func(t *tracer) (*traced, error) {
		if t.cfg.Inner == string(HMC) {
			return hmc.trace(t)
		}
		return nuts.trace(t)
	}
	return r
}

// proposing returns the row of Surrogate. Runs from before there were its transitions go on as they began.
func proposing() row {
	now := of(Surrogate, stepAndMetric(), func(s settings.Kernels) kernels.Overrelaxed {
		return kernels.Overrelaxed{NUTS: kernels.NUTS{MaxTreeDepth: s.MaxTreeDepth}, Transitions: s.Transitions}
	})
	before := of(Surrogate, stepAndMetric(), func(s settings.Kernels) kernels.Surrogate {
		return kernels.Surrogate{NUTS: kernels.NUTS{MaxTreeDepth: s.MaxTreeDepth}}
	})
	r := now
	r.check = before.check
	r.trace = func(t *tracer) (*traced, error) {
		if t.cfg.Transitions == 0 {
			return before.trace(t)
		}
		return now.trace(t)
	}
	return r
}

// weighed is of how many draws of HMCECS one is compared with all rows at first: 32 of a chain of 1,000 after as much warmup.
const weighed = 16

// row is a kernel whose Go types only of knows.
type row struct {
	name   Kernel
	warmup warmup
	own    []tensor.Param // statistics that it tells besides those that all have
	check  func(settings.Kernels) error
	trace  func(*tracer) (*traced, error)
	part   func(settings.Kernels) kernels.Part // makes it for a block of Gibbs
}

// warmup is what the table has of what warms a kernel up.
type warmup struct {
	pools bool               // the chains of a run can adapt together, by adapt.Pooling
	check func(Config) error // returns an error where the configuration asks for what there is not
}

// warmupOf is a warmup with its traced side. A is its state in a chain, a struct of Values.
type warmupOf[A any] struct {
	warmup
	steer func(*tracer, bundle.Target) (*steering[A], error)
}

// steering is the traced side of a warmup under a configuration.
type steering[A any] struct {
	kernels.Adapter[kernels.Params, A]
	first   []*tensor.Array // values of Inputs
	windows []adapt.Window
	early   func(phase tensor.Value) tensor.Value // kernels.Spec.Early
	// known returns what the host reads and changes of the state; what is not valid there it does without.
	known func(A) adapt.State
	// tune returns the state after an occasion between windows, and what else the program of that tells. nil: there is nothing to do.
	tune     func(k rng.Key, e bundle.Env, at kernels.Point, s A, in []tensor.Value) (A, []tensor.Value)
	occasion []tensor.Param // describes in: the occasion i32[], and what follows it
}

// of returns the row of a kernel. Its methods may be more than those of the interface: TargetAcceptanceRate is its own default, and
// Statistics describes Info.Own, SideBySide returns the kernel for programs of many chains.
func of[A any, S kernels.Located, K interface {
	kernels.Kernel[kernels.Params, S, kernels.Info]
	Validate() error
}](name Kernel, w warmupOf[A], with func(settings.Kernels) K) row {
	r := row{name: name, warmup: w.warmup}
	var kernel any = with(settings.Kernels{}) // what these methods return depends on no setting
	if k, ok := kernel.(interface{ Statistics() []tensor.Param }); ok {
		r.own = k.Statistics()
	}
	r.check = func(s settings.Kernels) error { return with(s).Validate() }
	r.part = func(s settings.Kernels) kernels.Part { return kernels.InTurns(with(s), nil) }
	r.trace = func(t *tracer) (*traced, error) {
		k := with(t.cfg.Kernels)
		if many, ok := any(k).(interface{ SideBySide() K }); ok && t.cfg.Batch > 0 {
			k = many.SideBySide()
		}
		return traceKernel(t, k, w)
	}
	return r
}

// Kernels returns the names of all kernels.
func Kernels() []string {
	var names []string
	for _, r := range table() {
		names = append(names, string(r.name))
	}
	return names
}

func (k Kernel) find() (*row, error) {
	for _, r := range append(table(), fitting()) {
		if r.name == k {
			return &r, nil
		}
	}
	return nil, fmt.Errorf("unknown kernel %q (want one of %s)", k, strings.Join(Kernels(), ", "))
}

// TargetAcceptanceRate returns the acceptance rate that the step size is adapted to where nothing else is said.
func (k Kernel) TargetAcceptanceRate() float64 { return k.Traits().TargetAcceptance }

// Traits returns the kernel's row of the kernel table.
func (k Kernel) Traits() settings.KernelTraits { return settings.TraitsOf(string(k)) }

// Pools reports whether the chains of a run can adapt together.
func (k Kernel) Pools() bool {
	r, err := k.find()
	return err == nil && r.warmup.pools
}

// InnerKernels returns the kernels that HMCECS can run on its estimate of the likelihood.
func InnerKernels() []string { return []string{string(NUTS), string(HMC)} }

// Lacks reports whether a flag that is no one kernel's means nothing to this one.
func (k Kernel) Lacks(flag string) bool { return k.Traits().Lacks(flag) }

// Statistics describes what the kernel tells of a draw: what all kernels do, then its own.
func (k Kernel) Statistics() []scalar.Statistic {
	out := slices.Clone(scalar.Statistics[:scalar.Common])
	if r, err := k.find(); err == nil {
		for _, own := range r.own {
			out = append(out, scalar.Named(own.Name))
		}
	}
	return out
}

// Statistics describes what a new run records of a draw: the kernel's statistics, then those of step halving.
func (c Config) Statistics() []scalar.Statistic {
	out := c.Kernel.Statistics()
	if c.Kernel.Traits().Has("halve-steps") && c.HalveSteps == settings.Yes {
		for _, own := range (kernels.Halving{}).Statistics() {
			out = append(out, scalar.Named(own.Name))
		}
	}
	return out
}
