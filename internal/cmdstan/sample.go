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
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/warmstart"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The sampler's CSV columns, which precede the model's, and the corresponding statistics of a drey run.
var (
	samplerColumns = []string{"lp__", "accept_stat__", "stepsize__", "treedepth__", "n_leapfrog__", "divergent__", "energy__"}
	samplerStats   = []string{"lp", "acceptance_rate", "step_size", "tree_depth", "n_steps", "diverging", "energy"}
)

// eachChain calls f concurrently for each chain of the invocation.
func (r *run) eachChain(f func(chain) error) error {
	chains := r.chains(r.args.at("method.num_chains").int())
	errs := make([]error, len(chains))
	var all sync.WaitGroup
	for i, c := range chains {
		all.Go(func() { errs[i] = f(c) })
	}
	all.Wait()
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return errs[i] // the other errors are usually the same
	}
	return nil
}

func (r *run) sample() error {
	if r.args.at("method.algorithm").value == "fixed_param" || len(r.instance.Order()) == 0 {
		return r.eachChain(r.fixedParam)
	}
	if r.args.at("method.algorithm.engine").value == "static" {
		return errors.New("engine=static is not there: take nuts, or drey run --kernel hmc")
	}
	if r.args.at("method.adapt.engaged").bool() && r.args.at("method.num_warmup").int() == 0 {
		return errors.New("num_warmup must be greater than zero if adaptation is engaged")
	}
	r.ignore("num_threads")
	if r.args.at("method.adapt.engaged").bool() {
		r.ignore("method.algorithm.stepsize")
	}
	if r.args.at("method.algorithm.metric").value == "unit_e" {
		r.ignore("method.algorithm.metric_file")
	}
	return r.eachChain(r.sampleChain)
}

// configure returns the configuration of a single-chain run, as far as it is common to all methods.
func (r *run) configure(c chain) (cfg plan.Config, err error) {
	cfg = plan.DefaultConfig()
	cfg.Chains, cfg.Seed, cfg.Workers = 1, &c.seed, 1
	s, err := r.readInit(c)
	if err != nil {
		return cfg, err
	}
	if cfg.InitStrategy = string(model.InitFeasible); s.radius > 0 {
		cfg.InitStrategy = string(model.InitWithin(s.radius))
	}
	given := map[string]any{}
	for _, v := range r.instance.Of(stan.Parameters) {
		if cfg.Save = append(cfg.Save, v.Name); s.has(v.Name) {
			given[v.Name] = warmstart.Nested(s.given[v.Name], v.Shape)
		}
	}
	if len(given) > 0 {
		cfg.Init.Source = filepath.Base(c.file(r.args.at("init"), true))
		cfg.Init.Text, err = json.Marshal(given)
	}
	return cfg, err
}

var metrics = map[string]adapt.MetricKind{"unit_e": adapt.MetricUnit, "diag_e": adapt.MetricDraws, "dense_e": adapt.MetricDense}

// configureSampling translates the arguments of the sample method into cfg, and leaves all decisions to the plan. It
// returns the thinning interval that remains to be applied when the file is written.
func (r *run) configureSampling(cfg *plan.Config) (every int) {
	a, stans := r.args.at("method"), r.Defaults != DreyDefaults
	cfg.Warmup, cfg.SaveWarmup = a.at("num_warmup").int(), a.at("save_warmup").bool()
	// brms always passes num_warmup. A file with saved warmup must have as many rows as its header says.
	cfg.WarmupGiven = stans || cfg.SaveWarmup || a.at("num_warmup").changed()
	cfg.Thin, every = a.at("thin").int(), 1
	if cfg.SaveWarmup { // Stan thins warmup too
		cfg.Thin, every = 1, cfg.Thin
	}
	cfg.Draws, cfg.MaxTreeDepth = thinned(a.at("num_samples").int(), cfg.Thin), a.at("algorithm.engine.max_depth").int()
	engaged := a.at("adapt.engaged").bool()
	if delta := a.at("adapt.delta"); stans && engaged || delta.given {
		cfg.TargetAccept = delta.float()
	}
	if metric := a.at("algorithm.metric"); stans || metric.given || a.at("algorithm.metric_file").changed() {
		cfg.Metric = string(metrics[metric.value])
	}
	if !engaged {
		cfg.Metric, cfg.StepSize = string(adapt.MetricUnit), a.at("algorithm.stepsize").float()
	}
	if stans {
		cfg.Kernel, cfg.Adapt = "nuts", plan.AdaptPerChain
	}
	return every
}

// sampleChain samples one chain and writes its files.
func (r *run) sampleChain(c chain) (err error) {
	cfg, err := r.configure(c)
	if err != nil {
		return err
	}
	every := r.configureSampling(&cfg)
	given, err := r.readMetric(c, &cfg)
	if err != nil {
		return err
	}
	tracing.Lock()
	m, err := r.bind()
	var o *outputs
	if err == nil {
		o, err = r.outputs(c, allConstrained)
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
	shown := r.newProgress(c, cfg.Warmup)
	cfg.OnPlan = func(p *store.Plan) { r.printf("%splan: %s\n", shown.prefix, p.Summary) } // cmdstanr shows the lines before the last iteration
	d, err := r.execute(cfg, modeldata.Model{Model: m}, func(share float64) { shown.advance(min(share, 0.999)) })
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	seconds := d.Run().Seconds
	times := elapsed(float64(seconds.Trace+seconds.Warmup), float64(seconds.Sampling)) // the fit of a map is warmup
	marked, warning, err := withNeckAsDivergences(d)
	if err != nil {
		return err
	}
	failed, err := checkWarnings(d)
	if err != nil {
		return err
	}
	if err := r.write(c, marked, o, every, given, times); err != nil {
		return err
	}
	r.printf("%s%s", warning, failed)
	r.warnOfSolvers(d)
	shown.advance(1) // clients now assume that the file is complete, and cmdstanr shows no further line
	r.printf("%s\n", strings.Join(times, "\n"))
	return nil
}

// warnOfSolvers prints the warning of the check of the solvers' tolerances, if it has one.
func (r *run) warnOfSolvers(d results.Draws) {
	if warning := results.SolverWarning(d.Run().SolverCheck); warning != "" {
		r.printf("Warning: %s\n", warning)
	}
}

// execute samples a run and returns its draws. If cfg has a directory, the run goes to the cluster.
func (r *run) execute(cfg plan.Config, m modeldata.Model, done func(share float64)) (results.Draws, error) {
	if cfg.Dir != "" {
		if err := r.remote(r.ctx, r.Cluster, r.Certs, cfg, m, done); err != nil {
			return nil, err
		}
		return results.Open(cfg.Dir)
	}
	return r.repeater.Run(r.ctx, cfg, done)
}

// reader reads the draws of one phase.
type reader struct{ parameters, stats []results.Array }

func (r *run) reader(d results.Draws, phase store.Phase, stats ...string) (out reader, err error) {
	for _, v := range r.instance.Of(stan.Parameters) {
		a, e := d.Site(v.Name, phase)
		out.parameters, err = append(out.parameters, a), errors.Join(err, e)
	}
	for _, name := range stats {
		a, e := d.Stat(name, phase)
		out.stats, err = append(out.stats, a), errors.Join(err, e)
	}
	return out, err
}

// at returns the parameters and the sampler statistics of a draw.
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
	s.header(samplerColumns, r.instance, stan.Parameters)
	hidden, err := r.openDiagnosticFile(c)
	if err != nil {
		return err
	} else if hidden != nil {
		defer func() { err = hidden.close(err) }()
	}
	m := r.newMetric(given)
	rows := func(to *csvWriter, phase store.Phase) error {
		if d.Len(phase) == 0 {
			return nil
		}
		x, err := r.reader(d, phase, samplerStats...)
		for i := 0; err == nil && i < d.Len(phase); i += every {
			parameters, stats, unread := x.at(0, i)
			position, unwritten := to.writeDraw(o, parameters, stats...)
			if err = errors.Join(unread, unwritten, r.ctx.Err()); err == nil && hidden != nil {
				err = hidden.add(stats, position)
			}
			if err == nil && phase == store.Sampling {
				m.add(position, stats[2])
			}
		}
		return err
	}
	kept, addKept, err := s.deferred() // the metric precedes the draws from which it is estimated
	if err != nil {
		return err
	}
	err = errors.Join(rows(s, store.Warmup), rows(kept, store.Sampling))
	s.comment(m.lines()...)
	if err = errors.Join(err, addKept()); err != nil {
		return err
	}
	if s.comment(times...); r.args.at("method.adapt.save_metric").bool() {
		return os.WriteFile(withExtension(s.file.Name(), "_metric.json"), m.object().text(), 0o644)
	}
	return nil
}

func elapsed(warmup, sampling float64) []string {
	return []string{"", fmt.Sprintf(" Elapsed Time: %.3f seconds (Warm-up)", warmup), fmt.Sprintf("%15s%.3f seconds (Sampling)", "", sampling),
		fmt.Sprintf("%15s%.3f seconds (Total)", "", warmup+sampling), ""}
}

// progress prints the "Iteration:" lines by which clients track a chain.
type progress struct {
	*run
	prefix                 string
	warmup, total, printed int
}

func (r *run) newProgress(c chain, warmup int) *progress {
	out := &progress{run: r, warmup: warmup, total: warmup + r.args.at("method.num_samples").int()}
	if c.count > 1 {
		out.prefix = fmt.Sprintf("Chain [%d] ", c.id)
	}
	return out
}

// advance prints the lines up to the given fraction of the transitions. Clients' progress bars count these lines.
func (c *progress) advance(share float64) {
	refresh := c.args.at("output.refresh").int()
	for ; refresh > 0 && c.printed < min(c.total, max(1, int(share*float64(c.total)))); c.printed++ {
		n, phase := c.printed+1, "Warmup"
		within := n
		if n > c.warmup {
			phase, within = "Sampling", n-c.warmup
		}
		if within == 1 || within%refresh == 0 || n == c.total {
			c.printf("%sIteration: %*d / %d [%3d%%]  (%s)\n", c.prefix, len(fmt.Sprint(c.total)), n, c.total, 100*n/c.total, phase)
		}
	}
}
