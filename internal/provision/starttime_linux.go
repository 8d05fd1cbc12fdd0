package provision

import (
	"bytes"
	"os"
	"strconv"
	"strings"
)

// startTime returns the boot ID and a process's start time in clock ticks since boot, or "" if there is no such
// process.
func startTime(pid int) string {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return ""
	}
	// proc_pid_stat(5): field 2 is a name in parentheses, field 3 the state, and field 22 the start time.
	fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:])
	if len(fields) < 20 || bytes.ContainsAny(fields[0], "ZX") { // a zombie
		return ""
	}
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(boot)) + " " + string(fields[19])
}
