package local_test

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type shopRows struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
}

func shopSales(c *model.Context, d shopRows) {
	a, b, sigma := c.Sample("a", dist.Normal(0, 5)), c.Sample("b", dist.Normal(0, 5)), c.Sample("sigma", dist.HalfNormal(2))
	c.Plate("row", d.X.Dim(0)).Observe("y", dist.LogNormal(a.Add(b.Mul(d.X)), sigma), d.Y)
}

// shopOf returns a function that binds a shop's data, whose first outcome has the given sign.
func shopOf(shop uint64, rows int, sign float64) func() (modeldata.Model, error) {
	r := rand.New(rand.NewPCG(shop, 0))
	x, y := make([]float64, rows), make([]float64, rows)
	for i := range x {
		x[i], y[i] = r.NormFloat64(), r.ExpFloat64()
	}
	y[0] *= sign
	return func() (modeldata.Model, error) {
		m, err := model.New("shop", tensor.F64, shopSales, model.Data{"x": x, "y": y})
		return modeldata.Model{Model: m}, err
	}
}

func fitterOf(t testing.TB, reduce bool) (*local.Fitter, plan.Config) {
	cfg, seed := plan.DefaultConfig(), uint64(1)
	cfg.Seed, cfg.Engine, cfg.Reduce = &seed, "wasm", reduce
	f, err := local.NewFitter(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	})
	return f, cfg
}

// TestFitter checks that each data set, large or small and first of its shape or not, is validated and gets the draws
// of a separate run. Sums over small data are computed differently, and round differently.
func TestFitter(t *testing.T) {
	ctx := context.Background()
	for _, reduce := range []bool{false, true} {
		f, cfg := fitterOf(t, reduce)
		for shop, rows := range []int{20, 20, 31, 1, 3000, 3000} {
			bind := shopOf(uint64(shop), rows, 1)
			fitted, err := f.Fit(ctx, bind)
			if err != nil {
				t.Fatal(err)
			}
			m, _ := bind()
			cfg.Reduce, cfg.Kernel = reduce && rows == 3000, "nuts" // a Fitter makes no transport maps
			alone, err := local.Run(ctx, cfg, m, nil)
			if err != nil {
				t.Fatal(err)
			}
			var draws [2][]float64
			for i, d := range []results.Draws{fitted, alone.Draws} {
				all, err := d.Elements(ctx, store.Sampling, cfg.Draws, []store.Element{{Site: "b"}, {Site: "sigma"}})
				if err != nil {
					t.Fatal(err)
				}
				draws[i] = slices.Concat(slices.Concat(all...)...)
			}
			summed := reduce && rows > 1 && rows < 3000
			if slices.Equal(draws[0], draws[1]) == summed || !slices.EqualFunc(draws[0], draws[1], func(x, y float64) bool { return math.Abs(x-y) < 1e-4 }) {
				t.Errorf("shop %d, with sums: %t, begins with %v, and in a run of its own with %v", shop, summed, draws[0][:3], draws[1][:3])
			}
		}
		if _, err := f.Fit(ctx, shopOf(9, 20, -1)); err == nil || !strings.Contains(err.Error(), "y[0]") {
			t.Errorf("an outcome outside of the support: %v", err)
		}
	}
}

// TestFitterLengths checks that one program serves any number of rows, and explains for each data set why it has no
// valid initial point.
func TestFitterLengths(t *testing.T) {
	f, _ := fitterOf(t, true)
	for rows := 20; rows < 24; rows++ {
		_, err := f.Fit(context.Background(), func() (modeldata.Model, error) {
			m, err := model.New("shop", tensor.F64, func(c *model.Context, d shopRows) {
				shopSales(c, d)
				c.Factor("root", c.Sample("shift", dist.Normal(0, 1)).Square().Neg().Mul(d.X.Sum()).Sqrt().Neg())
			}, model.Data{"x": slices.Repeat([]float64{float64(rows) - 22.5}, rows), "y": slices.Repeat([]float64{1, 2, 3}, rows)[:rows]})
			return modeldata.Model{Model: m}, err
		})
		if (err != nil) != (rows == 23) || err != nil && !strings.Contains(err.Error(), "root = NaN") {
			t.Errorf("%d rows: %v", rows, err)
		}
	}
	if n := f.Programs(); n != 1 {
		t.Errorf("%d programs", n)
	}
}

// BenchmarkFitter fits and summarises data sets of 100 rows, after the first.
func BenchmarkFitter(b *testing.B) {
	f, _ := fitterOf(b, true)
	fit := func(shop uint64) {
		d, err := f.Fit(context.Background(), shopOf(shop, 100, 1))
		if err == nil {
			_, err = results.Brief(d, 0.9)
		}
		if err != nil {
			b.Fatal(err)
		}
	}
	fit(0)
	for shop := uint64(1); b.Loop(); shop++ {
		fit(shop)
	}
}
