//go:build linux && (amd64 || arm64)

package dl

import (
	"os"
	"os/signal"
	"runtime"
	"strings"
	"sync"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

func open(t *testing.T, function string) uintptr {
	t.Helper()
	f, err := Open("libc.so.6", function)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// length is C's strlen.
func length(f uintptr, s string) int {
	var text [64]byte // on the stack of this goroutine
	copy(text[:], s)
	return int(Call(f, unsafe.Pointer(&text), 0))
}

// TestCall calls functions that look at their arguments, at memory of their thread, and at the environment.
func TestCall(t *testing.T) {
	if n := length(open(t, "strlen"), "posterior"); n != 9 {
		t.Errorf("strlen is %d, want 9", n)
	}
	place := open(t, "__errno_location")
	*(*int32)(Pointer(Call(place, nil, 0))) = 17
	t.Setenv("DREY_TEST", "of all chains") // after the first library was opened
	getenv := open(t, "getenv")
	at := Call(getenv, unsafe.Pointer(unsafe.StringData("DREY_TEST\x00")), 0)
	if at == 0 || Text(at, 14) != "of all chains\x00" {
		t.Error("a library does not see a variable that was set before it was opened")
	}
}

// TestManyCalls: goroutines call at the same time, whose stacks grow and whose garbage is collected meanwhile.
func TestManyCalls(t *testing.T) {
	strlen, sleep := open(t, "strlen"), open(t, "usleep")
	var all sync.WaitGroup
	for i := range 20 {
		all.Go(func() {
			for j := range 50 {
				want := (i + j) % 60
				if n := deep(i, func() int { return length(strlen, strings.Repeat("x", want)) }); n != want {
					t.Errorf("strlen is %d, want %d", n, want)
					return
				}
				if j%10 == 0 {
					Call(sleep, Pointer(1000), 0)
					runtime.GC()
				}
			}
		})
	}
	all.Wait()
}

// TestSignals: a signal for a thread that is in a call waits until Go's handler can take it.
func TestSignals(t *testing.T) {
	sleep := open(t, "usleep")
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	handled := make(chan os.Signal, 1)
	signal.Notify(handled, unix.SIGWINCH)
	defer signal.Stop(handled)
	id, done := unix.Gettid(), make(chan struct{})
	var all sync.WaitGroup
	all.Go(func() {
		for {
			select {
			case <-done:
				return
			default:
				_ = unix.Tgkill(unix.Getpid(), id, unix.SIGWINCH)
			}
		}
	})
	for range 20 {
		Call(sleep, Pointer(1000), 0)
	}
	close(done)
	all.Wait()
}

// deep calls f with some kilobytes of the stack used.
func deep(n int, f func() int) int {
	var room [512]byte
	room[n] = 1
	if n == 0 {
		return f()
	}
	return deep(n-1, f) + int(room[n]) - 1
}

func TestNotThere(t *testing.T) {
	for _, c := range [][3]string{{"/no/such/library.so", "f", "/no/such/library.so"}, {"libc.so.6", "no_such_function", "no_such_function"}} {
		if _, err := Open(c[0], c[1]); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("Open(%q, %q) gives the error %v", c[0], c[1], err)
		}
	}
}

func BenchmarkCall(b *testing.B) {
	f, err := Open("libc.so.6", "getppid")
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		Call(f, nil, 0)
	}
}
