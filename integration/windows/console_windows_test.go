package windows

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"golang.org/x/sys/windows"
)

// Ctrl-C goes to all processes of a console, and only one of them can send it. So the test's executable starts again in
// a new, hidden console, and runs drey there as a shell would.

// shellArgument is the first argument of that process. The command to run follows.
const shellArgument = "as-shell"

func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == shellArgument {
		os.Exit(shell(os.Args[2], os.Args[3:]))
	}
	m.Run()
}

// inConsole returns a command for drey, and a function that presses Ctrl-C for it.
func (u *user) inConsole(args ...string) (cmd *exec.Cmd, ctrlC func() error) {
	self, err := os.Executable()
	if err != nil {
		u.Fatal(err)
	}
	cmd = u.command(self, append([]string{shellArgument, u.executable}, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NO_WINDOW}
	input, err := cmd.StdinPipe()
	if err != nil {
		u.Fatal(err)
	}
	return cmd, input.Close
}

// shell runs a program, sends Ctrl-C at the end of standard input, and returns the program's exit status.
func shell(program string, args []string) int {
	// Processes inherit that Ctrl-C is ignored, as it is under some CI runners.
	_, _, _ = windows.NewLazySystemDLL("kernel32.dll").NewProc("SetConsoleCtrlHandler").Call(0, 0)
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		if err := windows.GenerateConsoleCtrlEvent(windows.CTRL_C_EVENT, 0); err != nil {
			fmt.Fprintln(os.Stderr, "Ctrl-C:", err)
		}
	}()
	cmd := exec.Command(program, args...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); cmd.ProcessState == nil {
		fmt.Fprintln(os.Stderr, err)
	}
	return cmd.ProcessState.ExitCode()
}
