package summary

import (
	"math"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
)

const (
	maxDigits      = 15  // significant digits of a float64
	constantDigits = 9   // significant digits of a constant
	exponentFrom   = 1e9 // from this magnitude on, numbers have an exponent
)

// format is a precision for printing numbers.
type format struct {
	decimals int  // the last significant digit; negative if it is before the decimal point
	exponent bool // always use an exponent
}

// integerFormat is the format of counts.
var integerFormat = format{}

// formatOf returns the format shared by a parameter's mean, median and quantiles: up to the first digit that the MCSE
// of the mean makes uncertain.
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
		f.decimals = -magnitude(p.MCSEMean)
	case p.SD > 0 && p.SD <= math.MaxFloat64: // too few draws for an MCSE: two digits of the standard deviation
		f.decimals = 1 - magnitude(p.SD)
	case largest > 0: // a constant
		f.decimals = constantDigits - 1 - magnitude(largest)
		text := strconv.FormatFloat(largest, 'e', constantDigits-1, 64)
		digits, _, _ := strings.Cut(text, "e")
		f.decimals -= len(digits) - len(strings.TrimRight(digits, "0"))
	}
	f.exponent = f.needsExponent(largest)
	return f
}

// magnitude returns the decimal exponent of a positive number.
func magnitude(x float64) int { return int(math.Floor(math.Log10(x))) }

// needsExponent reports whether x is shorter, or only readable, with an exponent.
func (f format) needsExponent(x float64) bool {
	const shortest = len("1e-01") // with an exponent
	if a := math.Abs(x); !(a < 1) || len("0.")+f.decimals <= shortest {
		return a >= exponentFrom
	}
	short := f.scientific(x)
	return short != "0" && len(f.plain(x)) > len(short)
}

// text formats x.
func (f format) text(x float64) string {
	switch {
	case math.IsNaN(x):
		return "nan"
	case math.IsInf(x, 0):
		return strings.TrimPrefix(strconv.FormatFloat(x, 'f', -1, 64), "+")
	case x == 0:
		return "0"
	case f.exponent || f.needsExponent(x):
		return f.scientific(x)
	}
	return f.plain(x)
}

func (f format) plain(x float64) string {
	return trimNegativeZero(strconv.FormatFloat(x, 'f', max(f.decimals, 0), 64))
}

// scientific formats the significant digits of x with an exponent, or returns "0" if there are none.
func (f format) scientific(x float64) string {
	if x == 0 {
		return "0"
	}
	digits := magnitude(math.Abs(x)) + f.decimals
	if digits < 0 {
		return "0"
	}
	return strconv.FormatFloat(x, 'e', min(digits, maxDigits-1), 64)
}

// trimNegativeZero drops the sign of a number that was rounded to zero.
func trimNegativeZero(text string) string {
	if strings.Trim(text, "-0.") == "" {
		return strings.TrimPrefix(text, "-")
	}
	return text
}
