//go:build !dreytrace

package drey

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/calibrate"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/refit"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/runplot"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// localPool is the refit.Pool of this machine's cores.
func localPool(_ context.Context, cfg plan.Config, _ int, use func(refit.Fitter) error) error {
	f, err := local.NewFitter(cfg)
	if err != nil {
		return err
	}
	return errors.Join(use(f), f.Close())
}

// RefitLOO is [Posterior.LOO] with an exact refit for each observation whose Pareto k is too high, like reloo in brms.
// Refits use all cores and the settings of p.
func (p *Posterior) RefitLOO(ctx context.Context, site string) (*LOO, error) {
	return p.crossValidate(ctx, site, &refit.Validation{Refit: true})
}

// KFoldOptions are the options of [Posterior.KFold]. The zero value asks for 10 random folds of the observations.
type KFoldOptions struct {
	Site  string // the observed site; "" means the only one
	Folds int    // 0 means 10, or one for each group or time point
	By    string // a column whose groups are held out whole
	// Time is a column of times, for leave-future-out cross-validation: each fold is predicted from the earlier ones.
	// "row" means the order of the rows.
	Time    string
	Initial int       // the number of time points before the first prediction; 0 means half of them
	Values  []float64 // the column By or Time, one value per row, if the model does not read it
	Seed    uint64    // of the random folds
}

// KFold cross-validates by refitting the model without each fold, on all cores and with the settings of p. [Compare]
// takes the results of models with the same options.
func (p *Posterior) KFold(ctx context.Context, o KFoldOptions) (*LOO, error) {
	v := &refit.Validation{KFold: true, Folds: o.Folds, By: o.By, Time: o.Time, Initial: o.Initial, Seed: o.Seed}
	if o.Values != nil {
		v.Data = datafile.Columns{{Name: o.By + o.Time, Shape: []int{len(o.Values)}, F64: o.Values}}
	}
	return p.crossValidate(ctx, o.Site, v)
}

func (p *Posterior) crossValidate(ctx context.Context, site string, v *refit.Validation) (*LOO, error) {
	var e *loo.Estimate
	if err := p.analyse(func(r *fitted.Run) (err error) {
		if e, err = v.Run(ctx, r, site, localPool); err == nil {
			e.Failed, err = summary.FailedDiagnostics(p.draws)
		}
		return err
	}); err != nil {
		return nil, err
	}
	return newLOO(e), nil
}

// CalibrateOptions are the options of [Posterior.Calibrate].
type CalibrateOptions struct {
	Simulations int      // 0 means 200
	Sites       []string // the sites to rank; nil means all parameters
	Prob        float64  // of the intervals whose coverage is reported; 0 means 0.9
	// Generator is a fit of another model, which simulates the parameters and the data in place of the model itself.
	// Its draws are not used.
	Generator *Posterior
}

// Calibration is the result of simulation-based calibration. It prints as the table of drey calibrate.
type Calibration struct {
	Passed     bool   // no parameter has a Problem, and at most a tenth of the simulations failed
	Verdict    string // the conclusion in words
	Failed     int    // the number of simulations that could not be fitted
	Parameters []CalibratedParameter

	source *calibrate.Result
}

// CalibratedParameter is the calibration and the recovery of a parameter, or of the "log likelihood".
type CalibratedParameter struct {
	Name        string
	PValue      float64 // of the test that the ranks of the true values are uniform
	Problem     string  // "" if they pass; otherwise the posterior is "too high", "too low", "too narrow" or "too wide"
	Coverage    float64 // the fraction of central intervals that contain the true value
	ZScore      float64 // the mean of (posterior mean − true value) / posterior sd
	Contraction float64 // 1 − mean posterior variance / prior variance
	RMSE        float64 // of the posterior mean
	RankCounts  []int   // the number of simulations with each rank, 0 … 99
}

// Calibrate checks the model and its sampler by simulation-based calibration (docs/workflow/calibration.md). It fits the
// model to data simulated from the prior, on all cores, with the predictors, the settings and the seed of p.
func (p *Posterior) Calibrate(ctx context.Context, o CalibrateOptions) (*Calibration, error) {
	options := calibrate.Options{Simulations: o.Simulations, Sites: o.Sites}
	if o.Generator != nil {
		options.Generator = new(modeldata.Model)
		if err := o.Generator.analyse(func(r *fitted.Run) (err error) {
			*options.Generator, err = r.Traceable()
			return err
		}); err != nil {
			return nil, err
		}
	}
	var result *calibrate.Result
	if err := p.analyse(func(r *fitted.Run) error {
		m, cfg, err := refit.Inputs(r)
		if err == nil {
			options.Prob, err = probOrDefault(o.Prob)
		}
		if err == nil {
			result, err = calibrate.Run(ctx, localPool, cfg, m, options)
		}
		return err
	}); err != nil {
		return nil, err
	}
	out := &Calibration{Passed: result.Passed, Verdict: result.Verdict, Failed: result.Failed, source: result}
	for _, q := range result.Quantities {
		out.Parameters = append(out.Parameters, CalibratedParameter{
			Name: q.Name, PValue: float64(q.PValue), Problem: string(q.Problem), Coverage: float64(q.Coverage),
			ZScore: float64(q.ZScore), Contraction: float64(q.Contraction), RMSE: float64(q.RMSE), RankCounts: slices.Clone(q.Ranks),
		})
	}
	return out, nil
}

// Plot returns the rank ECDFs and the recovery of the parameters with the smallest p-values.
func (c *Calibration) Plot() *Plot { return &Plot{figure: runplot.Calibration(c.source)} }

// String returns the table and the verdict.
func (c *Calibration) String() string {
	var b strings.Builder
	_ = summary.Calibration(&b, c.source) // a strings.Builder never fails
	return b.String()
}
