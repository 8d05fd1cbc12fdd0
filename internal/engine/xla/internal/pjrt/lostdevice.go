//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package pjrt

// This file recognises the errors that ruin a CUDA context. PJRT gives them all the code INTERNAL, so only their text tells.

import (
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/engine"
)

// stickyErrors are the errors after which, says cuda.h of CUDA 13.5, "the process must be terminated and relaunched", or the
// context "cannot be used anymore". The last two are faults of the hardware, of which it does not say so.
var stickyErrors = []struct{ driver, runtime string }{
	{"CONTAINED", "Contained"},
	{"ILLEGAL_ADDRESS", "IllegalAddress"},
	{"LAUNCH_TIMEOUT", "LaunchTimeout"},
	{"ASSERT", "Assert"},
	{"HARDWARE_STACK_ERROR", "HardwareStackError"},
	{"ILLEGAL_INSTRUCTION", "IllegalInstruction"},
	{"MISALIGNED_ADDRESS", "MisalignedAddress"},
	{"INVALID_ADDRESS_SPACE", "InvalidAddressSpace"},
	{"INVALID_PC", "InvalidPc"},
	{"LAUNCH_FAILED", "LaunchFailure"},
	{"TENSOR_MEMORY_LEAK", "TensorMemoryLeak"},
	{"MPS_CLIENT_TERMINATED", "MpsClientTerminated"},
	{"EXTERNAL_DEVICE", "ExternalDevice"},
	{"ECC_UNCORRECTABLE", "ECCUncorrectable"},
	{"NVLINK_UNCORRECTABLE", "NvlinkUncorrectable"},
}

// isSticky reports whether a plugin's message names one of stickyErrors. XLA prints the name that cuGetErrorName or
// cudaGetErrorName gives (xla/stream_executor/cuda/cuda_status.cc).
func isSticky(message string) bool {
	var names []string
	for _, e := range stickyErrors {
		names = append(names, "CUDA_ERROR_"+e.driver, "cudaError"+e.runtime)
	}
	return regexp.MustCompile(`\b(` + strings.Join(names, "|") + `)\b`).MatchString(message)
}

// loss is the first sticky error of a plugin. What follows one need not name it: a failed allocation reads as a lack of
// memory, and a failed product as an error of cuBLAS. The zero value is none.
type loss struct {
	first atomic.Pointer[error]
}

// earlier returns the error for a call after the loss, or nil if there has been none.
func (l *loss) earlier() error {
	if first := l.first.Load(); first != nil {
		return &engine.DeviceLostError{Err: *first, Earlier: true}
	}
	return nil
}

// classify returns an engine.DeviceLostError if a call's error is sticky or follows one that was, and otherwise err.
func (l *loss) classify(err error) error {
	if isSticky(err.Error()) && l.first.CompareAndSwap(nil, &err) {
		return &engine.DeviceLostError{Err: err}
	}
	if lost := l.earlier(); lost != nil {
		return lost
	}
	return err
}
