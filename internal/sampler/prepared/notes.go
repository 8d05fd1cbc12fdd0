package prepared

import "slices"

// unsummarisedNotes returns the model's notes, except those on dropped rows and empty cells. A run records these, and
// its summary reports them.
func (m Model) unsummarisedNotes() []string {
	return slices.DeleteFunc(slices.Clone(m.Notes), func(note string) bool {
		return m.Dropped != nil && note == m.Dropped.Note() || slices.Contains(m.EmptyCells, note)
	})
}
