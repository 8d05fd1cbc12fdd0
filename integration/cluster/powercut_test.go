//go:build unix

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestPowerCut kills a coordinator in pooled warmup, and takes from its NATS server what a power cut may take. Reports are
// committed by then, and a worker that joins later needs the program.
func TestPowerCut(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: processes of a cluster take seconds")
	}
	t.Parallel()
	// Each pattern matches the folders that go back to their state before the submission.
	for name, lost := range map[string]string{
		"wiped":       "",
		"rolled back": ".",
		"truncated":   filepath.Join("jetstream", "*", "streams", "*", "msgs"), // the consumers are then ahead of their streams
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, synced, address := t.TempDir(), t.TempDir(), addresses(t, 1)[0]
			u, storage := user{cluster: "nats://" + address}, filepath.Join(dir, "nats")
			coordinate := func() *process {
				p := start(t, "coordinator", "--dir", dir, "--listen", address)
				p.says(t, "msg=ready")
				return p
			}
			coordinator := coordinate()
			if err := os.CopyFS(synced, os.DirFS(storage)); err != nil {
				t.Fatal(err)
			}
			model := strings.Fields("radon --kernel nuts --chains 8 --draws 100 --seed 5")
			run := strings.TrimSpace(u.must(t, append([]string{"submit", "--lease", "3s"}, model...)...))
			worker := start(t, "worker", "--nats", u.cluster, "--slots", "1")
			coordinator.says(t, "warmup decided")
			coordinator.kill()
			worker.kill()
			rollBack(t, storage, synced, lost)
			coordinate()
			start(t, "worker", "--nats", u.cluster, "--slots", "1")
			u.must(t, "watch", run)
			here := filepath.Join(t.TempDir(), "run")
			user{}.must(t, append([]string{"run", "--quiet", "--out", here}, model...)...)
			if u.must(t, "export", run, "--format", "csv") != (user{}).must(t, "export", here, "--format", "csv") {
				t.Error("the draws differ from those of drey run")
			}
		})
	}
}

// rollBack replaces the folders in dir that match a pattern by their earlier copies. An empty pattern removes dir.
func rollBack(t *testing.T, dir, earlier, pattern string) {
	t.Helper()
	folders, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil || len(folders) == 0 {
		t.Fatalf("no %s in %s: %v", pattern, dir, err)
	}
	for _, folder := range folders {
		if err = os.RemoveAll(folder); err == nil && pattern != "" {
			err = os.CopyFS(folder, os.DirFS(filepath.Join(earlier, strings.TrimPrefix(folder, dir))))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
