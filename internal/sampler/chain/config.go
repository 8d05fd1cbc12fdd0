package chain

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Config says how chains are made.
type Config struct {
	Seed   uint64
	Kernel Kernel // default NUTS
	settings.Kernels
	// TargetAcceptanceRate is what step size adaptation aims at, in (0, 1); 0, the default, is the kernel's own.
	TargetAcceptanceRate float64
	Metric               adapt.MetricKind // default MetricDraws
	// StepSize is used in all transitions where it is positive; 0, the default, has it found in warmup.
	StepSize float64
	// InverseMass is the inverse mass matrix on unconstrained space that warmup begins with: D variances, or D² elements
	// row by row, where the metric has room for them. nil is the unit matrix, or what the gradient at the start suggests, where the
	// metric moves and warmup is long enough.
	InverseMass []float64
	Warmup      int // transitions, at most; default 1000
	// Pooled has the chains of a run adapt together: at the end of each window of adapt.Adaptation.PooledSchedule a chain waits for
	// Program.Decide.
	Pooled bool
	// Superchain is the number of chains, one after another, that begin at one place; 0, the default, is 1.
	Superchain int
	Thin       int // transitions a kept draw; default 1
	SaveWarmup bool
	// Batch is the number of chains that a call of the programs advances, at most: 0, the default, has programs of one chain, n > 0 those
	// of packs. It changes no draw on an engine that keeps bits.
	Batch int
	// Keep says which sites of Manifest.Kept are handed to the sink; nil keeps all.
	Keep func(site string) bool
	// Tells says which of a kernel's own statistics are: a run that began when it had fewer goes on without the others. nil is for all.
	Tells func(statistic string) bool
	// Rows are those that kernels ask for, where they are more than the columns have; nil: the columns have them.
	Rows shards.Table
	// Pass sums over the rows; nil: this machine does. Who gives it closes it, after the program.
	Pass mapreduce.Pass
	// Errands moves the replicas of SpreadOver; nil: this machine does. Who gives it closes it, too.
	Errands mapreduce.Errands
}

// DefaultConfig returns the defaults, with seed 0.
func DefaultConfig() Config {
	d := settings.Default()
	return Config{Kernel: Kernel(d.Kernel), Kernels: d.Kernels, Metric: adapt.MetricDraws, Warmup: d.Warmup, Thin: d.Thin}
}

// Validate returns an error that joins all problems.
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
	if i := firstBad(c.InverseMass); i >= 0 {
		problem("element %d of the inverse mass matrix, %v, is not finite", i, c.InverseMass[i])
	}
	k, err := c.Kernel.find()
	if err != nil {
		return errors.Join(append(problems, err)...)
	}
	if c.Pooled && !k.warmup.pools {
		problem("chains of %s have nothing to adapt together", c.Kernel)
	}
	if k.warmup.check != nil {
		problems = append(problems, k.warmup.check(c))
	}
	problems = append(problems, k.check(c.Kernels), c.checkBlocks())
	return errors.Join(problems...)
}

// MaxSteps returns the most leapfrog steps that a trajectory of HMC has.
func MaxSteps() int { return kernels.DefaultHMC().MaxSteps }

// CheckTrajectory returns an error where a trajectory of HMC can't have its length in the step size that is set.
func (c Config) CheckTrajectory() error {
	longest := c.TrajectoryLength * (1 + c.TrajectoryJitter)
	if c.Kernel.Traits().Trajectory != settings.FixedTrajectory || c.StepSize <= 0 || longest/c.StepSize <= float64(MaxSteps()) {
		return nil
	}
	return fmt.Errorf("a trajectory of length %.4g takes %.4g leapfrog steps of size %g, and hmc makes at most %d: want a step size of at least %.2g, or a shorter trajectory",
		longest, math.Ceil(longest/c.StepSize), c.StepSize, MaxSteps(), 1.005*longest/float64(MaxSteps()))
}

func firstBad(x []float64) int {
	for i, v := range x {
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return i
		}
	}
	return -1
}

func (c Config) adaptation() adapt.Adaptation {
	a := adapt.DefaultAdaptation()
	a.Step.TargetAcceptanceRate = cmp.Or(c.TargetAcceptanceRate, c.Kernel.TargetAcceptanceRate())
	a.Metric, a.Pooled = c.Metric, c.Pooled || c.Metric.EstimatedOnHost()
	return a
}

// Pooling returns what takes the decisions of the pooled warmup of a run of so many chains, which ends when they have converged.
func (c Config) Pooling(chains int) adapt.Pooling {
	return adapt.Pooling{
		Adaptation: c.adaptation(), Warmup: c.Warmup, Chains: chains, Superchain: max(1, c.Superchain), Early: !c.WholeWarmup, Shorten: c.ShortenSteps,
		InTurns: c.OwnElements,
	}
}

// full reports whether the given inverse mass matrix is a full one, for positions of length dim.
func (c Config) full(dim int) bool { return dim > 1 && len(c.InverseMass) == dim*dim }

// steep reports whether warmup begins with the metric of the first gradient: where none is given and the metric moves.
func (c Config) steep() bool {
	moves := func(w adapt.Window) bool { return w.Kind == adapt.WindowMoving || w.Kind == adapt.WindowOpening }
	return c.InverseMass == nil && slices.ContainsFunc(c.adaptation().Windows(c.Warmup), moves)
}

// inverseMass returns the inverse mass matrix that chains begin with, as an array of the program's shape.
func (c Config) inverseMass(float tensor.DType, shape []int) (*tensor.Array, error) {
	a := tensor.NewArray(float, shape)
	one := tensor.EncodeFloat(float, 1)
	dim := shape[0]
	if c.full(dim) {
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
