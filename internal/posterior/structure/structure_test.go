package structure_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/posterior/structure/structuretest"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type (
	value   = tensor.Value
	summary = structuretest.Summary
	shapes  = [][]int
)

// compile returns the bundle of a log density. The density receives sites of the given shapes, then the columns.
func compile(t testing.TB, sites shapes, columns []dataset.Column, density func(x []value) value) *bundle.Bundle {
	t.Helper()
	b := &bundle.Bundle{}
	m := &b.Manifest
	for i, shape := range sites {
		size := tensor.NumElements(shape)
		m.Sites = append(m.Sites, bundle.SiteInfo{
			Name: fmt.Sprint("x", i), Kind: bundle.Latent, DType: "f64", Shape: shape,
			Offset: m.Dimension, UnconstrainedSize: size,
		})
		m.Dimension += size
	}
	params := []tensor.Param{{Name: "position", DType: tensor.F64, Shape: []int{m.Dimension}}}
	for _, c := range columns {
		params = append(params, c.Param())
	}
	var err error
	b.Density, err = tensor.Trace("density", tensor.F64, params, func(args []value) []value {
		var x []value
		for _, s := range m.Sites {
			x = append(x, args[0].Slice(0, s.Offset, s.Offset+s.UnconstrainedSize).Reshape(s.Shape...))
		}
		return []value{density(append(x, args[1:]...))}
	})
	if err == nil {
		b.LogDensity, err = bundle.WithGradient(b.Density, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func squares(x value) value { return x.Mul(x).Sum() }

func tabulate[T any](n int, f func(i int) T) []T {
	out := make([]T, n)
	for i := range out {
		out[i] = f(i)
	}
	return out
}

// levels returns the levels of n rows: each of count levels has run consecutive rows, in rotation.
func levels(n, count, run int) []int32 {
	return tabulate(n, func(i int) int32 { return int32(i / run % count) })
}

func matrix(rows, columns int, f func(i, j int) float64) value {
	return tensor.Lift(tabulate(rows*columns, func(i int) float64 { return f(i/columns, i%columns) })).Reshape(rows, columns)
}

func covariate(i, j int) float64 { return 0.1 + float64((3*i+j*j)%7)/8 }

func indicator(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

// differences returns the increments of a vector.
func differences(x value) value { return x.Slice(0, 1, x.Dim(0)).Sub(x.Slice(0, 0, x.Dim(0)-1)) }

var patterns = []struct {
	name    string
	sites   shapes
	density func(x []value) value
	want    summary
}{
	{"regression", shapes{{40}}, func(x []value) value {
		return matrix(50, 40, covariate).MatMul(x[0]).Softplus().Sum()
	}, summary{Global: 40}},
	{"regression by broadcasting", shapes{{40}, {50}}, func(x []value) value {
		return squares(matrix(50, 40, covariate).Mul(x[0]).Sum(1).Add(x[1]))
	}, summary{Global: 40, Groups: 1}},
	{"nested, non-centred", shapes{{}, {2}, {3}, {12}}, func(x []value) value {
		sd := x[1].Exp()
		return squares(tensor.Add(x[0], sd.At(0).Mul(x[2]).At(levels(48, 3, 16)), sd.At(1).Mul(x[3]).At(levels(48, 12, 4))))
	}, summary{Global: 3, Groups: 2, Edges: 12}},
	{"ICAR with an adjacency matrix", shapes{{}, {40}}, func(x []value) value {
		return dist.ICAR(x[0].Exp(), matrix(40, 40, func(i, j int) float64 { return indicator((i-j)*(i-j) == 1) })).LogProb(x[1])
	}, summary{Global: 1, Groups: 1, Edges: 39, Within: 39}},
	{"pairs that are also used without their weights", shapes{{12}, {40}}, func(x []value) value {
		pairs := x[0].ExpandDims(1).Sub(x[0]).Square()
		weights := matrix(12, 12, func(i, j int) float64 { return indicator(i == j+1) })
		return tensor.Add(pairs.Mul(weights).Sum(), pairs.Sum(), squares(x[1]))
	}, summary{Groups: 2, Edges: 66, Within: 66}},
	{"a factor of two levels", shapes{{2}, {40}}, func(x []value) value {
		return squares(x[0].At(levels(80, 2, 1)).Add(x[1].At(levels(80, 40, 2))))
	}, summary{Groups: 2, Edges: 80}},
	{"crossed by broadcasting", shapes{{36, 1}, {5}}, func(x []value) value {
		return x[0].Add(x[1]).Softplus().Sum()
	}, summary{Groups: 2, Edges: 180}},
	{"a scale for each column", shapes{{3}, {12, 3}}, func(x []value) value {
		return squares(x[1].Div(x[0].Exp()))
	}, summary{Global: 3, Groups: 3}},
	{"correlated slopes", shapes{{2, 2}, {2, 20}}, func(x []value) value {
		effects := x[0].MatMul(x[1]).Transpose().At(levels(60, 20, 3))
		return squares(effects.Mul(matrix(60, 2, covariate)).Sum(1))
	}, summary{Global: 4, Groups: 2, Edges: 20}},
	{"centred multivariate normal", shapes{{2, 2}, {20, 2}}, func(x []value) value {
		factor := x[0].MatMul(x[0].Transpose()).Add(tensor.Eye(2)).Cholesky()
		return squares(factor.TriangularSolve(x[1].Transpose(), true, false))
	}, summary{Global: 4, Groups: 2, Edges: 20}},
	{"dummy variables and a covariate", shapes{{21}}, func(x []value) value {
		z := matrix(40, 21, func(i, j int) float64 { return indicator(j == 0 || j == 1+i/4 || j == 11+i%10) })
		return squares(z.MatMul(x[0]))
	}, summary{Global: 1, Groups: 1, Edges: 40, Within: 40}},
	{"sparse quadratic form", shapes{{}, {40}}, func(x []value) value {
		sums := tensor.ZerosLike(x[1]).ScatterAdd(0, levels(39, 40, 1), x[1].Slice(0, 1, 40))
		return x[1].Dot(sums).Mul(x[0].Exp())
	}, summary{Global: 1, Groups: 1, Edges: 39, Within: 39}},
	{"soft sum-to-zero constraint", shapes{{40}}, func(x []value) value {
		return squares(differences(x[0])).Add(squares(x[0].Sum()))
	}, summary{Groups: 1, Edges: 39, Within: 39, Detached: true}},
	{"non-centred random walk", shapes{{}, {40}}, func(x []value) value {
		return x[1].Mul(x[0].Exp()).Cumsum(0).Softplus().Sum().Add(squares(x[1]))
	}, summary{Global: 1, Groups: 1, Edges: 39, Within: 39, Coordinates: true}},
	{"centring", shapes{{40}}, func(x []value) value {
		return x[0].Sub(x[0].Mean()).Softplus().Sum()
	}, summary{Groups: 1, Detached: true}},
	{"reference point", shapes{{20}}, func(x []value) value {
		least := x[0].MinOver().StopGradient()
		return x[0].Sub(least).Exp().Mul(least.Exp()).Sum()
	}, summary{Groups: 1}},
	{"validity check", shapes{{40}}, func(x []value) value {
		return tensor.Select(x[0].Sum().Exp().Gt(0).And(x[0].Lt(9).All()), squares(x[0]), -1e9)
	}, summary{Groups: 1}},
	{"missing values", shapes{{10}, {40}}, func(x []value) value {
		missing := tabulate(40, func(i int) bool { return i%4 == 0 })
		return squares(tensor.Select(missing, x[0].At(levels(40, 10, 4)), 1.0).Sub(x[1]))
	}, summary{Groups: 2, Edges: 10}},
	{"loop that accumulates", shapes{{}, {40}}, func(x []value) value {
		total := tensor.ZerosLike(x[0])
		tensor.For(1, 39, func(i value) {
			total = total.Add(squares(x[1].At(i).Sub(x[1].At(i.Sub(1))).Mul(x[0])))
		}, &total)
		return total
	}, summary{Global: 1, Groups: 1, Edges: 39, Within: 39}},
	{"loop that assigns", shapes{{10}, {40}}, func(x []value) value {
		mean := x[1]
		tensor.For(0, 39, func(i value) { mean = mean.SetRow(i, mean.At(i).Add(x[0].At(i.Div(4)))) }, &mean)
		return squares(mean).Add(squares(x[1]))
	}, summary{Groups: 2, Edges: 40}},
	{"scan that carries the last state", shapes{{40}}, func(x []value) value {
		_, steps := tensor.Scan(x[0].At(0), x[0], func(last, h value) (value, value) { return h, h.Sub(last) })
		return squares(steps)
	}, summary{Groups: 1, Edges: 39, Within: 39}},
	{"sum by a loop, used nonlinearly", shapes{{40}}, func(x []value) value {
		sum, terms := tensor.Scan(x[0].At(0), x[0], func(sum, h value) (value, value) { return sum.Add(h), h.Exp() })
		return squares(sum).Add(terms.Sum())
	}, summary{Groups: 1, Detached: true}},
	{"branch on a parameter", shapes{{}, {40}}, func(x []value) value {
		return tensor.Cond(x[0].Gt(0), func() value { return squares(differences(x[1])) }, func() value { return squares(x[1]) })
	}, summary{Global: 1, Groups: 1, Edges: 39, Within: 39}},
	{"custom derivative of an iteration", shapes{{40}}, func(x []value) value {
		root := func(a []value) []value {
			far := func(y []value) value { return y[0].Mul(y[0]).Sub(a[0]).Abs().Gt(1e-14).Any() }
			return tensor.WhileN(a, far, func(y []value) []value { return []value{y[0].Add(a[0].Div(y[0])).Div(2)} })
		}
		return tensor.CustomVJP("root", []value{differences(x[0]).Exp()}, root, rootVJP)[0].Sum()
	}, summary{Groups: 1, Edges: 39, Within: 39}},
	{"custom derivative of a bisection", shapes{{40}}, func(x []value) value {
		root := func(a []value) []value {
			y := tensor.ZerosLike(a[0])
			for step := 2.0; step > 1e-16; step /= 2 {
				y = tensor.Select(y.Add(step).Square().Le(a[0]), y.Add(step), y)
			}
			return []value{y}
		}
		return tensor.CustomVJP("root", []value{differences(x[0]).Add(2)}, root, rootVJP)[0].Sum()
	}, summary{Groups: 1, Edges: 39, Within: 39}},
}

func rootVJP(_, out, ct []value) []value { return []value{ct[0].Div(out[0].Mul(2))} }

func TestPatterns(t *testing.T) {
	for _, c := range patterns {
		t.Run(c.name, func(t *testing.T) {
			if got := structuretest.Check(t, compile(t, c.sites, nil, c.density), nil); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestRefusals(t *testing.T) {
	for _, c := range []struct {
		want    string
		density func(x []value) value
	}{
		{"too many parameters interact", func(x []value) value { return squares(x[0].Sin().Cumsum(0)) }},
		{"too many parameters interact", func(x []value) value { return x[0].Sort(0).Mul(x[0]).Sum() }},
		{"60 long sums", func(x []value) value {
			return squares(x[0].Reshape(30, 100).Sum(1)).Add(squares(x[0].Reshape(100, 30).Sum(0)))
		}},
		{"loop that is too long", func(x []value) value {
			y := x[0].At(0)
			tensor.For(0, 1<<24, func(value) { y = y.Sin() }, &y)
			return y
		}},
	} {
		s, err := structure.Analyse(compile(t, shapes{{3000}}, nil, c.density), nil)
		if s != nil || err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got the error %v, want %q", err, c.want)
		}
	}
}

func TestColumnElsewhere(t *testing.T) {
	columns := []dataset.Column{{Name: "group", DType: tensor.I32, Shape: []int{100}}}
	b := compile(t, shapes{{40}}, columns, func(x []value) value { return squares(x[0].At(x[1])) })
	if _, err := structure.Analyse(b, columns); err == nil || !strings.Contains(err.Error(), "group is not in memory") {
		t.Errorf("got the error %v", err)
	}
}

// BenchmarkLoop analyses a sequential loop of 100,000 steps, each of which assigns an element of a long vector.
func BenchmarkLoop(b *testing.B) {
	const steps = 100_000
	model := compile(b, shapes{{}, {steps}}, nil, func(x []value) value {
		mean := x[1]
		tensor.For(1, steps-1, func(i value) { mean = mean.SetRow(i, x[1].At(i.Sub(1)).Mul(x[0]).Tanh()) }, &mean)
		return squares(x[1].Sub(mean))
	})
	b.ReportAllocs()
	for b.Loop() {
		if _, err := structure.Analyse(model, nil); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkCrossed analyses a million rows with two crossed factors of 10,000 levels.
func BenchmarkCrossed(b *testing.B) {
	const rows, count = 1_000_000, 10_000
	var columns []dataset.Column
	for _, period := range []int{count, count - 27} {
		codes := tabulate(rows, func(i int) float64 { return float64(i * 7919 % period) })
		columns = append(columns, dataset.ColumnOf(fmt.Sprint("factor", period), tensor.ArrayOf(tensor.I32, []int{rows}, codes)))
	}
	model := compile(b, shapes{{}, {count}, {count}}, columns, func(x []value) value {
		return tensor.Add(x[0], x[1].At(x[3]), x[2].At(x[4])).Softplus().Sum()
	})
	b.ReportAllocs()
	for b.Loop() {
		if _, err := structure.Analyse(model, columns); err != nil {
			b.Fatal(err)
		}
	}
}
