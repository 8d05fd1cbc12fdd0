package formula

import (
	"strconv"
	"strings"
)

// significantDigits rounds the hyperparameters of default priors, which people read.
type significantDigits int

// rounded returns x with d significant digits.
func (d significantDigits) rounded(x float64) float64 { return d.roundToWidth(x, x) }

// roundToWidth rounds x at the decimal place of the last significant digit of width.
func (d significantDigits) roundToWidth(x, width float64) float64 {
	if width == 0 {
		width = x
	}
	digits := int(d) + exponent(x) - exponent(width)
	if digits < 1 {
		return 0
	}
	out, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'e', min(digits, 17)-1, 64), 64) // a formatted float parses
	return out
}

// exponent returns the decimal exponent of x, or 0 if x is not finite.
func exponent(x float64) int {
	_, text, _ := strings.Cut(strconv.FormatFloat(x, 'e', -1, 64), "e")
	n, _ := strconv.Atoi(text)
	return n
}
