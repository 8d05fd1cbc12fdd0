package source

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testbucket"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// TestRunsKeepTheirFiles: files that are added to a table are ignored, and one that is modified or removed is named.
func TestRunsKeepTheirFiles(t *testing.T) {
	t.Cleanup(func() { objectstore.Register(nil) })
	for _, place := range []string{"", "s3://pinned/"} {
		for _, path := range []string{"t", "t/day=*", "t/**/*.csv"} {
			for stream, kept := range map[string]string{settings.Yes: store.DataFilesFile, settings.No: modeldata.FileListFile} {
				t.Run(fmt.Sprint(place, path, " ", stream), func(t *testing.T) { testKeepsFiles(t, place+path, stream, kept) })
			}
		}
	}
}

func testKeepsFiles(t *testing.T, path, stream, kept string) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	bucket, dir := testbucket.Bucket{}, t.TempDir()
	objectstore.Register(bucket.Service((&outage{}).fault))
	t.Chdir(t.TempDir())
	put := func(name, rows string) {
		bucket[name] = []byte("x,y\n" + rows)
		check(errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, bucket[name], 0o644)))
	}
	put("t/day=2/a.csv", "1.5,2.5\n")
	put("t/day=10/a.csv", "2.5,3.5\n")
	m, err := Bind(regression(false), Request{Path: path, StreamRows: stream})
	check(errors.Join(err, m.Rows.Close(), os.WriteFile(filepath.Join(dir, kept), m.Origin().Text, 0o644)))
	run := &store.Run{Files: []store.Input{{Name: kept}}}
	reopened := func() string {
		f, err := FittedFiles(t.Context(), run, dir)
		if err != nil {
			return err.Error()
		}
		columns, err := f.Options.Read(f.Path)
		check(err)
		return fmt.Sprint(columns.Get("x").F64, columns.Get("day").I64, " ", f.Changed)
	}

	put("t/day=1/a.csv", "9,9\n")
	put("t/day=2/b.csv", "9,9\n")
	put("t/notes/a.csv", "9,9\n")
	if got := reopened(); got != "[1.5 2.5] [2 10] " {
		t.Errorf("after the table has grown: %s", got)
	}
	if stream == settings.Yes {
		m, err := Reopen(t.Context(), regression(false), run, dir)
		check(err)
		if m.Rows.Len() != 2 {
			t.Errorf("the model has %d rows", m.Rows.Len())
		}
	}
	put("t/day=2/a.csv", "1.25,2.5\n")
	if got := filepath.ToSlash(reopened()); !strings.HasSuffix(got, "t/day=2/a.csv was modified") {
		t.Errorf("after a change: %s", got)
	}
	delete(bucket, "t/day=10/a.csv")
	check(os.Remove("t/day=10/a.csv"))
	if got := filepath.ToSlash(reopened()); !strings.Contains(got, "t/day=10/a.csv is missing: restore it") {
		t.Errorf("after a removal: %s", got)
	}
}
