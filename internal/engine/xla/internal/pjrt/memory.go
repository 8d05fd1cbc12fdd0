//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package pjrt

import (
	"strings"
	"unsafe"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla/internal/dl"
)

// Memory is the compiler's plan for one execution of a program, in bytes of device memory (xla::CompiledMemoryStats).
type Memory struct {
	Code      int64 // machine code and constants, which executions share
	Arguments int64
	Outputs   int64
	Aliased   int64 // outputs that overwrite donated arguments, and are counted in both
	Temporary int64
}

// Bytes returns the memory that one execution needs, without the code.
func (m Memory) Bytes() int64 { return m.Arguments + m.Outputs - m.Aliased + m.Temporary }

// compiledMemoryArgs is PJRT_Executable_GetCompiledMemoryStats_Args.
type compiledMemoryArgs struct {
	head
	executable uintptr
	device     Memory // out
	host       Memory // out
	peak       int64  // out
	later
}

// Memory returns the program's planned memory.
func (x *Executable) Memory() (Memory, error) {
	p := x.client.plugin
	inner, err := p.of(p.api.loadedExecutableGetExecutable, x.x)
	if err != nil {
		return Memory{}, err
	}
	m, err := p.plannedMemory(inner)
	if _, other := p.of(p.api.executableDestroy, inner); err == nil {
		err = other
	}
	return m, err
}

// plannedMemory returns the planned memory of a PJRT_Executable, which need not be loaded on a device.
func (p Plugin) plannedMemory(executable uintptr) (Memory, error) {
	args := compiledMemoryArgs{head: headOf[compiledMemoryArgs](), executable: executable}
	err := p.call(p.api.executableGetCompiledMemoryStats, unsafe.Pointer(&args))
	return args.device, err
}

// optional is a statistic that a device may not have.
type optional struct {
	value int64
	isSet bool
}

// deviceMemoryArgs is PJRT_Device_MemoryStats_Args.
type deviceMemoryArgs struct {
	head
	device uintptr
	inUse  int64       // out, like the rest
	_      [3]optional // peak, allocations, largest allocation
	limit  optional
	_      [6]optional // reservations and pools
	later
}

// memoryLimit returns the bytes that a device's allocator can hand out, or 0 if it does not say, like that of a CPU.
func (p Plugin) memoryLimit(device uintptr) int64 {
	args := deviceMemoryArgs{head: headOf[deviceMemoryArgs](), device: device}
	if p.call(p.api.deviceMemoryStats, unsafe.Pointer(&args)) != nil || !args.limit.isSet {
		return 0
	}
	return args.limit.value
}

// MemoryLimit returns the bytes that can be allocated on each of the devices in use, or 0 if one does not say.
func (c *Client) MemoryLimit() int64 {
	least := c.plugin.memoryLimit(c.devices[0])
	for _, d := range c.devices[1:] {
		least = min(least, c.plugin.memoryLimit(d))
	}
	return least
}

// MemoryInUse returns the bytes that the allocator of one of the devices in use has handed out, if it says.
func (c *Client) MemoryInUse(device int) (bytes int64, known bool) {
	args := deviceMemoryArgs{head: headOf[deviceMemoryArgs](), device: c.devices[device]}
	err := c.plugin.call(c.plugin.api.deviceMemoryStats, unsafe.Pointer(&args))
	return args.inUse, err == nil
}

// errorCodeArgs is PJRT_Error_GetCode_Args.
type errorCodeArgs struct {
	head
	failed uintptr
	code   int32 // out
	later
}

// resourceExhausted is the PJRT_Error_Code of a failed allocation, and of a program that the TPU compiler cannot fit.
const resourceExhausted = 8

// isExhausted reports whether a PJRT_Error has that code, or says so: the CPU's runtime and the CUDA driver's calls
// report a shortage as an internal error.
func (p Plugin) isExhausted(failed uintptr, message string) bool {
	if strings.Contains(message, "Out of memory") || strings.Contains(message, "CUDA_ERROR_OUT_OF_MEMORY") {
		return true
	}
	args := errorCodeArgs{head: headOf[errorCodeArgs](), failed: failed}
	return p.api.errorGetCode != 0 && dl.Call(p.api.errorGetCode, unsafe.Pointer(&args), 0) == 0 && args.code == resourceExhausted
}

// exhausted is a plugin's error that also matches engine.ErrOutOfMemory.
type exhausted struct{ error }

func (exhausted) Is(target error) bool { return target == engine.ErrOutOfMemory }
