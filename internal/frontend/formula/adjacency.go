package formula

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/gmrf"
	"github.com/drey-sampler/drey/pkg/model"
)

// The graphs of car(), and the matching of their areas to the data.

// adjacency is the graph of an adjacency file.
type adjacency struct {
	*gmrf.Graph
	file string // as the formula names it
}

func (b *builder) graphOf(f fieldFactor) adjacency {
	return adjacency{b.files.find(graphFile, f.file.name).(*gmrf.Graph), f.file.name}
}

// bindAreas makes all areas of its graph the levels of each column of car(). Areas without rows can then be predicted.
func (b *builder) bindAreas(responses []*response) {
	for _, f := range fieldFactorsOf(responses) {
		if f.call != "car" {
			continue
		}
		c, g := b.groupingFactor(f.columns...), b.graphOf(f)
		if c.field.Levels == nil {
			c.field.Levels, c.graph = g.Areas(), g
			if unknown := c.unknownAreas(b.data()); unknown != nil {
				fail(f.at, "%s", g.lacks(c, unknown))
			}
			b.setLevels(c, g.Areas(), f.at)
			b.noteAreas(c)
		}
		c.closeLevels()
		if unknown := slices.DeleteFunc(slices.Clone(c.levels), g.Has); len(unknown) > 0 {
			fail(f.at, "%s", g.lacks(c, unknown))
		}
	}
}

// unknownAreas returns the values of a column of car() in some data that its graph lacks, or nil.
func (c *column) unknownAreas(data model.Data) []string {
	if c.graph.Graph == nil {
		return nil
	}
	if _, ok := bindColumn(data, c.field); ok { // which also knows 01001 for 1001
		return nil
	}
	a, _ := c.groupsIn(data)
	if unknown := slices.DeleteFunc(slices.Clone(a.Groups), c.graph.Has); len(unknown) > 0 {
		return unknown
	}
	return nil
}

// lacks describes areas that are not in the graph.
func (a adjacency) lacks(c *column, areas []string) string {
	return fmt.Sprintf("%s has %s that %s lacks: %s (the graph has %s): "+
		"correct the spelling, or add them to the file, with their neighbours or as islands",
		c.field.Name, phrase.Count(len(areas), "area"), a.file, phrase.Names(areas), phrase.Names(a.Areas()))
}

// noteAreas reports what is often a mistake in a graph: areas without rows, islands and several components.
func (b *builder) noteAreas(c *column) {
	var facts []string
	empty := slices.Clone(c.levels)
	for level, rows := range b.cellCounts(c) {
		if rows > 0 {
			empty[level] = ""
		}
	}
	if empty = slices.DeleteFunc(empty, func(name string) bool { return name == "" }); len(empty) > 0 {
		facts = append(facts, fmt.Sprintf("%d without rows (%s)", len(empty), phrase.Names(empty)))
	}
	sizes := c.graph.Components()
	connected := len(slices.DeleteFunc(slices.Clone(sizes), func(n int) bool { return n == 1 }))
	if connected > 1 {
		facts = append(facts, fmt.Sprintf("%d separate groups of neighbours", connected))
	}
	if islands := len(sizes) - connected; islands > 0 {
		facts = append(facts, phrase.Count(islands, "island"))
	}
	if facts != nil {
		b.notes = append(b.notes, fmt.Sprintf("%s has %d areas: %s", c.graph.file, len(c.levels), strings.Join(facts, ", ")))
	}
}

// areaAxis returns the gmrf.Axis of a car(), and its number of areas.
func (b *builder) areaAxis(f fieldFactor) (_ expr, size int) {
	c, g := b.groupingFactor(f.columns...), b.graphOf(f)
	name, graph := c.field.Name, b.fileVariable(graphFile, g.file, c)
	if !slices.Equal(c.levels, g.Areas()) { // the column's name is that of the dimension of its levels
		name = graph.String()
	}
	return b.defineOnce(c.field.Name+" areas", call("gmrf.Areas", name, c.expr(), graph)), len(g.Areas())
}
