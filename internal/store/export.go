package store

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// Selection says which draws to export.
type Selection struct {
	Phase Phase
	Sites []string // in this order; nil means all non-auxiliary sites, in schema order
	Stats bool     // include sample statistics, before the sites; predictive draws have none
	Names Naming   // of the columns of elements; "": as the run has them
}

// Selected returns the arrays that a selection names.
func (r *Reader) Selected(sel Selection) ([]*Array, error) {
	out, taken := []*Array{}, []string{"chain", "draw"} // reserved column names
	if sel.Stats {
		for _, s := range r.run.Schema.StatSites() {
			a, err := r.Stat(s.Name, sel.Phase)
			if err != nil {
				return nil, err
			}
			out, taken = append(out, a), append(taken, s.Name)
		}
	}
	names := sel.Sites
	if names == nil {
		for _, s := range r.run.Schema.Sites {
			if s.Kind != Auxiliary {
				names = append(names, s.Name)
			}
		}
	}
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return nil, fmt.Errorf("site %q is selected twice", name)
		}
		a, err := r.Draws(name, sel.Phase)
		if err != nil {
			return nil, err
		}
		a.renamed, a.names = slices.Contains(taken, name), cmp.Or(sel.Names, a.names)
		out = append(out, a)
	}
	return out, nil
}

// renamedPrefix is added to an exported site whose name collides with another column.
const renamedPrefix = "site:"

// ColumnNames returns an exported array's column names: its labels, or its flat names under ByIndex. A site whose name
// collides with an earlier column, such as chain, becomes site:chain.
func (a *Array) ColumnNames() []string {
	s := a.site
	s.Name = a.ColumnName()
	if a.names == ByIndex {
		return FlatNames(s)
	}
	return Labels(s)
}

// ColumnName returns an exported array's name without indices, prefixed as in ColumnNames.
func (a *Array) ColumnName() string {
	if a.renamed {
		return renamedPrefix + a.site.Name
	}
	return a.site.Name
}

// WriteCSV writes a header, then one line per draw: chain, draw and the elements of the selected sites. Numbers use the
// shortest form that round-trips; non-finite ones are NaN, Inf and -Inf.
func (r *Reader) WriteCSV(w io.Writer, sel Selection) error {
	arrays, err := r.Selected(sel)
	if err != nil {
		return err
	}
	line := []byte("chain,draw")
	for _, a := range arrays {
		for _, name := range a.ColumnNames() {
			line = append(append(line, ','), CSVCell(name)...)
		}
	}
	b := bufio.NewWriterSize(w, writeBuffer)
	if _, err := b.Write(append(line, '\n')); err != nil {
		return fmt.Errorf("export: %w", err)
	}
	err = r.eachRow(arrays, sel.Phase, func(chain, draw int, views []view, row int) error {
		line = strconv.AppendInt(line[:0], int64(chain), 10)
		line = strconv.AppendInt(append(line, ','), int64(draw), 10)
		for k, v := range views {
			width := r.cols[arrays[k].col].width
			for i := row * width; i < (row+1)*width; i++ {
				line = v.appendText(append(line, ','), i, false)
			}
		}
		_, err := b.Write(append(line, '\n'))
		return err
	})
	return finish(b, err)
}

// WriteJSON writes an array with one object per draw and line, whose keys are WriteCSV's columns. NaN and infinities
// are null.
func (r *Reader) WriteJSON(w io.Writer, sel Selection) error {
	arrays, err := r.Selected(sel)
	if err != nil {
		return err
	}
	var keys []string // `,"name":`
	for _, a := range arrays {
		for _, name := range a.ColumnNames() {
			key, err := json.Marshal(name)
			if err != nil {
				return fmt.Errorf("export: %w", err)
			}
			keys = append(keys, ","+string(key)+":")
		}
	}
	b := bufio.NewWriterSize(w, writeBuffer)
	var line []byte
	separator := "[\n"
	err = r.eachRow(arrays, sel.Phase, func(chain, draw int, views []view, row int) error {
		line = append(append(line[:0], separator...), `{"chain":`...)
		separator = ",\n"
		line = strconv.AppendInt(line, int64(chain), 10)
		line = strconv.AppendInt(append(line, `,"draw":`...), int64(draw), 10)
		key := 0
		for k, v := range views {
			width := r.cols[arrays[k].col].width
			for i := row * width; i < (row+1)*width; i++ {
				line = v.appendText(append(line, keys[key]...), i, true)
				key++
			}
		}
		_, err := b.Write(append(line, '}'))
		return err
	})
	end := "\n]\n"
	if separator == "[\n" {
		end = "[]\n"
	}
	if err == nil {
		_, err = b.WriteString(end)
	}
	return finish(b, err)
}

func finish(b *bufio.Writer, err error) error {
	if err == nil {
		err = b.Flush()
	}
	if err != nil {
		return fmt.Errorf("export: %w", err)
	}
	return nil
}

// CSVCell escapes text as a CSV cell. It prefixes an apostrophe to anything that a spreadsheet would interpret as a
// formula.
func CSVCell(s string) string {
	if s != "" && strings.ContainsRune("=+-@\t\r", rune(s[0])) {
		s = "'" + s
	}
	if !strings.ContainsAny(s, ",\"\r\n") {
		return s
	}
	return `"` + strings.ReplaceAll(s, `"`, `""`) + `"`
}

// eachRow calls f for every draw of the common prefix, chain by chain, with the views of the arrays and the row in them.
func (r *Reader) eachRow(arrays []*Array, phase Phase, f func(chain, draw int, views []view, row int) error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	views := make([]view, len(arrays))
	common := r.Len(phase)
	for chain := range r.run.Settings.Chains {
		draw := 0
		err := r.along(phase, chain, 0, common, func(b *extent, row, n int) (err error) {
			for k, a := range arrays {
				if views[k], err = r.whole(b, a.col); err != nil {
					return err
				}
			}
			for i := row; i < row+n; i, draw = i+1, draw+1 {
				if err := f(chain, r.Number(phase, draw), views, i); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// errEnough stops iteration when the consumer breaks out of the loop.
var errEnough = errors.New("enough")

// Table returns the column names and rows that WriteCSV would write, with float64 and bool values. A row is valid only
// until the next one.
func (r *Reader) Table(sel Selection) (names []string, rows iter.Seq2[[]any, error], err error) {
	arrays, err := r.Selected(sel)
	if err != nil {
		return nil, nil, err
	}
	names = []string{"chain", "draw"}
	for _, a := range arrays {
		names = append(names, a.ColumnNames()...)
	}
	row := make([]any, len(names))
	return names, func(yield func([]any, error) bool) {
		err := r.eachRow(arrays, sel.Phase, func(chain, draw int, views []view, at int) error {
			row[0], row[1] = float64(chain), float64(draw)
			k := 2
			for i, v := range views {
				width := r.cols[arrays[i].col].width
				for element := at * width; element < (at+1)*width; element++ {
					if row[k] = v.float(element); v.dtype == scalar.Bool {
						row[k] = row[k] != 0.0
					}
					k++
				}
			}
			if !yield(row, nil) {
				return errEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, errEnough) {
			yield(nil, err)
		}
	}, nil
}
