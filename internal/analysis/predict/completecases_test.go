package predict

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/dataset"
)

// TestCompleteRowsKeepTheirSpelling checks that the group label 1.10 keeps its spelling when earlier rows are dropped.
func TestCompleteRowsKeepTheirSpelling(t *testing.T) {
	a := dataset.Array{Shape: []int{2}, F64: []float64{1.1, 1.1}, Spelled: func() ([]string, error) { return []string{"1.1", "1.10"}, nil }}
	if got, err := (Complete{Rows: []int{1}, Of: 2}).take(a).Spelled(); err != nil || !slices.Equal(got, []string{"1.10"}) {
		t.Errorf("got %q, %v", got, err)
	}
}
