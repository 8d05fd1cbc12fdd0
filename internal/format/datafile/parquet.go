package datafile

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/parquet"
)

// parseParquet reads the columns of a Parquet file.
func parseParquet(path string, data []byte) (cols Columns, err error) {
	f, err := parquet.Open(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, fmt.Errorf("%s: not a Parquet file: %w", path, err)
	}
	if err := fits(path, parquetSize(f)); err != nil {
		return nil, err
	}
	cols = parquetColumns(f, 0, len(f.Groups), nil)
	cols.errorsIn(path)
	return cols, nil
}

// parquetColumns reads the named columns, or all if names is nil, from the row groups [from, to).
func parquetColumns(f *parquet.File, from, to int, names []string) (cols Columns) {
	before := int64(0)
	for _, group := range f.Groups[:from] {
		before += group.Rows
	}
	seen, fields := map[string]bool{}, arrowFields(f)
	for i := range f.Leaves {
		name := f.Leaves[i].Path[0]
		if pandasIndex(name) || names != nil && !slices.Contains(names, name) {
			continue
		}
		if seen[name] {
			cols.Get(name).unusable(fmt.Errorf("column %s is a structure of several values: store each as a column of its own", name))
			continue
		}
		seen[name] = true
		p := newParquetLeaf(&f.Leaves[i], fields[name])
		p.before = int(before)
		err := p.read(f, i, from, to)
		c := p.col
		c.Name = name
		if err != nil {
			c.unusable(fmt.Errorf("column %s: %w", name, err))
		} else {
			c.noteTimes(p.arrowType)
			c.place = rowPlace(name, c.Shape, p.before)
			c.markNulls(p.before)
		}
		cols = append(cols, c)
	}
	return cols
}

// parquetSize estimates a file's size in memory from its metadata. Repeated values take almost no space on disk.
func parquetSize(f *parquet.File) int64 {
	size := int64(0)
	for _, group := range f.Groups {
		for _, c := range group.Chunks {
			if max(c.Values, c.Uncompressed/8) > 1<<50 || size > 1<<60 { // corrupt or hostile: the sum would overflow
				return math.MaxInt64
			}
			size += max(0, c.Uncompressed, 8*c.Values)
		}
	}
	return size
}

func newParquetLeaf(leaf *parquet.Leaf, field *arrow.Field) *parquetLeaf {
	p := &parquetLeaf{Leaf: leaf, lens: make([]int, leaf.MaxRep), open: make([]int, leaf.MaxRep)}
	if field != nil {
		p.arrowType = &field.Type
	}
	if field != nil && field.Type.Indices != nil {
		// Writers keep the order of a string dictionary. For other types they build a new one, in row order.
		p.sorted = field.Type.IsText() && hasOrder(field)
		p.col.Categories, p.col.Ordinal = []string{}, p.sorted && field.Type.Ordered
	}
	for k := range p.lens {
		p.lens[k] = -1
	}
	return p
}

// read reads leaf column i from the row groups [from, to).
func (p *parquetLeaf) read(f *parquet.File, i, from, to int) error {
	values := int64(0)
	for _, group := range f.Groups[from:to] {
		values += max(0, group.Chunks[i].Values)
	}
	if err := p.begin(int(values)); err != nil {
		return err
	}
	for g := from; g < to; g++ {
		if err := f.Read(g, i, p.page); err != nil {
			return err
		}
	}
	if err := p.closeFrom(0); err != nil {
		return err
	}
	p.col.Shape = []int{p.rows}
	for _, n := range p.lens {
		p.col.Shape = append(p.col.Shape, max(0, n))
	}
	return nil
}

// parquetLeaf assembles a leaf column. Its repetition levels say where lists begin: level 0 starts a row, and level r a
// new element of the list at depth r (Melnik et al. 2010, Dremel, section 4).
type parquetLeaf struct {
	*parquet.Leaf
	arrowType  *arrow.Type                        // the column's Arrow type, if the file records it
	decode     func(x *parquet.Page, i int) error // appends value i of a page
	capacity   int                                // the expected number of values
	number     []byte                             // scratch space for one value
	sorted     bool                               // the dictionary pages list the categories in order
	dictionary *parquet.Page                      // the latest dictionary page
	col        Column
	rows       int
	before     int   // earlier rows of the file, for row numbers in messages
	lens       []int // the list length at each depth; -1 until the first list ends
	open       []int // the elements so far of the open list at each depth
}

// page appends the values of a data page, checking their levels.
func (p *parquetLeaf) page(x *parquet.Page) error {
	if p.sorted && x.Dictionary != nil && x.Dictionary != p.dictionary {
		names := make([]string, len(x.Dictionary.Texts))
		for i, text := range x.Dictionary.Texts {
			names[i] = string(text)
		}
		p.col.addCategories(names)
		p.dictionary = x.Dictionary
	}
	value := 0
	for i := range max(x.N, len(x.Def)) {
		rep := 0
		if x.Rep != nil {
			rep = int(x.Rep[i])
		}
		if err := p.level(rep); err != nil {
			return err
		}
		if x.Def != nil && x.Def[i] != uint32(p.MaxDef) {
			if p.MaxRep > 0 {
				return fmt.Errorf("row %d holds a null or an empty list: %s", p.before+p.rows, nullInListHint)
			}
			p.col.gaps = append(p.col.gaps, p.col.Len())
			p.col.appendZero()
			continue
		}
		if err := p.decode(x, value); err != nil {
			return err
		}
		value++
	}
	return nil
}

// level processes the repetition level of the next value.
func (p *parquetLeaf) level(rep int) error {
	if rep < 0 || rep > p.MaxRep || rep > 0 && p.rows == 0 {
		return fmt.Errorf("row %d: damaged file: repetition level %d", p.before+p.rows, rep)
	}
	if p.rows > 0 {
		if err := p.closeFrom(rep); err != nil {
			return err
		}
	}
	if rep == 0 {
		p.rows++
	} else {
		p.open[rep-1]++
	}
	for k := rep; k < p.MaxRep; k++ {
		p.open[k] = 1
	}
	return nil
}

// closeFrom ends the open lists at depth and below.
func (p *parquetLeaf) closeFrom(depth int) error {
	if p.rows == 0 {
		return nil
	}
	for k := depth; k < p.MaxRep; k++ {
		if p.lens[k] < 0 {
			p.lens[k] = p.open[k]
		}
		if p.lens[k] != p.open[k] {
			return fmt.Errorf("row %d has a list of %d elements where those before it have %d: all lists in a column must have the same length", p.before+p.rows, p.open[k], p.lens[k])
		}
	}
	return nil
}
