package dates_test

import (
	"errors"
	"math"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/text/dates"
)

func TestDays(t *testing.T) {
	for day := -800000; day < 200000; day += 37 {
		at := time.Unix(int64(day)*86400, 0).UTC()
		if y := at.Year(); y < 1 {
			continue
		}
		text := at.Format(time.DateOnly)
		if got, err := dates.Days(text, ""); err != nil || got != float64(day) || dates.Text(got) != text {
			t.Fatalf("%s is day %v (%v) and %s, want %d", text, got, err, dates.Text(got), day)
		}
		for _, layout := range []string{"2.1.2006", "2006/01/02", "2 Jan 2006", "January 2, 2006", "02-Jan-2006", "2006-Jan-02"} {
			if got, err := dates.Days(at.Format(layout), ""); err != nil || got != float64(day) {
				t.Fatalf("%s is day %v (%v), want %d", at.Format(layout), got, err, day)
			}
		}
		for order, layout := range map[dates.Order]string{dates.DayMonth: "2/1/2006", dates.MonthDay: "1-2-2006"} {
			if got, err := dates.Days(at.Format(layout), order); err != nil || got != float64(day) {
				t.Fatalf("%s is day %v (%v), want %d", at.Format(layout), got, err, day)
			}
			if got, err := dates.Days(at.Format(layout), ""); err != nil && !errors.Is(err, dates.ErrAmbiguous) || err == nil && got != float64(day) {
				t.Fatalf("%s without an order is day %v (%v), want %d", at.Format(layout), got, err, day)
			}
		}
	}
	for text, want := range map[string]float64{
		"1970-01-02": 1, "2.1.1970": 1, "1970-01-01 06:00": 0.25, "1970-01-01T12:00:00Z": 0.5, "1969-12-31 23:59:59.5": -0.5 / 86400,
		"1970-02": 31, "Feb 1970": 31, "feb-1970": 31, "02/1970": 31, "1/31/1970": 30, "31/1/1970": 30, "1/1/1970 6:00 PM": 0.75, "1/1/1970 12:00 AM": 0, " 1 Jan 1970 ": 0,
		"Sept 1, 1970": 243, "31. Jänner 1970": 30, "1 Mrz 1970": 59, "1. März 1970": 59, "2 févr. 1970": 32, "1 juil. 1970": 181, "1 août 1970": 212, "1 de enero de 1970": 0,
		"2 gen 1970": 1, "1-Dez-1970": 334, "1 DÉC 1970": 334, "1 ott 1970": 273, "1/ago/1970": 212, "31 Jan 1970 06:00": 30.25, "1970-01-02 02:00:00+02:00": 1, "1970-01-02T06:00:00.000-0600": 1.5, "1970-01-02 01:30 +01": 1 + 0.5/24,
	} {
		if got, err := dates.Days(text, ""); err != nil || math.Abs(got-want) > 1e-9 {
			t.Errorf("%s: %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", "2024", "2023-02-29", "2024-13-01", "2024-01-01 25:00", "2024-01-01x", "12.5", "12.5000", "2024.5", "2024-01-01 10:00+2", "2024-01-01 10:00+02:70", "1/2024/3", "31/31/2024",
		"1/2/24", "1 jui 1970", "Jan", "Jan Feb 2024", "Mayor 2024", "13:00 PM", "1/31/2024 13:00 PM", "-", "2024 2025",
	} {
		if got, err := dates.Days(text, ""); err == nil {
			t.Errorf("%q was read as day %v", text, got)
		}
	}
	if _, err := dates.Days("1/2/2024", ""); !errors.Is(err, dates.ErrAmbiguous) {
		t.Error(err)
	}
	if got := dates.Text(0.25); got != "1970-01-01 06:00:00" {
		t.Error(got)
	}
}

// TestNumbers checks that a time converts to exactly the same day value from any unit and from text.
func TestNumbers(t *testing.T) {
	for _, at := range []time.Time{time.Date(2024, 3, 31, 14, 5, 30, 0, time.UTC), time.Date(1960, 1, 2, 0, 0, 1, 0, time.UTC), time.Date(2200, 12, 31, 23, 0, 0, 0, time.UTC)} {
		want, err := dates.Days(at.Format(time.DateTime), "")
		if err != nil {
			t.Fatal(err)
		}
		for name, x := range map[string]int64{"seconds": at.Unix(), "milliseconds": at.UnixMilli(), "microseconds": at.UnixMicro()} {
			if u := dates.InferUnit(math.Abs(float64(x))); u.Name != name || u.Days(float64(x)) != want {
				t.Errorf("%d %s since 1970 are %v days of %s, want %v", x, name, u.Days(float64(x)), u.Name, want)
			}
		}
		if u := dates.InferUnit(math.Abs(want)); u.Days(want) != want {
			t.Errorf("%v days are %v", want, u.Days(want))
		}
	}
	if u := dates.InferUnit(1711843200e9); u.Days(1711843200e9) != 19813 {
		t.Errorf("nanoseconds are taken for %s", u.Name)
	}
}

func TestOrderOf(t *testing.T) {
	for _, c := range []struct {
		column []string
		want   dates.Order
	}{
		{[]string{"3/4/2024", "31/3/2024", ""}, dates.DayMonth}, {[]string{"3/4/2024", "2024-03-31", "3/31/2024"}, dates.MonthDay},
		{[]string{"3/4/2024", "5/5/2024"}, ""}, {[]string{"31/3/2024", "3/4/2024", "3/31/2024"}, ""}, {nil, ""},
	} {
		if got := dates.InferOrder(c.column); got != c.want {
			t.Errorf("%q: %q, want %q", c.column, got, c.want)
		}
	}
}

// TestShort checks that a column of two-digit years is read if it is unambiguous.
func TestShort(t *testing.T) {
	for _, c := range []struct {
		column []string
		order  dates.Order
		want   string // of the first one, "" for none
	}{
		{[]string{"1.3.24", "", "5.6.99"}, "", "2024-03-01"},
		{[]string{"1/2/24", "31/3/24"}, "", "2024-02-01"},
		{[]string{"1/2/24", "3/31/24"}, "", "2024-01-02"},
		{[]string{"1/2/24", "3/4/24"}, "", ""},
		{[]string{"1/2/24", "3/4/24"}, dates.DayMonth, "2024-02-01"},
		{[]string{"1/2/24", "3/4/24"}, dates.MonthDay, "2024-01-02"},
		{[]string{"5/5/24"}, "", "2024-05-05"},
		{[]string{"1/2/24", "31/3/2024"}, "", "2024-02-01"},
		{[]string{"24-02-01", "24-03-31"}, "", "2024-02-01"},
		{[]string{"01-02-24", "31-03-24"}, "", "2024-02-01"},
		{[]string{"11-02-24", "12-03-24"}, "", ""},
		{[]string{"12-Mar-24 06:00", "1-Dez-23"}, "", "2024-03-12 06:00:00"},
		{[]string{"Mar 12, 24"}, "", "2024-03-12"},
		{[]string{"1.3.24", "1.3.45"}, "", ""}, // 1945 or 2045?
		{[]string{"1.3.24", "soon"}, "", ""},
		{[]string{"30.2.24"}, "", ""},
		{[]string{"1.2.3"}, "", ""},
	} {
		got, ok := dates.TwoDigitYears(c.column, c.order)
		if ok != (c.want != "") || ok && dates.Text(got[0]) != c.want {
			t.Errorf("%q, %s: %v, %v; want %q", c.column, c.order, got, ok, c.want)
		}
	}
}
