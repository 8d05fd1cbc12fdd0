package formula

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/pkg/gmrf"
)

// The evenly spaced steps of a latent series. They include those that have no rows, so gaps are modelled exactly.

// timeAxis returns the gmrf.Axis of a series, and its number of steps.
func (b *builder) timeAxis(f fieldFactor) (_ expr, size int) {
	c := b.column(f.columns[0].name)
	name, least := c.field.Name, map[string]int{"rw1": 2, "rw2": 3, "ar1": 2}[f.call]
	times := b.distinct(c.expr(), c.numbers, maxDerivedLevels)
	if times == nil {
		b.needsAllRows(f.at, "a series with this many distinct times")
	}
	if n := len(times); n < least {
		fail(f.at, "%s needs %d distinct values of %s, which has %d", f, least, name, n)
	}
	if c.levels != nil {
		if slices.ContainsFunc(c.levels, func(level string) bool { return !beginsWithNumber(level) }) {
			requireOrdered(c, f.at, f.String())
		}
		if f.step != 0 {
			fail(f.at, "%s is categorical, so each of its levels is a step: remove the argument step", name)
		}
		return b.defineOnce(name+" steps", call("gmrf.Periods", name, b.fixedLevels(f.columns[0]).expr())), len(c.levels)
	}
	step, source := f.step, numberLiteral(f.step)
	if step == 0 {
		step, source = inferStep(f, times, c.field.Scaling.Date)
	}
	steps := math.Floor((times[len(times)-1]-times[0])/step+0.5) + 1
	const anyway, perTime, most = 2000, 50, 1e7
	if steps < float64(least) || steps > most || f.step == 0 && steps > max(anyway, perTime*float64(len(times))) {
		fail(f.at, "%s would have %.0f steps of %.6g for %d distinct times: choose another with step = …", f, steps, step, len(times))
	}
	if other := b.steps[name]; other != 0 && other != step {
		name += "_by_" + formatNumber(step)
	}
	axis := call("gmrf.Times", name, c.expr(), times[0], source, int(steps))
	if c.field.Scaling.Date && b.table != nil {
		axis = axis.then("Dated", dates.Text(c.transform.Back(0, times[0])))
	} else if c.field.Scaling.Date {
		days, _ := bindColumn(b.data(), c.field)
		axis = axis.then("Dated", dates.Text(days.Done.Back(0, slices.Min(days.F64))))
	}
	if empty := int(steps) - len(times); b.steps[name] == 0 && f.step == 0 && empty > 0 {
		b.notes = append(b.notes, fmt.Sprintf("%s has %.0f evenly spaced steps: %d without rows", name, steps, empty))
	}
	b.steps[name] = step
	return b.defineOnce(name+" steps", axis), int(steps)
}

// inferStep returns the longest step on whose multiples the sorted times lie, and its source.
func inferStep(f fieldFactor, times []float64, isDate bool) (float64, literal) {
	const monthSlack = 4 // days by which calendar months differ from mean ones
	if months := commonMultiple(times, gmrf.Month, monthSlack); isDate && months > 0 {
		step := float64(months) * (gmrf.Month * 1e6) / 1e6 // rounded once, like the constant expression
		if months == 1 {
			return step, literal{"gmrf.Month", step}
		}
		return step, literal{strconv.Itoa(months) + "*gmrf.Month", step}
	}
	if !isDate && areDateCodes(times) {
		fail(f.at, "%s has numbers such as %.0f, which jump at the end of a year or month: "+
			"write dates as 2024-03 or 2024-03-31, or count the steps", f.columns[0], times[0])
	}
	if whole := commonMultiple(times, 1, 0); whole > 0 {
		return float64(whole), numberLiteral(float64(whole))
	}
	shortest, span := math.Inf(1), times[len(times)-1]-times[0]
	for i := range times[1:] {
		shortest = min(shortest, times[i+1]-times[i])
	}
	const finest, slack = 10, 0.02 // of a step: months in decimal years are often rounded to three digits
	for parts := 1.0; parts <= finest; parts++ {
		n := 0.0
		for i := range times[1:] {
			n += math.Round((times[i+1] - times[i]) * parts / shortest)
		}
		if step := significantDigits(12).rounded(span / n); commonMultiple(times, step, slack*step) > 0 {
			return step, numberLiteral(step)
		}
	}
	fail(f.at, "%s is not evenly spaced, even allowing for gaps: %s(%[1]s, step = %.2[3]g) rounds it to such steps",
		f.columns[0], f.call, span/float64(len(times)-1))
	return 0, literal{}
}

// commonMultiple returns the greatest common divisor of the times since the first, in units, or 0 unless all are within
// slack of different multiples of the unit. A single time has the divisor 1.
func commonMultiple(times []float64, unit, slack float64) int {
	divisor, last := 0, 0.0
	for _, t := range times[1:] {
		n := math.Round((t - times[0]) / unit)
		if n == last || n > 1<<53 || math.Abs(t-times[0]-float64(n*unit)) > slack {
			return 0
		}
		for k := int(n); k > 0; {
			divisor, k = k, divisor%k
		}
		last = n
	}
	return max(divisor, 1)
}

// areDateCodes reports whether sorted times are written like 202403 or 20240331, and cross into another year or month.
func areDateCodes(times []float64) bool {
	const weeks = 53
	isCode := func(t float64) bool {
		end := math.Mod(t, 100)
		return (t > 1900e2 && t < 2100e2 || t > 1900e4 && t < 2100e4) && end == math.Trunc(end) && end >= 1 && end <= weeks
	}
	return !slices.ContainsFunc(times, func(t float64) bool { return !isCode(t) }) &&
		math.Floor(times[0]/100) != math.Floor(times[len(times)-1]/100)
}
