// Package dates reads dates as tables have them. Package time, which could do a part of it, is kept out of what decides results, as it has clocks.
package dates

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Order says which number of 3/4/2024 is the month. Without one, the numbers themselves have to tell.
type Order string

// The orders, as people write them.
const (
	DayMonth Order = "day/month"
	MonthDay Order = "month/day"
)

// Errors of Days.
var (
	ErrNone  = errors.New("not a date")
	ErrOrder = errors.New("a date in either order")
)

// Days returns the days from 1970 to a date, with a time of the day or without: 2024-03-31, 31.3.2024, 3/31/2024, 31 Mar 2024,
// also with the month in another language. Without a day it is
// the first one of the month: 2024-03, March 2024. A time with its distance from UTC, 14:05+02:00, is that in UTC.
func Days(text string, order Order) (float64, error) {
	date, clock := cut(text)
	y, m, d, err := parts(date, order)
	if err != nil {
		return 0, err
	}
	since, ok := days(y, m, d, clock)
	if !ok {
		return 0, ErrNone
	}
	return since, nil
}

// days is false of what is no date, such as 30 February, or no time of the day.
func days(year, month, day int, clock string) (since float64, ok bool) {
	whole := civil(year, month, day)
	if y, m, d := dateOf(whole); y != year || m != month || d != day {
		return 0, false
	}
	of, ok := ofDay(clock)
	return float64(whole) + of, ok
}

// cut parts a date from its time of the day.
func cut(text string) (date, clock string) {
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

// wordsOf returns the parts of a date, without what stands between them in Spanish: 31 de marzo de 2024.
func wordsOf(date string) []string {
	words := strings.FieldsFunc(date, func(r rune) bool { return strings.ContainsRune("-/., ", r) })
	return slices.DeleteFunc(words, func(w string) bool { return w == "de" || w == "del" })
}

// parts returns the year, the month and the day of a date without a time.
func parts(date string, order Order) (year, month, day int, err error) {
	words := wordsOf(date)
	if len(words) < 2 || len(words) > 3 {
		return 0, 0, 0, ErrNone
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
			return 0, 0, 0, ErrNone
		case len(w) == 4 && years < 0:
			years, year = i, int(n)
		case len(w) <= 2:
			numbers = append(numbers, int(n))
		default:
			return 0, 0, 0, ErrNone
		}
	}
	dotted := strings.Contains(date, ".")
	switch {
	case years != 0 && years != len(words)-1:
		return 0, 0, 0, ErrNone
	case named > 0:
		return year, named, append(numbers, 1)[0], nil
	case len(numbers) == 1 && dotted: // a number
		return 0, 0, 0, ErrNone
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
	return 0, 0, 0, ErrOrder
}

// IsClock reports whether a text is a time of the day without a date: 14:05, 2:05 PM.
func IsClock(text string) bool {
	_, ok := ofDay(strings.TrimSpace(text))
	return ok && strings.Contains(text, ":")
}

// inUTC parts a time of the day from what it is ahead of UTC, in days: 14:05+02:00, 14:05 -0500, 14:05+02, 14:05Z.
func inUTC(clock string) (local string, ahead float64, ok bool) {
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
	ahead = float64(60*(n/100)+n%100) / 1440
	if clock[at] == '-' {
		ahead = -ahead
	}
	return strings.TrimSpace(clock[:at]), ahead, true
}

// ofDay returns the part of the day that has passed at a time such as 14:05, 14:05:30.5Z or 2:05 PM; 0 without one.
func ofDay(clock string) (float64, bool) {
	if clock == "" {
		return 0, true
	}
	clock, ahead, ok := inUTC(clock)
	if !ok {
		return 0, false
	}
	clock = strings.ToUpper(clock)
	half := strings.HasSuffix(clock, "AM") || strings.HasSuffix(clock, "PM")
	var hours, minutes int
	var seconds float64
	numbers := strings.TrimSpace(strings.TrimRight(clock, "AMP"))
	if n, _ := fmt.Sscanf(numbers+"|", "%2d:%2d:%g|", &hours, &minutes, &seconds); n < 3 {
		if n, err := fmt.Sscanf(numbers+"|", "%2d:%2d|", &hours, &minutes); n != 2 || err != nil {
			return 0, false
		}
	}
	if half {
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
	return (float64(3600*hours+60*minutes)+seconds)/86400 - ahead, true
}

// civil returns the days from 1970-01-01 to a date of the Gregorian calendar. Years are counted from March, so that leap days come last.
func civil(year, month, day int) int {
	if month <= 2 {
		year--
	}
	era := floorDiv(year, 400)
	ofEra := year - 400*era
	ofYear := (153*((month+9)%12)+2)/5 + day - 1
	return 146097*era + 365*ofEra + ofEra/4 - ofEra/100 + ofYear - 719468
}

// dateOf is the inverse of civil.
func dateOf(days int) (year, month, day int) {
	days += 719468
	era := floorDiv(days, 146097)
	rest := days - 146097*era
	ofEra := (rest - rest/1460 + rest/36524 - rest/146096) / 365
	ofYear := rest - (365*ofEra + ofEra/4 - ofEra/100)
	m := (5*ofYear + 2) / 153
	year, month, day = ofEra+400*era, (m+2)%12+1, ofYear-(153*m+2)/5+1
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

// Text writes days since 1970 as a date, with the time of the day where it is not midnight.
func Text(days float64) string {
	seconds := int(math.Round(days * 86400))
	whole := floorDiv(seconds, 86400)
	year, month, day := dateOf(whole)
	text := fmt.Sprintf("%04d-%02d-%02d", year, month, day)
	if s := seconds - 86400*whole; s > 0 {
		text += fmt.Sprintf(" %02d:%02d:%02d", s/3600, s/60%60, s%60)
	}
	return text
}
