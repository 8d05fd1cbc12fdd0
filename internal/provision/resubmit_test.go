//go:build unix

package provision

import (
	"bufio"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// fakeSlurm installs an sbatch whose tasks stay pending, for machines without Slurm, and returns its folder.
func fakeSlurm(t *testing.T) string {
	dir := t.TempDir()
	t.Setenv("PATH", dir+":/usr/bin:/bin")
	queue := filepath.Join(dir, "queue")
	script(t, dir, "sbatch", "echo 101 PENDING >> "+queue+"; echo 101")
	script(t, dir, "squeue", "cat "+queue+" || true")
	return dir
}

// TestResubmit: only a worker that has connected and reaches its time limit gets a successor, and only one.
func TestResubmit(t *testing.T) {
	for name, x := range map[string]struct {
		prints, coming string
	}{
		"connected":       {"echo tls://login:1", "1 worker queued in Slurm"},
		"never connected": {":", "no Slurm tasks left"},
	} {
		bin := fakeSlurm(t)
		c, _ := fromLogin1(t)
		c.Slurm.Workers = 5
		script(t, bin, "worker", x.prints+"; trap 'exit 7' TERM; sleep 0.1; echo started >&2; while :; do sleep 0.01; done")
		task := exec.Command("sh", "-c", taskScript, "task.sh", c.dir, "worker")
		task.Env = append(os.Environ(), "SLURM_ARRAY_JOB_ID=100", "SLURM_ARRAY_TASK_ID=1")
		said, err := task.StderrPipe()
		if err != nil || c.save() != nil || task.Start() != nil {
			t.Fatal(err)
		}
		_, _ = bufio.NewReader(said).ReadString('\n')
		_ = task.Process.Signal(syscall.SIGUSR1)
		if _ = task.Wait(); task.ProcessState.ExitCode() != 7 {
			t.Errorf("%s: the task ends with %v, want the worker's status", name, task.ProcessState)
		}
		for range 2 {
			coming, err := NewResubmitter(c.dir, slog.New(slog.DiscardHandler)).pass(t.Context())
			if err != nil || !strings.Contains(coming, x.coming) {
				t.Errorf("%s: %q (%v), want %q", name, coming, err, x.coming)
			}
		}
	}
}
