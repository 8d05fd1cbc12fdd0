package drey

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	choices "github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
)

// The first paragraph of each option that has a flag, such as Chains or Metric, is generated from its help by
// TestOptionComments in internal/cli. Run make golden after changing a default.

// Option changes a setting of Sample, or the default of a flag of Main.
type Option func(*settings)

// settings are what options change.
type settings struct {
	config    choices.Run
	precision model.Precision
	name      string
	load      func() (Data, error)
	file      string // that load reads, "" for none
	progress  io.Writer
	problems  []error
	newGroups bool
	funnel    bool // plan.Config.Funnel
	guide     model.Function
	cluster   sampler // nil for a local run

	reading context.Context // of the reads of file; may be nil
	certs   string
}

func newSettings(options []Option) (*settings, error) {
	s := &settings{config: choices.Run{Settings: choices.Default()}, precision: model.F64}
	for _, o := range options {
		o(s)
	}
	return s, errors.Join(s.problems...)
}

// Name sets the model's name, which run directories and summaries show.
func Name(name string) Option { return func(s *settings) { s.name = name } }

// DataFile sets the model's data file, unless --data names another. [Sample] streams a table that is too large for the memory,
// as drey run does: Setting("memory", "1GB") sets that limit, and Setting("stream-rows", "yes") or "no" decides regardless.
// The path "-" is standard input. That or a named pipe may have an Arrow stream, which is spooled to disk and read like a file.
func DataFile(path string) Option {
	return func(s *settings) {
		s.file, s.load = path, func() (Data, error) { return ReadData(path) }
	}
}

// DataFunc sets a function that returns the model's data, unless --data names a file. It is called when the data are needed.
func DataFunc(load func() (Data, error)) Option {
	return func(s *settings) { s.file, s.load = "", load }
}

// Chains sets the number of chains, or auto for all cores (default 4).
//
// The option for auto is [AutoChains].
func Chains(n int) Option {
	return func(s *settings) { s.config.Chains, s.config.ChainsGiven, s.config.AutoChains = n, true, false }
}

// AutoChains runs as many chains as suit the cores (see [Workers]), and stops once they have converged with an ESS of 400
// (see [StopESS]). [Draws] is then the most draws per chain. The run's plan says how to get the same draws on any machine.
func AutoChains() Option { return func(s *settings) { s.config.AutoChains = true } }

// StopESS ends the run once it has converged with this bulk and tail ESS. By default a run makes all its draws.
func StopESS(ess float64) Option { return func(s *settings) { s.config.StopESS = ess } }

// Warmup sets the number of warmup iterations per chain (default auto: up to 1000, ending at convergence).
func Warmup(n int) Option {
	return func(s *settings) { s.config.Warmup, s.config.WarmupGiven = n, true }
}

// Draws sets the number of draws per chain (default 1000).
func Draws(n int) Option {
	return func(s *settings) { s.config.Draws, s.config.DrawsGiven = n, true }
}

// Thin sets the thinning interval (default 1).
func Thin(n int) Option { return func(s *settings) { s.config.Thin = n } }

// Seed sets the random seed (default: a random one, recorded).
//
// The same seed gives the same draws, bit for bit, unless only one of the runs streams its table: see [DataFile].
func Seed(seed uint64) Option { return func(s *settings) { s.config.Seed = &seed } }

// Engine sets the compute backend (auto, wasm, reference, xla, xla:cpu, xla:cuda, xla:tpu; default auto: wasm, or XLA
// if it is installed and should end the run sooner).
func Engine(name string) Option { return func(s *settings) { s.config.Engine = name } }

// Workers sets the number of threads that run chains, by default one per core. It does not change the draws, except
// through [AutoChains].
func Workers(n int) Option { return func(s *settings) { s.config.Workers = n } }

// Precision sets the floating-point precision; mixed uses f32 for the rows of data only (f64, f32, mixed; default f64).
//
// The values are model.F64, model.F32 and model.Mixed.
func Precision(p model.Precision) Option {
	return func(s *settings) {
		s.precision = p
		s.problems = append(s.problems, p.Validate())
	}
}

// Kernel sets the sampler (auto, nuts, hmc, split, mala, slice, hmcecs, surrogate, barker, mams, tempering, smc,
// elliptical, sa, aies, ess, mixedhmc, chees, laps, lockstep; default auto: split, surrogate or lockstep if faster, or
// nuts).
//
// docs/inference/samplers.md describes them.
func Kernel(name string) Option {
	return func(s *settings) { s.problems = append(s.problems, s.config.SetKernel(name)) }
}

// Gibbs composes kernels (Metropolis-within-Gibbs), each of which updates its sites given all others:
// Gibbs("nuts: *", "discrete: z", "slice: a b"). The * stands for all remaining sites.
func Gibbs(blocks ...string) Option { return Kernel("gibbs(" + strings.Join(blocks, ", ") + ")") }

// Guide sets the variational family that approximates the posterior (normal, multivariate, low-rank,
// batched-multivariate, batched-low-rank, iaf, bnaf, coupling, dais, surrogate-dais, semi-dais, stein, svgd, asvgd,
// delta, laplace, pathfinder, list, own; default: normal).
//
// It applies to Fit; docs/inference/variational-inference.md describes the guides.
func Guide(name string) Option { return func(s *settings) { s.config.Guide = name } }

// OwnGuide makes Fit use a custom guide, written like a model. The guide takes the model's data, declares its variational
// parameters with Param, and has a Sample for each continuous latent site of the model. Discrete sites that it omits
// are marginalised.
func OwnGuide[D any](guide func(*model.Context, D)) Option {
	return func(s *settings) { s.guide, s.config.Guide = model.FunctionOf(guide), "own" }
}

// Steps sets the number of optimiser steps; for coupling, of training draws (default: until the loss converges; 1,500
// or more for coupling).
//
// It applies to Fit.
func Steps(n int) Option { return func(s *settings) { s.config.Steps = n } }

// Setting sets any setting by the name of its flag: Setting("max-expansions", 50). Common settings have their own options.
func Setting(name string, value any) Option {
	return func(s *settings) { s.problems = append(s.problems, s.config.Set(name, value)) }
}

// HMC selects Hamiltonian Monte Carlo instead of NUTS. The integration time is trajectoryLength times a random factor
// between 1-jitter and 1+jitter.
func HMC(trajectoryLength, jitter float64) Option {
	return func(s *settings) {
		s.config.Kernel, s.config.TrajectoryLength, s.config.TrajectoryJitter = "hmc", trajectoryLength, jitter
	}
}

// TargetAccept sets the target acceptance rate, Stan's adapt_delta (default: 0.95 for multilevel or smooth formulas
// with fewer than 200 groups and some built-in models; 0.8 for several chains with an automatic metric; otherwise 0.9).
//
// These are the defaults for NUTS; drey help kernel NAME shows those of another kernel.
func TargetAccept(rate float64) Option { return func(s *settings) { s.config.TargetAccept = rate } }

// MaxTreeDepth sets the maximum tree depth of NUTS (default 10).
func MaxTreeDepth(n int) Option { return func(s *settings) { s.config.MaxTreeDepth = n } }

// Adapt sets the warmup mode: pooled across chains, or per chain (auto, pooled, per-chain; default auto: pooled for two
// or more chains with --metric dense-grad, low-rank-diag or diag-windows; pooled for 16 or more chains; otherwise
// per-chain).
//
// These are the defaults for NUTS; drey help kernel NAME shows those of another kernel.
func Adapt(mode string) Option { return func(s *settings) { s.config.Adapt = mode } }

// Metric sets the kind of mass matrix that warmup estimates (auto, diag, diag-draws, diag-grad, dense, dense-grad,
// low-rank-diag, diag-windows, unit; default auto: dense-grad for up to 100 parameters if it is worth its cost;
// low-rank-diag if that fits in memory; otherwise diag-windows).
//
// These are the defaults for NUTS; drey help kernel NAME shows those of another kernel.
func Metric(name string) Option { return func(s *settings) { s.config.Metric = name } }

// StepSize sets the fixed step size (default: adapted during warmup).
func StepSize(x float64) Option { return func(s *settings) { s.config.StepSize = x } }

// InitStrategy sets the initialisation of sites that have no given value (uniform, median, mean, prior, feasible,
// value; default uniform).
//
// The strategies are model.InitUniform, InitWithin(radius), InitMedian, InitMean, InitPrior and InitFeasible. Init
// gives initial values instead.
func InitStrategy(strategy model.InitStrategy) Option {
	return func(s *settings) { s.config.InitStrategy = string(strategy) }
}

// Init gives initial values of sites, on the constrained space: one map for all chains, or one per chain. A value is a
// number or a nested slice of numbers.
func Init(values ...map[string]any) Option {
	return func(s *settings) {
		var list any = values
		if len(values) == 1 {
			list = values[0]
		}
		text, err := json.Marshal(list)
		if err != nil {
			s.problems = append(s.problems, fmt.Errorf("starting values: %w", err))
		}
		s.config.Init = choices.Document{Text: text}
	}
}

// InverseMassMatrix gives the initial inverse mass matrix: the variances of each site, on the unconstrained space.
func InverseMassMatrix(variances map[string][]float64) Option {
	return func(s *settings) {
		text, err := json.Marshal(variances)
		if err != nil {
			s.problems = append(s.problems, fmt.Errorf("inverse mass matrix: %w", err))
		}
		s.config.InverseMassMatrix = choices.Document{Text: text}
	}
}

// SaveWarmup also keeps the draws of warmup.
func SaveWarmup() Option { return func(s *settings) { s.config.SaveWarmup = true } }

// Save keeps only these sites.
func Save(sites ...string) Option { return func(s *settings) { s.config.Save = sites } }

// Exclude keeps all sites but these.
func Exclude(sites ...string) Option { return func(s *settings) { s.config.Exclude = sites } }

// NewGroups lets PredictRows predict for groups that are not in the posterior, by drawing their parameters from the model.
// The same applies to per-row parameters. Without this option both are errors.
func NewGroups() Option { return func(s *settings) { s.newGroups = true } }

// MaxTime stops the run after this time, including compilation and warmup. The result has the draws that all chains
// have by then. Planning, such as the fit of a transport map, always finishes and does not count. By default there is no limit.
func MaxTime(d time.Duration) Option { return func(s *settings) { s.config.MaxTime = d } }

// Out keeps the draws in a run directory, which must be empty; Overwrite replaces a run in it.
func Out(dir string) Option { return func(s *settings) { s.config.Dir = dir } }

// Overwrite lets Out replace a run.
func Overwrite() Option { return func(s *settings) { s.config.Overwrite = true } }

// Progress writes a line about the run to w every few seconds.
func Progress(w io.Writer) Option { return func(s *settings) { s.progress = w } }
