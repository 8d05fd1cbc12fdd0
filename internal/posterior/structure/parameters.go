package structure

import (
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// parameters holds the rules that decide which elements of the position are global. Any choice gives a valid pattern.
type parameters struct {
	sites  []site
	siteOf []int32
	global []bool
	scale  []bool // the element is in a short array that is mapped to a bounded range, as scales and correlations are
}

// site is a range of the position. Element i of it belongs to group i/stride mod groups.
type site struct{ offset, size, stride, groups int }

func newParameters(m *bundle.Manifest) *parameters {
	n := m.Dimension
	// Site 0 holds the elements that the manifest does not describe.
	p := &parameters{[]site{{0, n, 1, 1}}, make([]int32, n), make([]bool, n), make([]bool, n)}
	for _, info := range m.Sites {
		if !info.IsLatent() || info.SummedOut || info.UnconstrainedSize == 0 {
			continue
		}
		s := site{info.Offset, info.UnconstrainedSize, 1, 1}
		if shape := slices.DeleteFunc(slices.Clone(info.Shape), func(n int) bool { return n == 1 }); len(shape) > 1 {
			s.stride, s.groups = shortAxis(shape, s.size)
		}
		for i := range s.size {
			p.siteOf[s.offset+i] = int32(len(p.sites))
		}
		p.sites = append(p.sites, s)
	}
	return p
}

// shortAxis returns the stride and length of the axis that tells a level's intercept from its slopes.
func shortAxis(shape []int, size int) (stride, length int) {
	first, last := shape[0], shape[len(shape)-1]
	switch {
	case size != tensor.NumElements(shape) || min(first, last) > few:
		return 1, 1
	case first < last:
		return size / first, first
	}
	return 1, last
}

// isCoefficient reports whether element i is global, given that a whole array of count elements depends on it. An
// element of a long site needs a long array: otherwise a loop over groups would make every group's effect global.
func (p *parameters) isCoefficient(i int32, count int, inLoop bool) bool {
	size := p.sites[p.siteOf[i]].size
	return size <= few && count >= size || !inLoop && count >= len(p.global)
}

// promoteScalars makes scalar sites global, unless there are so many that they must be the states of an unrolled loop,
// and also the rest of a short site that is mostly global.
func (p *parameters) promoteScalars() {
	scalars := 0
	for _, s := range p.sites[1:] {
		if s.size == 1 && !p.global[s.offset] {
			scalars++
		}
	}
	for _, s := range p.sites[1:] {
		if s.size > few {
			continue
		}
		flags, count := p.global[s.offset:s.offset+s.size], 0
		for _, g := range flags {
			if g {
				count++
			}
		}
		if 2*count >= s.size || s.size == 1 && scalars <= few {
			for i := range flags {
				flags[i] = true
			}
		}
	}
}

// scaleDegree is the fewest neighbours that make an element of a vector of scales global.
const scaleDegree = 4

// promoteHubs makes the vertices of g global that have dense rows or are the scales of others, and reports whether there
// were any. A level of a small factor may meet nearly all other elements, but not the other levels, and stays local.
func (p *parameters) promoteHubs(local []int32, g sparse.Graph) (found bool) {
	inSite := make([]int, len(p.sites))
	for _, i := range local {
		inSite[p.siteOf[i]]++
	}
	for k, i := range local {
		neighbours := g.Neighbours(k)
		hub := p.scale[i] && len(neighbours) >= max(scaleDegree, inSite[p.siteOf[i]])
		if !hub && len(neighbours) > 0 && 10*len(neighbours) >= 9*(len(local)-1) {
			siblings := 0
			for _, j := range neighbours {
				if p.siteOf[local[j]] == p.siteOf[i] {
					siblings++
				}
			}
			hub = 10*siblings >= 9*(inSite[p.siteOf[i]]-1)
		}
		if hub {
			p.global[i], found = true, true
		}
	}
	return found
}

// restrict returns the subgraph of g, whose vertices are the given elements, on those that are not global.
func (p *parameters) restrict(elements []int32, g sparse.Graph) sparse.Graph {
	index, n := make([]int32, len(elements)), int32(0)
	for k, i := range elements {
		index[k] = none
		if !p.global[i] {
			index[k] = n
			n++
		}
	}
	out := sparse.Graph{Start: make([]int32, 1, n+1)}
	for k := range elements {
		if index[k] == none {
			continue
		}
		for _, j := range g.Neighbours(k) {
			if index[j] != none {
				out.Adjacent = append(out.Adjacent, index[j])
			}
		}
		out.Start = append(out.Start, int32(len(out.Adjacent)))
	}
	return out
}

func (p *parameters) split() (global, local []int32) {
	for i, g := range p.global {
		if g {
			global = append(global, int32(i))
		} else {
			local = append(local, int32(i))
		}
	}
	return global, local
}

// groups numbers the groups of the given elements in order of first appearance.
func (p *parameters) groups(elements []int32) []int32 {
	numbers := map[[2]int]int32{}
	out := make([]int32, len(elements))
	for k, i := range elements {
		s := p.sites[p.siteOf[i]]
		key := [2]int{int(p.siteOf[i]), (int(i) - s.offset) / s.stride % s.groups}
		if _, ok := numbers[key]; !ok {
			numbers[key] = int32(len(numbers))
		}
		out[k] = numbers[key]
	}
	return out
}
