//go:build unix

package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestEachOnCluster: many data sets have the table that they have in one process, a worker compiles once for all of their lengths, and the cluster keeps none.
func TestEachOnCluster(t *testing.T) {
	u, worker, _ := open(t)
	w, dir := worker(), t.TempDir()
	const files = 6
	for i := range files {
		text := fmt.Sprintf(`{"x": [%s[2], [3], [4]], "y": [%s1.9, 3.4, %d.5]}`, strings.Repeat("[1], ", 8+i/2), strings.Repeat("1.2, ", 8+i/2), i)
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".json")), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	table := func(u user, name string) string {
		out := filepath.Join(dir, name)
		args := []string{"run", "linear-regression", "--data", filepath.Join(dir, "*.json"), "--each", "--seed", "40", "--draws", "100", "--out", out}
		if u.cluster != "" {
			args = append(args, "--cluster", u.cluster)
		}
		u.must(t, args...)
		text, err := os.ReadFile(out)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	if there, here := table(u, "there.csv"), table(user{}, "here.csv"); there != here || strings.Count(here, "\n") <= files {
		t.Errorf("the table of the cluster:\n%s\nof one process:\n%s", there, here)
	}
	if n := strings.Count(w.out.String(), `msg="program compiled"`); n != 1 {
		t.Errorf("the worker compiled %d times for %d files, want 1", n, files)
	}
	if left := u.must(t, "ls"); strings.Contains(left, "linear-regression") {
		t.Errorf("runs are left:\n%s", left)
	}
}

// TestKernelsWorkerKilled: kernels with a state of their own go on after their worker's death, to the draws of one process.
func TestKernelsWorkerKilled(t *testing.T) {
	u, worker, _ := open(t)
	kernels, first, dir := []string{"smc", "chees", "laps", "gibbs(mams: *, slice: tau)"}, worker(), t.TempDir()
	args := func(command string, i int, more ...string) []string {
		return append([]string{command, "eight-schools", "--kernel", kernels[i], "--chains", "2", "--thin", "20", "--draws", "300", "--seed", "40"}, more...)
	}
	var runs []string
	for i := range kernels {
		runs = append(runs, strings.TrimSpace(u.must(t, args("submit", i, "--lease", "3s")...)))
	}
	first.says(t, `msg="program compiled"`)
	first.kill()
	worker()
	for i, kernel := range kernels {
		there, here := filepath.Join(dir, fmt.Sprint("there", i)), filepath.Join(dir, fmt.Sprint("here", i))
		u.must(t, "watch", runs[i])
		u.must(t, "pull", runs[i], there)
		user{}.must(t, args("run", i, "--quiet", "--out", here)...)
		if got, want := export(t, there), export(t, here); got != want {
			t.Errorf("%s: %d lines of %d begin alike", kernel, alike(got, want), strings.Count(want, "\n"))
		}
	}
}
