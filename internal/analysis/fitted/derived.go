package fitted

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
)

// Derived draws are made from a run: posterior and prior predictive draws, predictions for new data, and the pointwise
// log likelihood. On disk they are subdirectories of the run, named for their role.

// Has reports whether the run has derived draws with a role, such as store.PosteriorPredictive.
func (r *Run) Has(role string) bool {
	return r.attached[role] != nil || r.Dir != "" && store.Exists(filepath.Join(r.Dir, role))
}

// Derived opens the derived draws with a role. They are closed with the run.
func (r *Run) Derived(role string) (*Run, error) {
	if child := r.attached[role]; child != nil {
		return child, nil
	}
	d, err := results.Open(filepath.Join(r.Dir, role))
	if err != nil {
		return nil, Invalid(err)
	}
	return r.Adopt(d, modeldata.Model{}, role), nil
}

// Adopt wraps draws that were derived from r, and closes them with it. See Wrap for m.
func (r *Run) Adopt(d results.Draws, m modeldata.Model, role string) *Run {
	child := r.Wrap(d, m)
	child.SetParent(r.Inputs, role)
	r.cleanup = append(r.cleanup, d.Close, child.Close)
	return child
}

// Attach makes derived draws from elsewhere available to Has and Derived, in preference to those in the run's
// directory. Close leaves them open. See Wrap for m.
func (r *Run) Attach(d results.Draws, m modeldata.Model, role string) {
	child := r.Wrap(d, m)
	child.SetParent(r.Inputs, role)
	if r.attached == nil {
		r.attached = map[string]*Run{}
	}
	r.attached[role], r.cleanup = child, append(r.cleanup, child.Close)
}

// SetParent records the run that the draws were derived from, and their Role.
func (r *Run) SetParent(parent *Inputs, role string) { r.parent, r.role = parent, role }

// Role returns what derived draws are to their parent: store.PosteriorPredictive, store.Predictions and so on. For
// other draws it is some other string.
func (r *Run) Role() string {
	if r.role != "" || r.Dir == "" {
		return r.role
	}
	if dir, err := filepath.Abs(r.Dir); err == nil {
		return filepath.Base(dir)
	}
	return filepath.Base(r.Dir)
}

// Parent returns the run that the draws were derived from, if they have one of the given roles, and nil otherwise.
func (r *Run) Parent(roles ...string) (*Inputs, error) {
	switch {
	case !slices.Contains(roles, r.Role()):
		return nil, nil
	case r.parent != nil || r.Dir == "":
		return r.parent, nil
	}
	if dir := parentDir(r.Dir); store.Exists(dir) {
		return r.Describe(dir, dir)
	}
	return nil, nil
}

// DataOwner returns the run that has the data of these draws: the parent of replications of its rows, else r itself.
func (r *Run) DataOwner() (*Inputs, error) {
	parent, err := r.Parent(store.PosteriorPredictive, store.PriorPredictive)
	return cmp.Or(parent, r.Inputs), err
}

// Summarise returns the summary of the draws for tables and plots: see results.Brief. That of predictive draws has the
// observed values too.
func (r *Run) Summarise(prob float64) (*results.Summary, error) {
	return r.withObserved(results.Brief(r.Draws, prob))
}

// Screen is Summarise for a table of few rows, or for a verdict: see results.Screened.
func (r *Run) Screen(prob float64) (*results.Summary, error) {
	return r.withObserved(results.Screened(r.Draws, prob))
}

// SummariseFully is Summarise with all that the summary's JSON has.
func (r *Run) SummariseFully(prob float64) (*results.Summary, error) {
	return r.withObserved(results.Summarise(r.Draws, prob))
}

func (r *Run) withObserved(s *results.Summary, err error) (*results.Summary, error) {
	if err != nil || r.Info.Schema.SampleStats {
		return s, err
	}
	owner, err := r.DataOwner()
	if err != nil {
		return nil, err
	}
	observed, err := owner.observedBySite()
	if err != nil {
		return nil, err
	}
	s.SetObserved(observed)
	return s, nil
}

func (in *Inputs) observedBySite() (map[string][]float64, error) {
	if in.Dir != "" && !OutOfCore(in.Info) {
		return loo.Observed(in.Dir)
	}
	observed := map[string][]float64{}
	if t, err := in.Table(); err == nil { // new data may lack the response
		for _, o := range t.Observed {
			observed[o.Site.Name] = o.Values
		}
	}
	return observed, nil
}
