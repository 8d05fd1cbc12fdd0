package cli

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/refit"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// initStrategies are the initialisation strategies.
func initStrategies() (out []string) {
	for _, s := range model.InitStrategies() {
		out = append(out, string(s))
	}
	return out
}

// strategy reports whether --init names a strategy rather than a file.
func (r *runFlags) strategy() (bool, error) {
	start := model.InitStrategy(r.init)
	if start == "" || start == model.InitValue {
		return false, nil
	}
	err := start.Validate()
	file, missing := os.Stat(r.init)
	isFile := missing == nil && !file.IsDir()
	switch {
	case err == nil && isFile:
		return false, usage("%s: --init %[2]s: there is a file of this name, too: write --init ./%[2]s for it, or --init-strategy %[2]s", r.command, r.init)
	case err == nil && r.flags.Changed("init-strategy"):
		return false, usage("%s: --init %s and --init-strategy %s both set the initial values: leave one out", r.command, r.init, r.config.InitStrategy)
	case err != nil && !isFile && strings.HasPrefix(r.init, string(model.InitUniform)+":"):
		return false, usage("%s: --init %s: want a positive radius after the colon, as in uniform:0.5", r.command, r.init)
	case err != nil && !isFile && !strings.ContainsAny(r.init, "./\\"):
		return false, usage("%s: --init %s is neither a file nor an initialisation strategy: want uniform, uniform:RADIUS, median, mean, prior, feasible, or a JSON file of values", r.command, r.init)
	}
	return err == nil, nil
}

// openLike opens the run that --like names.
func (c *command) openLike(ctx context.Context, run string, o outputFlags) (results.Draws, error) {
	dir, err := c.fetchRun(ctx, c.archived.Open, run, o)
	if err != nil {
		return nil, err
	}
	d, err := results.Open(dir)
	if err != nil {
		return nil, usage("--like: %w", err)
	}
	return d, nil
}

// warmStart applies --like to the configuration of a run of a model.
func (c *command) warmStart(ctx context.Context, r *runFlags, cfg plan.Config, m modeldata.Model) (_ plan.Config, err error) {
	if r.like == "" {
		return cfg, nil
	}
	for _, name := range []string{"init", "init-strategy", "inverse-mass-matrix", "transport"} {
		if r.flags.Changed(name) {
			return cfg, usage("%s: --like sets the initial values and the mass matrix: leave out --%s", r.command, name)
		}
	}
	d, err := c.openLike(ctx, r.like, r.output)
	if err != nil {
		return cfg, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	m.Notice = c.notes(r.output)
	if cfg, err = refit.WarmStart(cfg, m, d); err != nil {
		return cfg, usage("--like %s: %w", r.like, err)
	}
	return cfg, nil
}
