package simplify_test

import (
	"runtime"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestRepeatedIndexTakesNoMemory has the placeholder of a streamed factor.
func TestRepeatedIndexTakesNoMemory(t *testing.T) {
	const rows = 1 << 26
	f, err := tensor.Trace("f", tensor.F64, []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{3}}}, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[0].Take(tensor.In(v[0], tensor.Zeros(tensor.I32, rows)), 0).Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	simplify.Run(f)
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; used > rows {
		t.Errorf("%d bytes were allocated for %d rows", used, rows)
	}
}
