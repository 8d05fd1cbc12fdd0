package fitted

import (
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/store"
)

// TestAxis: the columns of a matrix are found by index and by label.
func TestAxis(t *testing.T) {
	table := &Table{Info: &store.Run{}, Columns: datafile.Columns{
		{Name: "y", Shape: []int{2}, F64: []float64{7, 8}},
		{Name: "x", Shape: []int{2, 3}, F64: []float64{1, 2, 3, 4, 5, 6}},
	}}
	table.Info.Schema.Sites = []store.Site{
		{Name: "b", Shape: []int{3}, Dims: []string{"x"}, Coords: map[string][]string{"x": {"age", "spend", "y"}}},
	}
	for name, want := range map[string][]float64{
		"y": {7, 8}, "spend": {2, 5}, "x[spend]": {2, 5}, "x[y]": {3, 6}, "x[0]": {1, 4}, "row": {0, 1},
	} {
		if got, err := table.Axis(name); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s is %v, %v, want %v", name, got, err, want)
		}
	}
	for name, want := range map[string]string{
		"x": "name one column of it, as in 'x[0]'", "x[3]": "numbered 0 to 2", "z": `column is named "z"`, "x[z]": `no column "x[z]"`,
	} {
		if _, err := table.Axis(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", name, err, want)
		}
	}
}
