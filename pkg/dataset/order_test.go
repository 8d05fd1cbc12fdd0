package dataset

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

func TestSortGroups(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct{ want, categories string }{
		{want: "only"},
		{want: "V1|V2|V10|V10a|W1"},
		{want: "0.25 mg|0.5 mg|5 mg|20 mg|100 mg"},
		{want: "0,25 l|0,5 l|2 l"},
		{want: "$4.50|$950|$1,200|$1,000,000"},
		{want: "-10 °C|-2.5 °C|-2 °C|0 °C|4 °C"},
		{want: "(-5,0]|(0,50]|(50,100]|(100,1000]"},
		{want: "A-1|A-2|A-10"},
		{want: "2023-12-31|2024-01-02|2024-10-01"},
		{want: "1.1|1.2|1.9|1.10|2.1"},
		{want: "1,1|1,2|1,10"},
		{want: "v1.2.3|v1.2.10|v1.10.0"},
		{want: "-3|01|1|2|20|1e3"},
		{want: "9007199254740992|9007199254740993|18446744073709551616"},
		{want: " x|1 y|Graz|Wien|linz"}, // by their bytes where numbers don't decide
		{want: "low|mid|high|V2|V10", categories: "low|none|mid|high|low"},
	} {
		want := strings.Split(c.want, "|")
		for range 5 {
			got := slices.Clone(want)
			random.Shuffle(len(got), func(i, j int) { got[i], got[j] = got[j], got[i] })
			if SortGroups(got, strings.Split(c.categories, "|")); !slices.Equal(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
	}
	SortGroups(nil, nil)
}

// TestOrderNote: values that are listed by group get a note if natural order is not that of the bytes.
func TestOrderNote(t *testing.T) {
	fields := []Field{{Name: "g", Kind: Groups}, {Name: "u"}}
	for last, want := range map[string]int{"V3": 0, "V10": 1} {
		b, err := Bind(fields, Data{"g": []string{"V2", "V2", last}, "u": []float64{1, 2}}, tensor.F64)
		if err != nil || len(b.Notes) != want {
			t.Errorf("%s: notes %q, %v", last, b.Notes, err)
		}
	}
}
