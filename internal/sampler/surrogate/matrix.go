package surrogate

// This file has sparse symmetric matrices, and their assembly from entries in any order.

import (
	"cmp"
	"iter"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// matrix is the lower triangle of a symmetric matrix of order N. Absent entries are 0.
type matrix struct {
	N         int
	Positions []int64 // row·N + column, distinct
	Entries   []float64
}

// cell is the row and column of an entry, with i ≥ j.
type cell struct{ i, j int }

func (m matrix) all() iter.Seq2[cell, float64] {
	return func(yield func(cell, float64) bool) {
		for k, at := range m.Positions {
			if !yield(cell{int(at / int64(m.N)), int(at % int64(m.N))}, m.Entries[k]) {
				return
			}
		}
	}
}

func (m matrix) diagonal() []float64 {
	out := make([]float64, m.N)
	for c, x := range m.all() {
		if c.i == c.j {
			out[c.i] = x
		}
	}
	return out
}

// dense returns all N·N elements.
func (m matrix) dense() []float64 {
	out := make([]float64, m.N*m.N)
	for c, x := range m.all() {
		out[c.i*m.N+c.j], out[c.j*m.N+c.i] = x, x
	}
	return out
}

// plus returns m + factor·other. Both must be sorted by position, as the result is.
func (m matrix) plus(factor float64, other matrix) matrix {
	size := max(len(m.Entries), len(other.Entries))
	out := matrix{N: m.N, Positions: make([]int64, 0, size), Entries: make([]float64, 0, size)}
	i := 0
	for k, at := range other.Positions {
		x := float64(factor * other.Entries[k])
		for ; i < len(m.Positions) && m.Positions[i] < at; i++ {
			out.push(m.Positions[i], m.Entries[i])
		}
		if i < len(m.Positions) && m.Positions[i] == at {
			x += m.Entries[i]
			i++
		}
		out.push(at, x)
	}
	out.Positions = append(out.Positions, m.Positions[i:]...)
	out.Entries = append(out.Entries, m.Entries[i:]...)
	return out
}

func (m *matrix) push(at int64, x float64) {
	m.Positions = append(m.Positions, at)
	m.Entries = append(m.Entries, x)
}

// sorted returns the matrix with its entries in the order of their positions.
func (m matrix) sorted() matrix {
	order := make([]int32, len(m.Positions))
	for k := range order {
		order[k] = int32(k)
	}
	slices.SortFunc(order, func(a, b int32) int { return cmp.Compare(m.Positions[a], m.Positions[b]) })
	return matrix{N: m.N, Positions: vec.Permuted(m.Positions, order), Entries: vec.Permuted(m.Entries, order)}
}

// assembler adds up the entries of a matrix, which it keeps in order of first appearance.
type assembler struct {
	matrix
	// One of these gives 1 + the index of each position's entry. A table is several times faster than a map.
	table []int32
	slots map[int64]int32
}

// maxTableOrder is a resource bound: the table of an assembler takes at most 4 MB.
const maxTableOrder = 1024

func newAssembler(n int) *assembler {
	if n <= maxTableOrder {
		return &assembler{matrix: matrix{N: n}, table: make([]int32, n*n)}
	}
	return &assembler{matrix: matrix{N: n}, slots: map[int64]int32{}}
}

// add adds x to the element in row i and column j, and so to its mirror image.
func (a *assembler) add(i, j int, x float64) {
	if x != 0 {
		a.addAt(int64(max(i, j))*int64(a.N)+int64(min(i, j)), x)
	}
}

func (a *assembler) addAt(at int64, x float64) {
	var slot int32
	if a.table != nil {
		slot = a.table[at]
	} else {
		slot = a.slots[at]
	}
	if slot > 0 {
		a.Entries[slot-1] += x
		return
	}
	a.push(at, x)
	if a.table != nil {
		a.table[at] = int32(len(a.Entries))
	} else {
		a.slots[at] = int32(len(a.Entries))
	}
}

// addColumns adds whole columns of the matrix. which lists them in ascending order, and elements has N for each.
func (a *assembler) addColumns(which []int, elements []float64) {
	done := make([]bool, a.N)
	for k, j := range which {
		for i, x := range elements[k*a.N:][:a.N] {
			if !done[i] {
				a.add(i, j, x)
			}
		}
		done[j] = true
	}
}

// take returns the matrix, and starts another.
func (a *assembler) take() matrix {
	out := a.matrix
	a.matrix = matrix{N: a.N}
	clear(a.table)
	clear(a.slots)
	return out
}
