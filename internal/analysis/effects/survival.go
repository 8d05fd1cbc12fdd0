package effects

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/regress"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Survival probabilities, and the restricted mean survival time (RMST; Royston & Parmar 2013), which is the area under the
// survival curve up to a horizon. They replace the mean of a survival time, which depends on the hazard after the
// follow-up. Averaged over the rows, they are the standardised (direct adjusted) survival curve and its area.

const (
	maxTimes     = 200
	curveTimes   = 20 // that a plot has at equal distances, and again at quantiles of the observed times
	survivalCost = 32 // of a row, in terms of an ordinary mean: RMST evaluates the survival function that often
)

// survival says at which times a response's survival function is evaluated.
type survival struct {
	response
	times []float64 // ascending; the last is the horizon of the restricted mean
	curve []float64 // those of a plot, or nil
}

// survivals are by observed site. As a handler they give each of those sites the distribution of the time since 0,
// without censoring and delayed entry.
type survivals map[string]*survival

// survivalsOf returns the responses that get survival probabilities: those of family cox, and with times also those of
// the parametric families for positive values.
func survivalsOf(m *model.Model, times []float64, scale string, curve bool) (survivals, error) {
	if len(times) > maxTimes || slices.ContainsFunc(times, func(t float64) bool { return !(t > 0) || math.IsInf(t, 0) }) {
		return nil, fitted.Invalidf("--times: want up to %d numbers above 0", maxTimes)
	}
	all := survivals{}
	for site := range m.Responses {
		r := responseOf(m, site)
		parametric := r.is("exponential weibull gamma lognormal shifted_lognormal frechet inverse.gaussian")
		if r.is("cox") || times != nil && parametric && r.column.Transform == nil {
			if r.logged() { // the times are those that the model has, as for any other transformation
				r.Column, r.column.Transform = "log("+r.Column+")", nil
			}
			all[site] = &survival{response: r, times: slices.Compact(slices.Sorted(slices.Values(times)))}
		}
	}
	if times != nil && len(all) == 0 {
		return nil, fitted.Invalidf("--times: the response is not a survival time: it needs family cox, or one such as weibull or lognormal")
	}
	for _, site := range slices.Sorted(maps.Keys(all)) {
		if err := all[site].chooseTimes(scale, curve); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// chooseTimes checks the requested times, or chooses round ones within the follow-up.
func (s *survival) chooseTimes(scale string, curve bool) error {
	if cmp.Or(scale, ResponseScale) != ResponseScale {
		return fitted.Invalidf("--scale %s: %s has survival probabilities and a restricted mean, which are on the response scale", scale, s.Column)
	}
	observed := variable{Column: s.column}.sorted()
	first, last := observed[0], observed[len(observed)-1]
	if s.times == nil {
		s.times = roundTimes(first, last)
	}
	if s.is("cox") && s.horizon()*(1-regress.TieTolerance) > last {
		return fitted.Invalidf("--times %s: the follow-up ends at %s, and family cox says nothing about later times: "+
			"a parametric family such as weibull extrapolates", timeLabel(s.horizon()), timeLabel(last))
	}
	for k := 0; curve && k <= curveTimes; k++ {
		quantile := observed[(len(observed)-1)*k/curveTimes]
		s.curve = append(s.curve, s.horizon()*float64(k)/curveTimes, min(quantile, s.horizon()))
	}
	s.curve = slices.Compact(slices.Sorted(slices.Values(s.curve)))
	return nil
}

// roundTimes returns two to five round numbers above low and up to high.
func roundTimes(low, high float64) (times []float64) {
	const most = 5
	step, _ := roundStep((high - low) / most)
	for k := math.Floor(low/step) + 1; k*step <= high; k++ {
		t, _ := strconv.ParseFloat(timeLabel(k*step), 64) // 0.3, and not 3 × 0.1
		times = append(times, t)
	}
	return times
}

func timeLabel(t float64) string { return strconv.FormatFloat(t, 'g', 10, 64) }

func (s *survival) horizon() float64 { return s.times[len(s.times)-1] }

// cost returns how many ordinary means the quantities of a row cost. It leaves a curve out, so that a plot changes no number.
func (all survivals) cost() int { return max(1, survivalCost*len(all)) }

// apply returns the model under the handler, or the model itself if no response needs it.
func (all survivals) apply(m *model.Model) *model.Model {
	if len(all) == 0 {
		return m
	}
	return m.With(model.HandlerOf(all))
}

func (all survivals) Process(s *model.Site) {
	if own := all[s.Name]; own != nil && s.Kind == model.Observed {
		s.Dist = lifetime{sinceZero(s.Dist), own}
	}
}

func (survivals) Postprocess(*model.Site) {}

// sinceZero returns a distribution without its censoring and delayed entry.
func sinceZero(d dist.Distribution) dist.Distribution {
	switch d := uncensored(d).(type) {
	case dist.TruncatedDist:
		if d.High.IsValid() {
			return dist.Truncated(d.Base, nil, d.High)
		}
		return d.Base
	case regress.BreslowDist:
		d.Entry = tensor.Value{}
		return d
	default:
		return d
	}
}

// lifetime is the distribution of a survival time, which has a distribution function.
type lifetime struct {
	dist.Distribution
	of *survival
}

func (d lifetime) ExpandTo(batch []int) dist.Distribution {
	return lifetime{dist.Expand(d.Distribution, batch...), d.of}
}

// Summaries returns the survival probability at each time, the restricted mean, and the probabilities of the curve.
// model.Expectations takes them in place of the mean.
func (d lifetime) Summaries() (all []tensor.Value) {
	for _, t := range slices.Concat(d.of.times, d.of.curve) {
		all = append(all, d.at(t))
	}
	return slices.Insert(all, len(d.of.times), d.restrictedMean(d.of.horizon()))
}

// at returns the probability of surviving beyond t.
func (d lifetime) at(t float64) tensor.Value {
	if steps, ok := d.Distribution.(regress.BreslowDist); ok {
		return steps.Survival(t)
	} else if t == 0 {
		return tensor.Lift(1.0)
	}
	return d.Distribution.(dist.CDF).LogSF(tensor.Lift(t)).Exp()
}

// restrictedMean integrates the survival function from 0 to a horizon. A smooth one gets the midpoint rule after the
// substitution t = horizon · u³, which resolves early events and a hazard that is infinite at 0.
func (d lifetime) restrictedMean(horizon float64) tensor.Value {
	if steps, ok := d.Distribution.(regress.BreslowDist); ok {
		return steps.RestrictedMean(horizon)
	}
	const n = 2 * survivalCost
	times, widths := make([]float64, n), make([]float64, n)
	for k := range times {
		from, to := float64(horizon*math.Pow(float64(k)/n, 3)), float64(horizon*math.Pow(float64(k+1)/n, 3))
		times[k], widths[k] = (from+to)/2, to-from
	}
	column := func(x []float64) tensor.Value { return tensor.Lift(x).Reshape(n, 1) }
	return d.Distribution.(dist.CDF).LogSF(column(times)).Exp().Mul(column(widths)).Sum(0)
}

// finish labels an outcome, whose Category is an index into lifetime.Summaries.
func (s *survival) finish(a *Averages, o *Outcome) {
	switch k := o.Category; {
	case k < len(s.times):
		o.Label, o.probability = fmt.Sprintf("P(%s > %s)", s.Column, timeLabel(s.times[k])), true
	case k == len(s.times):
		o.Label = fmt.Sprintf("RMST(%s, %s)", s.Column, timeLabel(s.horizon()))
		a.definitions = append(a.definitions,
			fmt.Sprintf("RMST is the restricted mean survival time: the area under the survival curve up to %s. --times chooses the times.",
				timeLabel(s.horizon())))
		if s.Truncated {
			a.definitions = append(a.definitions, "Survival counts from time 0, whenever a row entered, and with its predictors held constant. "+
				"A subject with several rows counts once for each.")
		}
	default:
		a.curves = append(a.curves, survivalPoint{*o, s.curve[k-len(s.times)-1]})
	}
}

// survivalPoint is a survival probability that only a plot shows.
type survivalPoint struct {
	Outcome
	time float64
}

// survivalCurves returns a curve over time for each value of the varied column and of By, of the first survival response.
func (r *Result) survivalCurves() Curves {
	name := r.curves[0].Column
	points := slices.DeleteFunc(slices.Clone(r.curves), func(p survivalPoint) bool { return p.Column != name })
	out := Curves{Axis: name, Title: r.plotTitle("survival probability")}
	for _, p := range points {
		out.X = append(out.X, p.time)
	}
	for k, by := range r.by.values {
		for i, x := range r.of.values {
			c := Curve{Name: r.of.Name + " " + r.of.label(x)}
			if r.by.Name != "" {
				c.Name += ", " + r.by.Name + " " + r.by.label(by)
			}
			for _, p := range points {
				c.Points = append(c.Points, *r.interval(r.block(p.Outcome, k)[i], nil))
			}
			out.Series = append(out.Series, c)
		}
	}
	return out
}
