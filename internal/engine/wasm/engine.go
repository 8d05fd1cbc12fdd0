// Package wasm is the embedded engine: it generates one WebAssembly module per program (fused loops in SIMD pairs, real
// branches and loops, register-tiled linear algebra) and runs it with wazero's optimizing compiler. Nothing needs to be
// installed, and a program and an input give the same bits on every machine.
//
// This package is part of drey's implementation, and not meant for users.
package wasm

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/avx"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/cores"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/module"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Generator names the version of the code generator: the same program, input and Generator give the same bits.
const Generator = "drey-wasm-5"

// Engine compiles programs to WebAssembly. The zero value is ready to use.
type Engine struct {
	// Threads, if above 1, lets a session run independent passes over rows, and iterations, concurrently while fewer than Threads
	// goroutines of the process are busy with such programs. Run then allocates a little. Results do not depend on it.
	Threads int
}

var _ engine.Engine = Engine{}

// Name returns "wasm".
func (Engine) Name() string { return "wasm" }

// Version returns Generator.
func (Engine) Version() string { return Generator }

// maxMemory is what wasm32 can address.
const maxMemory = 1 << 32

// Compile generates and compiles the module of f. It fails where the program's memory exceeds 4 GiB, counting twice what
// its arrays take.
func (e Engine) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	if err := engine.CheckOptions(f, opt); err != nil {
		return nil, err
	}
	x, err := compile(f, planOptions(opt, e.Threads), opt.Seldom)
	if err != nil {
		return nil, err
	}
	return x, nil
}

func compile(f *tensor.Func, o schedule.Options, seldom bool) (*Executable, error) {
	x, m, err := generate(f, o, seldom)
	if err != nil {
		return nil, err
	}
	if err := x.compileMaps(m.Maps, seldom); err != nil {
		return nil, errors.Join(err, x.Close())
	}
	giveWay()
	for _, c := range x.loops {
		if c.Routine && x.machine != nil { // which has a copy; another would take a page and two system calls
			continue
		}
		if err := c.Load(); err != nil {
			return nil, errors.Join(err, x.Close())
		}
	}
	if x.machine != nil {
		return x, nil
	}
	ctx := context.Background()
	x.runtime = wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfig().WithMemoryLimitPages(maxMemory>>16))
	if len(x.calls) > 0 {
		err = importNatives(ctx, x.runtime)
	}
	if err == nil {
		x.compiled, err = x.runtime.CompileModule(ctx, m.Binary())
	}
	if err != nil {
		x.Close()
		return nil, fmt.Errorf("wasm: %s: the generated module does not compile: %w", f.Name, err)
	}
	giveWay()
	return x, nil
}

// giveWay lets other goroutines have this core. A run's programs compile on all cores at once, and Go itself takes a core
// away only after 10 to 20 ms: whoever wants it for a moment would wait as long.
func giveWay() { runtime.Gosched() }

// Executable is a compiled module and the layout of its memory.
type Executable struct {
	spare sync.Pool // of *[]byte: memory of sessions of machine code that were closed

	f          *tensor.Func
	runtime    wazero.Runtime
	compiled   wazero.CompiledModule
	machine    *native.Code // in place of both
	in, out    []schedule.Slot
	initial    []module.Segment
	runs       map[int]*module.Runs // by parameter of indices
	pauses     bool                 // the program may return before it is done
	concurrent bool                 // it may use several threads
	bytes      int                  // of a session's memory
	calls      []module.Call
	safepoints []*module.Safepoint // by call
	budget     int                 // module.Module.Budget
	loops      []*avx.Code
	groups     map[int][]module.Function // module.Module.Groups
	maps       map[int]*module.Map       // by call
	bodies     map[*tensor.Func]mapBody  // of those
	threads    int
}

// generate returns the layout and the code of f. A mistake of the generator comes back as an error that names the
// program, not as a panic of the process that compiles it.
func generate(f *tensor.Func, o schedule.Options, seldom bool) (x *Executable, m *module.Module, err error) {
	defer func() {
		if r := recover(); r != nil {
			x, m, err = nil, nil, fmt.Errorf("wasm: %s: the code generator failed: %v; please report the program", f.Name, r)
		}
	}()
	p, err := schedule.New(f, o)
	if err != nil {
		return nil, nil, err
	}
	x = &Executable{f: f, in: p.In, out: p.Out, pauses: p.Heavy > 0, threads: o.Threads} // so that Write can free the plan
	m = module.Write(p, kernels(), !seldom)
	if onlyMachineCode && m.Lacks != nil {
		return nil, nil, m.Lacks
	}
	if m.Pages > maxMemory>>16 {
		return nil, nil, fmt.Errorf("wasm: %s needs %d MiB of memory, counting its arrays twice; the wasm engine addresses 4096 MiB", f.Name, m.Pages>>4)
	}
	x.initial, x.runs, x.bytes, x.calls, x.loops = m.Initial, m.Runs, m.Pages<<16, m.Calls, m.Loops
	x.concurrent, x.safepoints, x.budget, x.groups = m.Concurrent, m.Safepoints, m.Budget, m.Groups
	if m.Machine != nil {
		x.machine, err = native.Load(m.Machine)
	}
	return x, m, err
}

// planOptions returns what the plan of a program depends on, beside the program.
func planOptions(opt engine.Options, threads int) schedule.Options {
	o := schedule.Options{Donated: map[int]int{}, Vector: module.HasVector, MachineCode: assembles(), Threads: threads, Limits: limits}
	for _, d := range opt.Donate {
		o.Donated[d.In] = d.Out
	}
	return o
}

// NewSession instantiates the module.
func (x *Executable) NewSession() (engine.Session, error) {
	if x.machine != nil {
		return x.newMachineSession(), nil
	}
	ctx, held := withMemory(context.Background(), x.bytes)
	mod, err := x.runtime.InstantiateModule(ctx, x.compiled, wazero.NewModuleConfig().WithName(""))
	if err != nil {
		return nil, fmt.Errorf("wasm: %s: %w", x.f.Name, err)
	}
	m := mod.Memory()
	mem, ok := m.Read(0, m.Size())
	if !ok {
		mod.Close(ctx)
		return nil, fmt.Errorf("wasm: %s: no memory", x.f.Name)
	}
	for _, d := range x.initial {
		d.CopyTo(mem)
	}
	s := &session{x: x, mod: mod, mem: mem, held: held, run: mod.ExportedFunction("run"), stack: make([]uint64, 1), fuel: firstFuel}
	s.ctx = &callContext{Context: context.Background(), session: s}
	s.groups = groupsOf(mod, x.groups)
	return s, nil
}

// Close frees the module.
func (x *Executable) Close() error {
	var err error
	if x.runtime != nil {
		err = x.runtime.Close(context.Background())
	}
	if x.machine != nil {
		err = errors.Join(err, x.machine.Close())
		x.machine = nil
	}
	for _, c := range x.loops {
		err = errors.Join(err, c.Close())
	}
	for _, body := range x.bodies {
		err = errors.Join(err, body.Close())
	}
	return err
}

// session is an instance of the module with its memory, whose size never changes.
type session struct {
	x      *Executable
	mod    api.Module
	mem    []byte
	held   any // see withMemory
	ctx    *callContext
	run    api.Function
	groups map[int][]cores.Part     // by the call that runs them
	maps   map[*tensor.Func]*mapRun // by body, from their first run on
	stack  []uint64
	fuel   float64 // work that takes about callTime
	poller poller
	err    error // of an earlier Run
}

// A call can not be preempted; heavy programs return after about callTime, from the speed measured so far.
const callTime = 500 * time.Microsecond

// firstFuel is the work of a session's first call, in operations on one element. Tests lower it.
var firstFuel = 200_000.0

// limits are those of all programs. Tests lower them.
var limits = schedule.Usual

func (s *session) Put(param int, data []byte) error {
	if err := engine.CheckPut(s.x.f, param, len(data)); err != nil {
		return err
	}
	put(s.mem, s.x.in[param], data)
	if r := s.x.runs[param]; r != nil {
		r.Put(s.mem, data)
	}
	return nil
}

// copyYielding copies src to dst. A copy can not be preempted either, and the first one into new memory meets a page fault
// every 4 KiB, so that large data would hold up the garbage collector for a second.
func copyYielding(dst, src []byte) {
	const chunk = 1 << 16
	for ; len(src) > chunk; dst, src = dst[chunk:], src[chunk:] {
		copy(dst, src[:chunk])
		giveWay()
	}
	copy(dst, src)
}

func (s *session) Run() error {
	if s.err == nil { // an aborted program would go on from where it was suspended
		s.err = s.runToEnd()
	}
	return s.err
}

func (s *session) runToEnd() error {
	if s.x.concurrent {
		cores.Enter()
		defer cores.Leave()
	}
	s.poller.last = time.Time{}
	for {
		if !s.x.pauses {
			return s.call()
		}
		binary.LittleEndian.PutUint64(s.mem[module.FuelAt:], uint64(int64(s.fuel)))
		start := time.Now()
		if err := s.call(); err != nil {
			return err
		}
		if binary.LittleEndian.Uint32(s.mem[module.ResumeAt:]) == 0 {
			return nil
		}
		if err := s.yield(nil); err != nil {
			return err
		}
		s.fuel *= min(2, max(0.5, float64(callTime)/float64(time.Since(start)+1)))
	}
}

func (s *session) call() error {
	defer runtime.KeepAlive(s.held)
	if s.mod == nil {
		return s.runMachine()
	}
	if err := s.run.CallWithStack(s.ctx, s.stack); s.ctx.aborted != nil {
		return s.ctx.aborted
	} else if err != nil {
		return fmt.Errorf("wasm: %s: %w", s.x.f.Name, err)
	}
	return nil
}

func (s *session) Get(result int, dst []byte) error {
	if err := engine.CheckGet(s.x.f, result, len(dst)); err != nil {
		return err
	}
	copy(dst, s.result(result))
	return nil
}

// View implements engine.Viewer.
func (s *session) View(result int) ([]byte, error) {
	if result < 0 || result >= len(s.x.out) {
		return nil, engine.CheckGet(s.x.f, result, 0)
	}
	return s.result(result), nil
}

func (s *session) result(i int) []byte {
	out := s.x.out[i]
	return s.mem[out.Addr:][:out.Size:out.Size]
}

func (s *session) Close() error {
	err := s.closeMaps()
	if s.mod == nil {
		s.free()
		return err
	}
	return errors.Join(err, s.mod.Close(context.Background()))
}

// put copies a parameter to its place.
func put(mem []byte, p schedule.Slot, data []byte) {
	switch {
	case p.Unused:
		return
	case p.Below > 0:
		putClamped(mem[p.Addr:], data, int32(p.Below-1))
		return
	case p.Row == 0:
		copyYielding(mem[p.Addr:], data)
		return
	}
	for at := p.Addr; len(data) > 0; at, data = at+p.Row, data[p.Width:] {
		copy(mem[at:], data[:p.Width])
		if (at-p.Addr)/p.Row%128 == 0 {
			giveWay()
		}
	}
}

// validPrefix returns the bytes of a prefix of I32 indices that are all within 0 … highest. A pass puts every shard anew,
// so it tests two indices per word: one is out of range if it has its sign bit set, before or after adding the headroom.
func validPrefix(indices []byte, highest int32) int {
	const signs = 1<<63 | 1<<31
	headroom := uint64(1<<31-1-highest) * (1<<32 + 1)
	rest := indices
	for ; len(rest) >= 32; rest = rest[32:] {
		a, b := binary.LittleEndian.Uint64(rest), binary.LittleEndian.Uint64(rest[8:])
		c, d := binary.LittleEndian.Uint64(rest[16:]), binary.LittleEndian.Uint64(rest[24:])
		negative := a | b | c | d
		tooHigh := (a + headroom) | (b + headroom) | (c + headroom) | (d + headroom)
		if (negative|tooHigh)&signs != 0 {
			break
		}
	}
	return len(indices) - len(rest)
}

// putClamped copies I32 indices, clamping them to 0 … highest.
func putClamped(dst, src []byte, highest int32) {
	valid := validPrefix(src, highest)
	copyYielding(dst, src[:valid])
	for at := valid; at < len(src); at += 4 {
		i := int32(binary.LittleEndian.Uint32(src[at:]))
		binary.LittleEndian.PutUint32(dst[at:], uint32(min(max(i, 0), highest)))
	}
}
