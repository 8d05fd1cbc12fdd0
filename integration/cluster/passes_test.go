//go:build unix

package cluster

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

var sharedPass = regexp.MustCompile(`passes over the rows are shared.* run=(\S+) workers=(\d+)`)

// TestWorkerKilledInEveryJob: workers read Parquet files in a shared folder. Whenever a job or the run begins its passes,
// a worker is killed: in turn a peer, and the one that leads them. The draws are those of one machine.
func TestWorkerKilledInEveryJob(t *testing.T) {
	u, worker, _ := open(t)
	folder := t.TempDir()
	writeGaugings(t, folder, 120_000)
	workers := []*process{worker(), worker(), worker()}
	await(t, "the workers have joined", func() bool { return strings.Count(u.must(t, "workers", "--json"), `"slots"`) == len(workers) })
	s := schools{seed: 37, draws: 100, warmup: 100, chains: 2, of: []string{"q ~ h", "--data", folder, "--kernel", "hmcecs", "--memory", "1MB"}}
	submit := start(t, slices.Concat([]string{"submit", "--cluster", u.cluster, "--lease", "3s", "--shared-folder", folder}, s.args())...)
	disturbed := map[string]bool{}
	// submitted returns the ID of the run once that has been disturbed too.
	submitted := func() string {
		for id := range strings.SplitSeq(submit.out.String(), "\n") {
			if disturbed[id] {
				return id
			}
		}
		return ""
	}
	for run := ""; ; {
		leader := -1
		await(t, "further passes begin", func() bool {
			leader = slices.IndexFunc(workers, func(w *process) bool {
				return slices.ContainsFunc(sharedPass.FindAllStringSubmatch(w.out.String(), -1), func(match []string) bool {
					run = match[1]
					return !disturbed[run]
				})
			})
			return leader >= 0 || submitted() != ""
		})
		if leader < 0 {
			break
		}
		disturbed[run] = true
		victim := (leader + len(disturbed)%2) % len(workers)
		workers[victim].kill()
		workers[victim] = worker()
	}
	s.check(t, u, submitted())
	pulled := filepath.Join(t.TempDir(), "pulled")
	u.must(t, "pull", submitted(), pulled)
	if run, err := store.ReadRun(pulled); err != nil || run.Defaults["read_by_workers"] == "" {
		t.Errorf("the workers were sent the rows; error %v", err)
	}
	const least = 6 // the survey, the decoding, the validation, the audit, the expansion and the run
	if said := submit.out.String(); len(disturbed) < least || strings.Contains(said, "on this machine") {
		t.Errorf("%d jobs and runs made passes; the submitter said:\n%s", len(disturbed), said)
	}
	if _, err := os.Stat(filepath.Join(folder, "drey-rows")); err == nil {
		t.Error("the submitter has copied the rows")
	}
}
