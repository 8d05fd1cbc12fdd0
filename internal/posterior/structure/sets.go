package structure

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// none is the empty set.
const none int32 = -1

// sets stores sets of parameters as a directed acyclic graph. Set i < dimension holds only parameter i; each later set
// is the union of its members, which are earlier sets. Parameters that are known to be global may be left out.
type sets struct {
	params    *parameters
	dimension int32
	start     []int32 // the members of set dimension+k are members[start[k]:start[k+1]]
	members   []int32
	spent     []bool                 // by set: it is known to hold only global parameters; a prefix mirrors params.global
	recent    []int32                // by set: the latest union that has it as its first member
	seen      []uint32               // by set: the last traversal that met it
	traversal uint32                 // the current one
	reduction map[int32]tensor.Value // the sets that stand for an element of a reduction that could be detached
}

func newSets(p *parameters) *sets {
	n := len(p.global)
	return &sets{
		params: p, dimension: int32(n), start: []int32{0}, reduction: map[int32]tensor.Value{},
		spent: slices.Clone(p.global), recent: make([]int32, n), seen: make([]uint32, n),
	}
}

func (s *sets) len() int32 { return int32(len(s.seen)) }

func (s *sets) membersOf(id int32) []int32 {
	k := id - s.dimension
	return s.members[s.start[k]:s.start[k+1]]
}

// union returns the union of the given sets. Rows of the same group get the same set, without a hash table: a union is
// compared with the latest one that began with the same member.
func (s *sets) union(ids ...int32) int32 {
	s.traversal++
	from := len(s.members)
	for _, id := range ids {
		if id != none && !s.spent[id] && s.seen[id] != s.traversal {
			s.seen[id] = s.traversal
			s.members = append(s.members, id)
		}
	}
	added := s.members[from:]
	id := s.existing(added)
	if id == none && len(added) > 0 {
		id = s.close()
		s.recent[added[0]] = id
		return id
	}
	s.members = s.members[:from]
	return id
}

// existing returns a set that is known to equal the union of the distinct sets ids, or none.
func (s *sets) existing(ids []int32) int32 {
	switch len(ids) {
	case 0:
		return none
	case 1:
		return ids[0]
	case 2:
		// A reduction must stay distinct from its terms: detaching it does not detach them.
		if later := max(ids[0], ids[1]); later >= s.dimension && !s.isReduction(later) {
			if m := s.membersOf(later); len(m) <= few && slices.Contains(m, min(ids[0], ids[1])) {
				return later
			}
		}
	}
	if id := s.recent[ids[0]]; id >= s.dimension && slices.Equal(s.membersOf(id), ids) {
		return id
	}
	return none
}

// close makes a set of the members that were appended last.
func (s *sets) close() int32 {
	if len(s.members) > maxElements {
		panic(tooLarge)
	}
	s.start = append(s.start, int32(len(s.members)))
	s.spent, s.recent, s.seen = append(s.spent, false), append(s.recent, 0), append(s.seen, 0)
	return s.len() - 1
}

// label returns a new set, equal to id, that stands for an element of the reduction v.
func (s *sets) label(id int32, v tensor.Value) int32 {
	s.members = append(s.members, id)
	id = s.close()
	s.reduction[id] = v
	return id
}

// isReduction reports whether label made the set. Only such sets have one member.
func (s *sets) isReduction(id int32) bool { return id >= s.dimension && len(s.membersOf(id)) == 1 }

func (s *sets) makeGlobal(i int32) { s.params.global[i], s.spent[i] = true, true }

// isSpent reports whether a set is known to hold no local parameter. It looks only a few levels deep.
func (s *sets) isSpent(id int32) bool { return s.spentWithin(id, 8) }

func (s *sets) spentWithin(id int32, depth int) bool {
	if id == none || s.spent[id] {
		return true
	}
	if id < s.dimension || depth == 0 {
		return false
	}
	for _, m := range s.membersOf(id) {
		if !s.spentWithin(m, depth-1) {
			return false
		}
	}
	s.spent[id] = true
	return true
}

// walk visits id and the sets below it that are not spent, once each. It descends where visit returns true.
func (s *sets) walk(id int32, visit func(id int32) bool) {
	s.traversal++
	for stack := []int32{id}; len(stack) > 0; {
		id, stack = stack[len(stack)-1], stack[:len(stack)-1]
		if id == none || s.spent[id] || s.seen[id] == s.traversal {
			continue
		}
		s.seen[id] = s.traversal
		if visit(id) && id >= s.dimension {
			stack = append(stack, s.membersOf(id)...)
		}
	}
}

// exceeds reports whether a set holds more than limit local parameters, apart from those of detachable reductions.
func (s *sets) exceeds(id int32, limit int) bool {
	s.walk(id, func(id int32) bool {
		if id < s.dimension {
			limit--
		}
		return limit >= 0 && !s.isReduction(id)
	})
	return limit < 0
}

// maxShared bounds the sets that share looks at, so that a long chain of unions costs little at each link.
const maxShared = 1024

// share notes that all count elements of an array depend on a set. If the set is small, its coefficients become global.
// A large one is probably a dense reduction, which is better detached.
func (s *sets) share(id int32, count int, inLoop bool) {
	var found []int32
	visited := 0
	s.walk(id, func(id int32) bool {
		if id < s.dimension {
			found = append(found, id)
		} else {
			visited += len(s.membersOf(id))
		}
		return len(found) <= few && visited <= maxShared
	})
	if len(found) > few || visited > maxShared {
		return
	}
	for _, i := range found {
		if s.params.isCoefficient(i, count, inLoop) {
			s.makeGlobal(i)
		}
	}
}

// promote makes the parameters of a set global, however many they are, because each is a term of count different sums.
// It only shares those that come through a reduction.
func (s *sets) promote(id int32, count int) {
	var reductions []int32
	s.walk(id, func(id int32) bool {
		if id < s.dimension {
			s.makeGlobal(id)
		} else if s.isReduction(id) {
			reductions = append(reductions, id)
			return false
		}
		return true
	})
	for _, r := range reductions {
		s.share(r, count, false)
	}
}
