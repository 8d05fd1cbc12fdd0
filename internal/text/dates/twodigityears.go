package dates

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// layout gives the positions of the year, month and day in a date of three tokens.
type layout struct{ year, month, day int }

var (
	dayFirst   = layout{2, 1, 0}
	monthFirst = layout{2, 0, 1}
	yearFirst  = layout{0, 1, 2}
)

// TwoDigitYears parses a column in which some years have two digits (31.3.24, 3/31/24, 31-Mar-24) into days since 1970,
// with NaN for empty texts. It returns false unless there is exactly one way to read all of them as dates.
func TwoDigitYears(column []string, order Order) (days []float64, ok bool) {
	for _, l := range []layout{dayFirst, monthFirst, yearFirst} {
		if order == DayMonth && l != dayFirst || order == MonthDay && l != monthFirst {
			continue
		}
		this, all := l.column(column)
		switch {
		case !all:
		case days != nil && !slices.EqualFunc(days, this, func(x, y float64) bool { return x == y || x != x }):
			return nil, false
		default:
			days = this
		}
	}
	return days, days != nil
}

func (l layout) column(column []string) (days []float64, ok bool) {
	days = make([]float64, len(column))
	for i, text := range column {
		if text == "" {
			days[i] = math.NaN()
		} else if days[i], ok = l.days(text); !ok {
			return nil, false
		}
	}
	return days, true
}

func (l layout) days(text string) (float64, bool) {
	date, clock := splitTime(text)
	w := tokens(date)
	if len(w) != 3 || len(w[l.year]) != 2 {
		order := DayMonth
		if l == monthFirst {
			order = MonthDay
		}
		days, err := Days(text, order)
		return days, err == nil
	}
	month := monthOf(w[l.month])
	switch named := month > 0; {
	case l != dayFirst && strings.Contains(date, ".") && !named, l == yearFirst && (named || strings.Contains(date, "/")):
		return 0, false // not in use anywhere
	case !named:
		month = twoDigits(w[l.month])
	}
	year := fullYear(twoDigits(w[l.year]))
	if year < 0 || month < 0 {
		return 0, false
	}
	return daysOf(year, month, twoDigits(w[l.day]), clock)
}

// twoDigits parses a number of one or two digits. It returns -1 for other texts.
func twoDigits(text string) int {
	if n, err := strconv.ParseUint(text, 10, 8); err == nil && len(text) <= 2 {
		return int(n)
	}
	return -1
}

// fullYear expands a two-digit year. It returns -1 where conventions disagree: Excel puts years up to 29 in the 2000s,
// and POSIX strptime those up to 68.
func fullYear(year int) int {
	switch {
	case year < 0 || year > 29 && year < 69:
		return -1
	case year <= 29:
		return 2000 + year
	}
	return 1900 + year
}
