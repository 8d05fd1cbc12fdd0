package main

import (
	"slices"
	"strings"
	"testing"
)

const root = "../.."

// TestPagesAreCurrent: the committed pages are what the generators write, and have what the sources say.
func TestPagesAreCurrent(t *testing.T) {
	want := map[string][]string{
		"cli.md":           {"### up local\n", "$ drey help flags\n", "### Kernel hmc\n", "--trajectory-length"},
		"go.md":            {"### Sample\n", "[pkg/model](go/model.md)"},
		"go/model.md":      {"### Context.Observe\n"},
		"distributions.md": {"| `normal`, ", "| `MvNormal` |", "`BernoulliProbs`", "`weibull(a, b)` is `Weibull(b, a)`"},
	}
	for name, generate := range generators {
		t.Run(name, func(t *testing.T) {
			p, err := generate(root)
			if err != nil {
				t.Fatal(err)
			}
			if stale := p.stale(root); len(stale) > 0 {
				t.Errorf("%s in %s: out of date, run make reference", strings.Join(stale, ", "), folder)
			}
			for page, text := range p {
				for _, part := range want[page] {
					if !strings.Contains(text, part) {
						t.Errorf("%s lacks %q", page, part)
					}
				}
			}
		})
	}
}

func TestStale(t *testing.T) {
	dir := t.TempDir()
	p := pages{"a.md": "a", "go/b.md": "b"}
	if err := p.write(dir); err != nil {
		t.Fatal(err)
	}
	p["go/b.md"], p["c.md"] = "changed", "new"
	if got, want := p.stale(dir), []string{"c.md", "go/b.md"}; !slices.Equal(got, want) {
		t.Errorf("stale pages: %v, want %v", got, want)
	}
}

// TestPyMCNames: a misspelt key would silently leave its row without a name.
func TestPyMCNames(t *testing.T) {
	p, err := loadPackage(root, "pkg/dist")
	if err != nil {
		t.Fatal(err)
	}
	all := distributions(p)
	for name := range pymcNames {
		if !slices.ContainsFunc(all, func(d distribution) bool { return d.Name == name }) {
			t.Errorf("package dist has no distribution %s", name)
		}
	}
}
