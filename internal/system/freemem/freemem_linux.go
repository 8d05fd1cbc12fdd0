package freemem

import (
	"bytes"
	"math"
	"os"
	"runtime"
	"strconv"
	"syscall"
)

// free returns the kernel's estimate of available memory, or the headroom under a limit of the container or the process
// if that is less.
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
	return min(n, headroom, addressSpace()), true
}

// resources are the limits of ulimit -v and -d, with the lines of /proc/self/status that count against them.
var resources = map[int]string{syscall.RLIMIT_AS: "VmSize:", syscall.RLIMIT_DATA: "VmData:"}

// resourceLimit returns one of those limits, or math.MaxInt64 if there is none.
func resourceLimit(resource int) int64 {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(resource, &limit); err != nil {
		return math.MaxInt64
	}
	return int64(min(limit.Cur, math.MaxInt64))
}

// addressSpace returns the headroom under the limits of ulimit -v and -d, at which Go's runtime ends the process.
func addressSpace() int64 {
	const arena = 64 << 20 // Go's heap grows by this much address space
	least := int64(math.MaxInt64)
	for resource, key := range resources {
		limit := resourceLimit(resource)
		if limit == math.MaxInt64 {
			continue
		}
		status, _ := os.ReadFile("/proc/self/status") // without it nothing counts as used
		used, _ := kilobytes(status, key)
		var heap runtime.MemStats
		runtime.ReadMemStats(&heap) // idle pages stay mapped, and are used again
		least = min(least, max(0, limit-used-arena)+int64(heap.HeapIdle))
	}
	return least
}

// total returns the machine's memory, or a limit of the container or the process if that is less.
func total() int64 {
	info, _ := os.ReadFile("/proc/meminfo") // without it the result is 0
	n, _ := kilobytes(info, "MemTotal:")
	limit, _ := ownLimits()
	for resource := range resources {
		limit = min(limit, resourceLimit(resource))
	}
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
