//go:build unix

package replica

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/drey-sampler/drey/internal/system/dirlock"
)

var termKey = []byte("CurrentTerm")

func mustOpenStorage(t *testing.T, dir string, plain bool) *storage {
	t.Helper()
	s, err := openStorage(Config{Dir: dir, PlainLog: plain})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// dump returns the term, the range of the log and its entries.
func dump(b Store) string {
	term, _ := b.GetUint64(termKey)
	first, _ := b.FirstIndex()
	last, _ := b.LastIndex()
	out := fmt.Sprint(term, first, last)
	_ = eachEntry(b, func(e *raft.Log) error {
		out += fmt.Sprintf(" %d:%s", e.Index, e.Data)
		return nil
	})
	return out
}

// TestPlainLogMatchesBolt applies random changes to both backends, and finally converts bbolt's file.
func TestPlainLogMatchesBolt(t *testing.T) {
	seed := rand.Uint64()
	random, boltDir, plainDir := rand.New(rand.NewPCG(seed, 0)), t.TempDir(), t.TempDir()
	bolt, plain := mustOpenStorage(t, boltDir, false), mustOpenStorage(t, plainDir, true)
	for step := range uint64(100) {
		first, _ := bolt.FirstIndex()
		last, _ := bolt.LastIndex()
		middle := first + random.Uint64N(last-first+1)
		change := func(b Store) error {
			return b.StoreLogs([]*raft.Log{{Index: last + 1, Data: fmt.Appendln(nil, step)}, {Index: last + 2}})
		}
		switch kind := random.IntN(8); {
		case kind == 0:
			change = func(b Store) error { return b.SetUint64(termKey, step) }
		case kind == 1 && last > 0:
			change = func(b Store) error { return b.DeleteRange(first, middle) }
		case kind == 2 && last > 0:
			change = func(b Store) error { return b.DeleteRange(middle, last) }
		case kind == 3:
			_ = plain.Close()
			plain = mustOpenStorage(t, plainDir, false) // the file decides
		}
		if err := errors.Join(change(bolt), change(plain)); err != nil || dump(plain) != dump(bolt) {
			t.Fatalf("seed %d, step %d: %q, want %q (%v)", seed, step, dump(plain), dump(bolt), err)
		}
	}
	_ = bolt.Close()
	if got := dump(mustOpenStorage(t, boltDir, true)); got != dump(plain) {
		t.Errorf("seed %d: converted to %q, want %q", seed, got, dump(plain))
	}
}

func sampleRecords(t testing.TB) []byte {
	content, err := os.ReadFile("testdata/plain-1.db")
	if err != nil {
		t.Fatal(err)
	}
	return bytes.TrimPrefix(content, []byte(plainMagic))
}

// TestPlainLogTorn: a log of format 1 that is cut anywhere has its whole records. Earlier damage is an error.
func TestPlainLogTorn(t *testing.T) {
	records := sampleRecords(t)
	for n := range len(records) + 1 {
		p := newPlainLog("", dirlock.Unfenced)
		want := []string{"0 0 0", "2 0 0", "2 1 1 1:drey", "2 1 2 1:drey 2:drey"}[bytes.Count(records[:n], []byte("\n"))]
		if err := p.replay(records[:n]); err != nil || dump(p) != want {
			t.Fatalf("%d bytes: %q, want %q (%v)", n, dump(p), want, err)
		}
	}
	records[20] ^= 1
	if err := newPlainLog("", dirlock.Unfenced).replay(records); err == nil {
		t.Error("damage goes unnoticed")
	}
}

func FuzzPlainLog(f *testing.F) {
	f.Add(sampleRecords(f))
	f.Add([]byte(`{"entries":[null]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		for _, records := range [][]byte{text, append(checksum(text), text...)} {
			if err := newPlainLog("", dirlock.Unfenced).replay(records); err != nil && !bytes.Contains(text, []byte("\n")) {
				t.Errorf("a last record is refused: %v", err)
			}
		}
	})
}

// TestDeposedStorage: a coordinator takes over from one that has kept its file locks, and whose write is under way.
func TestDeposedStorage(t *testing.T) {
	for _, plain := range []bool{false, true} {
		dir := t.TempDir()
		old := mustOpenStorage(t, dir, plain)
		if err := old.StoreLog(&raft.Log{Index: 1, Data: []byte("kept")}); err != nil {
			t.Fatal(err)
		}
		err := old.write(func() error {
			// Under another name the lease gets no heartbeats, and is another machine's.
			if err := os.Rename(string(old.lock.Fence), filepath.Join(dir, dirlock.Folder, "lease_A_7_boot_1_elsewhere")); err != nil {
				t.Fatal(err)
			}
			synctest.Test(t, func(t *testing.T) { mustOpenStorage(t, dir, plain) })
			return old.Store.StoreLog(&raft.Log{Index: 2})
		})
		if got := dump(mustOpenStorage(t, dir, plain)); !errors.Is(err, dirlock.ErrLost) || got != "0 1 1 1:kept" {
			t.Errorf("plain: %v: the late write returns %v, and the log is %q", plain, err, got)
		}
	}
}

// TestStorageOfEarlierRelease: bbolt's own lock keeps a coordinator out.
func TestStorageOfEarlierRelease(t *testing.T) {
	dir := t.TempDir()
	earlier, err := raftboltdb.NewBoltStore(filepath.Join(dir, logFile))
	if err != nil {
		t.Fatal(err)
	}
	defer earlier.Close()
	if _, err := openStorage(Config{Dir: dir, PlainLog: true}); err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("openStorage: %v", err)
	}
}
