package column

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// amount is a number as people format it in a cell, with separators and a unit.
type amount struct {
	digits        string // including separators and a minus sign
	unit          string // a prefix or suffix such as €, % or kg; may be empty
	parenthesised bool   // in parentheses, the accounting notation for negative numbers
}

// currencies are the ISO 4217 codes that may precede a number. Any other prefix, as in "Room 12", makes the cell a
// label.
var currencies = []string{"AUD", "BRL", "CAD", "CHF", "CNY", "CZK", "DKK", "EUR", "GBP", "HUF", "INR", "JPY", "NOK",
	"NZD", "PLN", "RON", "SEK", "USD", "ZAR"}

// isCurrency reports whether a unit is a currency code or symbol.
func isCurrency(unit string) bool {
	return slices.Contains(currencies, unit) || strings.ContainsFunc(unit, func(r rune) bool { return unicode.Is(unicode.Sc, r) })
}

// multipliers are the suffixes that stand for a power of 10.
var multipliers = []string{"k", "K", "M", "mn", "Mio", "Mio.", "million", "Tsd", "Tsd.", "Mrd", "Mrd.", "bn", "billion",
	"thousand"}

// ParseAmount parses a cell that holds one number: 19,90 €, $1,234.50, −5 %, (12.00 €), 3 kg.
func ParseAmount(cell string) (a amount, ok bool) {
	s := strings.TrimSpace(cell)
	if inner, found := strings.CutPrefix(s, "("); found && strings.HasSuffix(inner, ")") {
		a.parenthesised, s = true, strings.TrimSpace(strings.TrimSuffix(inner, ")"))
	}
	digit := func(r rune) bool { return r >= '0' && r <= '9' }
	from, to := strings.IndexFunc(s, digit), strings.LastIndexFunc(s, digit)+1
	if from < 0 {
		return a, false
	}
	if from > 0 && (s[from-1] == '.' || s[from-1] == ',') { // .5
		from--
	}
	before, minus := cutSign(s[:from])
	after := strings.TrimSpace(s[to:])
	if before != "" && after != "" || before != "" && !isCurrency(before) || !isUnit(after) || minus && a.parenthesised {
		return a, false
	}
	a.digits, a.unit = s[from:to], before+after
	if strings.ContainsFunc(a.digits, func(r rune) bool { return !digit(r) && !strings.ContainsRune(".,'’", r) && !unicode.IsSpace(r) }) {
		return a, false
	}
	if minus {
		a.digits = "-" + a.digits
	}
	return a, true
}

// cutSign removes the sign from the prefix of a number.
func cutSign(before string) (rest string, minus bool) {
	rest = strings.TrimSpace(before)
	for _, sign := range []string{"-", "−", "–", "+"} { // people also type dashes for the minus sign
		for _, cut := range []func(s, sign string) (string, bool){strings.CutPrefix, strings.CutSuffix} {
			if cut, found := cut(rest, sign); found {
				return strings.TrimSpace(cut), sign != "+"
			}
		}
	}
	return rest, false
}

// isUnit reports whether s is acceptable as the suffix of a number.
func isUnit(s string) bool {
	const longest = 12
	return len(s) <= longest && !strings.ContainsFunc(s, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.Is(unicode.Sc, r) && !strings.ContainsRune("%‰°²³/. ", r)
	})
}

// isGroupSeparator reports whether r can only be a thousands separator.
func isGroupSeparator(r rune) bool { return r == '\'' || r == '’' || unicode.IsSpace(r) }

// DecimalMark returns the decimal mark if the number reveals it, and otherwise 0. either reports a single mark that
// could also be a thousands separator. ok is false if the marks fit no number.
func (a amount) DecimalMark() (mark byte, either, ok bool) {
	whole := strings.TrimPrefix(a.digits, "-")
	last := strings.LastIndexAny(whole, ".,")
	if last < 0 {
		return 0, false, validGrouping(whole)
	}
	mark = whole[last]
	other := ".,"[boolByte(mark == '.')]
	switch n := strings.Count(whole, string(mark)); {
	case n > 1 && strings.IndexByte(whole, other) >= 0:
		return 0, false, false
	case n > 1: // 1,234,567
		return other, false, validGrouping(whole)
	}
	before, after := whole[:last], whole[last+1:]
	if strings.ContainsFunc(after, isGroupSeparator) ||
		strings.IndexByte(before, other) >= 0 && strings.ContainsFunc(before, isGroupSeparator) {
		return 0, false, false
	}
	grouped := strings.IndexByte(before, other) >= 0 || strings.ContainsFunc(before, isGroupSeparator)
	either = !grouped && len(after) == 3 && len(before) > 0 && len(before) < 4 && before[0] != '0'
	if either {
		return 0, true, true
	}
	return mark, false, validGrouping(before)
}

// validGrouping reports whether all separators in an integer part lie between groups of three digits.
func validGrouping(whole string) bool {
	groups := strings.FieldsFunc(whole, func(r rune) bool { return r < '0' || r > '9' })
	for i, g := range groups {
		if len(groups) > 1 && len(g) != 3 && (i > 0 || len(g) > 3) {
			return false
		}
	}
	return true
}

// Value returns the number, given its decimal mark.
func (a amount) Value(mark byte) (float64, error) {
	number := strings.Map(func(r rune) rune {
		switch {
		case r == rune(mark):
			return '.'
		case r == '.' || r == ',' || isGroupSeparator(r):
			return -1
		}
		return r
	}, a.digits)
	if a.parenthesised {
		number = "-" + number
	}
	switch a.unit { // as an exponent, so that 12 % is exactly the double 0.12
	case "%":
		number += "e-2"
	case "‰":
		number += "e-3"
	}
	return strconv.ParseFloat(number, 64)
}

// Rounding returns half a unit in the number's last decimal place.
func (a amount) Rounding(mark byte) float64 {
	decimals := 0
	if i := strings.LastIndexByte(a.digits, mark); i >= 0 {
		decimals = len(a.digits) - i - 1
	}
	return 0.5 * math.Pow10(-decimals)
}
