//go:build !unix

package golang

import (
	"os"
	"os/exec"
	"os/signal"
)

// canTrace is false because a child process can't inherit extra pipes on this system.
const canTrace = false

// Become runs a standalone program and waits for it. The error is an *exec.ExitError if its exit status is not 0.
func (b *Built) Become(args []string, variables ...string) error {
	signal.Ignore(os.Interrupt) // the program gets it too, and ends in good order
	cmd := exec.Command(b.path, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.Env = append(os.Environ(), variables...)
	return cmd.Run()
}
