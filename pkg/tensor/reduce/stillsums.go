package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// stillSum is a sum over rows whose addends are all squares or linear.
type stillSum struct {
	n     *tensor.Node
	parts []stillAddend
	ends  []int // of what each part keeps
}

// stillAddend is a part of a stillSum: the sum over the rows of each group of weight, times the square of something linear where there is one, times
// the leaves of factor.
type stillAddend struct {
	rows   *rowwise
	by     []tensor.Value // the indices, each combination of which is a group
	groups int
	weight column
	factor term

	square bool
	linear []parameter
	offset column
}

// stillSum returns what the instruction n can be had from; nil where it is no sum over rows, or these are cheaper.
func (s *source) stillSum(n *tensor.Node) *stillSum {
	if !s.isSum(n) || n.DType != s.position.DType() {
		return nil
	}
	rows := n.In[0].Dim(0)
	if rows < s.stay.fewest || n.In[0].Size() > mostEach*rows {
		return nil
	}
	r, out := newRowwise(s, rows), &stillSum{n: n}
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

// add adds an addend, and reports whether its sums are fewer than the rows by a clear margin.
func (s *stillSum) add(r *rowwise, a addend) bool {
	p := stillAddend{rows: r, by: r.indices(append([]term{a.factor}, a.linear...)...), groups: 1, weight: a.factor.coef, factor: a.factor, square: a.linear != nil}
	if p.square {
		p.linear, p.offset = r.parameters(a.linear)
	} else { // its number may be the -Inf of a guard
		p.weight, p.factor.by = join(r.rows, p.weight, every(a.factor.by), weighing), 1
		if i := slices.IndexFunc(s.parts, func(o stillAddend) bool { return !o.square && slices.Equal(o.factor.of, p.factor.of) }); i >= 0 {
			s.parts[i].weight = join(r.rows, s.parts[i].weight, p.weight, adding)
			return true
		}
	}
	for _, v := range p.by {
		p.groups = min(p.groups*r.sizes[v], r.rows)
	}
	s.parts = append(s.parts, p)
	return len(p.linear) <= r.stay.most && p.groups*(len(p.linear)+1) <= r.rows/r.stay.margin
}

func (s *stillSum) node() *tensor.Node { return s.n }

func (s *stillSum) keep(e *emission) (kept []tensor.Value) {
	s.ends = nil
	for _, p := range s.parts {
		kept = append(kept, p.keep(e)...)
		s.ends = append(s.ends, len(kept))
	}
	return kept
}

func (s *stillSum) emit(e *emission, kept []tensor.Value) (sum tensor.Value) {
	first := 0
	for i, p := range s.parts {
		sum, first = plus(sum, p.emit(e, kept[first:s.ends[i]])), s.ends[i]
	}
	return sum
}

// grouped are the rows of a stillAddend in a program.
type grouped struct {
	rows, groups int
	of           tensor.Value // i32[rows]; absent where there is one group
}

// sums returns the sum of f[rows] in each group.
func (g grouped) sums(x tensor.Value) tensor.Value {
	if x = x.BroadcastTo(g.rows); !g.of.IsValid() {
		return x.Sum().Reshape(1)
	}
	return tensor.In(x, tensor.Zeros(x.DType(), g.groups)).ScatterAdd(0, g.of, x)
}

// spread returns for each row what its group has.
func (g grouped) spread(x tensor.Value) tensor.Value {
	if !g.of.IsValid() {
		return x.Reshape().BroadcastTo(g.rows)
	}
	return x.Take(g.of, 0)
}

// keep returns whether each group has rows that count, and then the sums.
func (p stillAddend) keep(e *emission) []tensor.Value {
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
	if p.rows.stay.centred {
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
		return append(kept, g.orthogonal(weight, columns)...)
	}
	// Weights of both signs could cancel in a pivot. Nearly always they have one, and the other's sums are never made.
	return slices.Concat(kept, g.ofSome(weight.Max(0.0), columns), g.ofSome(weight.Min(0.0), columns))
}

// ofSome is orthogonal where weights may be 0, all of them too. What such rows have may be no number.
func (g grouped) ofSome(weight tensor.Value, columns []tensor.Value) []tensor.Value {
	counts := weight.Ne(0.0)
	return tensor.CondN(counts.Any(),
		func() []tensor.Value {
			counted := make([]tensor.Value, len(columns))
			for k, x := range columns {
				counted[k] = tensor.Select(counts, x, 0.0)
			}
			return g.orthogonal(weight, counted)
		},
		func() []tensor.Value {
			return slices.Repeat([]tensor.Value{tensor.In(weight, tensor.Zeros(weight.DType(), g.groups))}, len(columns)*(len(columns)+1)/2)
		})
}

// orthogonal returns, f[groups] each, the numbers d[j] and then u[j][k] for k > j of each column a[j], with which the weighted sum over a group's rows
// of (Σ a[j]·x[j])² is Σ d[j]·(x[j] + Σ u[j][k]·x[k])². Weights have one sign.
//
// It is the modified method of Gram and Schmidt without square roots, whose triangle is as good as that of Householder's reflections, also of columns
// that are made of others: Björck & Paige (1992), SIAM Journal on Matrix Analysis and Applications 13.
func (g grouped) orthogonal(weight tensor.Value, columns []tensor.Value) (out []tensor.Value) {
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

// picked returns what computes Values for each group. One without rows gets those of another, since its own may be no numbers.
func (p stillAddend) picked(e *emission, used tensor.Value) *picked {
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
func (p stillAddend) point(each *picked) []tensor.Value {
	out := make([]tensor.Value, len(p.linear))
	for k, x := range p.linear {
		out[k] = each.parameter(x).BroadcastTo(p.groups)
	}
	return out
}

// emit returns the addend's sum over all rows. A centred square is one of how far the parameters are from where they were when its sums were made, with what
// the rows left there as the last column: so what is rounded is small where a chain is, however far the data are from 0. Another one is off by as much as if
// the data had been rounded a few times more.
func (p stillAddend) emit(e *emission, kept []tensor.Value) tensor.Value {
	used, kept := kept[0], kept[1:]
	each, sum := p.picked(e, used), tensor.Value{}
	if !p.square {
		sum, kept = kept[0], nil
	}
	x := p.point(each)
	for k := 0; p.rows.stay.centred && k < len(x); k++ {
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
