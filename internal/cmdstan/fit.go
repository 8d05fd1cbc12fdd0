package cmdstan

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
)

// fitted is a draw of a guide.
type fitted struct {
	parameters [][]float64
	logP, logQ float64
	path       float64 // the id of its chain
}

// fit returns so many draws of a guide, and how it was found.
func (r *run) fit(c chain, draws int, choose func(*plan.Config)) (all []fitted, how *results.Fit, err error) {
	cfg, err := r.configure(c)
	if err != nil {
		return nil, nil, err
	}
	cfg.Settings = cfg.Fitting()
	cfg.Chains, cfg.Draws, cfg.Importance = 1, draws, 1
	cfg.DropConstants = true
	choose(&cfg)
	m, err := r.bind()
	if err != nil {
		return nil, nil, err
	}
	out, err := local.Run(r.ctx, cfg, plan.Model{Model: m}, nil)
	if err != nil {
		return nil, nil, err
	}
	d := out.Draws
	defer func() { err = errors.Join(err, d.Close()) }()
	x, err := r.reader(d, store.Sampling, "lp", "log_weight")
	for i := 0; err == nil && i < draws; i++ {
		f := fitted{path: float64(c.id)}
		var stats []float64
		f.parameters, stats, err = x.at(0, i)
		f.logP, f.logQ = stats[0], stats[0]-stats[1]
		all = append(all, f)
	}
	if err != nil {
		return nil, nil, err
	}
	how, err = results.FitOf(d)
	return all, how, err
}

// pathfinder is the method of that name: a fit for each path, whose draws are resampled by importance.
func (r *run) pathfinder() error {
	a := r.args.at("method")
	paths := r.chains(a.at("num_paths").int())
	var all []fitted
	for _, c := range paths {
		draws, _, err := r.fit(c, a.at("num_draws").int(), func(cfg *plan.Config) {
			cfg.Guide, cfg.Paths, cfg.Particles = "pathfinder", 1, a.at("num_elbo_draws").int()
		})
		if err != nil {
			r.say("Path %d failed: %v\n", c.place+1, err)
		}
		all = append(all, draws...)
	}
	if all == nil || r.ctx.Err() != nil {
		return errors.Join(errors.New("no path of Pathfinder came to its end"), r.ctx.Err())
	}
	c := r.chains(1)[0]
	if len(paths) > 1 && a.at("psis_resample").is() && a.at("calculate_lp").is() {
		all = r.resampled(c, all, a.at("num_psis_draws").int())
	}
	s, o, end, err := r.sheetOf(c, values)
	if err != nil {
		return err
	}
	lead := []string{"lp_approx__", "lp__", "path__"}
	if strings.HasPrefix(r.Text, "// generated with brms") { // its version 2.23 can't read a file with the last
		lead = lead[:2]
	}
	s.header(lead, r.direct, stan.Parameters)
	for _, f := range all {
		if _, err := s.rowOf(o, f.parameters, []float64{f.logQ, f.logP, f.path}[:len(lead)]...); err != nil {
			return end(err)
		}
	}
	s.comment("", fmt.Sprintf("Elapsed Time: %.3f seconds (Total)", time.Since(r.began).Seconds()), "")
	return end(nil)
}

// resampled returns so many draws, each chosen among all by its smoothed weight.
func (r *run) resampled(c chain, all []fitted, n int) (out []fitted) {
	ratios := make([]float64, len(all))
	for i, f := range all {
		if ratios[i] = f.logP - f.logQ; !finite(ratios[i]) {
			ratios[i] = math.Inf(-1)
		}
	}
	sums, k := diag.PSIS(ratios, 1)
	if k > 0.7 {
		r.say("Pareto k value (%.2f) is greater than 0.7: these draws are good starts, and may be unlike the posterior.\n", k)
	}
	total, random := 0.0, c.random()
	for i, weight := range sums {
		total += math.Exp(weight)
		sums[i] = total
	}
	for range n {
		i, _ := slices.BinarySearch(sums, total*random.Float64())
		out = append(out, all[min(i, len(all)-1)])
	}
	return out
}

// meanDraws is of how many draws the mean of a guide is.
const meanDraws = 4000

// variational is the method of that name, by drey's optimiser and its rule for the end.
func (r *run) variational() error {
	a, c := r.args.at("method"), r.chains(1)[0]
	wanted := a.at("output_samples").int()
	all, how, err := r.fit(c, max(wanted, meanDraws), func(cfg *plan.Config) {
		cfg.Guide = map[string]string{"meanfield": "normal", "fullrank": "multivariate"}[a.at("algorithm").value]
		if cfg.Particles = a.at("grad_samples").int(); a.at("iter").changed() {
			cfg.Steps = a.at("iter").int()
		}
	})
	if err != nil {
		return err
	}
	s, o, end, err := r.sheetOf(c, values)
	if err != nil {
		return err
	}
	centre, err := r.meanOf(c, o, all)
	if err != nil {
		return end(err)
	}
	s.header([]string{"lp__", "log_p__", "log_g__"}, r.direct, stan.Parameters)
	s.comment("Stepsize adaptation complete.", "eta = "+a.at("eta").value) // clients want it, though it had no say
	s.row([]float64{0, 0, 0}, centre)
	for _, f := range all[:wanted] {
		if _, err := s.rowOf(o, f.parameters, 0, f.logP, f.logQ); err != nil {
			return end(err)
		}
	}
	r.say("%d steps, ELBO %.2f, Pareto k %.2f\n", how.Steps, -float64(how.Loss), float64(how.ParetoK))
	if !how.Settled && !a.at("iter").changed() {
		r.say("The algorithm may not have converged.\n")
	}
	if r.args.at("output.diagnostic_file").value != "" {
		last, err := r.createAt(c, "output.diagnostic_file")
		if err != nil {
			return end(err)
		}
		last.header([]string{"iter", "time_in_seconds", "ELBO"}, r.direct, noBlock)
		last.row([]float64{float64(how.Steps), time.Since(r.began).Seconds(), -float64(how.Loss)}, nil)
		if err := last.close(nil); err != nil {
			return end(err)
		}
	}
	r.say("Drawing a sample of size %d from the approximate posterior... \nCOMPLETED.\n", wanted)
	return end(nil)
}

// meanOf returns the variables at the mean position of some draws.
func (r *run) meanOf(c chain, o *outputs, all []fitted) ([][]float64, error) {
	mean := make([]float64, len(r.direct.Order()))
	for _, f := range all {
		_, position, err := o.of(f.parameters)
		if err != nil {
			return nil, err
		}
		for i, x := range position {
			mean[i] += x / float64(len(all))
		}
	}
	at, err := r.outputs(c, free)
	if err != nil {
		return nil, err
	}
	defer at.close()
	variables, _, err := at.of(r.split(mean))
	return variables, err
}
