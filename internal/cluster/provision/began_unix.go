//go:build unix && !linux

package provision

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// began returns when a process began, to the second; "" if there is none of that number.
func began(pid int) string {
	cmd := exec.Command("ps", "-o", "stat=,lstart=", "-p", strconv.Itoa(pid))
	cmd.Env = append(os.Environ(), "LC_ALL=C", "TZ=UTC") // in which the time is told
	out, err := cmd.Output()
	fields := strings.Fields(string(out))
	if err != nil || len(fields) < 2 || strings.HasPrefix(fields[0], "Z") { // it has ended, and nobody has asked how
		return ""
	}
	return strings.Join(fields[1:], " ")
}
