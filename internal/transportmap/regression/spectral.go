package regression

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has the map for variance-component models with many poorly determined scales, as in MRP. A regression can't
// follow the factor in so many directions, but for these models it has nearly a closed form.
//
// The log likelihood is taken to be quadratic in the effects. The components are drawn in turn, each given the earlier
// ones and with the later ones integrated out. A component's precision is then M + e^−2t·I, so one eigendecomposition of
// M serves for every t (as in Kang et al. 2008, "Efficient control of population structure in model organism association
// mapping"). M also depends on the scales of the later components, which are held at their mode. That matters least if
// those are the larger ones, so main effects follow their interactions, and the coefficients come last.
//
// The result is a change of coordinates, after which x is standard normal. Only the globalMap remains to be fitted.

const (
	// The expansion is repeated at the mode that the last one gave, until that moves by less than settled standard
	// deviations.
	maxExpansions, settled = 4, 1
	// The linear term is the mean over this many pairs of draws, so that it follows the mass of a skewed distribution.
	linearPairs = 8
	// The map ignores the transformed elements of θ that are no component's scale, such as a residual sd or a correlation.
	// With more than maxOtherScales of them, as with three correlated slopes, the pilot chain would only reject it slowly.
	maxOtherScales = 3
)

// stage is the conditional distribution of a component's effects. Along vectors[i], it has the precision values[i] + e^−2t,
// and that times its mean is linear[i] − coupling[i]·(the effects of the earlier stages).
type stage struct {
	component
	values, linear    []float64
	vectors, coupling [][]float64
}

// spectral fits the stages of a problem whose θ has only transformed elements.
type spectral struct {
	*marginal.Problem
	components []component // in the order of x
	stages     []stage
	theta      []float64
	effects    []float64   // the point of the expansion
	sd         []float64   // of each effect, given all others
	hessian    [][]float64 // minus that of the log density in the effects
}

// fitSpectral is fit for a variance-component model. It returns errTooWide for other models.
func (j *job) fitSpectral(p *marginal.Problem) (*fitter, *transportmap.Result, error) {
	f := newSpectral(p, j.structure)
	if f == nil {
		return nil, nil, errTooWide
	}
	start := f.Translate(j.found, j.mode)
	unit := vec.Each(units(f.components, start.Theta), func(u float64) float64 { return 1 / u })
	f.theta, f.effects, f.sd = start.Theta, vec.Multiply(slices.Clone(start.Mean), unit), vec.Multiply(start.SD, unit)
	q, m, err := f.settle(j.run)
	if err != nil {
		return nil, nil, err
	}
	classify(q, m)
	return j.fitAround(q, m)
}

// settle expands the model until its mode stays in place, and returns the standardised problem with that mode.
func (f *spectral) settle(run *bundle.Reduced) (*marginal.Problem, *marginal.Mode, error) {
	for round := 1; ; round++ {
		if !f.expand() {
			return nil, nil, transportmap.ErrConditional
		}
		q, err := f.standardised(run)
		if err != nil {
			return nil, nil, err
		}
		m := q.Climb(&marginal.Normal{Theta: f.theta}, nil)
		if m == nil {
			return nil, nil, marginal.ErrNoMode
		}
		if round == maxExpansions || round > 1 && m.Within(f.theta, settled) {
			return q, m, nil
		}
		f.theta, f.effects = m.Theta, f.draw(m.Theta, make([]float64, len(f.Z)))
	}
}

// newSpectral moves the coefficients to x. It returns nil unless the model has only variance components.
func newSpectral(p *marginal.Problem, s *structure.Structure) *spectral {
	if len(p.Order) > maxSpectral || len(s.Local) == 0 || s.Coordinates != nil || s.Detached != nil {
		return nil
	}
	for i, group := range s.Group {
		if slices.ContainsFunc(s.Graph.Neighbours(i), func(j int32) bool { return s.Group[j] == group }) {
			return nil
		}
	}
	components := components(p)
	if components == nil {
		return nil
	}
	var scales, coefficients []int32
	for k, element := range s.Global {
		if !p.Transformed[k] {
			coefficients = append(coefficients, element)
		} else {
			scales = append(scales, element)
		}
	}
	if len(scales) > len(components)+maxOtherScales {
		return nil
	}
	for i, c := range components {
		components[i].scale = slices.Index(scales, s.Global[c.scale])
	}
	groups := slices.Clone(p.Groups)
	if n, k := len(s.Local), len(coefficients); k > 0 {
		components = append(components, component{n, n + k, -1, slices.Repeat([]float64{1}, k), make([]float64, k)})
		groups = append(groups, n+k)
	}
	n := groups[len(groups)-1]
	return &spectral{components: components, Problem: &marginal.Problem{
		Density: p.Density, Random: p.Random, Order: slices.Concat(scales, p.Order[len(s.Global):], coefficients),
		Layout: sparse.Analyse(sparse.NewBuilder(n).Graph(), make([]int32, n)), Groups: groups,
		Transformed: slices.Repeat([]bool{true}, len(scales)), Z: p.Signs(n), Noise: p.Normals(n), Tighten: 1,
	}}
}

// expand sets the Hessian and the stages from the model at f.theta and f.effects. It reports whether they are finite.
func (f *spectral) expand() bool {
	unit := units(f.components, f.theta)
	gradient := func(effects []float64) []float64 {
		return vec.Multiply(f.At(f.theta, vec.Multiply(slices.Clone(effects), unit)).Local, unit)
	}
	linear := gradient(f.effects)
	f.hessian = make([][]float64, len(unit))
	for i, sd := range f.sd {
		h := float64(marginal.ProbeSize * sd)
		row := vec.Slope(gradient(vec.Moved(f.effects, i, h)), linear, h)
		for j := range i {
			row[j] = (row[j] + f.hessian[j][i]) / 2
			f.hessian[j][i] = row[j]
		}
		f.hessian[i], f.sd[i] = row, 1/math.Sqrt(row[i])
	}
	if f.stages != nil {
		clear(linear)
		for range linearPairs {
			z := f.Normals(len(unit))
			vec.AddScaled(linear, 0.5/linearPairs, gradient(f.draw(f.theta, z)))
			vec.AddScaled(linear, 0.5/linearPairs, gradient(f.draw(f.theta, vec.Scale(z, -1))))
		}
	}
	for i, row := range f.hessian {
		linear[i] += vec.Dot(row, f.effects)
	}
	if !numeric.IsFinite(numeric.Sum(linear) + numeric.Sum(f.sd)) {
		return false
	}
	f.eliminate(linear)
	return numeric.IsFinite(numeric.Sum(f.draw(f.theta, f.Z)))
}

// eliminate sets the stages, from the last to the first, by block Gaussian elimination.
func (f *spectral) eliminate(linear []float64) {
	// A component matters to the others by the variance of its effects' mean.
	weight := func(c component) float64 { return c.precision(f.theta) * float64(c.to-c.from) }
	sorted := slices.Clone(f.components)
	slices.SortStableFunc(sorted, func(a, b component) int { return cmp.Compare(weight(b), weight(a)) })
	var order []int32
	for _, c := range sorted {
		for i := c.from; i < c.to; i++ {
			order = append(order, int32(i))
		}
	}
	rows := vec.Permuted(f.hessian, order)
	for i, row := range rows {
		rows[i] = vec.Permuted(row, order)
	}
	linear, f.stages = vec.Permuted(linear, order), make([]stage, len(sorted))
	for k, c := range slices.Backward(sorted) {
		earlier, s := len(rows)-(c.to-c.from), stage{component: c}
		var own [][]float64
		for _, row := range rows[earlier:] {
			own = append(own, row[earlier:len(rows)])
		}
		s.values, s.vectors = dense.Eigen(len(own), slices.Concat(own...))
		for i, v := range s.vectors {
			coupling := make([]float64, earlier)
			for j, row := range rows[earlier:] {
				vec.AddScaled(coupling, v[j], row[:earlier])
			}
			s.values[i] = max(0, s.values[i]-c.precision(f.theta))
			s.coupling, s.linear = append(s.coupling, coupling), append(s.linear, vec.Dot(v, linear[earlier:len(rows)]))
			variance := 1 / (s.values[i] + c.precision(f.theta))
			for j, row := range rows[:earlier] {
				vec.AddScaled(row, -variance*coupling[j], coupling)
			}
			vec.AddScaled(linear, -variance*s.linear[i], coupling)
		}
		f.stages[k], rows = s, rows[:earlier]
	}
}

// draw returns the effects for standard normal z. coordinates traces the same map.
func (f *spectral) draw(theta, z []float64) []float64 {
	effects := make([]float64, len(z))
	var earlier []float64
	for _, s := range f.stages {
		own := effects[s.from:s.to]
		for i, v := range s.vectors {
			precision := s.values[i] + s.precision(theta)
			vec.AddScaled(own, (s.linear[i]-vec.Dot(s.coupling[i], earlier))/precision+z[s.from+i]/math.Sqrt(precision), v)
		}
		earlier = append(earlier, own...)
	}
	return effects
}

// standardised returns the problem in the coordinates (θ, z).
func (f *spectral) standardised(run *bundle.Reduced) (*marginal.Problem, error) {
	q := *f.Problem
	q.Order, q.Groups, q.Quadratic = make([]int32, len(f.Order)), []int{0, len(f.Z)}, true
	for i := range q.Order {
		q.Order[i] = int32(i)
	}
	coordinates, columns, err := f.coordinates(run.LogDensity.In[0])
	if err != nil {
		return nil, err
	}
	q.Standard, err = f.Change(run, coordinates, columns)
	return &q, err
}

// coordinates returns the program (θ and z, columns…) → (position, log determinant), and the columns that it reads.
func (f *spectral) coordinates(position tensor.Param) (*tensor.Func, []dataset.Column, error) {
	var columns []dataset.Column
	add := func(name string, k int, a *tensor.Array) {
		columns = append(columns, dataset.ColumnOf(fmt.Sprint(transportmap.ColumnPrefix, name, k), a))
	}
	back := make([]int32, len(f.Order))
	for i, at := range f.Order {
		back[at] = int32(i)
	}
	for k, s := range f.stages {
		add("vectors", k, vec.Matrix(s.vectors))
		add("diagonals", k, vec.Matrix([][]float64{s.values, s.linear, s.a, s.b}))
		if k > 0 {
			add("coupling", k, vec.Matrix(s.coupling))
		}
	}
	params := append([]tensor.Param{position}, marginal.DataParams(columns)...)
	program, err := tensor.Trace("spectral", tensor.F64, params, func(args []tensor.Value) []tensor.Value {
		env, v, globals := marginal.DataEnv(columns, args[1:]), args[0], len(f.theta)
		parts, logDet := make([]tensor.Value, len(f.stages)), tensor.In(v, 0.0)
		var earlier []tensor.Value
		for k, s := range f.stages {
			array := func(name string) tensor.Value { return transportmap.Column(env, fmt.Sprint(name, k)) }
			diagonals, prior := array("diagonals"), tensor.In(v, 0.0)
			linear := diagonals.At(1)
			if s.scale >= 0 {
				prior = v.At(s.scale).Mul(-2.0).Exp()
			}
			if k > 0 {
				linear = linear.Sub(array("coupling").MatMul(transportmap.Join(earlier...)))
			}
			sd, unit := diagonals.At(0).Add(prior).Rsqrt(), diagonals.At(3).Mul(prior).Add(diagonals.At(2)).Sqrt()
			effects := linear.Mul(sd).Add(v.Slice(0, globals+s.from, globals+s.to)).Mul(sd).MatMul(array("vectors"))
			earlier, logDet = append(earlier, effects), logDet.Add(sd.Mul(unit).Log().Sum())
			parts[slices.IndexFunc(f.components, func(c component) bool { return c.from == s.from })] = effects.Mul(unit)
		}
		return []tensor.Value{transportmap.Join(v.Slice(0, 0, globals), transportmap.Join(parts...)).Take(vec.Integers(back), 0), logDet}
	})
	return program, columns, err
}
