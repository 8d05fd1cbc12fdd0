package native

// set is an immutable set of non-negative numbers; nil is empty. It is a trie of bit vectors in which a changed set
// shares all unchanged nodes with the original. The live sets of consecutive blocks differ little, so together they take
// about linear time and memory.
type set struct {
	words [setBits / 64]uint64
	next  [2]*set
}

// setBits is the number of elements per node. The binary digits of i/setBits, lowest first, lead to the node of i.
const setBits = 512

func (s *set) has(i int32) bool {
	if i < 0 {
		return false
	}
	for path := i / setBits; path > 0 && s != nil; path /= 2 {
		s = s.next[path%2]
	}
	return s != nil && s.words[i%setBits/64]>>(i%64)&1 != 0
}

// with returns the set that differs from s at most in whether it has i. A negative i changes nothing.
func (s *set) with(i int32, member bool) *set {
	if i < 0 || s.has(i) == member {
		return s
	}
	root := s.clone()
	at := root
	for path := i / setBits; path > 0; path /= 2 {
		at.next[path%2] = at.next[path%2].clone()
		at = at.next[path%2]
	}
	at.words[i%setBits/64] ^= 1 << (i % 64)
	return root
}

func (s *set) clone() *set {
	c := new(set)
	if s != nil {
		*c = *s
	}
	return c
}

// union returns the union of two sets, which is one of them where possible.
func (s *set) union(t *set) *set {
	if s == t || t == nil {
		return s
	}
	if s == nil {
		return t
	}
	u := set{next: [2]*set{s.next[0].union(t.next[0]), s.next[1].union(t.next[1])}}
	for w := range u.words {
		u.words[w] = s.words[w] | t.words[w]
	}
	switch u {
	case *s:
		return s
	case *t:
		return t
	}
	return &set{u.words, u.next} // a copy, so that u stays on the stack
}

// includes reports whether s has all elements of t.
func (s *set) includes(t *set) bool {
	if s == t || t == nil {
		return true
	}
	if s == nil {
		s = &emptySet
	}
	for w, x := range t.words {
		if x&^s.words[w] != 0 {
			return false
		}
	}
	return s.next[0].includes(t.next[0]) && s.next[1].includes(t.next[1])
}

var emptySet set
