package hypothesis_test

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/hypothesis"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
)

// newRun returns a formula's run with one chain of four draws. The element k of every site has the draws
// (k + 1) × (−1, 1, 2, 6), whose mean is 2 (k + 1), except that b is always 2.
func newRun(t *testing.T) *fitted.Run {
	labelled := func(name string, labels ...string) store.Site {
		return store.Site{Name: name, Shape: []int{len(labels)}, Dims: []string{name + "_dim"}, Coords: map[string][]string{name + "_dim": labels}}
	}
	info := store.Run{State: store.Done, Files: []store.Input{{Name: fitted.FormulaFile}}}
	info.Settings.Chains, info.Settings.Draws = 1, 4
	info.Schema.Sites = []store.Site{
		{Name: "a"}, {Name: "b"}, {Name: "log(x)"}, {Name: "a:b"}, {Name: "größe"}, {Name: "none", Shape: []int{0}},
		{Name: "theta", Shape: []int{2, 2}, FromOne: true},
		labelled("shop", "Enns, Nord", "Linz", "(1,2]"), labelled("r_id", "1", "2", "3"), labelled("sd_g", "Intercept", "x"),
	}
	batch := chain.Batch{Len: 4}
	for i := range info.Schema.Sites {
		s := &info.Schema.Sites[i]
		s.DType, s.Kind = store.F64, store.Latent
		var column []byte
		for _, draw := range []float64{-1, 1, 2, 6} {
			if s.Name == "b" {
				draw = 2
			}
			for k := range s.Size() {
				column = binary.LittleEndian.AppendUint64(column, math.Float64bits(draw*float64(k+1)))
			}
		}
		batch.Values = append(batch.Values, column)
	}
	draws := results.NewMemory(info)
	if err := draws.Append(&batch); err != nil {
		t.Fatal(err)
	}
	return (&fitted.Host{Command: "drey"}).Wrap(draws, modeldata.Model{})
}

func evaluate(t *testing.T, expressions ...string) (*estimate.Table, error) {
	return hypothesis.Evaluate(t.Context(), newRun(t), expressions, 0.5)
}

func TestValues(t *testing.T) {
	none := math.NaN()
	for text, want := range map[string][2]float64{ // the mean and the probability
		"a":                          {2, none},
		"1 + a * b - 6 / b":          {2, none},
		"a - b - 1":                  {-1, none},
		"-b^2 + 2^-1 + b**3^0":       {-1.5, none},
		"log(exp(a) / exp(b))":       {0, none},
		"a > 0":                      {2, 0.75},
		"a >= b":                     {0, 0.5},
		"a < 1e0":                    {1, 0.25},
		"a == b":                     {0, 0.25},
		"a / 3 = 0.1":                {2.0/3 - 0.1, none},
		"0 < a < 3":                  {2, 0.5},
		"a < 0 | a > 1 & a < 3":      {none, 0.5},
		"!(a > 0) || a > 5":          {none, 0.5},
		"log(x) + a:b + größe":       {6, none},
		"`log(x)` * 2":               {4, none},
		"theta[2,1] - theta[1, 2]":   {2, none},
		"shop[Enns, Nord]":           {2, none},
		"shop['Linz'] + shop[(1,2]]": {10, none},
		"shop[1]":                    {4, none},
		"r_id[1]":                    {2, none}, // the label, not the position
		"b_a + b_shopLinz + sd_g__x": {10, none},
		"mean(shop) + sum(r_id, b)":  {18, none},
		"max(a, 0) + sd(shop)":       {2.25 + 2.5, none},
		"mean(shop > 1.5)":           {2.0 / 3, none},
	} {
		table, err := evaluate(t, text)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if row := table.Rows[0]; fmt.Sprintf("%.9f", [2]float64{row.Mean + 1, row.Probability}) != fmt.Sprintf("%.9f", [2]float64{want[0] + 1, want[1]}) {
			t.Errorf("%s: mean %v and probability %v, want %v", text, row.Mean, row.Probability, want)
		}
	}
}

func TestTable(t *testing.T) {
	table, err := evaluate(t, "sd_g > 1.5", "-a")
	if err != nil {
		t.Fatal(err)
	}
	var csv strings.Builder
	if err := table.WriteCSV(&csv); err != nil {
		t.Fatal(err)
	}
	object, err := table.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	all := strings.Join(strings.Fields(table.Text()), " ") + csv.String() + string(object)
	for _, want := range []string{
		"hypothesis mean sd median q25 q75 probability sd_g > 1.5 for sd_g[Intercept] 0.50 2.94 0.00 -1.00 1.50 0.500 ",
		"for sd_g[x] 2.5 5.9 1.5 -0.5 4.5 0.750 ",
		"\n'-a,-2,", // not a formula in a spreadsheet
		`{"hypothesis":"-a","mean":-2,`, `"q25":-3,"q75":-0.5,"probability":null,`,
	} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is not in\n%s", want, all)
		}
	}
}

func TestErrors(t *testing.T) {
	for text, want := range map[string]string{
		"":                          "expected a parameter",
		"a >":                       "expected a parameter",
		"a + thetta":                `did you mean "theta"?`,
		"a b":                       "expected an operator, such as + or >\n  a b\n    ^",
		"(a":                        "this ( is not closed",
		"`a":                        "this ` is not closed",
		"``":                        "no parameter",
		"epx(a)":                    "there is no function epx",
		"exp(a, b)":                 "takes one argument",
		"shop[Wels]":                "shop has no element [Wels]",
		"theta[0,0]":                "theta has no element",
		"r_id[0]":                   "r_id has no element",
		"a[":                        "a has no element",
		"none":                      "has 0 elements",
		"shop + theta":              "has 3 elements and the right side 4",
		"a & b":                     "joins two comparisons",
		"1 > 0":                     "has no parameter",
		"log(a) > 0":                "not a finite number in 1 of 4 draws",
		"log(a) > 0 | a < 0":        "not a finite number in 1 of 4 draws",
		strings.Repeat("(", 20_000): "the limit is 10000",
	} {
		if _, err := evaluate(t, text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.20s: got %v, want %q", text, err, want)
		}
	}
}
