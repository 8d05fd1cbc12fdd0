//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package pjrt

import (
	"runtime"
	"unsafe"
)

// topologyArgs is PJRT_TopologyDescription_Create_Args.
type topologyArgs struct {
	head
	name, nameSize uintptr
	options        unsafe.Pointer
	numOptions     uintptr
	topology       uintptr // out
	later
}

// compileAheadArgs is PJRT_Compile_Args.
type compileAheadArgs struct {
	head
	topology    uintptr
	program     unsafe.Pointer
	options     unsafe.Pointer
	optionsSize uintptr
	client      uintptr
	executable  uintptr // out
	later
}

// Topology describes a device that need not be present, for ahead-of-time compilation. It lasts as long as the process.
type Topology struct {
	plugin   Plugin
	topology uintptr
}

// NewGPUTopology returns the topology of one GPU. target is a GpuTargetConfigProto in the text format.
func (p Plugin) NewGPUTopology(target []byte) (*Topology, error) {
	const oneDevice = "1x1x1"
	var pin runtime.Pinner // the options hold its address as an integer
	pin.Pin(unsafe.SliceData(target))
	defer pin.Unpin()
	options := []namedValue{
		option("target_config", kindString, uint64(uintptr(addressOf(target)))),
		option("topology", kindString, uint64(uintptr(unsafe.Pointer(unsafe.StringData(oneDevice))))),
	}
	options[0].valueSize, options[1].valueSize = uintptr(len(target)), uintptr(len(oneDevice))
	args := topologyArgs{head: headOf[topologyArgs](), options: unsafe.Pointer(unsafe.SliceData(options)), numOptions: uintptr(len(options))}
	if err := p.call(p.api.topologyCreate, unsafe.Pointer(&args)); err != nil {
		return nil, err
	}
	return &Topology{p, args.topology}, nil
}

// Compile compiles a StableHLO module with CompileOptions, returns its planned memory, and discards the code.
func (t *Topology) Compile(module, options []byte) (Memory, error) {
	p, source := t.plugin, programOf(module)
	args := compileAheadArgs{
		head: headOf[compileAheadArgs](), topology: t.topology, program: unsafe.Pointer(&source),
		options: addressOf(options), optionsSize: uintptr(len(options)),
	}
	if err := p.call(p.api.compile, unsafe.Pointer(&args)); err != nil {
		return Memory{}, err
	}
	m, err := p.plannedMemory(args.executable)
	if _, other := p.of(p.api.executableDestroy, args.executable); err == nil {
		err = other
	}
	return m, err
}
