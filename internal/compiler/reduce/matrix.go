package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// matrix is the form of blocks in the new program. Zero blocks are nil.
type matrix struct {
	own    [][]emitter
	cross  []emitter
	square emitter
}

func (w *rewriter) matrix(b blocks, groups, n int) (m matrix) {
	for r := range b.own {
		row := make([]emitter, len(b.own))
		for k := r; k < len(row); k++ {
			row[k] = w.array(b.own[r][k], groups)
		}
		m.own, m.cross = append(m.own, row), append(m.cross, w.array(b.cross[r], groups, n))
	}
	m.square = w.array(b.square, n, n)
	return m
}

// point is a value of the parameters: f[groups] for each group-level one, and f[K] for the shared ones, invalid if
// there are none.
type point struct {
	own    []tensor.Value
	shared tensor.Value
}

// times returns the product of m and x. Zero components are invalid Values.
func (m *matrix) times(e *emission, x point) point {
	out := point{own: make([]tensor.Value, len(x.own))}
	for r := range x.own {
		for k := r; k < len(x.own); k++ {
			if m.own[r][k] != nil {
				out.own[r] = plus(out.own[r], x.own[k].Mul(m.own[r][k](e)))
			}
		}
		out.own[r] = plus(out.own[r], matVec(e, m.cross[r], x.shared))
	}
	out.shared = matVec(e, m.square, x.shared)
	return out
}

// matVec returns the product of a matrix, which may be nil, and a vector.
func matVec(e *emission, p emitter, x tensor.Value) tensor.Value {
	if p == nil {
		return tensor.Value{}
	}
	m := p(e)
	if x.Size() == 1 {
		return m.Reshape(m.Dim(0)).Mul(x.Reshape())
	}
	return m.Dot(x)
}

// mixing is an entry of C: it adds a multiple of one parameter to another. Parameters are numbered group-level first,
// then shared.
type mixing struct {
	to, from int
	by       emitter // f[groups], or f[] between shared parameters
}

// mixture returns the nonzero entries of C.
func (w *rewriter) mixture(c *blocks, groups, n int) (all []mixing) {
	q := len(c.own)
	for r := range q {
		for k := r + 1; k < q; k++ {
			all = append(all, mixing{r, k, w.array(c.own[r][k], groups)})
		}
		for k := range n {
			x := make([]float64, groups)
			for g := range x {
				x[g] = c.cross[r][g*n+k]
			}
			all = append(all, mixing{r, q + k, w.array(x, groups)})
		}
	}
	for i, x := range c.square {
		all = append(all, mixing{q + i/n, q + i%n, w.array([]float64{x})})
	}
	return slices.DeleteFunc(all, func(m mixing) bool { return m.by == nil })
}

// tracedSum is a compensated sum of Values, for terms that may cancel. It is the traced counterpart of compensatedSum.
type tracedSum struct{ high, low tensor.Value }

func (s *tracedSum) add(x tensor.Value) {
	if !s.high.IsValid() {
		s.high = x
		return
	}
	sum := s.high.Add(x)
	back := sum.Sub(s.high)
	s.low = plus(s.low, s.high.Sub(sum.Sub(back)).Add(x.Sub(back)).StopGradient())
	s.high = sum
}

// addProduct adds x times numbers, which must be rounded by halfPrecision, as the entries of C are.
func (s *tracedSum) addProduct(numbers, x tensor.Value) {
	high, low := halves(x)
	s.add(high.Mul(numbers))
	s.low = plus(s.low, low.Mul(numbers))
}

func (s *tracedSum) value() tensor.Value { return plus(s.high, s.low) }

// halves is the traced counterpart of split. The high part is treated as a constant, so that the derivative of high +
// low is 1.
func halves(v tensor.Value) (high, low tensor.Value) {
	by := 0x8000001
	if v.DType() == tensor.F32 {
		by = 0x1001
	}
	c := v.Mul(float64(by))
	high = c.Sub(c.Sub(v)).StopGradient()
	return high, v.Sub(high)
}
