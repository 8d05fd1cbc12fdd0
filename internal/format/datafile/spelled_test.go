package datafile

import (
	"slices"
	"testing"
)

// TestZeroHasOneSpelling checks that -0.0, which rounding produces, is not a group of its own.
func TestZeroHasOneSpelling(t *testing.T) {
	for name, text := range map[string]string{"d.csv": "g\n0.0\n-0.0\n-0.50\n", "d.json": `{"g": [0.0, -0.0, -0.50]}`} {
		cols, err := Parse(name, []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		got, err := cols.Get("g").Spellings()
		if want := []string{"0.0", "0.0", "-0.50"}; err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: spelled %q, %v, want %q", name, got, err, want)
		}
	}
}
