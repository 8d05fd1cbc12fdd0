package convert_test

import (
	"flag"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

var update = flag.Bool("update", false, "write the converted models")

// TestSameModels converts each program, and compares the result with the checked-in Go file and its density with the
// program's.
func TestSameModels(t *testing.T) {
	data := model.Data{
		"N": 5, "J": 3, "K": 2, "town": []int{1, 3, 2, 3, 1}, "size": []float64{0.1, 0.5, -0.2}, "price": []float64{1.2, -0.4, 0.7, 2.1, 0.3}, "sold": []int{2, 0, 1, 4, 3},
		"X": [][]float64{{1, 0.5}, {0.2, -1}, {0, 2}, {-0.3, 0.4}, {1.1, 0.9}},
	}
	for name, converted := range map[string]func() (*model.Model, error){
		"houses": func() (*model.Model, error) { return model.New("m", tensor.F64, Houses, data) },
		"counts": func() (*model.Model, error) { return model.New("m", tensor.F64, Counts, data) },
		"steps":  func() (*model.Model, error) { return model.New("m", tensor.F64, Steps, data) },
	} {
		t.Run(name, func(t *testing.T) {
			p := must(stan.Read(string(must(os.ReadFile("testdata/"+name+".stan"))), nil))
			source := asTest.Replace(string(must(p.Go(name))))
			source = source[:strings.Index(source, "\nfunc main")]
			if *update {
				if err := os.WriteFile(name+"_test.go", []byte(source), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if source != string(must(os.ReadFile(name+"_test.go"))) {
				t.Fatalf("the conversion has changed:\n%s", source)
			}
			if names, density := differences(must(converted()), must(p.Function().New(model.F64, "m", data))); names != nil || math.IsInf(density, 0) || density != density {
				t.Errorf("these differ from the program's, whose log density is %v: %q", density, names)
			}
		})
	}
}

var asTest = strings.NewReplacer("package main", "package convert_test", "\t\"github.com/drey-sampler/drey\"\n", "")

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

// TestRefusals checks constructs that have no Go equivalent. Loops that must not be vectorized are in steps.stan.
func TestRefusals(t *testing.T) {
	for statement, want := range map[string]string{
		"for (n in 1:to_int(y[1])) target += a;":     "computed from elements of the data",
		"while (a > 0) break;":                       "a while",
		"complex z = a;":                             "a complex number",
		"target += log_determinant(diag_matrix(y));": "this call of log_determinant",
	} {
		_, err := must(stan.Read("data { int N; vector[N] y; } parameters { real a; } model { "+statement+" }", nil)).Go("m")
		if err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "line 1") {
			t.Errorf("%s: error %v, want one with %q", statement, err, want)
		}
	}
}
