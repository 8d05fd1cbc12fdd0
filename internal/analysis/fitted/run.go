// Package fitted gives post-processing one view of a fitted run: its draws, its model and its data, whether the draws
// are in a run directory or in memory. The command line and the Go library each supply a Host, so that marginal
// effects, forecasts, exports, plots and reports are written once for both.
package fitted

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/store"
)

// Inputs is a run without its draws: its description, its model and its data.
type Inputs struct {
	*Host
	Info *store.Run
	Dir  string // "" for draws in memory
	Name string // what messages call the run; for a run of a cluster it differs from Dir, which is a temporary copy

	model *plan.Model // nil until it is needed
	table *Table      // likewise
}

// Run is a run with its draws: of a posterior, or predictive ones. It is not safe for concurrent use.
type Run struct {
	*Inputs
	Draws results.Draws

	parent  *Inputs // of derived draws; nil: the run around their directory, if any
	role    string
	cleanup []func() error
}

// Describe reads the description of the run in a directory, and leaves its draws unopened.
func (h *Host) Describe(dir, name string) (*Inputs, error) {
	info, err := store.ReadRun(dir)
	if err != nil {
		return nil, Invalid(err)
	}
	return &Inputs{Host: h, Info: info, Dir: dir, Name: name}, nil
}

// Open opens the run in a directory. Close closes its draws.
func (h *Host) Open(dir, name string) (*Run, error) {
	d, err := results.Open(dir)
	if err != nil {
		return nil, Invalid(err)
	}
	r := h.Wrap(d, plan.Model{})
	r.Dir, r.Name, r.cleanup = dir, name, []func() error{d.Close}
	return r, nil
}

// Wrap returns the run of draws that are open already, and that Close leaves open. m is the model that made them, or
// the zero Model if it has to be loaded from their directory.
func (h *Host) Wrap(d results.Draws, m plan.Model) *Run {
	in := &Inputs{Host: h, Info: d.Run(), Name: d.Run().Model}
	if r := results.ReaderOf(d); r != nil {
		in.Dir, in.Name = r.Dir(), r.Dir()
	}
	if m.Model != nil {
		in.model = &m
	}
	return &Run{Inputs: in, Draws: d}
}

// Close releases what was opened for the run, and removes its temporary directories.
func (r *Run) Close() (err error) {
	for _, f := range slices.Backward(r.cleanup) {
		err = errors.Join(err, f())
	}
	r.cleanup = nil
	return err
}

// TempDir returns a new directory, which Close removes.
func (r *Run) TempDir(pattern string) (string, error) {
	dir, remove, err := r.makeTemp(pattern)
	if err == nil {
		r.cleanup = append(r.cleanup, remove)
	}
	return dir, err
}

// Has reports whether the run's directory holds derived draws of that name, such as store.PosteriorPredictive.
func (in *Inputs) Has(name string) bool {
	return in.Dir != "" && store.Exists(filepath.Join(in.Dir, name))
}

// Derived opens the derived draws of that name, which are closed with the run.
func (r *Run) Derived(name string) (*Run, error) {
	dir := filepath.Join(r.Dir, name)
	d, err := results.Open(dir)
	if err != nil {
		return nil, Invalid(err)
	}
	return r.Adopt(d, plan.Model{}, name), nil
}

// Adopt returns the run of draws that were derived from r, and closes them with it. See Wrap for m, and Role for role.
func (r *Run) Adopt(d results.Draws, m plan.Model, role string) *Run {
	child := r.Wrap(d, m)
	child.SetParent(r.Inputs, role)
	r.cleanup = append(r.cleanup, d.Close, child.Close)
	return child
}

// SetParent records the run that draws were derived from, and their Role.
func (r *Run) SetParent(parent *Inputs, role string) { r.parent, r.role = parent, role }

// Role returns what derived draws are to their parent, by the name of the directory that they have inside it:
// store.PosteriorPredictive, store.Predictions and so on. For other draws it is any other name.
func (r *Run) Role() string {
	if r.role != "" || r.Dir == "" {
		return r.role
	}
	if dir, err := filepath.Abs(r.Dir); err == nil {
		return filepath.Base(dir)
	}
	return filepath.Base(r.Dir)
}

// Reader returns the draws as a run directory. Those in memory are written to a temporary one.
func (r *Run) Reader() (*store.Reader, error) {
	memory, ok := r.Draws.(*results.Memory)
	if !ok {
		return results.ReaderOf(r.Draws), nil
	}
	dir, err := r.TempDir("drey-draws-")
	if err != nil {
		return nil, err
	}
	if err := memory.Save(dir); err != nil {
		return nil, err
	}
	reader, err := store.Open(dir)
	if err == nil {
		r.cleanup = append(r.cleanup, reader.Close)
	}
	return reader, err
}

// Model returns the run's model with its data.
func (in *Inputs) Model() (plan.Model, error) {
	if in.model == nil {
		m, err := in.Load(in)
		if err != nil {
			return m, err
		}
		in.model = &m
	}
	return *in.model, nil
}

// RequireSampled fails for draws that no sampler made.
func (in *Inputs) RequireSampled() error {
	switch {
	case in.Info.Schema.SampleStats:
		return nil
	case in.Dir == "":
		return Invalidf("these draws were made from a run or a model: use those of the posterior itself")
	}
	return Invalidf("%s has draws that were made from a run or a model: name the directory of the run itself", in.Name)
}

// RequireDraws fails for a run without draws, and says how to get some.
func (r *Run) RequireDraws() error {
	if r.Draws.Len(store.Sampling) > 0 {
		return nil
	}
	if r.Dir == "" {
		return errors.New("the posterior has no draws")
	}
	live, ok := r.Draws.(interface{ Live() bool })
	remedy := fmt.Sprintf("%s resume %s goes on with it", r.Command, r.Name)
	switch {
	case r.Info.State == store.Running && (r.Name != r.Dir || ok && live.Live()):
		remedy = "wait until each chain has some"
	case r.Info.State == store.Done:
		remedy = fmt.Sprintf("%s extend %s --draws 1000 adds some", r.Command, r.Name)
	}
	return fmt.Errorf("%s has no draws yet: %s", r.Name, remedy)
}

// RequirePosterior fails unless a sampler made the run, and it has draws.
func (r *Run) RequirePosterior() error {
	if err := r.RequireSampled(); err != nil {
		return err
	}
	return r.RequireDraws()
}
