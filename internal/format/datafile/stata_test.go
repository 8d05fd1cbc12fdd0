package datafile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile/statistical"
)

// TestStataNames checks that value labels and dates are decoded, and that the underlying numbers are kept. pandas wrote
// the files.
func TestStataNames(t *testing.T) {
	months := []string{"2024-07-01", "1959-07-01", "1960-01-01"}
	want := map[string][]string{
		"region": {"Graz", "Wien", "Bad Ischl"}, "sex": {"Female", "", "Male"}, "age": {"30", "99 or more", "41"},
		"tc": {"2024-03-01 06:00:00", "1959-12-01 23:59:59", ""}, "td": {"2024-03-01", "1959-12-01", ""},
		"tw": {"2024-07-01", "1959-06-25", "1960-01-01"}, // the first days of their weeks
		"tm": months, "tq": months, "th": months, "ty": {"2024", "1959", "1960"},
	}
	for _, version := range []int{114, 117, 118, 119} {
		cols, err := Read(filepath.Join("testdata", fmt.Sprintf("groups-%d.dta", version)))
		if err != nil {
			t.Fatal(err)
		}
		if len(cols) != len(want) {
			t.Errorf("version %d: columns %q", version, cols.Names())
		}
		for i := range cols {
			c := cols[i].Known()
			if dated := len(c.Name) == 2; !slices.Equal(c.Called, want[c.Name]) || dated != (c.Note != "") || c.Text(0) != c.Called[0] {
				t.Errorf("version %d: %s is called %q with the note %q, want %q", version, c.Name, c.Called, c.Note, want[c.Name])
			}
		}
		if region := cols.Get("region"); !slices.Equal(region.I64, []int64{2, 1, 3}) {
			t.Errorf("version %d: the regions are %v", version, region.I64)
		}
	}
	both, err := Read("testdata/groups-11[79].dta")
	if err != nil {
		t.Fatal(err)
	}
	if c := both.Get("region"); !slices.Equal(c.Called, slices.Repeat(want["region"], 2)) {
		t.Errorf("in two files: %q (%v)", c.Called, c.Err)
	}
	if c := both.Get("sex").Partial; c == nil || !slices.Equal(c.Called, slices.Repeat(want["sex"], 2)) {
		t.Errorf("in two files: %+v", both.Get("sex"))
	}
}

// TestDamagedStata checks that a truncated or corrupted file gives an error or columns, never a panic.
func TestDamagedStata(t *testing.T) {
	for _, version := range []int{114, 117} {
		whole, err := os.ReadFile(fmt.Sprintf("testdata/groups-%d.dta", version))
		if err != nil {
			t.Fatal(err)
		}
		for i := 0; i < len(whole); i += 3 {
			_, _ = statistical.ParseStata("d.dta", whole[:i])
			for _, bit := range []byte{1, 0x10, 0x80} {
				b := slices.Clone(whole)
				b[i] ^= bit
				if cols, err := statistical.ParseStata("d.dta", b); err == nil && len(cols) > 0 && cols[0].Err == nil && cols[0].Called != nil && len(cols[0].Called) != cols[0].Len() {
					t.Errorf("version %d, byte %d: %d elements are called %q", version, i, cols[0].Len(), cols[0].Called)
				}
			}
		}
	}
}
