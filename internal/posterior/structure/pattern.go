package structure

import (
	"fmt"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// pattern turns the interactions between sets into edges between local parameters.
type pattern struct {
	sets         *sets
	interactions *interactions
	local        []int32   // the parameter of each vertex
	vertex       []int32   // the inverse
	live         []bool    // by set: it holds a local parameter
	expanded     [][]int32 // by set less the dimension: its local parameters and dense reductions; nil if too many
	dense        map[int32]bool
}

// maxClique is the most local parameters of a set that may interact. A block of that size needs as many gradients to
// measure.
const maxClique = 512

const denseHessian refusal = "the Hessian is dense: too many parameters interact with each other"

func newPattern(s *sets, r *interactions) *pattern {
	p := &pattern{sets: s, interactions: r, vertex: make([]int32, s.dimension), live: make([]bool, s.len())}
	p.dense = map[int32]bool{}
	_, p.local = s.params.split()
	for k, i := range p.local {
		p.vertex[i], p.live[i] = int32(k), true
	}
	for id := s.dimension; id < s.len(); id++ {
		p.live[id] = slices.ContainsFunc(s.membersOf(id), p.isLive)
	}
	return p
}

func (p *pattern) isLive(id int32) bool { return id != none && p.live[id] }

// graph returns the pattern of the Hessian in the local parameters.
func (p *pattern) graph() sparse.Graph {
	builder := sparse.NewBuilder(len(p.local))
	if len(p.local) == 0 {
		return builder.Graph()
	}
	needed, budget := p.survey()
	p.expand(needed, budget)
	// The work is counted first, so that a dense Hessian is refused before its edges are stored.
	p.eachUnion(func(a, b []int32) {
		if budget -= len(a) * len(b); budget < 0 || a == nil || b == nil {
			panic(denseHessian)
		}
	})
	p.eachUnion(func(a, b []int32) {
		for _, i := range a {
			for _, j := range b {
				p.connect(builder, i, j)
			}
		}
	})
	n := p.sets.dimension
	p.interactions.each(func(a, b int32) {
		if a != b && a < n && b < n && p.isLive(a) && p.isLive(b) {
			builder.Add(p.vertex[a], p.vertex[b])
		}
	})
	return builder.Graph()
}

func (p *pattern) connect(builder *sparse.Builder, i, j int32) {
	n := p.sets.dimension
	if i >= n {
		p.dense[i] = true
	}
	if j >= n {
		p.dense[j] = true
	}
	if i < n && j < n && i != j {
		builder.Add(p.vertex[i], p.vertex[j])
	}
}

// survey returns which sets must be expanded, and how many pairs of their elements a sparse Hessian could have: a fixed
// allowance, and some for each parameter and each interaction.
func (p *pattern) survey() (needed []bool, budget int) {
	s := p.sets
	needed, budget = make([]bool, s.len()), 1<<22+4*few*len(p.local)
	p.interactions.each(func(a, b int32) {
		if p.isLive(a) && p.isLive(b) {
			needed[a], needed[b] = true, true
			budget += 2 * few
		}
	})
	for id := s.len() - 1; id >= s.dimension; id-- {
		if needed[id] {
			for _, m := range s.membersOf(id) {
				needed[m] = p.live[m]
			}
		}
	}
	return needed, budget
}

// expand lists the elements of the needed sets, members first. A long reduction becomes an element of its own.
func (p *pattern) expand(needed []bool, budget int) {
	s := p.sets
	if !slices.Contains(needed[s.dimension:], true) {
		return
	}
	p.expanded = make([][]int32, s.len()-s.dimension)
	var buffer []int32
	for id := s.dimension; id < s.len(); id++ {
		if !needed[id] {
			continue
		}
		elements := p.collect(buffer[:0], id)
		if s.isReduction(id) && (elements == nil || len(elements) > few) {
			elements = append(buffer[:0], id)
		}
		if budget -= len(elements); budget < 0 {
			panic(denseHessian)
		}
		if elements != nil {
			p.expanded[id-s.dimension], buffer = slices.Clone(elements), elements
		}
	}
}

// collect appends the distinct elements of a set's members to out. It returns nil if they are too many.
func (p *pattern) collect(out []int32, id int32) []int32 {
	s := p.sets
	s.traversal++
	for _, m := range s.membersOf(id) {
		if !p.live[m] {
			continue
		}
		elements := p.elements(m)
		for _, e := range elements {
			if s.seen[e] != s.traversal {
				s.seen[e] = s.traversal
				out = append(out, e)
			}
		}
		if elements == nil || len(out) > maxClique {
			return nil
		}
	}
	return out
}

// elements returns the expansion of a live set.
func (p *pattern) elements(id int32) []int32 {
	if id < p.sets.dimension {
		k := p.vertex[id]
		return p.local[k : k+1]
	}
	return p.expanded[id-p.sets.dimension]
}

// eachUnion calls f with the elements of each interaction that involves more than two single parameters.
func (p *pattern) eachUnion(f func(a, b []int32)) {
	if p.expanded == nil {
		return
	}
	var cache pairCache
	p.interactions.each(func(a, b int32) {
		if max(a, b) >= p.sets.dimension && p.isLive(a) && p.isLive(b) && !cache.repeated(a, b) {
			f(p.elements(a), p.elements(b))
		}
	})
}

// denseReductions returns the long reductions that graph found in an interaction.
func (p *pattern) denseReductions() (out []tensor.Value) {
	if len(p.dense) > few {
		panic(refusal(fmt.Sprintf("the Hessian is dense: %d long sums of parameters are used nonlinearly", len(p.dense))))
	}
	for _, id := range slices.Sorted(maps.Keys(p.dense)) {
		out = append(out, p.sets.reduction[id])
	}
	return out
}
