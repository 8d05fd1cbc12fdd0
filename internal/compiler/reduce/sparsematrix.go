package reduce

// This file stores a sparse data matrix in the ELLPACK format: Saad (2003), Iterative Methods for Sparse Linear Systems, 3.4.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// Costs count the elements of a dense product. One that remains beside lookups costs denseMargin, so that a matrix is rewritten
	// only if that halves the time. With the same margin, a lookup and its gradient cost lookupCost. An estimate, from wasm.
	denseMargin, lookupCost = 2, 8
	// Each of a row's lookups adds instructions to the program, so there are at most mostLookups. A resource bound.
	mostLookups = 64
	// probedRows suffice to see that a matrix is dense.
	probedRows = 256
)

// dataMatrix is an array whose columns lie along the axis across.
type dataMatrix struct {
	*tensor.Array
	across int
}

func (m dataMatrix) rows() int    { return m.Shape[1-m.across] }
func (m dataMatrix) columns() int { return m.Shape[m.across] }

func (m dataMatrix) at(row, column int) float64 {
	if m.across == 0 {
		row, column = column, row
	}
	return tensor.DecodeFloat(m.DType, m.Bits[row*m.Shape[1]+column])
}

// sparseLayout divides the columns of a matrix.
type sparseLayout struct {
	dense, sparse []int
	// usual is the value that a sparse column has in most rows, and 0 for a dense one. It is not 0 after centring, as by brms.
	usual   []float64
	lookups int // the most other values in one row
}

// sparseLayout returns a layout that beats a cost, or nil.
func (m dataMatrix) sparseLayout(cost int) (l *sparseLayout) {
	for _, step := range slices.Compact([]int{max(1, m.rows()/probedRows), 1}) {
		if l = m.layoutOfEvery(step); l.lookups > mostLookups || m.rows()*(lookupCost*max(1, l.lookups)+denseMargin*len(l.dense)) > cost {
			return nil
		}
	}
	return l
}

// layoutOfEvery returns the layout of every step-th row.
func (m dataMatrix) layoutOfEvery(step int) *sparseLayout {
	l := &sparseLayout{usual: m.majorities(step)}
	others, smaller, seen := make([]int, m.columns()), make([]int, m.columns()), 0
	for row := 0; row < m.rows(); row += step {
		seen++
		for k, usual := range l.usual {
			if x := m.at(row, k); x != usual {
				others[k]++
				if !(math.Abs(x) >= math.Abs(usual)) {
					smaller[k]++
				}
			}
		}
	}
	for k, n := range others {
		losesDigits := 2*smaller[k] > n // by subtracting the usual value
		if n*lookupCost > seen || losesDigits {
			l.dense, l.usual[k] = append(l.dense, k), 0
		} else {
			l.sparse = append(l.sparse, k)
		}
	}
	for row := 0; row < m.rows(); row += step {
		n := 0
		for _, k := range l.sparse {
			if m.at(row, k) != l.usual[k] {
				n++
			}
		}
		l.lookups = max(l.lookups, n)
	}
	return l
}

// majorities returns the value that each column has in most of every step-th row, if it has such a value: Boyer & Moore (1991),
// "MJRTY: a fast majority vote algorithm".
func (m dataMatrix) majorities(step int) []float64 {
	leaders, leads := make([]float64, m.columns()), make([]int, m.columns())
	for row := 0; row < m.rows(); row += step {
		for k := range leaders {
			switch x := m.at(row, k); {
			case leads[k] == 0:
				leaders[k], leads[k] = x, 1
			case x == leaders[k]:
				leads[k]++
			default:
				leads[k]--
			}
		}
	}
	return leaders
}

// sparseMatrix is the form of a matrix in the new program. Parts that are zero are nil.
type sparseMatrix struct {
	rows         int
	usual        emitter // f[columns]
	dense        emitter // f[rows, len(denseColumns)]
	denseColumns *tensor.Array
	lookups      []lookup
}

// lookup has one element of each row, less its column's usual value.
type lookup struct {
	column emitter // i32[rows]
	value  emitter // f[rows]; nil if all are 1
}

func (w *rewriter) sparseMatrix(m dataMatrix, l *sparseLayout) *sparseMatrix {
	rows := m.rows()
	dense := make([]float64, 0, rows*len(l.dense))
	columns, values := make([][]float64, l.lookups), make([][]float64, l.lookups)
	for i := range l.lookups {
		columns[i], values[i] = make([]float64, rows), make([]float64, rows)
	}
	for row := range rows {
		for _, k := range l.dense {
			dense = append(dense, m.at(row, k))
		}
		i := 0
		for _, k := range l.sparse {
			if x := m.at(row, k); x != l.usual[k] {
				columns[i][row], values[i][row] = float64(k), x-l.usual[k]
				i++
			}
		}
	}
	out := &sparseMatrix{rows: rows, denseColumns: tensor.NewArray(tensor.I32, []int{len(l.dense)})}
	if slices.ContainsFunc(l.usual, func(x float64) bool { return x != 0 }) {
		out.usual = w.add(tensor.ArrayOf(m.DType, []int{len(l.usual)}, l.usual))
	}
	if len(l.dense) > 0 {
		out.dense = w.add(tensor.ArrayOf(m.DType, []int{rows, len(l.dense)}, dense))
		for i, k := range l.dense {
			out.denseColumns.Bits[i] = uint64(k)
		}
	}
	for i := range l.lookups {
		x := lookup{column: w.add(tensor.ArrayOf(tensor.I32, []int{rows}, columns[i]))}
		if slices.ContainsFunc(values[i], func(x float64) bool { return x != 1 }) {
			x.value = w.add(tensor.ArrayOf(m.DType, []int{rows}, values[i]))
		}
		out.lookups = append(out.lookups, x)
	}
	return out
}

// times returns the product with b, which is f[columns] or f[columns, n].
func (m *sparseMatrix) times(e *emission, b tensor.Value) (sum tensor.Value) {
	if m.dense != nil {
		sum = m.dense(e).MatMul(b.Take(m.denseColumns, 0))
	}
	for _, l := range m.lookups {
		term := b.Take(l.column(e), 0)
		switch {
		case l.value == nil:
		case b.Rank() == 1:
			term = term.Mul(l.value(e))
		default:
			term = term.Mul(l.value(e).ExpandDims(1))
		}
		sum = plus(sum, term)
	}
	if m.usual != nil {
		sum = plus(sum, m.usual(e).MatMul(b))
	}
	if !sum.IsValid() {
		sum = tensor.In(b, tensor.Zeros(b.DType()))
	}
	return sum.BroadcastTo(slices.Concat([]int{m.rows}, b.Shape()[1:])...)
}
