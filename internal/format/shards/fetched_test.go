package shards

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestFetched checks that a shard is fetched once, by the first caller, and again if it is damaged on disk.
func TestFetched(t *testing.T) {
	ctx := context.Background()
	rows := (Bundle+1)*Size + 9
	x, y := tensor.NewArray(tensor.I32, []int{rows}), tensor.NewArray(tensor.Bool, []int{rows, 2})
	for i := range rows {
		x.Bits[i], y.Bits[2*i] = uint64(i), uint64(i%2)
	}
	table, err := Of([]dataset.Column{dataset.ColumnOf("x", x), dataset.ColumnOf("y", y)})
	if err != nil {
		t.Fatal(err)
	}
	var fetched atomic.Int64
	offline := errors.New("nobody there")
	var away atomic.Bool
	f, err := Fetch(table.Columns(), t.TempDir(), func(ctx context.Context, i int) ([]byte, error) {
		if away.Load() {
			return nil, offline
		}
		fetched.Add(1)
		return Pack(ctx, table, i)
	})
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	same := func() {
		t.Helper()
		var all sync.WaitGroup
		for i := range Count(table) {
			all.Go(func() {
				want, err := table.Read(ctx, i)
				if err != nil {
					t.Error(err)
					return
				}
				got, err := f.Read(ctx, i)
				if err != nil {
					t.Error(err)
					return
				}
				defer got.Release()
				for k := range want.Columns {
					if got.First != want.First || !bytes.Equal(got.Columns[k].Bytes, want.Columns[k].Bytes) {
						t.Errorf("shard %d has other elements of %s", i, want.Columns[k].Name)
					}
				}
			})
		}
		all.Wait()
	}
	same()
	same()
	if n := fetched.Load(); n != 2 {
		t.Errorf("%d bundles were fetched, want 2", n)
	}
	if _, err := f.file.WriteAt([]byte{1, 2, 3}, f.entries[5].stored.Load().offset+100); err != nil {
		t.Fatal(err)
	}
	same()
	if n := fetched.Load(); n != 3 {
		t.Errorf("%d bundles were fetched, want 3 after one was damaged", n)
	}
	if _, err := f.file.WriteAt([]byte{1, 2, 3}, f.entries[5].stored.Load().offset+100); err != nil {
		t.Fatal(err)
	}
	away.Store(true)
	if _, err := f.Read(ctx, 5); !errors.Is(err, offline) {
		t.Errorf("error %v where a damaged shard can't be fetched", err)
	}
	if _, err := f.Read(ctx, 4); err != nil {
		t.Errorf("a shard that is whole: %v", err)
	}
}
