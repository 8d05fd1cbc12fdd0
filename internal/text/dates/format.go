package dates

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/numeral"
)

// Format is how a column writes its dates: one of the constants, or the name of a Unit. Runs store it.
type Format string

// The formats other than timestamps.
const (
	Unambiguous Format = "unambiguous" // text that needs no order: 2024-03-31, 31.3.2024, 31 Mar 2024
	DayFirst           = Format(DayMonth)
	MonthFirst         = Format(MonthDay)
	YearFirst   Format = "year/month/day" // with a two-digit year
	Compact     Format = "yyyymmdd"       // numbers such as 20240331
)

// orders lists the formats of text that fix an order.
var orders = [...]Format{DayFirst, MonthFirst, YearFirst}

// readings holds the days since 1970 that a text means in each of orders, or NaN where it is no date.
type readings [len(orders)]float64

// readingsOf returns the readings of a text, and whether its year has two digits.
func readingsOf(text string) (r readings, short bool) {
	orNaN := func(days float64, ok bool) float64 {
		if !ok {
			return math.NaN()
		}
		return days
	}
	none := readings{math.NaN(), math.NaN(), math.NaN()}
	if !strings.ContainsAny(text, digits) || hasDecimalComma(text) {
		return none, false
	}
	days, err := Days(text, DayMonth)
	if err == nil && len(text) > 4 && numeral.IsDigits(text[:4]) { // the year comes first
		return readings{days, days, days}, false
	}
	other, otherErr := Days(text, MonthDay)
	if err == nil || otherErr == nil {
		agree := err == nil && otherErr == nil && days == other
		return readings{orNaN(days, err == nil), orNaN(other, otherErr == nil), orNaN(days, agree)}, false
	}
	return readings{orNaN(dayFirst.days(text)), orNaN(monthFirst.days(text)), orNaN(yearFirst.days(text))}, true
}

// distinct returns the different days among the readings.
func (r readings) distinct() (days []float64) {
	for _, x := range r {
		if !math.IsNaN(x) && !slices.Contains(days, x) {
			days = append(days, x)
		}
	}
	return days
}

const digits = "0123456789"

// hasDecimalComma reports whether a text is a number such as 3021,5, which Days would take for May 3021.
func hasDecimalComma(text string) bool {
	whole, fraction, _ := strings.Cut(strings.Trim(text, "- "), ",")
	return numeral.IsDigits(whole) && numeral.IsDigits(fraction)
}

// Meanings returns the dates that a text can mean, as Text writes them. It returns nil if the text is no date.
func Meanings(text string) (all []string) {
	r, _ := readingsOf(text)
	for _, days := range r.distinct() {
		all = append(all, Text(days))
	}
	return all
}

// IsDate reports whether a text is a date in some format.
func IsDate(text string) bool {
	r, _ := readingsOf(text)
	return r.distinct() != nil
}

// Parse converts a text to days since 1970. It returns false unless the text is exactly one date in the format.
func (f Format) Parse(text string) (days float64, ok bool) {
	r, short := readingsOf(text)
	if k := slices.Index(orders[:], f); k >= 0 {
		return r[k], !math.IsNaN(r[k])
	}
	if short { // a mistyped date often fits another order, so one fitting order is not enough
		return r[0], r[0] == r[1]
	}
	if all := r.distinct(); len(all) == 1 {
		return all[0], true
	}
	return 0, false
}

// Convert converts a number to days since 1970. It returns false unless the number is a date in the format.
func (f Format) Convert(x float64) (days float64, ok bool) {
	if f == Compact && isCompact(x) {
		return daysOf(int(x)/10000, int(x)/100%100, int(x)%100, "")
	}
	for _, u := range units {
		if u.Name == string(f) {
			return u.Days(x), true
		}
	}
	return 0, false
}

// isCompact reports whether a number has the eight digits of 20240331, which as days would be in the year 57,000.
func isCompact(x float64) bool { return x >= 1e7 && x < 1e8 && x == math.Trunc(x) }

// Describe names the format for users. It returns "" if the dates leave no choice.
func (f Format) Describe() string {
	switch f {
	case "", Unambiguous:
		return ""
	case DayFirst, MonthFirst:
		return string(f) + "/year"
	case YearFirst, Compact:
		return string(f)
	}
	return fmt.Sprintf("%s since 1970", f)
}
