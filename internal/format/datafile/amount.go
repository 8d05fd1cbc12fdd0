package datafile

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// amount is a number as people write it in a cell.
type amount struct {
	digits  string // with the marks between them, and a minus
	unit    string // what stands beside them, "" for nothing: €, %, kg
	account bool   // it is in parentheses, as accounts write what is negative
}

// currencies are the codes that may stand before a number: other words there, as in "Room 12", make a name of it.
var currencies = []string{"AUD", "BRL", "CAD", "CHF", "CNY", "CZK", "DKK", "EUR", "GBP", "HUF", "INR", "JPY", "NOK", "NZD", "PLN", "RON", "SEK", "USD", "ZAR"}

// money reports whether a unit is one of money.
func money(unit string) bool {
	return slices.Contains(currencies, unit) || strings.ContainsFunc(unit, func(r rune) bool { return unicode.Is(unicode.Sc, r) })
}

// scales stand for a power of 10 beside a number.
var scales = []string{"k", "K", "M", "mn", "Mio", "Mio.", "million", "Tsd", "Tsd.", "Mrd", "Mrd.", "bn", "billion", "thousand"}

// amountIn reads a cell that has one number: 19,90 €, $1,234.50, −5 %, (12.00 €), 3 kg.
func amountIn(cell string) (a amount, ok bool) {
	s := strings.TrimSpace(cell)
	if inner, found := strings.CutPrefix(s, "("); found && strings.HasSuffix(inner, ")") {
		a.account, s = true, strings.TrimSpace(strings.TrimSuffix(inner, ")"))
	}
	digit := func(r rune) bool { return r >= '0' && r <= '9' }
	from, to := strings.IndexFunc(s, digit), strings.LastIndexFunc(s, digit)+1
	if from < 0 {
		return a, false
	}
	if from > 0 && (s[from-1] == '.' || s[from-1] == ',') { // .5
		from--
	}
	before, minus := unsigned(s[:from])
	after := strings.TrimSpace(s[to:])
	if before != "" && after != "" || before != "" && !money(before) || !isUnit(after) || minus && a.account {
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

// unsigned returns what stands before a number without its sign.
func unsigned(before string) (rest string, minus bool) {
	rest = strings.TrimSpace(before)
	for _, sign := range []string{"-", "−", "–", "+"} { // people type a dash, or have a minus
		for _, cut := range []func(s, sign string) (string, bool){strings.CutPrefix, strings.CutSuffix} {
			if cut, found := cut(rest, sign); found {
				return strings.TrimSpace(cut), sign != "+"
			}
		}
	}
	return rest, false
}

// isUnit reports whether a text may stand after a number.
func isUnit(s string) bool {
	const longest = 12
	return len(s) <= longest && !strings.ContainsFunc(s, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.Is(unicode.Sc, r) && !strings.ContainsRune("%‰°²³/. ", r)
	})
}

// isGroup reports whether a mark stands between thousands alone.
func isGroup(r rune) bool { return r == '\'' || r == '’' || unicode.IsSpace(r) }

// decimalMark returns the mark before the decimals, if the number tells it: 0 if it has none, or one that may as well stand for thousands, which either
// reports. ok is false where marks stand as in no number.
func (a amount) decimalMark() (mark byte, either, ok bool) {
	whole := strings.TrimPrefix(a.digits, "-")
	last := strings.LastIndexAny(whole, ".,")
	if last < 0 {
		return 0, false, inGroups(whole)
	}
	mark = whole[last]
	other := ".,"[boolByte(mark == '.')]
	switch n := strings.Count(whole, string(mark)); {
	case n > 1 && strings.IndexByte(whole, other) >= 0:
		return 0, false, false
	case n > 1: // 1,234,567
		return other, false, inGroups(whole)
	}
	before, after := whole[:last], whole[last+1:]
	if strings.ContainsFunc(after, isGroup) || strings.IndexByte(before, other) >= 0 && strings.ContainsFunc(before, isGroup) {
		return 0, false, false
	}
	grouped := strings.IndexByte(before, other) >= 0 || strings.ContainsFunc(before, isGroup)
	either = !grouped && len(after) == 3 && len(before) > 0 && len(before) < 4 && before[0] != '0'
	if either {
		return 0, true, true
	}
	return mark, false, inGroups(before)
}

// inGroups reports whether marks stand between thousands, if there are any.
func inGroups(whole string) bool {
	groups := strings.FieldsFunc(whole, func(r rune) bool { return r < '0' || r > '9' })
	for i, g := range groups {
		if len(groups) > 1 && len(g) != 3 && (i > 0 || len(g) > 3) {
			return false
		}
	}
	return true
}

// value returns the number, whose decimals come after that mark.
func (a amount) value(mark byte) (float64, error) {
	number := strings.Map(func(r rune) rune {
		switch {
		case r == rune(mark):
			return '.'
		case r == '.' || r == ',' || isGroup(r):
			return -1
		}
		return r
	}, a.digits)
	if a.account {
		number = "-" + number
	}
	switch a.unit { // a power of 10, so that 12 % is 0.12 to the bit
	case "%":
		number += "e-2"
	case "‰":
		number += "e-3"
	}
	return strconv.ParseFloat(number, 64)
}
