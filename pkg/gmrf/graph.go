package gmrf

import (
	"encoding/csv"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// Graph says which areas are neighbours. It is immutable and safe for concurrent use. It caches the results of its
// factorisations, so create it once, outside the model function.
type Graph struct {
	areas     []string
	index     map[string]int32
	adjacency sparse.Graph
	from, to  []int32 // the edges, with from < to
	component []int32 // of each area; an island is a component of its own
	sizes     []int   // of each component

	layout      func() *sparse.Layout
	intrinsic   func() *intrinsicScaling
	determinant func() *determinantSeries
}

// NewGraph returns the graph in which the given pairs of areas are neighbours. A pair may be in either order, and may
// be repeated. islands are further areas, without neighbours.
func NewGraph(pairs [][2]string, islands ...string) (*Graph, error) {
	g := &Graph{index: map[string]int32{}}
	for _, p := range pairs {
		if p[0] == p[1] {
			return nil, fmt.Errorf("area %q is its own neighbour", p[0])
		}
		g.index[p[0]], g.index[p[1]] = 0, 0
	}
	for _, name := range islands {
		g.index[name] = 0
	}
	if _, unnamed := g.index[""]; unnamed {
		return nil, errors.New("an area has no name")
	}
	if len(pairs) == 0 {
		return nil, errors.New("no two areas are neighbours")
	}
	g.areas = slices.Sorted(maps.Keys(g.index))
	dataset.SortGroups(g.areas, nil)
	for i, name := range g.areas {
		g.index[name] = int32(i)
	}
	b := sparse.NewBuilder(len(g.areas))
	for _, p := range pairs {
		b.Add(g.index[p[0]], g.index[p[1]])
	}
	g.adjacency = b.Graph()
	for i := range g.areas {
		for _, j := range g.adjacency.Neighbours(i) {
			if int(j) > i {
				g.from, g.to = append(g.from, int32(i)), append(g.to, j)
			}
		}
	}
	g.findComponents()
	g.layout = sync.OnceValue(func() *sparse.Layout { return sparse.AnalyseComplete(g.adjacency) })
	g.intrinsic, g.determinant = sync.OnceValue(g.scaleIntrinsic), sync.OnceValue(g.interpolateDeterminant)
	return g, nil
}

// findComponents numbers the connected components in the order of their first areas.
func (g *Graph) findComponents() {
	g.component = slices.Repeat([]int32{-1}, len(g.areas))
	for first := range g.areas {
		if g.component[first] >= 0 {
			continue
		}
		k, members := int32(len(g.sizes)), []int32{int32(first)}
		g.component[first] = k
		for next := 0; next < len(members); next++ {
			for _, j := range g.adjacency.Neighbours(int(members[next])) {
				if g.component[j] < 0 {
					g.component[j], members = k, append(members, j)
				}
			}
		}
		g.sizes = append(g.sizes, len(members))
	}
}

func (g *Graph) degree(i int) int { return len(g.adjacency.Neighbours(i)) }

// Areas returns the names of the areas, in natural order: 2 precedes 10.
func (g *Graph) Areas() []string { return slices.Clone(g.areas) }

// Has reports whether the graph has an area of that name.
func (g *Graph) Has(area string) bool {
	_, ok := g.index[area]
	return ok
}

// Edges returns the number of pairs of neighbours.
func (g *Graph) Edges() int { return len(g.from) }

// Components returns the number of areas in each connected component. An island is a component of size 1.
func (g *Graph) Components() []int { return slices.Clone(g.sizes) }

// String returns the graph as an edge list in CSV format, which ParseGraph reads.
func (g *Graph) String() string {
	var out strings.Builder
	w := csv.NewWriter(&out)
	rows := [][]string{{"from", "to"}}
	for k, i := range g.from {
		rows = append(rows, []string{g.areas[i], g.areas[g.to[k]]})
	}
	for i, name := range g.areas {
		if g.degree(i) == 0 {
			rows = append(rows, []string{name, ""})
		}
	}
	_ = w.WriteAll(rows) // writing to memory cannot fail
	return out.String()
}
