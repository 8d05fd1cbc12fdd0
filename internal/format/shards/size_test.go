package shards

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/store"
)

func TestSizeOf(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"1.csv": "y,x\n1,\n,2\n", "2.csv": "y,x\n3,4\n", "rows.json": `[{"y": 1}, {"y": 2}]`, "arrays.json": `{"y": [1, 2], "x": [3, null]}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for path, want := range map[string]store.TableSize{
		"*.csv": {Rows: 3, Files: 2}, "2.csv": {Rows: 1, Files: 1}, "rows.json": {Rows: 2, Files: 1}, "arrays.json": {},
	} {
		cols, err := datafile.Read(filepath.Join(dir, path))
		if err != nil {
			t.Fatal(err)
		}
		var got store.TableSize
		if size := SizeOf(DataOf(cols)); size != nil {
			got = *size
		}
		if got != want {
			t.Errorf("%s: %+v, want %+v", path, got, want)
		}
	}
}
