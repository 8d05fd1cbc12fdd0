package prepared

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/ode"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// groupedRows returns a model whose rows are worth arranging, and a position.
func groupedRows(t *testing.T) (*model.Model, []float64) {
	t.Helper()
	const rows, levels = 120_000, 300
	x, y, group := make([]float64, rows), make([]float64, rows), make([]float64, rows)
	position := make([]float64, levels+1)
	for i := range x {
		x[i], y[i], group[i] = math.Sin(float64(i)), float64(i%3/2), float64(i*i%1009%levels)
		position[i%len(position)] = x[i]
	}
	m, err := model.NewIn(model.F64, "m", func(k *model.Context, d struct{ X, Y, Group tensor.Value }) {
		b := k.Sample("b", dist.Expand(dist.Normal(0, 1), levels+1))
		k.Plate("row", rows).Observe("y", dist.BernoulliLogits(b.At(d.Group.Convert(tensor.I32)).Add(d.X.Mul(b.At(levels)))), d.Y)
	}, model.Data{"x": x, "y": y, "group": group})
	if err != nil {
		t.Fatal(err)
	}
	return m, position
}

// TestArrangedRows checks that a run's arranged rows give the gradient of the plain ones, with the same bits on any
// number of threads.
func TestArrangedRows(t *testing.T) {
	m, position := groupedRows(t)
	gradient := func(reduce bool, workers int) []float64 {
		cfg := plan.DefaultConfig()
		cfg.Engine, cfg.Reduce, cfg.Workers, cfg.Kernel = "wasm", reduce, workers, "nuts"
		p, err := New(cfg, modeldata.Model{Model: m})
		if err != nil || p.Arranged != reduce {
			t.Fatalf("reduce %t: the rows are not arranged accordingly; error %v", reduce, err)
		}
		in := [][]byte{engine.Bytes(tensor.ArrayOf(tensor.F64, []int{len(position)}, position))}
		for _, c := range p.Run.Columns {
			in = append(in, c.Bytes)
		}
		out, err := compiled.Evaluate(p.Engines.Main, p.Run.LogDensity, in)
		if err != nil {
			t.Fatal(err)
		}
		return append(out[0].Float64s(), out[1].Float64s()...)
	}
	plain, one, four := gradient(false, 1), gradient(true, 1), gradient(true, 4)
	for i, want := range plain {
		if one[i] != four[i] || !(math.Abs(one[i]-want) <= 1e-11*math.Max(1, math.Abs(want))) {
			t.Fatalf("element %d is %v on one thread and %v on four, want %v", i, one[i], four[i], want)
		}
	}
}

// TestDividedSubjects checks the reason not to share the rows of a scan over subjects that each solve an ODE.
func TestDividedSubjects(t *testing.T) {
	const subjects = 101
	m, err := model.NewIn(model.F64, "m", func(k *model.Context, d struct{ Y tensor.Value }) {
		rates := k.Sample("rate", dist.Expand(dist.LogNormal(0, 1), subjects))
		_, ends := tensor.ScanN(nil, []tensor.Value{rates}, subjects, false, func(_, rate []tensor.Value) (_, _ []tensor.Value) {
			decay := func(_, y tensor.Value) tensor.Value { return y.Tanh().Mul(rate[0]).Neg() }
			return nil, []tensor.Value{ode.Solve(decay, rate[0].BroadcastTo(8), 0.0, []float64{1, 2}, ode.DormandPrince{}).Sum()}
		})
		k.Plate("subject", subjects).Observe("y", dist.Normal(ends[0], 1), d.Y)
	}, model.Data{"y": make([]float64, subjects)})
	if err != nil {
		t.Fatal(err)
	}
	cfg := plan.DefaultConfig()
	cfg.Engine, cfg.Kernel = "wasm", "nuts"
	p, err := compile(cfg, modeldata.Model{Model: m})
	if err != nil {
		t.Fatal(err)
	}
	b := &builder{Sampler: p} // New would also search for modes, which takes seconds
	for _, step := range []func() error{b.deriveFacts, b.separateRows} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.facts.Separation.Obstacle; err == nil || !strings.Contains(err.Error(), "already run in 16 parts") {
		t.Errorf("the obstacle is %v", err)
	}
}
