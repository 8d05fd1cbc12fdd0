//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package pjrt

// This file reads buffers of the CPU plugin directly. PJRT_Buffer_ToHostBuffer hands each copy to a pool of spinning threads,
// so on a busy machine even a scalar waits for the scheduler.

import (
	"errors"
	"unsafe"

	"github.com/drey-sampler/drey/internal/engine/xla/internal/dl"
)

// isVector reports whether the order of the elements is the same for any order of the axes.
func (a *array) isVector() bool {
	long := 0
	for _, d := range a.dims {
		if d > 1 {
			long++
		}
	}
	return long <= 1
}

// readInPlace copies the memory of a buffer to dst, which has its size. It reports false if the buffer is on a device.
func (p Plugin) readInPlace(buffer uintptr, dst []byte) (done bool, _ error) {
	onCPU, err := p.of(p.api.bufferIsOnCPU, buffer)
	if err != nil || onCPU == 0 {
		return false, err
	}
	ready, err := p.of(p.api.bufferReadyEvent, buffer)
	if err != nil {
		return false, err
	}
	if err := p.finish(ready); err != nil {
		return false, err
	}
	if _, err := p.of(p.api.bufferIncreaseExternalReferences, buffer); err != nil { // keeps the address valid
		return false, err
	}
	address, err := p.of(p.api.bufferOpaqueDeviceMemoryPointer, buffer)
	if err == nil {
		copy(dst, unsafe.Slice((*byte)(dl.Pointer(address)), len(dst)))
	}
	_, released := p.of(p.api.bufferDecreaseExternalReferences, buffer)
	return true, errors.Join(err, released)
}
