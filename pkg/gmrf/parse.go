package gmrf

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/text/delimited"
)

// ParseGraph reads the contents of an adjacency file. It recognises four formats:
//
//   - An edge list in CSV format, with each pair of neighbours once or all in both directions. An island has a row of
//     its own, without a neighbour.
//   - A symmetric matrix of 0 and 1 in CSV format, with the areas' names in its header, its first column or both.
//     Without names, the areas are numbered from 1.
//   - INLA's .graph and GeoDa's .gal: the number of areas, then each area with its number of neighbours and their
//     names.
//
// Errors name the line. A graph that is not symmetric, has weights or makes an area its own neighbour is an error.
func ParseGraph(text string) (*Graph, error) {
	lines, first := delimited.Lines(text)
	if first < 0 {
		return nil, errors.New("the file is empty")
	}
	for i, line := range lines {
		lines[i] = strings.TrimRight(line, "\r") // or a name that spans lines would lose one on each reading
	}
	var l listing
	var err error
	if n, ok := areaCount(lines[first]); ok {
		err = l.readNeighbourLists(lines, first, n)
	} else {
		err = l.readTable(lines, first)
	}
	if err != nil {
		return nil, err
	}
	return l.graph()
}

// MustParseGraph is like ParseGraph, but panics on an error. It is for package-level variables.
func MustParseGraph(text string) *Graph {
	g, err := ParseGraph(text)
	if err != nil {
		panic("gmrf: " + err.Error())
	}
	return g
}

// listing is a graph as a file states it.
type listing struct {
	areas    []string // may omit those that have arcs
	arcs     []arc
	oneSided bool // the format allows each pair to be listed once
}

// arc says that from has the neighbour to.
type arc struct {
	from, to string
	line     int
}

// graph checks the arcs for self-loops and symmetry, and builds the graph.
func (l *listing) graph() (*Graph, error) {
	pairs, listed := make([][2]string, len(l.arcs)), make(map[[2]string]bool, len(l.arcs))
	for i, a := range l.arcs {
		if a.from == a.to {
			return nil, delimited.AtLine(a.line, "area %q is its own neighbour: remove that entry", a.from)
		}
		pairs[i] = [2]string{a.from, a.to}
		listed[pairs[i]] = true
	}
	mutual := func(a arc) bool { return listed[[2]string{a.to, a.from}] }
	lone, both := slices.IndexFunc(l.arcs, func(a arc) bool { return !mutual(a) }), slices.IndexFunc(l.arcs, mutual)
	if lone < 0 || l.oneSided && both < 0 {
		return NewGraph(pairs, l.areas...)
	}
	a, hint := l.arcs[lone], ""
	if l.oneSided {
		hint = fmt.Sprintf("; list each pair once, or all in both directions like that of line %d", l.arcs[both].line)
	}
	return nil, delimited.AtLine(a.line, "the graph is not symmetric: %q has the neighbour %q, but not the reverse%s", a.from, a.to, hint)
}

// areaCount reads the first line of a neighbour list: the number of areas, or GeoDa's "0 number layer variable".
func areaCount(line string) (n int, ok bool) {
	words := strings.Fields(line)
	if len(words) >= 3 && words[0] == "0" && !isNumber(words[len(words)-1]) {
		words = words[1:2]
	}
	n, err := strconv.Atoi(words[0])
	return n, err == nil && len(words) == 1
}

// readNeighbourLists reads the n records after the header. INLA and GeoDa differ only in where they break lines.
func (l *listing) readNeighbourLists(lines []string, header, n int) error {
	type word struct {
		text string
		line int
	}
	var words []word
	for i := header + 1; i < len(lines); i++ {
		for _, text := range strings.Fields(lines[i]) {
			words = append(words, word{text, i + 1})
		}
	}
	hasRecord := map[string]bool{}
	for len(words) > 0 {
		area, count := words[0], -1
		if len(words) > 1 {
			if k, err := strconv.Atoi(words[1].text); err == nil && k <= len(words)-2 {
				count = k
			}
		}
		if count < 0 {
			return delimited.AtLine(area.line, "area %q must be followed by its number of neighbours and as many names", area.text)
		}
		if last := words[1+count]; len(words) > 2+count && words[2+count].line == last.line {
			return delimited.AtLine(last.line, "area %q does not have the %d neighbours that line %d announces", area.text, count, area.line)
		}
		if hasRecord[area.text] {
			return delimited.AtLine(area.line, "area %q is listed twice", area.text)
		}
		hasRecord[area.text], l.areas = true, append(l.areas, area.text)
		for _, w := range words[2 : 2+count] {
			l.arcs = append(l.arcs, arc{area.text, w.text, w.line})
		}
		words = words[2+count:]
	}
	if len(l.areas) != n {
		return delimited.AtLine(header+1, "the file announces %d areas, but lists %d", n, len(l.areas))
	}
	for _, a := range l.arcs {
		if !hasRecord[a.to] {
			return delimited.AtLine(a.line, "%q has the neighbour %q, which is not among the file's areas", a.from, a.to)
		}
	}
	return nil
}

func isNumber(text string) bool {
	x, err := strconv.ParseFloat(text, 64)
	return err == nil && !notFinite(x)
}
