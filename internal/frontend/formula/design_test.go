package formula

import (
	"encoding/json"
	"math"
	"os"
	"reflect"
	"regexp"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

func readJSON(t *testing.T, name string, into any) {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name)
	if err == nil {
		err = json.Unmarshal(text, into)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func built(t *testing.T, text string, data model.Data) (*Formula, *builder) {
	t.Helper()
	f, err := Read(text)
	if err != nil {
		t.Fatal(err)
	}
	f.digits = 17
	b, err := f.build(data, tensor.F64)
	if err != nil {
		t.Fatal(err)
	}
	return f, b
}

// TestDesigns compares the columns that coefficients multiply with those of R's model.matrix, for bases in other rows, too: testdata/model-matrix.R wrote them.
func TestDesigns(t *testing.T) {
	var r struct {
		Data, Other map[string]any
		Matrices    []struct {
			Formula string
			Names   []string
			Rows    [][]float64
		}
	}
	readJSON(t, "model-matrix.json", &r)
	r.Data["y"] = r.Data["z"]
	for _, want := range r.Matrices {
		t.Run(want.Formula, func(t *testing.T) {
			f, b := built(t, "y ~ "+want.Formula, r.Data)
			names, columns := matrix(t, b, parseTerms(f.statements[0].right).fixed, r.Other, len(want.Rows))
			if len(columns) != len(want.Names) {
				t.Fatalf("columns %q, want %q", names, want.Names)
			}
			for k, name := range want.Names { // those of one term may have another order
				if !slices.ContainsFunc(columns, func(c []float64) bool {
					return slices.EqualFunc(c, want.Rows, func(x float64, row []float64) bool { return math.Abs(x-row[k]) < 1e-11 })
				}) {
					t.Errorf("%s is missing: columns %q have %v", name, names, columns)
				}
			}
		})
	}
}

// matrix returns the design matrix of some terms, for the run's rows followed by new ones, n in all. The columns of
// random slopes, and the moments behind the priors, must agree with it.
func matrix(t *testing.T, b *builder, terms termList, other map[string]any, n int) (names []string, columns [][]float64) {
	t.Helper()
	zero := variable{"zero", reflect.TypeFor[tensor.Value]()}
	evaluate := func(e expr) []float64 {
		x, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value {
			s := scope{variables: map[string]any{"zero": trace}, column: func(c *column) any { return continued(c, other, n, trace) }}
			for _, line := range b.body {
				if regexp.MustCompile(`^\w+Basis\d*$`).MatchString(line.target) {
					s.run([]stmt{line})
				}
			}
			return e.eval(&s).(tensor.Value)
		}))
		return x
	}
	if terms.has(nil) {
		names, columns = append(names, "Intercept"), append(columns, slices.Repeat([]float64{1}, n))
	}
	for _, e := range b.codeTerms(terms, &linearPredictor{}) {
		for cell := range e.sd {
			one := make([]float64, len(e.sd))
			one[cell] = 1
			x := evaluate(e.contribution(method(zero, "Add", call("tensor.Lift", one).then("Reshape", e.shape()))))
			if own := evaluate(e.designColumn(cell)); !slices.EqualFunc(x, own, func(a, b float64) bool { return math.Abs(a-b) < 1e-12 }) {
				t.Errorf("%s is %v as a slope of groups, and %v", e.label(cell), own, x)
			}
			if m := momentsOf(x[:b.rows]); math.Abs(m.mean-e.mean[cell]) > 1e-12 || math.Abs(m.sd-e.sd[cell]) > 1e-7 {
				t.Errorf("%s has the moments %v and %v, want %v", e.label(cell), e.mean[cell], e.sd[cell], m)
			}
			names, columns = append(names, e.label(cell)), append(columns, x)
		}
	}
	return names, columns
}

// continued returns a column with other rows after its own, n in all.
func continued(c *column, other map[string]any, n int, trace tensor.Value) tensor.Value {
	x := slices.Clone(c.numbers)
	for i := 0; len(x) < n; i++ {
		switch v := other[c.field.Name].([]any)[i].(type) {
		case string:
			x = append(x, float64(slices.Index(c.levels, v)))
		case float64:
			x = append(x, v)
		}
	}
	if c.levels != nil {
		return tensor.In(trace, x).Convert(tensor.I32)
	}
	return tensor.In(trace, x)
}
