package summary

import (
	"bufio"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/xlsx"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/screen"
)

// FileFormats are the file extensions that WriteFile supports.
var FileFormats = []string{"csv", "xlsx"}

// WriteFile writes the parameters at full precision, as CSV or as a workbook with a second sheet about the run. Rows
// are in the model's order unless v sorts them. Unknown values are empty cells.
func WriteFile(w io.Writer, format string, s *results.Summary, v View) error {
	if v.Sort == Worst || v.Sort == "" {
		v.Sort = Model
	}
	v.File = true
	rows, err := selectRows(s, &v, 0)
	if err != nil {
		return err
	}
	header, table := []string{"parameter"}, [][]any{}
	columns := columnsOf(s)
	for _, col := range columns {
		header = append(header, col.name)
	}
	for _, p := range rows.rows {
		row := []any{p.Label}
		for _, col := range columns {
			row = append(row, cellValue(&col, p))
		}
		table = append(table, row)
	}
	if format == "csv" {
		return writeCSV(w, header, table)
	}
	run := [][]any{{strings.Join(about(s, &v), " ")}}
	for _, sentence := range NotesWithHelp(s) {
		run = append(run, []any{sentence})
	}
	return xlsx.Write(w, []xlsx.Sheet{{Name: "summary", Header: header, Names: true, Rows: xlsx.Table(table)}, {Name: "run", Rows: xlsx.Table(run)}})
}

// cellValue returns a float64, a string for an infinity, or nil for an unknown value.
func cellValue(col *column, p *results.Parameter) any {
	x, has := col.of(p)
	switch {
	case !has || math.IsNaN(x):
		return nil
	case math.IsInf(x, 0):
		return format{}.text(x)
	}
	return x
}

func writeCSV(w io.Writer, header []string, table [][]any) error {
	b := bufio.NewWriter(w)
	b.WriteString(strings.Join(header, ",") + "\n")
	for _, row := range table {
		for i, cell := range row {
			if i > 0 {
				b.WriteByte(',')
			}
			switch x := cell.(type) {
			case string:
				b.WriteString(store.CSVCell(screen.Printable(x)))
			case float64:
				b.WriteString(strconv.FormatFloat(x, 'g', -1, 64))
			}
		}
		b.WriteByte('\n')
	}
	if err := b.Flush(); err != nil { // reports the first write error too
		return fmt.Errorf("summary: %w", err)
	}
	return nil
}
