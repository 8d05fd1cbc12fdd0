//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package pjrt

import (
	"runtime"
	"unsafe"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Call is an execution that can be repeated: a buffer on the device for each input, and after Run for each output. It is
// for one goroutine at a time.
type Call struct {
	client     *Client
	executable uintptr
	device     uintptr
	in, out    []array
	inputs     []uintptr // buffers; 0: zeros, which the first Run makes
	borrowed   []bool    // by input: another Call owns the buffer
	outputs    []uintptr // likewise; 0: none yet
	donated    []int     // the output that an input's memory is given to, -1: none
	holder     []int     // the input that an output becomes, -1: none
	kept       []int64   // inputs that are not donated
	aside      []uintptr // of each output that Keep has set aside
	moved      func(to, from int)
}

// array is what the device is told of an input or output.
type array struct {
	kind int32
	dims []int64
	size int    // in bytes
	form layout // on this side: the last axis is the minor one, whatever the device prefers
}

// NewCall prepares a call of the program with buffers of zeros. After each Run the inputs of donate become its outputs;
// the program's text says that it may write the one over the other.
func (x *Executable) NewCall(in, out []tensor.Param, donate []engine.Donation) (*Call, error) {
	return x.NewCallOn(0, in, out, donate, func(int, int) {})
}

// NewCallOn is NewCall on one of the devices that the client uses. It reports the bytes of each copy to or from the device to
// moved, which must be safe for concurrent use.
func (x *Executable) NewCallOn(device int, in, out []tensor.Param, donate []engine.Donation, moved func(to, from int)) (*Call, error) {
	k := &Call{
		device: x.client.devices[device], moved: moved,
		client: x.client, executable: x.x, in: arrays(in), out: arrays(out), inputs: make([]uintptr, len(in)), outputs: make([]uintptr, len(out)),
		donated: none(len(in)), holder: none(len(out)), aside: make([]uintptr, len(out)), borrowed: make([]bool, len(in)),
	}
	for _, d := range donate {
		k.donated[d.In], k.holder[d.Out] = d.Out, d.In
	}
	for i, to := range k.donated {
		if to < 0 {
			k.kept = append(k.kept, int64(i))
		}
	}
	return k, nil
}

func arrays(params []tensor.Param) []array {
	out := make([]array, len(params))
	for i, p := range params {
		a, order := &out[i], make([]int64, len(p.Shape))
		for axis, d := range p.Shape {
			a.dims = append(a.dims, int64(d))
			order[axis] = int64(len(order) - 1 - axis)
		}
		a.size = engine.SizeOf(p)
		a.kind, a.form.head, a.form.tiled.size = bufferTypes[p.DType], headOf[layout](), unsafe.Sizeof(a.form.tiled)
		a.form.tiled.minorToMajor, a.form.tiled.rank = unsafe.Pointer(unsafe.SliceData(order)), uintptr(len(order))
	}
	return out
}

func none(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = -1
	}
	return out
}

// toDevice returns a new buffer with data.
func (k *Call) toDevice(a *array, data []byte) (uintptr, error) {
	p := k.client.plugin
	args := fromHostArgs{
		head: headOf[fromHostArgs](), client: k.client.client, device: k.device, data: addressOf(data), kind: a.kind,
		dims: unsafe.Pointer(unsafe.SliceData(a.dims)), numDims: uintptr(len(a.dims)),
	}
	if err := p.call(p.api.clientBufferFromHostBuffer, unsafe.Pointer(&args)); err != nil {
		return 0, err
	}
	if err := p.finish(args.done); err != nil {
		_ = k.free(args.buffer) // the first error is the one to report
		return 0, err
	}
	k.moved(len(data), 0)
	return args.buffer, nil
}

// toHost copies a buffer to dst.
func (k *Call) toHost(a *array, buffer uintptr, dst []byte) error {
	p := k.client.plugin
	k.moved(0, len(dst))
	if a.isVector() {
		if done, err := p.readInPlace(buffer, dst); done || err != nil {
			return err
		}
	}
	var pin runtime.Pinner // the copy may go on after the call: dst can't be on the stack, which moves
	pin.Pin(unsafe.SliceData(dst))
	defer pin.Unpin()
	args := toHostArgs{head: headOf[toHostArgs](), buffer: buffer, layout: unsafe.Pointer(&a.form), dst: addressOf(dst), size: uintptr(len(dst))}
	if err := p.call(p.api.bufferToHostBuffer, unsafe.Pointer(&args)); err != nil {
		return err
	}
	return p.finish(args.event)
}

// free frees a buffer, if there is one.
func (k *Call) free(buffer uintptr) error {
	if buffer == 0 {
		return nil
	}
	_, err := k.client.plugin.of(k.client.plugin.api.bufferDestroy, buffer)
	return err
}

// Put copies data to the device as an input, which keeps its buffer where that fails.
func (k *Call) Put(input int, data []byte) error {
	made, err := k.toDevice(&k.in[input], data)
	if err != nil {
		return err
	}
	return k.setInput(input, made, false)
}

// Borrow makes an output that another call has set aside an input, which must not be donated.
func (k *Call) Borrow(input int, from *Call, output int) error {
	return k.setInput(input, from.aside[output], true)
}

// BorrowInput makes another call's input an input of k too, until that call changes it. Neither may be donated.
func (k *Call) BorrowInput(input int, from *Call, theirs int) error {
	if err := from.fill(theirs); err != nil {
		return err
	}
	return k.setInput(input, from.inputs[theirs], true)
}

// BorrowOutput makes an output of another call's last Run an input, until that call runs again. Neither may be donated.
func (k *Call) BorrowOutput(input int, from *Call, output int) error {
	return k.setInput(input, from.outputs[output], true)
}

// TakeOutput makes an output of another call's last Run an input that k owns. That output must not be donated.
func (k *Call) TakeOutput(input int, from *Call, output int) error {
	buffer := from.outputs[output]
	from.outputs[output] = 0
	return k.setInput(input, buffer, false)
}

// HasInput reports whether an input has a buffer.
func (k *Call) HasInput(input int) bool { return k.inputs[input] != 0 }

// setInput gives an input another buffer, and frees the old one unless it was borrowed.
func (k *Call) setInput(input int, buffer uintptr, borrowed bool) error {
	if k.borrowed[input] {
		k.inputs[input] = 0
	}
	k.borrowed[input] = borrowed
	return k.replace(&k.inputs[input], buffer)
}

// fill gives an input zeros, unless it has a buffer. Most inputs get their elements first, and so cross only once.
func (k *Call) fill(input int) error {
	if k.inputs[input] != 0 {
		return nil
	}
	return k.Put(input, make([]byte, k.in[input].size))
}

// replace puts a buffer in the place of another, which it frees.
func (k *Call) replace(at *uintptr, b uintptr) error {
	old := *at
	*at = b
	return k.free(old)
}

// execute runs the program once.
func (k *Call) execute() error {
	p := k.client.plugin
	options := executeOptions{head: headOf[executeOptions](), kept: unsafe.Pointer(unsafe.SliceData(k.kept)), numKept: uintptr(len(k.kept))}
	in, out := unsafe.Pointer(unsafe.SliceData(k.inputs)), unsafe.Pointer(unsafe.SliceData(k.outputs))
	done := uintptr(0)
	args := executeArgs{
		head: headOf[executeArgs](), executable: k.executable, options: unsafe.Pointer(&options), numDevices: 1, numArgs: uintptr(len(k.inputs)),
		arguments: unsafe.Pointer(&in), outputs: unsafe.Pointer(&out), events: unsafe.Pointer(&done),
	}
	if len(k.client.devices) > 1 { // the program is portable
		args.device = k.device
	}
	if err := p.call(p.api.loadedExecutableExecute, unsafe.Pointer(&args)); err != nil {
		return err
	}
	return p.finish(done)
}

// Run executes the program and waits for it.
func (k *Call) Run() error {
	for i := range k.inputs {
		if err := k.fill(i); err != nil {
			return err
		}
	}
	for i := range k.outputs {
		if err := k.replace(&k.outputs[i], 0); err != nil {
			return err
		}
	}
	if err := k.execute(); err != nil {
		return err
	}
	for i, to := range k.donated {
		if to < 0 {
			continue
		}
		b := k.outputs[to]
		k.outputs[to] = 0
		if err := k.replace(&k.inputs[i], b); err != nil {
			return err
		}
	}
	return nil
}

// Get copies an output of the last Run, or what the input that holds it has, to dst; before the first Run the others are zeros.
func (k *Call) Get(output int, dst []byte) error {
	b := k.outputs[output]
	if in := k.holder[output]; in >= 0 {
		b = k.inputs[in]
	}
	if b == 0 {
		clear(dst)
	}
	if b == 0 || len(dst) == 0 {
		return nil
	}
	return k.toHost(&k.out[output], b, dst)
}

// Keep sets an output aside that is donated to an input, which gets the buffer that was aside, of zeros at first.
func (k *Call) Keep(output int) error {
	in := k.holder[output]
	if err := k.fill(in); err != nil {
		return err
	}
	k.inputs[in], k.aside[output] = k.aside[output], k.inputs[in]
	return nil
}

// Kept copies an output that was set aside to dst; while the call runs, too.
func (k *Call) Kept(output int, dst []byte) error {
	if len(dst) == 0 {
		return nil
	}
	return k.toHost(&k.out[output], k.aside[output], dst)
}

// IsKept reports whether Keep has set an output aside.
func (k *Call) IsKept(output int) bool { return k.aside[output] != 0 }

// Donates reports whether an output is donated to an input.
func (k *Call) Donates(output int) bool { return k.holder[output] >= 0 }

// Destroy frees the device's memory. Destroying twice is allowed.
func (k *Call) Destroy() error {
	var first error
	for i, borrowed := range k.borrowed {
		if borrowed {
			k.inputs[i] = 0
		}
	}
	for _, list := range [][]uintptr{k.inputs, k.outputs, k.aside} {
		for i := range list {
			if err := k.replace(&list[i], 0); err != nil && first == nil {
				first = err
			}
		}
	}
	return first
}
