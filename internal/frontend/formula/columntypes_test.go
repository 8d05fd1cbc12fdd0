package formula

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// tableWith returns a CSV file's data: an outcome y, a factor site, and the cells of x.
func tableWith(t *testing.T, cells string) model.Data {
	t.Helper()
	text := "y,site,x\n"
	for i, cell := range strings.Split(cells, "|") {
		text += fmt.Sprintf("%d,%c,%q\n", i*i%7+2, 'a'+i%2, cell)
	}
	columns, err := datafile.Parse("d.csv", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return shards.DataOf(columns)
}

func TestColumnTypes(t *testing.T) {
	for _, c := range []struct {
		formula, cells string
		numbers        []float64
		levels, note   string
	}{
		{"y ~ x", "$4.50|$12.00|$5.00", []float64{4.5, 12, 5}, "", `"$4.50" is taken for 4.5`},
		{"x ~ y", "$4.50|$12.00|$5.00", []float64{4.5, 12, 5}, "", `"$4.50" is taken for 4.5`},
		{"y ~ x", "42%|7%|100%", []float64{0.42, 0.07, 1}, "", `"42%" is taken for 0.42`},
		{"y ~ x", "36 kg|5 kg|20 kg", []float64{36, 5, 20}, "", "factor(x) takes its values as categories"},
		{"y ~ x", "1,250,000|830|2,000", []float64{1250000, 830, 2000}, "", "is taken for 1250000"},
		{"y ~ x", ".|3|1|.a|4", []float64{3, 1, 4}, "", `"." is taken for a missing value`},
		{"y ~ x", "3 kg|.||1 kg|4 kg", []float64{3, 1, 4}, "", `"3 kg" is taken for 3`},
		{"y ~ x", "1.1|1.10|1.2", []float64{1.1, 1.1, 1.2}, "", ""},
		{"y ~ factor(x)", "20 mg|5 mg|100 mg|5 mg", []float64{1, 0, 2, 0}, "5 mg|20 mg|100 mg", ""},
		{"y ~ I(x == '5 mg')", "20 mg|5 mg|5 mg", []float64{1, 0, 0}, "5 mg|20 mg", ""},
		{"y ~ factor(x)", "2|.|1|2", []float64{1, 0, 1}, "1|2", ""},
		{"y ~ x", "V10|V2|V1|V2", []float64{2, 1, 0, 1}, "V1|V2|V10", ""},
		{"y ~ x", "1|2|?|3|1", []float64{0, 1, 3, 2, 0}, "1|2|3|?", "though it looks numeric"},
		{"y ~ x", "DRUG|drug|placebo", []float64{0, 1, 2}, "DRUG|drug|placebo", `"DRUG" and "drug" are two groups of x`},
		{"y ~ x", "11_2|1_12|2_1", []float64{2, 0, 1}, "1_12|2_1|11_2", ""},
		{"y ~ (1 | x)", "1.10||1.1|1.2", []float64{2, 0, 1}, "1.1|1.2|1.10", "equal as numbers"},
	} {
		_, b := built(t, c.formula, tableWith(t, c.cells))
		bound := b.bound()
		data, err := dataset.Bind(bound.Fields, bound.Data, tensor.F64)
		if err != nil {
			t.Fatal(err)
		}
		x, notes := b.column("x"), strings.Join(slices.Concat(bound.Notes, data.Notes), "\n")
		if !slices.Equal(x.numbers, c.numbers) || strings.Join(x.levels, "|") != c.levels || !strings.Contains(notes, c.note) ||
			c.note == "" && strings.Contains(notes, "equal as numbers") {
			t.Errorf("%s of %s: numbers %v, levels %q, notes %q", c.formula, c.cells, x.numbers, x.levels, notes)
		}
	}
}

func TestDeclaredCategories(t *testing.T) {
	read := func(name string) model.Data {
		columns, err := datafile.Read("../../format/datafile/testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return shards.DataOf(columns)
	}
	if _, b := built(t, "died ~ x", read("categories.dta")); !slices.Equal(b.column("died").numbers, []float64{1, 0, 0, 1}) {
		t.Errorf("the event is not Stata's 1: %q, %v", b.column("died").levels, b.column("died").numbers)
	}
	_, b := built(t, "size ~ gears", read("categories.feather"))
	if got := b.column("gears").levels; !slices.Equal(got, []string{"8", "6", "4"}) || !strings.Contains(b.describe().Lines()[0], "cumulative") {
		t.Errorf("levels %q, outcome %q", got, b.describe().Lines())
	}
}

// TestQuotedNumbers checks that strings of digits in JSON, which is how pandas' text arrives, are a factor unless they
// hardly repeat. Dates stay dates, since JSON has no type for them.
func TestQuotedNumbers(t *testing.T) {
	for _, c := range []struct {
		format         string
		values, levels int
		note           string
	}{
		{"%d", 3, 3, "and so a factor"}, {"%d", 12, 12, "and so a factor"}, {"%d.5", 13, 0, "taken as numeric"}, {"2024-03-%02d", 3, 0, ""},
	} {
		var y, x []string
		for i := range 24 {
			y, x = append(y, fmt.Sprint(i*i%7)), append(x, fmt.Sprintf(`"`+c.format+`"`, 1+i%c.values))
		}
		columns, err := datafile.Parse("d.json", fmt.Appendf(nil, `{"y": [%s], "x": [%s]}`, strings.Join(y, ","), strings.Join(x, ",")))
		if err != nil {
			t.Fatal(err)
		}
		_, b := built(t, "y ~ x", shards.DataOf(columns))
		if notes := strings.Join(b.notes, "\n"); len(b.column("x").levels) != c.levels || !strings.Contains(notes, c.note) || (notes == "") != (c.note == "") {
			t.Errorf("%s: levels %q, notes %q", x[:3], b.column("x").levels, notes)
		}
	}
}

// TestNestedIdentifiers checks that a new row is matched to a group by spelling, also if the group combines two
// columns.
func TestNestedIdentifiers(t *testing.T) {
	_, b := built(t, "y ~ (1 | site:x)", tableWith(t, "1.1|1.1|1.10|1.2"))
	rows, err := b.complete(tableWith(t, "1.10"))
	if err != nil {
		t.Fatal(err)
	}
	if got := rows["site:x"].(dataset.Array).Text; !slices.Equal(got, []string{"a:1.10"}) {
		t.Errorf("the row is in %q", got)
	}
}
