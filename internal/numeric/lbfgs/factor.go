package lbfgs

import "github.com/drey-sampler/drey/pkg/tensor"

// Factor is a square root C of a climb's inverse Hessian, C Cᵀ: C = (I − p_J q_Jᵀ) … (I − p_1 q_1ᵀ) diag(Root). It has a term for each move of the history,
// however short the position is. Source: Brodlie, Gourlay & Greenstadt (1973), "Rank-one and rank-two corrections to positive definite matrices expressed in
// product form".
type Factor struct {
	Root tensor.Value // f[D]
	P, Q tensor.Value // f[J, D]; absent for a diagonal factor
	// Inverses, f[J], are 1 over the determinants of the terms.
	Inverses tensor.Value
}

// Factor returns the square root of the inverse Hessian at the last iterate.
func (s State) Factor() Factor {
	p := s.pairs()
	type move struct {
		Pair pair
		Row  tensor.Value
	}
	type term struct{ P, Q, Inverse tensor.Value }
	// The carry is each step times the Hessian as the earlier moves leave it.
	_, terms := tensor.Scan(s.Steps.Div(s.Diagonal), move{p, tensor.In(s.Steps, tensor.Iota(tensor.I32, 0, s.Steps.Dim(0)))}, func(all tensor.Value, m move) (tensor.Value, term) {
		x, pulled := m.Pair, all.Row(m.Row)
		used := x.Weight.Gt(0)
		inverse := tensor.Select(used, dot(x.Step, pulled).Reciprocal(), 0)
		c := tensor.Select(used, inverse.Div(x.Weight).Sqrt(), 1)
		along := func(v tensor.Value) tensor.Value { return s.Steps.Mul(v).Sum(1).Outer(v) }
		all = all.Sub(along(pulled).Mul(inverse)).Add(along(x.Change).Mul(x.Weight))
		return all, term{x.Step.Mul(x.Weight), x.Change.Sub(pulled.Mul(c)), c}
	})
	return Factor{s.Diagonal.Sqrt(), terms.P, terms.Q, terms.Inverse}
}

func (f Factor) terms() int {
	if !f.P.IsValid() {
		return 0
	}
	return f.P.Dim(0)
}

func (f Factor) term(j int) (p, q tensor.Value) {
	return f.P.Slice(0, j, j+1).Squeeze(0), f.Q.Slice(0, j, j+1).Squeeze(0)
}

// Times returns C v, for v f[D].
func (f Factor) Times(v tensor.Value) tensor.Value {
	v = v.Mul(f.Root)
	for j := range f.terms() {
		p, q := f.term(j)
		v = v.Sub(p.Mul(dot(q, v)))
	}
	return v
}

// TransposedTimes returns Cᵀ v.
func (f Factor) TransposedTimes(v tensor.Value) tensor.Value {
	for j := f.terms() - 1; j >= 0; j-- {
		p, q := f.term(j)
		v = v.Sub(q.Mul(dot(p, v)))
	}
	return v.Mul(f.Root)
}

// Solve returns C⁻¹ v.
func (f Factor) Solve(v tensor.Value) tensor.Value {
	for j := f.terms() - 1; j >= 0; j-- {
		p, q := f.term(j)
		v = v.Add(p.Mul(dot(q, v).Mul(f.Inverses.Slice(0, j, j+1).Reshape())))
	}
	return v.Div(f.Root)
}

// LogDet returns the logarithm of C's determinant, f[].
func (f Factor) LogDet() tensor.Value {
	if f.terms() == 0 {
		return f.Root.Log().Sum()
	}
	return f.Root.Log().Sum().Sub(f.Inverses.Log().Sum())
}
