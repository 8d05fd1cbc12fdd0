package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/screen"
)

// TestEveryWarningHasASection reads the kinds of warnings from their source file, so that none can be forgotten.
func TestEveryWarningHasASection(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "../internal/text/message/warning.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	kinds := 0
	for n := range ast.Preorder(file) {
		spec, ok := n.(*ast.ValueSpec)
		if !ok || len(spec.Values) == 0 {
			continue
		}
		kinds++
		kind := message.Kind(strings.Trim(spec.Values[0].(*ast.BasicLit).Value, `"`))
		if text, err := Diagnostics(kind.Section()); err != nil || len(strings.Fields(text)) < 30 {
			t.Errorf("workflow/diagnostics.md does not explain the warning %s: %q, %v", kind, text, err)
		}
	}
	if kinds < 20 {
		t.Errorf("found only %d kinds of warnings", kinds)
	}
}

func TestDiagnostics(t *testing.T) {
	all, err := Diagnostics("all")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.SplitSeq(all, "\n") {
		if !strings.HasPrefix(line, "  ") && screen.Width(line) > screen.Columns || strings.Contains(line, "](") || strings.Contains(line, "`") {
			t.Errorf("not plain text for a terminal: %q", line)
		}
	}
	if two, _ := Diagnostics("ess", "r_hat"); !strings.HasPrefix(two, "ESS\n---\n") || !strings.Contains(two, "\n\nR-hat\n") || strings.Contains(two, "\nMCSE\n") {
		t.Errorf("two sections:\n%s", two)
	}
	if list, _ := Diagnostics(); !strings.Contains(list, "\n  tree-depth\n") {
		t.Errorf("the list of sections:\n%s", list)
	}
	if _, err := Diagnostics("rhat"); err == nil || !strings.Contains(err.Error(), "r-hat") {
		t.Errorf("an unknown section: %v", err)
	}
}
