//go:build amd64 && (linux || darwin || freebsd)

package native

import "golang.org/x/sys/unix"

// mapWritable returns new pages outside of Go's heap.
func mapWritable(bytes int) ([]byte, error) {
	return unix.Mmap(-1, 0, bytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
}

// makeExecutable makes such pages executable and read-only.
func makeExecutable(pages []byte) error { return unix.Mprotect(pages, unix.PROT_READ|unix.PROT_EXEC) }

func unmap(pages []byte) error { return unix.Munmap(pages) }
