package worker

import (
	"runtime"
	"syscall"
	"unsafe"
)

// hugePage is the size of a huge page on most CPUs.
const hugePage = 2 << 20

// adviseHugePages asks the kernel to back fresh memory with transparent huge pages. Otherwise page faults cost as much
// time as the draws that fill the pages. It has no effect if no huge pages are available.
func adviseHugePages(b []byte) {
	if len(b) < hugePage/2 {
		return
	}
	begin := uintptr(unsafe.Pointer(unsafe.SliceData(b)))
	first := begin &^ (hugePage - 1) // the memory around b may get huge pages too
	end := (begin + uintptr(len(b)) + hugePage - 1) &^ (hugePage - 1)
	_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, first, end-first, syscall.MADV_HUGEPAGE)
	runtime.KeepAlive(b)
}
