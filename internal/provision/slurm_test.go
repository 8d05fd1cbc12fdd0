//go:build unix

package provision

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestJobID(t *testing.T) {
	for out, want := range map[string]string{
		"101": "101", "101;north": "101", "Welcome; 3 days of maintenance\n2026\n101\r\nGoodbye": "101",
		"Submitted batch job 101": "101", "Welcome to cluster 7": "", "": "",
	} {
		if got := jobID(out); got != want {
			t.Errorf("%q: %q, want %q", out, got, want)
		}
	}
}

// TestSlurmGreeting: a job is submitted once and cancelled, although sbatch prints a greeting.
func TestSlurmGreeting(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir+":/usr/bin:/bin")
	queue := filepath.Join(dir, "queue")
	script(t, dir, "sbatch", "echo 101 RUNNING >> "+queue+"; echo Welcome; echo 101")
	script(t, dir, "squeue", "cat "+queue)
	script(t, dir, "scancel", `[ "$2" = 101 ] && : > `+queue)
	c := &Cluster{dir: t.TempDir(), Slurm: &Slurm{Crew: Crew{Workers: 1}}}
	submit := func() error {
		return c.submitTasks(t.Context(), filepath.Join(dir, "sbatch"), func(args ...string) *exec.Cmd { return exec.Command("drey", args...) })
	}
	for range 2 {
		if err := submit(); err != nil || len(c.Slurm.Jobs) != 1 {
			t.Fatalf("jobs %q, %v", c.Slurm.Jobs, err)
		}
	}
	c.Slurm.Jobs = []string{"Welcome\n101"} // as earlier versions recorded it
	if err := c.Cancel(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadFile(queue); err != nil || len(left) > 0 {
		t.Errorf("left in the queue: %q (%v)", left, err)
	}
	script(t, dir, "sbatch", "echo Welcome")
	if err := submit(); err == nil || !strings.Contains(err.Error(), "no job ID") {
		t.Errorf("without a job ID: %v", err)
	}
}
