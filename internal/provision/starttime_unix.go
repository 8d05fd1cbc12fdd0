//go:build unix && !linux

package provision

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// startTime returns a process's start time to the second, or "" if there is no such process.
func startTime(pid int) string {
	cmd := exec.Command("ps", "-o", "stat=,lstart=", "-p", strconv.Itoa(pid))
	cmd.Env = append(os.Environ(), "LC_ALL=C", "TZ=UTC") // fix the format of the time
	out, err := cmd.Output()
	fields := strings.Fields(string(out))
	if err != nil || len(fields) < 2 || strings.HasPrefix(fields[0], "Z") { // a zombie
		return ""
	}
	return strings.Join(fields[1:], " ")
}
