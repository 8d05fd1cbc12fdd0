package values

import (
	"encoding/binary"
	"math"
	"slices"
)

// Memo caches the work that tracing does for every iteration of a loop: index tables, conditions and dependences. A scan
// is traced twice per level of nesting, repeats expressions such as choice[i, t], and often recurs in generated quantities.
// With a Memo, each distinct table is computed once, and otherwise a statement costs the same for any number of steps.
// This is value numbering: equal arrays get the same number, and an operation is keyed by the numbers of its inputs.
//
// Arrays must not change once a Memo has seen them. The zero Memo is empty, and a nil one caches nothing. It is not safe
// for concurrent use.
type Memo struct {
	results   map[string]any
	byAddress map[address]int
	byHash    map[uint64][]int
	arrays    []any // by number
	elements  int   // that the Memo keeps alive
	longest   int   // of its arrays
	nested    int   // the number of results that are being computed
}

// address identifies a slice by a pointer to its first element and its length.
type address struct {
	first  any
	length int
}

// A Memo is emptied when it holds memoArrays times its longest array, but within these numbers of elements (8 and 128 MB).
const memoArrays, minMemo, maxMemo = 128, 1 << 20, 1 << 24

// Memoize returns compute(), or the result of an earlier call with the same op and equal inputs. The caller must not
// change it. inputs must hold all that the result depends on, as ints, bools, slices of those or of float64, known
// Values, Selections or Lanes. Lanes stand for their layout, without Active.
func Memoize[T any](m *Memo, op string, compute func() T, inputs ...any) T {
	if m == nil {
		return compute()
	}
	if m.results == nil || m.nested == 0 && m.elements > min(max(memoArrays*m.longest, minMemo), maxMemo) {
		*m = Memo{results: map[string]any{}, byAddress: map[address]int{}, byHash: map[uint64][]int{}}
	}
	k := memoKey{memo: m, bytes: append(append(make([]byte, 0, 96), op...), 0)}
	for _, x := range inputs {
		k.add(x)
	}
	result, ok := m.results[string(k.bytes)]
	if !ok {
		m.nested++ // emptying the Memo now would invalidate the numbers in the key
		defer func() { m.nested-- }()
		result = m.keep(compute(), k.longest)
		m.results[string(k.bytes)], m.elements = result, m.elements+len(k.bytes)
	}
	return result.(T)
}

// LoopMemo returns the Memo inside a traced loop, and nil elsewhere: code that uses only data changes arrays in place. A
// vectorized loop is traced only once, so a very long one would gain less time than it costs memory.
func (s *State) LoopMemo() *Memo {
	if s.Lanes.IsScan() || s.Lanes != nil && s.Trace.IsValid() && s.Lanes.Len() <= maxMemo/memoArrays {
		return s.Memo
	}
	return nil
}

// keep returns a result, or an equal array that the Memo already holds. size estimates the elements of other results.
func (m *Memo) keep(result any, size int) any {
	switch x := result.(type) {
	case []float64:
		return floats.canonical(m, x)
	case []int:
		return ints.canonical(m, x)
	case []bool:
		return bools.canonical(m, x)
	case bool, int:
	default:
		m.elements += size
	}
	return result
}

// memoKey encodes the inputs of an operation.
type memoKey struct {
	memo    *Memo
	bytes   []byte
	longest int // of the arrays among them
}

func (k *memoKey) word(x uint64) { k.bytes = binary.AppendUvarint(k.bytes, x) }

func (k *memoKey) add(input any) {
	switch x := input.(type) {
	case int:
		k.word(uint64(x))
	case bool:
		k.word(bools.bits(x))
	case []float64:
		floats.addTo(k, x)
	case []int:
		ints.addTo(k, x)
	case []bool:
		bools.addTo(k, x)
	case *Lanes:
		for k.word(uint64(x.depth())); x != nil; x = x.Parent {
			ints.addTo(k, x.ParentLane)
		}
	case *Value:
		if k.add(x != nil); x != nil {
			floats.addTo(k, x.Numbers)
			ints.addTo(k, x.Shape)
			k.add(x.Lanes)
			k.add(x.Lengths)
		}
	case *Selection:
		ints.addTo(k, x.Offsets)
		k.add(x.Count)
		k.add(x.PerLane)
	default:
		panic("values: an input of Memoize has an unsupported type")
	}
}

// arrayKind compares and hashes arrays of one element type.
type arrayKind[E any] struct {
	bits  func(E) uint64
	equal func(a, b []E) bool
}

var (
	floats = arrayKind[float64]{math.Float64bits, sameBits}
	ints   = arrayKind[int]{func(n int) uint64 { return uint64(n) }, slices.Equal[[]int]}
	bools  = arrayKind[bool]{func(b bool) uint64 { return uint64(boolToFloat(b)) }, slices.Equal[[]bool]}
)

// maxInKey is the length up to which an array is copied into a key rather than numbered.
const maxInKey = 8

func (a arrayKind[E]) addTo(k *memoKey, x []E) {
	if k.word(uint64(len(x))); len(x) <= maxInKey {
		for _, e := range x {
			k.word(a.bits(e))
		}
		return
	}
	m, at := k.memo, address{&x[0], len(x)}
	n, ok := m.byAddress[at]
	if !ok {
		n = a.number(m, x)
		if _, added := m.byAddress[at]; !added { // x is a copy, which the key of the map keeps alive
			m.byAddress[at], m.elements = n, m.elements+len(x)
		}
	}
	k.word(uint64(n))
	k.longest = max(k.longest, len(x))
}

// canonical returns the Memo's array that equals x.
func (a arrayKind[E]) canonical(m *Memo, x []E) []E {
	if len(x) <= maxInKey {
		return slices.Clip(x)
	}
	n := a.number(m, x)
	return m.arrays[n].([]E)
}

// number returns the number of the array that equals x, which it adds if there is none.
func (a arrayKind[E]) number(m *Memo, x []E) int {
	hash := a.hash(x)
	for _, n := range m.byHash[hash] {
		if y, ok := m.arrays[n].([]E); ok && a.equal(x, y) {
			return n
		}
	}
	n := len(m.arrays)
	m.arrays, m.byHash[hash], m.byAddress[address{&x[0], len(x)}] = append(m.arrays, slices.Clip(x)), append(m.byHash[hash], n), n
	m.elements, m.longest = m.elements+len(x), max(m.longest, len(x))
	return n
}

// hashSample is about the number of elements that a hash reads. Arrays with equal hashes are compared in full.
const hashSample = 1024

// hash is a multiplicative hash of evenly spaced elements.
func (a arrayKind[E]) hash(x []E) uint64 {
	const goldenRatio = 0x9e3779b97f4a7c15
	h := uint64(len(x))
	for i := 0; i < len(x); i += len(x)/hashSample | 1 {
		h = (h ^ h>>32 ^ a.bits(x[i])) * goldenRatio
	}
	return h
}
