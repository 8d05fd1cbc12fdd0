package reduce

import "testing"

// TestMostlyDistinct checks that sampling detects all-distinct rows, and never does so if half of the rows are
// duplicates, wherever those are.
func TestMostlyDistinct(t *testing.T) {
	const rows = 20_000
	for name, c := range map[string]struct {
		kind func(i int) int
		want bool
	}{
		"all differ":     {func(i int) int { return i }, true},
		"neighbours":     {func(i int) int { return i / 2 }, false},
		"a second half":  {func(i int) int { return i % (rows / 2) }, false},
		"from both ends": {func(i int) int { return min(i, rows-1-i) }, false},
		"few kinds":      {func(i int) int { return i % 7 }, false},
	} {
		same, kinds := make([]uint64, rows), make([]uint64, 2*rows)
		for i := range rows {
			kinds[2*i+1] = uint64(c.kind(i))
		}
		got := mostlyDistinct(rows, [][]uint64{same, kinds})
		if got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
