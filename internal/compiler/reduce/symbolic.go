package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// symbolicSum is a sum over rows of symbolic data whose addends are all quadratic or linear.
type symbolicSum struct {
	n     *tensor.Node
	parts []symbolicAddend
	ends  []int // end of each part's statistics
}

// symbolicAddend is a part of a symbolicSum. For each group, it is the sum over its rows of weight, times the square of
// the linear predictor if there is one, times the leaves of factor.
type symbolicAddend struct {
	rows   *rowwise
	by     []tensor.Value // the indices; each combination of their values is a group
	groups int
	weight column
	factor term

	square bool
	linear []parameter
	offset column
}

// symbolicSum decomposes n. It returns nil if n is not a sum over rows, or if evaluating the rows is cheaper.
func (s *source) symbolicSum(n *tensor.Node) *symbolicSum {
	if !s.isSum(n) || n.DType != s.position.DType() {
		return nil
	}
	rows := n.In[0].Dim(0)
	if rows < s.policy.minRows || n.In[0].Size() > maxRowWidth*rows || s.exhausted() {
		return nil
	}
	r, out := newRowwise(s, rows), &symbolicSum{n: n}
	r.formulas = map[leaf]column{}
	for at := range n.In[0].Size() / rows {
		for _, a := range r.addends(n.In[0], at, one) {
			if a.rest.IsValid() || !out.add(r, a) {
				return nil
			}
		}
	}
	return out
}

// add appends an addend and reports whether it has clearly fewer statistics than rows.
func (s *symbolicSum) add(r *rowwise, a addend) bool {
	p := symbolicAddend{rows: r, by: r.indices(append([]term{a.factor}, a.linear...)...), groups: 1, weight: a.factor.coef, factor: a.factor, square: a.linear != nil}
	if p.square {
		p.linear, p.offset = r.parameters(a.linear)
	} else { // its scalar may be the -Inf of a support check
		p.weight, p.factor.by = join(r.rows, p.weight, constant(a.factor.by), maskedTimes), 1
		if i := slices.IndexFunc(s.parts, func(o symbolicAddend) bool { return !o.square && slices.Equal(o.factor.of, p.factor.of) }); i >= 0 {
			s.parts[i].weight = join(r.rows, s.parts[i].weight, p.weight, adding)
			return true
		}
	}
	for _, v := range p.by {
		p.groups = min(p.groups*r.sizes[v], r.rows)
	}
	s.parts = append(s.parts, p)
	return len(p.linear) <= r.policy.maxParams && p.groups*(len(p.linear)+1) <= r.rows/r.policy.margin
}

func (s *symbolicSum) node() *tensor.Node { return s.n }

func (s *symbolicSum) statistics(e *emission) (kept []tensor.Value) {
	s.ends = nil
	for _, p := range s.parts {
		kept = append(kept, p.statistics(e)...)
		s.ends = append(s.ends, len(kept))
	}
	return kept
}

func (s *symbolicSum) emit(e *emission, kept []tensor.Value) (sum tensor.Value) {
	first := 0
	for i, p := range s.parts {
		sum, first = plus(sum, p.emit(e, kept[first:s.ends[i]])), s.ends[i]
	}
	return sum
}

// grouped is the traced grouping of a symbolicAddend's rows.
type grouped struct {
	rows, groups int
	of           tensor.Value // i32[rows]; invalid if there is one group
}

// sums returns the sum of f[rows] in each group.
func (g grouped) sums(x tensor.Value) tensor.Value {
	if x = x.BroadcastTo(g.rows); !g.of.IsValid() {
		return x.Sum().Reshape(1)
	}
	return tensor.In(x, tensor.Zeros(x.DType(), g.groups)).ScatterAdd(0, g.of, x)
}

// spread gives each row the value of its group.
func (g grouped) spread(x tensor.Value) tensor.Value {
	if !g.of.IsValid() {
		return x.Reshape().BroadcastTo(g.rows)
	}
	return x.Take(g.of, 0)
}

// statistics returns a mask of the groups that have rows of nonzero weight, followed by the sufficient statistics.
func (p symbolicAddend) statistics(e *emission) []tensor.Value {
	g, anchor := grouped{rows: p.rows.rows, groups: p.groups}, e.shared[p.rows.position]
	for _, v := range p.by {
		index := e.shared[v].Clamp(0, p.rows.sizes[v]-1) // as Take does
		if g.of.IsValid() {
			index = index.Add(g.of.Mul(p.rows.sizes[v]))
		}
		g.of = index
	}
	column := func(c column) tensor.Value {
		return tensor.In(anchor, e.column(c)).Convert(anchor.DType()).BroadcastTo(g.rows)
	}
	weight := column(p.weight)
	used := g.sums(weight.Abs()).Ne(0.0)
	if !p.square {
		return []tensor.Value{used, g.sums(weight)}
	}
	var centre []tensor.Value
	if p.rows.policy.centred {
		centre = p.point(p.picked(e, used))
	}
	columns, left := make([]tensor.Value, len(p.linear)), column(p.offset)
	for k, x := range p.linear {
		if columns[k] = column(x.coef); centre != nil {
			left = left.Add(columns[k].Mul(g.spread(centre[k])))
		}
	}
	columns = append(columns, left)
	kept := append([]tensor.Value{used}, centre...)
	if p.weight.formula == nil {
		return append(kept, g.gramSchmidt(weight, columns)...)
	}
	// Weights of opposite signs could cancel in a pivot, so each sign is handled separately. Usually only one occurs,
	// and the other branch is skipped.
	return slices.Concat(kept, g.maskedGramSchmidt(weight.Max(0.0), columns), g.maskedGramSchmidt(weight.Min(0.0), columns))
}

// maskedGramSchmidt is gramSchmidt for weights of which some or all may be 0. Those rows may hold NaN.
func (g grouped) maskedGramSchmidt(weight tensor.Value, columns []tensor.Value) []tensor.Value {
	counts := weight.Ne(0.0)
	return tensor.CondN(counts.Any(),
		func() []tensor.Value {
			counted := make([]tensor.Value, len(columns))
			for k, x := range columns {
				counted[k] = tensor.Select(counts, x, 0.0)
			}
			return g.gramSchmidt(weight, counted)
		},
		func() []tensor.Value {
			return slices.Repeat([]tensor.Value{tensor.In(weight, tensor.Zeros(weight.DType(), g.groups))}, len(columns)*(len(columns)+1)/2)
		})
}

// gramSchmidt returns d[j] followed by u[j][k] for k > j, for each column a[j], such that the weighted sum of (Σ
// a[j]·x[j])² over a group's rows is Σ d[j]·(x[j] + Σ u[j][k]·x[k])². Each result is f[groups]. All weights must have
// the same sign.
//
// This is modified Gram-Schmidt without square roots. Its triangular factor is as accurate as Householder's, even for
// collinear columns: Björck & Paige (1992), SIAM Journal on Matrix Analysis and Applications 13.
func (g grouped) gramSchmidt(weight tensor.Value, columns []tensor.Value) (out []tensor.Value) {
	a := slices.Clone(columns)
	for j := range a {
		weighted := weight.Mul(a[j])
		d := g.sums(weighted.Mul(a[j]))
		out = append(out, d)
		for k := j + 1; k < len(a); k++ {
			u := tensor.Select(d.Ne(0.0), g.sums(weighted.Mul(a[k])).Div(d), 0.0)
			out, a[k] = append(out, u), a[k].Sub(g.spread(u).Mul(a[j]))
		}
	}
	return out
}

// picked returns a rowSubset with one row per group. An empty group borrows another group's values, because its own may
// be NaN.
func (p symbolicAddend) picked(e *emission, used tensor.Value) *rowSubset {
	each := e.all(p.rows)
	if each.size = p.groups; len(p.by) == 0 {
		return each
	}
	group := tensor.Select(used, tensor.Iota(tensor.I32, 0, p.groups), used.Convert(tensor.I32).ArgMax(0))
	for _, v := range slices.Backward(p.by) {
		each.data[v], group = group.Rem(p.rows.sizes[v]), group.Div(p.rows.sizes[v])
	}
	return each
}

// point returns the parameters of the square, f[groups] each.
func (p symbolicAddend) point(each *rowSubset) []tensor.Value {
	out := make([]tensor.Value, len(p.linear))
	for k, x := range p.linear {
		out[k] = each.parameter(x).BroadcastTo(p.groups)
	}
	return out
}

// emit returns the addend's sum over all rows. A centred square is a function of the parameters' displacement since the
// statistics were computed, with the residuals at that point as the last column. Its rounding error is therefore small
// near the chain, however far the data are from 0. The error of an uncentred square is equivalent to rounding the data
// a few more times.
func (p symbolicAddend) emit(e *emission, kept []tensor.Value) tensor.Value {
	used, kept := kept[0], kept[1:]
	each, sum := p.picked(e, used), tensor.Value{}
	if !p.square {
		sum, kept = kept[0], nil
	}
	x := p.point(each)
	for k := 0; p.rows.policy.centred && k < len(x); k++ {
		x[k], kept = x[k].Sub(kept[0]), kept[1:]
	}
	for len(kept) > 0 { // for each sign of the weights
		for j := range x {
			v := x[j]
			for k := j + 1; k < len(x); k++ {
				v = v.Add(kept[k-j].Mul(x[k]))
			}
			sum, kept = plus(sum, kept[0].Mul(v.Add(kept[len(x)-j]).Square())), kept[len(x)-j+1:]
		}
		sum, kept = plus(sum, kept[0]), kept[1:]
	}
	if f := each.product(p.factor); f.IsValid() {
		sum = sum.Mul(f)
	}
	return tensor.Select(used, sum, 0.0).Sum()
}
