// Package fitted gives post-processing one view of a fitted run: its draws, its model and its data, whether the draws
// are in a run directory or in memory. The command line and the Go library each supply a Host, so that marginal
// effects, forecasts, exports, plots and reports are written once for both.
package fitted

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// Inputs is a run without its draws: its description, its model and its data.
type Inputs struct {
	*Host
	Info *store.Run
	Dir  string // "" for draws in memory
	Name string // what messages call the run; for a run of a cluster it differs from Dir, which is a temporary copy

	model *modeldata.Model // nil until it is needed
	table *Table           // likewise
	given bool             // model came from the caller rather than from Load

	loaded []model.Column // the rows of a streamed run, once LoadRows has read them
}

// Run is a run with its draws, which are posterior or predictive. It is not safe for concurrent use.
type Run struct {
	*Inputs
	Draws results.Draws
	// Origin, if not nil, can make the run's checks.
	Origin *Origin

	parent   *Inputs // of derived draws; if nil, the run in the parent directory, if any
	role     string
	attached map[string]*Run // by role
	cleanup  []func() error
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
	r := h.Wrap(d, modeldata.Model{})
	r.Dir, r.Name, r.cleanup = dir, name, []func() error{d.Close}
	return r, nil
}

// Wrap returns a Run for draws that are already open; Close leaves them open. m is the model that made them, or
// the zero Model if it has to be loaded from their directory.
func (h *Host) Wrap(d results.Draws, m modeldata.Model) *Run {
	in := &Inputs{Host: h, Info: d.Run(), Name: d.Run().Model}
	if r := results.ReaderOf(d); r != nil {
		in.Dir, in.Name = r.Dir(), r.Dir()
	}
	if m.Model != nil {
		in.SetModel(m)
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
func (in *Inputs) Model() (modeldata.Model, error) {
	if in.model == nil {
		m, err := in.Load(in)
		if err != nil {
			return m, err
		}
		in.model = &m
	}
	return *in.model, nil
}

// SetModel sets the result of Model and Traceable.
func (in *Inputs) SetModel(m modeldata.Model) { in.model, in.given = &m, true }

// Traceable returns the run's model in a form that can be traced again: for new data, say, or for its graph.
func (in *Inputs) Traceable() (modeldata.Model, error) {
	if in.given || in.LoadTraceable == nil {
		return in.Model()
	}
	return in.LoadTraceable(in)
}

// FormulaFile is the name of a run's copy of its formula.
const FormulaFile = store.ModelText + "formula"

// IsFormula reports whether the run was fitted from a formula.
func (in *Inputs) IsFormula() bool {
	return Keeps(in.Info, FormulaFile) || in.given && in.model.File.Name == FormulaFile
}

// RequireSampled fails for derived draws and those from a prior.
func (in *Inputs) RequireSampled() error {
	switch {
	case in.Info.Schema.SampleStats:
		return nil
	case in.Dir == "":
		return Invalidf("these draws are not a posterior sample: use the posterior they were derived from")
	}
	return Invalidf("%s is not a posterior sample: name the directory of the run itself", in.Name)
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
	remedy := fmt.Sprintf("%s resume %s continues the run", r.Command, r.Name)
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
