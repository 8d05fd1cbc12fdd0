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
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// approximateDraw is a draw from a variational approximation.
type approximateDraw struct {
	parameters [][]float64
	logP, logQ float64
	path       float64 // the ID of its Pathfinder path
}

// fit fits a variational approximation, and returns draws from it and the diagnostics of the fit.
func (r *run) fit(c chain, draws int, choose func(*plan.Config)) (all []approximateDraw, how *results.Fit, err error) {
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
	out, err := local.Run(r.ctx, cfg, modeldata.Model{Model: m}, nil)
	if err != nil {
		return nil, nil, err
	}
	d := out.Draws
	defer func() { err = errors.Join(err, d.Close()) }()
	x, err := r.reader(d, store.Sampling, "lp", "log_weight")
	for i := 0; err == nil && i < draws; i++ {
		f := approximateDraw{path: float64(c.id)}
		var stats []float64
		f.parameters, stats, err = x.at(0, i)
		f.logP, f.logQ = stats[0], stats[0]-stats[1]
		all = append(all, f)
	}
	if err != nil {
		return nil, nil, err
	}
	r.warnOfSolvers(d)
	how, err = results.FitOf(d)
	return all, how, err
}

// pathfinder implements multi-path Pathfinder (Zhang et al. 2022): one fit per path, followed by importance resampling.
func (r *run) pathfinder() error {
	a := r.args.at("method")
	paths := r.chains(a.at("num_paths").int())
	var all []approximateDraw
	for _, c := range paths {
		draws, _, err := r.fit(c, a.at("num_draws").int(), func(cfg *plan.Config) {
			cfg.Guide, cfg.Paths, cfg.Particles = "pathfinder", 1, a.at("num_elbo_draws").int()
		})
		if err != nil {
			r.printf("Path %d failed: %v\n", c.index+1, err)
		}
		all = append(all, draws...)
	}
	if all == nil || r.ctx.Err() != nil {
		return errors.Join(errors.New("no path of Pathfinder came to its end"), r.ctx.Err())
	}
	c := r.chains(1)[0]
	if len(paths) > 1 && a.at("psis_resample").bool() && a.at("calculate_lp").bool() {
		all = r.resample(c, all, a.at("num_psis_draws").int())
	}
	s, o, end, err := r.openOutput(c, allConstrained)
	if err != nil {
		return err
	}
	lead := []string{"lp_approx__", "lp__", "path__"}
	if strings.HasPrefix(r.Text, "// generated with brms") { // brms 2.23 can't read a file with path__
		lead = lead[:2]
	}
	s.header(lead, r.instance, stan.Parameters)
	for _, f := range all {
		if _, err := s.writeDraw(o, f.parameters, []float64{f.logQ, f.logP, f.path}[:len(lead)]...); err != nil {
			return end(err)
		}
	}
	s.comment("", fmt.Sprintf("Elapsed Time: %.3f seconds (Total)", time.Since(r.began).Seconds()), "")
	return end(nil)
}

// resample returns n draws, sampled with replacement by their Pareto-smoothed importance weights.
func (r *run) resample(c chain, all []approximateDraw, n int) (out []approximateDraw) {
	ratios := make([]float64, len(all))
	for i, f := range all {
		if ratios[i] = f.logP - f.logQ; !finite(ratios[i]) {
			ratios[i] = math.Inf(-1)
		}
	}
	sums, k := diag.PSIS(ratios, 1)
	if k > 0.7 {
		r.printf("Pareto k value (%.2f) is greater than 0.7: these draws are good starts, and may be unlike the posterior.\n", k)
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

// meanDraws is the minimum number of draws from which the mean of an approximation is estimated.
const meanDraws = 4000

// variational implements the variational method (ADVI), with drey's optimizer and stopping rule.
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
	s, o, end, err := r.openOutput(c, allConstrained)
	if err != nil {
		return err
	}
	centre, err := r.meanOf(c, o, all)
	if err != nil {
		return end(err)
	}
	s.header([]string{"lp__", "log_p__", "log_g__"}, r.instance, stan.Parameters)
	s.comment("Stepsize adaptation complete.", "eta = "+a.at("eta").value) // clients expect this, although eta is not used
	s.row([]float64{0, 0, 0}, centre)
	for _, f := range all[:wanted] {
		if _, err := s.writeDraw(o, f.parameters, 0, f.logP, f.logQ); err != nil {
			return end(err)
		}
	}
	r.printf("%d steps, ELBO %.2f, Pareto k %.2f\n", how.Steps, -float64(how.Loss), float64(how.ParetoK))
	if !how.Converged && !a.at("iter").changed() {
		r.printf("The algorithm may not have converged.\n")
	}
	if r.args.at("output.diagnostic_file").value != "" {
		last, err := r.createAt(c, "output.diagnostic_file")
		if err != nil {
			return end(err)
		}
		last.header([]string{"iter", "time_in_seconds", "ELBO"}, r.instance, noBlock)
		last.row([]float64{float64(how.Steps), time.Since(r.began).Seconds(), -float64(how.Loss)}, nil)
		if err := last.close(nil); err != nil {
			return end(err)
		}
	}
	r.printf("Drawing a sample of size %d from the approximate posterior... \nCOMPLETED.\n", wanted)
	return end(nil)
}

// meanOf returns the variables at the mean of the draws on the unconstrained scale.
func (r *run) meanOf(c chain, o *outputs, all []approximateDraw) ([][]float64, error) {
	mean := make([]float64, len(r.instance.Order()))
	for _, f := range all {
		_, position, err := o.compute(f.parameters)
		if err != nil {
			return nil, err
		}
		for i, x := range position {
			mean[i] += x / float64(len(all))
		}
	}
	at, err := r.outputs(c, allUnconstrained)
	if err != nil {
		return nil, err
	}
	defer at.close()
	variables, _, err := at.compute(r.split(mean))
	return variables, err
}
