//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package pjrt

import (
	"errors"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
)

// TestSticky has messages in the forms of XLA's cuda_status.cc. The first is from jax-ml/jax issue 25002.
func TestSticky(t *testing.T) {
	for message, want := range map[string]bool{
		"Failed to retrieve branch_index value on stream 0x5583cca477e0: CUDA error: Could not synchronize CUDA stream: " +
			"CUDA_ERROR_ILLEGAL_ADDRESS: an illegal memory access was encountered.": true,
		"CUDA error: Failed to launch CUDA kernel: fusion: CUDA_ERROR_LAUNCH_FAILED: unspecified launch failure": true,
		"CUDA error: : CUDA_ERROR_ECC_UNCORRECTABLE":                                                             true,
		"CUDA Runtime error: : cudaErrorMisalignedAddress: misaligned address":                                   true,
		"CUDA error: : CUDA_ERROR_LAUNCH_OUT_OF_RESOURCES: too many resources requested for launch":              false,
		"CUDA error: : CUDA_ERROR_INVALID_PTX: a PTX JIT compilation failed":                                     false,
		": CUDA_ERROR_OUT_OF_MEMORY: out of memory":                                                              false,
		"Out of memory while trying to allocate 1024 bytes.":                                                     false,
	} {
		if got := isSticky(message); got != want {
			t.Errorf("%q: sticky is %t, want %t", message, got, want)
		}
	}
}

// TestLossHidesShortage checks that an allocation that fails after the loss does not ask for a smaller program.
func TestLossHidesShortage(t *testing.T) {
	var l loss
	shortage := exhausted{errors.New("Out of memory")}
	if err := l.classify(shortage); !errors.Is(err, engine.ErrOutOfMemory) || l.earlier() != nil {
		t.Errorf("before the loss: %v", err)
	}
	for _, err := range []error{exhausted{errors.New("Out of memory: CUDA_ERROR_ILLEGAL_ADDRESS")}, shortage} {
		if err := l.classify(err); errors.Is(err, engine.ErrOutOfMemory) || !strings.Contains(err.Error(), "ILLEGAL_ADDRESS") {
			t.Errorf("after the loss: %v", err)
		}
	}
}

// TestLostPlugin makes the CPU plugin print a sticky error, as the name of an operation that it lacks.
func TestLostPlugin(t *testing.T) {
	c := client(t)
	c.plugin.loss = new(loss) // other tests share the plugin
	compile := func(module string) (*engine.DeviceLostError, bool) {
		_, err := c.Compile([]byte(module), CompileOptions())
		return errors.AsType[*engine.DeviceLostError](err)
	}
	if lost, ok := compile("no module"); ok {
		t.Fatalf("a syntax error: %v", lost)
	}
	if lost, ok := compile(strings.Replace(addThree, "stablehlo.add", "CUDA_ERROR_ILLEGAL_ADDRESS", 1)); !ok || lost.Earlier {
		t.Fatalf("the first sticky error: %+v", lost)
	}
	if lost, ok := compile(addThree); !ok || !lost.Earlier || !strings.Contains(lost.Error(), "CUDA_ERROR_ILLEGAL_ADDRESS") {
		t.Errorf("the next call: %+v", lost)
	}
}
