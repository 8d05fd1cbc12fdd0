package effects

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The grid of values at which the expected response is evaluated.

// variable is a column with the values that it is set to.
type variable struct {
	model.Column
	values []float64
}

func (v variable) isDate() bool { return v.Transform != nil && v.Transform.Date }

// label formats a value as the data have it.
func (v variable) label(x float64) string {
	switch {
	case v.Groups != nil:
		return v.Groups[int(x)]
	case v.isDate():
		return dates.Text(x)
	}
	return strconv.FormatFloat(x, 'g', 10, 64)
}

// parse is the inverse of label.
func (v variable) parse(text string) (float64, error) {
	x, err := strconv.ParseFloat(text, 64)
	switch {
	case v.Groups != nil && !slices.Contains(v.Groups, text):
		return 0, fitted.Invalidf("%s has no level %q%s (levels: %s)",
			v.Name, text, spelling.DidYouMean(text, v.Groups), phrase.Names(v.Groups))
	case v.Groups != nil:
		return float64(slices.Index(v.Groups, text)), nil
	case v.isDate():
		if x, err = dates.Days(text, ""); err != nil {
			return 0, fitted.Invalidf("%s: %q is not a date, such as 2024-03-31", v.Name, text)
		}
	case err != nil || math.IsNaN(x) || math.IsInf(x, 0):
		return 0, fitted.Invalidf("%s: %q is not a finite number", v.Name, text)
	}
	return x, nil
}

// sorted returns the column's non-missing values in ascending order.
func (v variable) sorted() []float64 {
	return slices.Sorted(slices.Values(slices.DeleteFunc(fitted.Values(v.Column), math.IsNaN)))
}

type grid struct {
	of, by variable  // without Options.By, by has no name and one dummy value
	curve  []float64 // the fine grid, or nil
	step   float64   // of the slope; 0 for none
	at     map[string]float64
	atText map[string]string // the same as it was given
}

const (
	maxLevels  = 30 // of a factor that is evaluated at all of them
	maxValues  = 7  // about how many values a numeric column gets by default
	curveSteps = 30
)

// predictor finds a column among the formula's terms, ignoring case. flag is for the error.
func predictor(m modeldata.Model, flag, name string) (variable, error) {
	for _, c := range m.Columns {
		if strings.EqualFold(c.Name, name) && slices.Contains(m.Terms, c.Name) {
			return variable{Column: c}, nil
		}
	}
	if name == "" {
		return variable{}, fitted.Invalidf("effects: --%s needs a column: one of %s", flag, phrase.Names(m.Terms))
	}
	return variable{}, fitted.Invalidf("--%s: the formula has no predictor %q%s (predictors: %s)",
		flag, name, spelling.DidYouMean(name, m.Terms), phrase.Names(m.Terms))
}

func newGrid(m modeldata.Model, o Options) (g grid, err error) {
	if g.of, err = predictor(m, "of", o.Of); err != nil {
		return g, err
	}
	if err := g.chooseValues(o.Values); err != nil {
		return g, err
	}
	if !o.Curve {
		g.curve = nil
	}
	if g.by.values = []float64{0}; o.By != "" {
		if g.by, err = predictor(m, "by", o.By); err != nil {
			return g, err
		}
		x := g.by.sorted()
		if g.by.values = slices.Compact(slices.Clone(x)); g.by.Groups == nil && len(g.by.values) > 3 {
			g.by.values = slices.Compact([]float64{x[len(x)/4], x[len(x)/2], x[3*len(x)/4]})
		}
		if len(g.by.values) > maxLevels || g.by.Name == g.of.Name {
			return g, fitted.Invalidf("--by %s: want a column other than --of, with at most %d levels; "+
				"--at '%[1]s=…' selects one level", o.By, maxLevels)
		}
	}
	g.at, g.atText = map[string]float64{}, o.At
	for _, name := range slices.Sorted(maps.Keys(o.At)) {
		col, err := predictor(m, "at", name)
		if err != nil {
			return g, err
		}
		if col.Name == g.of.Name || col.Name == g.by.Name {
			return g, fitted.Invalidf("--at %s=%s: want a column other than --of and --by", name, o.At[name])
		}
		if g.at[col.Name], err = col.parse(o.At[name]); err != nil {
			return g, err
		}
	}
	return g, nil
}

// chooseValues sets the values of the varied column: the requested ones, all distinct ones if there are few, or else
// round numbers. Only round numbers come with a slope and a curve.
func (g *grid) chooseValues(requested []string) error {
	for _, text := range requested {
		x, err := g.of.parse(text)
		if err != nil {
			return err
		}
		g.of.values = append(g.of.values, x)
	}
	x := slices.Compact(g.of.sorted())
	switch low, high := x[0], x[len(x)-1]; {
	case len(requested) > 0:
	case g.of.Groups != nil && len(x) > maxLevels:
		return fitted.Invalidf("--of %s has %d levels: choose some with --values", g.of.Name, len(x))
	case g.of.Groups != nil || len(x) <= maxValues:
		g.of.values = x
	default:
		step, power := roundStep((high - low) / maxValues)
		for k := math.Ceil(low / step); k*step <= high; k++ {
			g.of.values = append(g.of.values, float64(k*step)+0) // adding 0 turns -0 into 0
		}
		g.step = power
		if high-low >= 5 && high-low <= 200 || g.of.isDate() {
			g.step = 1
		}
		for k := range curveSteps + 1 {
			g.curve = append(g.curve, low+(high-low)*float64(k)/curveSteps)
		}
	}
	return nil
}

// roundStep returns the smallest of 1, 2, 5 and 10 times a power of ten that is at least x, and that power.
func roundStep(x float64) (step, power float64) {
	power = math.Pow10(int(math.Floor(math.Log10(x))))
	steps := []float64{power, 2 * power, 5 * power, 10 * power}
	return steps[slices.IndexFunc(steps, func(s float64) bool { return s >= x })], power
}

// differentiate leaves only a slope, with a step so small that it gives the derivative.
func (g *grid) differentiate() error {
	if g.of.Groups != nil {
		return fitted.Invalidf("--slope: %s is a factor: compare its levels with --contrast", g.of.Name)
	}
	// A forward difference, which stays within the domain of log(x) and sqrt(x). The step is a power of 2 near the square
	// root of the rounding error, which balances that against the error from curvature.
	x, rounding := g.of.sorted(), 0x1p-52
	if g.of.DType == tensor.F32 {
		rounding = 0x1p-23
	}
	spread, size := x[len(x)-1]-x[0], max(-x[0], x[len(x)-1])
	g.of.values, g.step = nil, math.Exp2(math.Ceil(math.Log2(math.Sqrt(rounding*size*cmp.Or(spread, size)))))
	return nil
}

// changes lists the interventions. For each value of by they are: the values of the table, those of the curve and, for
// a slope, the rows as observed and one step up.
func (g *grid) changes() (all []Change) {
	for _, by := range g.by.values {
		base := maps.Clone(g.at)
		if g.by.Name != "" {
			base[g.by.Name] = by
		}
		for _, x := range slices.Concat(g.of.values, g.curve) {
			set := maps.Clone(base)
			set[g.of.Name] = x
			all = append(all, Change{Set: set})
		}
		if g.step != 0 {
			all = append(all, Change{Set: base}, Change{Set: base, Add: map[string]float64{g.of.Name: g.step}})
		}
	}
	return all
}
