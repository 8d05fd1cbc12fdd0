package taskgraph

import (
	"runtime"
	"slices"
	"sync"
	"syscall"
	"unsafe"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// This file records a task graph. A goroutine is locked to its thread while it is recorded, so that the thread identifies
// it and measures its CPU time.

// Storage is the stage of all work outside a concurrent.Stage or concurrent.Task.
const Storage = "storage"

// Machine describes the emulated cores.
type Machine struct {
	Workers, Cores int // Cores is that of each worker
	Submitter      int // the cores for loops of concurrent.For
	// Cluster says that the run is submitted to one, by the goroutine that begins the first stage.
	Cluster bool
}

type recorder struct {
	machine Machine

	mu        sync.Mutex // guards the fields below
	threads   map[int]*thread
	graph     Task // the work of different goroutines counts as sequential, except in a round
	rounds    map[round]*Step
	submitted bool    // the first stage has begun
	measured  float64 // CPU seconds of the threads, with the recorder's own
}

type round struct {
	stage string
	index int
}

type thread struct {
	task      *Task
	stage     string
	clock     float64   // at the end of the last event
	stack     []uintptr // of that event
	aside     *Step     // waits for its second branch
	submitter bool
}

// Record calls f, which calls measure once, and returns the task graph of measure's argument. CPU time of the process
// that belongs to no task counts as serial. f must wait for the goroutines that it starts.
func Record(m Machine, f func(measure func(run func()))) (graph Task) {
	r := &recorder{machine: m, threads: map[int]*thread{}, rounds: map[round]*Step{}}
	concurrent.Record(r)
	defer concurrent.Record(nil)
	mark := func() (steps int, otherSeconds float64) {
		r.mu.Lock()
		defer r.mu.Unlock()
		return len(r.graph), cpuSeconds(processClock) - r.measured
	}
	var first, end int
	var before, after float64
	f(func(run func()) {
		first, before = mark()
		run()
		end, after = mark()
	})
	return append(r.graph[first:end], &Step{Stage: Storage, Seconds: after - before})
}

func (r *recorder) Cores() (all, each int) {
	if r.machine.Cluster {
		return r.machine.Submitter, r.machine.Cores
	}
	return r.machine.Workers * r.machine.Cores, r.machine.Cores
}

func (r *recorder) Loop(pooled bool, n int, task func(int)) {
	loop := &Step{Tasks: make([]Task, n), Cores: r.machine.Submitter}
	if pooled {
		loop.Cores = r.machine.Cores
	}
	defer r.span(func(t *thread) { t.add(loop) })()
	for i := range n {
		r.event(func(t *thread) { t.task = &loop.Tasks[i] })
		task(i)
	}
}

func (r *recorder) Stage(name string, aside bool) (end func()) {
	var fork *Step
	leave := r.span(func(t *thread) {
		t.stage = name
		if r.machine.Cluster && !r.submitted {
			t.submitter, r.submitted = true, true
		}
		switch {
		case aside:
			fork = &Step{Tasks: make([]Task, 2), Cores: r.machine.Cores, Apart: r.machine.Workers > 1}
			t.add(fork)
			t.task = &fork.Tasks[0]
		case t.aside != nil:
			t.task = &t.aside.Tasks[1]
			t.aside = nil
		}
	})
	return func() {
		if fork != nil {
			r.event(func(t *thread) { t.aside = fork })
		}
		leave()
	}
}

func (r *recorder) Task(stage string, index int) (end func()) {
	var task Task
	leave := r.span(func(t *thread) { t.task, t.stage = &task, stage })
	return func() {
		leave()
		r.mu.Lock()
		defer r.mu.Unlock()
		key := round{stage, index}
		if r.rounds[key] == nil {
			r.rounds[key] = &Step{Stage: stage, Cores: r.machine.Workers * r.machine.Cores, Round: index}
			r.graph = append(r.graph, r.rounds[key])
		}
		r.rounds[key].Tasks = append(r.rounds[key].Tasks, task)
	}
}

func (r *recorder) Gradients(n int) {
	r.event(func(t *thread) { t.add(&Step{Gradients: n}) })
}

// span records the calling goroutine until end, which undoes the change of its task and stage.
func (r *recorder) span(change func(*thread)) (end func()) {
	runtime.LockOSThread()
	id := syscall.Gettid()
	var before thread
	var outermost bool
	r.event(func(t *thread) {
		before, outermost = *t, r.threads[id] == nil
		r.threads[id] = t
		change(t)
	})
	return func() {
		r.event(func(t *thread) {
			t.task, t.stage = before.task, before.stage
			if outermost {
				delete(r.threads, id)
			}
		})
		runtime.UnlockOSThread()
	}
}

// event records the calling goroutine's CPU time since its last event, and then calls f, off the clock.
func (r *recorder) event(f func(*thread)) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	now := cpuSeconds(threadClock)
	var buffer [128]uintptr
	stack := buffer[:runtime.Callers(2, buffer[:])]
	slices.Reverse(stack)
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.threads[syscall.Gettid()]
	if t == nil {
		t = &thread{task: &r.graph, stage: Storage, clock: now}
	}
	*t.task = append(*t.task, &Step{Stage: t.stage, Stack: commonCalls(t.stack, stack), Seconds: now - t.clock})
	if !slices.Equal(t.stack, stack) {
		t.stack = slices.Clone(stack)
	}
	f(t)
	now = cpuSeconds(threadClock)
	r.measured += now - t.clock
	t.clock = now
}

func (t *thread) add(s *Step) {
	s.Stage, s.Stack, s.OnSubmitter = t.stage, t.stack, t.submitter
	*t.task = append(*t.task, s)
}

// commonCalls returns the start of stack a, up to the function in which b takes another way.
func commonCalls(a, b []uintptr) []uintptr {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return a[:i+1]
		}
	}
	return a
}

// The CPU clocks of clock_gettime(2).
const processClock, threadClock = 2, 3

func cpuSeconds(clock uintptr) float64 {
	var t syscall.Timespec
	_, _, _ = syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clock, uintptr(unsafe.Pointer(&t)), 0) // both clocks always exist
	return float64(t.Nano()) / 1e9
}
