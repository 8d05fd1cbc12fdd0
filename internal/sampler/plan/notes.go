package plan

import (
	"fmt"
	"slices"
	"strings"
)

// unsummarisedNotes returns the model's notes, except those on dropped rows and empty cells. A run records these, and
// its summary reports them.
func (m Model) unsummarisedNotes() []string {
	return slices.DeleteFunc(slices.Clone(m.Notes), func(note string) bool {
		dropped := m.Dropped != nil && strings.HasPrefix(note, fmt.Sprintf("dropped %d row", m.Dropped.Count))
		return dropped || slices.Contains(m.EmptyCells, note)
	})
}
