//go:build unix

// Command kernels samples the posteriors of integration/posteriors with each kernel, as a run does that is told nothing else, and prints the table of
// docs/benchmarks.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"strings"
	"syscall"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/integration/internal/survey"
	"github.com/drey-sampler/drey/integration/posteriors"
	"github.com/drey-sampler/drey/internal/dev/benchtable"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/diag"
)

func main() { survey.Main("kernels", parse, settings.measure, settings.print) }

type settings struct {
	kernels []string
	models  int
	seed    uint64
}

// parse reads the command line and returns the targets it names.
func parse(args []string) (settings, []survey.Target, error) {
	flags := flag.NewFlagSet("kernels", flag.ContinueOnError)
	pattern := flags.String("models", "", "regular expression of the names of models; all where empty")
	kernels := flags.String("kernels", "nuts,hmc,mams,mala,barker,slice,elliptical,aies,ess,sa,tempering,smc,chees,laps", "kernels, separated by commas")
	seed := flags.Uint64("seed", 1, "of all runs")
	if err := survey.Parse(flags, args, nil); err != nil {
		return settings{}, nil, err
	}
	var all []survey.Target
	for _, p := range posteriors.All() {
		all = append(all, survey.Target{Name: p.Name, Config: p.Config, Model: p.Model})
	}
	chosen, err := survey.Matching(all, *pattern)
	return settings{strings.Split(*kernels, ","), len(chosen), *seed}, chosen, err
}

// result is what a kernel made of all targets.
type result struct {
	kernel                   string
	perEvaluation, perSecond float64 // sums of logarithms, over the targets that didn't fail
	failed                   []string
}

// mostRHat is that of a run which hasn't failed.
const mostRHat = 1.05

// measure makes one run after another, so that the processor time of the process is that of the run.
func (s settings) measure(ctx context.Context, targets []survey.Target) (results []result, err error) {
	for _, kernel := range s.kernels {
		r := result{kernel: kernel}
		for _, t := range targets {
			began := seconds()
			run, err := sample(t, kernel, s.seed)
			if err := errors.Join(err, context.Cause(ctx)); err != nil {
				return nil, fmt.Errorf("%s, %s: %w", kernel, t.Name, err)
			}
			took, ess, rhat := seconds()-began, math.Inf(1), 0.0
			for _, x := range run.Draws {
				ess, rhat = min(ess, diag.ESSBulk(x)), max(rhat, diag.RHat(x))
			}
			if !(rhat <= mostRHat) {
				r.failed = append(r.failed, t.Name)
				continue
			}
			r.perEvaluation, r.perSecond = r.perEvaluation+math.Log(ess/float64(run.Leapfrogs+run.Warmup)), r.perSecond+math.Log(ess/took)
		}
		results = append(results, r)
	}
	return results, nil
}

// seconds returns the processor time of the process so far.
func seconds() float64 {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		return math.NaN()
	}
	return float64(used.Utime.Nano()+used.Stime.Nano()) / 1e9
}

// sample makes 4 chains of 1,000 draws.
func sample(t survey.Target, kernel string, seed uint64) (*sampling.Run, error) {
	m, err := t.Model()
	if err != nil {
		return nil, err
	}
	quantities, _, err := survey.Position(m)
	if err != nil {
		return nil, err
	}
	choices := plan.DefaultConfig()
	choices.Seed, choices.Kernel, choices.Batch = &seed, kernel, 1
	p, err := prepared.New(choices, prepared.Model{Model: m})
	if err != nil {
		return nil, err
	}
	cfg := t.Config(seed)
	cfg.UsePlan(p)
	return sampling.Once(m, cfg, quantities)
}

func (s settings) print(w io.Writer, results []result) error {
	table := benchtable.Header("kernel", "ESS per 1,000 evaluations", "ESS per CPU second", "failures")
	for _, r := range results {
		rates := "– | –"
		if n := float64(s.models - len(r.failed)); n > 0 {
			rates = fmt.Sprintf("%.3g | %.0f", 1000*math.Exp(r.perEvaluation/n), math.Exp(r.perSecond/n))
		}
		table += fmt.Sprintf("| `%s` | %s | %d of %d |\n", r.kernel, rates, len(r.failed), s.models)
	}
	var b strings.Builder
	b.WriteString(benchtable.Mark("kernels", table))
	for _, r := range results {
		if len(r.failed) > 0 {
			fmt.Fprintf(&b, "\n%s failed on %s.\n", r.kernel, strings.Join(r.failed, ", "))
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}
