package freemem

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// This file reads the memory limits of control groups, as described in the kernel's Documentation/admin-guide:
// cgroup-v2.rst, "Memory Interface Files", and cgroup-v1/memory.rst, sections 5.2 and 6.

// controller names the files of one version of the memory controller, and the keys of its memory.stat.
type controller struct {
	limits []string
	usage  string // includes the descendants
	// inherited is the key of the lowest limit of all ancestors, including those that a container can't see.
	inherited string
	// reclaimable are the keys of the usage that the kernel frees on demand, as in MemAvailable of /proc/meminfo. The
	// keys "cache" and "file" would include tmpfs and shared memory, which it can't drop.
	reclaimable []string
}

var (
	cgroupV1 = &controller{
		limits: []string{"memory.limit_in_bytes"}, usage: "memory.usage_in_bytes", inherited: "hierarchical_memory_limit",
		reclaimable: []string{"total_inactive_file", "total_active_file"}, // without total_ they omit the descendants
	}
	cgroupV2 = &controller{
		// Above memory.high a process is not killed, but throttled until its usage falls.
		limits: []string{"memory.max", "memory.high"}, usage: "memory.current",
		reclaimable: []string{"inactive_file", "active_file", "slab_reclaimable"},
	}
)

// mount is a mounted cgroup hierarchy.
type mount struct {
	*controller
	root string // the cgroup that appears at dir; in a container, often its own
	dir  string
}

// ownMounts is read once, since a node may have thousands of mounts.
var ownMounts = sync.OnceValue(func() []mount {
	info, _ := os.ReadFile("/proc/self/mountinfo") // without it there is no limit
	return parseMounts(string(info))
})

// ownLimits is limits for this process.
func ownLimits() (limit, headroom int64) {
	groups, _ := os.ReadFile("/proc/self/cgroup") // without it there is no limit
	return limits(ownMounts(), string(groups))
}

// parseMounts returns the hierarchies in /proc/self/mountinfo that may have the memory controller.
func parseMounts(info string) (out []mount) {
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace
	for line := range strings.Lines(info) {
		before, after, _ := strings.Cut(line, " - ")
		place, kind := strings.Fields(before), strings.Fields(after) // ID parent device root dir …; type source options
		switch {
		case len(place) < 5 || len(kind) < 2:
		case kind[0] == "cgroup2":
			out = append(out, mount{cgroupV2, unescape(place[3]), unescape(place[4])})
		case kind[0] == "cgroup" && hasMemory(kind[len(kind)-1]):
			out = append(out, mount{cgroupV1, unescape(place[3]), unescape(place[4])})
		}
	}
	return out
}

func hasMemory(list string) bool { return slices.Contains(strings.Split(list, ","), "memory") }

// limits returns the lowest memory limit, and the least headroom under a limit, of the cgroups in the text of
// /proc/self/cgroup and of their ancestors. Without a limit both are math.MaxInt64.
func limits(mounts []mount, groups string) (limit, headroom int64) {
	limit, headroom = math.MaxInt64, math.MaxInt64
	for _, m := range mounts {
		for _, dir := range m.ancestry(groups) {
			if most, used, ok := m.read(dir); ok {
				limit, headroom = min(limit, most), min(headroom, max(0, most-used))
			}
		}
	}
	return limit, headroom
}

// ancestry returns the directories of the process's cgroup and of its ancestors, as far as the mount shows them.
func (m mount) ancestry(groups string) (dirs []string) {
	for line := range strings.Lines(groups) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // number:controllers:path
		if len(parts) != 3 || m.controller == cgroupV2 && parts[1] != "" || m.controller == cgroupV1 && !hasMemory(parts[1]) {
			continue
		}
		path, within := strings.CutPrefix(strings.TrimSuffix(parts[2], "/")+"/", strings.TrimSuffix(m.root, "/")+"/")
		if path = filepath.Clean(path); !within || !filepath.IsLocal(path) {
			continue
		}
		for ; path != "."; path = filepath.Dir(path) {
			dirs = append(dirs, filepath.Join(m.dir, path))
		}
		dirs = append(dirs, m.dir)
	}
	return dirs
}

// read returns the limit of one cgroup and the usage that can't be reclaimed, or false if it has no limit.
func (c *controller) read(dir string) (limit, used int64, ok bool) {
	limit = math.MaxInt64
	for _, name := range c.limits {
		if n, ok := number(filepath.Join(dir, name)); ok {
			limit = min(limit, n)
		}
	}
	stat := statistics(filepath.Join(dir, "memory.stat"))
	if n, ok := stat[c.inherited]; ok {
		limit = min(limit, n)
	}
	if limit >= 1<<62 { // cgroup v1 has no "max", but a number near math.MaxInt64
		return 0, 0, false
	}
	used, _ = number(filepath.Join(dir, c.usage))
	for _, key := range c.reclaimable {
		used -= stat[key]
	}
	return limit, max(0, used), true
}

// statistics reads a file with a key and a number in each line.
func statistics(path string) map[string]int64 {
	text, _ := os.ReadFile(path) // without it nothing counts as reclaimable
	out := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if n, err := strconv.ParseInt(value, 10, 64); err == nil {
			out[key] = n
		}
	}
	return out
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
