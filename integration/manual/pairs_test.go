package manual

import (
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// most is how many lines a model in Go may take for each of NumPyro's. Lines without a letter or a digit, which hold brackets, don't count.
const most = 1.3

// TestNumPyroModels: the models of docs/gallery/numpyro-examples.md are as short as NumPyro's, and those in Go are the ones that pkg/model compares with
// NumPyro's densities.
func TestNumPyroModels(t *testing.T) {
	all := pages(t)
	p := all[slices.IndexFunc(all, func(p page) bool { return p.path == "docs/gallery/numpyro-examples.md" })]
	tested, err := os.ReadFile(root + "/pkg/model/pairs_test.go")
	if err != nil {
		t.Fatal(err)
	}
	written := regexp.MustCompile(`(?m)^.*\w.*$`)
	lines := func(b block) int { return len(written.FindAllString(b.text, -1)) }
	pairs := 0
	for i, b := range p.blocks {
		if b.language != "go" {
			continue
		}
		pairs++
		if !strings.Contains(string(tested), b.text) {
			t.Errorf("%s:%d: the model is another in pkg/model/pairs_test.go", p.path, b.line)
		}
		if python := p.blocks[i-1]; python.language != "python" || float64(lines(b)) > most*float64(lines(python)) {
			t.Errorf("%s:%d: %d lines for %d of Python", p.path, b.line, lines(b), lines(python))
		}
	}
	if pairs < 10 {
		t.Errorf("%d pairs", pairs)
	}
}

// languageParity: docs/internals/numpyro-names.md has a row for each primitive, handler, reparametrisation, constraint and transform of NumPyro 0.22 but those of
// discrete sites and neural networks. drey has what stands there, and the test names it.
func languageParity(t *testing.T, packages map[string]*types.Package) {
	list, err := os.ReadFile("testdata/numpyro-language.txt")
	if err != nil {
		t.Fatal(err)
	}
	parity, err := os.ReadFile(root + "/docs/internals/numpyro-names.md")
	if err != nil {
		t.Fatal(err)
	}
	flags, err := os.ReadFile(root + "/docs/reference/cli.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string][]string{}
	for _, r := range regexp.MustCompile("(?m)^\\| `([\\w.]+)` \\| `([^`]+)` \\| `(\\w+)` \\|$").FindAllStringSubmatch(string(parity), -1) {
		rows[r[1]] = r[2:]
	}
	context := types.NewMethodSet(types.NewPointer(packages["model"].Scope().Lookup("Context").Type()))
	sources := testSources(t)
	for name := range strings.FieldsSeq(string(list)) {
		row := rows[name]
		if row == nil {
			t.Errorf("docs/internals/numpyro-names.md has no row for %s", name)
			continue
		}
		where, used, _ := strings.Cut(row[0], ".")
		there := strings.Contains(string(flags), row[0]) // a command or a flag
		if p := packages[where]; p != nil {
			there = p.Scope().Lookup(used) != nil
		} else if where == "c" {
			there = context.Lookup(packages["model"], used) != nil
		}
		if !there {
			t.Errorf("%s: drey has no %s", name, row[0])
		}
		if _, err := os.Stat(root + "/pkg/dist/testdata/" + row[1] + ".json.gz"); err == nil {
			continue
		}
		if !slices.ContainsFunc(sources, func(s string) bool { return strings.Contains(s, "func "+row[1]+"(") && strings.Contains(s, used) }) {
			t.Errorf("%s: there is no test %s of %s", name, row[1], row[0])
		}
	}
}

// testSources returns the files with tests.
func testSources(t *testing.T) []string {
	var out []string
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && strings.HasPrefix(d.Name(), ".") && d.Name() != ".." {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		out = append(out, string(source))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}
