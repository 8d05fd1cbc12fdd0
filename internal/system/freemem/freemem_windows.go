package freemem

import (
	"unsafe"

	"golang.org/x/sys/windows"
)

var globalMemoryStatusEx = windows.NewLazySystemDLL("kernel32.dll").NewProc("GlobalMemoryStatusEx")

// memoryStatus is Windows' MEMORYSTATUSEX. Despite their names, the PageFile fields are the process's commit limit and
// what is left of it. Windows does not overcommit, so an allocation beyond that fails.
type memoryStatus struct {
	length, _                    uint32
	totalPhys, availPhys         uint64
	totalPageFile, availPageFile uint64
	_                            [3]uint64
}

func status() (s memoryStatus, ok bool) {
	s.length = uint32(unsafe.Sizeof(s))
	r, _, _ := globalMemoryStatusEx.Call(uintptr(unsafe.Pointer(&s)))
	return s, r != 0
}

// free returns the physical memory that is free or holds only cached files, or what the process may still commit if
// that is less.
func free() (int64, bool) {
	s, ok := status()
	return int64(min(s.availPhys, s.availPageFile)), ok
}

// total returns the machine's memory, or the process's commit limit if that is less.
func total() int64 {
	s, _ := status() // on failure the result is 0
	return int64(min(s.totalPhys, s.totalPageFile))
}
