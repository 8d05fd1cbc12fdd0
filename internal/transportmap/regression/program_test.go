package regression

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// mapShape describes a map with random coefficients. Tests of those don't depend on what a fit happens to choose.
type mapShape struct {
	wide, narrow, locals, directions int
	coupled, coordinates             bool
}

var mapShapes = map[string]mapShape{
	"everything":       {wide: 2, narrow: 3, locals: 14, directions: 2, coupled: true, coordinates: true},
	"diagonal":         {wide: 1, narrow: 1, locals: 5},
	"no wide":          {narrow: 2, locals: 2, coupled: true},
	"no narrow":        {wide: 1, locals: 1, directions: 1},
	"no global":        {locals: 4, directions: 1, coupled: true},
	"no local":         {wide: 1, narrow: 2, coordinates: true},
	"one narrow alone": {narrow: 1},
	"one wide alone":   {wide: 1},
	"one local alone":  {locals: 1},
}

// randomStructure scatters the global elements among the local ones, whose two groups alternate.
func randomStructure(g testmodels.Generator, shape mapShape, q tensor.Param) *structure.Structure {
	s, edges := &structure.Structure{}, sparse.NewBuilder(shape.locals)
	for element, rank := range g.Perm(q.Shape[0]) {
		if i := int32(len(s.Local)); rank >= shape.locals {
			s.Global = append(s.Global, int32(element))
		} else if s.Local, s.Group = append(s.Local, int32(element)), append(s.Group, i%2); shape.coupled && i > 0 {
			edges.Add(i, i-1)
			edges.Add(i, i/2)
		}
	}
	if s.Graph = edges.Graph(); shape.coordinates {
		s.Coordinates = testmodels.Must(tensor.Trace("coordinates", tensor.F64, []tensor.Param{q}, func(v []tensor.Value) []tensor.Value {
			soft := v[0].Square().Add(1.0)
			return []tensor.Value{v[0].Add(v[0].Div(soft.Sqrt())).Cumsum(0), soft.Pow(-1.5).Log1p().Sum()}
		}))
	}
	return s
}

func randomGlobalMap(g testmodels.Generator, shape mapShape) *globalMap {
	k := shape.wide + shape.narrow
	axes := g.Perm(k)
	wide, narrow := axes[:shape.wide], axes[shape.wide:]
	m := &globalMap{shift: g.Normals(k, 0.2), gain: vec.Each(g.Normals(k, 0.2), numeric.Exp), centre: g.Normals(k, 0.3)}
	precision := make([]float64, shape.narrow*shape.narrow)
	for i := range precision {
		if precision[i] = 3; i/shape.narrow == i%shape.narrow {
			precision[i] = 10
		}
	}
	m.root = vec.RootOf(precision, narrow, k)
	for i, axis := range wide {
		p := path{axis: axis}
		for j := range knots {
			p.slopes[j], p.logScales[j] = g.Normals(k, 0.1), g.Normals(shape.narrow, 0.3)
			for _, earlier := range wide[:i] {
				p.slopes[j][earlier] = 0
			}
			p.slopes[j][axis] = 0.1 + 0.4*g.Float64()
		}
		m.paths = append(m.paths, p)
	}
	return m
}

func randomLocalMap(g testmodels.Generator, shape mapShape, p *marginal.Problem) *marginal.LocalMap {
	m := &marginal.LocalMap{Features: []marginal.Feature{{}}}
	for axis := range shape.wide + shape.narrow {
		for s := marginal.Sech; s >= marginal.Linear; s-- {
			m.Features = append(m.Features, marginal.Feature{Shape: s, Axis: axis, Centre: 0.3 * g.NormFloat64(), Slope: 2*g.Float64() - 1})
		}
	}
	random := func(size int) marginal.Expansion {
		e := marginal.Expansion{Size: size, Terms: []marginal.Term{{}}, Coefficients: [][]float64{g.Normals(size, 0.3)}}
		for range len(m.Features) / 2 {
			t := marginal.Term{g.IntN(len(m.Features)), g.IntN(len(m.Features)), g.IntN(len(m.Features))}
			e.Terms, e.Coefficients = append(e.Terms, t), append(e.Coefficients, g.Normals(size, 0.05))
		}
		return e
	}
	for i := range len(p.Groups) - 1 {
		size := p.Groups[i+1] - p.Groups[i]
		m.Mean, m.LogSD = append(m.Mean, random(size)), append(m.LogSD, random(size))
	}
	if len(p.Layout.Row) > 0 {
		m.Lower = marginal.Expansions{random(len(p.Layout.Row))}
	}
	for range shape.directions {
		d := g.Normals(shape.locals, 1)
		for _, earlier := range m.Directions {
			vec.AddScaled(d, -vec.Dot(earlier, d), earlier)
		}
		m.Directions, m.Stretches = append(m.Directions, vec.Scale(d, 1/vec.Norm(d))), append(m.Stretches, g.Float64()-0.3)
	}
	return m
}

func near(x, y, tolerance float64) bool { return math.Abs(x-y) <= tolerance*(1+math.Abs(y)) }

// TestTracedMap compares the programs that chains run, after a round trip through their stored form, with the Go map
// that the pilot chain checked. It compares their gradient and log determinant with finite differences.
func TestTracedMap(t *testing.T) {
	for name, shape := range mapShapes {
		t.Run(name, func(t *testing.T) {
			g, n := testmodels.NewGenerator(1), shape.wide+shape.narrow+shape.locals
			run := testmodels.RunOf(func(c *model.Context) { c.Plate("i", n).Sample("x", dist.StudentT(4, g.Normals(n, 1), 2)) })
			s := randomStructure(g, shape, run.LogDensity.In[0])
			c := &fitter{Problem: testmodels.Problem(t, run, s), global: randomGlobalMap(g, shape)}
			if c.local = randomLocalMap(g, shape, c.Problem); shape.coupled != (len(c.Layout.Row) > 0) {
				t.Fatalf("the factor has %d entries off its diagonal", len(c.Layout.Row))
			}
			m := testmodels.Must(transportmap.Decode(testmodels.Must(testmodels.Must(c.trace(run, s.Coordinates, [][]float64{make([]float64, n)})).Encode())))
			mapped := testmodels.Must(m.Apply(run))
			density, forward := testmodels.Evaluator(mapped.LogDensity, mapped.Columns), testmodels.Forward(m, mapped)
			var offsets []float64
			for _, first := range []float64{-3.9, -1.3, 0.4, 4.2} { // between the knots and beyond them
				q := append([]float64{first}, g.Normals(n-1, 1)...)
				compareDensities(t, density, c.state(q))
				offsets = append(offsets, testmodels.LogDetError(forward, q))
			}
			if !(slices.Max(offsets)-slices.Min(offsets) < 1e-6) {
				t.Errorf("the log determinant's errors are not constant: %v", offsets)
			}
		})
	}
}

func compareDensities(t *testing.T, density func([]float64) (value, gradient []float64), want pilot.State) {
	t.Helper()
	value, gradient := density(want.Q)
	if !near(value[0], want.Value, 1e-11) {
		t.Errorf("at %.2f the log density is %v, and %v in Go", want.Q, value[0], want.Value)
	}
	for i, got := range gradient {
		numerical := testmodels.CentralDifference(func(q []float64) []float64 { value, _ := density(q); return value }, want.Q, i)[0]
		if !near(got, want.Gradient[i], 1e-10) || !near(got, numerical, 1e-6) {
			t.Errorf("at %.2f derivative %d is %v, %v in Go and %v by differences", want.Q, i, got, want.Gradient[i], numerical)
		}
	}
}
