package model

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Groups is a categorical column (a factor) that assigns each row to a group, such as a city, a year or a patient. Its
// levels may be strings or numbers. The model receives integer codes, from 0 in the sorted order of the levels, for use
// as an index: a.At(d.City). The output is labelled with the levels wherever a plate or a dimension has the column's
// name:
//
//	type Visits struct {
//		City model.Groups `drey:"city"`
//	}
//
//	a := c.Plate("city", d.City.Len()).Sample("a", dist.Normal(mu, tau))
//
// List the levels of an ordered factor in the tag: `drey:"taste,levels=bad|fair|good"`.
type Groups struct {
	tensor.Value // i32
	names        []string
	plate        string // the groups' plate name: the column's name, or the name that several columns share
}

// Panel is a joint distribution of rows that form independent series, one for each group, such as the visits of each
// patient. Cross-validation leaves out whole series.
type Panel interface {
	dist.Sequential
	// By returns the group of each row, or the zero Groups if all rows form one series.
	By() Groups
}

// series returns the groups of an observed site with a Panel distribution, and otherwise the zero Groups.
func (s *Site) series() Groups {
	if p, ok := s.Dist.(Panel); ok && s.Kind == Observed && s.inner == nil && !s.mask.IsValid() && !s.scales.IsValid() {
		return p.By()
	}
	return Groups{}
}

// Len returns the number of groups.
func (g Groups) Len() int { return len(g.names) }

// Names returns the group names, for the Coords of a plate whose name differs from the column's.
func (g Groups) Names() []string { return slices.Clone(g.names) }

// OneHot returns the one-hot encoding: a row for each element, with 1 in the column of its group and 0 elsewhere.
func (g Groups) OneHot() tensor.Value {
	return g.Value.ExpandDims(-1).Eq(tensor.Iota(tensor.I32, 0, g.Len())).Float()
}

// Unnamed returns a note with a suggested fix for each categorical column whose levels label no dimension of the
// output.
func (m *Model) Unnamed(manifest *Manifest) []string {
	var notes []string
	for _, c := range m.Columns {
		telling := false
		for i, name := range c.Groups {
			telling = telling || name != strconv.Itoa(i)
		}
		if m.data.Field(c.Name).Levels != nil {
			continue // levels of an outcome have no dimension
		}
		same := func(names []string) bool { return slices.Equal(names, c.Groups) }
		site := unnamed(manifest, len(c.Groups))
		if telling && site != "" && !slices.ContainsFunc(slices.Collect(maps.Values(manifest.Coords)), same) {
			notes = append(notes, fmt.Sprintf("the elements of %q are numbered, not labelled: if they are the groups of %q, name their plate %[2]q", site, c.Name))
		}
	}
	return notes
}

// unnamed returns the first site in an unlabelled plate of n elements, or "". Event dimensions are not considered.
func unnamed(m *Manifest, n int) string {
	for _, s := range m.Sites {
		for i, dim := range s.Dims {
			plate := slices.ContainsFunc(m.Plates, func(p PlateInfo) bool { return p.Name == dim })
			if plate && s.Shape[i] == n && m.Coords[dim] == nil {
				return s.Name
			}
		}
	}
	return ""
}
