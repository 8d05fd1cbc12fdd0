package laplace

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/dense"
	"github.com/drey-sampler/drey/internal/sampler/sparse"
	"github.com/drey-sampler/drey/internal/sampler/structure"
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
	*problem
	components []component // in the order of x
	stages     []stage
	theta      []float64
	effects    []float64   // the point of the expansion
	sd         []float64   // of each effect, given all others
	hessian    [][]float64 // minus that of the log density in the effects
}

// fitSpectral is fit for a variance-component model. It returns errTooWide for other models.
func (j *job) fitSpectral(p *problem) (*pilot, report, error) {
	f := p.newSpectral(j.structure)
	if f == nil {
		return nil, report{}, errTooWide
	}
	start := f.start(1e-3)
	if len(f.given) > 0 {
		start = f.userStart(0)
	}
	start, _ = f.meanField(start, maxQuasiNewton)
	unit := each(units(f.components, start.theta), func(u float64) float64 { return 1 / u })
	f.theta, f.effects, f.sd = start.theta, multiply(slices.Clone(start.mean), unit), multiply(start.sd, unit)
	q, m, err := f.settle(j.run)
	if err != nil {
		return nil, report{}, err
	}
	m.fromUser = len(f.given) > 0
	return j.fitHeaviest(q, m, func(best *mode) (_ *pilot, _ report, err error) {
		own := q
		if best != m {
			if own, best, err = q.standard.expandAt(best.normal); err != nil {
				return nil, report{}, err
			}
		}
		own.classify(best)
		return own.fitAround(best, j.TargetAccept)
	})
}

// settle expands the model until its mode stays in place, and returns the standardised problem with that mode.
func (f *spectral) settle(run *bundle.Reduced) (*problem, *mode, error) {
	for round := 1; ; round++ {
		if !f.expand() {
			return nil, nil, errConditional
		}
		q, err := f.standardised(run)
		if err != nil {
			return nil, nil, err
		}
		m := q.climb(&normal{theta: f.theta}, nil)
		if m == nil {
			return nil, nil, errNoMode
		}
		if round == maxExpansions || round > 1 && m.within(f.theta, settled) {
			return q, m, nil
		}
		f.theta, f.effects = m.theta, f.draw(m.theta, make([]float64, len(f.z)))
	}
}

// newSpectral moves the coefficients to x. It returns nil unless the model has only variance components.
func (p *problem) newSpectral(s *structure.Structure) *spectral {
	if len(p.order) > maxSpectral || len(s.Local) == 0 || s.Coordinates != nil || s.Detached != nil {
		return nil
	}
	for i, group := range s.Group {
		if slices.ContainsFunc(s.Graph.Neighbours(i), func(j int32) bool { return s.Group[j] == group }) {
			return nil
		}
	}
	components := p.components()
	if components == nil {
		return nil
	}
	var scales, coefficients []int32
	for k, element := range s.Global {
		if !p.transformed[k] {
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
	groups := slices.Clone(p.groups)
	if n, k := len(s.Local), len(coefficients); k > 0 {
		components = append(components, component{n, n + k, -1, slices.Repeat([]float64{1}, k), make([]float64, k)})
		groups = append(groups, n+k)
	}
	n := groups[len(groups)-1]
	return &spectral{components: components, problem: &problem{
		density: p.density, random: p.random, order: slices.Concat(scales, p.order[len(s.Global):], coefficients),
		layout: sparse.Analyse(sparse.NewBuilder(n).Graph(), make([]int32, n)), groups: groups,
		transformed: slices.Repeat([]bool{true}, len(scales)), z: p.signs(n), noise: p.normals(n), tighten: 1,
	}}
}

// expand sets the Hessian and the stages from the model at f.theta and f.effects. It reports whether they are finite.
func (f *spectral) expand() bool {
	unit := units(f.components, f.theta)
	gradient := func(effects []float64) []float64 {
		return multiply(f.at(f.theta, multiply(slices.Clone(effects), unit)).local, unit)
	}
	linear := gradient(f.effects)
	f.hessian = make([][]float64, len(unit))
	for i, sd := range f.sd {
		h := float64(probeSize * sd)
		row := slope(gradient(moved(f.effects, i, h)), linear, h)
		for j := range i {
			row[j] = (row[j] + f.hessian[j][i]) / 2
			f.hessian[j][i] = row[j]
		}
		f.hessian[i], f.sd[i] = row, 1/math.Sqrt(row[i])
	}
	if f.stages != nil {
		clear(linear)
		for range linearPairs {
			z := f.normals(len(unit))
			addScaled(linear, 0.5/linearPairs, gradient(f.draw(f.theta, z)))
			addScaled(linear, 0.5/linearPairs, gradient(f.draw(f.theta, scale(z, -1))))
		}
	}
	for i, row := range f.hessian {
		linear[i] += dot(row, f.effects)
	}
	if !finite(numeric.Sum(linear) + numeric.Sum(f.sd)) {
		return false
	}
	f.eliminate(linear)
	return finite(numeric.Sum(f.draw(f.theta, f.z)))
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
	rows := permuted(f.hessian, order)
	for i, row := range rows {
		rows[i] = permuted(row, order)
	}
	linear, f.stages = permuted(linear, order), make([]stage, len(sorted))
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
				addScaled(coupling, v[j], row[:earlier])
			}
			s.values[i] = max(0, s.values[i]-c.precision(f.theta))
			s.coupling, s.linear = append(s.coupling, coupling), append(s.linear, dot(v, linear[earlier:len(rows)]))
			variance := 1 / (s.values[i] + c.precision(f.theta))
			for j, row := range rows[:earlier] {
				addScaled(row, -variance*coupling[j], coupling)
			}
			addScaled(linear, -variance*s.linear[i], coupling)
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
			addScaled(own, (s.linear[i]-dot(s.coupling[i], earlier))/precision+z[s.from+i]/math.Sqrt(precision), v)
		}
		earlier = append(earlier, own...)
	}
	return effects
}

// innovationsOf is the inverse of draw.
func (f *spectral) innovationsOf(theta, effects []float64) []float64 {
	z := make([]float64, len(effects))
	var earlier []float64
	for _, s := range f.stages {
		own := effects[s.from:s.to]
		for i, v := range s.vectors {
			precision := s.values[i] + s.precision(theta)
			z[s.from+i] = (dot(v, own) - (s.linear[i]-dot(s.coupling[i], earlier))/precision) * math.Sqrt(precision)
		}
		earlier = append(earlier, own...)
	}
	return z
}

// standardised returns the problem in the coordinates (θ, z).
func (f *spectral) standardised(run *bundle.Reduced) (*problem, error) {
	q := *f.problem
	q.order, q.groups, q.quadratic = make([]int32, len(f.order)), []int{0, len(f.z)}, true
	for i := range q.order {
		q.order[i] = int32(i)
	}
	coordinates, columns, err := f.coordinates(run.LogDensity.In[0])
	if err != nil {
		return nil, err
	}
	q.standard, err = f.change(run, coordinates, columns)
	q.standard.model = f.problem
	q.standard.expandAt = func(g *normal) (*problem, *mode, error) {
		other := &spectral{problem: f.problem, components: f.components, theta: g.theta, effects: f.draw(g.theta, g.mean), sd: slices.Clone(f.sd)}
		return other.settle(run)
	}
	q.standard.toModel = func(theta, z []float64) []float64 { return multiply(f.draw(theta, z), units(f.components, theta)) }
	q.standard.fromModel = func(theta, x []float64) []float64 {
		return f.innovationsOf(theta, multiply(each(units(f.components, theta), func(u float64) float64 { return 1 / u }), x))
	}
	return &q, err
}

// coordinates returns the program (θ and z, columns…) → (position, log determinant), and the columns that it reads.
func (f *spectral) coordinates(position tensor.Param) (*tensor.Func, []dataset.Column, error) {
	var columns []dataset.Column
	add := func(name string, k int, a *tensor.Array) {
		columns = append(columns, dataset.ColumnOf(fmt.Sprint(columnPrefix, name, k), a))
	}
	back := make([]int32, len(f.order))
	for i, at := range f.order {
		back[at] = int32(i)
	}
	for k, s := range f.stages {
		add("vectors", k, matrix(s.vectors))
		add("diagonals", k, matrix([][]float64{s.values, s.linear, s.a, s.b}))
		if k > 0 {
			add("coupling", k, matrix(s.coupling))
		}
	}
	params := append([]tensor.Param{position}, dataParams(columns)...)
	program, err := tensor.Trace("spectral", tensor.F64, params, func(args []tensor.Value) []tensor.Value {
		env, v, globals := dataEnv(columns, args[1:]), args[0], len(f.theta)
		parts, logDet := make([]tensor.Value, len(f.stages)), tensor.In(v, 0.0)
		var earlier []tensor.Value
		for k, s := range f.stages {
			array := func(name string) tensor.Value { return column(env, fmt.Sprint(name, k)) }
			diagonals, prior := array("diagonals"), tensor.In(v, 0.0)
			linear := diagonals.At(1)
			if s.scale >= 0 {
				prior = v.At(s.scale).Mul(-2.0).Exp()
			}
			if k > 0 {
				linear = linear.Sub(array("coupling").MatMul(join(earlier...)))
			}
			sd, unit := diagonals.At(0).Add(prior).Rsqrt(), diagonals.At(3).Mul(prior).Add(diagonals.At(2)).Sqrt()
			effects := linear.Mul(sd).Add(v.Slice(0, globals+s.from, globals+s.to)).Mul(sd).MatMul(array("vectors"))
			earlier, logDet = append(earlier, effects), logDet.Add(sd.Mul(unit).Log().Sum())
			parts[slices.IndexFunc(f.components, func(c component) bool { return c.from == s.from })] = effects.Mul(unit)
		}
		return []tensor.Value{join(v.Slice(0, 0, globals), join(parts...)).Take(integers(back), 0), logDet}
	})
	return program, columns, err
}
