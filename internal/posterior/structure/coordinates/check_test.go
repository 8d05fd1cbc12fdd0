package coordinates

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// parameters are those of a test density.
type parameters struct {
	mu, sigma, phi tensor.Value // real, positive, and in (−1, 1)
	z              tensor.Value // a vector
}

// globals is the number of elements of the position before z.
const globals = 3

// problem is a density with what Sparsify needs besides.
type problem struct {
	density  *tensor.Func
	manifest *bundle.Manifest
	columns  []*tensor.Array
}

// newProblem returns a density in which z has size elements and a standard normal prior, and each of the states has a
// Poisson likelihood.
func newProblem(t *testing.T, size int, states func(p parameters) tensor.Value) problem {
	t.Helper()
	in := []tensor.Param{{Name: "position", DType: tensor.F64, Shape: []int{globals + size}}}
	f, err := tensor.Trace("density", tensor.F64, in, func(args []tensor.Value) []tensor.Value {
		x := args[0]
		h := states(parameters{x.At(0), x.At(1).Exp(), x.At(2).Tanh(), x.Slice(0, globals, globals+size)})
		return []tensor.Value{h.Sub(h.Mul(0.1).Exp()).Sum().Sub(x.Square().Sum().Mul(0.5))}
	})
	if err != nil {
		t.Fatal(err)
	}
	m := &bundle.Manifest{Sites: []bundle.SiteInfo{{DType: "f64", Offset: globals, UnconstrainedSize: size}}}
	for i := range globals {
		m.Sites = append(m.Sites, bundle.SiteInfo{DType: "f64", Offset: i, UnconstrainedSize: 1})
	}
	return problem{density: f, manifest: m}
}

func (p problem) data(param int) *tensor.Array { return p.columns[param-1] }

// search has no minimum sizes, except that scalars stay as they are.
func (p problem) search() *search { return newSearch(p.data, p.manifest, minimum{length: 1, site: 2}) }

func (p problem) evaluate(s *search, f *tensor.Func, x []float64) (out [][]float64) {
	for _, a := range s.evaluate(f, tensor.ArrayOf(tensor.F64, []int{len(x)}, x)) {
		out = append(out, a.Float64s())
	}
	return out
}

func (p problem) randomPoint(seed uint64) []float64 {
	r := rand.New(rand.NewPCG(seed, 53))
	v := make([]float64, p.density.In[0].Shape[0])
	for i := range v {
		v[i] = 0.7 * r.NormFloat64()
	}
	return v
}

// check compares the log determinant with that of a finite-difference Jacobian, and rewritten and inverse with their definitions.
func (p problem) check(t *testing.T, c *change) {
	t.Helper()
	s := p.search()
	for seed := range uint64(2) {
		v := p.randomPoint(seed)
		mapped := p.evaluate(s, c.forward, v)
		near := func(a, b float64) bool { return math.Abs(a-b) < 1e-6 } // the recurrence accumulates rounding errors
		if back := c.inverse(mapped[0]); !slices.EqualFunc(back, v, near) {
			t.Errorf("the inverse gives %v, want %v", back, v)
		}
		jacobian := make([][]float64, len(v))
		for i := range v {
			const h = 1e-6
			up, down := slices.Clone(v), slices.Clone(v)
			up[i], down[i] = v[i]+h, v[i]-h
			jacobian[i] = p.evaluate(s, c.forward, up)[0]
			for j, x := range p.evaluate(s, c.forward, down)[0] {
				jacobian[i][j] = (jacobian[i][j] - x) / (2 * h)
			}
		}
		logDet := mapped[1][0]
		if want := logAbsDet(jacobian); !(math.Abs(logDet-want) < 1e-5) {
			t.Errorf("log determinant %v, want %v", logDet, want)
		}
		got, want := p.evaluate(s, c.rewritten, v)[0][0], p.evaluate(s, p.density, mapped[0])[0][0]+logDet
		if !(math.Abs(got-want) < 1e-8*(1+math.Abs(want))) {
			t.Errorf("rewritten density %v, want %v", got, want)
		}
	}
	if slices.ContainsFunc(c.forward.Body.Nodes, func(n *tensor.Node) bool { return n.Op.HasRegions() }) {
		t.Errorf("forward has control flow:\n%s", c.forward)
	}
}

// logAbsDet uses Gaussian elimination with partial pivoting, and overwrites a.
func logAbsDet(a [][]float64) (sum float64) {
	for k := range a {
		for i := k + 1; i < len(a); i++ {
			if math.Abs(a[i][k]) > math.Abs(a[k][k]) {
				a[i], a[k] = a[k], a[i]
			}
		}
		sum += math.Log(math.Abs(a[k][k]))
		for _, row := range a[k+1:] {
			factor := row[k] / a[k][k]
			for j := range row {
				row[j] -= factor * a[k][j]
			}
		}
	}
	return sum
}

// neighbours returns the largest number of other elements that one meets in the Hessian of f, among those from first on.
func (p problem) neighbours(t *testing.T, f *tensor.Func, first int) (most int) {
	t.Helper()
	hessian, err := grad.Hessian(f, 0)
	if err != nil {
		t.Fatal(err)
	}
	v := p.randomPoint(7)
	h := p.evaluate(p.search(), hessian, v)[2]
	for i := first; i < len(v); i++ {
		count := 0
		for j := first; j < len(v); j++ {
			if i != j && h[i*len(v)+j] != 0 {
				count++
			}
		}
		most = max(most, count)
	}
	return most
}
