package export

import (
	"encoding/json"
	"io"
	"slices"

	"github.com/drey-sampler/drey/internal/format/xlsx"
)

// Table is a small table of estimates, such as marginal means or contrasts.
type Table interface {
	json.Marshaler
	WriteCSV(io.Writer) error
	// Cells returns the columns of the CSV file. A cell is a string, a float64, a bool, or nil if it is empty.
	Cells() (header []string, rows [][]any)
	// AllNotes returns the sentences that belong below the table.
	AllNotes() []string
}

// IsTablePath reports whether SaveTable writes the format that a file's extension names.
func IsTablePath(path string) bool {
	return slices.Contains([]string{"csv", "json", "xlsx"}, FormatOf(path))
}

// SaveTable writes a table to a file, as JSON, as a workbook with a second sheet for the notes, or else as CSV.
func SaveTable(path string, t Table) error {
	return WriteFile(path, func(w io.Writer) error {
		switch FormatOf(path) {
		case "json":
			return json.NewEncoder(w).Encode(t)
		case "xlsx":
			header, rows := t.Cells()
			sheets := []xlsx.Sheet{{Name: "estimates", Header: header, Names: true, Rows: xlsx.Table(rows)}}
			var notes [][]any
			for _, note := range t.AllNotes() {
				notes = append(notes, []any{note})
			}
			if notes != nil {
				sheets = append(sheets, xlsx.Sheet{Name: "notes", Rows: xlsx.Table(notes)})
			}
			return xlsx.Write(w, sheets)
		}
		return t.WriteCSV(w)
	})
}
