package heap

import "syscall"

// adviseHugePages asks for transparent huge pages. It is only a hint, so a refusal is ignored.
func adviseHugePages(b []byte) { _ = syscall.Madvise(b, syscall.MADV_HUGEPAGE) }
