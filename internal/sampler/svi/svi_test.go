package svi

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// function is a traced function of vectors.
type function func(in ...[]float64) [][]float64

func traced(t *testing.T, lengths []int, fn func(v []tensor.Value) []tensor.Value) function {
	t.Helper()
	var params []tensor.Param
	for i, n := range lengths {
		params = append(params, tensor.Param{Name: string(rune('a' + i)), DType: tensor.F64, Shape: []int{n}})
	}
	f, err := tensor.Trace("test", tensor.F64, params, fn)
	if err != nil {
		t.Fatal(err)
	}
	return func(in ...[]float64) (out [][]float64) {
		var arrays []*tensor.Array
		for _, x := range in {
			arrays = append(arrays, tensor.ArrayOf(tensor.F64, []int{len(x)}, x))
		}
		results, err := eval.Run(f, arrays)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range results {
			out = append(out, a.Float64s())
		}
		return out
	}
}

func anywhere(seed uint64, n int) []float64 {
	s, out := rng.NewStream(testseed.Shift(seed), 0, 0, rng.PurposeSimulate, 0), make([]float64, n)
	for i := range out {
		out[i] = s.Float64() - 0.5
	}
	return out
}

// The error of central differences is about the square of this width, plus rounding error divided by it.
const (
	width      = 1e-5
	difference = 1e-7
)

// derivative returns the derivative of fn with respect to element i of x.
func derivative(fn func([]float64) []float64, x []float64, i int) []float64 {
	up, down := slices.Clone(x), slices.Clone(x)
	up[i], down[i] = x[i]+width, x[i]-width
	out, low := fn(up), fn(down)
	for k := range out {
		out[k] = (out[k] - low[k]) / (2 * width)
	}
	return out
}

// slopes returns the directional derivative in a random direction, once from gradient and once from f's first result.
func slopes(f function, at, gradient []float64) (got, want float64) {
	direction := anywhere(6, len(at))
	for i, x := range direction {
		got += x * gradient[i]
	}
	return got, derivative(func(far []float64) []float64 {
		x := slices.Clone(at)
		for i := range x {
			x[i] += far[0] * direction[i]
		}
		return f(x)[0]
	}, []float64{0}, 0)[0]
}

func near(x, y float64) bool { return math.Abs(x-y) <= difference*(1+math.Abs(y)) }

func determinant(m [][]float64) (sum float64) {
	if len(m) == 0 {
		return 1
	}
	for j, x := range m[0] {
		var minor [][]float64
		for _, row := range m[1:] {
			minor = append(minor, slices.Delete(slices.Clone(row), j, j+1))
		}
		sum += float64(1-2*(j%2)) * x * determinant(minor)
	}
	return sum
}

// TestDensities checks each guide's change-of-variables density, and that its score is the gradient of that density.
func TestDensities(t *testing.T) {
	for d := 1; d <= 3; d++ {
		for _, g := range []Guide{Normal{d}, Multivariate{d}, LowRank{d, 1}, LowRank{d, d}, IAF{d, 3, 4}, IAF{d, 2, 1}, BNAF{d, 1, 3}, BNAF{d, 2, 1}, Partitioned{Multivariate{d - 1}, []int{d - 1, 0}[:d-1], []int{d - 1 - min(d-1, 1)}, nil}, Batched{Normal{1}, d}, Batched{Multivariate{d}, 1}} {
			if _, two := g.(Partitioned); two && d == 1 {
				continue
			}
			scored, has := g.(Scored)
			f := traced(t, []int{g.Size(), d}, func(v []tensor.Value) []tensor.Value {
				position, density := g.Draw(v[0], v[1])
				if has {
					return []tensor.Value{ravel(position, density), stdNormalLogDensity(v[1]), scored.Score(v[0], v[1])}
				}
				return []tensor.Value{ravel(position, density), stdNormalLogDensity(v[1])}
			})
			params, noise := anywhere(1, g.Size()), anywhere(2, d)
			out := f(params, noise)
			var jacobian [][]float64
			for i := range d {
				slope := derivative(func(x []float64) []float64 { return f(params, x)[0] }, noise, i)
				jacobian = append(jacobian, slope[:d])
				if !has {
					continue
				}
				along := 0.0
				for k, x := range out[2] {
					along += x * slope[k]
				}
				if !near(along, slope[d]) {
					t.Errorf("%T%[1]v: the score along noise %d is %v, want %v", g, i, along, slope[d])
				}
			}
			if want := out[1][0] - math.Log(math.Abs(determinant(jacobian))); !near(out[0][d], want) {
				t.Errorf("%T%[1]v: log density %v, want %v", g, out[0][d], want)
			}
		}
	}
}

// skewed is a log density that no guide can match.
func skewed(x tensor.Value) tensor.Value {
	return x.Mul(3).Sub(x.Exp()).Sum().Sub(x.Sum().Square().Mul(0.3))
}

// particle returns the log weight and the gradient estimate of one draw of an Ascent in a correlated frame.
func particle(a Ascent, params, noise tensor.Value) (logWeight, gradient tensor.Value) {
	d := a.Frame.Dim
	frame := tensor.In(params, anywhere(3, a.Frame.Size())).Add(ravel(filled(params, 0, 1+d), filled(params, 1, d), filled(params, 0, a.Frame.Size()-1-2*d)))
	position, _ := framed{a.Frame, a.Guide}.draw(frame, params, noise)
	var at Evaluation
	at.LogDensity, at.Gradient = grad.Of(skewed, position)
	return a.elboGradient(at, AscentState{Frame: frame, Params: params, Noise: noise})
}

// TestUnbiased checks that each estimator's expectation is the gradient of the ELBO. It integrates over the noise by
// the trapezoid rule, whose error is far below rounding for such functions.
func TestUnbiased(t *testing.T) {
	const step, reach = 0.6, 12
	var grid []float64
	for i := -reach; i <= reach; i++ {
		for k := -reach; k <= reach; k++ {
			grid = append(grid, step*float64(i), step*float64(k))
		}
	}
	for _, a := range []Ascent{{Guide: Normal{2}, Loss: Trace}, {Guide: Normal{2}, Loss: Path}, {Guide: Multivariate{2}, Loss: Path}, {Guide: LowRank{2, 1}, Loss: Path}, {Guide: LowRank{2, 1}, Loss: Trace}} {
		a.Frame = Frame{2, 1}
		f := traced(t, []int{a.Guide.Size()}, func(v []tensor.Value) []tensor.Value {
			sum, _ := tensor.Scan(filled(v[0], 0, 1+v[0].Size()), tensor.In(v[0], grid).Reshape(-1, 2), func(sum, noise tensor.Value) (tensor.Value, struct{}) {
				return sum.Add(ravel(particle(a, v[0], noise)).Mul(stdNormalLogDensity(noise).Exp().Mul(step * step))), struct{}{}
			})
			return []tensor.Value{sum}
		})
		params := anywhere(4, a.Guide.Size())
		if got, want := slopes(f, params, f(params)[0][1:]); !near(got, want) {
			t.Errorf("%s of %T: the slope is %v on average, want %v", a.Loss, a.Guide, got, want)
		}
	}
}

// TestParticles checks that the multi-particle bound is Li & Turner's and that, for fixed noise, the gradient is its
// derivative, so their expectations agree too.
func TestParticles(t *testing.T) {
	for _, g := range []Guide{Normal{2}, IAF{2, 2, 2}, BNAF{2, 1, 2}} {
		for _, power := range []float64{0, 1, -0.5} {
			a := Ascent{Guide: g, Frame: Frame{2, 1}, Loss: Renyi}
			f := traced(t, []int{g.Size()}, func(v []tensor.Value) []tensor.Value {
				p := noParticles(v[0])
				var each []tensor.Value
				for k := range uint64(3) {
					weight, gradient := particle(a, v[0], tensor.In(v[0], anywhere(k, 2)))
					p, each = p.add(weight, gradient, power), append(each, weight)
				}
				want := ravel(each...).Mean()
				if power != 0 {
					want = ravel(each...).Mul(power).Exp().Mean().Log().Div(power)
				}
				bound, gradient := p.bound(power)
				return []tensor.Value{bound, want, gradient}
			})
			params := anywhere(5, g.Size())
			out := f(params)
			if !near(out[0][0], out[1][0]) {
				t.Errorf("%T, power %v: bound %v, want %v", g, power, out[0], out[1])
			}
			if got, want := slopes(f, params, out[2]); !near(got, want) {
				t.Errorf("%T, power %v: the slope is %v, want %v", g, power, got, want)
			}
		}
	}
}

// TestSubsamples checks that every row is equally likely, even if strata boundaries fall within rows.
func TestSubsamples(t *testing.T) {
	const size, rows, turns = 7, 3, 3000
	counts := traced(t, []int{size}, func(v []tensor.Value) []tensor.Value {
		sum, _ := tensor.Scan(v[0], tensor.In(v[0], tensor.Iota(tensor.U32, 0, turns)), func(sum, turn tensor.Value) (tensor.Value, struct{}) {
			k := rng.Key{Seed: tensor.ZerosLike(turn).Convert(tensor.U64), Chain: tensor.ZerosLike(turn), Draw: turn}
			return sum.ScatterAdd(0, subsamples(k, []bundle.PlateInfo{{Name: "row", Size: size, Rows: rows}})["row"], filled(sum, 1, rows)), struct{}{}
		})
		return []tensor.Value{sum}
	})(make([]float64, size))[0]
	for i, n := range counts {
		if want := float64(turns*rows) / size; math.Abs(n-want) > 4*math.Sqrt(want) {
			t.Errorf("row %d was taken %v times, want about %v", i, n, want)
		}
	}
}

// manifestOf returns the manifest of a model with one site.
func manifestOf(dim int) *bundle.Manifest {
	return &bundle.Manifest{Dimension: dim, Sites: []bundle.SiteInfo{{Name: "x", Shape: []int{dim}, Dims: []string{"x_dim_0"}, UnconstrainedSize: dim}}}
}

func TestInvalidConfigs(t *testing.T) {
	for want, c := range map[string]Config{
		"--guide full: want one of normal":          {Guide: "full"},
		"--paths: want --guide pathfinder":          {Paths: 2},
		"--learning-rate: the guide delta":          {Guide: GuideDelta, LearningRate: 1},
		"--schedule: cosine has no stopping":        {Schedule: "cosine"},
		"--loss: path is for normal":                {Guide: GuideIAF, Loss: "path"},
		"--optimiser: lbfgs is for":                 {Optimiser: LBFGS},
		"no continuous latent site \"a\"":           {Guide: GuideIAF, GuideSites: "a"},
		"--alpha: the Rényi bound of order 1":       {Loss: "renyi", Alpha: 1},
		"--guide-rank 5001: want at most":           {Guide: GuideLowRank, GuideRank: 5001},
		"--guide multivariate needs 25":             {Guide: GuideMultivariate},
		"--importance: importance weights need all": {Importance: 2},
		"want --guide-sites with a guide":           {Guide: GuideList},
		"\"own\" cannot be used in a guide list":    {Guide: GuideList, GuideSites: "own: x"},
		"\"x\" has two guides":                      {Guide: GuideList, GuideSites: "iaf: x, delta: x"},
		"none of the sites (x) is in one":           {Guide: GuideBatched},
		"--loss: enum is for custom guides":         {Loss: "enum"},
		"--annealing: want --guide dais":            {Annealing: 2},
		"exactly one subsampled plate":              {Guide: GuideSemiDAIS},
		"or a sum as in":                            {Guide: GuideSVGD, Stein: "rbf,wide"},
		"as the weight of imq":                      {Guide: GuideSVGD, Stein: "imq=0"},
		"compares normal distributions":             {Guide: GuideSVGD, Stein: "rbf,probability-product"},
		"has no plateau":                            {Guide: GuideASVGD, Schedule: "plateau"},
		"coupling is fitted by marquardt":           {Guide: GuideCoupling, LearningRate: 1},
		"need at least 2 particles":                 {Guide: GuideStein, Particles: 1},
	} {
		err := c.Validate()
		if err == nil {
			_, err = c.Complete(manifestOf(5000), true)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", c, err, want)
		}
	}
	for _, guide := range Guides() { // a run goes on with what it has recorded
		m, subsampled := manifestOf(3), guide == GuideSurrogateDAIS || guide == GuideSemiDAIS
		if m.Plates = []bundle.PlateInfo{{Name: "row", Size: 3, Rows: 2}}; guide != GuideSurrogateDAIS {
			m.Sites[0].Dims[0] = "row"
		}
		c, err := Config{Guide: guide, GuideSites: map[string]string{GuideList: "iaf: x"}[guide]}.Complete(m, subsampled)
		if again, _ := c.Complete(m, subsampled); err != nil || c.Validate() != nil || again != c {
			t.Errorf("%s: %+v becomes %+v: %v, %v", guide, c, again, err, c.Validate())
		}
	}
}
