//go:build linux || darwin

package daemon

import "syscall"

// freeDiskBytes returns the free space on a directory's disk, or 0 if it is unknown.
func freeDiskBytes(dir string) uint64 {
	var s syscall.Statfs_t
	if syscall.Statfs(dir, &s) != nil {
		return 0
	}
	return s.Bavail * uint64(s.Bsize)
}
