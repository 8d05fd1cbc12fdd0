package gmrf

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// islands is the graph of testdata/reference.py: a triangle with a tail, a pair and an island.
const islands = "from,to\n1,2\n1,3\n2,3\n3,5\n5,8\n6,7\n4,\n"

func grid(tb testing.TB, side int) *Graph {
	var pairs [][2]string
	for i := 1; i <= side*side; i++ {
		if i%side != 0 {
			pairs = append(pairs, [2]string{strconv.Itoa(i), strconv.Itoa(i + 1)})
		}
		if i+side <= side*side {
			pairs = append(pairs, [2]string{strconv.Itoa(i), strconv.Itoa(i + side)})
		}
	}
	g, err := NewGraph(pairs)
	if err != nil {
		tb.Fatal(err)
	}
	return g
}

func areasOf(g *Graph) Axis { return Axis{name: "area", labels: g.areas, graph: g} }
func steps(n int) Axis      { return Times("time", tensor.Lift([]float64{0}), 0, 1, n) }

func numbers(f func(trace tensor.Value) tensor.Value) []float64 {
	x, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value { return tensor.In(trace, f(trace)) }))
	return x
}

func referenceCases(t *testing.T) map[string][]Structure {
	areas, pair, large := areasOf(MustParseGraph(islands)), areasOf(MustParseGraph("1,2")), areasOf(grid(t, 30))
	cases := map[string][]Structure{
		"icar": {ICAR(areas)}, "icar anchored": {ICAR(areas).Anchored()}, "icar pair": {ICAR(pair)}, "icar grid": {ICAR(large)},
		"car": {CAR(areas, 0.7)}, "car pair": {CAR(pair, 0.999)},
		"rw1": {RW1(steps(6))}, "rw1 shortest": {RW1(steps(2))},
		"rw2": {RW2(steps(7))}, "rw2 shortest": {RW2(steps(3))}, "rw2 long": {RW2(steps(200))},
		"ar1": {AR1(steps(5), -0.6)}, "ar1 shortest": {AR1(steps(1), 0.5)},
		"type 1": {IID(areas), IID(steps(4))}, "type 2": {RW2(steps(4)).Anchored(), IID(areas)},
		"type 3": {ICAR(areas), IID(steps(4))}, "type 4": {ICAR(areas).Anchored(), RW1(steps(4)).Anchored()},
		"type 4 constrained": {ICAR(areas), RW2(steps(4))},
		"car by ar1":         {CAR(areas, 0.7), AR1(steps(4), 0.8)},
	}
	for _, rho := range []float64{0, 0.5, 0.99, 0.99999} {
		cases[fmt.Sprint("car grid ", rho)] = []Structure{CAR(large, rho)}
	}
	return cases
}

// TestFields compares log densities, and the covariances of centred draws, with those from NumPy's dense matrices.
func TestFields(t *testing.T) {
	var reference struct {
		Fields map[string]struct {
			LogDensity  float64 `json:"log_density"`
			Covariances []float64
		}
	}
	text, err := os.ReadFile("testdata/reference.json")
	if err == nil {
		err = json.Unmarshal(text, &reference)
	}
	cases := referenceCases(t)
	if err != nil || len(cases) != len(reference.Fields) {
		t.Fatalf("%d cases and %d references: %v", len(cases), len(reference.Fields), err)
	}
	for name, structures := range cases {
		f, want := summands(arranged(name, structures))[0].field, reference.Fields[name]
		x := make([]float64, f.size())
		for i := range x {
			x[i] = math.Sin(float64(i + 1))
		}
		got := numbers(func(trace tensor.Value) tensor.Value { return f.LogProb(tensor.In(trace, x).Reshape(f.Event()...)) })
		if !(math.Abs(got[0]-want.LogDensity) < 1e-8*math.Abs(want.LogDensity)) {
			t.Errorf("%s: log density %v, want %v", name, got[0], want.LogDensity)
		}
		if want.Covariances == nil {
			continue
		}
		got = numbers(func(trace tensor.Value) tensor.Value {
			root := covarianceRoot(f, trace)
			return root.Transpose().Dot(root.Dot(tensor.In(trace, x)))
		})
		if !slices.EqualFunc(got, want.Covariances, func(a, b float64) bool { return math.Abs(a-b) < 1e-7 }) {
			t.Errorf("%s: covariances %v, want %v", name, got, want.Covariances)
		}
	}
}

// covarianceRoot returns the centred draw for each unit vector of the noise, as the rows of a matrix.
func covarianceRoot(f field, trace tensor.Value) tensor.Value {
	n := tensor.NumElements(f.noise())
	z := tensor.In(trace, tensor.Eye(n)).Reshape(append([]int{n}, f.noise()...)...)
	return f.centre(f.colour(z)).Reshape(n, f.size())
}

func TestTimeLabels(t *testing.T) {
	at := tensor.Lift([]float64{0})
	for want, a := range map[string]Axis{
		"2001 2003 2005":                   Times("t", at, 2001, 2, 3),
		"-0.3 -0.2 -0.1 0 0.1":             Times("t", at, -0.3, 0.1, 5),
		"2024-02-26 2024-03-04":            Times("t", at, 0, 7, 2).Dated("2024-02-26"),
		"2023-12 2024-01 2024-02 2024-03":  Times("t", at, 0, Month, 4).Dated("2023-12-31"),
		"2023-01 2023-04 2023-07":          Times("t", at, 0, 3*Month, 3).Dated("2023-01-01"),
		"1700000000 1700003600 1700007200": Times("t", at, 1.7e9, 3600, 3),
	} {
		if got := strings.Join(a.labels, " "); got != want {
			t.Errorf("labels %s, want %s", got, want)
		}
	}
}

func TestMisuse(t *testing.T) {
	areas := areasOf(MustParseGraph(islands))
	for want, f := range map[string]func(){
		"has no graph":         func() { ICAR(steps(3)) },
		"not in time order":    func() { RW1(areas) },
		"want at least 3":      func() { RW2(steps(2)) },
		"rho is 1, but":        func() { CAR(areas, 1) },
		"want a scalar":        func() { AR1(steps(2), []float64{0, 0}) },
		"can't both be times":  func() { arranged("x", []Structure{RW1(steps(2)), RW1(steps(3))}) },
		"want one structure":   func() { arranged("x", nil) },
		"0 steps of 1 from 0:": func() { steps(0) },
	} {
		func() {
			defer func() {
				if err, _ := recover().(*tensor.Error); err == nil || !strings.Contains(err.Msg, want) {
					t.Errorf("error %v, want %q", err, want)
				}
			}()
			f()
		}()
	}
}

// BenchmarkGraph measures the factorisations for 22,500 areas.
func BenchmarkGraph(b *testing.B) {
	b.Run("scaling", func(b *testing.B) {
		for b.Loop() {
			grid(b, 150).intrinsic()
		}
	})
	b.Run("determinant", func(b *testing.B) {
		for b.Loop() {
			grid(b, 150).determinant()
		}
	})
}
