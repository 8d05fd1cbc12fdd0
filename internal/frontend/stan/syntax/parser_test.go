package syntax

import "testing"

// TestPrecedence parses expressions and formats them again, which keeps only the parentheses that the tree needs.
func TestPrecedence(t *testing.T) {
	for source, want := range map[string]string{
		"(a + (b * c))":     "a + b * c",
		"(a + b) * c":       "(a + b) * c",
		"(a - b) - c":       "a - b - c",
		"a - (b - c)":       "a - (b - c)",
		"-(a ^ (b ^ c))":    "-a ^ b ^ c",
		"(-a) ^ b":          "(-a) ^ b",
		"a || (b && c)":     "a || b && c",
		"a ? b : (c ? d:e)": "a ? b : c ? d : e",
		"(x[1,2:])'":        "x[1, 2:]'",
		"t.1.2":             "t.1.2",
	} {
		p, _, err := Parse("model { target += "+source+"; }", nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := Format(p.Model.Statements[0].(*TargetIncrement).Value); got != want {
			t.Errorf("%s is formatted as %s, want %s", source, got, want)
		}
	}
}
