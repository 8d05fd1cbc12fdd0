package forecast

import (
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/text/dates"
)

// daysOf returns dates as days since 1970.
func daysOf(t *testing.T, texts string) (out []float64) {
	t.Helper()
	for _, text := range strings.Fields(texts) {
		day, err := dates.Days(text, "")
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, day)
	}
	return out
}

// TestNextTimes: later dates keep the step of the data.
func TestNextTimes(t *testing.T) {
	for _, c := range []struct{ known, want string }{
		{"2026-12-30 2026-12-31", "2027-01-01 2027-01-02 2027-01-03"},
		{"2026-12-31", "2027-01-01 2027-01-02 2027-01-03"},
		{"2026-12-21 2026-12-14 2026-12-07", "2026-12-28 2027-01-04 2027-01-11"},
		{"2026-09-30 2026-10-31 2026-11-30", "2026-12-31 2027-01-31 2027-02-28"},
		{"2026-10-01 2026-11-01 2026-12-01", "2027-01-01 2027-02-01 2027-03-01"},
		{"2025-10-15 2026-01-15 2026-04-15", "2026-07-15 2026-10-15 2027-01-15"},
		{"2022-01-01 2023-01-01 2024-01-01", "2025-01-01 2026-01-01 2027-01-01"},
		{"2026-12-07 2026-12-08 2026-12-09 2026-12-10 2026-12-11 2026-12-14 2026-12-15 2026-12-16 2026-12-17 2026-12-18", "2026-12-21 2026-12-22 2026-12-23"}, // no weekends
	} {
		var got []string
		for _, day := range nextTimes(daysOf(t, c.known), true, 3) {
			got = append(got, dates.Text(day))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s continue with %v, want %s", c.known, got, c.want)
		}
	}
	if got := nextTimes([]float64{1990, 1992, 1994}, false, 2); !slices.Equal(got, []float64{1996, 1998}) {
		t.Errorf("years continue with %v", got)
	}
}

// TestExtrapolate: only periodic and evenly spaced columns are continued.
func TestExtrapolate(t *testing.T) {
	for want, col := range map[string]datafile.Column{
		"7 7 7":       {F64: []float64{7, 7, 7, 7}},
		"5 6 7":       {F64: []float64{1, 2, 3, 4}},
		"0.5 0.6 0.7": {F64: []float64{0.1, 0.2, 0.3, 0.4}},
		"1 0 1":       {F64: []float64{1, 0, 1, 0}},
		"Mon Tue Mon": {I64: []int64{0, 1, 0, 1}, Groups: []string{"Mon", "Tue"}},
		"":            {F64: []float64{3, 1, 4, 1}},
	} {
		col.Name, col.Shape = "x", []int{4}
		if got := strings.Join(extrapolate(&col, []int{0, 1, 2, 3}, false, 3), " "); got != want {
			t.Errorf("%v%v continue with %q, want %q", col.F64, col.I64, got, want)
		}
	}
}
