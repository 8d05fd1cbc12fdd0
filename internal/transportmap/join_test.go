package transportmap

import (
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/partition"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

// An affine map is position = centre + q·rows.
type affine struct {
	centre []float64
	rows   [][]float64
	logDet float64
}

// The second map lists its coordinates in another order than the first.
var affines = []affine{
	{[]float64{-1, 0, 2}, [][]float64{{0.5, 0.1, 0.2}, {0, 2, 0}, {0, 0, 3}}, math.Log(3)},
	{[]float64{1, 1, 0}, [][]float64{{0.1, 0.02, 0}, {0, 0, 4}, {0, 0.5, 0}}, math.Log(0.2)},
}

func standardNormals() *bundle.Reduced {
	m := must(model.New("normals", tensor.F64, func(c *model.Context, _ struct{}) {
		c.Plate("element", 3).Sample("x", dist.Normal(0, 1))
	}, model.Data{}))
	return m.Whole(must(model.Compile(m, model.Options{})))
}

// joinAffines joins maps that claim a log determinant of 7.
func joinAffines(run *bundle.Reduced) *Map {
	var parts []Part
	var modes []partition.Mode
	for k, a := range affines {
		columns := []dataset.Column{
			dataset.ColumnOf(ColumnPrefix+"rows", vec.Matrix(a.rows)),
			dataset.ColumnOf(ColumnPrefix+StartsColumn, vec.Matrix([][]float64{{0.1, 0.2, 0.3}})),
		}
		m := must(New(run, columns, func(env bundle.Env, args []tensor.Value) []tensor.Value {
			return []tensor.Value{args[0].MatMul(Column(env, "rows")).Add(vec.Vector(a.centre)), tensor.In(args[0], 7.0)}
		}, func(env bundle.Env, args []tensor.Value) []tensor.Value {
			return []tensor.Value{Column(env, "rows").MatMul(args[1])}
		}))
		parts = append(parts, Part{Result: &Result{Map: m, StepSize: float64(k + 1)}})
		modes = append(modes, partition.Mode{Draws: a.draws(50)})
	}
	return must(JoinModes(run, parts, must(partition.New(modes, func(_, _ int) []int32 { return []int32{0, 1, 2} }))))
}

func (a affine) draws(n int) (draws [][]float64) {
	r := vec.Random{Stream: rng.NewStream(1, 0, 0, rng.PurposeInit, 0)}
	for range n {
		x := slices.Clone(a.centre)
		for i, q := range r.Normals(len(x)) {
			vec.AddScaled(x, q, a.rows[i])
		}
		draws = append(draws, x)
	}
	return draws
}

func evaluator(f *tensor.Func, columns []dataset.Column) func([]float64) [][]float64 {
	whole := must(marginal.TraceWith("f", f.In[:1], columns, func(env bundle.Env, args []tensor.Value) []tensor.Value { return env.Apply(f, args[0]) }))
	return func(q []float64) (results [][]float64) {
		program := must(compiled.Open(wasm.Engine{}, whole, columns))
		defer program.Close()
		for _, a := range must(program.Call(vec.Vector(q))) {
			results = append(results, a.Float64s())
		}
		return results
	}
}

// checkJoined takes one position through both maps. Its two densities, without the true Jacobians, must sum to the model's.
func checkJoined(t *testing.T, run *bundle.Reduced, m *Map) {
	t.Helper()
	mapped := must(m.Apply(run))
	density, constrain := evaluator(mapped.LogDensity, mapped.Columns), evaluator(mapped.Constrain, mapped.Columns)
	position := []float64{0.6, 0.52, 1.14}
	want := evaluator(run.LogDensity, run.Columns)(position)[0][0]
	total := 0.0
	for k, point := range [][]float64{{3.2, 0.1, -0.5, 0}, {-4, -0.8, 0.285, 1}} { // in the order of the first map
		if got := constrain(point)[0]; !(vec.Norm(vec.Plus(got, -1, position)) < 1e-12) {
			t.Fatalf("mode %d: the position is %v, want %v", k, got, position)
		}
		at := density(point)
		share := math.Exp(at[0][0] - affines[k].logDet - want)
		if total += share; share < 0.01 {
			t.Errorf("mode %d has a weight of only %v, so the test is weak", k, share)
		}
		if lp := at[0][0] - at[2][0]; !(math.Abs(lp-want) < 1e-12) {
			t.Errorf("mode %d: lp is %v, want %v", k, lp, want)
		}
		for i := range position {
			const h = 1e-5
			slope := (density(vec.Moved(point, i, h))[0][0] - density(vec.Moved(point, i, -h))[0][0]) / (2 * h)
			if !(math.Abs(at[1][i]-slope) < 1e-6) {
				t.Errorf("mode %d: element %d of the gradient is %v, want %v", k, i, at[1][i], slope)
			}
		}
	}
	if !(math.Abs(total-1) < 1e-12) {
		t.Errorf("the weights sum to %v", total)
	}
}

func TestJoinModes(t *testing.T) {
	run := standardNormals()
	m := must(Decode(must(joinAffines(run).Encode())))
	checkJoined(t, run, m)
	if got, want := m.starts(), [][]float64{{0.1, 0.2, 0.3, 0}, {0.1, 0.3, 0.2, 1}}; !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the starts are %v, want %v", got, want)
	}
}

// TestStoredVersion2 reads what joinAffines wrote when that version was introduced.
func TestStoredVersion2(t *testing.T) {
	text := must(os.ReadFile("testdata/version2.json"))
	checkJoined(t, standardNormals(), must(Decode(text)))
	if _, err := Decode([]byte(strings.Replace(string(text), `"map_version":2`, `"map_version":1`, 1))); err == nil {
		t.Error("version 1 may list modes")
	}
}

func TestEliminate(t *testing.T) {
	logDet, pivots := eliminate([][]float64{{0, 2, 1}, {1e-9, 0, 0}, {5, 3, 4}})
	if want := math.Log(5e-9); !(math.Abs(logDet-want) < 1e-12) || !slices.Equal(pivots, []int32{1, 0, 2}) {
		t.Errorf("got %v with the pivots %v, want %v", logDet, pivots, want)
	}
}
