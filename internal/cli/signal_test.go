//go:build unix

package cli_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// stuckVariable makes TestSecondSignal act as the child process that receives the signals.
const stuckVariable = "DREY_TEST_STUCK"

// stuck is a program whose model never returns, so the first signal cannot shut it down gracefully.
func stuck() int {
	endless := func(*model.Context, none) {
		fmt.Println("in the model")
		time.Sleep(time.Hour)
	}
	m := cli.ModelOf("endless", "", endless, nil)
	return cli.Main(&cli.Program{Name: "stuck", Models: []cli.Model{m}, Config: plan.DefaultConfig(), Precision: model.F64}, []string{"check"})
}

// begin starts a process whose command is stuck in its model.
func begin(t *testing.T) (cmd *exec.Cmd, stderr *strings.Builder) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	cmd, stderr = exec.CommandContext(ctx, self, "-test.run=^TestSecondSignal$"), &strings.Builder{}
	cmd.Env = append(os.Environ(), stuckVariable+"=1")
	cmd.Stderr = stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil || line != "in the model\n" {
		t.Fatalf("%q, %v: %s", line, err, stderr.String())
	}
	return cmd, stderr
}

// TestSignal checks that a signal ends a compute-bound command that does not check for it.
func TestSignal(t *testing.T) {
	cmd, stderr := begin(t)
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	if cmd.ProcessState.ExitCode() != cli.ExitInterrupted || stderr.String() != "stuck: interrupted\n" {
		t.Errorf("the process ended with %v: %s", cmd.ProcessState, stderr)
	}
}

// TestClosedConnection checks that the signal caused by a closed connection does not end the command, which is still
// there for the next signal.
func TestClosedConnection(t *testing.T) {
	cmd, stderr := begin(t)
	for range 5 {
		if err := cmd.Process.Signal(syscall.SIGPIPE); err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Millisecond)
	}
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	if cmd.ProcessState.ExitCode() != cli.ExitInterrupted {
		t.Errorf("the process ended with %v: %s", cmd.ProcessState, stderr)
	}
}

// TestSecondSignal: a second signal ends the process at once.
func TestSecondSignal(t *testing.T) {
	if os.Getenv(stuckVariable) != "" {
		os.Exit(stuck())
	}
	cmd, stderr := begin(t)
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	// A signal that arrives before the process has handled the first is lost, so keep sending them.
	signals := 0
	for tick := time.Tick(50 * time.Millisecond); ; <-tick {
		select {
		case <-ended:
			status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus)
			if !ok || !status.Signaled() || status.Signal() != syscall.SIGINT || signals < 2 {
				t.Errorf("after %d signals the process ended with %v: %s", signals, cmd.ProcessState, stderr.String())
			}
			return
		default:
			if err := cmd.Process.Signal(syscall.SIGINT); err == nil {
				signals++
			}
		}
	}
}
