//go:build linux && !cgo && (amd64 || arm64)

package dl

import (
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Without cgo Go's threads lack what C functions expect of a thread: a stack of some size, and memory of its own, which a register of the processor leads to.
// So there are threads of C's that do nothing but lend theirs: for the time of a call a thread of Go's has the register and the stack of one of them.
// It gets no signals meanwhile, for Go's handlers find Go's thread by that register.

// thread is a thread of C's that lends what it has. Assembly knows the places of the fields.
type thread struct {
	memory, stack uintptr // as C's functions find them
	own, signals  uintptr // of the thread that has them: its register, and the signals that it does not take
	lends         atomic.Uint32
}

// call is a C function, its arguments and what it returns.
type call struct {
	fn              uintptr
	a               unsafe.Pointer
	b, c, d, result uintptr
}

// lend is a C function, void *(thread *), that never returns: it fills in what its thread has, and waits for ever.
// hold is the same for the thread that the dynamic loader takes for the program's. Both are addresses, from assembly.
var lendAt, holdAt uintptr

// on makes a call with what t lends. It needs no stack of Go's.
//
//go:noescape
func on(t *thread, c *call)

// Go's scheduler gives others the processor while a thread is between these, and the stack of the goroutine stays where it is.
//
//go:linkname entersyscall runtime.entersyscall
func entersyscall()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

// run makes a call, and returns its result.
func (t *thread) run(c call) uintptr {
	entersyscall()
	on(t, &c)
	exitsyscall()
	return c.result
}

func (t *thread) do(fn uintptr, a unsafe.Pointer, b uintptr) uintptr {
	return t.run(call{fn: fn, a: a, b: b})
}

func (t *thread) do3(fn uintptr, a unsafe.Pointer, b, c uintptr) uintptr {
	return t.run(call{fn: fn, a: a, b: b, c: c})
}

// Operations of futex(2), for the threads of one process.
const (
	futexWait = 128
	futexWake = 129
)

// wait returns when the thread lends.
func (t *thread) wait() {
	for t.lends.Load() == 0 {
		_, _, _ = unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&t.lends)), futexWait, 0, 0, 0, 0)
	}
}

// free has the threads that no goroutine has; every has all, for C has their addresses.
var (
	taking      sync.Mutex
	free, every []*thread
)

// take returns a thread of C, after start, for the caller alone until detach.
func take() *thread {
	taking.Lock()
	defer taking.Unlock()
	if n := len(free); n > 0 {
		t := free[n-1]
		free = free[:n-1]
		return t
	}
	t := new(thread)
	every = append(every, t)
	first.run(call{fn: host.functions.createThread, a: unsafe.Pointer(new(uintptr)), c: lendAt, d: uintptr(unsafe.Pointer(t))})
	t.wait()
	return t
}

func (t *thread) detach() {
	taking.Lock()
	defer taking.Unlock()
	free = append(free, t)
}

// attach returns a thread for calls that belong together. What it loads sees the environment as it is.
func attach() (*thread, loader, error) {
	if err := start(); err != nil {
		return nil, loader{}, err
	}
	t := take()
	for _, v := range os.Environ() {
		if name, value, ok := strings.Cut(v, "="); ok && name != "" {
			t.run(call{fn: host.functions.setenv, a: unsafe.Pointer(&append([]byte(name), 0)[0]), b: textAt(value), c: 1})
		}
	}
	return t, host.functions.loader, nil
}

// Call calls a C function of at most two arguments. What a points to, and what that points to by fields of type unsafe.Pointer, is kept until it
// returns.
func Call(fn uintptr, a unsafe.Pointer, b uintptr) uintptr {
	t := take()
	defer t.detach()
	return t.do(fn, a, b)
}
