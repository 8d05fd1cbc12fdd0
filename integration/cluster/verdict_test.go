//go:build unix

package cluster

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

// TestVerdictOfTempering: the cluster weighs the modes as a local run does, and a directory that lacks a check is not listed as
// converged until its summary has made it.
func TestVerdictOfTempering(t *testing.T) {
	u, worker, _ := open(t)
	worker()
	folder := t.TempDir()
	program, pulled, local := filepath.Join(folder, "m.stan"), filepath.Join(folder, "pulled"), filepath.Join(folder, "local")
	writeFile(t, program, "parameters { real x; } model { target += log_mix(0.3, normal_lpdf(x | -6, 1), normal_lpdf(x | 6, 1)); }\n")
	args := []string{program, "--kernel", "tempering", "--seed", "1"}
	run := strings.TrimSpace(u.must(t, append([]string{"submit"}, args...)...))
	u.must(t, "watch", run)
	u.must(t, "pull", run, pulled)
	user{}.must(t, append([]string{"run", "--quiet", "--out", local}, args...)...)
	describe := func(dir string) *store.Run {
		r, err := store.ReadRun(dir)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	want := describe(local).Evidence
	if got := describe(pulled).Evidence; want == nil || len(want.Modes) != 2 || !reflect.DeepEqual(got, want) {
		t.Errorf("the cluster's evidence is %+v, want %+v", got, want)
	}
	if list := u.must(t, "ls"); !strings.Contains(list, "done, converged") {
		t.Errorf("the cluster lists\n%s", list)
	}

	unweighed := describe(pulled)
	unweighed.Evidence = nil
	for status, checks := range map[string]*store.Run{"modes not checked": unweighed, "tails not checked": {ModeSearch: unweighed.ModeSearch}} {
		if err := store.SaveChecks(pulled, checks); err != nil {
			t.Fatal(err)
		}
		before := user{}.must(t, "ls", pulled)
		user{}.must(t, "summary", pulled)
		if after := (user{}).must(t, "ls", pulled); !strings.Contains(before, status) || !strings.Contains(after, "done, converged") {
			t.Errorf("want %q, and then converged:\n%s%s", status, before, after)
		}
	}
}
