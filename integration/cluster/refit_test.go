//go:build unix

package cluster

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestRefitsWorkerKilled checks that a calibration whose worker is killed, and K-fold cross-validation, give the results
// of one process, and that a worker compiles once for each.
func TestRefitsWorkerKilled(t *testing.T) {
	u, worker, _ := open(t)
	first, run := worker(), filepath.Join(t.TempDir(), "run")
	user{}.must(t, "run", "eight-schools", "--chains", "2", "--draws", "100", "--seed", "40", "--quiet", "--out", run)
	calibrate := []string{"calibrate", run, "--simulations", "20", "--json"}
	there := start(t, append(calibrate, "--cluster", u.cluster)...)
	first.says(t, `msg="program compiled"`)
	first.kill()
	second := worker()
	there.says(t, `"ecdf_upper"`)
	if here := (user{}).must(t, calibrate...); !strings.Contains(here, `"failed":0`) || !strings.Contains(there.out.String(), strings.TrimSpace(here)) {
		t.Errorf("the calibration of the cluster:\n%s\nof one process:\n%s", there.out.String(), here)
	}
	kfold := []string{"kfold", run, "--folds", "4", "--json"}
	if got, want := u.must(t, append(kfold, "--cluster", u.cluster)...), (user{}).must(t, kfold...); got != want {
		t.Errorf("K-fold on the cluster:\n%s\nin one process:\n%s", got, want)
	}
	if n := strings.Count(second.out.String(), `msg="program compiled"`); n != 2 {
		t.Errorf("the second worker compiled %d times for two commands, want 2", n)
	}
	if left := u.must(t, "ls"); strings.Contains(left, "eight-schools") {
		t.Errorf("runs are left:\n%s", left)
	}
}
