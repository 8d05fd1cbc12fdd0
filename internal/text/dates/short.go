package dates

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// layout says where a date of three parts has its year, month and day.
type layout struct{ year, month, day int }

var (
	dayFirst   = layout{2, 1, 0}
	monthFirst = layout{2, 0, 1}
	yearFirst  = layout{0, 1, 2}
)

// Short returns the days from 1970 to the dates of a column some of whose years have two digits, as 31.3.24, 3/31/24 or 31-Mar-24 has; NaN for empty texts.
// It is false unless a single reading makes all of them dates.
func Short(column []string, order Order) (days []float64, ok bool) {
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
	date, clock := cut(text)
	w := wordsOf(date)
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
		return 0, false // nobody writes these
	case !named:
		month = small(w[l.month])
	}
	year := century(small(w[l.year]))
	if year < 0 || month < 0 {
		return 0, false
	}
	return days(year, month, small(w[l.day]), clock)
}

// small returns a number of one or two digits, -1 of other texts.
func small(text string) int {
	if n, err := strconv.ParseUint(text, 10, 8); err == nil && len(text) <= 2 {
		return int(n)
	}
	return -1
}

// century returns the year that two digits stand for, -1 where programs disagree: Excel takes those up to 29 for years after 2000, and POSIX (strptime) those up to 68.
func century(year int) int {
	switch {
	case year < 0 || year > 29 && year < 69:
		return -1
	case year <= 29:
		return 2000 + year
	}
	return 1900 + year
}
