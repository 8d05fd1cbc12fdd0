package dataset

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/text/dates"
)

// days converts dates to days since 1970 and returns a note on how they were interpreted. Numbers are taken as days,
// unless they look like 20240331 or like Unix times in seconds or milliseconds. Missing dates become NaN.
func (f *Field) days(r *raw) (note string, err error) {
	name, order := f.Name, f.Scaling.DateOrder
	if r.texts == nil && !r.compactDates() {
		return r.sinceEpoch(name), nil
	}
	x := make([]float64, r.size())
	for i := range x {
		text, known := r.dateAt(i)
		if !known {
			x[i] = math.NaN()
			continue
		}
		x[i], err = dates.Days(text, order)
		if errors.Is(err, dates.ErrAmbiguous) {
			if order = dates.InferOrder(r.texts); order != "" { // from the rest of the column
				note = fmt.Sprintf("data %q: dates such as %q are taken for %s/year, as others in the column are", name, text, order)
				x[i], err = dates.Days(text, order)
			}
		}
		if errors.Is(err, dates.ErrNotDate) && r.texts != nil {
			if short, ok := dates.TwoDigitYears(r.texts, order); ok {
				x, note = short, fmt.Sprintf("data %q: dates such as %q are taken for %s", name, text, dates.Text(short[i]))
				break
			}
		}
		if errors.Is(err, dates.ErrAmbiguous) {
			remedy := "write the year first, as in 2024-03-31"
			if f.Tagged {
				remedy = fmt.Sprintf("let the field's tag say date=%s or date=%s", dates.DayMonth, dates.MonthDay)
			}
			return "", fmt.Errorf("data %q: %s is %q, and either number can be the month: %s", name, r.where(name, i), text, remedy)
		} else if err != nil {
			return "", fmt.Errorf("data %q: %s is %q, want a date such as 2024-03-31", name, r.where(name, i), text)
		}
	}
	r.floats, r.ints, r.texts, r.own = x, nil, nil, true
	return note, nil
}

// areDates reports whether texts are dates, judging by the first non-empty one.
func areDates(texts []string) bool {
	i := slices.IndexFunc(texts, func(text string) bool { return text != "" })
	if i < 0 {
		return true
	}
	_, err := dates.Days(texts[i], dates.DayMonth)
	_, other := dates.Days(texts[i], dates.MonthDay)
	return err == nil || other == nil
}

// dateAt returns the text of a date, false where it is missing.
func (r *raw) dateAt(i int) (text string, known bool) {
	if r.texts != nil {
		return r.texts[i], r.texts[i] != ""
	}
	n := r.at(i)
	return fmt.Sprintf("%04d-%02d-%02d", int(n)/10000, int(n)/100%100, int(n)%100), n == n
}

// compactDates reports whether the numbers are dates like 20240331, which as days would be in the year 57,000.
func (r *raw) compactDates() bool {
	known := 0
	for i := range r.size() {
		switch n := r.at(i); {
		case n != n:
		case n < 1e7 || n >= 1e8 || n != math.Trunc(n):
			return false
		default:
			known++
		}
	}
	return known > 0
}

// sinceEpoch converts Unix times in a smaller unit to days, and returns a note if it did.
func (r *raw) sinceEpoch(name string) (note string) {
	size, at := 0.0, 0
	for i := range r.size() {
		if x := math.Abs(r.at(i)); x > size {
			size, at = x, i
		}
	}
	u := dates.InferUnit(size)
	if u.PerDay == 1 {
		return ""
	}
	note = fmt.Sprintf("data %q are taken for %s since 1970: %.0f is %s", name, u.Name, r.at(at), dates.Text(u.Days(r.at(at))))
	x := make([]float64, r.size())
	for i := range x {
		x[i] = u.Days(r.at(i))
	}
	r.floats, r.ints, r.own = x, nil, true
	return note
}

// counted reports whether a column has dates that are counted from the first day.
func (w Scaling) counted() bool { return w == Scaling{Date: true, DateOrder: w.DateOrder} }

// firstDay returns the earliest date in the columns that count from it, or 0 if there are none. New rows reuse the
// origin of the training data.
func firstDay(fields []Field, raws map[string]*raw) float64 {
	first := math.Inf(1)
	for _, f := range fields {
		r := raws[f.Name]
		if r == nil || !f.Scaling.counted() {
			continue
		}
		for _, t := range []*Transform{r.done, r.as} {
			if t != nil && len(t.Shift) > 0 {
				return t.Shift[0]
			}
		}
		first = min(first, r.firstDay())
	}
	if math.IsInf(first, 1) {
		return 0
	}
	return first
}

// firstDay returns the earliest non-missing day, or infinity if there is none.
func (r *raw) firstDay() float64 {
	first := math.Inf(1)
	for i := range r.size() {
		if day := r.at(i); day < first {
			first = day
		}
	}
	return first
}
