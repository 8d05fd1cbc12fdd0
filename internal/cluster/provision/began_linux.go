package provision

import (
	"bytes"
	"os"
	"strconv"
	"strings"
)

// began returns when a process began, in clock ticks since a start of the machine which it names; "" if there is none of that number.
func began(pid int) string {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return ""
	}
	// proc_pid_stat(5): the second field is a name in parentheses, the third the state, the 22nd the time.
	fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:])
	if len(fields) < 20 || bytes.ContainsAny(fields[0], "ZX") { // it has ended, and nobody has asked how
		return ""
	}
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(boot)) + " " + string(fields[19])
}
