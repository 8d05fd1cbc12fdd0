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
