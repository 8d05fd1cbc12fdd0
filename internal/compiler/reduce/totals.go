package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// total is a linear addend: the sum over rows of a column times group-level leaves.
type total struct {
	of     []leaf
	groups groups
	sums   []compensatedSum // by group
	data   emitter
}

// totals computes the sufficient statistics of linear addends. ok is false if evaluating the rows is cheaper.
func (w *rewriter) totals(r *rowwise, all []addend) (out []*total, ok bool) {
	for _, a := range all {
		t := &total{of: a.factor.of}
		if i := slices.IndexFunc(out, func(t *total) bool { return slices.Equal(t.of, a.factor.of) }); i >= 0 {
			t = out[i]
		} else if t.groups, ok = r.groupsOf(r.indices(a.factor), r.rows/2); !ok {
			return nil, false
		} else {
			t.groups.store(w)
			t.sums = make([]compensatedSum, t.groups.count)
			out = append(out, t)
		}
		for i := range r.rows {
			t.sums[t.groups.groupOf(i)].addProduct(a.factor.coef.at(i), a.factor.by)
		}
	}
	for _, t := range out {
		x := make([]float64, len(t.sums))
		for i, s := range t.sums {
			x[i] = s.value()
		}
		t.data = w.array(x, len(x))
	}
	return out, true
}

func (t *total) emit(r *rowwise, e *emission) tensor.Value {
	p := t.groups.picked(r, e)
	v := p.product(term{by: 1, of: t.of})
	switch {
	case t.data == nil:
		return tensor.Value{}
	case v.IsValid():
		return v.Mul(t.data(e)).Sum()
	}
	return t.data(e).Reshape()
}
