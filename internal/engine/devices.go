package engine

import (
	"errors"
	"time"
)

// ErrOutOfMemory matches, by errors.Is, the errors that say that a program does not fit in its device's memory. Compile,
// NewSession, Put and Run can return one. A smaller program may then succeed.
var ErrOutOfMemory = errors.New("out of device memory")

// Devices describes the GPUs or TPU cores of an engine, which are all of one kind.
type Devices struct {
	Count  int   // 0 if programs run in the host's memory
	Memory int64 // bytes that can be allocated on each; 0 if unknown
}

// Accelerator is an Engine whose sessions may be on devices with memory of their own.
type Accelerator interface {
	Engine

	// Devices describes them.
	Devices() Devices
}

// DevicesOf returns the devices of an engine, and none unless it is an Accelerator.
func DevicesOf(e Engine) Devices {
	if a, ok := e.(Accelerator); ok {
		return a.Devices()
	}
	return Devices{}
}

// AnyDevice lets the engine choose a session's device, as Executable.NewSession does.
const AnyDevice = -1

// Placer is an Executable whose sessions can be on any of its engine's devices. Their results are the same on each.
type Placer interface {
	Executable

	// NewSessionOn is NewSession on the device with an index, modulo the number of devices, or on AnyDevice.
	NewSessionOn(device int) (Session, error)
}

// NewSessionOn returns a session on a device if x is a Placer, and otherwise an ordinary one.
func NewSessionOn(x Executable, device int) (Session, error) {
	if p, ok := x.(Placer); ok {
		return p.NewSessionOn(device)
	}
	return x.NewSession()
}

// Usage counts what an engine's sessions have done on one device.
type Usage struct {
	Calls           int64         // of Session.Run
	BytesToDevice   int64         // including the zeros of parameters that were not set, unless those are very large
	BytesFromDevice int64         // by Get and Kept
	Busy            time.Duration // wall time during which at least one call ran; copies don't count
}

// Metered is an Engine that counts its use of each device. An engine that copies arrays to a runtime in the host's memory,
// as XLA does on a CPU, counts that as one device.
type Metered interface {
	Engine

	// Usage returns the counts of each device since the engine was opened or forked.
	Usage() []Usage

	// Fork returns an engine on the same devices whose counts start at zero, and also add to this engine's.
	Fork() Engine

	// MemoryInUse returns the bytes that this process holds on a device, which is an index into Usage.
	MemoryInUse(device int) int64
}
