package predict

// Keys for the predictions of a run's own rows. A run holds only the columns that its model uses, so the others are read
// from the table that it was fitted to. The model's columns are read with them, and show that the rows are the same.

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/model"
)

const giveTable = "give the table that the run was fitted to with --keep-from"

// keys reads columns of the fitted table for the rows that the model has kept.
type keys struct {
	table    fittedTable
	names    []string
	typed    []string // those of names that files has
	files    *datafile.Verbatim
	shared   []string // the table's columns that the model has
	required []string // those in which a missing value has dropped a row
	rows     int      // that remain
	cursor   cursor   // over names, followed by shared
}

// fittedTable is a *datafile.Table, or columns in memory.
type fittedTable interface {
	Names() []string
	Rows() []int
	Part(i int, names []string) (datafile.Columns, error)
}

// wholeTable is a table of one part.
type wholeTable struct {
	datafile.Columns
	rows int
}

func (t wholeTable) Rows() []int { return []int{t.rows} }

func (t wholeTable) Part(int, []string) (datafile.Columns, error) { return t.Columns, nil }

// openKeys returns the keys that the options ask for, or nil. m is the run's model.
func openKeys(run *fitted.Run, m modeldata.Model, o Options) (*keys, error) {
	switch {
	case o.Keep == nil && o.KeepFrom != nil:
		return nil, fitted.Invalidf("--keep-from is the table for --keep: name its columns too")
	case o.Keep == nil:
		return nil, nil
	case o.Data != nil:
		return nil, fitted.Invalidf("--keep is for a run's own rows: predictions for new rows have all their columns")
	case o.KeepFrom == nil:
		return nil, fitted.Invalidf("--keep: the run has only its model's columns, and records no files with the others: " + giveTable)
	}
	table, err := openFitted(o.KeepFrom)
	if err != nil {
		return nil, err
	}
	k := &keys{table: table}
	for _, name := range o.Keep {
		if found := slices.Contains(table.Names(), name); !found && o.KeepFrom.IsSpool {
			return nil, fitted.Invalidf("--keep: the run's copy of its stream has no column %q: "+giveTable, name)
		} else if !found {
			return nil, fitted.Invalidf("--keep: the table has no column %q%s", name, spelling.DidYouMean(name, table.Names()))
		}
		if !slices.Contains(k.names, name) {
			k.names = append(k.names, name)
		}
	}
	if files, ok := table.(*datafile.Table); ok {
		if k.files, err = files.Verbatim(); err != nil {
			return nil, fitted.Invalidf("--keep: %w", err)
		}
		k.typed = slices.DeleteFunc(slices.Clone(k.names), func(name string) bool { return !slices.Contains(k.files.Names, name) })
	}
	if err := k.match(run, m); err != nil {
		return nil, err
	}
	k.cursor = cursor{parts: len(table.Rows()), read: k.read}
	return k, nil
}

// openFitted opens a table in parts, if it has any.
func openFitted(given *NewData) (fittedTable, error) {
	if given.Open != nil {
		if table, err := given.Open(); err == nil {
			return table, nil
		} else if !errors.Is(err, datafile.ErrWhole) {
			return nil, fitted.Invalidf("--keep: %w: "+giveTable, err)
		}
	}
	_, columns, err := given.read()
	whole := wholeTable{Columns: columns}
	for i := range columns {
		if shape := columns[i].Known().Shape; len(shape) > 0 {
			whole.rows = max(whole.rows, shape[0])
		}
	}
	return whole, err
}

// match finds the model's columns in the table, and compares the number of rows.
func (k *keys) match(run *fitted.Run, m modeldata.Model) error {
	rows := 0
	for _, n := range k.table.Rows() {
		rows += n
	}
	if size := run.Info.Table; size != nil && size.Rows != rows {
		return fitted.Invalidf("--keep: the run was fitted to %d rows, and the table has %d: "+giveTable, size.Rows, rows)
	}
	if dropped := run.Info.DroppedRows; dropped != nil {
		rows -= dropped.Count
		for _, column := range dropped.Columns {
			name, ok := k.nameOf(column)
			if !ok {
				return fitted.Invalidf("--keep: the table lacks the model's column %s: "+giveTable, column)
			}
			k.required = append(k.required, name)
		}
	}
	for _, c := range m.Columns {
		if name, ok := k.nameOf(c.Name); ok && slices.Equal(c.Shape, []int{rows}) && !slices.Contains(k.shared, name) {
			k.shared = append(k.shared, name)
		}
	}
	if !slices.ContainsFunc(m.Columns, func(c model.Column) bool { return len(c.Shape) > 0 && c.Shape[0] == rows }) {
		return fitted.Invalidf("--keep: the model has no data with the table's %d rows: "+giveTable, rows)
	}
	if k.shared == nil {
		run.Notef("The table has no column of the model, so the order of its rows could not be checked.")
	}
	k.rows = rows
	return nil
}

// nameOf returns the table's name of a model's column.
func (k *keys) nameOf(column string) (string, bool) {
	names := k.table.Names()
	if slices.Contains(names, column) {
		return column, true
	}
	i := slices.IndexFunc(names, func(name string) bool { return formula.NormalisedName(name) == formula.NormalisedName(column) })
	if i < 0 {
		return "", false
	}
	return names[i], true
}

// read is cursor.read.
func (k *keys) read(part int) (out []Column, rows []int, err error) {
	size := k.table.Rows()[part]
	untyped := slices.DeleteFunc(slices.Clone(k.names), func(name string) bool { return slices.Contains(k.typed, name) })
	wanted := slices.Compact(slices.Sorted(slices.Values(slices.Concat(untyped, k.shared, k.required))))
	columns, err := k.table.Part(part, append([]string{}, wanted...)) // nil would mean all
	if err != nil || size == 0 {
		return nil, nil, err
	}
	for _, name := range wanted {
		col := columns.Get(name).Known()
		if col.Err != nil {
			return nil, nil, col.Err
		}
		if col.Len() != size {
			return nil, nil, fmt.Errorf("column %s does not have one value per row", name)
		}
	}
	stored, err := k.files.Part(part, k.typed)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range k.names {
		c := Column{Name: name}
		if i := slices.Index(k.typed, name); i >= 0 {
			c.stored = stored[i]
		} else {
			vector := *columns.Get(name).Known()
			vector.Shape = []int{size}
			c, _ = dataColumn(&vector, size)
		}
		out = append(out, c)
	}
	for _, name := range k.shared {
		c, err := witness(columns.Get(name).Known())
		if err != nil {
			return nil, nil, err
		}
		out = append(out, c)
	}
	keep := slices.Repeat([]bool{true}, size)
	for _, name := range k.required {
		shards.ArrayOf(columns.Get(name).Known()).MarkMissing(keep)
	}
	return out, rowsWhere(keep), nil
}

// witness returns a column as sameRows needs it: numbers, if it has them, and cells that differ wherever levels do.
func witness(col *datafile.Column) (Column, error) {
	cells, err := col.Spellings()
	c := Column{Name: col.Name, Cells: cells, Values: slices.Repeat([]float64{math.NaN()}, len(cells))}
	if col.F64 != nil && col.Called == nil {
		c.Values = col.F64
	} else if col.I64 != nil && col.Called == nil {
		c.Values = fitted.Original(col)
	}
	return c, err
}

// next returns the keys of the following rows. data are the model's columns for those rows.
func (k *keys) next(data datafile.Columns, rows int) ([]Column, error) {
	columns, err := k.cursor.next(rows)
	if errors.Is(err, errNoMoreRows) {
		return nil, fitted.Invalidf("--keep: the table has fewer complete rows than the run has predictions: " + giveTable)
	} else if err != nil {
		return nil, fitted.Invalidf("--keep: %w", err)
	}
	for i := range data {
		own := data[i].Known()
		name, _ := k.nameOf(own.Name)
		if c := named(columns[len(k.names):], name); c != nil && own.Len() == rows && !sameRows(c, own) {
			return nil, fitted.Invalidf("--keep: column %s of the table is not the run's, or has another order: "+giveTable, name)
		}
	}
	return columns[:len(k.names)], nil
}

// sameRows reports whether a model's column can have come from a table's, row by row. A model may recode and transform
// its data, so values are not compared: equal cells must give equal values, and numbers must keep their order.
func sameRows(table *Column, own *datafile.Column) bool {
	values := own.F64
	if values == nil {
		values = fitted.Original(own)
	}
	if values == nil {
		return true
	}
	valueOf := map[string]float64{}
	var numbers []int
	for row, cell := range table.Cells {
		if cell == "" || math.IsNaN(values[row]) { // the model imputes it
			continue
		}
		if earlier, ok := valueOf[cell]; ok && earlier != values[row] {
			return false
		}
		valueOf[cell] = values[row]
		if !math.IsNaN(table.Values[row]) && own.Groups == nil {
			numbers = append(numbers, row)
		}
	}
	slices.SortFunc(numbers, func(a, b int) int {
		return cmp.Or(cmp.Compare(table.Values[a], table.Values[b]), cmp.Compare(values[a], values[b]))
	})
	const rounding = 1e-6 // a few units in the last place of f32
	for i := 1; i < len(numbers); i++ {
		below, above := values[numbers[i-1]], values[numbers[i]]
		if below-above > rounding*math.Abs(above) {
			return false
		}
	}
	return true
}
