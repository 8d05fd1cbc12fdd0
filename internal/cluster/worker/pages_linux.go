package worker

import (
	"runtime"
	"syscall"
	"unsafe"
)

// largePage is the size of a large page, on most processors.
const largePage = 2 << 20

// inLargePages tells the system that new memory is about to be filled. It then comes in large pages: else drey spends as much time on getting
// a page as on the draws in it. Where the system has none to give it all stays as it is.
func inLargePages(b []byte) {
	if len(b) < largePage/2 {
		return
	}
	begin := uintptr(unsafe.Pointer(unsafe.SliceData(b)))
	first := begin &^ (largePage - 1) // what lies around b may come in large pages, too
	end := (begin + uintptr(len(b)) + largePage - 1) &^ (largePage - 1)
	_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, first, end-first, syscall.MADV_HUGEPAGE)
	runtime.KeepAlive(b)
}
