package datafile

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// noPartition is what Hive calls the folder of rows without a value.
const noPartition = "__HIVE_DEFAULT_PARTITION__"

// partitions are columns that the folders of a table have in their names: those of sales/year=2024/city=Graz/part-0.parquet are year and city. DuckDB,
// Spark and Arrow write tables so, and leave these columns out of the files.
type partitions struct {
	files   []string
	columns Columns // with an element for each file
}

// partitionsOf returns the columns that the folders right above files are named after.
func partitionsOf(files []string) partitions {
	var names []string
	values := map[string][]*string{} // by name, for each file
	for i, file := range files {
		for dir := filepath.Dir(file); ; dir = filepath.Dir(dir) {
			name, value, ok := partition(filepath.Base(dir))
			if !ok {
				break
			}
			if values[name] == nil {
				names, values[name] = append(names, name), make([]*string, len(files))
			}
			values[name][i] = &value
		}
	}
	slices.Sort(names)
	out := partitions{files: files}
	for _, name := range names {
		out.columns = append(out.columns, partitionColumn(name, values[name], files))
	}
	return out
}

// partition returns the column and the value that a folder is named after.
func partition(folder string) (name, value string, ok bool) {
	name, value, ok = strings.Cut(folder, "=")
	return unescape(name), unescape(value), ok && name != "" && value != ""
}

// unescape returns a text in which %20 and the like stand for what a folder's name can't have.
func unescape(s string) string {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '%' && i+2 < len(s) {
			if code, err := strconv.ParseUint(s[i+1:i+3], 16, 8); err == nil {
				b.WriteByte(byte(code))
				i += 2
				continue
			}
		}
		b.WriteByte(s[i])
	}
	return b.String()
}

// partitionColumn returns a column of what folders are called: integers, numbers or truth values where all are, as in a table of text.
func partitionColumn(name string, values []*string, files []string) Column {
	c := Column{Name: name, Shape: []int{len(values)}}
	var known []string
	for i, value := range values {
		switch {
		case value == nil:
			c.unusable(fmt.Errorf("%s: has no column %s, as the folders of other parts have", files[i], name))
			return c
		case *value == noPartition:
			c.gaps = append(c.gaps, i)
		default:
			known = append(known, *value)
		}
	}
	if ints, ok := each(known, func(s string) (int64, error) { return strconv.ParseInt(s, 10, 64) }); ok {
		c.I64 = spread(ints, c.gaps)
	} else if numbers, ok := each(known, parseFloat); ok {
		c.F64 = spread(numbers, c.gaps)
	} else if truths := (Column{Strings: known}); truths.toBool("true", "false") {
		c.Bool, c.Words = spread(truths.Bool, c.gaps), truths.Words
	} else {
		c.Strings = spread(known, c.gaps)
	}
	return c
}

// each returns what parse makes of texts, if it can do that with all and keeps different ones apart, as 1.1 and 1.10.
func each[T comparable](texts []string, parse func(string) (T, error)) ([]T, bool) {
	out, spelled := make([]T, len(texts)), map[T]string{}
	for i, s := range texts {
		var err error
		if out[i], err = parse(s); err != nil || spelled[out[i]] != "" && spelled[out[i]] != s {
			return nil, false
		}
		spelled[out[i]] = s
	}
	return out, true
}

// add gives the columns of file i, or of a part of it, those of its folders, unless it has them itself. Of names nil means all.
func (p partitions) add(cols Columns, i, rows int, names []string) Columns {
	for k := range p.columns {
		c := &p.columns[k]
		if cols.Get(c.Name) == nil && (names == nil || slices.Contains(names, c.Name)) {
			cols = append(cols, c.repeated(i, rows))
			cols[len(cols)-1].in(p.files[i])
		}
	}
	return cols
}

// widen gives file i of a table the columns of its folders.
func (p partitions) widen(f *tableFile, i int) {
	if len(p.columns) == 0 {
		return
	}
	whole, read := f.heads, f.read
	for _, c := range p.add(whole, i, 1, nil)[len(whole):] {
		f.heads = append(f.heads, c.head())
	}
	f.read = func(part int, names []string) (Columns, error) {
		cols, err := read(part, names)
		if err != nil {
			return nil, err
		}
		folders := partitions{p.files, slices.DeleteFunc(slices.Clone(p.columns), func(c Column) bool { return whole.Get(c.Name) != nil })}
		return folders.add(cols, i, f.rows[part], names), nil
	}
}

// repeated returns a column of so many rows that all have element i.
func (c *Column) repeated(i, rows int) Column {
	if c.Err != nil {
		return *c
	}
	out := Column{Name: c.Name, Shape: []int{rows}, Words: c.Words}
	if slices.Contains(c.gaps, i) {
		for range rows {
			out.gaps = append(out.gaps, out.Len())
			out.F64 = append(out.F64, 0)
		}
		out.withGaps(out.gaps, fmt.Errorf("column %s: the folder has no value for it", c.Name))
		return out
	}
	switch {
	case c.I64 != nil:
		out.I64 = slices.Repeat(c.I64[i:i+1], rows)
	case c.F64 != nil:
		out.F64 = slices.Repeat(c.F64[i:i+1], rows)
	case c.Bool != nil:
		out.Bool = slices.Repeat(c.Bool[i:i+1], rows)
	default:
		out.Strings = slices.Repeat(c.Strings[i:i+1], rows)
	}
	out.place = rowPlace(c.Name, out.Shape, 0)
	return out
}

// rows returns how many rows a table has, by the first column that can be used.
func (cs Columns) rows() int {
	for i := range cs {
		if c := cs[i].known(); c.Err == nil && len(c.Shape) > 0 {
			return c.Shape[0]
		}
	}
	return 0
}
