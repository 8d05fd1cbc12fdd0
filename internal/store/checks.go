package store

import (
	"errors"
	"io"
	"path/filepath"
)

// PriorCheck is the result of the check of a run's draws for prior-data conflict.
type PriorCheck struct {
	Checked   bool            `json:"checked"`
	Reason    string          `json:"reason,omitempty"` // why the check was not made
	Draws     int             `json:"draws"`            // per chain, at the time of the check
	Priors    []string        `json:"priors"`           // the sites whose priors were checked
	Conflicts []PriorConflict `json:"conflicts"`        // at most one for each site, the strongest first
	// Unchecked are the latent sites that are not among Priors. The check says nothing about them.
	Unchecked []UncheckedPrior `json:"not_checked,omitempty"`
}

// UncheckedPrior is a prior that could not be tested.
type UncheckedPrior struct {
	Site   string `json:"site"`
	Reason string `json:"reason"`
}

// UncheckedPriors returns the record of a check that was not made, for a run with the given number of draws per chain.
func UncheckedPriors(draws int, reason string) *PriorCheck {
	return &PriorCheck{Reason: reason, Draws: draws, Priors: []string{}, Conflicts: []PriorConflict{}}
}

// PriorConflict is a prior that pulls a parameter one way while the likelihood pulls it the other.
type PriorConflict struct {
	Site      string `json:"site"`      // whose prior it is
	Parameter string `json:"parameter"` // the label of the element that is pulled most
	// Shift is the derivative of the posterior mean with respect to the power of the prior, in posterior standard
	// deviations. It is negative where the prior pulls the parameter down.
	Shift Float `json:"shift"`
	// Prior and Likelihood are the parameter's power-scaling sensitivities: see diag.PowerScaling.
	Prior      Float `json:"prior"`
	Likelihood Float `json:"likelihood"`
	// Method is ConflictAtOptimum or ConflictAtBound, for which the three numbers above are NaN, or "" for power-scaling.
	Method string `json:"method,omitempty"`
	Value  Float  `json:"value,omitempty"` // the parameter's value at the likelihood's optimum, or the bound
}

// The values of PriorConflict.Method.
const (
	ConflictAtOptimum = "optimum" // the likelihood's optimum lies far outside the prior
	ConflictAtBound   = "bound"   // the draws pile up at a bound of the prior
)

// TailCheck is the result of probing the density beyond the range of a run's draws.
type TailCheck struct {
	Draws int `json:"draws"` // per chain, at the time of the check
	// MissedMass is the estimated share of the posterior beyond the draws. It is 0 unless chance can't explain it.
	MissedMass Float `json:"missed_mass"`
	// Parameter is the element or site in whose tails that mass lies; "" if it lies far out in several sites at once.
	Parameter string `json:"parameter,omitempty"`
	// Peak says that the mass lies in no tail, but in a narrow peak at the heaviest mode, which the draws surround.
	Peak bool `json:"peak,omitempty"`
	// Coarse says that the run's length allowed fewer directions than usual, or only a large mass to be found near the draws.
	Coarse bool `json:"coarse,omitempty"`
}

// ChecksNotMade says why a run has no TailCheck or no SolverCheck. Each reason is a clause, or "" if none is known.
type ChecksNotMade struct {
	Draws   int    `json:"draws"` // per chain, at the time
	Tails   string `json:"tails,omitempty"`
	Solvers string `json:"solvers,omitempty"`
}

// SolverCheck is the result of reweighting some of a run's draws to the density that more accurate solvers give.
type SolverCheck struct {
	Checked bool   `json:"checked"`
	Reason  string `json:"reason,omitempty"` // why the check was not made
	Draws   int    `json:"draws"`            // per chain, at the time of the check
	// Shift is the largest change of an unconstrained parameter's mean or standard deviation, in standard deviations.
	Shift     Float  `json:"shift"`
	Parameter string `json:"parameter,omitempty"` // the element or site that changes by Shift
}

// TableSize is the size of a table of data as it was read, before a model dropped any rows.
type TableSize struct {
	Rows  int `json:"rows"`
	Files int `json:"files"`
}

// DroppedRows says how many rows of the data a model left out because they have missing values.
type DroppedRows struct {
	Count   int      `json:"count"`
	Of      int      `json:"of"`      // rows that the data had
	Columns []string `json:"columns"` // in which values are missing
}

// Weights records a model.Weights.
type Weights struct {
	Response  string  `json:"response"`
	Column    string  `json:"column,omitempty"`
	Rows      int     `json:"rows"`
	Sum       float64 `json:"sum"`
	Effective float64 `json:"effective_sample_size"`
	Whole     bool    `json:"integers"`
}

// CurrentPriorCheck returns the run's PriorCheck if it was made with the given number of draws per chain, else nil.
func (r *Run) CurrentPriorCheck(draws int) *PriorCheck {
	if r.PriorCheck == nil || r.PriorCheck.Draws != draws {
		return nil
	}
	return r.PriorCheck
}

// SetChecks replaces the results of all checks of the draws by those of another description.
func (r *Run) SetChecks(from *Run) {
	r.ModeSearch = from.ModeSearch
	r.PriorCheck = from.PriorCheck
	r.TailCheck = from.TailCheck
	r.SolverCheck = from.SolverCheck
	r.ChecksNotMade = from.ChecksNotMade
	r.Evidence = from.Evidence
}

// SaveChecks is SetChecks for run.json of a directory that no process writes.
func SaveChecks(dir string, from *Run) error {
	return amendRun(dir, func(run *Run) { run.SetChecks(from) })
}

// SavePriorCheck records a check in run.json of a directory that no process writes.
func SavePriorCheck(dir string, check *PriorCheck) error {
	return amendRun(dir, func(run *Run) { run.PriorCheck = check })
}

// SaveTailCheck records a check in run.json of a directory that no process writes.
func SaveTailCheck(dir string, check *TailCheck) error {
	return amendRun(dir, func(run *Run) { run.TailCheck = check })
}

// SaveVerdict records Run.Verdict in run.json of a directory that no process writes.
func SaveVerdict(dir string, verdict []byte) error {
	return amendRun(dir, func(run *Run) { run.Verdict = verdict })
}

// amendRun rewrites run.json of a directory that no process writes.
func amendRun(dir string, change func(*Run)) (err error) {
	l, err := acquire(OS{}, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.release()) }()
	run, err := ReadRun(dir)
	if err == nil {
		err = run.Changed(dir)
	}
	if err != nil {
		return err
	}
	change(run)
	text, err := run.encode()
	if err != nil {
		return err
	}
	return atomicFile(l, filepath.Join(dir, runFile), func(w io.Writer) error {
		_, err := w.Write(text)
		return err
	})
}
