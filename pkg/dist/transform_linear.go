package dist

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Orthogonal linear maps of vectors. Their absolute Jacobian determinant is 1.
var (
	// DiscreteCosineTransform is the orthonormal type-II discrete cosine transform. It concentrates a smooth vector in
	// the leading coefficients.
	DiscreteCosineTransform Bijector = rotation{matrix: cosines}
	// HaarTransform is the Haar wavelet transform: scaled sums and differences of adjacent pairs, applied recursively
	// to the sums.
	HaarTransform Bijector = rotation{matrix: haar}
)

// rotation multiplies by an orthogonal matrix, whose rows are the new coordinates.
type rotation struct {
	vectors
	matrix func(n int) tensor.Value
}

func (rotation) Image(c Constraint) Constraint { return RealVector }

func (t rotation) Forward(u tensor.Value) tensor.Value {
	return tensor.DotGeneral(u, t.matrix(u.Dim(-1)), nil, []int{-1}, nil, []int{1})
}
func (t rotation) Inverse(x tensor.Value) tensor.Value {
	return tensor.DotGeneral(x, t.matrix(x.Dim(-1)), nil, []int{-1}, nil, []int{0})
}
func (rotation) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value { return tensor.ZerosLike(u.Sum(-1)) }

// cosines returns the DCT-II matrix: √(2/n) cos(π(2j+1)k/2n) in row k, and 1/√n in the first row.
func cosines(n int) tensor.Value {
	angles, sizes := make([][]float64, n), make([][]float64, n)
	for k := range angles {
		angles[k], sizes[k] = make([]float64, n), []float64{math.Sqrt(2 / float64(n))}
		for j := range angles[k] {
			angles[k][j] = math.Pi / float64(2*n) * float64((2*j+1)*k%(4*n))
		}
	}
	sizes[0][0] = math.Sqrt(1 / float64(n))
	return tensor.Lift(angles).Cos().Mul(sizes)
}

// haar returns the matrix whose rows are the Haar wavelets of length n: sums and differences of adjacent pairs divided
// by √2, applied recursively to the sums. An unpaired entry passes unchanged to the next level as a sum.
func haar(n int) tensor.Value {
	m := make([][]float64, n)
	for i := range m {
		m[i] = make([]float64, n)
		m[i][i] = 1
	}
	for left := n; left > 1; left = (left + 1) / 2 {
		sums, differences := [][]float64{}, [][]float64{}
		for i := 0; i+1 < left; i += 2 {
			s, d := make([]float64, n), make([]float64, n)
			for j := range s {
				s[j], d[j] = (m[i][j]+m[i+1][j])/math.Sqrt2, (m[i][j]-m[i+1][j])/math.Sqrt2
			}
			sums, differences = append(sums, s), append(differences, d)
		}
		if left%2 == 1 {
			sums = append(sums, m[left-1])
		}
		m = slices.Concat(sums, differences, m[left:])
	}
	return tensor.Lift(m)
}

// PermuteTransform is x_i = u_order[i], where order is a permutation of 0 … n-1.
func PermuteTransform(order ...int) Bijector {
	back := make([]int, len(order))
	for i := range back {
		back[i] = -1
	}
	for i, k := range order {
		if k < 0 || k >= len(order) || back[k] >= 0 {
			tensor.Fail("PermuteTransform", "%v does not have each of 0 … %d once", order, len(order)-1)
		}
		back[k] = i
	}
	return permutation{order: slices.Clone(order), back: back}
}

type permutation struct {
	vectors
	order, back []int
}

func (permutation) Image(c Constraint) Constraint { return c }
func (t permutation) Forward(u tensor.Value) tensor.Value {
	return u.Take(tensor.Lift(t.order).Convert(tensor.I32), -1)
}
func (t permutation) Inverse(x tensor.Value) tensor.Value {
	return x.Take(tensor.Lift(t.back).Convert(tensor.I32), -1)
}
func (permutation) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	return tensor.ZerosLike(u.Sum(-1))
}

// LowerCholeskyAffineTransform is x = loc + scaleTril·u for a lower triangular matrix with a positive diagonal.
func LowerCholeskyAffineTransform(loc, scaleTril any) Bijector {
	p := newParams("LowerCholeskyAffineTransform")
	t := choleskyAffine{loc: p.take("loc", loc, 1, "a finite number", isFinite), tril: p.take("scale_tril", scaleTril, 2, "a finite number", isFinite)}
	if n := t.loc.Dim(-1); t.tril.Dim(-1) != n || t.tril.Dim(-2) != n {
		tensor.Fail("LowerCholeskyAffineTransform", "loc is %s and scale_tril %s, want n numbers and n×n", t.loc, t.tril)
	}
	return t
}

type choleskyAffine struct {
	vectors
	loc, tril tensor.Value
}

func (choleskyAffine) Image(Constraint) Constraint { return RealVector }
func (t choleskyAffine) Forward(u tensor.Value) tensor.Value {
	return applyFactor(t.tril, u, false).Add(t.loc)
}
func (t choleskyAffine) Inverse(x tensor.Value) tensor.Value {
	return solveFactor(t.tril, x.Sub(t.loc), false)
}
func (t choleskyAffine) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	return broadcastWith(t.tril.Diagonal().Log().Sum(-1), u.Shape()[:u.Rank()-1])
}

// RecursiveLinearTransform maps innovations u_t to the path x_t = transition·x_(t-1) + u_t, starting from 0. The last
// two axes index the steps and the vector entries.
func RecursiveLinearTransform(transition any) Bijector {
	p := newParams("RecursiveLinearTransform")
	t := recursive{p.take("transition_matrix", transition, 2, "a finite number", isFinite)}
	if t.transition.Rank() != 2 || t.transition.Dim(0) != t.transition.Dim(1) {
		tensor.Fail("RecursiveLinearTransform", "transition_matrix is %s, want n×n", t.transition)
	}
	return t
}

type recursive struct{ transition tensor.Value }

func (recursive) DomainDim() int                   { return 2 }
func (recursive) CodomainDim() int                 { return 2 }
func (recursive) ConstrainedShape(u []int) []int   { return slices.Clone(u) }
func (recursive) UnconstrainedShape(x []int) []int { return slices.Clone(x) }
func (recursive) Image(Constraint) Constraint      { return RealMatrix }

func (t recursive) Forward(u tensor.Value) tensor.Value {
	axes := []int{u.Rank() - 2}
	for i := range u.Rank() - 2 {
		axes = append(axes, i)
	}
	steps := u.Transpose(append(axes, u.Rank()-1)...)
	_, path := tensor.Scan(tensor.ZerosLike(steps.Take(0, 0)), steps, func(x, u tensor.Value) (tensor.Value, tensor.Value) {
		x = tensor.DotGeneral(x, t.transition, nil, []int{-1}, nil, []int{1}).Add(u)
		return x, x
	})
	back := make([]int, 0, u.Rank())
	for i := range u.Rank() - 2 {
		back = append(back, i+1)
	}
	return path.Transpose(append(back, 0, u.Rank()-1)...)
}

func (t recursive) Inverse(x tensor.Value) tensor.Value {
	steps := x.Dim(-2)
	before := tensor.Concat(-2, tensor.ZerosLike(x.Slice(-2, 0, 1)), x.Slice(-2, 0, steps-1))
	return x.Sub(tensor.DotGeneral(before, t.transition, nil, []int{-1}, nil, []int{1}))
}

func (recursive) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	return tensor.ZerosLike(u.Sum(-2, -1))
}

// ReshapeTransform reshapes the trailing axes from the shape from to the shape to.
func ReshapeTransform(from, to []int) Bijector {
	if tensor.NumElements(from) != tensor.NumElements(to) {
		tensor.Fail("ReshapeTransform", "from %v to %v", from, to)
	}
	return reshaped{slices.Clone(from), slices.Clone(to)}
}

type reshaped struct{ from, to []int }

func (t reshaped) DomainDim() int   { return len(t.from) }
func (t reshaped) CodomainDim() int { return len(t.to) }

func replaced(shape, old, with []int) []int {
	return slices.Concat(shape[:len(shape)-len(old)], with)
}
func (t reshaped) ConstrainedShape(u []int) []int   { return replaced(u, t.from, t.to) }
func (t reshaped) UnconstrainedShape(x []int) []int { return replaced(x, t.to, t.from) }

// Image preserves elementwise constraints, which apply to any shape.
func (t reshaped) Image(c Constraint) Constraint {
	if i, ok := c.(independent); ok {
		return Independent(i.base, len(t.to))
	}
	return Independent(Real, len(t.to))
}
func (t reshaped) Forward(u tensor.Value) tensor.Value {
	return u.Reshape(t.ConstrainedShape(u.Shape())...)
}
func (t reshaped) Inverse(x tensor.Value) tensor.Value {
	return x.Reshape(t.UnconstrainedShape(x.Shape())...)
}
func (t reshaped) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	return tensor.ZerosLike(sumOver(u, len(t.from)))
}
