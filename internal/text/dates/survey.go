package dates

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/numeral"
)

// Survey infers from all cells of a column whether they are dates, and in which format. It keeps only counts, maxima
// and disjunctions, so its answers depend neither on the order of the cells nor on how they are split into parts.
// The zero value has seen no cell.
type Survey struct {
	texts   int // not empty
	dates   int // texts that are a date in some order
	short   int // dates with a two-digit year
	months  int // dates of two numbers, such as 2024-03
	seasons int // texts for which IsSeason holds

	misfit [len(orders)]bool              // some date does not fit this order
	differ [len(orders)][len(orders)]bool // some date is another one in each of two orders

	numbers int     // not NaN
	compact int     // numbers such as 20240331
	largest float64 // absolute value
}

// SurveyOf returns the survey of a column of text.
func SurveyOf(column []string) *Survey {
	s := new(Survey)
	for _, text := range column {
		s.AddText(text)
	}
	return s
}

// AreDates is SurveyOf(column).AreDates(), but returns at the first text that is no date.
func AreDates(column []string) bool {
	var s Survey
	for _, text := range column {
		if s.AddText(text); s.dates < s.texts {
			break
		}
	}
	return s.AreDates()
}

// AddText adds a cell. An empty one is missing.
func (s *Survey) AddText(text string) {
	if text == "" {
		return
	}
	s.texts++
	if IsSeason(text) {
		s.seasons++
	}
	r, short := readingsOf(text)
	if r.distinct() == nil {
		return
	}
	s.dates++
	if short {
		s.short++
	}
	if len(strings.Trim(text, digits)) == 1 {
		s.months++
	}
	for k, days := range r {
		s.misfit[k] = s.misfit[k] || math.IsNaN(days)
		for l, other := range r {
			s.differ[k][l] = s.differ[k][l] || days != other
		}
	}
}

// AddNumber adds a numeric cell. NaN is missing.
func (s *Survey) AddNumber(x float64) {
	if math.IsNaN(x) {
		return
	}
	s.numbers++
	s.largest = max(s.largest, math.Abs(x))
	if isCompact(x) {
		s.compact++
	}
}

// AreDates reports whether there are texts, and each is a date in some order.
func (s *Survey) AreDates() bool { return s.texts > 0 && s.dates == s.texts }

// MayBeLabels reports whether all dates have a form that identifiers have too: 1001-2, 1.2.10.
func (s *Survey) MayBeLabels() bool { return s.short+s.months == s.dates }

// LikelyLabels reports whether texts that could be dates are more likely categories: seasons, which as months would be
// exactly 13 apart, or triples of short numbers in which no single order fits.
func (s *Survey) LikelyLabels() bool {
	return s.seasons == s.texts || (s.short == s.dates && s.fitting() == nil)
}

// IsSeason reports whether a text names two consecutive years, as 2008/09 and 2016-17 do.
func IsSeason(text string) bool {
	if len(text) != len("2008/09") || !numeral.IsDigits(text[:4]) || (text[4] != '/' && text[4] != '-') {
		return false
	}
	return twoDigits(text[5:]) == (twoDigits(text[2:4])+1)%100
}

// fitting returns the orders that fit all dates, or nil if two of them disagree on some date.
func (s *Survey) fitting() (all []Format) {
	first := slices.Index(s.misfit[:], false)
	for k, order := range orders {
		if s.misfit[k] {
			continue
		}
		if s.differ[first][k] {
			return nil
		}
		all = append(all, order)
	}
	return all
}

// Format returns the format of the column. If its dates settle no order, that is Unambiguous, which fails to parse
// those that need one.
func (s *Survey) Format() Format {
	switch {
	case s.texts > 0 || s.numbers == 0:
		if all := s.fitting(); all != nil && (s.misfit[0] || s.misfit[1]) {
			return all[0]
		}
		return Unambiguous
	case s.compact == s.numbers:
		return Compact
	}
	return Format(InferUnit(s.largest).Name)
}

// FormatAfter returns the format of new rows of a column that had the format fitted, and dates around the day origin.
// A few rows seldom settle a format, so they keep that one unless they contradict it. Numbers do so if they are nearer
// to the origin in their own format.
func (s *Survey) FormatAfter(fitted Format, origin float64) Format {
	own := s.Format()
	if s.texts > 0 {
		if k := slices.Index(orders[:], fitted); k >= 0 && !s.misfit[k] && !s.needsNoOrder() {
			return fitted
		}
		return own
	}
	days, fits := fitted.Convert(s.largest)
	ownDays, ownFits := own.Convert(s.largest)
	if !fits || (ownFits && math.Abs(ownDays-origin) < math.Abs(days-origin)) {
		return own
	}
	return fitted
}

func (s *Survey) needsNoOrder() bool { return len(s.fitting()) == len(orders) }
