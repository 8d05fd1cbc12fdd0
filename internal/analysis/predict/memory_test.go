package predict

import (
	"encoding/binary"
	"runtime"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/freemem"
)

// TestDrawsBeyondMemory checks that draws which are not stored are refused before any is made.
func TestDrawsBeyondMemory(t *testing.T) {
	freeMemory = func(int64) int64 { return 16e9 }
	defer func() { freeMemory = freemem.For }()
	p := &predictor{from: store.Settings{Chains: 4, Draws: 1000}, sites: []store.Site{{Name: "y", Shape: []int{1_000_000}, DType: store.F64}}}
	if _, err := p.inMemory(t.Context(), modeldata.Model{}); err == nil || !strings.Contains(err.Error(), "4000 predictive draws take") {
		t.Errorf("error %v", err)
	}
}

// TestProbabilitiesOfCounts checks that a site gets a column for each of few values, and that many values are not all counted.
func TestProbabilitiesOfCounts(t *testing.T) {
	const rows = 5000
	site := store.Site{Name: "y", Shape: []int{rows}, DType: store.I32}
	for values, want := range map[int]int{maxCategories: maxCategories, maxCategories + 1: 0, rows: 0} {
		d := results.NewMemory(store.Run{Settings: store.Settings{Chains: 1, Draws: 1}, Schema: store.Schema{Sites: []store.Site{site}}})
		var draw []byte
		for row := range rows {
			draw = binary.LittleEndian.AppendUint32(draw, uint32(row%values))
		}
		if err := d.Append(&chain.Batch{Len: 1, Values: [][]byte{draw}}); err != nil {
			t.Fatal(err)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		columns, err := probabilities(t.Context(), d, site, nil)
		runtime.ReadMemStats(&after)
		if err != nil || len(columns) != want {
			t.Errorf("%d values: %d columns, want %d; error %v", values, len(columns), want, err)
		}
		const allColumns = 8 * rows * rows
		if bytes := after.TotalAlloc - before.TotalAlloc; bytes > allColumns/10 {
			t.Errorf("%d values: %d bytes allocated", values, bytes)
		}
	}
}
