//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla/internal/pjrt"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Built returns nil: this build has XLA.
func Built() error { return nil }

// Engine compiles programs with a plugin for its devices.
type Engine struct {
	*connection
	programs cache
	meters   *meters
}

var _ engine.Engine = (*Engine)(nil)

// Open returns the engine of a platform (cpu, cuda or tpu); "" is that of plugin.Best. A
// *plugin.MissingError says that there is none.
func Open(platform string, cfg Config) (engine.Engine, error) {
	c, err := connect(platform, cfg)
	if err != nil {
		return nil, err
	}
	dir := cfg.Programs
	if dir == "" {
		if dir, err = plugin.Dir(); err != nil {
			return nil, err
		}
		dir = filepath.Join(dir, "programs")
	}
	return &Engine{connection: c, programs: cache{dir}, meters: newMeters(len(c.devices.used))}, nil
}

// Describe describes the engine that Open returns.
func Describe(platform string, cfg Config) (Info, error) {
	c, err := connect(platform, cfg)
	if err != nil {
		return Info{}, err
	}
	return c.info, nil
}

// compilerOptions keep the meaning of a program: no arithmetic that ignores NaN, no wider or narrower intermediate results,
// and on GPUs no operation whose result depends on the order in which threads come. Those for CPUs make loops faster, too.
func compilerOptions(platform, path string) []pjrt.Option {
	switch platform {
	case "cpu":
		return []pjrt.Option{
			{Name: "xla_cpu_enable_fast_math", Value: false}, {Name: "xla_cpu_enable_fast_min_max", Value: false}, {Name: "xla_allow_excess_precision", Value: false},
			// Registers of the whole width where there are such; it changes no result.
			{Name: "xla_cpu_prefer_vector_width", Value: 512},
		}
	case "cuda":
		out := []pjrt.Option{{Name: "xla_gpu_deterministic_ops", Value: true}, {Name: "xla_allow_excess_precision", Value: false}}
		// A product that is fused with a slice cannot be part of a CUDA graph.
		out = append(out, pjrt.Option{Name: "xla_gpu_enable_dynamic_slice_fusion", Value: false})
		return append(out, toolkitOptions(path)...)
	}
	return nil
}

// analysed makes XLA look at what each turn of a loop reads and writes before it copies what the loop carries: one chain of eight schools
// takes a ninth of the time, packs of them two thirds. It is for programs that isOrdered says it is right about.
var analysed = pjrt.Option{Name: "xla_cpu_copy_insertion_use_region_analysis", Value: true}

// withoutLibrary makes XLA emit its own code for matrix products (tiledProducts), which it does only if Eigen has no threads.
var withoutLibrary = pjrt.Option{Name: "xla_cpu_multi_thread_eigen", Value: false}

// unoptimised about halves the time that a program takes to compile, and makes slower code.
var unoptimised = pjrt.Option{Name: "xla_backend_optimization_level", Value: 0}

// unoptimisedWork is the most operations on elements, loops turned once, of a program for which that pays: the step size is looked for
// with some hundred gradients a run.
const unoptimisedWork = 1 << 21

// cpuOptions returns the options that depend on a program, which withLoops has rewritten.
func cpuOptions(f *tensor.Func, opt engine.Options, whole bool) (options []pjrt.Option) {
	if isOrdered(f.Body) {
		options = append(options, analysed)
	}
	if opt.Seldom && cost.OfTurn(f.Body) <= unoptimisedWork {
		options = append(options, unoptimised)
	}
	if contains(f.Body, needsLibrary) { // the older emitters would turn the scatter of withScatter into a loop
		return options
	}
	if !whole {
		options = append(options, smallKernels...)
	}
	return append(options, withoutLibrary)
}

// Name returns "xla:cpu", "xla:cuda" or "xla:tpu".
func (e *Engine) Name() string { return e.info.Name }

// Version names what can change a bit of a result: the plugin's compiler and the device.
func (e *Engine) Version() string {
	parts := []string{e.Name(), "PJRT " + e.info.API, e.info.Version, "build " + e.info.Build, e.kind}
	if e.info.Wheel != "" {
		parts = slices.Insert(parts, 1, e.info.Wheel)
	}
	for _, k := range slices.Sorted(maps.Keys(e.info.Attributes)) {
		parts = append(parts, k+" "+e.info.Attributes[k])
	}
	if e.platform == "cpu" {
		parts = append(parts, runtime.GOARCH, processor())
	}
	return strings.Join(parts, ", ")
}

// Compile rewrites f for the device (package lower), prints it as StableHLO and compiles it, or loads what an earlier process
// compiled.
func (e *Engine) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	if err := engine.CheckOptions(f, opt); err != nil {
		return nil, err
	}
	if e.devices.Count == 0 { // stored values would take the host's memory
		opt.Fixed = nil
	}
	parts, err := LowerParts(e.platform, f, opt)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name, err)
	}
	x := &executable{engine: e, f: f, donate: slices.Clone(opt.Donate), devices: e.devices, meters: e.meters}
	tasks := []func() error{func() error { return e.compilePart(&x.compiledPart, parts.Rest, opt) }}
	if parts.Prologue != nil {
		x.prologue = &compiledPrologue{params: slices.Clone(opt.Fixed)}
		tasks = append(tasks, func() error { return e.compilePart(&x.prologue.compiledPart, parts.Prologue, engine.Options{}) })
	}
	if err := concurrent.For(len(tasks), len(tasks), func(_, i int) error { return tasks[i]() }); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", f.Name, err), x.Close())
	}
	if x.prologue != nil { // its parameters and results count among the rest's parameters, and the two never run at once
		x.memory.Temporary = max(x.memory.Temporary, x.prologue.memory.Temporary)
	}
	return x, nil
}

// compiledPart is one program of XLA's.
type compiledPart struct {
	program *pjrt.Executable
	in, out []tensor.Param
	memory  pjrt.Memory
}

// compilePart compiles a lowered program into part.
func (e *Engine) compilePart(part *compiledPart, lowered *tensor.Func, opt engine.Options) (err error) {
	part.in, part.out = lowered.In, lowered.Out
	var special []pjrt.Option
	whole := false
	if e.platform == lower.CPU {
		if lowered, err = withLoops(lowered); err != nil {
			return err
		}
		whole = isWhole(lowered)
		special = cpuOptions(lowered, opt, whole)
	}
	options := append(compilerOptions(e.platform, e.info.Plugin), special...)
	module, err := moduleFor(e.platform, lowered, opt, whole)
	if err != nil {
		return err
	}
	if part.program, err = e.programWithGraphs(module, options); err != nil {
		return locate(err, module)
	}
	part.memory, _ = part.program.Memory() // zero if the plugin has no statistics, which callers take as unknown
	return nil
}

// destroy frees the program, if it was compiled.
func (p *compiledPart) destroy() error {
	if p.program == nil {
		return nil
	}
	return p.program.Destroy()
}

// program returns the compiled module, from the cache where it has it.
func (e *Engine) program(module string, options []byte) (*pjrt.Executable, error) {
	options = e.client.Options(options)
	key := e.programs.key(module, e.Version(), string(options), e.flags)
	if code := e.programs.load(key); code != nil {
		if x, err := e.client.Deserialize(code); err == nil {
			return x, nil
		}
	}
	x, err := e.client.Compile([]byte(module), options)
	if err != nil {
		return nil, err
	}
	// A plugin that can not serialise, or a cache that can not be written, costs the next process its time and no more.
	if code, err := x.Serialize(); err == nil {
		e.programs.store(key, code)
	}
	return x, nil
}

type executable struct {
	compiledPart
	prologue *compiledPrologue // nil if there is none
	engine   *Engine
	f        *tensor.Func
	donate   []engine.Donation
	devices  *devices
	meters   *meters
}

// Close frees the program on the device.
func (x *executable) Close() error {
	if x.prologue == nil {
		return x.destroy()
	}
	return errors.Join(x.destroy(), x.prologue.destroy())
}

type session struct {
	f        *tensor.Func
	call     *pjrt.Call
	prologue *prologueCall // nil if there is none
	x        *executable
	device   int
	closed   bool

	// users counts the session itself, and the open sessions that have borrowed from it. The last one frees its memory.
	users   atomic.Int32
	lenders []*session

	held     int64        // the bytes that it has taken from devices
	borrowed map[int]bool // the parameters that those leave out
}

var _ engine.Keeper = (*session)(nil)

// Put copies data to the device.
func (s *session) Put(param int, data []byte) error {
	if err := engine.CheckPut(s.f, param, len(data)); err != nil {
		return err
	}
	s.prologue.changed(param)
	return s.explain("put", s.call.Put(param, data))
}

// Get copies a result from the device.
func (s *session) Get(result int, dst []byte) error {
	if err := engine.CheckGet(s.f, result, len(dst)); err != nil {
		return err
	}
	return s.explain("get", s.call.Get(result, dst))
}

// Keep implements engine.Keeper.
func (s *session) Keep(results []int) error {
	for _, i := range results {
		if i < 0 || i >= len(s.f.Out) || !s.call.Donates(i) {
			return fmt.Errorf("%s: keep: result %d is not donated to a parameter", s.f.Name, i)
		}
		if err := s.explain("keep", s.call.Keep(i)); err != nil {
			return err
		}
	}
	return nil
}

// Kept implements engine.Keeper.
func (s *session) Kept(result int, dst []byte) error {
	if err := engine.CheckGet(s.f, result, len(dst)); err != nil {
		return err
	}
	if !s.call.IsKept(result) {
		return fmt.Errorf("%s: result %d was not kept", s.f.Name, result)
	}
	return s.explain("kept", s.call.Kept(result, dst))
}

// loan is what session.Lend returns.
type loan struct {
	from   *session
	result int
}

// Lend implements engine.Keeper.
func (s *session) Lend(result int) any { return loan{s, result} }

// Borrow implements engine.Keeper.
func (s *session) Borrow(param int, lent any) error {
	l, ok := lent.(loan)
	if !ok || l.from.device != s.device || !l.from.call.IsKept(l.result) {
		return fmt.Errorf("%s: borrow: parameter %d is not offered a kept result on its device", s.f.Name, param)
	}
	if err := engine.CheckPut(s.f, param, engine.SizeOf(l.from.f.Out[l.result])); err != nil {
		return err
	}
	if l.from != s && !slices.Contains(s.lenders, l.from) {
		l.from.users.Add(1)
		s.lenders = append(s.lenders, l.from)
	}
	if size := int64(engine.SizeOf(s.f.In[param])); !s.borrowed[param] && size <= s.held {
		s.borrowed[param] = true
		s.held -= size
		s.x.devices.give(s.device, size)
	}
	s.prologue.changed(param)
	return s.explain("borrow", s.call.Borrow(param, l.from.call, l.result))
}

func (s *session) explain(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %s: %w", s.f.Name, what, err)
}
