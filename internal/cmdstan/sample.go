package cmdstan

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The columns before those of the model, and the statistics of a run that they have.
var (
	samplerColumns = []string{"lp__", "accept_stat__", "stepsize__", "treedepth__", "n_leapfrog__", "divergent__", "energy__"}
	samplerStats   = []string{"lp", "acceptance_rate", "step_size", "tree_depth", "n_steps", "diverging", "energy"}
)

// eachChain calls f for the chains of a call, side by side.
func (r *run) eachChain(f func(chain) error) error {
	chains := r.chains(r.args.at("method.num_chains").int())
	errs := make([]error, len(chains))
	var all sync.WaitGroup
	for i, c := range chains {
		all.Go(func() { errs[i] = f(c) })
	}
	all.Wait()
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return errs[i] // the others are mostly the same
	}
	return nil
}

func (r *run) sample() error {
	if r.args.at("method.algorithm").value == "fixed_param" || len(r.direct.Order()) == 0 {
		return r.eachChain(r.fixed)
	}
	if r.args.at("method.algorithm.engine").value == "static" {
		return errors.New("engine=static is not there: take nuts, or drey run --kernel hmc")
	}
	if r.args.at("method.adapt.engaged").is() && r.args.at("method.num_warmup").int() == 0 {
		return errors.New("num_warmup must be greater than zero if adaptation is engaged")
	}
	return r.eachChain(r.draw)
}

// configure returns what a run of one chain is told, whatever its method.
func (r *run) configure(c chain) (cfg plan.Config, err error) {
	cfg = plan.DefaultConfig()
	cfg.Chains, cfg.Seed, cfg.Workers = 1, &c.seed, 1
	s, err := r.start(c)
	if err != nil {
		return cfg, err
	}
	if cfg.InitStrategy = string(model.InitFeasible); s.radius > 0 {
		cfg.InitStrategy = string(model.InitWithin(s.radius))
	}
	given := map[string]any{}
	for _, v := range r.direct.Of(stan.Parameters) {
		if cfg.Save = append(cfg.Save, v.Name); s.has(v.Name) {
			given[v.Name] = plan.Nested(s.given[v.Name], v.Shape)
		}
	}
	if len(given) > 0 {
		cfg.Init.Source = filepath.Base(c.file(r.args.at("init"), true))
		cfg.Init.Text, err = json.Marshal(given)
	}
	return cfg, err
}

var metrics = map[string]adapt.MetricKind{"unit_e": adapt.MetricUnit, "diag_e": adapt.MetricDraws, "dense_e": adapt.MetricDense}

// sampling adds the arguments of the method sample to a configuration. It returns how many of the run's draws make one of the file.
func (r *run) sampling(cfg *plan.Config) (every int) {
	a := r.args.at("method")
	cfg.Warmup, cfg.WarmupGiven, cfg.SaveWarmup = a.at("num_warmup").int(), true, a.at("save_warmup").is()
	cfg.Thin, every = a.at("thin").int(), 1
	if cfg.SaveWarmup { // Stan thins warmup too
		cfg.Thin, every = 1, cfg.Thin
	}
	cfg.Draws, cfg.MaxTreeDepth = thinned(a.at("num_samples").int(), cfg.Thin), a.at("algorithm.engine.max_depth").int()
	engaged, own := a.at("adapt.engaged").is(), r.Defaults == Dreys
	if !own || a.at("adapt.delta").changed() {
		cfg.TargetAccept = a.at("adapt.delta").float()
	}
	if own && engaged && !a.at("algorithm.metric").changed() && !a.at("algorithm.metric_file").changed() && !cfg.SaveWarmup {
		cfg.WarmupGiven = a.at("num_warmup").changed()
		return every
	}
	cfg.Metric, cfg.Adapt = string(metrics[a.at("algorithm.metric").value]), plan.AdaptPerChain
	if !engaged {
		cfg.Metric, cfg.StepSize = string(adapt.MetricUnit), a.at("algorithm.stepsize").float()
	}
	return every
}

// draw makes the draws of a chain, and its file.
func (r *run) draw(c chain) (err error) {
	cfg, err := r.configure(c)
	if err != nil {
		return err
	}
	every := r.sampling(&cfg)
	given, err := r.readMetric(c, &cfg)
	if err != nil {
		return err
	}
	tracing.Lock()
	m, err := r.bind()
	var o *outputs
	if err == nil {
		o, err = r.outputs(c, values)
	}
	tracing.Unlock()
	if err != nil {
		return err
	}
	defer o.close()
	if r.Cluster != "" {
		if cfg.Dir, err = os.MkdirTemp("", "drey-stan-"); err != nil {
			return err
		}
		defer os.RemoveAll(cfg.Dir)
	}
	shown := r.counting(c, cfg.Warmup)
	shown.reach(0)
	d, err := r.drawn(cfg, plan.Model{Model: m}, func(share float64) { shown.reach(min(share, 0.999)) })
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	times := elapsed(float64(d.Run().Seconds.Warmup), float64(d.Run().Seconds.Sampling))
	marked, warning, err := withNeckAsDivergences(d)
	if err != nil {
		return err
	}
	if err := r.write(c, marked, o, every, given, times); err != nil {
		return err
	}
	shown.reach(1) // from here on clients take the file for whole
	r.say("%s\n%s", strings.Join(times, "\n"), warning)
	return nil
}

// drawn returns the draws of a run, from the cluster where it has a directory.
func (r *run) drawn(cfg plan.Config, m plan.Model, done func(share float64)) (results.Draws, error) {
	if cfg.Dir != "" {
		if err := r.remote(r.ctx, r.Cluster, r.Certs, cfg, m, done); err != nil {
			return nil, err
		}
		return results.Open(cfg.Dir)
	}
	return r.repeater.Run(r.ctx, cfg, done)
}

// reader has the draws of a phase.
type reader struct{ parameters, stats []results.Array }

func (r *run) reader(d results.Draws, phase store.Phase, stats ...string) (out reader, err error) {
	for _, v := range r.direct.Of(stan.Parameters) {
		a, e := d.Site(v.Name, phase)
		out.parameters, err = append(out.parameters, a), errors.Join(err, e)
	}
	for _, name := range stats {
		a, e := d.Stat(name, phase)
		out.stats, err = append(out.stats, a), errors.Join(err, e)
	}
	return out, err
}

// at returns the parameters and the statistics of a draw.
func (x reader) at(chain, draw int) (parameters [][]float64, stats []float64, err error) {
	for _, a := range x.parameters {
		values := make([]float64, tensor.NumElements(a.Shape()[2:]))
		parameters, err = append(parameters, values), errors.Join(err, a.Draw(values, chain, draw))
	}
	for _, a := range x.stats {
		stats = append(stats, a.At(chain, draw))
	}
	return parameters, stats, err
}

// write writes the files of a chain.
func (r *run) write(c chain, d results.Draws, o *outputs, every int, given []float64, times []string) (err error) {
	s, err := r.create(c)
	if err != nil {
		return err
	}
	defer func() { err = s.close(err) }()
	s.header(samplerColumns, r.direct, stan.Parameters)
	hidden, err := r.latent(c)
	if err != nil {
		return err
	} else if hidden != nil {
		defer func() { err = hidden.close(err) }()
	}
	m := r.newMetric(given)
	rows := func(to *sheet, phase store.Phase) error {
		if d.Len(phase) == 0 {
			return nil
		}
		x, err := r.reader(d, phase, samplerStats...)
		for i := 0; err == nil && i < d.Len(phase); i += every {
			parameters, stats, unread := x.at(0, i)
			position, unwritten := to.rowOf(o, parameters, stats...)
			if err = errors.Join(unread, unwritten, r.ctx.Err()); err == nil && hidden != nil {
				err = hidden.add(stats, position)
			}
			if err == nil && phase == store.Sampling {
				m.add(position, stats[2])
			}
		}
		return err
	}
	kept, addKept, err := s.later() // the metric stands before the draws that tell it
	if err != nil {
		return err
	}
	err = errors.Join(rows(s, store.Warmup), rows(kept, store.Sampling))
	s.comment(m.lines()...)
	if err = errors.Join(err, addKept()); err != nil {
		return err
	}
	if s.comment(times...); r.args.at("method.adapt.save_metric").is() {
		return os.WriteFile(beside(s.file.Name(), "_metric.json"), m.object().text(), 0o644)
	}
	return nil
}

func elapsed(warmup, sampling float64) []string {
	return []string{"", fmt.Sprintf(" Elapsed Time: %.3f seconds (Warm-up)", warmup), fmt.Sprintf("%15s%.3f seconds (Sampling)", "", sampling),
		fmt.Sprintf("%15s%.3f seconds (Total)", "", warmup+sampling), ""}
}

// counter prints the lines by which clients follow a chain.
type counter struct {
	*run
	prefix            string
	warmup, all, told int
}

func (r *run) counting(c chain, warmup int) *counter {
	out := &counter{run: r, warmup: warmup, all: warmup + r.args.at("method.num_samples").int()}
	if c.of > 1 {
		out.prefix = fmt.Sprintf("Chain [%d] ", c.id)
	}
	return out
}

// reach prints those up to a share of the transitions. Progress bars count them.
func (c *counter) reach(share float64) {
	refresh := c.args.at("output.refresh").int()
	for ; refresh > 0 && c.told < min(c.all, max(1, int(share*float64(c.all)))); c.told++ {
		n, phase := c.told+1, "Warmup"
		within := n
		if n > c.warmup {
			phase, within = "Sampling", n-c.warmup
		}
		if within == 1 || within%refresh == 0 || n == c.all {
			c.say("%sIteration: %*d / %d [%3d%%]  (%s)\n", c.prefix, len(fmt.Sprint(c.all)), n, c.all, 100*n/c.all, phase)
		}
	}
}
