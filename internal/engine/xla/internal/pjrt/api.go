//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package pjrt

import "unsafe"

// The part of the PJRT C API that this package calls, laid out as pjrt_c_api.h of openxla/xla lays it out (API version 0.104; its structs
// only ever grow at their ends). Fields with addresses in C's memory, and those that the plugin writes, are uintptr; those with addresses of
// ours are unsafe.Pointer, so that what they point to stays.

// head begins every struct. Size is that of the struct.
type head struct{ size, extension uintptr }

// later ends the args, with zeros where later versions may have fields of their own: a plugin takes a struct that is longer than the one it
// knows.
type later [4]uintptr

// headOf returns the head of a struct.
func headOf[T any]() head { return head{size: unsafe.Sizeof(*new(T))} }

// handleArgs are the args of functions that take an object, and of those that return another of it: of PJRT_Error_Destroy, Event_Await,
// Event_Destroy, Buffer_Destroy, Executable_Destroy, LoadedExecutable_Destroy, LoadedExecutable_GetExecutable and Device_GetDescription,
// of those that Plugin.readInPlace calls, and, of no object, of Plugin_Initialize.
type handleArgs struct {
	head
	object uintptr
	out    uintptr
	later
}

// textArgs are the args of functions that return text or a list: of PJRT_Error_Message, Client_PlatformName, Client_PlatformVersion,
// Client_AddressableDevices, DeviceDescription_Kind and DeviceDescription_DebugString.
type textArgs struct {
	head
	object uintptr
	data   uintptr // out
	n      uintptr // out
	later
}

// namedValue is a PJRT_NamedValue.
type namedValue struct {
	head
	name, nameSize uintptr
	kind           int32
	value          uint64 // a union: an address of text or of integers, an integer, a float, a truth value
	valueSize      uintptr
}

// Values of namedValue.kind.
const (
	kindString = iota
	kindInt64
	kindInt64List
	kindFloat
	kindBool
)

type attributesArgs struct {
	head
	attributes, n uintptr // out
	later
}

type createArgs struct {
	head
	options              unsafe.Pointer
	numOptions           uintptr
	getCallback, getUser uintptr
	putCallback, putUser uintptr
	client               uintptr // out
	tryCallback, tryUser uintptr
	later
}

type program struct {
	head
	code       unsafe.Pointer
	codeSize   uintptr
	format     unsafe.Pointer
	formatSize uintptr
	later
}

type compileArgs struct {
	head
	client      uintptr
	program     unsafe.Pointer
	options     unsafe.Pointer
	optionsSize uintptr
	executable  uintptr // out
	later
}

type fromHostArgs struct {
	head
	client         uintptr
	data           unsafe.Pointer
	kind           int32
	dims           unsafe.Pointer
	numDims        uintptr
	strides        uintptr
	numStrides     uintptr
	semantics      int32 // 0: the data are copied before the call returns
	device         uintptr
	memory, layout uintptr
	done, buffer   uintptr // out
	later
}

// Element types of buffers.
const (
	bufferPred = 1
	bufferS32  = 4
	bufferS64  = 5
	bufferU32  = 8
	bufferU64  = 9
	bufferF32  = 11
	bufferF64  = 12
)

// layout is a PJRT_Buffer_MemoryLayout of the tiled kind.
type layout struct {
	head
	tiled struct {
		head
		minorToMajor        unsafe.Pointer
		rank                uintptr
		tileDims, tileSizes uintptr
		numTiles            uintptr
	}
	kind int32 // 0: tiled
}

type toHostArgs struct {
	head
	buffer uintptr
	layout unsafe.Pointer
	dst    unsafe.Pointer
	size   uintptr
	event  uintptr // out
	later
}

type serializeArgs struct {
	head
	executable uintptr
	data, size uintptr // out
	serialized uintptr // out: what owns the data
	deleter    uintptr // out: a function that frees it
	later
}

type deserializeArgs struct {
	head
	client               uintptr
	data                 unsafe.Pointer
	size                 uintptr
	executable           uintptr // out
	options, optionsSize uintptr
	later
}

type executeOptions struct {
	head
	sendCallbacks, recvCallbacks uintptr
	numSend, numRecv             uintptr
	launch                       int32
	kept                         unsafe.Pointer // inputs that are not donated
	numKept                      uintptr
	context, location            uintptr
	numTasks                     uintptr
	tasks, incarnations          uintptr
	slices                       uintptr
	later
}

type executeArgs struct {
	head
	executable uintptr
	options    unsafe.Pointer
	arguments  unsafe.Pointer // a list for each device
	numDevices uintptr
	numArgs    uintptr
	outputs    unsafe.Pointer // likewise
	events     unsafe.Pointer // out: one for each device
	device     uintptr
	later
}

// api is the PJRT_Api, the table of functions that a plugin's GetPjrtApi returns; those between the ones that are called have no names here.
type api struct {
	head
	version struct {
		head
		major, minor int32
	}
	errorDestroy                     uintptr
	errorMessage                     uintptr
	errorGetCode                     uintptr
	pluginInitialize                 uintptr
	pluginAttributes                 uintptr
	eventDestroy                     uintptr
	_                                [2]uintptr
	eventAwait                       uintptr
	_                                [1]uintptr
	clientCreate                     uintptr
	_                                [1]uintptr
	clientPlatformName               uintptr
	_                                [1]uintptr
	clientPlatformVersion            uintptr
	_                                [1]uintptr
	clientAddressableDevices         uintptr
	_                                [3]uintptr
	clientCompile                    uintptr
	_                                [1]uintptr
	clientBufferFromHostBuffer       uintptr
	_                                [3]uintptr
	deviceDescriptionKind            uintptr
	deviceDescriptionDebugString     uintptr
	_                                [1]uintptr
	deviceGetDescription             uintptr
	_                                [4]uintptr
	deviceMemoryStats                uintptr
	_                                [5]uintptr
	executableDestroy                uintptr
	_                                [8]uintptr
	executableSerialize              uintptr
	loadedExecutableDestroy          uintptr
	loadedExecutableGetExecutable    uintptr
	_                                [3]uintptr
	loadedExecutableExecute          uintptr
	executableDeserializeAndLoad     uintptr
	_                                [1]uintptr
	bufferDestroy                    uintptr
	_                                [11]uintptr
	bufferToHostBuffer               uintptr
	bufferIsOnCPU                    uintptr
	bufferReadyEvent                 uintptr
	_                                [1]uintptr
	bufferIncreaseExternalReferences uintptr
	bufferDecreaseExternalReferences uintptr
	bufferOpaqueDeviceMemoryPointer  uintptr
	_                                [5]uintptr
	topologyCreate                   uintptr
	_                                [6]uintptr
	compile                          uintptr
	_                                [6]uintptr
	executableGetCompiledMemoryStats uintptr
}
