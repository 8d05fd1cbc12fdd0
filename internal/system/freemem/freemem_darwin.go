package freemem

import "golang.org/x/sys/unix"

// free returns the total physical memory: macOS makes room by compressing and swapping out other processes.
func free() (int64, bool) {
	n, err := unix.SysctlUint64("hw.memsize")
	return int64(n), err == nil
}

func total() int64 {
	n, _ := free()
	return n
}
