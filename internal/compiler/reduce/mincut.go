package reduce

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// flow is a flow network. Each Value is a pair of vertices joined by an arc whose capacity is its number of elements.
type flow struct {
	at   map[*tensor.Node]int
	arcs [][]arc
}

// arc is an outgoing edge with its residual capacity. back is the index of the reverse arc at vertex to.
type arc struct{ to, residual, back int }

const infinite = math.MaxInt32

func (f *flow) join(from, to, capacity int) {
	f.arcs[from] = append(f.arcs[from], arc{to, capacity, len(f.arcs[to])})
	f.arcs[to] = append(f.arcs[to], arc{from, 0, len(f.arcs[from]) - 1})
}

// The vertices of every network.
const (
	sourceVertex = iota
	sinkVertex
	firstVertex
)

// minCut returns the floating-point Values, of minimal total size, that separate the position from the rows' inputs. Of
// several minimum cuts it returns the one closest to the position, whose elements are unconstrained. Source: Ford &
// Fulkerson (1956), "Maximal flow through a network".
func (c *cut) minCut() []tensor.Value {
	f := &flow{at: map[*tensor.Node]int{}, arcs: make([][]arc, firstVertex)}
	position := c.f.Body.Params[0]
	var add func(v tensor.Value) int
	add = func(v tensor.Value) int {
		n := v.Node()
		if at, ok := f.at[n]; ok {
			return at
		}
		at := len(f.arcs)
		f.at[n] = at
		f.arcs = append(f.arcs, nil, nil)
		capacity := infinite
		if !n.Op.HasRegions() && n.DType.IsFloat() {
			capacity = v.Size()
		}
		f.join(at, at+1, capacity)
		if v == position {
			f.join(sourceVertex, at, infinite)
		}
		for _, x := range n.Inputs() {
			if !c.isFixed(x) {
				f.join(add(x)+1, at, infinite)
			}
		}
		return at
	}
	for _, v := range c.boundary {
		f.join(add(v)+1, sinkVertex, infinite)
	}
	for f.augment() {
	}
	reached := f.reach()
	var out []tensor.Value
	for _, n := range slices.Concat([]*tensor.Node{position.Node()}, c.f.Body.Nodes) {
		if at, ok := f.at[n]; ok && reached[at] >= 0 && reached[at+1] < 0 {
			out = append(out, n.Results()...)
		}
	}
	return out
}

// reach searches the residual network breadth first. It returns each vertex's predecessor, or -1 if the vertex is
// unreachable.
func (f *flow) reach() []int {
	from := slices.Repeat([]int{-1}, len(f.arcs))
	from[sourceVertex] = sourceVertex
	for queue := []int{sourceVertex}; len(queue) > 0; queue = queue[1:] {
		for _, a := range f.arcs[queue[0]] {
			if a.residual > 0 && from[a.to] < 0 {
				from[a.to] = queue[0]
				queue = append(queue, a.to)
			}
		}
	}
	return from
}

// augment saturates a shortest augmenting path and reports whether there was one.
func (f *flow) augment() bool {
	from := f.reach()
	if from[sinkVertex] < 0 {
		return false
	}
	way := func(to int) *arc {
		all := f.arcs[from[to]]
		return &all[slices.IndexFunc(all, func(a arc) bool { return a.to == to && a.residual > 0 })]
	}
	room := infinite
	for at := sinkVertex; at != sourceVertex; at = from[at] {
		room = min(room, way(at).residual)
	}
	for at := sinkVertex; at != sourceVertex; at = from[at] {
		a := way(at)
		a.residual -= room
		f.arcs[at][a.back].residual += room
	}
	return true
}
