package store

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// Positions of the columns that every segment starts with; the statistics and the sites follow.
const (
	colChain = iota
	colDraw
	colPhase
	firstColumn
)

// column is one stored quantity of a row: a statistic (a plain Arrow column) or a site (a FixedSizeList).
type column struct {
	name  string // in the Arrow schema
	dtype scalar.Type
	width int  // elements per row
	bytes int  // of the column's part of a row passed to Append
	plain bool // not wrapped in a list
}

// columns returns the columns after chain, draw and phase.
func (s *Schema) columns() []column {
	var out []column
	taken := []string{"chain", "draw", "phase"}
	for _, st := range s.StatSites() {
		out = append(out, column{st.Name, st.DType.Type(), 1, st.DType.Size(), true})
		taken = append(taken, st.Name)
	}
	for i := range s.Sites {
		site := &s.Sites[i]
		name := site.Name
		if slices.Contains(taken, name) {
			name = "site:" + name
		}
		out = append(out, column{name, site.DType.Type(), site.Size(), site.Size() * site.DType.Size(), false})
	}
	return out
}

// siteColumn returns the index in columns() of the i-th site.
func (s *Schema) siteColumn(i int) int { return i + len(s.StatSites()) }

func arrowType(t scalar.Type) arrow.Type {
	switch {
	case t.IsFloat():
		return arrow.Type{Kind: arrow.Float, Bits: t.Bits()}
	case t.IsInt():
		return arrow.Type{Kind: arrow.Int, Bits: t.Bits(), Unsigned: !t.IsSigned()}
	}
	return arrow.Type{Kind: arrow.Bool, Bits: 1}
}

// arrowSchema returns the Arrow schema of a run's segments.
func (s *Schema) arrowSchema() (*arrow.Schema, error) {
	whole, err := json.Marshal(s)
	if err != nil {
		return nil, fmt.Errorf("schema: %w", err)
	}
	fields := []arrow.Field{
		{Name: "chain", Type: arrowType(scalar.I32)},
		{Name: "draw", Type: arrowType(scalar.I64)},
		{Name: "phase", Type: arrow.Type{Kind: arrow.Int, Bits: 8}, Meta: arrow.Metadata{{"values", "0=sampling,1=warmup"}}},
	}
	cols := s.columns()
	sites := cols[len(cols)-len(s.Sites):]
	for i := range cols[:len(cols)-len(sites)] {
		fields = append(fields, arrow.Field{Name: cols[i].name, Type: arrowType(cols[i].dtype)})
	}
	for i := range sites {
		c := &sites[i]
		shape, err1 := json.Marshal(append([]int{}, s.Sites[i].Shape...))
		dims, err2 := json.Marshal(append([]string{}, s.Sites[i].Dims...))
		if err1 != nil || err2 != nil {
			return nil, fmt.Errorf("site %s: shape and dims can't be written", c.name)
		}
		fields = append(fields, arrow.Field{
			Name: c.name,
			Type: arrow.ListOf(c.width, arrowType(c.dtype)),
			Meta: arrow.Metadata{{"shape", string(shape)}, {"dims", string(dims)}},
		})
	}
	return &arrow.Schema{Fields: fields, Meta: arrow.Metadata{{"drey", string(whole)}}}, nil
}
