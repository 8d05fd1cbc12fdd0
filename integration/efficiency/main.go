// Command efficiency compares the default warmup with a baseline, on the posteriors of integration/posteriors and the
// examples. The baseline has a diagonal mass matrix, per-chain warmup and no step halving. It prints the effective
// draws per gradient, warmup included, as tables of docs/benchmarks.md and docs/internals/warmup-tables.md.
package main

import (
	"context"
	"flag"
	"fmt"
	"math"
	"runtime"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/integration/internal/survey"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/diag"
)

func main() { survey.Main("efficiency", parse, settings.measure, settings.print) }

type settings struct {
	seeds, again, workers int
	others                bool
}

// parse reads the command line and returns the targets it names.
func parse(args []string) (settings, []survey.Target, error) {
	var s settings
	flags := flag.NewFlagSet("efficiency", flag.ContinueOnError)
	pattern := flags.String("models", "", "regular expression of the names of models; all where empty")
	flags.BoolVar(&s.others, "others", false, "measure twenty other models instead of the table's")
	flags.IntVar(&s.seeds, "seeds", 1, "runs of each model, with seeds 1, 2, …")
	flags.IntVar(&s.again, "again", 12, "runs of a model that seems worse than before: one run of a funnel, or of several modes, is mostly noise")
	flags.IntVar(&s.workers, "workers", runtime.GOMAXPROCS(0), "runs at a time")
	if err := survey.Parse(flags, args, map[string]int{"seeds": 1, "again": 0, "workers": 1}); err != nil {
		return s, nil, err
	}
	all := targets()
	if s.others {
		all = others()
	}
	chosen, err := survey.Matching(all, *pattern)
	return s, chosen, err
}

// way is how a model is sampled.
type way int

const (
	before way = iota // the baseline
	now
	ways
)

// result is what the runs of a model gave, by way: sums over seeds.
type result struct {
	name  string
	seeds int
	runs  [ways]figures
}

func (r *result) ratio() float64 { return r.runs[now].worth / r.runs[before].worth }

type figures struct {
	worth       float64 // effective draws a gradient, those of warmup counted
	rhat        float64 // the largest
	divergences int64
}

// measure runs every target in both ways with every seed, and then those that seem worse with more.
func (s settings) measure(ctx context.Context, models []survey.Target) ([]result, error) {
	results := make([]result, len(models))
	if err := s.add(ctx, models, results, func(*result) int { return s.seeds }); err != nil {
		return nil, err
	}
	return results, s.add(ctx, models, results, func(r *result) int {
		if r.ratio() < 1 {
			return s.again
		}
		return 0
	})
}

// add runs each target until its result has as many seeds as are wanted.
func (s settings) add(ctx context.Context, models []survey.Target, results []result, wanted func(*result) int) error {
	var mu sync.Mutex // guards results
	var jobs []func() error
	for i, t := range models {
		first, last := results[i].seeds+1, max(results[i].seeds, wanted(&results[i]))
		results[i].name, results[i].seeds = t.Name, last
		for w := range ways {
			for seed := first; seed <= last; seed++ {
				jobs = append(jobs, func() error {
					f, err := sample(t, w, uint64(seed))
					if err != nil {
						return fmt.Errorf("%s, seed %d: %w", t.Name, seed, err)
					}
					mu.Lock()
					defer mu.Unlock()
					sum := &results[i].runs[w]
					sum.worth, sum.rhat, sum.divergences = sum.worth+f.worth, max(sum.rhat, f.rhat), sum.divergences+f.divergences
					return nil
				})
			}
		}
	}
	return survey.Run(ctx, s.workers, jobs)
}

// sample samples a target once: 4 chains of 1,000 draws.
func sample(t survey.Target, w way, seed uint64) (figures, error) {
	m, err := t.Model()
	if err != nil {
		return figures{}, err
	}
	quantities, _, err := survey.Position(m)
	if err != nil {
		return figures{}, err
	}
	choices := plan.DefaultConfig()
	choices.Seed = &seed
	choices.Kernel = "nuts" // since the gradients that fit a transport map would not be counted
	if w == before {
		choices.Metric, choices.Adapt, choices.ShortenSteps = string(adapt.MetricDraws), plan.AdaptPerChain, true
		choices.HalveSteps = plan.No
		choices.TargetAccept = chain.NUTS.DefaultTargetAccept()
	}
	p, err := prepared.New(choices, prepared.Model{Model: m})
	if err != nil {
		return figures{}, err
	}
	cfg := t.Config(seed)
	cfg.UsePlan(p)
	cfg.MostDraws = cfg.Draws
	cfg.Needs = sampling.Precision{RHat: math.Inf(1)} // so many draws, however good
	r, err := sampling.Sample(m, cfg, quantities)
	if err != nil {
		return figures{}, err
	}
	out, ess := figures{divergences: r.Divergences}, math.Inf(1)
	for _, x := range r.Draws {
		if still(x) { // the diagonal of a correlation matrix, for example
			continue
		}
		ess, out.rhat = min(ess, diag.ESSBulk(x), diag.ESSTail(x)), max(out.rhat, diag.RHat(x))
	}
	out.worth = ess / float64(r.Leapfrogs+r.Warmup)
	return out, nil
}

// still reports whether all draws are the same number.
func still(draws [][]float64) bool {
	return !slices.ContainsFunc(draws, func(chain []float64) bool {
		return slices.ContainsFunc(chain, func(x float64) bool { return x != draws[0][0] })
	})
}
