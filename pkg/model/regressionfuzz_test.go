package model_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

var regressions = flag.Int("regressions", 150, "random regressions that FuzzRegressions begins with")

// FuzzRegressions compares the log density and the gradient that chains have of a random regression with those of all rows: where chains begin, near
// the fit and a standard deviation away.
func FuzzRegressions(f *testing.F) {
	n := *regressions / require.Size(5, 1)
	for seed := range n {
		f.Add(uint64(seed))
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		m := randomRegression(seed)
		if problem := m.compare(seed); problem != "" {
			t.Fatalf("seed %d: %s\n%s", seed, m, problem)
		}
	})
}

// compare describes where the densities that chains may have differ from that of all rows.
func (m *regression) compare(seed uint64) string {
	whole, err := model.NewIn(m.precision, "regression", m.model, m.data)
	if err != nil {
		return err.Error()
	}
	b, err := model.Compile(whole, model.Options{AllRows: true})
	if err != nil {
		return err.Error()
	}
	r, err := whole.Reduce(b)
	if err != nil {
		return err.Error()
	}
	others, err := m.others(whole, b, r)
	if err != nil {
		return err.Error()
	}
	if len(others) == 0 {
		return ""
	}
	plain := newTarget(b.LogDensity, whole.Columns)
	if m.precision != model.F64 {
		plain.digits = 1e-6
	}
	start := make([]float64, b.Manifest.Dimension)
	if d, g := plain.numbers(start); d-d != 0 || !finite(g) {
		return fmt.Sprintf("it can't start: %v, %v", d, g)
	}
	for i, at := range plain.places(m.rng, start) {
		want, err := enginetest.EstimateOf(enginetest.Case{Func: b.LogDensity, Args: plain.args(at)}, seed)
		if err != nil {
			return err.Error()
		}
		for _, other := range others {
			if problem := want.Off(other.at(at)); problem != "" {
				return fmt.Sprintf("%s, place %d: %v\n%s", other.name, i, at, problem)
			}
		}
	}
	return ""
}

// density is another program for the log density and its gradient.
type density struct {
	name string
	at   func(position []float64) []*tensor.Array
}

// others returns what chains may have in the place of a log density: r, and for some regressions rows that are summed in parts.
func (m *regression) others(whole *model.Model, b *model.Bundle, r *model.Reduced) (all []density, err error) {
	if r.Bundle != b {
		all = append(all, density{"reduced", newTarget(r.LogDensity, r.Columns).at})
	}
	if m.rng.IntN(4) > 0 {
		return all, nil
	}
	for _, run := range []*model.Reduced{whole.Whole(b), r} {
		c, err := run.Cut("")
		if err != nil { // there are no rows, or sums in their place
			continue
		}
		height := 1 + m.rng.IntN(c.Rows)
		out, err := run.Outside(c, height)
		if err != nil {
			return nil, err
		}
		all = append(all, density{fmt.Sprintf("%d rows by %d, reduced %t", c.Rows, height, run == r && r.Bundle != b), newOutside(out).at})
		if r.Bundle == b {
			break
		}
	}
	return all, nil
}

// outside is a log density whose rows are summed in parts.
type outside struct {
	values, sum, whole *target
	columns            []model.Column
	rows, height       int
}

func newOutside(r *model.Reduced) *outside {
	s := r.Surrogate
	sum, err := grad.ValueAndGrad(s.Sum, 0)
	if err != nil {
		panic(err)
	}
	o := &outside{values: newTarget(s.Values, r.Columns), sum: newTarget(sum, nil), whole: newTarget(s.Whole, r.Columns), rows: s.Rows}
	for _, name := range append(slices.Clone(s.Shared), s.Columns...) {
		i := slices.IndexFunc(r.Columns, func(c model.Column) bool { return c.Name == name })
		o.columns = append(o.columns, r.Columns[i])
	}
	o.sum.data = make([]*tensor.Array, 1+len(o.columns))
	for i := range s.Shared {
		o.sum.data[1+i] = o.columns[i].Array()
	}
	o.columns = o.columns[len(s.Shared):]
	o.height = s.Sum.In[len(s.Sum.In)-1].Shape[0]
	return o
}

func (o *outside) at(x []float64) []*tensor.Array {
	values := o.values.at(x)[0]
	total, slope := 0.0, make([]float64, len(values.Bits))
	for first := 0; first < o.rows; first += o.height {
		count := min(o.height, o.rows-first)
		o.sum.data[0] = tensor.ArrayOf(tensor.I32, nil, []float64{float64(count)})
		for i, c := range o.columns {
			a := c.Array()
			each := len(a.Bits) / o.rows
			part := tensor.NewArray(a.DType, append([]int{o.height}, a.Shape[1:]...)) // zeros after the rows
			copy(part.Bits, a.Bits[first*each:(first+count)*each])
			o.sum.data[len(o.sum.data)-len(o.columns)+i] = part
		}
		out := o.sum.at(values.Float64s())
		total += out[0].Float64s()[0]
		for i, g := range out[1].Float64s() {
			slope[i] += g
		}
	}
	args := append(o.whole.args(x)[:1:1], tensor.ArrayOf(values.DType, nil, []float64{total}), tensor.ArrayOf(values.DType, values.Shape, slope))
	out, err := o.whole.program.Run(append(args, o.whole.data...))
	if err != nil {
		panic(err)
	}
	return out
}
