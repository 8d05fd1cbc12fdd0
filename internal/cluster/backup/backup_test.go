package backup

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestStore follows objects through the loss of the bus, a restart, damage and pruning.
func TestStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "objects")
		s, err := Open(dir, store.OS{})
		must(t, err)
		bus := new(memory.Objects)
		kept, err := s.Over(bus).Put(t.Context(), []byte("kept"))
		must(t, err)
		must(t, s.Write([]byte("unused")))
		must(t, os.WriteFile(filepath.Join(dir, "torn"+tempSuffix), nil, 0o600))

		s, err = Open(dir, store.OS{})
		must(t, err)
		if data, err := s.Over(new(memory.Objects)).Get(t.Context(), kept, 4); string(data) != "kept" {
			t.Errorf("without the bus: %q, %v", data, err)
		}
		must(t, os.WriteFile(s.path(kept), []byte("kelp"), 0o600))
		if data, ok := s.Read(kept); ok {
			t.Errorf("a damaged copy was read as %q", data)
		}
		time.Sleep(time.Minute)
		must(t, s.Copy(t.Context(), bus, transport.Object{Digest: kept, Size: 4}))
		must(t, s.Prune(time.Now().Add(-time.Second)))
		left, err := os.ReadDir(dir)
		if data, _ := s.Read(kept); err != nil || len(left) != 1 || string(data) != "kept" {
			t.Errorf("after repair and pruning: %q, and the files %v, %v", data, left, err)
		}
	})
}
