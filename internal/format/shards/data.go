package shards

import (
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// DataOf converts the columns of a file to a model's data. An unusable column becomes its error, which matters only if
// the model uses it.
func DataOf(columns datafile.Columns) dataset.Data {
	data := dataset.Data{}
	for i := range columns {
		c := &columns[i]
		if p := c.Partial; p != nil {
			known := ArrayOf(p)
			known.About = c.About
			data[c.Name] = &dataset.MissingError{Err: c.Err, Known: known}
			continue
		}
		if c.Err != nil {
			data[c.Name] = c.Err
			continue
		}
		a := ArrayOf(c)
		var err error
		if a.Done, err = dataset.ParseTransform(c.Done); err != nil {
			data[c.Name] = err
			continue
		}
		data[c.Name] = a
	}
	return data
}

// ArrayOf converts a usable column.
func ArrayOf(c *datafile.Column) dataset.Array {
	a := dataset.Array{
		Shape: c.Shape, F64: c.F64, I64: c.I64, Bool: c.Bool, Text: c.Strings, Called: c.Called, Words: c.Words,
		Groups: c.Groups, Categories: c.Categories, Ordinal: c.Ordinal, Spelled: c.Spelled, Declared: c.Declaration(),
		Place: c.Places(), Note: c.Note, About: c.About, Files: c.Files,
	}
	if list := c.List; list != nil {
		a.List = func() dataset.Data { return DataOf(list()) }
	}
	if c.IsDates() {
		a.Spelled = c.Spellings
	}
	if c.Strings != nil || c.IsDates() {
		_, a.NotNumber = c.Float64s()
	}
	return a
}

// PartsOf converts a table of files to data that a model reads in parts.
func PartsOf(t *datafile.Table) dataset.Parts { return fileParts{t} }

type fileParts struct{ table *datafile.Table }

func (p fileParts) Rows() []int { return p.table.Rows() }

func (p fileParts) Part(i int, names []string) (dataset.Data, error) {
	columns, err := p.table.Part(i, names)
	if err != nil {
		return nil, err
	}
	return DataOf(columns), nil
}

// SizeOf returns the size of the table that data were read from, or nil if they are no table or come from no file.
func SizeOf(data dataset.Data) *store.TableSize {
	var size *store.TableSize
	for _, x := range data {
		a, _ := x.(dataset.Array)
		if gaps, ok := x.(*dataset.MissingError); ok {
			a = gaps.Known
		}
		if a.Files == 0 { // unusable, or added by a program
			continue
		}
		if len(a.Shape) == 0 {
			return nil
		}
		own := store.TableSize{Rows: a.Shape[0], Files: a.Files}
		if size != nil && *size != own {
			return nil
		}
		size = &own
	}
	return size
}
