package shards_test

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/parquet"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// all returns the elements of a table's columns, read concurrently.
func all(t *testing.T, table shards.Table) [][]byte {
	t.Helper()
	parts := make([][][]byte, shards.Count(table))
	var wg sync.WaitGroup
	for i := range parts {
		wg.Go(func() {
			s, err := table.Read(context.Background(), i)
			if err != nil {
				t.Error(err)
				return
			}
			defer s.Release()
			for _, c := range s.Columns {
				parts[i] = append(parts[i], slices.Clone(c.Bytes))
			}
		})
	}
	wg.Wait()
	out := make([][]byte, len(table.Columns()))
	for _, p := range parts {
		for k := range p {
			out[k] = append(out[k], p[k]...)
		}
	}
	return out
}

func TestKeptIsWhatItWas(t *testing.T) {
	for _, rows := range []int{1, shards.Size, 3*shards.Size + 5} {
		want := columns(rows)
		table, err := shards.Of(want)
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		kept, err := shards.Cache(table, dir)
		if err != nil {
			t.Fatal(err)
		}
		for range 2 { // the second time reuses memory
			for k, b := range all(t, kept) {
				if string(b) != string(want[k].Bytes) {
					t.Errorf("%d rows: other elements of %s", rows, want[k].Name)
				}
			}
		}
		if err := kept.Close(); err != nil {
			t.Error(err)
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("%d files are left (%v)", len(left), err)
		}
	}
}

// TestPick checks that picked rows match the table, whether it is in memory, in a file or remote.
func TestPick(t *testing.T) {
	const rows = shards.Bundle*shards.Size + 5
	want := columns(rows)
	table, err := shards.Of(want)
	if err != nil {
		t.Fatal(err)
	}
	kept, err := shards.Cache(table, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer kept.Close()
	fetched, err := shards.Fetch(table.Columns(), t.TempDir(), func(ctx context.Context, i int) ([]byte, error) { return shards.Pack(ctx, table, i) })
	if err != nil {
		t.Fatal(err)
	}
	defer fetched.Close()
	diskless, err := shards.Cache(table, "")
	if err != nil {
		t.Fatal(err)
	}
	diskless.Hold(1 << 20)
	for _, x := range []shards.Table{table, kept, kept, kept, fetched, diskless} { // a cache first fetches, then verifies, then reads single rows
		for _, some := range [][]int{{}, {0}, {rows - 1, 0, shards.Size, shards.Size - 1, 7, 7, rows - 5, rows - 6, 3, 9 * shards.Size}} {
			got := make([][]byte, len(want))
			for i, c := range want {
				got[i] = make([]byte, len(some)*len(c.Bytes)/rows)
			}
			if err := x.(shards.Picker).Pick(context.Background(), some, got); err != nil {
				t.Fatal(err)
			}
			for i, c := range want {
				size := len(c.Bytes) / rows
				for k, row := range some {
					if string(got[i][k*size:(k+1)*size]) != string(c.Bytes[row*size:(row+1)*size]) {
						t.Errorf("%T: column %s of row %d is another", x, c.Name, row)
					}
				}
			}
		}
	}
}

type line struct {
	City model.Groups `drey:"city"`
	X    tensor.Value `drey:"x,standardise"`
}

func ofLine(c *model.Context, d line) {
	b := c.Sample("b", dist.Normal(0, 1))
	c.Plate("row", d.X.Dim(0)).Observe("x", dist.Normal(b, 1), d.X)
}

// TestFilesAreWhatMemoryHas checks that rows read from files in parts equal those that a model has in memory.
func TestFilesAreWhatMemoryHas(t *testing.T) {
	dir := t.TempDir()
	from := 0
	for i, groups := range [][]int{{20000, 3, 9000}, {5, 16384, 7000}} {
		f, err := os.Create(filepath.Join(dir, []string{"part-2.parquet", "part-10.parquet"}[i]))
		if err != nil {
			t.Fatal(err)
		}
		w, err := parquet.NewWriter(f, []parquet.Column{{Name: "x", Type: parquet.Double}, {Name: "city", Type: parquet.Int64}}, "")
		if err != nil {
			t.Fatal(err)
		}
		for _, rows := range groups {
			err = errors.Join(err, w.Group(func(column int) ([]byte, error) {
				x := make([]float64, rows)
				n := tensor.NewArray(tensor.I64, []int{rows})
				for i := range x {
					x[i], n.Bits[i] = math.Sqrt(float64(from+i)), uint64((from+i)/9000*7)
				}
				if column == 1 {
					return dataset.ColumnOf("", n).Bytes, nil
				}
				return dataset.ColumnOf("", tensor.ArrayOf(tensor.F64, []int{rows}, x)).Bytes, nil
			}))
			from += rows
		}
		if err := errors.Join(err, w.Close(), f.Close()); err != nil {
			t.Fatal(err)
		}
	}
	columns, err := datafile.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	want, err := model.NewIn(model.F64, "line", ofLine, shards.DataOf(columns))
	if err != nil {
		t.Fatal(err)
	}
	files, err := datafile.Options{}.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	parts := shards.PartsOf(files)
	m, err := model.FunctionOf(ofLine).NewOfParts(model.F64, "line", parts)
	if err != nil {
		t.Fatal(err)
	}
	table, err := shards.OfParts(m.Columns, parts.Rows(), m.PartColumns)
	if err != nil {
		t.Fatal(err)
	}
	if shards.Rows(table) != from || shards.Count(table) != (from-1)/shards.Size+1 {
		t.Errorf("%d shards of %d rows, want %d rows", shards.Count(table), shards.Rows(table), from)
	}
	for k, b := range all(t, table) {
		if string(b) != string(want.Columns[k].Bytes) {
			t.Errorf("other elements of %s", want.Columns[k].Name)
		}
	}
	if got := m.Columns[0].Groups; !slices.Equal(got, want.Columns[0].Groups) || !strings.HasPrefix(got[1], "7") {
		t.Errorf("groups %q, want %q", got, want.Columns[0].Groups)
	}
}
