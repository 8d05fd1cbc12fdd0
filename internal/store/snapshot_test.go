package store

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// copySnapshot writes a snapshot's files to a new directory, reading them in small chunks.
func copySnapshot(t *testing.T, s *Snapshot) (dir string, err error) {
	t.Helper()
	dir = t.TempDir()
	for i, f := range s.Listing.Files {
		var text []byte
		for size := int64(1); int64(len(text)) < size; {
			var data []byte
			if data, size, err = s.Read(i, int64(len(text)), 1000); err != nil {
				return "", err
			}
			text = append(text, data...)
		}
		if err := os.WriteFile(filepath.Join(dir, f.Name), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir, nil
}

func mustSnapshot(t *testing.T, dir string, o SnapshotOptions) *Snapshot {
	t.Helper()
	s, err := OpenSnapshot(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// snapshotCopy returns a copy of a snapshot, which must be intact and without states. Its files with draws must be the
// stored ones, unless they are rewritten.
func snapshotCopy(t *testing.T, dir string, o SnapshotOptions) string {
	t.Helper()
	s := mustSnapshot(t, dir, o)
	copied, err := copySnapshot(t, s)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range s.Listing.Files {
		got, _ := os.ReadFile(filepath.Join(copied, f.Name))
		stored, _ := os.ReadFile(filepath.Join(dir, f.Name))
		hasDraws := strings.HasSuffix(f.Name, segmentSuffix) || strings.HasSuffix(f.Name, tableSuffix)
		if hasDraws && !s.Listing.Rewritten && !bytes.Equal(got, stored) {
			t.Errorf("%s is not the stored file", f.Name)
		}
		if bytes.Contains(got, []byte("state after")) {
			t.Errorf("%s has states", f.Name)
		}
	}
	r, err := OpenWhole(copied)
	if err == nil {
		err = errors.Join(r.Damage(), r.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return copied
}

// newBlocks returns the writer of a new run.
func newBlocks(t *testing.T, run Run, packs int) *BlockWriter {
	t.Helper()
	b, err := CreateBlocks(filepath.Join(t.TempDir(), "run"), run, nil, packs, false, Options{FS: noSync{}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	return b
}

// TestSnapshot checks that a snapshot has the committed draws at every stage of a run with duplicates, another lineage,
// uncommitted blocks, surplus draws and tables.
func TestSnapshot(t *testing.T) {
	b := newBlocks(t, blockRun(), blockPacks)
	compare := func(stage string) {
		if got, want := digests(t, snapshotCopy(t, b.Dir(), SnapshotOptions{})), digests(t, b.Dir()); got != want {
			t.Errorf("%s, the snapshot has\n%s\nwant\n%s", stage, got, want)
		}
	}
	for i, batch := range deliveries() {
		if err := b.Write(batch); err != nil {
			t.Fatal(err)
		}
		compare("before a commit")
		if err := b.SetLedger(heads(i + 1)); err != nil {
			t.Fatal(err)
		}
		compare("after a commit")
		if i == 3 || i == 5 {
			if err := gatherAll(b); err != nil {
				t.Fatal(err)
			}
			compare("with tables")
		}
	}
	if got := checkDraws(t, snapshotCopy(t, b.Dir(), SnapshotOptions{Draws: 5}))[Sampling]; got[0] != 5 || got[blockChains-1] != 5 {
		t.Errorf("the chains have %v draws, want 5", got)
	}
}

// TestSnapshotWithoutLedger checks that the ledger is left out exactly if the segments hold nothing but the draws that
// count, in order.
func TestSnapshotWithoutLedger(t *testing.T) {
	for name, c := range map[string]struct {
		order      []int // of each pack's blocks
		salt       int   // of the last of them
		draws      uint64
		wantLedger bool
	}{
		"in order":        {[]int{0, 1, 2, 3}, 0, 6, false},
		"surplus draws":   {[]int{0, 1, 2, 3}, 0, 5, true},
		"out of order":    {[]int{0, 1, 3, 2}, 0, 6, true},
		"duplicate":       {[]int{0, 1, 2, 3, 3}, 0, 6, true},
		"uncommitted":     {[]int{0, 1, 2, 3, 4}, 0, 9, true},
		"another lineage": {[]int{0, 1, 2, 3, 3}, 1, 6, true},
	} {
		b := newBlocks(t, blockRun(), blockPacks)
		ledger := Ledger{Draws: c.draws}
		for pack := range blockPacks {
			var batch []Block
			for _, index := range c.order {
				batch = append(batch, fakeBlock(pack, index, 0))
			}
			batch[len(batch)-1] = fakeBlock(pack, c.order[len(batch)-1], c.salt)
			if err := b.Write(batch); err != nil {
				t.Fatal(err)
			}
			ledger.Heads = append(ledger.Heads, Head{4, fakeBlock(pack, 3, 0).Digest})
		}
		if err := b.SetLedger(ledger); err != nil {
			t.Fatal(err)
		}
		copied := snapshotCopy(t, b.Dir(), SnapshotOptions{})
		if HasLedger(copied) != c.wantLedger || digests(t, copied) != digests(t, b.Dir()) {
			t.Errorf("%s: ledger %v, and draws\n%s", name, HasLedger(copied), digests(t, copied))
		}
	}
}

// TestSnapshotAfterGather checks that stored files that have gone make a snapshot out of date, and that an excerpt follows
// the draws to their tables.
func TestSnapshotAfterGather(t *testing.T) {
	b := newBlocks(t, blockRun(), blockPacks)
	if err := sinkRun(b, 0); err != nil {
		t.Fatal(err)
	}
	o := SnapshotOptions{Only: &Excerpt{Phases: []Phase{Sampling}, Sites: []string{"mu"}}}
	want := digests(t, snapshotCopy(t, b.Dir(), o))
	stored, excerpt := mustSnapshot(t, b.Dir(), SnapshotOptions{}), mustSnapshot(t, b.Dir(), o)
	if err := gatherAll(b); err != nil {
		t.Fatal(err)
	}
	if _, err := copySnapshot(t, stored); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("reading deleted segments: %v", err)
	}
	dir, err := copySnapshot(t, excerpt)
	if err != nil || digests(t, dir) != want {
		t.Fatalf("the excerpt has changed: %v", err)
	}
	if run, err := ReadRun(dir); err != nil || len(run.Schema.Sites) != 1 {
		t.Errorf("the excerpt is of %+v, %v", run, err)
	}
}

// TestRewritingFindsDamage checks that damaged draws don't get new checksums.
func TestRewritingFindsDamage(t *testing.T) {
	b := newBlocks(t, blockRun(), blockPacks)
	if err := sinkRun(b, 0); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(b.Dir(), segmentName(4))
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text[bytes.Index(text, fakeBlock(0, 3, 0).Columns[0])] ^= 1
	if err := os.WriteFile(path, text, 0o644); err != nil {
		t.Fatal(err)
	}
	rewritten := SnapshotOptions{Only: &Excerpt{Phases: []Phase{Warmup, Sampling}, Sites: []string{"mu"}}}
	if _, err := copySnapshot(t, mustSnapshot(t, b.Dir(), rewritten)); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("the error is %v", err)
	}
}

// TestSizesOfSegments checks that large segments are not converted to tables, and that a snapshot merges very many small ones.
func TestSizesOfSegments(t *testing.T) {
	for _, c := range []struct {
		segments, draws int
		areSmall        bool
	}{{FewSegments + 1, largeSegment / 8, false}, {manySegments + 1, 1, true}} {
		run := testRun(1, 0, c.segments*c.draws)
		run.Schema = Schema{Sites: []Site{{Name: "mu", DType: F64, Kind: Latent}}}
		b := newBlocks(t, run, 1)
		var head Head
		for i := range c.segments {
			k := Block{Index: head.Blocks, Previous: head.Digest, Chains: 1, First: int64(i * c.draws), Draws: c.draws}
			k.Digest[0], k.Digest[1], k.Columns = byte(i), byte(1+i>>8), [][]byte{bytes.Repeat([]byte{byte(i % 64)}, 8*c.draws)}
			if err := b.Write([]Block{k}); err != nil {
				t.Fatal(err)
			}
			head = Head{k.Index + 1, k.Digest}
		}
		if err := b.SetLedger(Ledger{uint64(run.Settings.Draws), []Head{head}}); err != nil {
			t.Fatal(err)
		}
		copied := snapshotCopy(t, b.Dir(), SnapshotOptions{})
		if merged := len(matching(t, copied, "segment-*")) == 1; merged != c.areSmall || digests(t, copied) != digests(t, b.Dir()) {
			t.Errorf("%+v: the snapshot has %v", c, matching(t, copied, "*"))
		}
		scattered := Scattered(b.Dir())
		if err := b.Gather(context.Background(), func(*Block) error { return nil }); err != nil {
			t.Fatal(err)
		}
		if tables := matching(t, b.Dir(), "draws-*"); scattered != c.areSmall || (len(tables) > 0) != c.areSmall {
			t.Errorf("%+v: scattered is %v, and the tables are %v", c, scattered, tables)
		}
	}
}
