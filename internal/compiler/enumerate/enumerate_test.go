package enumerate_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/enumerate"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

type values = []tensor.Value

// problem is a program of log factors: x is f64[4], a i32 [4] = 2 0 1 2, and z are the discrete variables, which have the values 0 and 1 each.
type problem struct {
	name    string
	batches [][]int // of the variables
	fn      func(x, a tensor.Value, z values) values
	unused  float64 // combinations of those that no factor depends on, which aren't summed
}

func params(p problem) []tensor.Param {
	in := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{4}}, {Name: "a", DType: tensor.I32, Shape: []int{4}}}
	for _, b := range p.batches {
		in = append(in, tensor.Param{Name: "z", DType: tensor.I32, Shape: b})
	}
	return in
}

func trace(t *testing.T, in []tensor.Param, fn func(v values) values) *tensor.Func {
	t.Helper()
	f, err := tensor.Trace("factors", tensor.F64, in, fn)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func (p problem) trace(t *testing.T) *tensor.Func {
	return trace(t, params(p), func(v values) values { return p.fn(v[0], v[1], v[2:]) })
}

const states = 2

func (p problem) variables() []enumerate.Variable {
	out := make([]enumerate.Variable, len(p.batches))
	for i, b := range p.batches {
		out[i] = enumerate.Variable{Name: "variable " + string(rune('a'+i)), Batch: b, Values: tensor.ArrayOf(tensor.I32, []int{states}, []float64{0, 1})}
	}
	return out
}

var (
	x = tensor.ArrayOf(tensor.F64, []int{4}, []float64{0.3, -1.2, 0.8, 2})
	a = tensor.ArrayOf(tensor.I32, []int{4}, []float64{2, 0, 1, 2})
)

// each calls use with each combination of values and the log density there.
func (p problem) each(t *testing.T, use func(z, factors []*tensor.Array, logDensity float64)) {
	t.Helper()
	f, err := eval.Compile(p.trace(t))
	if err != nil {
		t.Fatal(err)
	}
	z := make([]*tensor.Array, len(p.batches))
	for i, b := range p.batches {
		z[i] = tensor.NewArray(tensor.I32, b)
	}
	for more := true; more; {
		out, err := f.Run(append([]*tensor.Array{x, a}, z...))
		if err != nil {
			t.Fatal(err)
		}
		sum := 0.0
		for _, o := range out {
			for _, v := range o.Float64s() {
				sum += v
			}
		}
		use(z, out, sum)
		more = false
		for _, v := range z {
			for i := range v.Bits {
				if v.Bits[i]++; v.Bits[i] < states {
					more = true
					break
				}
				v.Bits[i] = 0
			}
			if more {
				break
			}
		}
	}
}

func bern(z tensor.Value) tensor.Value { return z.Float().Mul(0.7).Sub(0.2) }

// problems use each operation on a variable or what depends on one.
var problems = []problem{
	{"table", [][]int{{4}}, func(x, a tensor.Value, z values) values {
		return values{x.At(z[0]), x.Slice(0, 0, 3).Reverse(0).At(z[0]).Mul(x)}
	}, 0},
	{"arithmetic", [][]int{{}, {4}}, func(x, a tensor.Value, z values) values {
		return values{bern(z[0].Add(1)), bern(z[1].Mul(z[0])).Sin().Mul(x), tensor.Select(z[1].Eq(1), x, x.Neg())}
	}, 0},
	{"rows of groups", [][]int{{3}, {4}}, func(x, a tensor.Value, z values) values {
		return values{bern(z[0]), bern(z[1].Mul(z[0].At(a))).Mul(x), x.Mul(z[0].At(a).Float())}
	}, 0},
	{"one element", [][]int{{3}}, func(x, a tensor.Value, z values) values {
		return values{bern(z[0]), x.Mul(z[0].At(1).Float()), bern(z[0].At(-1))}
	}, 0},
	{"plates in plates", [][]int{{2, 1}, {3}, {2, 3}}, func(x, a tensor.Value, z values) values {
		return values{bern(z[0]), bern(z[2].Mul(z[0])), bern(z[2]).Mul(x.Slice(0, 0, 3))}
	}, 8},
	{"outer and inner", [][]int{{3}, {2, 3}}, func(x, a tensor.Value, z values) values {
		return values{bern(z[0]).Exp(), bern(z[1].Sub(z[0])).Exp(), x.At(0).Mul(bern(z[1].Transpose()))}
	}, 0},
	{"pieces", [][]int{{4}}, func(x, a tensor.Value, z values) values {
		u := bern(z[0]).Mul(x)
		return values{tensor.Concat(0, u.Slice(0, 2, 4), u.Slice(0, 0, 2).Reverse(0), []float64{1}), u.SliceStep([]int{1}, []int{4}, []int{2})}
	}, 0},
	{"reshape", [][]int{{2, 2}}, func(x, a tensor.Value, z values) values {
		flat := z[0].Reshape(4)
		return values{bern(flat).Mul(x), bern(flat.Mul(2).Reshape(2, 2)), bern(z[0].Reshape(2, 1, 2)), x.At(z[0].Reshape(-1).At(a))}
	}, 0},
	{"sum of log densities", [][]int{{4}}, func(x, a tensor.Value, z values) values {
		return values{bern(z[0]).Mul(x).Sum(), bern(z[0]).ExpandDims(1).Mul(x).Sum(1)}
	}, 0},
	{"two tables", [][]int{{4}, {}}, func(x, a tensor.Value, z values) values {
		m := x.ExpandDims(1).Mul(x).Slice(0, 0, 3).Slice(1, 0, 3)
		return values{m.At(z[0], z[1]), m.At(z[1]).At(z[0]), m.At(z[0]).TakeAlong(z[0]), m.At(z[0].Mul(z[1]).Min(2), a)}
	}, 0},
	{"same variable twice", [][]int{{}}, func(x, a tensor.Value, z values) values {
		return values{x.ExpandDims(0).Mul([]float64{1, 2, 3}[0]).Mul(z[0].Float()).Reshape(4).At(z[0]), x.Mul(z[0].Float()).At(z[0].Add(1))}
	}, 0},
	{"products", [][]int{{4}, {}}, func(x, a tensor.Value, z values) values {
		m := x.ExpandDims(1).Mul(bern(z[0]).ExpandDims(1)).Add([]float64{1, 2, 3})
		w := bern(z[1]).Add([]float64{1, 0, 2})
		return values{m.Dot(w), m.MatMul(w.ExpandDims(1)), x.Slice(0, 0, 3).Dot(w)}
	}, 0},
	{"largest and others", [][]int{{4}}, func(x, a tensor.Value, z values) values {
		m := bern(z[0]).ExpandDims(1).Mul([]float64{1, 2, -3})
		return values{m.MaxOver(1), m.LogSumExp(1), m.Cumsum(1).Slice(1, 1, 2), m.Sort(1).At(tensor.Lift([]int{0, 1, 2, 3})).Slice(1, 0, 1), m.Prod(1)}
	}, 0},
	{"matrices", [][]int{{}}, func(x, a tensor.Value, z values) values {
		m := tensor.Stack(0, tensor.Stack(0, bern(z[0]).Add(2), 0.3), tensor.Stack(0, 0.3, 1.0))
		return values{m.Cholesky()}
	}, 0},
	{"loop", [][]int{{}, {}}, func(x, a tensor.Value, z values) values {
		end, _ := tensor.Scan(bern(z[0]), x, func(c, x tensor.Value) (tensor.Value, struct{}) { return c.Mul(x).Add(z[1].Float()), struct{}{} })
		return values{end.Sin(), tensor.Cond(z[0].Gt(1), func() tensor.Value { return x.At(0) }, func() tensor.Value { return x.At(1) })}
	}, 0},
	{"chain", [][]int{{}, {}, {}, {}}, func(x, a tensor.Value, z values) values {
		out := values{bern(z[0])}
		for i := 1; i < len(z); i++ {
			out = append(out, x.At(z[i].Sub(z[i-1]).Abs()), x.At(i).Mul(z[i].Float()))
		}
		return out
	}, 0},
	{"pad", [][]int{{4}, {}}, func(x, a tensor.Value, z values) values {
		m := bern(z[0]).ExpandDims(1).Mul([]float64{1, 2}).Pad(0.5, []int{0, 1}, []int{0, 2})
		return values{m.Mul(x.ExpandDims(1)), m.Mul(bern(z[1])).MaxOver(1), x.Pad(bern(z[1]), []int{1}, []int{0}).Sin()}
	}, 0},
	{"nothing depends", [][]int{{2}, {}}, func(x, a tensor.Value, z values) values { return values{x, bern(z[1])} }, 4},
}

func near(x, y float64) bool { return math.Abs(x-y) < 1e-12*math.Max(1, math.Abs(y)) }

// TestSums compares sums and largest products with those over all combinations.
func TestSums(t *testing.T) {
	for _, p := range problems {
		t.Run(p.name, func(t *testing.T) {
			f := p.trace(t)
			g := trace(t, f.In[:2], func(v values) values {
				all := enumerate.Of(f, p.variables(), v...)
				sum, _ := all.Sum()
				largest, _ := all.Max()
				return values{sum, largest}
			})
			got, err := eval.Run(g, []*tensor.Array{x, a})
			if err != nil {
				t.Fatal(err)
			}
			sum, largest := 0.0, math.Inf(-1)
			p.each(t, func(_, _ []*tensor.Array, logDensity float64) {
				sum, largest = sum+math.Exp(logDensity), math.Max(largest, logDensity)
			})
			sum /= max(1, p.unused)
			if s, m := got[0].Float64s()[0], got[1].Float64s()[0]; !near(s, math.Log(sum)) || !near(m, largest) {
				t.Errorf("sum %v, want %v; largest %v, want %v", s, math.Log(sum), m, largest)
			}
		})
	}
}

// TestChoice: the probabilities that values are chosen with, one variable after another, multiply to that of all together; the largest are those of the
// most probable combination.
func TestChoice(t *testing.T) {
	for _, p := range problems {
		t.Run(p.name, func(t *testing.T) {
			f := p.trace(t)
			g := trace(t, f.In, func(v values) values {
				all := enumerate.Of(f, p.variables(), v[:2]...)
				sum, steps := all.Sum()
				chosen := tensor.In(v[0], 0.0)
				all.Choose(steps, func(i int, w tensor.Value) tensor.Value {
					chosen = chosen.Add(w.Sub(w.LogSumExp(-1).ExpandDims(-1)).TakeAlong(v[2+i]).Sum())
					return v[2+i]
				})
				_, steps = all.Max()
				return append(values{sum, chosen}, all.Choose(steps, func(_ int, w tensor.Value) tensor.Value { return w.ArgMax(-1) })...)
			})
			program, err := eval.Compile(g)
			if err != nil {
				t.Fatal(err)
			}
			best, largest := math.Inf(-1), math.Inf(-1)
			p.each(t, func(z, _ []*tensor.Array, logDensity float64) {
				out, err := program.Run(append([]*tensor.Array{x, a}, z...))
				if err != nil {
					t.Fatal(err)
				}
				if got, want := out[1].Float64s()[0], logDensity-out[0].Float64s()[0]; !near(got, want) && math.Abs(got-want) > 1e-11 {
					t.Fatalf("probability %v, want %v", got, want)
				}
				largest = math.Max(largest, logDensity)
				same := true
				for i, v := range z {
					same = same && slices.Equal(v.Bits, out[2+i].Bits)
				}
				if same {
					best = logDensity
				}
			})
			if !near(best, largest) {
				t.Errorf("the combination chosen has %v, the best one %v", best, largest)
			}
		})
	}
}

// TestGiven compares each element of each factor given the others with the sum over all combinations, divided by that without the element.
func TestGiven(t *testing.T) {
	for _, p := range problems {
		if p.name == "sum of log densities" || p.name == "loop" { // sums have no elements; a loop's derivatives need a copy of it
			continue
		}
		t.Run(p.name, func(t *testing.T) {
			f := p.trace(t)
			g := trace(t, f.In[:2], func(v values) values {
				all := enumerate.Whole(f, p.variables(), v...)
				var out values
				for i := range f.Out {
					out = append(out, all.Given(i))
				}
				return out
			})
			got, err := eval.Run(g, []*tensor.Array{x, a})
			if err != nil {
				t.Fatal(err)
			}
			total := 0.0
			without := make([][]float64, len(f.Out))
			p.each(t, func(_, factors []*tensor.Array, logDensity float64) {
				total += math.Exp(logDensity)
				for i, o := range factors {
					if without[i] == nil {
						without[i] = make([]float64, len(o.Bits))
					}
					for e, v := range o.Float64s() {
						without[i][e] += math.Exp(logDensity - v)
					}
				}
			})
			for i, sums := range without {
				for e, sum := range sums {
					if v := got[i].Float64s()[e]; !near(v, math.Log(total/sum)) {
						t.Errorf("element %d of factor %d: %v, want %v", e, i, v, math.Log(total/sum))
					}
				}
			}
		})
	}
}

// TestRefusals: what can't be summed out element by element is refused with the variable's name and the reason.
func TestRefusals(t *testing.T) {
	for _, c := range []struct {
		problem
		want string
	}{
		{problem{"sum", [][]int{{4}}, func(x, a tensor.Value, z values) values { return values{z[0].Float().Sum().Mul(2)} }, 0}, "meet in a reduce_sum"},
		{problem{"neighbours", [][]int{{4}}, func(x, a tensor.Value, z values) values {
			return values{z[0].Slice(0, 1, 4).Mul(z[0].Slice(0, 0, 3)).Float()}
		}, 0}, "meet in a mul"},
		{problem{"two groups", [][]int{{3}}, func(x, a tensor.Value, z values) values { return values{z[0].At(a).Mul(z[0].At(a.Min(1))).Float()} }, 0}, "meet in a mul"},
		{problem{"grid", [][]int{{2, 1}, {3}}, func(x, a tensor.Value, z values) values { return values{z[0].Mul(z[1]).Float()} }, 0}, "each of its elements meets several of variable b"},
		{problem{"chosen element", [][]int{{4}, {}}, func(x, a tensor.Value, z values) values { return values{z[0].At(z[1]).Float()} }, 0}, "the values of variable b say which element"},
		{problem{"many", make([][]int, 26), func(x, a tensor.Value, z values) values {
			sum := z[0]
			for _, v := range z[1:] {
				sum = sum.Add(v)
			}
			return values{sum.Float()}
		}, 0}, "too many combinations"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := c.trace(t)
			_, err := tensor.Trace("sum", tensor.F64, f.In[:2], func(v values) values {
				sum, _ := enumerate.Of(f, c.variables(), v...).Sum()
				return values{sum}
			})
			if err == nil || !strings.Contains(err.Error(), c.want) || !strings.HasPrefix(err.Error(), "variable ") {
				t.Errorf("error %v, want %q", err, c.want)
			}
		})
	}
}
