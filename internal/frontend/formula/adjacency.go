package formula

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/gmrf"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The adjacency files of car(). A run keeps each graph as a line of its formula, graph "FILE" "EDGE LIST", so that it
// needs no other file.

// adjacency is the graph of an adjacency file.
type adjacency struct {
	*gmrf.Graph
	file string // as the formula names it
}

const graphPrefix = `graph `

// line returns the graph as a line of a stored formula.
func (a adjacency) line() string {
	return graphPrefix + strconv.Quote(a.file) + " " + strconv.Quote(a.String())
}

// cutGraphs reads the graph lines of a formula, and removes them from its text.
func (f *Formula) cutGraphs() {
	var rest strings.Builder
	for line := range strings.Lines(f.Text) {
		if !strings.HasPrefix(line, graphPrefix+`"`) {
			rest.WriteString(line)
			continue
		}
		var file, edges string
		if _, err := fmt.Sscanf(line, graphPrefix+"%q %q", &file, &edges); err != nil {
			fail(-1, "a line that begins with graph has the name of an adjacency file and its contents, both in quotes")
		}
		g, err := gmrf.ParseGraph(edges)
		if err != nil {
			fail(-1, "the formula's copy of %s: %v", file, err)
		}
		f.graphs = append(f.graphs, adjacency{g, file})
	}
	f.Text = strings.TrimSpace(rest.String())
}

func findGraph(all []adjacency, file string) *gmrf.Graph {
	if i := slices.IndexFunc(all, func(a adjacency) bool { return a.file == file }); i >= 0 {
		return all[i].Graph
	}
	return nil
}

// loadGraphs reads the adjacency files in an expression, unless the formula has a copy. A stored formula must have one.
func (f *Formula) loadGraphs(n *node, stored bool) {
	for _, a := range n.args {
		f.loadGraphs(a, stored)
	}
	if !n.isCall("car") {
		return
	}
	file := parseCAR(n).file
	if findGraph(f.graphs, file.name) != nil {
		return
	}
	if stored {
		fail(file.at, "the run's formula has lost its copy of %s", file.name)
	}
	text, err := os.ReadFile(file.name)
	if pathErr := new(fs.PathError); errors.As(err, &pathErr) {
		fail(file.at, "cannot read the adjacency file %s: %v", file.name, pathErr.Err)
	}
	g, err := gmrf.ParseGraph(string(text))
	if err != nil {
		fail(file.at, "%s: %v", file.name, err)
	}
	f.graphs = append(f.graphs, adjacency{g, file.name})
}

// bindAreas makes all areas of its graph the levels of each column of car(). Areas without rows can then be predicted.
func (b *builder) bindAreas(responses []*response) {
	for _, f := range fieldFactorsOf(responses) {
		if f.call != "car" {
			continue
		}
		c, g := b.groupingFactor(f.columns...), adjacency{findGraph(b.graphs, f.file.name), f.file.name}
		if c.field.Levels == nil {
			c.field.Levels, c.graph = g.Areas(), g
			if unknown := c.unknownAreas(b.data()); unknown != nil {
				fail(f.at, "%s", g.lacks(c, unknown))
			}
			bind([]*column{c}, tensor.F64)
			b.noteAreas(c)
		}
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
	for _, level := range c.numbers {
		empty[int(level)] = ""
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
	c, g := b.groupingFactor(f.columns...), findGraph(b.graphs, f.file.name)
	name, key := c.field.Name, graphPrefix+f.file.name
	if b.defined[key] == nil {
		variable := b.ident(name + " graph")
		b.defined[key] = literal{variable, g}
		source := "`" + g.String() + "`"
		if strings.ContainsAny(g.String(), "`\r\x00\ufeff") {
			source = strconv.Quote(g.String())
		}
		b.globals = append(b.globals, fmt.Sprintf("// %s is the graph of %s.\nvar %[1]s = gmrf.MustParseGraph(%[3]s)\n",
			variable, oneLine(f.file.name), source))
	}
	if !slices.Equal(c.levels, g.Areas()) { // the column's name is that of the dimension of its levels
		name = b.defined[key].String()
	}
	return b.defineOnce(c.field.Name+" areas", call("gmrf.Areas", name, c.expr(), b.defined[key])), len(g.Areas())
}
