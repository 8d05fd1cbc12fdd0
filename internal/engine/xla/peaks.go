//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

// This file asks the CUDA driver how fast a GPU is at best. That needs neither the plugin nor a context, and no clock.

import (
	"unsafe"

	"github.com/drey-sampler/drey/internal/engine/xla/internal/dl"
)

// The values of CUdevice_attribute in cuda.h.
const (
	clockKilohertz       = 13
	multiprocessors      = 16
	memoryClockKilohertz = 36
	memoryBusBits        = 37
	capabilityMajor      = 75
	capabilityMinor      = 76
	f32PerF64            = 87
)

// GPUPeaks returns the peak rates of the first GPU that this process sees. ok is false if the driver does not report them.
func GPUPeaks() (_ Peaks, ok bool) {
	a := gpuAttributes(clockKilohertz, multiprocessors, memoryClockKilohertz, memoryBusBits, capabilityMajor, capabilityMinor, f32PerF64)
	lanes := 128.0 // of a multiprocessor; before compute capability 8.6, half as many
	if 10*int(a[capabilityMajor])+int(a[capabilityMinor]) < 86 {
		lanes = 64
	}
	f32 := a[multiprocessors] * lanes * 1e3 * a[clockKilohertz]
	bytes := 2 * 1e3 * a[memoryClockKilohertz] * a[memoryBusBits] / 8 // two transfers in each cycle
	if f32 <= 0 || bytes <= 0 || a[f32PerF64] <= 0 {
		return Peaks{}, false
	}
	return Peaks{F32: f32, F64: f32 / a[f32PerF64], Bytes: bytes}, true
}

// gpuAttributes returns those attributes of the first GPU for which the driver answers.
func gpuAttributes(attributes ...uintptr) map[uintptr]float64 {
	var cuInit, get, attribute uintptr
	if !findInDriver(map[string]*uintptr{"cuInit": &cuInit, "cuDeviceGet": &get, "cuDeviceGetAttribute": &attribute}) {
		return nil
	}
	found := map[uintptr]float64{}
	out := new(struct{ device, value int32 })
	_ = dl.OnOneThread(func(call dl.Caller) { // findInDriver has had any error of the loader
		if !succeeded(call(cuInit, nil, 0, 0)) || !succeeded(call(get, unsafe.Pointer(&out.device), 0, 0)) {
			return
		}
		for _, a := range attributes {
			if succeeded(call(attribute, unsafe.Pointer(&out.value), a, uintptr(out.device))) {
				found[a] = float64(out.value)
			}
		}
	})
	return found
}
