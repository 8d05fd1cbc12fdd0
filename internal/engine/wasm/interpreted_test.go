package wasm_test

import (
	"runtime"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
)

func TestInterpreted(t *testing.T) {
	compiles := slices.Contains([]string{"amd64", "arm64"}, runtime.GOARCH)
	if wasm.Interpreted() == compiles {
		t.Errorf("on %s programs are interpreted: %v", runtime.GOARCH, !compiles)
	}
}
