//go:build unix

package provision

import (
	"os/exec"
	"testing"
)

// sleeper starts a process that ends when the test does.
func sleeper(t *testing.T) Process {
	t.Helper()
	cmd := exec.Command("sleep", "60")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return Process{cmd.Process.Pid, startTime(cmd.Process.Pid)}
}

func TestEnd(t *testing.T) {
	one, two := sleeper(t), sleeper(t)
	if !one.Alive() || !two.Alive() {
		t.Fatal("a process that runs does not")
	}
	if err := terminate(one); err != nil {
		t.Fatal(err)
	}
	if one.Alive() || !two.Alive() {
		t.Errorf("the one that was ended runs: %v; the other: %v", one.Alive(), two.Alive())
	}
}

// TestNumberOfAnother checks that a process that has reused the PID of an exited one is left alone.
func TestNumberOfAnother(t *testing.T) {
	other := sleeper(t)
	mine := Process{other.PID, "long ago"}
	if mine.Alive() {
		t.Error("the process of another counts as one's own")
	}
	if err := terminate(mine, Process{}); err != nil {
		t.Fatal(err)
	}
	if !other.Alive() {
		t.Error("the process of another was ended")
	}
}
