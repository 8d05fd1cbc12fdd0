package pass_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/pass/passtest"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

var allOrders = []pass.Order{pass.Value, pass.Gradient, pass.Force}

// traceRows returns the program that sums a function of the values and of the columns g, x and y over the rows.
func traceRows(float tensor.DType, width int, each func(values, g, x, y tensor.Value) tensor.Value) *pass.Program {
	column := []int{shards.Size}
	f := must(tensor.Trace("rows", float, []tensor.Param{
		{Name: "values", DType: float, Shape: []int{width}}, {Name: "rows", DType: tensor.I32},
		{Name: "g", DType: tensor.I32, Shape: column}, {Name: "x", DType: float, Shape: column}, {Name: "y", DType: float, Shape: column},
	}, func(v []tensor.Value) []tensor.Value {
		lp := each(v[0], v[2], v[3], v[4])
		return []tensor.Value{tensor.Select(tensor.Iota(tensor.I32, 0, shards.Size).Lt(v[1]), lp, 0.0).Sum()}
	}))
	return &pass.Program{Density: f, Columns: []string{"g", "x", "y"}, Often: pass.Gradient}
}

// groupLevels makes a program wide enough for leaves of two shards.
const groupLevels = 2000

// multilevel returns the program of y ~ Normal(u[g] + b·sin(x), 1), whose values are u and b. The sine is a derived column.
func multilevel(float tensor.DType) *pass.Program {
	return traceRows(float, groupLevels+1, func(values, g, x, y tensor.Value) tensor.Value {
		u, b := values.Slice(0, 0, groupLevels), values.Slice(0, groupLevels, groupLevels+1)
		return y.Sub(u.Take(g, 0)).Sub(x.Sin().Mul(b)).Square().Mul(-0.5)
	})
}

// groupedRows are the columns g, x and y.
type groupedRows struct{ g, x, y []float64 }

func newGroupedRows(count int) (d groupedRows) {
	r := rand.New(rand.NewPCG(4, 5))
	for range count {
		d.g, d.x, d.y = append(d.g, float64(r.IntN(groupLevels))), append(d.x, r.NormFloat64()), append(d.y, r.NormFloat64())
	}
	return d
}

func (d groupedRows) table(t *testing.T, float tensor.DType) shards.Table {
	column := func(name string, dtype tensor.DType, x []float64) dataset.Column {
		return dataset.ColumnOf(name, tensor.ArrayOf(dtype, []int{len(x)}, x))
	}
	return table(t, []dataset.Column{column("g", tensor.I32, d.g), column("x", float, d.x), column("y", float, d.y)})
}

// sum returns the sum of multilevel, by a plain loop.
func (d groupedRows) sum(at []float64) pass.Sum {
	out := pass.Sum{Gradient: make([]float64, len(at))}
	for i, y := range d.y {
		sine := math.Sin(d.x[i])
		r := y - at[int(d.g[i])] - at[groupLevels]*sine
		out.Value -= r * r / 2
		out.Gradient[int(d.g[i])] += r
		out.Gradient[groupLevels] += r * sine
	}
	return out
}

// isNear reports whether a sum has the parts of an order, each within a relative tolerance of those of a full sum.
func isNear(order pass.Order, got, want pass.Sum, tolerance float64) bool {
	switch order {
	case pass.Value:
		want.Gradient = nil
	case pass.Force:
		want.Value = 0
	}
	near := func(a, b float64) bool { return math.Abs(a-b) <= tolerance*(1+math.Abs(b)) }
	return near(got.Value, want.Value) && slices.EqualFunc(got.Gradient, want.Gradient, near)
}

// TestLongLeaves compares sums with a plain loop. The short shard ends a leaf, is a leaf, or is absent.
func TestLongLeaves(t *testing.T) {
	for _, c := range []struct {
		rows  int
		float tensor.DType
	}{{12*shards.Size - 7, tensor.F64}, {12*shards.Size + 7, tensor.F64}, {13 * shards.Size, tensor.F64}, {12*shards.Size - 7, tensor.F32}} {
		d := newGroupedRows(c.rows)
		h := must(pass.Local(wasm.Engine{}, multilevel(c.float), d.table(t, c.float), 2))
		if h.OwnLeafShards() != 2 {
			t.Fatalf("leaves of %d shards", h.OwnLeafShards())
		}
		at := randomPositions(3, groupLevels+1)
		want := d.sum(at[2])
		for _, order := range allOrders {
			tolerance := 1e-10
			if order == pass.Force || c.float == tensor.F32 {
				tolerance = 1e-4 // a level adds 100 terms, and its partial sums of up to 50 are rounded by 2·10⁻⁶
			}
			if got := must(h.Sums(t.Context(), order, at))[2]; !isNear(order, got, want, tolerance) {
				t.Errorf("%+v, order %d: got %v, %v; want %v, %v", c, order, got.Value, got.Gradient[:min(3, len(got.Gradient))], want.Value, want.Gradient[:3])
			}
		}
		must(0, h.Close())
	}
}

// TestBitsOfAChain: they depend neither on its company, nor on the threads, nor on the machines.
func TestBitsOfAChain(t *testing.T) {
	origin, p := newGroupedRows(14*shards.Size-7).table(t, tensor.F64), multilevel(tensor.F64)
	at := randomPositions(13, p.Width())
	lone := must(pass.Local(wasm.Engine{}, p, origin, 1))
	defer lone.Close()
	machines, lost := newTeam(t, origin, 1, 3, 2)
	for name, table := range map[string]shards.Table{"three threads": origin, "three machines": machines[0].Team} {
		h := must(pass.Local(wasm.Engine{}, p, table, 3))
		for _, order := range allOrders {
			var want []pass.Sum
			for i := range at {
				want = append(want, must(lone.Sums(t.Context(), order, at[i:i+1]))...)
			}
			for _, chains := range []int{1, 2, 5, len(at)} {
				first := len(at) - chains
				if got := must(h.Sums(t.Context(), order, at[first:])); !reflect.DeepEqual(got, want[first:]) {
					t.Errorf("%s, order %d: %d chains get other bits than each alone", name, order, chains)
				}
			}
		}
		must(0, h.Close())
	}
	if lost.Load() > 0 {
		t.Errorf("%d peers were lost", lost.Load())
	}
}

// TestForceHalvesMessages counts the bytes of a peer's reply.
func TestForceHalvesMessages(t *testing.T) {
	machines, _ := newTeam(t, newGroupedRows(2*shards.Size).table(t, tensor.F64), 1, 1)
	h := must(pass.Local(wasm.Engine{}, multilevel(tensor.F64), machines[0].Team, 1))
	defer h.Close()
	at := randomPositions(8, groupLevels+1)
	must(h.Sums(t.Context(), pass.Force, at))
	if n, floats := machines[1].bytes.Load(), int64(len(at)*len(at[0])); n < 4*floats || n >= 5*floats {
		t.Errorf("%d bytes for %d numbers", n, floats)
	}
}

// TestProgramsWithoutLanes: they are summed for one position at a time.
func TestProgramsWithoutLanes(t *testing.T) {
	rows := newGroupedRows(100).table(t, tensor.F64)
	for name, c := range map[string]struct {
		each     func(values, g, x, y tensor.Value) tensor.Value
		lanes    int
		hasForce bool
	}{
		"a plain one": {func(b, _, x, _ tensor.Value) tensor.Value { return x.Mul(b).Tanh() }, 4, true},
		"large temporaries": {func(b, _, x, _ tensor.Value) tensor.Value {
			return x.Reshape(shards.Size, 1).Add(tensor.Iota(tensor.F64, 1, shards.Size, 40)).Mul(b).Tanh().Sum(1)
		}, 1, true},
		"a loop of unknown length": {func(b, _, x, _ tensor.Value) tensor.Value {
			isLarge := func(v []tensor.Value) tensor.Value { return v[0].Gt(1e-3) }
			halve := func(v []tensor.Value) []tensor.Value { return []tensor.Value{v[0].Mul(0.5)} }
			small := tensor.WhileN([]tensor.Value{b.Sum().StopGradient()}, isLarge, halve)[0]
			return x.Mul(b).Mul(small)
		}, 1, false},
	} {
		h := must(pass.Local(wasm.Engine{}, traceRows(tensor.F64, 1, c.each), rows, 1))
		if got := must(h.MostLanes(pass.Gradient)); got != c.lanes {
			t.Errorf("%s: %d lanes, want %d", name, got, c.lanes)
		}
		at := [][]float64{{0.1}, {0.3}}
		forces, err := h.Sums(t.Context(), pass.Force, at)
		want := must(h.Sums(t.Context(), pass.Gradient, at))[1]
		if c.hasForce && (err != nil || !isNear(pass.Force, forces[1], want, 1e-4)) {
			t.Errorf("%s: the force is %v, %v; want %v", name, forces, err, want)
		}
		if !c.hasForce && !errors.Is(err, pass.ErrNoForce) {
			t.Errorf("%s: got the error %v", name, err)
		}
		must(0, h.Close())
	}
}

// TestForceKeepsDataAndGuards: a column is centred before it is rounded, and constants stay away from the poles.
func TestForceKeepsDataAndGuards(t *testing.T) {
	d := newGroupedRows(100)
	for i := range d.x {
		d.x[i] += 1e9
	}
	for name, each := range map[string]func(b, g, x, y tensor.Value) tensor.Value{
		"a timestamp":  func(b, _, x, y tensor.Value) tensor.Value { return y.Sub(x.Sub(1e9).Mul(b)).Square() },
		"a tiny floor": func(b, _, _, y tensor.Value) tensor.Value { return y.Mul(b).Max(1e-300).Log().Mul(b).Tanh() },
		"nearly one":   func(b, _, _, y tensor.Value) tensor.Value { return y.Mul(b).Min(1 - 1e-12).Neg().Log1p().Mul(b).Tanh() },
		"a huge number": func(b, _, _, y tensor.Value) tensor.Value {
			return y.Mul(b).Tanh().Add(y.Mul(b).Mul(1e-300).Div(1e300))
		},
	} {
		h := must(pass.Local(wasm.Engine{}, traceRows(tensor.F64, 1, each), d.table(t, tensor.F64), 1))
		at := [][]float64{{0.9}}
		got, want := must(h.Sums(t.Context(), pass.Force, at))[0], must(h.Sums(t.Context(), pass.Gradient, at))[0]
		if !isNear(pass.Force, got, want, 1e-4) {
			t.Errorf("%s: the force is %v, want %v", name, got.Gradient, want.Gradient)
		}
		must(0, h.Close())
	}
}

// TestManyLeaves: large tables have enough leaves for many machines.
func TestManyLeaves(t *testing.T) {
	for count := 1; count < 7000; count += 1 + count/20 {
		length := pass.LeafShards(count)
		if leaves := count / length; leaves*leaves < count {
			t.Errorf("%d shards in leaves of %d", count, length)
		}
	}
}

// TestWideFormulas checks gradients that stay in place across leaves, in the forms that formulas give them.
func TestWideFormulas(t *testing.T) {
	for _, text := range []string{"y ~ s(age) + (1 | shop) + (1 | product)", "z ~ (1 + x | shop)"} {
		p, table := streamedFormula(t, text, sales{parts: 1, rows: 11*shards.Size + 5, levels: 1000})
		if !passtest.Check(t, wasm.Engine{}, p, table, randomPositions(5, p.Width())) {
			t.Errorf("%s has no force", text)
		}
	}
}

// TestOnlyBasesAreDerived: the index of a lookup is cheaper to compute than to keep.
func TestOnlyBasesAreDerived(t *testing.T) {
	for text, want := range map[string]bool{"y ~ s(age) + channel + (1 | shop)": false, "y ~ te(x, z, k = 4)": true} {
		p, table := streamedFormula(t, text, sales{parts: 1, rows: shards.Size, levels: 100})
		h := must(pass.Local(wasm.Engine{}, p, table, 1))
		if h.HasDerivedColumns() != want {
			t.Errorf("%s: derived columns are %v, want %v", text, !want, want)
		}
		must(0, h.Close())
	}
}
