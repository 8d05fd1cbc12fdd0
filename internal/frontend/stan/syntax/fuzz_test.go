package syntax_test

import (
	"errors"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/typecheck"
)

// FuzzParse checks that any text is parsed and type-checked, or refused with a position, and that the text which a run
// stores of a valid program is valid without its included file.
func FuzzParse(f *testing.F) {
	for _, seed := range [][2]string{
		{"data { int<lower=0> N; array[N] vector[2] y; } parameters { simplex[2] p; } model { for (i in 1:N) y[i] ~ normal(p, 1) T[0, ]; }", ""},
		{"functions { #include f\n} model { target += f({1, 2.e3}[1:])' * [1, -2 ^ 3]'; }", "vector f(array[] real x) { return to_vector(x); }"},
		{"/*\n#include f\n*/ transformed data { tuple(int, complex) t = (1, 2i); while (t.1 < 3) t.1 += 1; print(\"t\", t); }", "#include f"},
		{"model { profile(\"p\") { real x = 1 ? 2 : 3; if (!x) reject(x); else { {x, x} ~ std_normal(); } } }", ""},
		{"functions { real[] f(real[,] x, data int[] n) { return x[1]; } } data { int n[2], m; vector<lower=0>[2] v[m, 3]; }", ""},
	} {
		f.Add(seed[0], seed[1])
	}
	f.Fuzz(func(t *testing.T, text, included string) {
		p, source, err := syntax.Parse(text, func(string) (string, error) { return included, nil })
		if err == nil {
			if _, _, err := syntax.Parse(source.Expanded(), nil); err != nil {
				t.Errorf("the expanded program: %v", err)
			}
			err = source.WithLine(typecheck.Program(p))
		}
		if e := new(syntax.Error); err != nil && (!errors.As(err, &e) || e.Line < 1 || err.Error() == "") {
			t.Errorf("an error without a position: %v", err)
		}
	})
}
