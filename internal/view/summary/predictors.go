package summary

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// predictor is a numeric column that is not an outcome.
type predictor struct {
	name      string
	values    []float64
	mean, sd  float64
	low, high int // rows of the minimum and the maximum
	transform *model.Transform
}

// text formats row i on the original scale of the data.
func (x *predictor) text(i int) string {
	if x.transform != nil {
		return x.transform.Original(i, x.values[i])
	}
	return strconv.FormatFloat(x.values[i], 'g', 6, 64)
}

// maxPredictors bounds the quadratic cost of the search for collinearity.
const maxPredictors = 100

// generatedName matches the columns that drey makes of arrays which a Stan or Python model computes from its data.
var generatedName = regexp.MustCompile(`^constant_\d+$`)

// predictorsOf returns the numeric columns that vary. Each column of a matrix is a predictor, numbered as in the model's
// language.
func predictorsOf(s *results.Summary, d *Data) (out []predictor) {
	first := 0
	if languageOf(s) == model.Stan {
		first = 1
	}
	// Columns that the user named come first, so that warnings use their names.
	var named, unnamed []int
	for i := range d.Columns {
		if generatedName.MatchString(d.Columns[i].Name) {
			unnamed = append(unnamed, i)
		} else {
			named = append(named, i)
		}
	}
	for at, i := range slices.Concat(named, unnamed) {
		c := &d.Columns[i]
		if c.Err != nil || c.Groups != nil || len(c.Shape) == 0 || len(c.Shape) > 2 {
			continue
		}
		values, err := c.Float64s()
		if err != nil || observed(d, values) {
			continue
		}
		done, err := model.ParseTransform(c.Done)
		if err != nil {
			continue
		}
		width := 1
		if len(c.Shape) == 2 {
			width = c.Shape[1]
		}
		for k := range width {
			x := predictor{name: c.Name, transform: done, values: make([]float64, 0, len(values)/width)}
			if width > 1 {
				x.name, x.transform = fmt.Sprintf("%s[%d]", c.Name, first+k), nil
			}
			if at >= len(named) {
				x.name = "an unnamed predictor"
			}
			for row := k; row < len(values); row += width {
				x.values = append(x.values, values[row])
			}
			if x.measure(); x.sd > 0 && len(out) < maxPredictors { // false for NaN
				out = append(out, x)
			}
		}
	}
	return out
}

func observed(d *Data, values []float64) bool {
	return slices.ContainsFunc(d.Observed, func(o loo.Observation) bool { return slices.Equal(o.Values, values) })
}

func (x *predictor) measure() {
	for i, v := range x.values {
		x.mean += v / float64(len(x.values))
		if v < x.values[x.low] {
			x.low = i
		}
		if v > x.values[x.high] {
			x.high = i
		}
	}
	for _, v := range x.values {
		x.sd += (v - x.mean) * (v - x.mean) / float64(len(x.values))
	}
	x.sd = math.Sqrt(x.sd)
}

// dependence says that a column is a linear combination of others, plus a constant.
type dependence struct {
	name         string
	from         []string
	coefficients []float64
}

// explains reports whether the regression slope of a pair is the one that the dependence implies for coefficients.
func (d *dependence) explains(t *results.CorrelatedPair) bool {
	return slices.ContainsFunc(d.coefficients, func(c float64) bool { return near(t.Slope, -c) || near(t.Slope, -1/c) })
}

func near(x, y float64) bool { return math.Abs(x-y) <= 0.02*math.Abs(y) }

// linearDependences finds the columns that are linear combinations of earlier ones, by Gram-Schmidt orthogonalisation.
func linearDependences(all []predictor) (out []dependence) {
	const nothing = 1e-6        // relative norm of a residual that is only rounding error
	var basis, made [][]float64 // made expresses each basis vector in the columns
	for i := range all {
		x := &all[i]
		if len(x.values) != len(all[0].values) {
			continue
		}
		rest, parts := make([]float64, len(x.values)), make([]float64, len(all))
		for k, v := range x.values {
			rest[k] = (v - x.mean) / x.sd
		}
		for b, v := range basis {
			along := numeric.Dot(v, rest)
			numeric.AddScaled(rest, -along, v)
			numeric.AddScaled(parts, along, made[b])
		}
		left := math.Sqrt(numeric.Dot(rest, rest))
		if left < nothing*math.Sqrt(float64(len(rest))) {
			d := dependence{name: x.name}
			for k, part := range parts {
				if math.Abs(part) > 1e-3 {
					d.from, d.coefficients = append(d.from, all[k].name), append(d.coefficients, part*x.sd/all[k].sd)
				}
			}
			out = append(out, d)
			continue
		}
		parts[i]--
		for k := range rest {
			rest[k] /= left
		}
		for k := range parts {
			parts[k] /= -left
		}
		basis, made = append(basis, rest), append(made, parts)
	}
	return out
}

// uncentredPredictor returns the predictor whose mean explains the correlation of an intercept and a slope: raising the
// slope by 1 lowers the intercept by that mean.
func uncentredPredictor(all []predictor, t *results.CorrelatedPair) *predictor {
	for i := range all {
		x := &all[i]
		for _, slope := range []float64{t.Slope, t.Correlation * t.Correlation / t.Slope} {
			if math.Abs(x.mean) > 5*x.sd && math.Abs(slope+x.mean) < x.sd/2 {
				return x
			}
		}
	}
	return nil
}

// unboundedSD is the posterior standard deviation of an effect, over the range of its predictor, from which the data
// may not bound it. On the log and logit scales 3 is a factor of 20, and informative data do better.
const unboundedSD = 3

// separationWarning looks for separation: a predictor that predicts a binary outcome perfectly, so that only the prior
// bounds its effect (Albert and Anderson 1984, Biometrika 71, 1).
func separationWarning(s *results.Summary, d *Data) string {
	if text, isReference := levelSeparationWarning(s); isReference || len(d.Observed) == 0 {
		return text
	}
	var widest *results.Parameter
	for i := range s.Parameters {
		if p := &s.Parameters[i]; (widest == nil || p.SD > widest.SD) && hasPrior(s, p) {
			widest = p
		}
	}
	if widest == nil {
		return ""
	}
	for i := range d.Observed {
		o := &d.Observed[i]
		if text := groupSeparationWarning(s, d, o); text != "" {
			return text
		}
		for _, x := range predictorsOf(s, d) {
			widest := widest
			if k := slices.IndexFunc(s.Parameters, func(p results.Parameter) bool { return p.Site == x.name }); k >= 0 {
				widest = &s.Parameters[k] // a formula's coefficient has the name of its column
			}
			if len(x.values) != len(o.Values) || !(widest.SD*(x.values[x.high]-x.values[x.low]) > unboundedSD) {
				continue
			}
			if how := x.separates(o); how != "" {
				return fmt.Sprintf("Separation: %s, so only the prior bounds the effect of %s (%s = %s). Use a narrower prior: %s is weakly informative for a standardised predictor.",
					how, x.name, widest.Label, spreadOf(widest), priorOf(s, widest.Site, "Normal", weakPrior))
			}
		}
	}
	return ""
}

func spreadOf(p *results.Parameter) string { return fmt.Sprintf("%.3g ± %.3g", p.Mean, p.SD) }

// separates describes how x separates a binary outcome, completely or quasi-completely, or returns "".
func (x *predictor) separates(o *loo.Observation) string {
	low, high := [2]int{-1, -1}, [2]int{-1, -1} // rows with the smallest and largest x, by outcome
	for i, y := range o.Values {
		if y != 0 && y != 1 {
			return ""
		}
		k := int(y)
		if low[k] < 0 || x.values[i] < x.values[low[k]] {
			low[k] = i
		}
		if high[k] < 0 || x.values[i] > x.values[high[k]] {
			high[k] = i
		}
	}
	if low[0] < 0 || low[1] < 0 {
		return ""
	}
	for above := range 2 { // the outcome of large x
		under, over := high[1-above], low[above]
		switch a, b := x.values[under], x.values[over]; {
		case a > b:
		case a < b:
			return fmt.Sprintf("%s perfectly predicts %s, which is %d up to %s and %d from %s on", x.name, o.Site.Name, 1-above, x.text(under), above, x.text(over))
		case x.values[x.high] > a:
			return fmt.Sprintf("%s is always %d where %s is above %s", o.Site.Name, above, x.name, x.text(under))
		default:
			return fmt.Sprintf("%s is always %d where %s is below %s", o.Site.Name, 1-above, x.name, x.text(over))
		}
	}
	return ""
}

// groupSeparationWarning looks for groups whose outcomes are all 0, or all 1 for a binary outcome.
func groupSeparationWarning(s *results.Summary, d *Data, o *loo.Observation) string {
	if len(o.Values) == 0 {
		return ""
	}
	most := slices.Max(o.Values)
	for i := range d.Columns {
		c := &d.Columns[i]
		if c.Groups == nil || c.Len() != len(o.Values) {
			continue
		}
		all := map[string]float64{} // the common outcome of each group; NaN if it varies
		for k, y := range o.Values {
			if first, ok := all[c.Text(k)]; ok && first != y {
				y = math.NaN()
			}
			all[c.Text(k)] = y
		}
		var those []*results.Parameter
		for k := range s.Parameters {
			p := &s.Parameters[k]
			_, group, _ := strings.Cut(strings.TrimSuffix(p.Label, "]"), "[")
			if y, known := all[group]; known && p.Kind == store.Latent && p.SD > unboundedSD && (y == 0 || y == 1 && most == 1) {
				those = append(those, p)
			}
		}
		if len(those) > 0 {
			return fmt.Sprintf("Separation: %s is constant within some groups, so only the prior bounds %s (%s): give %s a narrower prior, such as %s, or a hierarchical one.",
				o.Site.Name, describeElements(those), spreadOf(those[0]), those[0].Site, priorOf(s, those[0].Site, "Normal", weakPrior))
		}
	}
	return ""
}
