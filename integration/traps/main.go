// Command traps samples targets with exact answers, many of them built to hide a neck, spike, wall or tail, and counts
// the runs that are right, wrong with a warning, and wrong in silence. It compares the default settings with
// conservative ones, and fails if the default is silently wrong more often, or warns about healthy targets.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/integration/internal/survey"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintf(os.Stderr, "traps: %v\n", err)
		os.Exit(1)
	}
}

// run measures the targets that the command line names, prints their table, and returns the requirements that fail.
func run(ctx context.Context, args []string, out io.Writer) error {
	flags := flag.NewFlagSet("traps", flag.ContinueOnError)
	pattern := flags.String("models", "", "regular expression of the names of targets; all where empty")
	count := flags.Int("seeds", 20, "runs of each target with each of the two settings")
	first := flags.Int("first", 101, "the first seed; the warning about necks was tuned on 1 to 20")
	workers := flags.Int("workers", runtime.GOMAXPROCS(0), "targets at a time")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if err := survey.Check(flags, map[string]int{"seeds": 1, "first": 0, "workers": 1}); err != nil {
		return err
	}
	targets, err := matching(*pattern)
	if err != nil {
		return err
	}
	seeds := make([]uint64, *count)
	for i := range seeds {
		seeds[i] = uint64(*first + i)
	}
	rows, err := measure(ctx, targets, seeds, *workers)
	if err != nil {
		return err
	}
	_, err = io.WriteString(out, table(rows))
	return errors.Join(err, check(rows))
}

// matching returns the targets whose names match a regular expression.
func matching(pattern string) ([]target, error) {
	name, err := regexp.Compile(pattern)
	if err != nil {
		return nil, fmt.Errorf("-models: %w", err)
	}
	targets, err := allTargets()
	targets = slices.DeleteFunc(targets, func(t target) bool { return !name.MatchString(t.name) })
	if err == nil && len(targets) == 0 {
		err = fmt.Errorf("-models %q: no target has such a name", pattern)
	}
	return targets, err
}

// conservative returns the settings --metric diag --warmup 1000 --adapt per-chain --halve-steps no.
func conservative() plan.Config {
	cfg := plan.DefaultConfig()
	cfg.Metric, cfg.Adapt, cfg.HalveSteps = plan.MetricDefault, plan.AdaptPerChain, plan.No
	cfg.Warmup, cfg.WarmupGiven = 1000, true
	return cfg
}

// measure samples every target with both settings and every seed.
func measure(ctx context.Context, targets []target, seeds []uint64, workers int) ([]row, error) {
	rows := make([]row, len(targets))
	var jobs []func() error
	for i, t := range targets {
		jobs = append(jobs, func() error {
			r, truths := &rows[i], t.truths()
			r.target = t
			err := errors.Join(
				sample(ctx, t, plan.DefaultConfig(), seeds, truths, &r.byDefault),
				sample(ctx, t, conservative(), seeds, truths, &r.conservative))
			if err != nil {
				return fmt.Errorf("%s: %w", t.name, err)
			}
			return nil
		})
	}
	return rows, survey.Run(ctx, workers, jobs)
}

// sample adds a run for each seed to a tally.
func sample(ctx context.Context, t target, cfg plan.Config, seeds []uint64, truths []truth, sum *tally) error {
	m, err := t.model()
	if err != nil {
		return err
	}
	return local.RunSeeds(ctx, cfg, plan.Model{Model: m}, seeds, func(d results.Draws) error {
		v, err := judge(d, truths)
		sum.add(v)
		return err
	})
}
