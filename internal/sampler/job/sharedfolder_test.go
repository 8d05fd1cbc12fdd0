package job

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestCopiedRowsFollowNoLink replaces a file of rows by a link to the same content, once a worker has opened the folder.
func TestCopiedRowsFollowNoLink(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		dir, outside := t.TempDir(), filepath.Join(t.TempDir(), "rows")
		o, err := writeBundle(dir, make([]byte, 8))
		if err != nil {
			t.Fatal(err)
		}
		table, err := folderOf(dir, []transport.Object{o}).rows([]bundle.ColumnInfo{{Name: "x", DType: "f64", Shape: []int{1}}})
		if err != nil {
			t.Fatal(err)
		}
		defer shards.CacheOf(table).Close()
		path := filepath.Join(dir, o.Digest.String())
		if err := os.Rename(path, outside); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(outside, path); err != nil {
			t.Skipf("skipped: no symbolic links: %v", err)
		}
		if _, err := table.Read(t.Context(), 0); !errors.Is(err, objectstore.ErrOutside) {
			t.Errorf("got %v", err)
		}
	})
}
