package stan

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// TestLimits checks that each excess is refused in one line that names the place and the limit.
func TestLimits(t *testing.T) {
	const a, prior = "parameters { real a; }\n", "model { a ~ normal(0, 1); }\n"
	data := func(statements string) string { return "transformed data { " + statements + " }\n" + a + prior }
	density := func(statements string) string { return a + "model { " + statements + " }" }
	nested := func(open, inner, end string) string {
		return strings.Repeat(open, 2000) + inner + strings.Repeat(end, 2000)
	}
	fan := func(name string) (string, error) { // each file includes the next four times
		if len(name) == 12 {
			return "", nil
		}
		return strings.Repeat("#include "+name+"x\n", 4), nil
	}
	const elements, levels = "the limit is 1073741824", "the limit is 1000 levels"
	for name, c := range map[string]struct{ text, place, limit string }{
		"outer product": {data("vector[100000] x = rep_vector(1, 100000); real z = sum(x * x');"), "line 1,", elements},
		"traced":        {density("target += sum(rep_vector(a, 100000) * rep_row_vector(a, 100000));"), "line 2,", elements},
		"rep_matrix":    {data("real z = sum(rep_matrix(1, 2000000, 2000000));"), "line 1,", elements},
		"overflow":      {data("int z = size(rep_array(1, 4194304, 4194304, 4194304));"), "line 1,", elements},
		"identity":      {data("real z = sum(identity_matrix(100000));"), "line 1,", elements},
		"zeros":         {data("real z = sum(zeros_vector(2000000000));"), "line 1,", elements},
		"range":         {data("real z = sum({1}[1:2000000000]);"), "line 1,", elements},
		"multi-index":   {data("array[50000] int i = ones_int_array(50000); real z = sum([[1]][i, i]);"), "line 1,", elements},
		"parameters":    {"parameters { vector[1000000000] a; }\n" + prior, "line 1,", "the limit is 100000000"},
		"loop":          {density("for (i in 1:2000000000) target += a * i;"), "line 2,", "the limit is 250000000"},
		"loop nest":     {density("for (i in 1:30000) for (j in 1:30000) target += a * i;"), "line 2,", "the limit is 250000000"},
		"parentheses":   {density("target += " + nested("(", "a", ")") + ";"), "line 2,", levels},
		"signs":         {density("target += " + nested("-", "a", "") + ";"), "line 2,", levels},
		"ternaries":     {density("target += " + nested("1 ? a : ", "a", "") + ";"), "line 2,", levels},
		"braces":        {density(nested("{", "a ~ normal(0, 1);", "}")), "line 2,", levels},
		"tuples":        {density(nested("tuple(real, ", "real", ")") + " t;"), "line 2,", levels},
		"sum":           {density("target += a" + strings.Repeat("+a", 20000) + ";"), "line 2,", "the limit is 10000;"},
		"length":        {density(strings.Repeat("target += a;       \n", 110000)), "line 100000,", "the limit is 2 MB"},
		"includes":      {"#include x\n" + a + prior, "xxxxxxxxxx", "the limit is 1000,"},
	} {
		p, err := Read(c.text, fan)
		if err == nil {
			_, err = p.Function().New(model.F64, "m", nil)
		}
		if got := fmt.Sprint(err); !strings.HasPrefix(got, c.place) || !strings.Contains(got, c.limit) || strings.Contains(got, "\n") {
			t.Errorf("%s: %.300s", name, got)
		}
	}
}
