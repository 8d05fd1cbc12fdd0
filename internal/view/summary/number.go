package summary

import (
	"math"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
)

const (
	mostDigits     = 15  // that a float64 holds of any number
	constantDigits = 9   // of a number without an error
	wide           = 1e9 // numbers from here on are written with an exponent
)

// format says how numbers of one precision are written.
type format struct {
	decimals int  // up to which numbers are known; negative where they end before the point
	exponent bool // with one, whatever the number
}

// whole is the format of counts.
var whole = format{}

// formatOf returns that of a parameter's mean, median and quantiles, which all have an exponent or none: up to the digit that the Monte
// Carlo error of the mean leaves uncertain.
func formatOf(p *results.Parameter) format {
	f := format{}
	largest := 0.0
	for _, x := range []float64{p.Mean, p.Median, p.QLow, p.QHigh} {
		if a := math.Abs(x); a <= math.MaxFloat64 {
			largest = max(largest, a)
		}
	}
	switch {
	case p.MCSEMean > 0 && p.MCSEMean <= math.MaxFloat64:
		f.decimals = -order(p.MCSEMean)
	case p.SD > 0 && p.SD <= math.MaxFloat64: // of too few draws: two digits of their spread
		f.decimals = 1 - order(p.SD)
	case largest > 0: // a constant
		f.decimals = constantDigits - 1 - order(largest)
		text := strconv.FormatFloat(largest, 'e', constantDigits-1, 64)
		digits, _, _ := strings.Cut(text, "e")
		f.decimals -= len(digits) - len(strings.TrimRight(digits, "0"))
	}
	f.exponent = f.long(largest)
	return f
}

// order returns the power of ten of a positive number's first digit.
func order(x float64) int { return int(math.Floor(math.Log10(x))) }

// long reports whether a number is shorter, or only readable, with an exponent.
func (f format) long(x float64) bool {
	short := f.scientific(x)
	return math.Abs(x) >= wide || math.Abs(x) < 1 && short != "0" && len(f.plain(x)) > len(short)
}

// text writes a number.
func (f format) text(x float64) string {
	switch {
	case math.IsNaN(x):
		return "nan"
	case math.IsInf(x, 0):
		return strings.TrimPrefix(strconv.FormatFloat(x, 'f', -1, 64), "+")
	case x == 0:
		return "0"
	case f.exponent || f.long(x):
		return f.scientific(x)
	}
	return f.plain(x)
}

func (f format) plain(x float64) string {
	return unsigned(strconv.FormatFloat(x, 'f', max(f.decimals, 0), 64))
}

// scientific writes a number with an exponent and the digits that are known of it; it is 0 where none is.
func (f format) scientific(x float64) string {
	if x == 0 {
		return "0"
	}
	digits := order(math.Abs(x)) + f.decimals
	if digits < 0 {
		return "0"
	}
	return strconv.FormatFloat(x, 'e', min(digits, mostDigits-1), 64)
}

// unsigned returns a number without the sign of a negative one that is rounded to zero.
func unsigned(text string) string {
	if strings.Trim(text, "-0.") == "" {
		return strings.TrimPrefix(text, "-")
	}
	return text
}
