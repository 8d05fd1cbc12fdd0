//go:build amd64

package native

import (
	"unsafe"

	"golang.org/x/sys/windows"
)

var flushInstructionCache = windows.NewLazySystemDLL("kernel32.dll").NewProc("FlushInstructionCache")

// mapWritable returns new pages outside of Go's heap.
func mapWritable(bytes int) ([]byte, error) {
	addr, err := windows.VirtualAlloc(0, uintptr(bytes), windows.MEM_RESERVE|windows.MEM_COMMIT, windows.PAGE_READWRITE)
	if err != nil {
		return nil, err
	}
	return unsafe.Slice(*(**byte)(unsafe.Pointer(&addr)), bytes), nil // vet rejects a direct conversion of a uintptr
}

// makeExecutable makes such pages executable and read-only. VirtualProtect leaves flushing the instruction cache to its
// caller, which matters where Windows on Arm emulates amd64 and keeps translations of the code.
func makeExecutable(pages []byte) error {
	var old uint32
	if err := windows.VirtualProtect(address(pages), uintptr(len(pages)), windows.PAGE_EXECUTE_READ, &old); err != nil {
		return err
	}
	if ok, _, err := flushInstructionCache.Call(uintptr(windows.CurrentProcess()), address(pages), uintptr(len(pages))); ok == 0 {
		return err
	}
	return nil
}

func unmap(pages []byte) error { return windows.VirtualFree(address(pages), 0, windows.MEM_RELEASE) }

func address(pages []byte) uintptr { return uintptr(unsafe.Pointer(&pages[0])) }
