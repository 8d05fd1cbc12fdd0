package laplace

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/mat"

	"github.com/drey-sampler/drey/internal/sampler/sparse"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

// runOf compiles a model whose data are constants.
func runOf(body func(c *model.Context)) *bundle.Reduced {
	m := must(model.New("m", tensor.F64, func(c *model.Context, _ struct{}) { body(c) }, nil))
	return m.Whole(must(model.Compile(m, model.Options{})))
}

func open(t *testing.T, run *bundle.Reduced, s *structure.Structure) *density {
	t.Helper()
	d := must(openDensity(t.Context(), nil, run, s))
	t.Cleanup(func() {
		if err := d.close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

// evaluator returns a program's first two results as a function of its first argument. The others are columns, by name.
func evaluator(f *tensor.Func, columns []dataset.Column) func(q []float64) (first, second []float64) {
	program, args := must(eval.Compile(f)), []*tensor.Array{nil}
	for _, p := range f.In[1:] {
		i := slices.IndexFunc(columns, func(c dataset.Column) bool { return bundle.DataPrefix+c.Name == p.Name })
		args = append(args, columns[i].Shared())
	}
	return func(q []float64) (_, _ []float64) {
		args[0] = vector(q)
		out := must(program.Run(args))
		return out[0].Float64s(), out[1].Float64s()
	}
}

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

type generator struct{ *rand.Rand }

func (g generator) normals(n int, sd float64) []float64 {
	return each(make([]float64, n), func(float64) float64 { return sd * g.NormFloat64() })
}

// structure scatters the global elements among the local ones, whose two groups alternate.
func (g generator) structure(shape mapShape, q tensor.Param) *structure.Structure {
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
		s.Coordinates = must(tensor.Trace("coordinates", tensor.F64, []tensor.Param{q}, func(v []tensor.Value) []tensor.Value {
			soft := v[0].Square().Add(1.0)
			return []tensor.Value{v[0].Add(v[0].Div(soft.Sqrt())).Cumsum(0), soft.Pow(-1.5).Log1p().Sum()}
		}))
	}
	return s
}

func (g generator) globalMap(shape mapShape) *globalMap {
	k := shape.wide + shape.narrow
	axes := g.Perm(k)
	wide, narrow := axes[:shape.wide], axes[shape.wide:]
	m := &globalMap{shift: g.normals(k, 0.2), gain: each(g.normals(k, 0.2), exp), centre: g.normals(k, 0.3)}
	precision := make([]float64, shape.narrow*shape.narrow)
	for i := range precision {
		if precision[i] = 3; i/shape.narrow == i%shape.narrow {
			precision[i] = 10
		}
	}
	m.root = rootOf(precision, narrow, k)
	for i, axis := range wide {
		p := path{axis: axis}
		for j := range knots {
			p.slopes[j], p.logScales[j] = g.normals(k, 0.1), g.normals(shape.narrow, 0.3)
			for _, earlier := range wide[:i] {
				p.slopes[j][earlier] = 0
			}
			p.slopes[j][axis] = 0.1 + 0.4*g.Float64()
		}
		m.paths = append(m.paths, p)
	}
	return m
}

func (g generator) localMap(shape mapShape, p *problem) *localMap {
	m := &localMap{features: []feature{{}}}
	for axis := range shape.wide + shape.narrow {
		for s := sech; s >= linear; s-- {
			m.features = append(m.features, feature{s, axis, 0.3 * g.NormFloat64(), 2*g.Float64() - 1})
		}
	}
	random := func(size int) expansion {
		e := expansion{size, []term{{}}, [][]float64{g.normals(size, 0.3)}}
		for range len(m.features) / 2 {
			t := term{g.IntN(len(m.features)), g.IntN(len(m.features)), g.IntN(len(m.features))}
			e.terms, e.coefficients = append(e.terms, t), append(e.coefficients, g.normals(size, 0.05))
		}
		return e
	}
	for i := range len(p.groups) - 1 {
		size := p.groups[i+1] - p.groups[i]
		m.mean, m.logSD = append(m.mean, random(size)), append(m.logSD, random(size))
	}
	if len(p.layout.Row) > 0 {
		m.lower = expansions{random(len(p.layout.Row))}
	}
	for range shape.directions {
		d := g.normals(shape.locals, 1)
		for _, earlier := range m.directions {
			addScaled(d, -dot(earlier, d), earlier)
		}
		m.directions, m.stretches = append(m.directions, scale(d, 1/norm(d))), append(m.stretches, g.Float64()-0.3)
	}
	return m
}

func near(x, y, tolerance float64) bool { return math.Abs(x-y) <= tolerance*(1+math.Abs(y)) }

// centralDifference returns the derivative of f in element i.
func centralDifference(f func([]float64) []float64, q []float64, i int) []float64 {
	const h = 1e-6
	return slope(f(moved(q, i, -h)), f(moved(q, i, h)), 2*h)
}

// TestTracedMap compares the programs that chains run, after a round trip through their stored form, with the Go map
// that the pilot chain checked. It compares their gradient and log determinant with finite differences.
func TestTracedMap(t *testing.T) {
	for name, shape := range mapShapes {
		t.Run(name, func(t *testing.T) {
			g, n := generator{rand.New(rand.NewPCG(1, 2))}, shape.wide+shape.narrow+shape.locals
			run := runOf(func(c *model.Context) { c.Plate("i", n).Sample("x", dist.StudentT(4, g.normals(n, 1), 2)) })
			s := g.structure(shape, run.LogDensity.In[0])
			c := &pilot{problem: newProblem(open(t, run, s), &run.Manifest, s), global: g.globalMap(shape)}
			if c.local = g.localMap(shape, c.problem); shape.coupled != (len(c.layout.Row) > 0) {
				t.Fatalf("the factor has %d entries off its diagonal", len(c.layout.Row))
			}
			m := must(Decode(must(must(c.trace(run, s.Coordinates, [][]float64{make([]float64, n)})).Encode())))
			mapped := must(m.Apply(run))
			density, forward := evaluator(mapped.LogDensity, mapped.Columns), evaluator(m.forward, m.columns)
			var offsets []float64
			for _, first := range []float64{-3.9, -1.3, 0.4, 4.2} { // between the knots and beyond them
				q := append([]float64{first}, g.normals(n-1, 1)...)
				compareDensities(t, density, c.state(q))
				offsets = append(offsets, logDetError(forward, q))
			}
			if !(slices.Max(offsets)-slices.Min(offsets) < 1e-6) {
				t.Errorf("the log determinant's errors are not constant: %v", offsets)
			}
		})
	}
}

func compareDensities(t *testing.T, density func([]float64) (value, gradient []float64), want state) {
	t.Helper()
	value, gradient := density(want.q)
	if !near(value[0], want.value, 1e-11) {
		t.Errorf("at %.2f the log density is %v, and %v in Go", want.q, value[0], want.value)
	}
	for i, got := range gradient {
		numerical := centralDifference(func(q []float64) []float64 { value, _ := density(q); return value }, want.q, i)[0]
		if !near(got, want.gradient[i], 1e-10) || !near(got, numerical, 1e-6) {
			t.Errorf("at %.2f derivative %d is %v, %v in Go and %v by differences", want.q, i, got, want.gradient[i], numerical)
		}
	}
}

// logDetError returns a map's log determinant less that of its numerical Jacobian.
func logDetError(forward func([]float64) (position, logDet []float64), q []float64) float64 {
	var jacobian []float64
	for i := range q {
		jacobian = append(jacobian, centralDifference(func(q []float64) []float64 { x, _ := forward(q); return x }, q, i)...)
	}
	numerical, _ := mat.LogDet(mat.NewDense(len(q), len(q), jacobian))
	_, logDet := forward(q)
	return logDet[0] - numerical
}

func TestDecodeNamesNewerVersion(t *testing.T) {
	if _, err := Decode([]byte(`{"map_version": 99}`)); err == nil || !strings.Contains(err.Error(), "version 99") {
		t.Errorf("got %v", err)
	}
}
