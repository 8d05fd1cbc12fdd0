package store

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store/internal/table"
)

// gatherLong stores one block of two chains with all element types, longer than two tiles, and gathers it into row
// groups of the given size. salt changes a single value. The error is that of gathering.
func gatherLong(t *testing.T, fsys FS, rows int, salt byte) (*BlockWriter, Block, error) {
	t.Helper()
	const draws = 2*tileRows + 5
	b, err := CreateBlocks(filepath.Join(t.TempDir(), "run"), testRun(2, 0, draws), nil, 1, false, Options{FS: fsys})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	k := Block{Digest: [32]byte{1}, Chains: 2, Draws: draws, Columns: make([][]byte, len(b.w.cols))}
	for row := range 2 * draws {
		if err := b.w.fill(fakeRow(&b.w.run.Schema, row/draws, Sampling, int64(row%draws))); err != nil {
			t.Fatal(err)
		}
		for i, v := range b.w.row {
			k.Columns[i] = append(k.Columns[i], v...)
		}
	}
	k.Columns[0][8*(2*draws-1)] ^= salt
	if err := errors.Join(b.Write([]Block{k}), b.SetLedger(Ledger{draws, []Head{{1, k.Digest}}})); err != nil {
		t.Fatal(err)
	}
	return b, k, b.gather(context.Background(), func(*Block) error { return nil }, gatherSizes{0, math.MaxInt, rows})
}

// TestTableValues checks that a table has the values of its blocks, and the catalog the SHA-256 of each row group.
func TestTableValues(t *testing.T) {
	for _, rows := range []int{tileRows, tileRows + 7, 1000} {
		b, want, err := gatherLong(t, noSync{}, rows, 0)
		if err != nil {
			t.Fatal(err)
		}
		r, err := Open(b.Dir())
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		if got, err := r.Block(0, 0); err != nil || !slices.EqualFunc(got.Columns, want.Columns, bytes.Equal) {
			t.Errorf("row groups of %d have other draws: %v", rows, err)
		}
		about := b.catalog.Parts[0].Tables[0]
		f, err := table.Open(filepath.Join(b.Dir(), drawsName(about.Number)), r.leaves().columns)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		for group, n := range about.Groups {
			sum := sha256.New()
			if err := f.CopyGroup(context.Background(), sum, group, n); err != nil || !bytes.Equal(sum.Sum(nil), about.Digests[group]) {
				t.Errorf("row group %d of at most %d rows does not match its digest: %v", group, rows, err)
			}
		}
	}
}

// wrongTable is a file system that stores a given table instead of the one that is written.
type wrongTable struct {
	noSync
	table []byte
}

func (w wrongTable) Create(path string) (File, error) {
	if !strings.HasSuffix(path, ".parquet"+tempSuffix) {
		return w.noSync.Create(path)
	}
	if err := os.WriteFile(path, w.table, 0o644); err != nil {
		return nil, err
	}
	return w.noSync.Create(os.DevNull)
}

// TestTableIsReadBack checks that the segments stay if the disk returns a valid table in which one bit differs.
func TestTableIsReadBack(t *testing.T) {
	b, _, err := gatherLong(t, noSync{}, tileRows, 1)
	if err != nil {
		t.Fatal(err)
	}
	other, err := os.ReadFile(filepath.Join(b.Dir(), matching(t, b.Dir(), "draws-*")[0]))
	if err != nil {
		t.Fatal(err)
	}
	b, _, err = gatherLong(t, wrongTable{table: other}, tileRows, 0)
	if err == nil || !strings.Contains(err.Error(), "differs when read back") || len(matching(t, b.Dir(), "segment-*")) != 1 {
		t.Errorf("got %v, and the directory has\n%s", err, tree(t, b.Dir()))
	}
}
