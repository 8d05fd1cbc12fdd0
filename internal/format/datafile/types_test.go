package datafile

import (
	"math"
	"math/big"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/arrow"
)

// TestTypes reads what testdata/make.py wrote with pyarrow: the types that DuckDB, pandas, polars and Spark give numbers, times and categories.
func TestTypes(t *testing.T) {
	money, clock := []string{"0.1", "", "-123.45"}, []string{"14:05:00", "", "00:00:01.5"}
	when, day := []string{"2024-03-31 06:00:00", "", "1969-12-31 23:59:59.5"}, []string{"2024-03-31", "", "1969-12-31"}
	types := map[string]struct {
		kind string
		want []string // as Column.Text has them
		note string   // suffix of the note
	}{
		"decimal32": {"numbers", money, ""}, "decimal64": {"numbers", money, ""}, "decimal128": {"numbers", money, ""}, "decimal256": {"numbers", money, ""},
		"whole":    {"integers", []string{"9007199254740993", "-1", "0"}, ""},
		"integers": {"numbers", []string{"2021", "", "2020"}, ""}, "floats": {"numbers", []string{"0.5", "0.25", "0.5"}, ""},
		"texts": {"text", []string{"b", "", "a"}, ""}, "days": {"text", day, ""}, "date64": {"text", day, ""},
		"ms": {"text", when, ""}, "us": {"text", when, ""}, "ns": {"text", when, ""}, "utc": {"text", when, ""},
		"vienna": {"text", when, "times are in UTC, not in Europe/Vienna"},
		"time32": {"text", clock, ""}, "time64": {"text", clock, ""},
		"duration": {"numbers", []string{"8.64e+10", "", "-1"}, "durations are numbers of microseconds"},
		"half":     {"numbers", []string{"1.5", "-0.25", "+Inf"}, ""},
		"truth":    {"numbers", []string{"true", "", "false"}, ""}, "null": {"numbers", []string{"", "", ""}, ""},
		"answer": {"numbers", []string{"Yes", "", "no"}, "yes is taken for 1, no for 0"},
	}
	for _, file := range []string{"types.parquet", "types-spark.parquet", "types.arrow"} {
		cols, err := Read(filepath.Join("testdata", file))
		if err != nil {
			t.Fatal(err)
		}
		if len(cols) != len(types) {
			t.Errorf("%s: %d columns, want %d", file, len(cols), len(types))
		}
		for i := range cols {
			y, want := cols[i].known(), types[cols[i].Name]
			var got []string
			for k := range y.Len() {
				got = append(got, strings.Replace(y.Text(k), "NaN", "", 1))
			}
			if slices.Contains(want.want, "") != (cols[i].Err != nil) || !slices.Equal(got, want.want) || y.Kind() != want.kind || !strings.HasSuffix(y.Note, want.note) || (y.Note == "") != (want.note == "") {
				t.Errorf("%s: %s is %s %q with the note %q (%v), want %+v", file, cols[i].Name, y.Kind(), got, y.Note, cols[i].Err, want)
			}
		}
	}
}

// TestDecimals checks that a decimal has the same value as its digits parsed as text.
func TestDecimals(t *testing.T) {
	for _, x := range []string{"0", "1", "-1", "127", "-128", "128", "10000001", "9007199254740993", "-9223372036854775808", "9223372036854775807", "9223372036854775808", "-99999999999999999999999999999999999999"} {
		n, _ := new(big.Int).SetString(x, 10)
		for _, size := range []int{1, 4, 8, 9, 16, 32} {
			most := new(big.Int).Lsh(big.NewInt(1), uint(8*size-1))
			if n.Cmp(most) >= 0 || new(big.Int).Neg(n).Cmp(most) > 0 {
				continue
			}
			b := new(big.Int).And(n, new(big.Int).Sub(new(big.Int).Lsh(most, 1), big.NewInt(1))).FillBytes(make([]byte, size)) // two's complement
			slices.Reverse(b)
			for _, scale := range []int{1, 2, 10, 22, 23, 38, 300, -3} {
				c := Column{F64: []float64{}}
				if err := c.addDecimal(b, scale); err != nil || c.F64[0] != parseDecimal(x, scale) || math.Signbit(c.F64[0]) != (x[0] == '-') {
					t.Errorf("%s with %d digits behind the point, in %d bytes: %v (%v)", x, scale, size, c.F64, err)
				}
			}
		}
	}
	for _, b := range [][]byte{{}, {8: 1}} {
		if err := (&Column{I64: []int64{}}).addDecimal(b, 0); err == nil {
			t.Errorf("%v is an integer", b)
		}
	}
}

// TestEndlessNulls covers a column of nulls, which takes no space in an Arrow file and so can claim any length.
func TestEndlessNulls(t *testing.T) {
	null := arrow.Field{Name: "y", Type: arrow.Type{Kind: arrow.Null}}
	table := newArrowTable(&arrow.Schema{Fields: []arrow.Field{null}})
	table.reserve = (&budget{path: "d.arrow", free: 1 << 30}).take
	table.add(&arrow.Batch{Rows: 1 << 50, Columns: []arrow.Array{{Type: &null.Type, Len: 1 << 50, Nulls: 1 << 50}}})
	if err := table.cols[0].Err; err == nil || !strings.Contains(err.Error(), "memory") {
		t.Errorf("%v", err)
	}
}
