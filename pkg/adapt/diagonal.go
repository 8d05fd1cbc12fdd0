package adapt

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// diagonal is a diagonal metric that is updated after every draw, as in nutpie.
type diagonal struct {
	draws bool // use the sample variances once there are enough draws, instead of √(var(draws) / var(gradients))
}

var _ onlineMetric = diagonal{}

// Minimum numbers of draws for each estimator. The variance ratio is exact for independent normals after two draws
// (nuts-rs waits for three). The sample variance has a relative error of √(2/n).
const (
	drawsForRatio    = 3.0
	drawsForVariance = 100.0
)

func (diagonal) adapted() bool          { return true }
func (diagonal) full() bool             { return false }
func (diagonal) needsSearch() bool      { return false }
func (diagonal) windows(n int) []Window { return MovingSchedule(n) }

func (diagonal) begin(position tensor.Value) MovingMoments {
	none := newWelford(position, false)
	return MovingMoments{none, none, none, none}
}

func (d diagonal) update(l metricState, position, gradient tensor.Value) metricState {
	m := &l.Moments
	m.Draws, m.Gradients = m.Draws.Update(position), m.Gradients.Update(gradient)
	l.Factor = d.factor(*m, l.Factor)
	return l
}

// endWindow makes the current window's moments the previous window's.
func (d diagonal) endWindow(l metricState) metricState {
	m := &l.Moments
	m.EarlierDraws, m.EarlierGradients = m.Draws, m.Gradients
	m.Draws, m.Gradients = m.Draws.Reset(), m.Gradients.Reset()
	l.Factor = d.factor(*m, l.Factor)
	return l
}

// factor returns the factor f[D] from the moments of both windows.
func (d diagonal) factor(m MovingMoments, old tensor.Value) tensor.Value {
	return d.estimate(old, m.EarlierDraws.with(m.Draws), m.EarlierGradients.with(m.Gradients))
}

// estimate returns the factor f[D] from the moments of draws and gradients. It keeps the element of old wherever a
// variance is zero or not finite.
func (d diagonal) estimate(old tensor.Value, draws, gradients Welford) tensor.Value {
	v := draws.M2.Div(gradients.M2).Sqrt()
	if d.draws {
		v = tensor.Select(draws.Count.Ge(drawsForVariance), draws.Covariance(), v)
	}
	says := v.IsFinite().And(v.Gt(0.0)).And(draws.Count.Ge(drawsForRatio))
	return tensor.Select(says, Factor(v.Clamp(minVariance, maxVariance)), old)
}

// initial returns the factor of 1/|gradient|, or 1 where the gradient is zero: a steep coordinate is likely narrow.
// Source: nuts-rs, adapt_diag.
func (diagonal) initial(gradient tensor.Value) tensor.Value {
	v := tensor.Select(gradient.Eq(0.0), 1.0, gradient.Abs().Reciprocal())
	return Factor(v.Clamp(minVariance, maxVariance))
}

func (diagonal) observe(position tensor.Value) (positions, gradients Welford) {
	return newWelford(position, false), newWelford(position, false)
}

func (diagonal) m2Lengths(dim int) (positions, gradients int) { return dim, dim }

// pool returns the pooled variances. One that is zero or not finite is taken from before, or is 1.
func (d diagonal) pool(v *pooledStats, before []float64) []float64 {
	out := make([]float64, len(v.ess))
	for i, ess := range v.ess {
		var x float64
		switch {
		case !v.mixed(i):
			x = v.median(func(r *Report) float64 { return math.Sqrt(r.Positions.M2[i] / r.Gradients.M2[i]) })
		case d.draws:
			x = v.positions.variance(i)
		default:
			x = math.Sqrt(v.positions.M2[i] / v.gradients.M2[i])
		}
		old := 1.0
		if before != nil {
			old = before[i]
		}
		switch {
		case !(x > 0) || math.IsInf(x, 0):
			x = old
		case before != nil && ess >= 0:
			x = float64(x*(ess/(ess+priorDraws))) + float64(old*(priorDraws/(ess+priorDraws)))
		}
		out[i] = min(max(x, minVariance), maxVariance)
	}
	return out
}
