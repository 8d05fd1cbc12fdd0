//go:build unix

package multinode

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// TestHandover: a coordinator's directory of format 1 passes through two leaders. The first wakes after the second has
// finished, can change nothing, and shares its outcome.
func TestHandover(t *testing.T) {
	dir := t.TempDir()
	raft := filepath.Join(folder(dir), clusterDir, "raft")
	if err := errors.Join(os.MkdirAll(raft, 0o700), os.WriteFile(filepath.Join(raft, "raft.db"), []byte("log"), 0o600)); err != nil {
		t.Fatal(err)
	}
	adopt := func(ctx context.Context, l *Leader) error { return l.adoptCluster(ctx) }
	err := newJob(dir, Task{Job: "7"}).Run(t.Context(), func(ctx context.Context, old *Leader) error {
		if err := adopt(ctx, old); err != nil {
			t.Fatal(err)
		}
		log, err := os.OpenFile(filepath.Join(old.cluster, "raft", "raft.db"), os.O_WRONLY, 0)
		// A requeued job takes the term at once, and the lease too if the lock file is free.
		err = errors.Join(err, os.Remove(filepath.Join(dir, dirlock.File)), newJob(dir, Task{Job: "7", Restarts: 1}).Run(t.Context(), adopt))
		if err = errors.Join(err, log.Truncate(0), log.Close()); err != nil {
			t.Fatal(err)
		}
		defer (&dirlock.Lock{Fence: old.fence}).Share()() // the successor's sharing replaced it, in this one process
		for i, err := range []error{old.recordStart(), old.writeRecord(record{}), adopt(ctx, old), store.Remove(dir, store.Options{})} {
			if !errors.Is(err, dirlock.ErrLost) {
				t.Errorf("change %d of the deposed leader: %v", i, err)
			}
		}
		return dirlock.ErrLost
	})
	logs, _ := filepath.Glob(filepath.Join(folder(dir), "cluster*", "raft", "raft.db"))
	if err != nil || len(logs) != 1 || !hasCluster(dir) {
		t.Fatalf("the job ends with %v, and leaves %v", err, logs)
	}
	if text, err := os.ReadFile(logs[0]); string(text) != "log" {
		t.Errorf("the log has %q (%v)", text, err)
	}
}
