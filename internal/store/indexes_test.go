package store

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// reopenedRun stores all deliveries and opens the directory again, as a coordinator does before it compacts a run.
func reopenedRun(t *testing.T) (string, *BlockWriter) {
	t.Helper()
	dir, created := mustCreateBlocks(t)
	if err := errors.Join(sinkRun(created, 0), created.Close()); err != nil {
		t.Fatal(err)
	}
	b, err := OpenBlocks(dir, blockPacks, Options{FS: noSync{}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return dir, b
}

// TestIndexesAreVerifiedOnce damages an index after OpenBlocks has verified it. Gather does not need its digest again,
// but notices damage to a state, which it copies.
func TestIndexesAreVerifiedOnce(t *testing.T) {
	for _, inState := range []bool{false, true} {
		dir, b := reopenedRun(t)
		path := filepath.Join(dir, indexName(0))
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		at := len(text) - 1
		if inState {
			at = indexHead + indexHeaderBytes
		}
		text[at] ^= 1
		write(t, path, string(text))
		if err := gatherAll(b); (err != nil) != inState {
			t.Errorf("damage in a state %v: got %v", inState, err)
		}
		if !inState && digests(t, dir) != plainDigests(t) {
			t.Error("the run has other draws")
		}
	}
}

// TestGatherAfterDropStates checks that Gather finds the states in indexes that were rewritten after OpenBlocks.
func TestGatherAfterDropStates(t *testing.T) {
	_, b := reopenedRun(t)
	if err := errors.Join(b.dropStates(1), b.gather(context.Background(), func(*Block) error { return nil }, fewRows)); err != nil {
		t.Fatal(err)
	}
	checkStates(t, b, heads(len(deliveries())), deliveries())
}

// TestGatherAfterRetriedWrite checks that an index is not deleted on account of what a failed Write left in its place.
func TestGatherAfterRetriedWrite(t *testing.T) {
	dir, b := reopenedRun(t)
	left, _, err := encodeIndex(b.Run().ID, b.next, []Block{fakeBlock(0, 0, 0)})
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, indexName(b.next)), string(left))
	next := fakeBlock(0, 4, 1)
	next.Index = 5
	retry := func(*Block) error {
		if b.Has(0, next.Digest) {
			return nil
		}
		return b.Write([]Block{next})
	}
	if err := b.gather(context.Background(), retry, fewRows); err != nil {
		t.Fatal(err)
	}
	if _, err := b.State(0, next.Digest); err != nil {
		t.Error(err)
	}
}
