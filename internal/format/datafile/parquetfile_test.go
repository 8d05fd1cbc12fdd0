package datafile

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile/limit"
)

// partitioned writes 30 rows of x and n to two partitions of g, and returns the folder and its second file.
func partitioned(t *testing.T) (dir, last string) {
	dir = t.TempDir()
	for i, folder := range []string{"g=a", "g=b"} {
		last = filepath.Join(dir, folder, "part.parquet")
		if err := os.Mkdir(filepath.Dir(last), 0o755); err != nil {
			t.Fatal(err)
		}
		writeParquet(t, last, 15*i, 10, 5)
	}
	return dir, last
}

// damageX overwrites the first page of the column x.
func damageX(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	copy(data[30:], "damaged")
	return os.WriteFile(path, data, 0o600)
}

func TestUnusedColumnsAreNotRead(t *testing.T) {
	dir, last := partitioned(t)
	all, err := Read(dir)
	if err := errors.Join(err, damageX(last)); err != nil {
		t.Fatal(err)
	}
	how := Options{Uses: func(name string) bool { return name != "x" }}
	some, err := how.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"n", "g"} {
		if err := sameElements(*some.Get(name), *all.Get(name)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	one, err := how.Read(last)
	if err != nil {
		t.Fatal(err)
	}
	for _, cols := range []Columns{some, one} {
		if err := cols.Get("x").Err; !errors.Is(err, ErrSkipped) {
			t.Errorf("x has the error %v", err)
		}
	}
	how.Uses = func(name string) bool { return name == "g" }
	if size, err := how.Size(dir); err != nil || size != 30*limit.ValueBytes {
		t.Errorf("the partition column has %d bytes (%v), want %d", size, err, 30*limit.ValueBytes)
	}
}

func TestSizeOfShortCells(t *testing.T) {
	path := filepath.Join(t.TempDir(), "d.csv")
	if err := os.WriteFile(path, []byte("a;b\n"+strings.Repeat("0;1\n", 99)), 0o600); err != nil {
		t.Fatal(err)
	}
	if size, err := (Options{}).Size(path); err != nil || size != 200*limit.ValueBytes {
		t.Errorf("%d bytes (%v), want %d", size, err, 200*limit.ValueBytes)
	}
}

func TestBrokenFilesAreNamed(t *testing.T) {
	truncate := func(path string) error { return os.Truncate(path, 100) }
	for _, c := range []struct {
		want   string
		harm   func(path string) error
		opened bool // the table is open when it happens
	}{
		{"column x: row group 1 of 2 can't be read", damageX, false},
		{"may be truncated", truncate, false},
		{"has changed since it was opened", truncate, true},
		{"can't be read", os.Remove, true},
	} {
		dir, last := partitioned(t)
		table, err := Options{}.Open(dir)
		if err := errors.Join(err, c.harm(last)); err != nil {
			t.Fatal(err)
		}
		cols, err := Read(dir)
		if c.opened {
			cols, err = table.Part(2, nil)
		}
		if err == nil {
			err = cols.Get("x").Err
		}
		if err == nil || !strings.HasPrefix(err.Error(), last) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("error %v, want %s: … %s", err, last, c.want)
		}
	}
}

// The file is from pyarrow, with write_page_checksum and no compression. Its two row groups have different dictionaries.
func TestDictionariesAndChecksums(t *testing.T) {
	data, err := os.ReadFile("testdata/checksums.parquet")
	if err != nil {
		t.Fatal(err)
	}
	cols, err := Parse("d.parquet", data)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"Graz", "Linz", "Graz", "Linz", "Wels", "", "Graz", "Wels"}
	if got := cols[0].Known().Strings; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	cols, err = Parse("d.parquet", []byte(strings.Replace(string(data), "Linz", "Lenz", 1)))
	if err != nil || !strings.Contains(cols[0].Err.Error(), "checksum") {
		t.Errorf("a changed byte gives %v, %v", cols, err)
	}
}
