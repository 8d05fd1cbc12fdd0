//go:build !windows

package windows

import (
	"os"
	"os/exec"
)

// inConsole returns a command for drey, and a function that presses Ctrl-C for it.
func (u *user) inConsole(args ...string) (cmd *exec.Cmd, ctrlC func() error) {
	cmd = u.command(u.executable, args...)
	return cmd, func() error { return cmd.Process.Signal(os.Interrupt) }
}
