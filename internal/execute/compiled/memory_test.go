package compiled

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestOpenChecksMemory: a session of 80 MB is refused in 79 MB and opens in 81.
func TestOpenChecksMemory(t *testing.T) {
	defer func() { freeMemory = freemem.For }()
	in := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{10_000_000}}}
	f, err := tensor.Trace("sum", tensor.F64, in, func(x []tensor.Value) []tensor.Value { return []tensor.Value{x[0].Sum()} })
	if err != nil {
		t.Fatal(err)
	}
	freeMemory = func(int64) int64 { return 79e6 }
	if _, err := Open(wasm.Engine{}, f, nil); err == nil || !strings.HasPrefix(err.Error(), "evaluating this model takes 80") {
		t.Errorf("in 79 MB: %v", err)
	}
	freeMemory = func(int64) int64 { return 81e6 }
	s, err := Open(wasm.Engine{}, f, nil)
	if err != nil {
		t.Fatalf("in 81 MB: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
