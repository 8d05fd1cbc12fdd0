package modeldata

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/meter"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Debugger describes a model in terms of its source text. Stan programs have one.
type Debugger interface {
	// Loops returns a line for each loop that says how it runs.
	Loops() []string
	// Files returns the names of the source files, indexed as in cost.SourceLimit. The main file's is "".
	Files() []string
	// Lines attributes the log density to the lines of the source.
	Lines(m *model.Manifest) (*meter.Attribution, error)
	// Profiles attributes it to the profile blocks. It returns nil if there are none.
	Profiles(m *model.Manifest) (*meter.Attribution, error)
	// Rejects reports whether the model has a reject statement.
	Rejects() bool
	// Watch returns a function of the position, f64[dimension], or nil if the model neither prints nor rejects. read
	// turns its results into the lines printed up to the first rejection, and the place and text of that rejection, which
	// are empty if there is none. generated says whether the generated quantities run too.
	Watch(m *model.Manifest, generated bool) (
		f *tensor.Func, read func([]*tensor.Array) (printed []string, place, text string), err error)
}

// Sources returns the names of the model's source files, as in job.Job.
func (m Model) Sources() []string {
	switch {
	case m.Restored != nil:
		return m.Restored.Sources
	case m.Debugger == nil:
		return nil
	}
	files := slices.Clone(m.Debugger.Files())
	files[0] = m.File.Source
	return files
}
