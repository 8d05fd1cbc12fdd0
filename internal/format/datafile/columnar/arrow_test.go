package columnar

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
)

// TestEndlessNulls covers a column of nulls, which takes no space in an Arrow file and so can claim any length.
func TestEndlessNulls(t *testing.T) {
	null := arrow.Field{Name: "y", Type: arrow.Type{Kind: arrow.Null}}
	table := newArrowTable(&arrow.Schema{Fields: []arrow.Field{null}})
	table.reserve = (&limit.Budget{Path: "d.arrow", Free: 1 << 30}).Take
	table.add(&arrow.Batch{Rows: 1 << 50, Columns: []arrow.Array{{Type: &null.Type, Len: 1 << 50, Nulls: 1 << 50}}})
	if err := table.cols[0].Err; err == nil || !strings.Contains(err.Error(), "memory") {
		t.Errorf("%v", err)
	}
}

// TestNullsInBatches checks that the nulls of every batch become missing values.
func TestNullsInBatches(t *testing.T) {
	whole := arrow.Field{Name: "y", Type: arrow.Type{Kind: arrow.Int, Bits: 64}}
	table := newArrowTable(&arrow.Schema{Fields: []arrow.Field{whole}})
	for range 2 {
		values := make([]byte, 24)
		values[0], values[16] = 7, 9
		table.add(&arrow.Batch{Rows: 3, Columns: []arrow.Array{{Type: &whole.Type, Len: 3, Nulls: 1, Valid: []byte{0b101}, Values: values}}})
	}
	cols, err := table.columns()
	if err != nil {
		t.Fatal(err)
	}
	if p := cols[0].Partial; cols[0].Err == nil || p == nil || fmt.Sprint(p.F64) != "[7 NaN 9 7 NaN 9]" {
		t.Errorf("%+v", cols[0])
	}
}
