package surrogate

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type grouped struct {
	X     tensor.Value `drey:"x"`
	Y     tensor.Value `drey:"y"`
	Group tensor.Value `drey:"group,index=J"`
	J     int          `drey:"J"`
}

// TestManyShards checks that a warm start from a subset still finds the full-data maximum, even if the subset lacks a
// group or is atypical.
func TestManyShards(t *testing.T) {
	const rows, groups = 9*pass.ShardRows + 100, 3
	for name, group := range map[string]func(i int) int{
		"alike":  func(i int) int { return i % groups },
		"sorted": func(i int) int { return i * groups / rows },
	} {
		r := rand.New(rand.NewPCG(1, 2))
		x, y, g := make([]float64, rows), make([]float64, rows), make([]int, rows)
		for i := range x {
			x[i], g[i] = r.NormFloat64(), group(i)
			if r.Float64() < 1/(1+math.Exp(-0.7*x[i]-float64(g[i])+1)) {
				y[i] = 1
			}
		}
		at := expansion(t, func(c *model.Context, d grouped) {
			b, a := c.Sample("b", dist.Normal(0, 10)), c.Plate("group", d.J).Sample("a", dist.Normal(0, 10))
			c.Plate("row", d.Y.Dim(0)).Observe("y", dist.BernoulliLogits(a.At(d.Group).Add(b.Mul(d.X))), d.Y)
		}, model.Data{"x": x, "y": y, "group": g, "J": groups})
		n := len(at.Centre)
		a := matrix{N: n}.plus(-1, matrix{n, at.Positions, at.Entries}).dense()
		if n != groups+1 || !lanes.Factor(a, n) {
			t.Fatalf("%s: %d values, Hessian %v", name, n, a)
		}
		if step := dense.CholeskySolve(n, a, at.Gradient); lanes.Dot(step, at.Gradient) > 0.01 { // the prior moves it by less
			t.Errorf("%s: the largest likelihood is %v away from the centre %v", name, step, at.Centre)
		}
	}
}

// expansion returns the expansion of a model's rows.
func expansion[D any](t *testing.T, fn func(*model.Context, D), data model.Data, start ...float64) *model.Expansion {
	t.Helper()
	m, err := model.New("m", tensor.F64, fn, data)
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	out, err := Of(t.Context(), wasm.Engine{}, m.Whole(b), nil, 0, nil, start, nil)
	if err != nil {
		t.Fatal(err)
	}
	return out.Surrogate.At
}
