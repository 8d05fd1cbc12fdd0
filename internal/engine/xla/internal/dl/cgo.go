//go:build cgo && (linux || darwin) && (amd64 || arm64)

package dl

import (
	"runtime"
	_ "runtime/cgo" // the threads that C needs
	"unsafe"
)

// C is called without cgo's help: a package that has C code makes go build leave the linking of every program with it to the C compiler,
// which takes as long as all the rest (ADR 0016).

// frame is a call of a C function; invoke, in assembly, reads and writes it.
type frame struct {
	fn     uintptr
	a      unsafe.Pointer
	b      uintptr
	result uintptr
	c      uintptr
}

// invokeAt is the address of invoke's part in assembly, a C function.
var invokeAt uintptr

// cgocall calls a C function of one argument on a stack of C's, as cgo does. The stack of a goroutine that is in such a call stays where it
// is, so the argument may lie there.
//
//go:linkname cgocall runtime.cgocall
//go:noescape
func cgocall(fn uintptr, arg unsafe.Pointer) int32

// Call calls a C function of at most two arguments. What a points to, and what that points to by fields of type unsafe.Pointer, is kept until it
// returns.
func Call(fn uintptr, a unsafe.Pointer, b uintptr) uintptr { return thread{}.do3(fn, a, b, 0) }

func (thread) do3(fn uintptr, a unsafe.Pointer, b, c uintptr) uintptr {
	f := frame{fn: fn, a: a, b: b, c: c}
	cgocall(invokeAt, unsafe.Pointer(&f))
	runtime.KeepAlive(f.a)
	return f.result
}

// thread is that of the goroutine.
type thread struct{}

func attach() (thread, loader, error) {
	l, err := findLoader()
	if err == nil {
		runtime.LockOSThread()
	}
	return thread{}, l, err
}

func (thread) detach() { runtime.UnlockOSThread() }

func (thread) do(fn uintptr, a unsafe.Pointer, b uintptr) uintptr { return Call(fn, a, b) }
