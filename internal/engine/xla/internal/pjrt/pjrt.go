//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package pjrt

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"unsafe"

	"github.com/drey-sampler/drey/internal/engine/xla/internal/dl"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// oldestMinor is the oldest version 0.N of the API that the tests have run with.
const oldestMinor = 81

// Plugin is a loaded plugin.
type Plugin struct {
	api  *api
	loss *loss
}

var (
	loading sync.Mutex
	loaded  = map[string]Plugin{}
)

// Load loads the shared library of a plugin, once in a process, and initialises it.
func Load(path string) (Plugin, error) {
	loading.Lock()
	defer loading.Unlock()
	if p, ok := loaded[path]; ok {
		return p, nil
	}
	get, err := dl.Open(path, "GetPjrtApi")
	if err != nil {
		return Plugin{}, fmt.Errorf("the plugin is not loaded: %w", err)
	}
	p := Plugin{api: (*api)(dl.Pointer(dl.Call(get, nil, 0))), loss: new(loss)}
	if major, minor := p.Version(); major != 0 || minor < oldestMinor {
		return Plugin{}, fmt.Errorf("the plugin has version %d.%d of the PJRT API, drey needs 0.%d or a later 0.N", major, minor, oldestMinor)
	}
	if _, err := p.of(p.api.pluginInitialize, 0); err != nil {
		return Plugin{}, fmt.Errorf("the plugin is not initialised: %w", err)
	}
	loaded[path] = p
	return p, nil
}

// Version is the version of the PJRT API that the plugin has.
func (p Plugin) Version() (major, minor int) {
	return int(p.api.version.major), int(p.api.version.minor)
}

// call calls a function of the API, and returns what the plugin says if it fails. Once a device is lost it begins
// nothing new, not even to free memory. It still awaits events, since a copy that has begun may use Go's memory.
func (p Plugin) call(fn uintptr, args unsafe.Pointer) error {
	if lost := p.loss.earlier(); lost != nil && fn != p.api.eventAwait {
		return lost
	}
	failed := dl.Call(fn, args, 0)
	if failed == 0 {
		return nil
	}
	m := textArgs{head: headOf[textArgs](), object: failed}
	dl.Call(p.api.errorMessage, unsafe.Pointer(&m), 0)
	err := errors.New(strings.TrimSpace(dl.Text(m.data, m.n)))
	if p.isExhausted(failed, err.Error()) {
		err = exhausted{err}
	}
	d := handleArgs{head: headOf[handleArgs](), object: failed}
	dl.Call(p.api.errorDestroy, unsafe.Pointer(&d), 0)
	return p.loss.classify(err)
}

// of calls a function of an object, and returns the other one that it may give.
func (p Plugin) of(fn, object uintptr) (uintptr, error) {
	args := handleArgs{head: headOf[handleArgs](), object: object}
	err := p.call(fn, unsafe.Pointer(&args))
	return args.out, err
}

// list calls a function that returns text or a list of an object: its address and length.
func (p Plugin) list(fn, object uintptr) (at, n uintptr, err error) {
	args := textArgs{head: headOf[textArgs](), object: object}
	err = p.call(fn, unsafe.Pointer(&args))
	return args.data, args.n, err
}

// finish waits for an event, if there is one, and frees it.
func (p Plugin) finish(event uintptr) error {
	if event == 0 {
		return nil
	}
	_, err := p.of(p.api.eventAwait, event)
	if _, other := p.of(p.api.eventDestroy, event); err == nil {
		err = other
	}
	return err
}

// Attributes returns the plugin's attributes that are strings or integers, such as xla_version.
func (p Plugin) Attributes() (map[string]string, error) {
	args := attributesArgs{head: headOf[attributesArgs]()}
	if err := p.call(p.api.pluginAttributes, unsafe.Pointer(&args)); err != nil {
		return nil, err
	}
	out := map[string]string{}
	for _, v := range unsafe.Slice((*namedValue)(dl.Pointer(args.attributes)), args.n) {
		name := dl.Text(v.name, v.nameSize)
		switch v.kind {
		case kindString:
			out[name] = dl.Text(uintptr(v.value), v.valueSize)
		case kindInt64:
			out[name] = fmt.Sprint(int64(v.value))
		}
	}
	return out, nil
}

// Client is a plugin's connection to its devices, of which it uses the first unless Use says otherwise.
type Client struct {
	plugin  Plugin
	client  uintptr
	devices []uintptr // in use
}

// Device describes a device.
type Device struct {
	Kind string // "cpu", "NVIDIA H100 80GB HBM3", …
	Name string // as the plugin prints it
}

// option returns a value of a name, which is a constant, so that its text does not move.
func option(name string, kind int32, value uint64) namedValue {
	return namedValue{
		head: headOf[namedValue](), name: uintptr(unsafe.Pointer(unsafe.StringData(name))), nameSize: uintptr(len(name)), kind: kind, value: value, valueSize: 1,
	}
}

// NewClient connects to the devices. Where they are GPUs gpuMemory is the part of each one's memory that may be taken, as it is needed;
// 0 is for other devices, whose plugins might not know the options.
func (p Plugin) NewClient(gpuMemory float64) (*Client, error) {
	args := createArgs{head: headOf[createArgs]()}
	options := []namedValue{
		option("preallocate", kindBool, 0), option("memory_fraction", kindFloat, uint64(math.Float32bits(float32(gpuMemory)))),
	}
	if gpuMemory > 0 {
		args.options, args.numOptions = unsafe.Pointer(unsafe.SliceData(options)), uintptr(len(options))
	}
	if err := p.call(p.api.clientCreate, unsafe.Pointer(&args)); err != nil {
		return nil, err
	}
	c := &Client{plugin: p, client: args.client}
	devices, err := c.addressable()
	if err != nil {
		return nil, err
	}
	if len(devices) == 0 {
		return nil, errors.New("the plugin finds no device")
	}
	c.devices = []uintptr{devices[0]}
	return c, nil
}

// Use makes the client use the devices with the given indices in Describe's list. If there are several, programs must be
// compiled with the options that Options returns. It must be called before anything is compiled.
func (c *Client) Use(indices []int) error {
	all, err := c.addressable()
	if err != nil {
		return err
	}
	c.devices = nil
	for _, i := range indices {
		c.devices = append(c.devices, all[i])
	}
	return nil
}

// Options returns CompileOptions for the client's devices. With several, a program is portable: it is compiled once,
// and each execution names its device.
func (c *Client) Options(options []byte) []byte {
	if len(c.devices) == 1 {
		return options
	}
	return slices.Concat(options, []byte{4 << 3, 1}) // compile_portable_executable, field 4
}

func (c *Client) addressable() ([]uintptr, error) {
	at, n, err := c.plugin.list(c.plugin.api.clientAddressableDevices, c.client)
	return unsafe.Slice((*uintptr)(dl.Pointer(at)), n), err
}

// Describe returns the platform's name, the version of its runtime and compiler, and the devices.
func (c *Client) Describe() (platform, version string, devices []Device, err error) {
	a := c.plugin.api
	if platform, err = c.plugin.word(a.clientPlatformName, c.client); err != nil {
		return "", "", nil, err
	}
	if version, err = c.plugin.word(a.clientPlatformVersion, c.client); err != nil {
		return "", "", nil, err
	}
	list, err := c.addressable()
	for _, d := range list {
		about, err := c.plugin.of(a.deviceGetDescription, d)
		if err != nil {
			return "", "", nil, err
		}
		kind, err := c.plugin.word(a.deviceDescriptionKind, about)
		if err != nil {
			return "", "", nil, err
		}
		name, err := c.plugin.word(a.deviceDescriptionDebugString, about)
		if err != nil {
			return "", "", nil, err
		}
		devices = append(devices, Device{kind, name})
	}
	return platform, version, devices, err
}

// word calls a function that returns text of an object.
func (p Plugin) word(fn, object uintptr) (string, error) {
	at, n, err := p.list(fn, object)
	if err != nil {
		return "", err
	}
	return dl.Text(at, n), nil
}

// Executable is a compiled program on the client's device.
type Executable struct {
	client *Client
	x      uintptr
}

// addressOf returns where bytes are.
func addressOf(b []byte) unsafe.Pointer { return unsafe.Pointer(unsafe.SliceData(b)) }

// programOf describes a StableHLO module.
func programOf(module []byte) program {
	const format = "mlir"
	return program{
		head: headOf[program](), code: addressOf(module), codeSize: uintptr(len(module)),
		format: unsafe.Pointer(unsafe.StringData(format)), formatSize: uintptr(len(format)),
	}
}

// Compile compiles a StableHLO module, text or bytecode, with CompileOptions.
func (c *Client) Compile(module, options []byte) (*Executable, error) {
	source := programOf(module)
	args := compileArgs{
		head: headOf[compileArgs](), client: c.client, program: unsafe.Pointer(&source), options: addressOf(options), optionsSize: uintptr(len(options)),
	}
	if err := c.plugin.call(c.plugin.api.clientCompile, unsafe.Pointer(&args)); err != nil {
		return nil, err
	}
	return &Executable{client: c, x: args.executable}, nil
}

// Serialize returns the machine code in a form that Deserialize loads, in a process with the same plugin and devices.
func (x *Executable) Serialize() ([]byte, error) {
	p := x.client.plugin
	inner, err := p.of(p.api.loadedExecutableGetExecutable, x.x)
	if err != nil {
		return nil, err
	}
	args := serializeArgs{head: headOf[serializeArgs](), executable: inner}
	err = p.call(p.api.executableSerialize, unsafe.Pointer(&args))
	if _, other := p.of(p.api.executableDestroy, inner); err == nil {
		err = other
	}
	if err != nil {
		return nil, err
	}
	defer dl.Call(args.deleter, dl.Pointer(args.serialized), 0)
	return []byte(dl.Text(args.data, args.size)), nil
}

// Deserialize loads what Serialize has returned. What another build has written gives an error or ends the process: check
// before that the bytes are of this plugin and whole.
func (c *Client) Deserialize(code []byte) (*Executable, error) {
	args := deserializeArgs{head: headOf[deserializeArgs](), client: c.client, data: addressOf(code), size: uintptr(len(code))}
	if err := c.plugin.call(c.plugin.api.executableDeserializeAndLoad, unsafe.Pointer(&args)); err != nil {
		return nil, err
	}
	return &Executable{client: c, x: args.executable}, nil
}

// Destroy frees the program. Its calls must be destroyed before.
func (x *Executable) Destroy() error {
	if x.x == 0 {
		return nil
	}
	_, err := x.client.plugin.of(x.client.plugin.api.loadedExecutableDestroy, x.x)
	x.x = 0
	return err
}

// bufferTypes are the element types as the API numbers them.
var bufferTypes = [...]int32{
	tensor.Bool: bufferPred, tensor.I32: bufferS32, tensor.I64: bufferS64, tensor.U32: bufferU32, tensor.U64: bufferU64,
	tensor.F32: bufferF32, tensor.F64: bufferF64,
}
