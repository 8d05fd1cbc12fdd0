package stan

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

var update = flag.Bool("update", false, "rewrite the expected error messages")

// TestErrorMessages checks the error messages for the invalid programs in testdata/errors.txt. There, ---- separates a
// program from its message, and ==== separates the cases.
func TestErrorMessages(t *testing.T) {
	const file = "testdata/errors.txt"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	for _, c := range strings.Split(strings.TrimSpace(string(text)), "\n====\n") {
		program, want, _ := strings.Cut(c, "\n----\n")

		p, err := Read(program, nil)
		if err == nil {
			_, err = p.Function().New(model.F64, "m", model.Data{"N": 3, "y": []float64{1, 2, 3}, "k": []int{1, 2, 2}})
		}
		if err == nil {
			t.Errorf("%s\ngives no error", program)
			continue
		}
		got := err.Error()
		if got != strings.TrimSpace(want) && !*update {
			t.Errorf("%s\ngives:\n%s\nwant:\n%s", program, got, want)
		}
		out.WriteString(program + "\n----\n" + got + "\n====\n")
	}
	if *update {
		if err := os.WriteFile(file, []byte(strings.TrimSuffix(out.String(), "====\n")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// TestExternalFunctions checks that a function without a body is an error unless the data avoid its calls.
func TestExternalFunctions(t *testing.T) {
	const head = `functions { real outside(real x); }
data { int on; }
transformed data { real m = 1; if (on) m = outside(2); }
parameters { real a; }
`
	for _, c := range []struct {
		model string
		on    int
		runs  bool
	}{{"a ~ normal(m, 1);", 0, true}, {"a ~ normal(m, 1);", 1, false}, {"if (on) target += outside(a);", 0, false}} {
		_, err := readDensity(head+"model { "+c.model+" }", model.Data{"on": c.on})
		if c.runs != (err == nil) || err != nil && !strings.Contains(err.Error(), "outside is declared and nowhere defined") {
			t.Errorf("%s with on = %d: %v", c.model, c.on, err)
		}
	}
}
