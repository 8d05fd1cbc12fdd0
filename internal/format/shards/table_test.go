package shards_test

import (
	"context"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// columns returns a numeric column, a column of pairs and a boolean column, with the given number of rows.
func columns(rows int) []dataset.Column {
	x, pairs, odd := tensor.NewArray(tensor.F64, []int{rows}), tensor.NewArray(tensor.I32, []int{rows, 2}), tensor.NewArray(tensor.Bool, []int{rows})
	for i := range rows {
		x.Bits[i] = tensor.EncodeFloat(tensor.F64, float64(i)/3)
		pairs.Bits[2*i], pairs.Bits[2*i+1] = uint64(i), uint64(i/2)
		odd.Bits[i] = uint64(i % 2)
	}
	return []dataset.Column{dataset.ColumnOf("x", x), dataset.ColumnOf("pairs", pairs), dataset.ColumnOf("odd", odd)}
}

func TestShardsOfMemoryAreItsRows(t *testing.T) {
	for _, rows := range []int{1, shards.Size - 1, shards.Size, shards.Size + 1, 2*shards.Size + 7} {
		want := columns(rows)
		table, err := shards.Of(want)
		if err != nil {
			t.Fatal(err)
		}
		if n := shards.Count(table); n != (rows-1)/shards.Size+1 || shards.Rows(table) != rows {
			t.Fatalf("%d rows: %d shards of %d rows", rows, n, shards.Rows(table))
		}
		got := make([][]byte, len(want))
		for i := range shards.Count(table) {
			s, err := table.Read(context.Background(), i)
			if err != nil {
				t.Fatal(err)
			}
			if s.First != i*shards.Size || s.Rows != s.Columns[0].Shape[0] {
				t.Errorf("shard %d: rows %d from %d on, shape %v", i, s.Rows, s.First, s.Columns[0].Shape)
			}
			for k, c := range s.Columns {
				if len(c.Bytes) != c.DType.Size()*tensor.NumElements(c.Shape) {
					t.Errorf("shard %d: column %s of shape %v has %d bytes", i, c.Name, c.Shape, len(c.Bytes))
				}
				got[k] = append(got[k], c.Bytes...)
			}
			s.Release()
		}
		for k, c := range want {
			if string(got[k]) != string(c.Bytes) {
				t.Errorf("%d rows: the shards of %s are not its elements", rows, c.Name)
			}
		}
		if _, err := table.Read(context.Background(), shards.Count(table)); err == nil {
			t.Error("a shard beyond the last one is no error")
		}
	}
}

func TestColumnsOfOtherLengthsAreNoTable(t *testing.T) {
	all := append(columns(5), columns(4)...)
	if _, err := shards.Of(all); err == nil || !strings.Contains(err.Error(), `"x" of shape [4]`) {
		t.Errorf("error %v", err)
	}
	if table, err := shards.Of(nil); err != nil || shards.Count(table) != 0 {
		t.Errorf("no columns: %d shards (%v)", shards.Count(table), err)
	}
}
