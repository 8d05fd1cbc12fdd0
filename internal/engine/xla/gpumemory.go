//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

// This file finds how much of a GPU's memory XLA can use. Its allocator's limit is a fraction of the total, whatever other
// processes hold, and PJRT has no call for the rest. So drey asks the CUDA driver.

import (
	"fmt"
	"math/bits"
	"runtime"
	"unsafe"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla/internal/dl"
)

// outsideAllocator is the free memory that XLA's allocator must leave, in bytes: for kernels' code, CUDA graphs and
// cuBLAS's handles. A resource bound.
const outsideAllocator = 512 << 20

// gpuBytes is the memory of one GPU.
type gpuBytes struct{ free, total uint64 }

// freeFraction returns the fraction of each GPU's memory that XLA may take: the wanted one, or less if less is free on one
// of them. GPUs of another size than the first are of another kind, and are not used.
func freeFraction(wanted float64, gpus []gpuBytes) (float64, error) {
	for i, g := range gpus {
		if g.total != gpus[0].total {
			continue
		}
		if g.free <= outsideAllocator {
			return 0, fmt.Errorf("%w: other processes hold all but %d MB of the %d MB of GPU %d: end them, or select other GPUs with CUDA_VISIBLE_DEVICES; "+
				"JAX takes memory only as it needs it with XLA_PYTHON_CLIENT_PREALLOCATE=false", engine.ErrOutOfMemory, g.free/1e6, g.total/1e6, i)
		}
		wanted = min(wanted, float64(g.free-outsideAllocator)/float64(g.total))
	}
	return wanted, nil
}

// regionBytes returns the memory that an allocation may take from a GPU. Without preallocation, XLA's allocator takes regions
// whose sizes are powers of two, and neither merges nor returns them (BFCAllocator::Extend). After a temporary of 33 GiB,
// a limit of 105 GiB is a region of 64 and room for one of 41, so no temporary of 65 fits.
func regionBytes(size int64) int64 {
	if size <= 0 {
		return 0
	}
	return 1 << bits.Len64(uint64(size-1))
}

// cudaDriver is the library of NVIDIA's driver, which the plugin loads by the same name.
var cudaDriver = "libcuda.so.1"

// findInDriver sets the addresses of the driver's functions, by name. It reports whether it has them all.
func findInDriver(functions map[string]*uintptr) bool {
	for name, fn := range functions {
		var err error
		if *fn, err = dl.Open(cudaDriver, name); err != nil {
			return false
		}
	}
	return true
}

// succeeded reports whether a function of the driver has returned CUDA_SUCCESS.
func succeeded(result uintptr) bool { return int32(result) == 0 }

// visibleMemory returns the memory of the GPUs that this process sees, in XLA's order. It ends at the first GPU for which the
// driver does not answer; the plugin makes the same calls next, and reports their error.
func visibleMemory() (gpus []gpuBytes) {
	var cuInit, count, get, retain, push, pop, info uintptr
	if !findInDriver(map[string]*uintptr{
		"cuInit": &cuInit, "cuDeviceGetCount": &count, "cuDeviceGet": &get, "cuDevicePrimaryCtxRetain": &retain,
		"cuCtxPushCurrent_v2": &push, "cuCtxPopCurrent_v2": &pop, "cuMemGetInfo_v2": &info,
	}) {
		return nil
	}
	out := new(struct {
		n, device int32
		context   uintptr
		gpuBytes
	})
	var pin runtime.Pinner // the address of total is passed as an integer
	pin.Pin(out)
	defer pin.Unpin()
	_ = dl.OnOneThread(func(call dl.Caller) { // findInDriver has had any error of the loader
		ok := func(fn uintptr, a unsafe.Pointer, b uintptr) bool { return succeeded(call(fn, a, b, 0)) }
		if !ok(cuInit, nil, 0) || !ok(count, unsafe.Pointer(&out.n), 0) {
			return
		}
		for i := range uintptr(out.n) {
			// The primary context is the one that XLA uses. It stays retained, so that it is made once and its memory is not free.
			if !ok(get, unsafe.Pointer(&out.device), i) || !ok(retain, unsafe.Pointer(&out.context), uintptr(out.device)) || !ok(push, dl.Pointer(out.context), 0) {
				return
			}
			known := ok(info, unsafe.Pointer(&out.free), uintptr(unsafe.Pointer(&out.total)))
			if !ok(pop, unsafe.Pointer(&out.context), 0) || !known {
				return
			}
			gpus = append(gpus, out.gpuBytes)
		}
	})
	return gpus
}
