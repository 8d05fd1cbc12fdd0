package freemem

import (
	"bytes"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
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
	groups, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return n, true
	}
	return min(n, unused("/sys/fs/cgroup", groups)), true
}

// total returns the machine's memory, or a container's limit if that is less.
func total() int64 {
	info, _ := os.ReadFile("/proc/meminfo") // without it the result is 0
	n, _ := kilobytes(info, "MemTotal:")
	groups, _ := os.ReadFile("/proc/self/cgroup") // without it there is no limit
	return min(n, limit("/sys/fs/cgroup", groups))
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

// unused returns the headroom under the memory limits of the process's cgroups and their ancestors, for cgroup v1 and
// v2. Inactive page cache does not count as used, because the kernel reclaims it.
func unused(root string, groups []byte) int64 {
	return leastOverGroups(root, groups, func(limit, used int64) int64 { return max(0, limit-used) })
}

// limit returns the lowest of those limits.
func limit(root string, groups []byte) int64 {
	return leastOverGroups(root, groups, func(limit, _ int64) int64 { return limit })
}

// leastOverGroups returns the minimum of f over the cgroups that have a memory limit.
func leastOverGroups(root string, groups []byte, f func(limit, used int64) int64) int64 {
	least := int64(math.MaxInt64)
	for line := range strings.Lines(string(groups)) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // number:controllers:path
		if len(parts) != 3 {
			continue
		}
		dir, limit, usage := "", "memory.max", "memory.current"
		switch parts[1] {
		case "":
		case "memory":
			dir, limit, usage = "memory", "memory.limit_in_bytes", "memory.usage_in_bytes"
		default:
			continue
		}
		// A container may see its own cgroup as the root. The path then does not exist, and the root's files apply.
		for path := filepath.Clean("/" + parts[2]); ; path = filepath.Dir(path) {
			at := filepath.Join(root, dir, path)
			if most, ok := number(filepath.Join(at, limit)); ok && most < 1<<62 { // more is cgroup v1's "max"
				used, _ := number(filepath.Join(at, usage))
				least = min(least, f(most, max(0, used-cached(filepath.Join(at, "memory.stat")))))
			}
			if path == "/" {
				break
			}
		}
	}
	return least
}

// cached returns the bytes of inactive file pages, from a cgroup's statistics.
func cached(path string) int64 {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0
	}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name == "inactive_file" {
			n, _ := strconv.ParseInt(value, 10, 64)
			return n
		}
	}
	return 0
}

// number reads a file that holds one number. It reports false for "max".
func number(path string) (int64, bool) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, false
	}
	n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	return n, err == nil
}
