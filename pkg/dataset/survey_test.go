package dataset_test

import (
	"math"
	"math/big"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestExactMoments checks that a large column has its correctly rounded mean, in memory and in any parts, and that a run
// without a stored survey keeps the mean of its release.
func TestExactMoments(t *testing.T) {
	const rows = dataset.SampleRows + 1
	r, x := rand.New(rand.NewPCG(1, 2)), make([]float64, rows)
	sum, running, squares := new(big.Float).SetPrec(2200), 0.0, 0.0
	for i := range x {
		x[i] = math.Ldexp(r.NormFloat64(), []int{-1070, 0, 40}[i%3])
		sum.Add(sum, big.NewFloat(x[i]))
		running += x[i] / rows
	}
	mean, _ := sum.Quo(sum, big.NewFloat(rows)).Float64()
	for _, v := range x {
		squares += (v - mean) * (v - mean)
	}
	fields := []dataset.Field{{Name: "x", Scaling: dataset.Scaling{Centre: true, Scale: true}}}
	data := dataset.Data{"x": dataset.Array{Shape: []int{rows}, F64: x}}
	transform := func(b *dataset.Bound, err error) *dataset.Transform {
		if err != nil {
			t.Fatal(err)
		}
		return b.Columns[0].Transform
	}
	want := transform(dataset.Bind(fields, data, tensor.F64))
	if sd := math.Sqrt(squares / (rows - 1)); want.Shift[0] != mean || math.Abs(want.Scale[0]/sd-1) > 1e-12 {
		t.Errorf("%v, want the mean %v and the standard deviation %v", want, mean, sd)
	}
	for _, cuts := range [][]int{{rows}, {1, 0, 5000, rows - 5001}} {
		if got := transform(dataset.BindParts(fields, inParts{data, cuts}, tensor.F64)); !reflect.DeepEqual(got, want) {
			t.Errorf("parts of %v: %v, want %v", cuts, got, want)
		}
		if got := transform(dataset.BindParts(fields, dataset.Recall(nil, inParts{data, cuts}), tensor.F64)); got.Shift[0] != running {
			t.Errorf("parts of %v in an earlier run: the mean is %v, want %v", cuts, got.Shift[0], running)
		}
	}
}

// TestWitnesses checks that the single rows which rule out separation are kept, though the sample is empty.
func TestWitnesses(t *testing.T) {
	const rows = 1000
	x, y, g := make([]float64, rows), make([]float64, rows), make([]string, rows)
	for i := range rows {
		x[i], y[i], g[i] = float64(i), float64(i/500), "ab"[i/500:][:1]
	}
	x[321], g[876] = 600.5, "a"
	shape := []int{rows}
	data := dataset.Data{"x": dataset.Array{Shape: shape, F64: x}, "y": dataset.Array{Shape: shape, F64: y}, "g": dataset.Array{Shape: shape, Text: g}}
	fields := []dataset.Field{{Name: "x"}, {Name: "y"}, {Name: "g", Kind: dataset.Groups}}
	s := dataset.NewSurvey(inParts{data, []int{300, 300, 400}})
	b, err := s.Bind(fields, data, map[string]string{"x": "x", "y": "y", "g": "g"}, nil, tensor.F64)
	if err == nil {
		_, _, _, err = s.Sample(b.Encoding(tensor.F64), nil, dataset.SampleDesign{Outcome: "y", ByLevel: map[string][]float64{"g": {0, 0}}})
	}
	if err != nil {
		t.Fatal(err)
	}
	_, columns := b.Findings().Outcome()
	got := slices.Compact(slices.Sorted(slices.Values(columns[0].Values().F64)))
	if want := []float64{0, 500, 600.5, 876, 999}; !slices.Equal(got, want) {
		t.Errorf("the rows with x = %v are kept, want %v", got, want)
	}
}

// labelledParts is a table with one row in each part, whose file declares only that row's label.
type labelledParts []string

func (p labelledParts) Rows() []int { return slices.Repeat([]int{1}, len(p)) }

func (p labelledParts) Part(i int, _ []string) (dataset.Data, error) {
	declared := &dataset.Declaration{Type: dataset.DeclaredLabelled, Levels: p[i : i+1]}
	return dataset.Data{"v": dataset.Array{Shape: []int{1}, F64: []float64{float64(i)}, Called: p[i : i+1], Declared: declared}}, nil
}

func TestLabelsOfAllParts(t *testing.T) {
	parts := labelledParts{"north", "south"}
	tallies, err := dataset.NewSurvey(parts).Tally([]dataset.TallyRequest{{Column: "v"}})
	if err != nil {
		t.Fatal(err)
	}
	if got := tallies[0].Array.Declared.Levels; !slices.Equal(got, parts) {
		t.Errorf("the declared levels are %q, want %q", got, parts)
	}
}
