//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package dl

import (
	"errors"
	"runtime"
	"strings"
	"unsafe"
)

// loader has the addresses of dlopen, dlsym and dlerror.
type loader struct{ open, symbol, problem uintptr }

// Open loads a shared library, for as long as the process lasts, and returns the address of one of its functions: the threads of a library and their own
// memory may outlive all that is done with it.
func Open(path, function string) (uintptr, error) {
	t, dl, err := attach() // dlerror is about the last call of its thread
	if err != nil {
		return 0, err
	}
	defer t.detach()
	flags := uintptr(2) // RTLD_NOW
	if runtime.GOOS == "darwin" {
		flags |= 4 // RTLD_LOCAL, which others do without being told
	}
	name := append([]byte(function), 0)
	var pin runtime.Pinner // where it is no pointer to Go
	pin.Pin(&name[0])
	defer pin.Unpin()
	library := t.do(dl.open, unsafe.Pointer(unsafe.StringData(path+"\x00")), flags)
	if library != 0 {
		if f := t.do(dl.symbol, Pointer(library), uintptr(unsafe.Pointer(&name[0]))); f != 0 {
			return f, nil
		}
	}
	why := t.do(dl.problem, nil, 0)
	if why == 0 {
		return 0, errors.New("no symbol " + function)
	}
	n := uintptr(0)
	for *(*byte)(Pointer(why + n)) != 0 {
		n++
	}
	return 0, errors.New(Text(why, n))
}

// Pointer returns an address in C's memory as a pointer.
func Pointer(at uintptr) unsafe.Pointer { return *(*unsafe.Pointer)(unsafe.Pointer(&at)) }

// Text returns a copy of n bytes at an address in C's memory.
func Text(at, n uintptr) string {
	if n == 0 {
		return ""
	}
	return strings.Clone(unsafe.String((*byte)(Pointer(at)), n))
}

// A Caller is like Call, for at most three arguments.
type Caller func(fn uintptr, a unsafe.Pointer, b, c uintptr) uintptr

// OnOneThread gives f a Caller, all of whose calls are made by the same thread of C's. It is for libraries that keep a state
// for each thread.
func OnOneThread(f func(call Caller)) error {
	t, _, err := attach()
	if err != nil {
		return err
	}
	defer t.detach()
	f(t.do3)
	return nil
}
