//go:build unix

package cli

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// scribblerVariable makes TestUnread act as the child process whose output it reads.
const scribblerVariable = "DREY_TEST_SCRIBBLER"

// scribbler is a program with a scratch directory that writes until its output is closed.
func scribbler() *Program {
	return &Program{Name: "scribbler", daemon: func(c *command) *cobra.Command {
		return &cobra.Command{Use: "scribbler", Args: cobra.NoArgs, RunE: func(*cobra.Command, []string) error {
			if _, _, err := c.directory("scribbler-"); err != nil {
				return err
			}
			for {
				if _, err := fmt.Fprintln(c.Out, "a row"); err != nil {
					return err
				}
			}
		}}
	}}
}

// TestUnread checks that a command whose output is closed early exits silently and removes its scratch directory, as in
// drey export RUN | head.
func TestUnread(t *testing.T) {
	if os.Getenv(scribblerVariable) == "1" {
		os.Exit(Main(scribbler(), nil))
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	temp := t.TempDir()
	cmd, stderr := exec.CommandContext(t.Context(), self, "-test.run=^TestUnread$"), &strings.Builder{}
	cmd.Env = append(os.Environ(), scribblerVariable+"=1", "TMPDIR="+temp)
	cmd.Stderr = stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil || line != "a row\n" {
		t.Fatalf("%q, %v: %s", line, err, stderr)
	}
	if left, err := os.ReadDir(temp); err != nil || len(left) != 1 {
		t.Errorf("the command has %d scratch directories: %v", len(left), err)
	}
	_ = out.Close()
	_ = cmd.Wait()
	if cmd.ProcessState.ExitCode() != 141 || stderr.String() != "" {
		t.Errorf("the process ended with %v: %s", cmd.ProcessState, stderr)
	}
	if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
		t.Errorf("it left %v: %v", left, err)
	}
}
