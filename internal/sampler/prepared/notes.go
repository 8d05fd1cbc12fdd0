package prepared

import (
	"slices"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// unsummarisedNotes returns the model's notes, except those on dropped rows, empty cells and weights. A run records
// these, and its summary reports them.
func (m Model) unsummarisedNotes() []string {
	return slices.DeleteFunc(slices.Clone(m.Notes), func(note string) bool {
		return m.Dropped != nil && note == m.Dropped.Note() || slices.Contains(m.EmptyCells, note) ||
			slices.ContainsFunc(m.Weights, func(w model.Weights) bool { return slices.Contains(w.Notes(), note) })
	})
}

func (m Model) storedWeights() (all []store.Weights) {
	for _, w := range m.Weights {
		all = append(all, store.Weights(w))
	}
	return all
}
