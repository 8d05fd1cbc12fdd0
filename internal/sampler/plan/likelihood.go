package plan

import (
	"errors"
	"io"

	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// KeepLikelihood adds the program of the model's log likelihood to what a run's directory keeps, so that runs can be compared whose models have
// changed since, or belong to several programs. A program file has it already, and some models have none: those who ask are told why. b is the model's bundle.
func (m Model) KeepLikelihood(b *model.Bundle, inputs []store.Input, copies []store.Copy) ([]store.Input, []store.Copy) {
	if m.File.Whole || m.Rows != nil {
		return inputs, copies
	}
	f, err := b.LogLikelihood(m.Model)
	if err != nil {
		return inputs, copies
	}
	text, err := job.EncodeLikelihood(&b.Manifest, f)
	if err != nil {
		return inputs, copies
	}
	write := func(w io.Writer) error {
		_, err := w.Write(text)
		return err
	}
	return append(inputs, store.Input{Role: "log_likelihood", Name: store.LikelihoodFile, SHA256: digestOf(text)}),
		append(copies, store.Copy{Name: store.LikelihoodFile, Write: write})
}

// SameData returns an error unless the model has the data of a run.
func (m Model) SameData(run *store.Run) error {
	for _, f := range run.Files {
		if f.Role != "data" {
			continue
		}
		digest := ""
		if m.Rows == nil {
			digest = m.digest()
		} else if sum, err := m.Rows.sum(); err != nil {
			return err
		} else {
			digest = sum
		}
		if f.SHA256 != digest {
			return errors.New("the data differ")
		}
	}
	return nil
}
