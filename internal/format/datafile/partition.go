package datafile

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/lakehouse"
	"github.com/drey-sampler/drey/internal/text/numeral"
)

// noPartition is Hive's folder value for null.
const noPartition = "__HIVE_DEFAULT_PARTITION__"

// partitions holds the columns of Hive-style partitioning, which are encoded in folder names: year and city for
// sales/year=2024/city=Graz/part-0.parquet. DuckDB, Spark and Arrow write tables this way and omit these columns from
// the files.
type partitions struct {
	files   []string
	columns Columns // one element per file
}

// partitionsOf returns the partition columns of some files. The folders within a Delta table that has a schema mean nothing.
func (o Options) partitionsOf(files []string, schemas map[int]*fileSchema) partitions {
	var names []string
	values := map[string][]*string{} // by name, for each file
	for i, file := range files {
		dir := filepath.Dir(file)
		for k := 0; schemas[i] != nil && k < schemas[i].Depth && dir != filepath.Dir(dir); k++ {
			dir = filepath.Dir(dir)
		}
		for ; ; dir = filepath.Dir(dir) {
			name, value, ok := lakehouse.Partition(filepath.Base(dir))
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
		out.columns = append(out.columns, o.partitionColumn(name, values[name], files))
	}
	return out
}

// partitionColumn converts partition values to a column, inferring its type as for a text table.
func (o Options) partitionColumn(name string, values []*string, files []string) Column {
	texts := make([]string, len(values)) // "" for a missing value
	for i, value := range values {
		if value == nil {
			c := Column{Name: name}
			c.Unusable(fmt.Errorf("%s: has no column %s, unlike the folders of other parts", files[i], name))
			return c
		}
		if *value != noPartition {
			texts[i] = *value
		}
	}
	if o.Untyped {
		c, _ := plainPartitions(name, texts)
		return c
	}
	return typedPartitions(name, texts)
}

// plainPartitions returns the first of integers, numbers, Booleans and text that fits all values, and those that are not missing.
func plainPartitions(name string, texts []string) (c Column, known []string) {
	c = Column{Name: name, Shape: []int{len(texts)}}
	for i, text := range texts {
		if text == "" {
			c.Gaps = append(c.Gaps, i)
		} else {
			known = append(known, text)
		}
	}
	if ints, ok := parseAll(known, func(s string) (int64, error) { return strconv.ParseInt(s, 10, 64) }); ok {
		c.I64 = column.InsertZeros(ints, c.Gaps)
	} else if numbers, ok := parseAll(known, column.ParseFloat); ok {
		c.F64 = column.InsertZeros(numbers, c.Gaps)
	} else if truths := (Column{Strings: known}); truths.ToBool("true", "false") {
		c.Bool, c.Words = column.InsertZeros(truths.Bool, c.Gaps), truths.Words
	} else {
		c.Strings = texts
	}
	return c, known
}

// typedPartitions adds to plainPartitions the rules for codes, missing values, long numbers, yes and no, and dates. A
// folder's name does not say whether its writer had numbers or text, so a note reports the choice.
func typedPartitions(name string, texts []string) Column {
	about := "column " + name + " of the data is in the names of folders, "
	if i := slices.IndexFunc(texts, numeral.IsCode); i >= 0 {
		c, _ := plainPartitions(name, texts)
		if c.Strings == nil {
			c.About = about + "and is read as text, since " + column.Quote(texts[i]) + " has a leading zero"
		}
		c.I64, c.F64, c.Strings, c.Declared = nil, nil, texts, column.DeclaredText
		return c
	}
	cleared, missing := slices.Clone(texts), ""
	for i, text := range texts {
		if text != "" && column.IsMissing(text) {
			cleared[i], missing = "", text
		}
	}
	c, known := plainPartitions(name, cleared)
	if isNumeric := len(known) > 0 && (c.I64 != nil || c.F64 != nil); missing != "" && !isNumeric {
		c, _ = plainPartitions(name, texts) // NA may be North America, and null has a folder of its own
		return c
	}
	if truths := (Column{Strings: known}); c.Strings != nil && truths.ToBool("yes", "no") {
		c.Strings, c.Bool, c.Words = nil, column.InsertZeros(truths.Bool, c.Gaps), truths.Words
		c.NoteYes()
	} else if days, ok := parseAll(known, parseDay); c.Strings != nil && ok {
		c.Strings = nil
		for _, day := range column.InsertZeros(days, c.Gaps) {
			c.AddDate(day, 0)
		}
	}
	if c.Strings != nil || len(known) == 0 {
		return c
	}
	if c.F64 != nil && !c.IsDates() {
		c.Spelled = func() ([]string, error) { return cleared, nil }
	}
	if missing != "" {
		c.Called = texts // a run that has such a level still predicts for it
		c.About = about + "and " + column.Quote(missing) + " is taken for a missing value"
	} else if c.Bool == nil && !c.IsDates() {
		c.About = about + "and is read as numbers"
	}
	return c
}

// parseDay parses a date as Hive's partitioning writes it, into days since 1970.
func parseDay(text string) (int64, error) {
	at, err := time.Parse(time.DateOnly, text)
	return at.Unix() / 86400, err
}

// parseAll parses all texts. It fails if one does not parse, or if two different ones, such as 1.1 and 1.10, have the
// same value.
func parseAll[T comparable](texts []string, parse func(string) (T, error)) ([]T, bool) {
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

// add appends the partition columns of file i that cols lacks, repeated over rows. If names is not nil, only those are
// added.
func (p partitions) add(cols Columns, i, rows int, names []string) Columns {
	for k := range p.columns {
		c := &p.columns[k]
		if cols.Get(c.Name) == nil && (names == nil || slices.Contains(names, c.Name)) {
			cols = append(cols, c.Repeated(i, rows))
			cols[len(cols)-1].SetFile(p.files[i])
		}
	}
	return cols
}

// widen adds the partition columns to file i of a table.
func (p partitions) widen(f *column.File, i int) {
	if len(p.columns) == 0 {
		return
	}
	whole, read := f.Heads, f.Read
	for _, c := range p.add(whole, i, 1, nil)[len(whole):] {
		f.Heads = append(f.Heads, c.Head())
	}
	f.Read = func(part int, names []string) (Columns, error) {
		cols, err := read(part, names)
		if err != nil {
			return nil, err
		}
		folders := partitions{p.files, slices.DeleteFunc(slices.Clone(p.columns), func(c Column) bool { return whole.Get(c.Name) != nil })}
		return folders.add(cols, i, f.Rows[part], names), nil
	}
}
