package chain

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/taskpool"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Config configures the chains of a run.
type Config struct {
	Seed   uint64
	Kernel Kernel // default NUTS
	settings.Kernels
	// TargetAccept is the target of step size adaptation, in (0, 1). 0 means the kernel's default.
	TargetAccept float64
	Metric       adapt.MetricKind // default MetricDraws
	// StepSize, if positive, is used for all transitions. 0 means that warmup adapts it.
	StepSize float64
	// InverseMass is the initial inverse mass matrix on unconstrained space: D variances or, if the metric allows it,
	// D² elements in row-major order. nil means the identity, or an estimate from the initial gradient if the metric
	// uses moving windows and warmup is long enough.
	InverseMass []float64
	Warmup      int // maximum number of transitions
	// Pooled makes the chains of a run adapt together. A chain then waits for Program.Decide at the end of each window
	// of adapt.Adaptation.PooledSchedule.
	Pooled bool
	// Superchain is the number of consecutive chains that share an initial point. 0 means 1.
	Superchain int
	Thin       int // thinning interval
	SaveWarmup bool
	// Batch is the maximum number of chains that one call advances. 0 compiles programs for a single chain, and n > 0
	// for packs. It does not change the draws on a bit-reproducible engine.
	Batch int
	// Keep selects the sites of Manifest.Kept that go to the sink. nil keeps all.
	Keep func(site string) bool
	// KeepStatistic selects the kernel's own statistics likewise, so that a resumed run records only those it started
	// with. nil keeps all.
	KeepStatistic func(statistic string) bool
	// Rows holds the rows that kernels request, if the columns do not contain them all; otherwise nil.
	Rows shards.Table
	// Pass sums over the rows. nil means this machine does. The caller closes it after the program.
	Pass pass.Pass
	// Residence, unless it is nil, has the rows that earlier stages of the run have left on its devices.
	Residence *pass.Residence
	// ReplicaMap runs the trajectories of ConcurrentReplicas. nil means this machine does. The caller closes it.
	ReplicaMap taskpool.ParallelMap

	tiles int // see Packing
}

// DefaultConfig returns the constant defaults of package settings, with seed 0.
func DefaultConfig() Config {
	d := settings.Default()
	return Config{Kernel: NUTS, Kernels: d.Kernels, Metric: adapt.MetricDraws, Warmup: d.Warmup, Thin: d.Thin}
}

// Validate reports all problems with the configuration, joined in one error.
func (c Config) Validate() error {
	var problems []error
	problem := func(format string, args ...any) { problems = append(problems, fmt.Errorf(format, args...)) }
	if c.Warmup < 0 {
		problem("%d warmup draws", c.Warmup)
	}
	if c.Batch < 0 {
		problem("batches of %d chains", c.Batch)
	}
	if c.Superchain < 0 {
		problem("superchains of %d chains", c.Superchain)
	}
	if c.Thin < 1 {
		problem("thinning by %d, want at least 1", c.Thin)
	}
	if c.StepSize < 0 || math.IsInf(c.StepSize, 0) || math.IsNaN(c.StepSize) {
		problem("step size %v is not positive", c.StepSize)
	}
	if i := slices.IndexFunc(c.InverseMass, numeric.NotFinite); i >= 0 {
		problem("element %d of the inverse mass matrix, %v, is not finite", i, c.InverseMass[i])
	}
	k, err := c.Kernel.find()
	if err != nil {
		return errors.Join(append(problems, err)...)
	}
	if c.Pooled && !k.warmup.pools {
		problem("%s does not support pooled warmup", c.Kernel)
	}
	if k.warmup.check != nil {
		problems = append(problems, k.warmup.check(c))
	}
	problems = append(problems, k.check(c.Kernels), c.checkBlocks())
	return errors.Join(problems...)
}

// MaxSteps returns the maximum number of leapfrog steps in an HMC trajectory.
func MaxSteps() int { return kernels.DefaultHMC().MaxSteps }

// CheckTrajectory returns an error if an HMC trajectory would need more than MaxSteps steps of the fixed step size.
func (c Config) CheckTrajectory() error {
	longest := c.TrajectoryLength * (1 + c.TrajectoryJitter)
	if c.Kernel.Traits().Trajectory != settings.FixedTrajectory || c.StepSize <= 0 || c.LeapfrogSteps > 0 || longest/c.StepSize <= float64(MaxSteps()) {
		return nil
	}
	return fmt.Errorf("a trajectory of length %.4g takes %.4g leapfrog steps of size %g, and hmc makes at most %d: want a step size of at least %.2g, or a shorter trajectory",
		longest, math.Ceil(longest/c.StepSize), c.StepSize, MaxSteps(), 1.005*longest/float64(MaxSteps()))
}

func (c Config) adaptation() adapt.Adaptation {
	a := adapt.DefaultAdaptation()
	a.Step.TargetAcceptanceRate = cmp.Or(c.TargetAccept, c.Kernel.DefaultTargetAccept())
	a.Metric, a.Pooled = c.Metric, c.Pooled || c.Metric.EstimatedOnHost()
	return a
}

// Pooling returns the decision maker for the pooled warmup of a run with the given number of chains.
func (c Config) Pooling(chains int) adapt.Pooling {
	return adapt.Pooling{
		Adaptation: c.adaptation(), Warmup: c.Warmup, Chains: chains, Superchain: max(1, c.Superchain), Early: !c.WholeWarmup, Shorten: c.ShortenSteps,
		InTurns: c.OwnElements,
	}
}

// denseInverseMass reports whether the given inverse mass matrix is dense, for positions of length dim.
func (c Config) denseInverseMass(dim int) bool { return dim > 1 && len(c.InverseMass) == dim*dim }

// metricFromGradient reports whether warmup initialises the metric from the first gradient. It does if no matrix is
// given and the metric uses moving windows.
func (c Config) metricFromGradient() bool {
	moves := func(w adapt.Window) bool { return w.Kind == adapt.WindowMoving || w.Kind == adapt.WindowOpening }
	return c.InverseMass == nil && slices.ContainsFunc(c.adaptation().Windows(c.Warmup), moves)
}

// inverseMass returns the initial inverse mass matrix, as an array of the shape that the program takes.
func (c Config) inverseMass(float tensor.DType, shape []int) (*tensor.Array, error) {
	a := tensor.NewArray(float, shape)
	one := tensor.EncodeFloat(float, 1)
	dim := shape[0]
	if c.denseInverseMass(dim) {
		if err := c.Metric.CheckFull("metric "); err != nil {
			return nil, fmt.Errorf("the inverse mass matrix: %w", err)
		}
	}
	switch {
	case c.InverseMass == nil && len(shape) == 1:
		for i := range a.Bits {
			a.Bits[i] = one
		}
	case c.InverseMass == nil:
		for i := range dim {
			a.Bits[i*dim+i] = one
		}
	case len(c.InverseMass) == len(a.Bits):
		for i, x := range c.InverseMass {
			a.Bits[i] = tensor.EncodeFloat(float, x)
		}
	case len(c.InverseMass) == dim && len(shape) == 2:
		for i, x := range c.InverseMass {
			a.Bits[i*dim+i] = tensor.EncodeFloat(float, x)
		}
	default:
		return nil, fmt.Errorf("the inverse mass matrix has %d elements for %d dimensions and metric %s", len(c.InverseMass), dim, c.Metric)
	}
	return a, nil
}
