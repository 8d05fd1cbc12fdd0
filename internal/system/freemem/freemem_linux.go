package freemem

import (
	"bytes"
	"os"
	"strconv"
)

// free returns the kernel's estimate of available memory, or the headroom under a container's limit if that is less.
func free() (int64, bool) {
	info, err := os.ReadFile("/proc/meminfo")
	if err != nil {
		return 0, false
	}
	n, ok := available(info)
	if !ok {
		return 0, false
	}
	_, headroom := ownLimits()
	return min(n, headroom), true
}

// total returns the machine's memory, or a container's limit if that is less.
func total() int64 {
	info, _ := os.ReadFile("/proc/meminfo") // without it the result is 0
	n, _ := kilobytes(info, "MemTotal:")
	limit, _ := ownLimits()
	return min(n, limit)
}

func available(info []byte) (int64, bool) { return kilobytes(info, "MemAvailable:") }

// kilobytes reads a line such as "MemAvailable:   12345 kB" of /proc/meminfo, and returns its bytes.
func kilobytes(info []byte, name string) (int64, bool) {
	_, rest, _ := bytes.Cut(info, []byte(name))
	fields := bytes.Fields(rest)
	if len(fields) == 0 {
		return 0, false
	}
	n, err := strconv.ParseInt(string(fields[0]), 10, 64)
	return n << 10, err == nil
}
