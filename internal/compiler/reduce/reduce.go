package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Result is a rewritten program and the precomputed data that it reads.
type Result struct {
	// Func takes the parameters of the original program, followed by Data.
	Func *tensor.Func
	Data []*tensor.Array
	Sums []Sum
	// Lookups is the number of products with sparse matrices that Run has rewritten.
	Lookups int
	// Parts is the most parts into which Arrange has split a sum; 0 after other rewrites.
	Parts int
}

// Sum describes how a sum over rows was rewritten.
type Sum struct {
	Rows int
	// Groups is the number of groups with their own sufficient statistics, 1 if the rows are not grouped. By lists the
	// program parameters that hold the group indices.
	Groups int
	By     []int
	// Kinds is the number of distinct rows that are evaluated, or 0 if only sufficient statistics remain.
	Kinds int
	// Left reports that all rows are still read, and only expensive functions with few distinct arguments were taken
	// out.
	Left bool
}

// addGroups records the grouping of one part of the sum.
func (s *Sum) addGroups(g *groups, f *source, by []tensor.Value) {
	s.Groups = max(s.Groups, g.count)
	for _, v := range by {
		for _, p := range f.paramsOf(v) {
			if !slices.Contains(s.By, p) {
				s.By = append(s.By, p)
			}
		}
	}
}

// Run replaces the sums over rows in f by sufficient statistics, and products with sparse data matrices by lookups. The new
// program has the same results as f, up to rounding. data returns the elements of each parameter after the first, which is
// the position. Run returns nil if nothing is worth rewriting.
func Run(f *tensor.Func, data func(param int) *tensor.Array) (*Result, error) {
	return inTurn(f, data, lookups(asStatistics), deduplicateScatters, withStatistics, lookups(asProduct))
}

// Rows is Run without the lookups.
func Rows(f *tensor.Func, data func(param int) *tensor.Array) (*Result, error) {
	return inTurn(f, data, deduplicateScatters, withStatistics)
}

// A Rewrite has the arguments and results of Run.
type Rewrite func(f *tensor.Func, data func(param int) *tensor.Array) (*Result, error)

// inTurn applies each rewrite to the result of the last.
func inTurn(f *tensor.Func, data func(param int) *tensor.Array, steps ...Rewrite) (*Result, error) {
	out := &Result{Func: f}
	all := func(param int) *tensor.Array {
		if param >= len(f.In) {
			return out.Data[param-len(f.In)]
		}
		return data(param)
	}
	for _, step := range steps {
		r, err := step(out.Func, all)
		if err != nil {
			return nil, err
		}
		if r != nil {
			out.Func, out.Data, out.Sums = r.Func, append(out.Data, r.Data...), append(out.Sums, r.Sums...)
			out.Lookups += r.Lookups
		}
	}
	if len(out.Sums)+out.Lookups == 0 {
		return nil, nil
	}
	for i, s := range out.Sums { // the index of a lookup is none of the model's parameters
		out.Sums[i].By = slices.DeleteFunc(s.By, func(param int) bool { return param >= len(f.In) })
	}
	return out, nil
}

// withStatistics is the rewrite that replaces sums over rows.
func withStatistics(f *tensor.Func, data func(param int) *tensor.Array) (*Result, error) {
	f, err := withFlatSums(f, data)
	if err != nil {
		return nil, err
	}
	s, w := newSource(f, data), &rewriter{float: f.Float}
	var sums []Sum
	made := map[*tensor.Node]func(*emission) tensor.Value{}
	for _, n := range f.Body.Nodes {
		if s.isSum(n) {
			if emit, about := w.sum(s, n); emit != nil {
				made[n], sums = emit, append(sums, about)
			}
		}
	}
	return w.result(f, made, Result{Sums: sums})
}

// result completes r by f with the nodes in made replaced. It returns nil if there are none.
func (w *rewriter) result(f *tensor.Func, made map[*tensor.Node]func(*emission) tensor.Value, r Result) (_ *Result, err error) {
	if len(made) == 0 {
		return nil, nil
	}
	r.Data = w.data
	r.Func, err = rewritten(f, w.data, made)
	return &r, err
}

// rewritten returns f with the nodes in made replaced. The replacements read data, which become additional parameters
// after those of f.
func rewritten(f *tensor.Func, data []*tensor.Array, made map[*tensor.Node]func(*emission) tensor.Value) (*tensor.Func, error) {
	var more []tensor.Param
	for _, a := range data {
		more = append(more, tensor.Param{DType: a.DType, Shape: a.Shape, Finite: isFinite(a)})
	}
	return withParams(f, more, made)
}

// withParams is like rewritten, but takes the descriptions of the additional parameters.
func withParams(f *tensor.Func, more []tensor.Param, made map[*tensor.Node]func(*emission) tensor.Value) (*tensor.Func, error) {
	g, err := tensor.Trace(f.Name, f.Float, slices.Concat(f.In, more), func(args []tensor.Value) []tensor.Value {
		e := &emission{shared: tensor.Env{}, data: args[len(f.In):]}
		rule := func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			for i, v := range n.In {
				e.shared[v] = in[i]
			}
			if emit := made[n]; emit != nil {
				return []tensor.Value{tensor.In(args[0], emit(e))}, true
			}
			return nil, false
		}
		return f.ApplyWith(rule, args[:len(f.In)]...)
	})
	if err != nil {
		return nil, err
	}
	for i := range f.Out {
		g.Out[i].Name = f.Out[i].Name
	}
	return g, nil
}

// isFinite reports whether all elements are finite floats.
func isFinite(a *tensor.Array) bool {
	return a.DType.IsFloat() && !slices.ContainsFunc(a.Bits, func(b uint64) bool {
		x := tensor.DecodeFloat(a.DType, b)
		return isNaNOrInf(x)
	})
}

// isSum reports whether n sums all elements of a varying array.
func (s *source) isSum(n *tensor.Node) bool {
	return n.Op == tensor.OpReduceSum && n.DType.IsFloat() && n.Attr.Axis == 0 && len(n.Shape) == 0 && !s.isFixed(n.In[0])
}

// addends holds the addends of a sum by kind: quadratic, linear and other.
type addends struct{ squared, plain, rest []addend }

// minCompression is the minimum ratio of rows to distinct rows at which part of a sum is computed separately.
const minCompression = 8

// maxRowWidth is the maximum number of elements per row that are analyzed individually.
const maxRowWidth = 16

// sum returns the emitter that replaces the sum n, or nil if n should be left alone.
func (w *rewriter) sum(s *source, n *tensor.Node) (func(*emission) tensor.Value, Sum) {
	rows := n.In[0].Dim(0)
	if rows < 2 || n.In[0].Size() > maxRowWidth*rows || s.exhausted() {
		return nil, Sum{}
	}
	r := newRowwise(s, rows)
	var all addends
	for at := range n.In[0].Size() / rows {
		for _, a := range r.addends(n.In[0], at, one) {
			switch {
			case a.linear != nil:
				all.squared = append(all.squared, a)
			case a.rest.IsValid():
				all.rest = append(all.rest, a)
			default:
				all.plain = append(all.plain, a)
			}
		}
	}
	about := Sum{Rows: rows}
	kept := len(w.data)
	parts := w.parts(r, n, all, &about)
	if parts == nil {
		w.data = w.data[:kept]
		return nil, about
	}
	return func(e *emission) tensor.Value {
		var sum tensor.Value
		for _, p := range parts {
			sum = plus(sum, p(e))
		}
		if !sum.IsValid() {
			return tensor.Lift(0.0)
		}
		return sum
	}, about
}

// parts returns an emitter for each part of the sum n, or nil if n should be left alone. If some addends must be
// evaluated for every row, only expensive functions with few distinct arguments are taken out.
func (w *rewriter) parts(r *rowwise, n *tensor.Node, all addends, about *Sum) (parts []func(*emission) tensor.Value) {
	few, left := w.distinctRowsOf(r, all.rest) // first, because it fails quickly when there are too many distinct rows
	if len(left) > 0 {
		if few = r.separable(few, left); len(few) == 0 {
			return nil
		}
	}
	var taken []tensor.Value
	for _, k := range few {
		k.store(w, r)
		for _, a := range k.of {
			taken = append(taken, a.rest)
		}
		about.Kinds = max(about.Kinds, k.groups.count)
		parts = append(parts, func(e *emission) tensor.Value { return k.emit(r, e) })
	}
	if len(left) > 0 {
		about.Left = true
		return append(parts, func(e *emission) tensor.Value {
			return tensor.Emit(n.Op, n.Attr, r.without(e, n.In[0], taken))
		})
	}
	totals, ok := w.totals(r, all.plain)
	if !ok {
		return nil
	}
	for _, t := range totals {
		about.addGroups(&t.groups, r.source, t.groups.by)
		parts = append(parts, func(e *emission) tensor.Value { return t.emit(r, e) })
	}
	for _, a := range all.squared {
		q := w.sumOfSquares(r, a)
		if q == nil {
			return nil
		}
		about.addGroups(&q.groups, r.source, q.groups.by)
		parts = append(parts, q.emit)
	}
	return parts
}

// separable returns the elements of few that are worth taking out of a sum whose other addends remain. Taking a Value
// out removes all its occurrences, so Values that also occur in a remaining addend stay.
func (r *rowwise) separable(few []*distinctRows, left []addend) []*distinctRows {
	if r.steps > maxSteps { // a Value may have been decomposed at one use but not at another
		return nil
	}
	stays := map[tensor.Value]bool{}
	for _, a := range left {
		stays[a.rest] = true
	}
	for before := -1; before != len(few); {
		before = len(few)
		few = slices.DeleteFunc(few, func(k *distinctRows) bool {
			worth := k.groups.count <= r.rows/minCompression && slices.ContainsFunc(k.of, func(a addend) bool { return r.costly(a.rest) })
			if worth && !slices.ContainsFunc(k.of, func(a addend) bool { return stays[a.rest] }) {
				return false
			}
			for _, a := range k.of {
				stays[a.rest] = true
			}
			return true
		})
	}
	return few
}
