package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// job is one run: a problem, a route and a seed.
type job struct {
	problem problem
	route   route
	seed    uint64
}

// errCannotRun marks the reason why a target can't take a route here. Any other error is a failure.
var errCannotRun = errors.New("can't be run")

// prepare returns the run's model and settings.
func (j job) prepare() (m modeldata.Model, cfg plan.Config, err error) {
	cfg = j.route.config()
	cfg.Seed, cfg.Workers = &j.seed, 1
	if cfg.Funnel, err = j.problem.isFunnel(); err != nil {
		return m, cfg, err
	}
	if j.route.bind != nil {
		m, err = j.route.bind(j.problem)
	} else {
		m, err = j.problem.bind(cmp.Or(j.route.precision, model.F64))
	}
	return m, cfg, err
}

// judge returns the verdict on the run's draws, or an error if they did not come by its route.
func (j job) judge(d results.Draws) (verdict, error) {
	if !j.route.taken(d.Run()) {
		return verdict{}, fmt.Errorf("the run did not take the route %s", j.route.name)
	}
	return judge(d, j.problem.answers())
}

// inProcess judges a whole run, which differs from that of drey run only in keeping its draws in memory.
func inProcess(ctx context.Context, _ *services, j job) (v verdict, err error) {
	m, cfg, err := j.prepare()
	if err != nil {
		return v, err
	}
	defer func() { err = errors.Join(err, m.Rows.Close()) }()
	r, err := local.Run(ctx, cfg, m, nil)
	if r != nil {
		defer func() { err = errors.Join(err, r.Draws.Close()) }()
	}
	if err != nil {
		return v, err
	}
	return j.judge(r.Draws)
}

// onXLA is inProcess, if XLA's CPU plugin is installed.
func onXLA(ctx context.Context, s *services, j job) (verdict, error) {
	_, missing := plugin.Find("cpu")
	if err := cmp.Or(xla.Built(), missing); err != nil {
		return verdict{}, fmt.Errorf("%w: %w", errCannotRun, err)
	}
	return inProcess(ctx, s, j)
}

// repeat judges a run for each seed, and compiles the model only once.
func (j job) repeat(ctx context.Context, seeds []uint64, use func(verdict)) error {
	m, cfg, err := j.prepare()
	if err != nil {
		return err
	}
	return local.RunSeeds(ctx, cfg, m, seeds, func(d results.Draws) error {
		v, err := j.judge(d)
		if err == nil {
			use(v)
		}
		return err
	})
}

// services are what the runs of an experiment share. Each starts when it is first needed.
type services struct {
	dir     string                 // temporary
	cluster func() (string, error) // returns its URL
	cmdStan func() (string, error) // returns the directory of its tools
	stop    context.CancelFunc
	daemons sync.WaitGroup
}

func newServices(ctx context.Context) (*services, error) {
	dir, err := os.MkdirTemp("", "drey-traps-")
	if err != nil {
		return nil, err
	}
	s := &services{dir: dir}
	ctx, s.stop = context.WithCancel(ctx)
	s.cluster = sync.OnceValues(func() (string, error) { return s.startCluster(ctx) })
	s.cmdStan = sync.OnceValues(s.installCmdStan)
	return s, nil
}

func (s *services) close() error {
	s.stop()
	s.daemons.Wait()
	return os.RemoveAll(s.dir)
}
