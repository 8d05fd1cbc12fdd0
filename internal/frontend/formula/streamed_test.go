package formula

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
	"weak"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const tallRows, tallSample = 1500, 150

// tall returns a table with missing values, a rare level and a rare indicator.
func tall(r *rand.Rand) map[string]dataset.Array {
	table := map[string]dataset.Array{}
	for i := range tallRows {
		numbers := map[string]float64{
			"x": r.NormFloat64(), "z": 1000 + r.ExpFloat64(), "gap": r.Float64(), "y": 0.1 + r.ExpFloat64(), "hit": float64(r.IntN(2)),
			"count": float64(r.IntN(5)), "n": float64(5 + r.IntN(9)), "year": float64(2000 + r.IntN(12)), "flag": 0,
		}
		texts := map[string]string{
			"f": fmt.Sprint("f", r.IntN(3)), "g": fmt.Sprint("g", r.IntN(2)), "a": fmt.Sprint("s", r.IntN(6)), "b": fmt.Sprint("s", 2+r.IntN(5)),
			"day": time.Date(2024, 1, 1+r.IntN(90), 0, 0, 0, 0, time.UTC).Format("2/1/2006"),
		}
		switch {
		case i == 700:
			numbers["flag"] = 1
		case i == 900:
			texts["f"] = "rare"
		case i == 0, i%37 == 5:
			numbers["gap"], texts["g"], texts["a"] = math.NaN(), "", "only in dropped rows"
		}
		for name, x := range numbers {
			table[name] = dataset.Array{Shape: []int{i + 1}, F64: append(table[name].F64, x)}
		}
		for name, text := range texts {
			table[name] = dataset.Array{Shape: []int{i + 1}, Text: append(table[name].Text, text)}
		}
	}
	return table
}

// remoteTable is a table in parts, whose queries and summaries go through JSON as on a cluster.
type remoteTable struct {
	columns map[string]dataset.Array
	starts  []int // of the parts, and the end
	queries int
}

func divided(columns map[string]dataset.Array, r *rand.Rand) *remoteTable {
	starts := []int{0, 0, 1, 3, r.IntN(tallRows), r.IntN(tallRows), tallRows}
	return &remoteTable{columns: columns, starts: slices.Sorted(slices.Values(starts))}
}

func (p *remoteTable) Rows() (rows []int) {
	for i, end := range p.starts[1:] {
		rows = append(rows, end-p.starts[i])
	}
	return rows
}

func (p *remoteTable) Part(i int, names []string) (model.Data, error) {
	var rows []int
	for row := p.starts[i]; row < p.starts[i+1]; row++ {
		rows = append(rows, row)
	}
	data := model.Data{}
	for name, a := range p.columns {
		if names == nil || slices.Contains(names, name) {
			data[name] = a.Select(rows)
		}
	}
	return data, nil
}

func (p *remoteTable) Survey(q *dataset.Query) (*dataset.Summary, error) {
	p.queries++
	all := new(dataset.Summary)
	for i := range slices.Backward(p.Rows()) { // merging is associative
		s, err := viaJSON(q).Summarise(p, i)
		if err != nil {
			return nil, err
		}
		s.Merge(all)
		all = viaJSON(s)
	}
	return all, nil
}

func (p *remoteTable) whole() model.Data {
	data := model.Data{}
	for name, a := range p.columns {
		data[name] = a
	}
	return data
}

func viaJSON[T any](x *T) *T {
	out := new(T)
	return must(out, json.Unmarshal(must(json.Marshal(x)), out))
}

func sampling(text string, rows int) *Formula {
	f := must(Read(text))
	f.sampleRows = rows
	return f
}

var (
	tallResponses = []string{
		"y ~ %s", "hit ~ %s", "log(y) ~ %s", "sqrt(y) | weights(n) ~ %s", "count | trials(n) ~ %s", "g ~ %s", "y | cens(hit) + trunc(lb = 0) ~ %s",
		"count ~ offset(log(n)) + %s; family poisson", "cut(y, c(0, 1, 2, Inf)) ~ %s; family cumulative", "y ~ %s; sigma ~ z",
	}
	tallTerms = []string{
		"f", "f:x", "C(f, sum) * b", "gap", "flag", "scale(z)", "x:z", "day", "s(x)", "s(z, by = b, k = 4)", "te(gap, n, k = 3)", "ns(z, 3)", "poly(x, 2)",
		"cut(x, 3)", "(1 | a)", "(x | b)", "(1 | a:b)", "year + (1 | year) + (1 | f:year)", "mo(f); levels f = f0|f1|f2|rare", "rw1(n)", "gp(gap, k = 4)",
	}
)

// TestStreamed checks that a formula has the same program and the same columns from a table in memory, in random parts,
// from its stored survey and from a run's copy of its data. The columns are also those of a frame with all rows,
// and a pass over them gives the same density.
func TestStreamed(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Shift(1), 101))
	columns, order := tall(r), r.Perm(len(tallTerms))
	for i, term := range tallTerms {
		other, settings, _ := strings.Cut(tallTerms[order[i]], ";")
		if settings == "" && !strings.Contains(term, "f") {
			term = other + " + " + term
		}
		text := fmt.Sprintf(tallResponses[i%len(tallResponses)], term)
		p, table := []model.Precision{model.F64, model.F64, model.F64, model.F32, model.Mixed}[r.IntN(5)], divided(columns, r)
		size := []int{tallSample, tallSample, tallRows}[r.IntN(3)]
		t.Run(fmt.Sprint(text, " ", p, " ", size), func(t *testing.T) {
			f := sampling(text, size)
			check := func(m *model.Model, err error) *model.Model {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
				return m
			}
			inMemory, streamed := check(f.New(p, "m", table.whole())), check(f.NewOfParts(p, "m", table))
			plain := check(sampling(text, tallRows).New(p, "m", table.whole()))
			others := map[string]*model.Model{
				"streamed": streamed, "recalled": check(f.NewOfParts(p, "m", dataset.Recall(viaJSON(streamed.Findings()), nil))),
			}
			if size < tallRows {
				others["recalled from memory"] = check(f.NewOfParts(p, "m", dataset.Recall(viaJSON(inMemory.Findings()), nil)))
				copied, stored := model.Data{}, must(ReadStored(inMemory.Text))
				for _, c := range inMemory.Columns {
					copied[c.Name] = c
				}
				stored.sampleRows = size
				others["copied"] = check(stored.New(p, "m", copied))
			}
			want := digest(t, inMemory)
			for how, m := range others {
				if digest(t, m) != want {
					t.Errorf("%s: another program, with the priors %q instead of %q", how, m.Priors(), inMemory.Priors())
				}
			}
			if p == model.F64 {
				wantSameDensity(t, streamed, table, inMemory)
			}
			if !slices.Equal(streamed.Notes, plain.Notes) {
				t.Errorf("notes %q, want %q", streamed.Notes, plain.Notes)
			}
			read, encoding := slices.Clone(streamed.Columns), viaJSON(streamed.PartEncoding())
			for i, rows := range encoding.Rows(table) {
				if rows > 0 {
					for k, c := range must(encoding.Part(table, i)) {
						read[k].Bytes = append(read[k].Bytes, c.Bytes...)
					}
				}
			}
			for k, c := range plain.Columns {
				if !slices.Equal(read[k].Bytes, c.Bytes) || !slices.Equal(inMemory.Columns[k].Bytes, c.Bytes) || !slices.Equal(read[k].Groups, c.Groups) {
					t.Errorf("the column %s differs", c.Name)
				}
			}
		})
	}
}

// TestTermsUseAllRows checks that the constants in a term's definition are those of all rows, not of the sample.
func TestTermsUseAllRows(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Shift(2), 101))
	table := divided(tall(r), r)
	for _, term := range []string{"scale(z)", "scale(exp(x))", "poly(z, 3)", "bs(x, 6)", "ns(year, 3)", "I(x - median(x) + max(z) * sd(z))", "as.numeric(cut(x, 9))"} {
		f := sampling("y ~ "+term, tallSample)
		whole, sampled := must(f.build(table.whole(), tensor.F64)), must(f.buildSurveyed(table, nil, model.F64))
		values := func(b *builder) []float64 {
			e := b.current.mean.fixedEffects[0]
			x := e.basis
			if x == nil {
				x = &e.covariates[0]
			}
			return evalRows(b.inlined(x.expr), tallRows, func(c *column) []float64 { return table.columns[c.field.Name].F64 })
		}
		if !sampled.isSample() || !slices.EqualFunc(values(sampled), values(whole), func(a, b float64) bool { return math.Abs(a-b) < 1e-9 }) {
			t.Errorf("%s is\n%s\nwant\n%s", term, sampled.source(), whole.source())
		}
	}
}

// TestSurveyPasses counts the passes, after the header, and checks what only all rows can show about aliasing.
func TestSurveyPasses(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Shift(3), 101))
	columns := tall(r)
	for _, c := range []struct {
		text            string
		passes, aliased int
	}{
		{"hit ~ s(x) + scale(gap) + f + (1 | a) + (1 | b)", 2, 0},
		{"count ~ g * b + x:z + log(y) + offset(log(n)); family poisson", 3, 0},
		{"y ~ x + I(2 * x)", 4, 1},
		{"y ~ x + I(x + flag)", 6, 0},
	} {
		table := divided(columns, r)
		m := must(sampling(c.text, tallSample).NewOfParts(model.F64, "m", table))
		if table.queries-1 != c.passes || len(m.EmptyCells) != c.aliased {
			t.Errorf("%s: %d passes and the notes %q, want %d and %d notes", c.text, table.queries-1, m.EmptyCells, c.passes, c.aliased)
		}
	}
}

// TestStreamedErrors checks that a wrong row is named whether or not it is sampled, and so is a term that can't stream.
func TestStreamedErrors(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Shift(4), 101))
	table := divided(tall(r), r)
	for text, want := range map[string]string{
		"y ~ gap + log(1 - flag)":                 "is -Inf in row 701",
		"I(count + flag / 2) ~ x; family poisson": "in row 701, but a response of family poisson",
		"I(count + 99 * flag) | trials(n) ~ x":    "row 701",
		"y | trunc(lb = 99 * flag) ~ x":           "row 701",
		"y | cens(3 * flag) ~ x":                  "is 3 in row 701",
		"y ~ cut(hit + 5 * flag, c(-1, 0.5, 2))":  "in row 701",
		"y ~ ar(x)":                               "ar(x) needs all rows in memory",
		"y ~ me(x, n)":                            "me(x, n) needs all rows in memory",
		"gap | mi() ~ x":                          "lack gap needs all rows in memory",
		"Surv(y, hit) ~ x":                        "family cox needs all rows in memory",
		"y ~ yaer":                                `no column "yaer"`,
	} {
		for _, size := range []int{tallSample, tallRows} {
			if _, err := sampling(text, size).NewOfParts(model.F64, "m", table); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s, with a sample of %d: %v, want %s", text, size, err, want)
			}
		}
	}
}

// TestLargeWithoutSurvey checks that all rows serve a run that was stored without a survey, and a term that needs them.
func TestLargeWithoutSurvey(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Shift(5), 101))
	data := divided(tall(r), r).whole()
	earlier := must(ReadStored(must(Read("y ~ s(x)")).Stored()))
	earlier.sampleRows = tallSample
	for _, f := range []*Formula{earlier, sampling("y ~ me(x, n)", tallSample)} {
		if m := must(f.New(model.F64, "m", data)); m.Findings() != nil || m.Text != "" {
			t.Errorf("%q was built from a survey", f.Text)
		}
	}
}

// TestTableIsReleased checks that a model of a large table keeps the codes of a factor, but not its texts.
func TestTableIsReleased(t *testing.T) {
	r := rand.New(rand.NewPCG(6, 101))
	table := divided(tall(r), r)
	texts := weak.Make(&table.columns["f"].Text[0])
	m := must(sampling("y ~ s(x) + f", tallSample).New(model.F64, "m", table.whole()))
	if runtime.GC(); texts.Value() != nil {
		t.Error("the texts are still in memory")
	}
	runtime.KeepAlive(m)
}

// TestStoredSurvey rebuilds a model from a stored run's survey, whose answers are found only while queries keep their JSON.
func TestStoredSurvey(t *testing.T) {
	const text = "y ~ log(y + x) + three"
	findings := new(dataset.Findings)
	must(findings, json.Unmarshal(must(os.ReadFile("testdata/model-text.survey")), findings))
	m := must(sampling(text, 3).NewOfParts(model.F64, "m", dataset.Recall(findings, nil)))
	if digest(t, m) != digest(t, must(sampling(text, 3).New(model.F64, "m", few()))) {
		t.Error("the stored survey gives another program than the rows")
	}
}

// TestPriorsOfRareValues checks that default priors don't depend on how often a rare level or event is sampled.
func TestPriorsOfRareValues(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Shift(7), 101))
	table := divided(tall(r), r)
	f := sampling("flag ~ f; levels f = rare|f0|f1|f2", tallSample)
	want := must(f.build(table.whole(), tensor.F64)).current.mean
	got := must(f.buildSurveyed(table, nil, model.F64)).current.mean
	if math.Abs(got.scale.centre-want.scale.centre) > 0.02 {
		t.Errorf("the intercept's prior is centred at %g, want %g", got.scale.centre, want.scale.centre)
	}
	if a, b := got.fixedEffects[0].inflation[0], want.fixedEffects[0].inflation[0]; math.Abs(a/b-1) > 0.02 {
		t.Errorf("collinearity widens the prior by %g, want %g", a, b)
	}
}

// TestPriorsOfSparseColumns checks that default priors follow the units of a column that is 0 in all of a uniform sample.
func TestPriorsOfSparseColumns(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Shift(8), 101))
	const size = tallRows / 2 // both nonzero rows then have a probability of 1
	columns := tall(r)
	uniform := must(sampling("y ~ b", size).buildSurveyed(divided(columns, r), nil, model.F64)).table.positions
	dose := make([]float64, tallRows)
	for row, values := 0, []float64{1e-4, 1.2e-4}; len(values) > 0; row++ {
		if !slices.Contains(uniform, row) {
			dose[row], values = values[0], values[1:]
		}
	}
	columns["dose"] = dataset.Array{Shape: []int{tallRows}, F64: dose}
	table := divided(columns, r)
	for _, text := range []string{"y ~ dose:b", "y ~ poly(dose, 2)", "dose ~ x; family hurdle_lognormal", "I(1e8 * dose) ~ x + offset(z)"} {
		f := sampling(text, size)
		width := func(b *builder) float64 {
			p := b.current.mean
			return p.scale.unit / slices.Max(p.fixedEffects[0].scale)
		}
		got, want := width(must(f.buildSurveyed(table, nil, model.F64))), width(must(f.build(table.whole(), tensor.F64)))
		if !(math.Abs(got/want-1) < 0.15) { // a cell's sample size varies by 6 %, and the width by half of that
			t.Errorf("%s: the prior has the scale %g, want %g", text, got, want)
		}
	}
}

// listedParts is a table whose parts have two rows each.
type listedParts []model.Data

func (p listedParts) Rows() []int { return slices.Repeat([]int{2}, len(p)) }

func (p listedParts) Part(i int, _ []string) (model.Data, error) { return maps.Clone(p[i]), nil }

// TestPartWithoutValues checks that a row group of nulls, read as numbers or as text, doesn't change a column's type.
func TestPartWithoutValues(t *testing.T) {
	part := func(v dataset.Array) model.Data {
		v.Shape = []int{2}
		return model.Data{"y": []float64{3, 5}, "v": v}
	}
	for want, v := range map[string]dataset.Array{
		"[false true] false": {Bool: []bool{true, false}},
		"[] false":           {F64: []float64{0, 2.5}},
		"[low high] true":    {Text: []string{"high", "low"}, Categories: []string{"low", "high"}, Ordinal: true},
	} {
		for _, nulls := range []dataset.Array{{F64: []float64{math.NaN(), math.NaN()}}, {Text: []string{"", ""}}} {
			for _, parts := range []listedParts{{part(nulls), part(v)}, {part(v), part(nulls)}} {
				c := must(must(Read("y ~ v")).buildSurveyed(parts, nil, model.F64)).column("v")
				if got := fmt.Sprint(c.levels, c.data.Ordinal); got != want {
					t.Errorf("the levels, and whether they are ordered: %s, want %s", got, want)
				}
			}
		}
	}
}
