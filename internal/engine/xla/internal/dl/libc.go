//go:build linux && !cgo && (amd64 || arm64)

package dl

import (
	"os"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// clone starts a thread at an address, with a stack; it returns the thread's number, or that of an error below zero.
func clone(stack, entry uintptr) int

// The program stays where it is, and so does the first thread.
var (
	host  program
	first thread
)

// start brings the machine's libc into the process, as the kernel does for a program that needs one: it maps the dynamic loader, and starts a thread there with
// a stack that describes the program. Go's threads know nothing of it, and it nothing of them.
var start = sync.OnceValue(func() error {
	loader, entry, err := mapLoader()
	if err != nil {
		return err
	}
	host.fill()
	stack, err := hostStack(loader)
	if err != nil {
		return err
	}
	if err := spawn(stack, entry); err != nil {
		return err
	}
	first.wait()
	return nil
})

// stackSize is that of the first thread, of which pages are taken as they are needed.
const stackSize = 8 << 20

// Kinds of what the kernel tells a program beside its arguments; see getauxval(3).
const (
	atEnd         = 0
	atHeaders     = 3
	atHeaderSize  = 4
	atHeaderCount = 5
	atLoader      = 7
	atEntry       = 9
	atName        = 31
)

// kept are texts that C has addresses of.
var kept [][]byte

func textAt(s string) uintptr {
	b := append([]byte(s), 0)
	kept = append(kept, b)
	return uintptr(unsafe.Pointer(unsafe.SliceData(b)))
}

// hostStack returns the address of a stack as the kernel gives one to a program: arguments, environment, and what it tells of itself and the machine.
func hostStack(loader uintptr) (uintptr, error) {
	about, err := unix.Auxv()
	if err != nil {
		return 0, err
	}
	readFeatures(about)
	words := []uintptr{1, textAt("drey"), 0}
	for _, v := range os.Environ() {
		words = append(words, textAt(v))
	}
	words = append(words, 0)
	own := map[uintptr]uintptr{
		atHeaders: uintptr(addressOf(&host.headers)), atHeaderSize: unsafe.Sizeof(host.headers[0]), atHeaderCount: uintptr(len(host.headers)),
		atLoader: loader, atEntry: holdAt, atName: words[1],
	}
	for _, pair := range about {
		if _, ok := own[pair[0]]; !ok && pair[0] != atEnd {
			words = append(words, pair[0], pair[1])
		}
	}
	for key, value := range own {
		words = append(words, key, value)
	}
	words = append(words, atEnd, 0)
	stack, err := unix.Mmap(-1, 0, stackSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_STACK|unix.MAP_NORESERVE)
	if err != nil {
		return 0, err
	}
	at := (len(stack) - 8*len(words)) &^ 15
	copy(unsafe.Slice((*uintptr)(unsafe.Pointer(&stack[at])), len(words)), words)
	return uintptr(unsafe.Pointer(&stack[at])), nil
}

// spawn starts a thread of which Go knows nothing. It gets no signals, for Go's handlers expect a thread of Go's; those that it starts inherit that.
func spawn(stack, entry uintptr) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var every, before unix.Sigset_t
	for i := range every.Val {
		every.Val[i] = ^uint64(0)
	}
	if err := unix.PthreadSigmask(unix.SIG_SETMASK, &every, &before); err != nil {
		return err
	}
	id := clone(stack, entry)
	if err := unix.PthreadSigmask(unix.SIG_SETMASK, &before, nil); err != nil {
		return err
	}
	if id < 0 {
		return unix.Errno(-id)
	}
	return nil
}
