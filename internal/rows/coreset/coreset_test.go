package coreset

import (
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const levels = 50

// testTable has a factor whose level 0 has five rows, a number with one outlier, and a matrix with a rare dummy variable.
func testTable(t *testing.T, rows int) shards.Table {
	r := rand.New(rand.NewPCG(1, 2))
	g, x, m := make([]float64, rows), make([]float64, rows), make([]float64, 2*rows)
	for i := range rows {
		x[i], m[2*i] = r.NormFloat64(), r.NormFloat64()
		if i >= 5 {
			g[i] = float64(1 + r.IntN(levels-1))
		}
		if i%10_000 == 7 {
			m[2*i+1] = 1
		}
	}
	x[rows/2] = -1000
	table, err := shards.Of([]dataset.Column{
		dataset.ColumnOf("g", tensor.ArrayOf(tensor.I32, []int{rows}, g)),
		dataset.ColumnOf("x", tensor.ArrayOf(tensor.F64, []int{rows}, x)),
		dataset.ColumnOf("m", tensor.ArrayOf(tensor.F32, []int{rows, 2}, m)),
	})
	if err != nil {
		t.Fatal(err)
	}
	return table
}

func choose(t *testing.T, table shards.Table, size, threads int) *Coreset {
	c, err := Choose(t.Context(), table, size, levels, threads)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// totals returns the weighted size of each level, and then the sums of x² and of the dummy variable.
func (c *Coreset) totals() []float64 {
	g, x, m := c.Columns[0].Array().Float64s(), c.Columns[1].Array().Float64s(), c.Columns[2].Array().Float64s()
	out := make([]float64, levels+2)
	for i, w := range c.Weights {
		out[int(g[i])] += w
		out[levels] += w * x[i] * x[i]
		out[levels+1] += w * m[2*i+1]
	}
	return out
}

// TestRareValuesKeepTheirWeight would fail with a uniform subsample, whose levels would be off by a sixth.
func TestRareValuesKeepTheirWeight(t *testing.T) {
	const rows, size = 6*shards.Size + 1, 2000
	table := testTable(t, rows)
	c := choose(t, table, size, 1)
	if n := len(c.Weights); n < 0.9*size || n > 1.2*size {
		t.Errorf("%d rows, want about %d", n, size)
	}
	got, want := c.totals(), choose(t, table, rows, 1).totals()
	if !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a/b-1) < 0.01 }) {
		t.Errorf("totals %v, want %v", got, want)
	}
	if !reflect.DeepEqual(c, choose(t, table, size, 3)) {
		t.Error("the result depends on the threads")
	}
}

func TestFewRowsAreAllKept(t *testing.T) {
	for _, rows := range []int{1, 2, 300} {
		if c := choose(t, testTable(t, rows), rows, 1); !slices.Equal(c.Weights, slices.Repeat([]float64{1}, rows)) {
			t.Errorf("%d rows have the weights %v", rows, c.Weights)
		}
	}
}
