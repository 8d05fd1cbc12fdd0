package adapt

import "github.com/drey-sampler/drey/pkg/tensor"

// mostMultiplied is the largest dimension for which directions are multiplied out into a matrix. Applying it takes one
// kernel instead of two, and up to this size at most twice the arithmetic.
const mostMultiplied = 4 * maxRank

// MatrixForm is Form without loops or branches, for GPUs and TPUs. The two agree up to rounding.
func (s State) MatrixForm() FactorOperator {
	full, more := s.Full.On.IsValid(), s.Directions.Count.IsValid()
	switch {
	case !full && !more:
		return nil
	case !full && s.Factor.Size() > mostMultiplied:
		return scaledDirections{s.Factor, s.Directions}
	}
	// The matrix changes only between calls of the program, so it is computed outside the sampler's loop. The diagonal
	// factor may change at every draw.
	m := scaledMatrix{s.Factor, tensor.ZerosLike(s.Factor).Add(1.0).Diag(), !full}
	if full {
		m.scale, m.matrix = tensor.Select(s.Full.On, 1.0, m.scale), tensor.Select(s.Full.On, s.Full.Factor, m.matrix)
	}
	if more {
		u := s.Directions.Vectors
		m.matrix = m.matrix.Add(m.matrix.MatMul(u.Transpose(1, 0)).Mul(s.Directions.weights()).MatMul(u))
	}
	return m
}

// weights returns Stretch with zeros for the directions that are not in use.
func (d Directions) weights() tensor.Value {
	return tensor.Select(tensor.In(d.Count, tensor.Iota(tensor.I32, 0, maxRank)).Lt(d.Count), d.Stretch, 0.0)
}

// scaledMatrix is the factor diag(scale)·matrix. Its products are written with Mul and Sum, which fuse with their
// neighbours, unlike a library call.
type scaledMatrix struct {
	scale, matrix tensor.Value
	symmetric     bool
}

func (m scaledMatrix) Velocity(u tensor.Value) tensor.Value {
	return m.scale.Mul(m.matrix.Mul(u).Sum(1))
}

func (m scaledMatrix) Whiten(g tensor.Value) tensor.Value {
	if m.symmetric { // XLA transposes an operand unless both products sum over the same axis
		return m.matrix.Mul(m.scale.Mul(g)).Sum(1)
	}
	return m.matrix.Mul(m.scale.Mul(g).ExpandDims(1)).Sum(0)
}

// scaledDirections is the factor diag(scale)·(I + Uᵀ·diag(√λ − 1)·U). The rows of U are orthonormal, so this equals
// the product of the rank-one updates that Directions.stretch applies in turn.
type scaledDirections struct {
	scale tensor.Value
	by    Directions
}

func (m scaledDirections) Velocity(u tensor.Value) tensor.Value { return m.scale.Mul(m.stretch(u)) }
func (m scaledDirections) Whiten(g tensor.Value) tensor.Value   { return m.stretch(m.scale.Mul(g)) }

func (m scaledDirections) stretch(x tensor.Value) tensor.Value {
	along := m.by.Vectors.Mul(x).Sum(1).Mul(m.by.weights())
	return x.Add(m.by.Vectors.Mul(along.ExpandDims(1)).Sum(0))
}
