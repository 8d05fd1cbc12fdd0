package loo

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Leave-one-group-out cross-validation. The rows of a model.Panel are dependent within a group, so an observation is a
// whole group, and its log likelihood the sum over its rows.

// Groups partitions the rows of a site into observations.
type Groups struct {
	Column string
	Labels []string // in the order of the groups' first rows, so that they do not depend on how a model codes them
	Of     []int    // the group of each row
}

// groupSeries returns the source with the rows of each panel grouped.
func (s *Source) groupSeries() (*Source, error) {
	for i, name := range s.Sites() {
		info := s.manifest.Site(name)
		if info == nil || info.Series == "" {
			continue
		}
		design, err := s.designOf(name)
		if err != nil || design["series"] == nil {
			return s, err
		}
		g, index := &Groups{Column: info.Series}, map[float64]int{}
		for _, code := range design["series"] {
			if _, ok := index[code]; !ok {
				index[code], g.Labels = len(g.Labels), append(g.Labels, s.level(info.Series, int(code)))
			}
			g.Of = append(g.Of, index[code])
		}
		if s, err = s.grouped(i, g); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// level returns the label of a level of a factor, or else its code.
func (s *Source) level(column string, code int) string {
	if levels := s.manifest.Coords[column]; code < len(levels) {
		return levels[code]
	}
	return strconv.Itoa(code)
}

// Grouped returns the source with the rows of a site grouped like those of another model, for a comparison with it. It
// returns s if g is nil, or unless the site has as many independent rows.
func (s *Source) Grouped(site string, g *Groups) (*Source, error) {
	at, err := s.find(site)
	if err != nil {
		return nil, err
	}
	if g == nil || s.groups[at] != nil || !slices.Equal(s.describe(at).Shape, []int{len(g.Of)}) || len(s.Marginalised()) > 0 {
		return s, nil
	}
	return s.grouped(at, g)
}

// grouped sums the log densities of the site at an index within groups. A group counts if all its rows do.
func (s *Source) grouped(at int, g *Groups) (*Source, error) {
	of := make([]int32, len(g.Of))
	for i, group := range g.Of {
		of[i] = int32(group)
	}
	f, err := tensor.TraceLike(s.program, func(args []tensor.Value) []tensor.Value {
		all := s.program.ApplyWith(nil, args...)
		sum := func(x tensor.Value) tensor.Value {
			return tensor.In(x, 0.0).Convert(x.DType()).BroadcastTo(len(g.Labels)).ScatterAdd(0, of, x)
		}
		results := all[resultsPerSite*at:]
		results[0], results[1] = sum(results[0]), sum(results[1].Not().Float()).Eq(0.0)
		return all
	})
	if err != nil {
		return nil, fmt.Errorf("loo: %w", err)
	}
	out := *s
	out.program, out.digest, out.groups = f, "", map[int]*Groups{at: g}
	maps.Copy(out.groups, s.groups)
	return &out, nil
}

// GroupedBy returns the column whose groups are the observations, or "" if the rows are.
func (e *Estimate) GroupedBy() string {
	if e.Groups == nil {
		return ""
	}
	return e.Groups.Column
}

// Rows returns the shape of the site's pointwise log likelihood before any grouping.
func (e *Estimate) Rows() []int {
	if e.Groups != nil {
		return []int{len(e.Groups.Of)}
	}
	return e.Site.Shape
}

// ByRow returns a value for each element of Rows, given one for each element of the site.
func (e *Estimate) ByRow(values []float64) []float64 {
	if e.Groups == nil {
		return values
	}
	out := make([]float64, len(e.Groups.Of))
	for i, group := range e.Groups.Of {
		out[i] = values[group]
	}
	return out
}

// countedRows returns the flat indices in Rows of the unmasked observations.
func (e *Estimate) countedRows() (rows []int) {
	counts := make([]float64, e.Site.Size())
	for _, at := range e.Elements {
		counts[at] = 1
	}
	for row, count := range e.ByRow(counts) {
		if count > 0 {
			rows = append(rows, row)
		}
	}
	return rows
}
