// Package dates parses and formats the dates found in data tables. It does not use package time, because code that
// determines results must not have access to a clock.
package dates

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Order says which number of 3/4/2024 is the month. Without one, it is inferred from the numbers.
type Order string

// The orders, as users spell them.
const (
	DayMonth Order = "day/month"
	MonthDay Order = "month/day"
)

// Errors of Days.
var (
	ErrNotDate   = errors.New("not a date")
	ErrAmbiguous = errors.New("a date in either order")
)

// Days parses a date, with an optional time of day, into days since 1970: 2024-03-31, 31.3.2024, 3/31/2024, or 31 Mar
// 2024 with the month in one of several languages. A date without a day (2024-03, March 2024) is the first of the
// month. A time with a UTC offset (14:05+02:00) is converted to UTC.
func Days(text string, order Order) (float64, error) {
	date, clock := splitTime(text)
	y, m, d, err := parseDate(date, order)
	if err != nil {
		return 0, err
	}
	since, ok := daysOf(y, m, d, clock)
	if !ok {
		return 0, ErrNotDate
	}
	return since, nil
}

// daysOf returns false for an invalid date, such as 30 February, or an invalid time of day.
func daysOf(year, month, day int, clock string) (since float64, ok bool) {
	whole := daysFromCivil(year, month, day)
	if y, m, d := civilFromDays(whole); y != year || m != month || d != day {
		return 0, false
	}
	of, ok := dayFraction(clock)
	return float64(whole) + of, ok
}

// splitTime splits a text into its date and its time of day.
func splitTime(text string) (date, clock string) {
	text = strings.TrimSpace(text)
	colon := strings.IndexByte(text, ':')
	if colon < 0 {
		return text, ""
	}
	begin := strings.LastIndexAny(text[:colon], " T")
	if begin < 0 {
		return text, ""
	}
	return strings.TrimRight(text[:begin], " ,"), text[begin+1:]
}

// tokens splits a date at its separators, including the Spanish ones of "31 de marzo de 2024".
func tokens(date string) []string {
	words := strings.FieldsFunc(date, func(r rune) bool { return strings.ContainsRune("-/., ", r) })
	return slices.DeleteFunc(words, func(w string) bool { return w == "de" || w == "del" })
}

// parseDate returns the year, month and day of a date without a time.
func parseDate(date string, order Order) (year, month, day int, err error) {
	words := tokens(date)
	if len(words) < 2 || len(words) > 3 {
		return 0, 0, 0, ErrNotDate
	}
	years, named := -1, 0
	var numbers []int // without the year
	for i, w := range words {
		if m := monthOf(w); m > 0 && named == 0 {
			named = m
			continue
		}
		n, err := strconv.ParseUint(w, 10, 16)
		switch {
		case err != nil:
			return 0, 0, 0, ErrNotDate
		case len(w) == 4 && years < 0:
			years, year = i, int(n)
		case len(w) <= 2:
			numbers = append(numbers, int(n))
		default:
			return 0, 0, 0, ErrNotDate
		}
	}
	dotted := strings.Contains(date, ".")
	switch {
	case years != 0 && years != len(words)-1:
		return 0, 0, 0, ErrNotDate
	case named > 0:
		return year, named, append(numbers, 1)[0], nil
	case len(numbers) == 1 && dotted: // a decimal number
		return 0, 0, 0, ErrNotDate
	}
	if len(numbers) == 1 {
		return year, numbers[0], 1, nil
	}
	first, second := numbers[0], numbers[1]
	switch {
	case years == 0:
		return year, first, second, nil
	case dotted || order == DayMonth:
		return year, second, first, nil
	case order == MonthDay || second > 12:
		return year, first, second, nil
	case first > 12 || first == second:
		return year, second, first, nil
	}
	return 0, 0, 0, ErrAmbiguous
}

// IsTimeOfDay reports whether a text is a time of day without a date: 14:05, 2:05 PM.
func IsTimeOfDay(text string) bool {
	_, ok := dayFraction(strings.TrimSpace(text))
	return ok && strings.Contains(text, ":")
}

// splitOffset splits a time of day from its UTC offset, which it returns in days: 14:05+02:00, 14:05 -0500, 14:05+02,
// 14:05Z.
func splitOffset(clock string) (local string, offset float64, ok bool) {
	at := strings.LastIndexAny(clock, "+-")
	if at < 0 {
		return strings.TrimSuffix(clock, "Z"), 0, true
	}
	digits := strings.Replace(clock[at+1:], ":", "", 1)
	n, err := strconv.ParseUint(digits, 10, 16)
	if len(digits) == 2 {
		n *= 100
	}
	if err != nil || len(digits) != 2 && len(digits) != 4 || n > 1400 || n%100 > 59 {
		return "", 0, false
	}
	offset = float64(60*(n/100)+n%100) / 1440
	if clock[at] == '-' {
		offset = -offset
	}
	return strings.TrimSpace(clock[:at]), offset, true
}

// dayFraction returns the fraction of the day elapsed at a time such as 14:05, 14:05:30.5Z or 2:05 PM, or 0 for "".
func dayFraction(clock string) (float64, bool) {
	if clock == "" {
		return 0, true
	}
	clock, offset, ok := splitOffset(clock)
	if !ok {
		return 0, false
	}
	clock = strings.ToUpper(clock)
	twelveHour := strings.HasSuffix(clock, "AM") || strings.HasSuffix(clock, "PM")
	var hours, minutes int
	var seconds float64
	numbers := strings.TrimSpace(strings.TrimRight(clock, "AMP"))
	if n, _ := fmt.Sscanf(numbers+"|", "%2d:%2d:%g|", &hours, &minutes, &seconds); n < 3 {
		if n, err := fmt.Sscanf(numbers+"|", "%2d:%2d|", &hours, &minutes); n != 2 || err != nil {
			return 0, false
		}
	}
	if twelveHour {
		if hours < 1 || hours > 12 {
			return 0, false
		}
		if hours %= 12; strings.HasSuffix(clock, "PM") {
			hours += 12
		}
	}
	if hours < 0 || hours > 23 || minutes < 0 || minutes > 59 || !(seconds >= 0 && seconds < 61) {
		return 0, false
	}
	return (float64(3600*hours+60*minutes)+seconds)/86400 - offset, true
}

// daysFromCivil returns the days from 1970-01-01 to a Gregorian date. Years start in March, so that leap days come
// last. This is days_from_civil of Howard Hinnant's date algorithms.
func daysFromCivil(year, month, day int) int {
	if month <= 2 {
		year--
	}
	era := floorDiv(year, 400)
	yearOfEra := year - 400*era
	dayOfYear := (153*((month+9)%12)+2)/5 + day - 1
	return 146097*era + 365*yearOfEra + yearOfEra/4 - yearOfEra/100 + dayOfYear - 719468
}

// civilFromDays is the inverse of daysFromCivil.
func civilFromDays(days int) (year, month, day int) {
	days += 719468
	era := floorDiv(days, 146097)
	rest := days - 146097*era
	yearOfEra := (rest - rest/1460 + rest/36524 - rest/146096) / 365
	dayOfYear := rest - (365*yearOfEra + yearOfEra/4 - yearOfEra/100)
	m := (5*dayOfYear + 2) / 153
	year, month, day = yearOfEra+400*era, (m+2)%12+1, dayOfYear-(153*m+2)/5+1
	if month <= 2 {
		year++
	}
	return year, month, day
}

func floorDiv(a, b int) int {
	if a < 0 {
		return -((b - 1 - a) / b)
	}
	return a / b
}

// Text formats days since 1970 as an ISO date, with the time of day unless it is midnight.
func Text(days float64) string {
	seconds := int(math.Round(days * 86400))
	whole := floorDiv(seconds, 86400)
	year, month, day := civilFromDays(whole)
	text := fmt.Sprintf("%04d-%02d-%02d", year, month, day)
	if s := seconds - 86400*whole; s > 0 {
		text += fmt.Sprintf(" %02d:%02d:%02d", s/3600, s/60%60, s%60)
	}
	return text
}
