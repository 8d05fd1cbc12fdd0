package modeldata

import (
	"errors"

	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// KeepLikelihood adds the model's log likelihood program to the files in a run's directory. Runs can then be compared
// even if their models have changed or live in different programs. It does nothing for a program file, which already
// has one, or for a model without one, where the error appears on use. b is the model's bundle.
func (m Model) KeepLikelihood(b *model.Bundle, inputs []store.Input, copies []store.Copy) ([]store.Input, []store.Copy) {
	if m.File.Whole || m.Rows != nil {
		return inputs, copies
	}
	f, err := b.LogLikelihood(m.Model)
	if err != nil {
		return inputs, copies
	}
	text, err := job.EncodeLikelihood(&b.Manifest, f, m.ScoreDesign())
	if err != nil {
		return inputs, copies
	}
	return Keep(inputs, copies, "log_likelihood", store.LikelihoodFile, plan.Document{Text: text})
}

// ScoreDesign returns the program of model.Model.Design, which tells comparisons what the log likelihood measures. It
// is nil if it can't be traced, and for a Stan program, whose log_lik it would not describe.
func (m Model) ScoreDesign() *tensor.Func {
	if m.Language == model.Stan {
		return nil
	}
	f, err := m.Design()
	if err != nil {
		return nil
	}
	return f
}

// SameData returns an error unless the model has the same data as a run.
func (m Model) SameData(run *store.Run) error {
	for _, f := range run.Files {
		if f.Role != "data" {
			continue
		}
		digest := ""
		if m.Rows == nil {
			digest = m.digest()
		} else if sum, err := m.Rows.sum(); err != nil {
			return m.readError(err)
		} else {
			digest = sum
		}
		if f.SHA256 != digest && m.ChangedFiles != "" {
			return errors.New("the data differ: " + m.ChangedFiles + "; restore the files, or fit the model again")
		} else if f.SHA256 != digest {
			return errors.New("the data differ")
		}
	}
	return nil
}
