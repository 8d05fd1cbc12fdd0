package refit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Validation is a scheme of cross-validation. The zero value is PSIS-LOO without refits. A refit keeps the whole model
// and masks the held-out observations, so the effects of held-out groups or times are sampled from their prior. Runs
// that are validated by one Validation get the same folds. It is not safe for concurrent use.
type Validation struct {
	Refit bool // PSIS-LOO, with a refit for each observation whose Pareto k is too high
	KFold bool // K-fold cross-validation (Vehtari, Gelman and Gabry 2017, section 2.3); implied by Folds, By and Time
	// Subsample is the number of rows from which PSIS-LOO is estimated. 0 means all, unless a run is streamed.
	Subsample int

	Folds int    // 0 means 10, or one for each group or time point
	By    string // a column whose groups are held out whole
	// Time is a column of times, for leave-future-out cross-validation (Bürkner, Gabry and Vehtari 2020): each fold is
	// predicted from the earlier ones, with an exact refit.
	Time    string
	Initial int              // time points that are never predicted; 0 means half of them
	Seed    uint64           // of the random folds
	Data    datafile.Columns // searched for By and Time before the run's data; may be nil
	File    string           // a data file to read as Data; may be ""

	column *column
	groups *loo.Groups // that a compared run leaves out whole
}

// RunAll returns the estimates of n runs for a comparison. run validates the i-th with v. If one of them leaves out
// whole groups, because its residuals are correlated within them, the others do so too. The same holds
// for subsampling.
func (v *Validation) RunAll(n int, run func(i int) (*loo.Estimate, error)) (all []*loo.Estimate, err error) {
	all = make([]*loo.Estimate, n)
	for i := 0; i < n; i++ {
		if all[i] != nil && (all[i].Groups != nil || all[i].Subsample != nil) {
			continue
		}
		if all[i], err = run(i); err != nil {
			return nil, err
		}
		if v.groups == nil && all[i].Groups != nil {
			v.groups, i = all[i].Groups, -1 // the earlier runs again
		} else if v.Subsample == 0 && all[i].Subsample != nil {
			v.Subsample, i = all[i].Subsample.Size, -1
		}
	}
	return all, nil
}

// minSubsample is the fewest rows whose variance gives a usable subsampling error.
const minSubsample = 100

// Validate returns an error for options that are out of range, or that exclude each other.
func (v *Validation) Validate() error {
	switch {
	case v.Refit && v.method() != loo.LeaveOneOut:
		return fitted.Invalidf("--refit is for leave-one-out, and --folds, --by and --time always refit: leave it out")
	case v.Subsample != 0 && v.Subsample < minSubsample:
		return fitted.Invalidf("--subsample %d: want at least %d rows", v.Subsample, minSubsample)
	case v.Subsample > 0 && (v.Refit || v.method() != loo.LeaveOneOut):
		return fitted.Invalidf("--subsample is for PSIS-LOO without refits: leave out --refit, --folds, --by and --time")
	case v.By != "" && v.Time != "":
		return fitted.Invalidf("--by holds out groups and --time the future: choose one")
	case v.Folds < 0 || v.Folds == 1 && v.Time == "":
		return fitted.Invalidf("--folds %d: want at least 2", v.Folds)
	case v.Initial < 0:
		return fitted.Invalidf("--initial %d: want at least 1", v.Initial)
	case v.Initial > 0 && v.Time == "":
		return fitted.Invalidf("--initial counts time points, so it needs --time COLUMN")
	case (v.Data != nil || v.File != "") && v.By+v.Time == "":
		return fitted.Invalidf("--data supplies the column for --by or --time: name one, or leave it out")
	}
	return nil
}

func (v *Validation) method() loo.Method {
	switch {
	case v.Time != "":
		return loo.LeaveFutureOut
	case v.KFold || v.Folds != 0 || v.By != "":
		return loo.KFold
	}
	return loo.LeaveOneOut
}

// Run cross-validates the observations of a site; "" means the only observed site.
func (v *Validation) Run(ctx context.Context, r *fitted.Run, site string, pool Pool) (*loo.Estimate, error) {
	if err := v.Validate(); err != nil {
		return nil, err
	}
	if v.Subsample > 0 {
		return r.SubsampledLOO(ctx, site, v.Subsample)
	}
	if fitted.OutOfCore(r.Info) && v.method() == loo.LeaveOneOut && !v.Refit && v.groups == nil {
		e, err := r.SubsampledLOO(ctx, site, loo.DefaultSubsample)
		if !errors.Is(err, loo.ErrNoSubsample) {
			return e, err
		}
		r.Notef("Note: all rows are needed: %v.", err)
	}
	c := &crossValidation{run: r, pool: pool, site: site, groups: v.groups}
	if v.method() != loo.LeaveOneOut {
		if err := c.open(v.method()); err != nil {
			return nil, err
		}
		if err := c.byFolds(ctx, v); err != nil {
			return nil, fmt.Errorf("%s: %w", r.Name, err)
		}
		return c.estimate, nil
	}
	var err error
	if c.estimate, err = r.LOO(ctx, site, v.groups); err != nil || !v.Refit || len(c.estimate.HighParetoK()) == 0 {
		return c.estimate, err
	}
	if err := c.open(loo.LeaveOneOut); err != nil {
		return nil, err
	}
	if err := c.replaceUnreliable(ctx); err != nil {
		return nil, fmt.Errorf("%s: %w", r.Name, err)
	}
	return c.estimate, nil
}

// crossValidation is the cross-validation of one run.
type crossValidation struct {
	run      *fitted.Run
	pool     Pool
	site     string
	groups   *loo.Groups
	config   plan.Config
	model    modeldata.Model
	variant  model.Variant
	source   *loo.Source
	estimate *loo.Estimate
}

// open loads the run's model and its log likelihood.
func (c *crossValidation) open(method loo.Method) (err error) {
	r := c.run
	if c.model, c.config, err = Inputs(r); err != nil {
		return err
	}
	c.config.OwnModes = !c.config.Stored && hasSeveralOptima(r.Info)
	if err = Check(c.config, c.model); err == nil {
		c.source, err = loo.FromModel(c.model, r.Info)
	}
	if err == nil && method == loo.LeaveFutureOut {
		steps := c.model
		c.variant.Stepwise = true
		if steps.Model, err = c.model.Variant(c.variant); err == nil {
			c.source, err = loo.FromSampled(steps, r.Info)
		}
	} else if err == nil {
		c.source, err = c.source.Grouped(c.site, c.groups)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", r.Name, err)
	}
	return nil
}

// hasSeveralOptima reports whether a run's audit has found optima in which dispersed chains could stay. Each refit then needs
// an audit of its own. The run's draws would not do as starts: the held-out rows may be what makes their mode the heaviest.
func hasSeveralOptima(run *store.Run) bool {
	found := run.ModeSearch
	return len(run.SampledModes) > 0 || (found != nil && (found.Optima > 1 || len(found.Others) > 0))
}

// replaceUnreliable replaces the PSIS estimates with a high Pareto k by exact ones.
func (c *crossValidation) replaceUnreliable(ctx context.Context) error {
	e := c.estimate
	if err := c.checkSeparable(false); err != nil {
		return err
	}
	unreliable := e.HighParetoK()
	e.Refits = &loo.Refits{Method: loo.LeaveOneOut, Count: len(unreliable), Fold: slices.Repeat([]int{-1}, len(e.Elements))}
	for fold, k := range unreliable {
		e.Refits.Fold[k] = fold
	}
	inSample := e.LOO.ELPD + e.LOO.EffectiveParameters
	if err := c.withScorer(func(s *loo.Scorer) error { return c.refit(ctx, s, e.LOO.Pointwise) }); err != nil {
		return err
	}
	e.LOO = diag.Join(e.LOO)
	e.LOO.EffectiveParameters, e.LOO.Unreliable = inSample-e.LOO.ELPD, false
	return nil
}

// byFolds computes the estimate of K-fold or leave-future-out cross-validation.
func (c *crossValidation) byFolds(ctx context.Context, v *Validation) (err error) {
	if c.estimate, err = c.source.Observations(c.run.Draws, c.site); err != nil {
		return err
	}
	e := c.estimate
	if err := c.checkSeparable(true); err != nil {
		return err
	}
	e.Refits = &loo.Refits{Method: v.method(), Column: cmp.Or(v.By, v.Time)}
	if e.Refits.Fold, e.Refits.Count, err = v.assign(c.model, c.run.Info.DroppedRows, e); err != nil {
		return err
	}
	heldOut, inSample := make([]float64, len(e.Elements)), []float64(nil)
	if err := c.withScorer(func(s *loo.Scorer) (err error) {
		if inSample, err = s.Score(ctx, c.run.Draws, e.Elements); err != nil {
			return err
		}
		return c.refit(ctx, s, heldOut)
	}); err != nil {
		return err
	}
	var elements, folds []int // without the initial time points
	for k, fold := range e.Refits.Fold {
		if fold >= 0 {
			elements, folds = append(elements, e.Elements[k]), append(folds, fold)
			e.LOO.Pointwise = append(e.LOO.Pointwise, heldOut[k])
			e.LOO.EffectiveParameters += inSample[k] - heldOut[k]
		}
	}
	e.Elements, e.Refits.Fold, e.LOO = elements, folds, diag.Join(e.LOO)
	return nil
}

// checkSeparable returns an error unless observations can be held out: one at a time, or several if several is set.
func (c *crossValidation) checkSeparable(several bool) error {
	e := c.estimate
	if len(e.Elements) < 2 {
		return fitted.Invalidf("%s is a single observation, so there are no others to predict it from: observe each row with a "+
			"distribution of its own; for a series with ar() or dist.AR, use drey kfold --time COLUMN", e.Site.Name)
	}
	for _, s := range c.source.Marginalised() {
		// The pointwise log likelihood of such a model is conditional on all other observations, held out or not.
		if several && (s.StepByStep || tensor.NumElements(s.Shape) < e.Site.Size()) {
			return fitted.Invalidf("the marginalised site %q links observations, so they can be held out only one at a time: "+
				"use drey loo --refit", s.Name)
		}
	}
	return nil
}

func (c *crossValidation) withScorer(f func(*loo.Scorer) error) error {
	s, err := c.source.Scorer(c.estimate.Site.Name)
	if err != nil {
		return err
	}
	return errors.Join(f(s), s.Close())
}

// refit fits the model without each fold of the estimate, and writes the log predictive densities of that fold's
// observations to pointwise.
func (c *crossValidation) refit(ctx context.Context, scorer *loo.Scorer, pointwise []float64) (err error) {
	e, m := c.estimate, c.model
	c.variant.HeldOut = []model.SiteShape{{Site: e.Site.Name, Shape: e.Rows()}}
	c.variant.Stepwise = c.variant.Stepwise || e.Groups != nil
	if m.Model, err = m.Variant(c.variant); err != nil {
		return err
	}
	ctx, end := c.run.Busy(ctx, fmt.Sprintf("refitting %s (%d fits)", c.run.Name, e.Refits.Count))
	defer end()
	diagnostics := make([]Diagnostics, e.Refits.Count)
	err = Batch{Config: c.config, Model: m, Fits: e.Refits.Count, Each: func(i int, fit func(...[]float64) (results.Draws, error)) error {
		kept, places, elements := split(e, i)
		d, err := fit(e.ByRow(kept))
		if err = Using(d, err, func(d results.Draws) error {
			scores, err := scorer.Score(ctx, d, elements)
			if err != nil {
				return err
			}
			for j, k := range places {
				pointwise[k] = scores[j]
			}
			diagnostics[i], err = Diagnose(d)
			return err
		}); err != nil {
			return fmt.Errorf("the refit without %s: %w", e.Labels()[places[0]], err)
		}
		return nil
	}}.Run(ctx, c.pool)
	for _, d := range diagnostics {
		if d.Unconverged {
			e.Refits.Unconverged++
		}
		if d.Divergences > 0 {
			e.Refits.Divergent++
		}
	}
	return err
}

// split returns the mask of the observations that a fold's refit keeps, and those that it predicts: as indices into
// e.Elements, and as flat indices.
func split(e *loo.Estimate, fold int) (kept []float64, places, elements []int) {
	kept = slices.Repeat([]float64{1}, e.Site.Size())
	for k, own := range e.Refits.Fold {
		if own == fold {
			places, elements = append(places, k), append(elements, e.Elements[k])
		}
		if own == fold || own > fold && e.Method() == loo.LeaveFutureOut {
			kept[e.Elements[k]] = 0
		}
	}
	return kept, places, elements
}
