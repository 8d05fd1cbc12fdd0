package reduce_test

import (
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// regression is the weighted model y ~ Normal(mu + a[group] + c[year] + x·b, sigma), with a common or a per-group
// sigma. With slopes, it also has the random slope d[group]·x[0].
type regression struct {
	rows, groups, covariates int
	years                    int
	scales, slopes           bool // one for each group
	weighted                 bool
	group, year              []int
	x                        [][]float64 // by covariate
	y, weight                []float64
	truth                    []float64 // of b
}

// randomRegression returns a regression on n rows. Its covariates are normal, constant, collinear with others, 0 or 1, or far from zero.
func randomRegression(rng *rand.Rand, n int) *regression {
	m := &regression{rows: n, groups: rng.IntN(4) * rng.IntN(6), covariates: rng.IntN(5), weighted: rng.IntN(3) == 0}
	m.scales, m.years = m.groups > 0 && rng.IntN(3) == 0, rng.IntN(2)*rng.IntN(4)
	m.slopes = m.groups > 0 && m.covariates > 0 && rng.IntN(2) == 0
	for range m.covariates {
		column := make([]float64, n)
		kind, offset := rng.IntN(6), math.Pow(10, float64(rng.IntN(7)))
		for i := range column {
			z := rng.NormFloat64()
			switch kind {
			case 0:
				z = 1
			case 1:
				z = float64(rng.IntN(2))
			case 2:
				z += offset
			case 3:
				if len(m.x) > 0 {
					z = 2*m.x[0][i] + z*float64(i%2)/(offset*offset)
				}
			case 4:
				z *= offset
			}
			column[i] = z
		}
		m.x = append(m.x, column)
	}
	away := float64(rng.IntN(3)) * 50
	for range m.covariates {
		m.truth = append(m.truth, rng.NormFloat64()*float64(rng.IntN(2)))
	}
	for i := range n {
		y := away + rng.NormFloat64()
		for k, x := range m.x {
			y += x[i] * m.truth[k]
		}
		m.y, m.weight = append(m.y, y), append(m.weight, float64(rng.IntN(4))/2)
		m.group = append(m.group, rng.IntN(max(1, m.groups-1))) // the last group has no rows
		m.year = append(m.year, rng.IntN(max(1, m.years)))
	}
	return m
}

func (m *regression) String() string {
	return fmt.Sprintf("%d rows, %d groups, %d years, %d covariates, by group: scales %t, slopes %t, weighted %t", m.rows, m.groups, m.years, m.covariates, m.scales, m.slopes, m.weighted)
}

// sigmas returns the number of scales.
func (m *regression) sigmas() int {
	if m.scales {
		return m.groups
	}
	return 1
}

// steep returns the number of random slopes.
func (m *regression) steep() int {
	if m.slopes {
		return m.groups
	}
	return 0
}

// dim is the length of the position: mu, b, a, c, d, sigma.
func (m *regression) dim() int { return 1 + m.covariates + m.groups + m.years + m.steep() + m.sigmas() }

// position returns either a random position or one near the least-squares solution, where large terms cancel.
func (m *regression) position(rng *rand.Rand, near bool) []float64 {
	out := make([]float64, m.dim())
	for i := range out {
		out[i] = rng.NormFloat64()
		if i >= m.dim()-m.sigmas() {
			out[i] = math.Abs(out[i]) + 0.1
		}
	}
	if !near {
		return out
	}
	mean := func(x []float64) (m float64) {
		for _, v := range x {
			m += v / float64(len(x))
		}
		return m
	}
	for i := range m.groups + m.years {
		out[1+m.covariates+i] /= 10
	}
	out[0] = out[0]/10 + mean(m.y)
	for i := range m.steep() {
		out[1+m.covariates+m.groups+m.years+i] = 0
	}
	for k, x := range m.x {
		center, spread := mean(x), 1.0
		for _, v := range x {
			spread += (v - center) * (v - center)
		}
		b := m.truth[k] + out[1+k]/math.Sqrt(spread)
		out[0], out[1+k] = out[0]-b*center, b
	}
	return out
}

// columns returns the data as the program takes them.
func (m *regression) columns() []*tensor.Array {
	x := make([]float64, 0, m.rows*m.covariates)
	group, year := make([]float64, m.rows), make([]float64, m.rows)
	for i := range m.rows {
		for _, column := range m.x {
			x = append(x, column[i])
		}
		group[i], year[i] = float64(m.group[i]), float64(m.year[i])
	}
	n := []int{m.rows}
	return []*tensor.Array{
		tensor.ArrayOf(tensor.F64, []int{m.rows, m.covariates}, x), tensor.ArrayOf(tensor.F64, n, m.y),
		tensor.ArrayOf(tensor.F64, n, m.weight), tensor.ArrayOf(tensor.I32, n, group),
		tensor.ArrayOf(tensor.I32, n, year),
	}
}

// density traces the log density.
func (m *regression) density(t *testing.T) *tensor.Func {
	params := []tensor.Param{{Name: "position", DType: tensor.F64, Shape: []int{m.dim()}}}
	for i, a := range m.columns() {
		params = append(params, tensor.Param{Name: []string{"x", "y", "weight", "group", "year"}[i], DType: a.DType, Shape: a.Shape})
	}
	f, err := tensor.Trace("density", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
		at := 0
		next := func(n int) tensor.Value {
			at += n
			return v[0].Slice(0, at-n, at)
		}
		mean := next(1).Reshape().BroadcastTo(m.rows)
		if m.covariates > 0 {
			mean = mean.Add(v[1].Dot(next(m.covariates)))
		}
		if m.groups > 0 {
			mean = mean.Add(next(m.groups).At(v[4]))
		}
		if m.years > 0 {
			mean = mean.Add(next(m.years).At(v[5]))
		}
		if m.slopes {
			mean = mean.Add(next(m.groups).At(v[4]).Mul(v[1].Slice(1, 0, 1).Reshape(m.rows)))
		}
		sigma := next(m.sigmas())
		if m.scales {
			sigma = sigma.At(v[4])
		} else {
			sigma = sigma.Reshape()
		}
		lp := v[2].Sub(mean).Mul(sigma.Reciprocal()).Square().Mul(-0.5)
		if m.weighted {
			lp = lp.Mul(v[3])
		}
		return []tensor.Value{lp.Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// precision is that of the reference sums in bits; their rounding error is negligible compared with float64's.
const precision = 300

func number(x float64) *big.Float { return new(big.Float).SetPrec(precision).SetFloat64(x) }

func product(x ...*big.Float) *big.Float {
	p := number(1)
	for _, v := range x {
		p.Mul(p, v)
	}
	return p
}

// exact returns the log density and its gradient, and for each the sum of the rows' absolute contributions.
func (m *regression) exact(position []float64) (out []*big.Float, size []float64) {
	out, size = make([]*big.Float, 1+m.dim()), make([]float64, 1+m.dim())
	for i := range out {
		out[i] = number(0)
	}
	add := func(i int, x *big.Float) {
		out[i].Add(out[i], x)
		v, _ := x.Float64()
		size[i] += math.Abs(v)
	}
	mu, b, a, c, d := 0, 1, 1+m.covariates, 1+m.covariates+m.groups, 1+m.covariates+m.groups+m.years
	sigma := d + m.steep()
	for i := range m.rows {
		mean := number(position[mu])
		for k, x := range m.x {
			mean.Add(mean, product(number(x[i]), number(position[b+k])))
		}
		scale := sigma
		if m.groups > 0 {
			mean.Add(mean, number(position[a+m.group[i]]))
		}
		if m.years > 0 {
			mean.Add(mean, number(position[c+m.year[i]]))
		}
		if m.slopes {
			mean.Add(mean, product(number(m.x[0][i]), number(position[d+m.group[i]])))
		}
		if m.scales {
			scale += m.group[i]
		}
		weight := number(1)
		if m.weighted {
			weight = number(m.weight[i])
		}
		one := new(big.Float).SetPrec(precision).Quo(number(1), number(position[scale]))
		z := product(new(big.Float).SetPrec(precision).Sub(number(m.y[i]), mean), one)
		slope := product(weight, z, one)
		add(0, product(number(-0.5), weight, z, z))
		add(1+mu, slope)
		for k, x := range m.x {
			add(1+b+k, product(slope, number(x[i])))
		}
		if m.groups > 0 {
			add(1+a+m.group[i], slope)
		}
		if m.years > 0 {
			add(1+c+m.year[i], slope)
		}
		if m.slopes {
			add(1+d+m.group[i], product(slope, number(m.x[0][i])))
		}
		add(1+scale, product(slope, z))
	}
	return out, size
}

// errors returns the deviations of results from the exact ones.
func errors(got []*tensor.Array, exact []*big.Float) []float64 {
	all := append(got[0].Float64s(), got[1].Float64s()...)
	out := make([]float64, len(all))
	for i, x := range all {
		if x-x != 0 {
			out[i] = math.Inf(1)
			continue
		}
		out[i], _ = new(big.Float).SetPrec(precision).Sub(number(x), exact[i]).Float64()
		out[i] = math.Abs(out[i])
	}
	return out
}

func withGradient(t *testing.T, f *tensor.Func) *tensor.Func {
	t.Helper()
	g, err := grad.ValueAndGrad(f, 0)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func run(t *testing.T, f *tensor.Func, in ...*tensor.Array) []*tensor.Array {
	t.Helper()
	out, err := eval.Run(f, in)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// bound returns the result of reduce.Run on f and data.
func bound(t *testing.T, f *tensor.Func, data []*tensor.Array) *reduce.Result {
	t.Helper()
	r, err := reduce.Run(f, func(param int) *tensor.Array { return data[param-1] })
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// compare checks a rewritten regression against extended-precision sums at random positions, and returns false if it
// was not rewritten. The error may be at most twice that of the original, plus 1e-14 of the rows' absolute
// contributions.
func (m *regression) compare(t *testing.T, rng *rand.Rand, near bool) bool {
	t.Helper()
	f, data := m.density(t), m.columns()
	r := bound(t, f, data)
	if r == nil {
		return false
	}
	byRow, bySum := withGradient(t, f), simplify.Run(withGradient(t, r.Func))
	most, worst, size := make([]float64, 1+m.dim()), make([]float64, 1+m.dim()), make([]float64, 1+m.dim())
	for range 5 {
		position := m.position(rng, near)
		in := append([]*tensor.Array{tensor.ArrayOf(tensor.F64, []int{m.dim()}, position)}, data...)
		exact, sizes := m.exact(position)
		rows, sums := errors(run(t, byRow, in...), exact), errors(run(t, bySum, slices.Concat(in, r.Data)...), exact)
		for i := range exact {
			most[i], worst[i], size[i] = max(most[i], rows[i]), max(worst[i], sums[i]), max(size[i], sizes[i])
		}
	}
	for i := range most {
		if allowed := 2*most[i] + 1e-14*size[i]; !(worst[i] <= allowed) {
			t.Errorf("near %t: %s: result %d of up to %.3g is off by %.3g, by row by %.3g", near, m, i, size[i], worst[i], most[i])
		}
	}
	return true
}

// TestExact checks random models and data.
func TestExact(t *testing.T) {
	rng := rand.New(rand.NewPCG(20, 1))
	reduced := 0
	for trial := range 250 {
		if randomRegression(rng, []int{0, 1, 2, 3, 40, 150, 150, 600}[rng.IntN(8)]).compare(t, rng, trial%2 == 0) {
			reduced++
		}
	}
	if reduced < 60 {
		t.Errorf("%d of the models were reduced", reduced)
	}
}

// TestHardColumns checks ill-conditioned covariates: far from zero and nearly collinear, so that the least-squares
// solution is far from any plausible parameter.
func TestHardColumns(t *testing.T) {
	rng := rand.New(rand.NewPCG(20, 2))
	for range 5 {
		far, alike := &regression{rows: 1500, groups: 3, covariates: 2, truth: []float64{0, 0}}, &regression{rows: 1500, covariates: 2, truth: []float64{1, 0}}
		for _, m := range []*regression{far, alike} {
			m.x = [][]float64{make([]float64, m.rows), make([]float64, m.rows)}
			for i := range m.rows {
				z := rng.NormFloat64()
				m.x[0][i], m.x[1][i] = z, z+1e-9*rng.NormFloat64()
				if m == far {
					m.x[0][i], m.x[1][i] = 1e6+z, 3e4+rng.NormFloat64()
				}
				m.y, m.weight = append(m.y, z+rng.NormFloat64()), append(m.weight, 1)
				m.group, m.year = append(m.group, i%3), append(m.year, 0)
			}
			if !m.compare(t, rng, m == far) {
				t.Errorf("%s: it keeps its rows", m)
			}
		}
	}
}

// TestManyCollinearColumns checks that a wide, nearly singular design keeps its rows. The reduced program grows with the
// square of such columns, and that of a two-dimensional HSGP took minutes and gigabytes to compile.
func TestManyCollinearColumns(t *testing.T) {
	rng := rand.New(rand.NewPCG(20, 5))
	for _, c := range []struct {
		columns int
		spread  float64
		reduced bool
	}{{20, 0.01, true}, {40, 0.01, false}, {40, 1, true}} {
		m := &regression{rows: 400, covariates: c.columns, truth: make([]float64, c.columns), x: make([][]float64, c.columns)}
		for range m.rows {
			z := rng.NormFloat64()
			for k := range m.x {
				m.x[k] = append(m.x[k], z+c.spread*rng.NormFloat64())
			}
			m.y, m.weight = append(m.y, z+rng.NormFloat64()), append(m.weight, 1)
			m.group, m.year = append(m.group, 0), append(m.year, 0)
		}
		if reduced := m.compare(t, rng, true); reduced != c.reduced {
			t.Errorf("%d columns that differ by %v: reduced is %v", c.columns, c.spread, reduced)
		}
	}
}

// TestRepeatedColumns checks a covariate given in two units that also has a random slope, so that orthogonalization
// leaves only rounding error.
func TestRepeatedColumns(t *testing.T) {
	rng := rand.New(rand.NewPCG(20, 4))
	for trial := range 20 {
		m := &regression{rows: 200 + rng.IntN(200), groups: 20, covariates: 2, weighted: trial%2 == 1, truth: []float64{1, 0}, slopes: true, x: make([][]float64, 2)}
		for range m.rows {
			z := rng.NormFloat64()
			m.x[0], m.x[1] = append(m.x[0], z), append(m.x[1], 32+1.8*z)
			m.y, m.weight = append(m.y, z+rng.NormFloat64()), append(m.weight, float64(1+rng.IntN(4)))
			m.group, m.year = append(m.group, rng.IntN(m.groups)), append(m.year, 0)
		}
		if !m.compare(t, rng, true) {
			t.Errorf("%s: it keeps its rows", m)
		}
	}
}
