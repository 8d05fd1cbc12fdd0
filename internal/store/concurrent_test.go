package store

import (
	"errors"
	"path/filepath"
	"sync"
	"testing"
)

// TestConcurrentChains appends from a goroutine a chain while another flushes.
func TestConcurrentChains(t *testing.T) {
	const chains, draws = 4, 300
	dir := filepath.Join(t.TempDir(), "run")
	w, err := Create(dir, testRun(chains, 0, draws), nil, false, Options{FS: noSync{}, BufferBytes: 100_000})
	if err != nil {
		t.Fatal(err)
	}
	schema := testSchema()
	errs := make([]error, chains+1)
	var wg sync.WaitGroup
	for c := range chains {
		wg.Go(func() {
			for d := range int64(draws) {
				errs[c] = errors.Join(errs[c], w.Append(fakeRow(&schema, c, Sampling, d)))
			}
		})
	}
	wg.Go(func() {
		for range 20 {
			errs[chains] = errors.Join(errs[chains], w.Flush())
		}
	})
	wg.Wait()
	if err := errors.Join(append(errs, w.Flush(), w.Close())...); err != nil {
		t.Fatal(err)
	}
	for c, n := range checkDraws(t, dir)[Sampling] {
		if n != draws {
			t.Errorf("chain %d has %d draws", c, n)
		}
	}
}

// TestBlocksDuringUpdate stores blocks while an Update is in progress. They must not see its unfinished description.
func TestBlocksDuringUpdate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	b, err := CreateBlocks(dir, blockRun(), nil, blockPacks, false, Options{FS: noSync{}})
	if err != nil {
		t.Fatal(err)
	}
	var stored error
	err = b.Update(func(r *Run) {
		r.ID = ""
		r.Settings.Chains = 0
		stored = errors.Join(sinkRun(b, 0), b.dropStates(1))
	})
	if err := errors.Join(stored, err, b.Close()); err != nil {
		t.Fatal(err)
	}
	if got, want := digests(t, dir), plainDigests(t); got != want {
		t.Errorf("the run has\n%s\nwant\n%s", got, want)
	}
}
