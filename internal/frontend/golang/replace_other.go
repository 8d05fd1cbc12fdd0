//go:build !unix

package golang

import (
	"os"
	"os/exec"
	"os/signal"
)

// canTrace says that a program can't be given pipes beside its standard input and output.
const canTrace = false

// Become runs a whole program in the place of this process. The error is an *exec.ExitError unless its exit status is 0.
func (b *Built) Become(args []string, variables ...string) error {
	signal.Ignore(os.Interrupt) // the program gets it too, and ends in good order
	cmd := exec.Command(b.path, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.Env = append(os.Environ(), variables...)
	return cmd.Run()
}
