package api

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// documentedImport matches the import declaration that opens a package's page.
var documentedImport = regexp.MustCompile(`(?m)^import "(` + regexp.QuoteMeta(module) + `.*)"\r?$`)

// documentedPackages returns the import paths of the packages that the manual shows.
func documentedPackages(t *testing.T) []string {
	t.Helper()
	pages, err := filepath.Glob("../../docs/reference/go/*.md")
	if err != nil {
		t.Fatal(err)
	}
	paths := []string{
		module,
		module + "/pkg/tensor/eval",      // the tests of examples/ call it
		module + "/pkg/tensor/stablehlo", // docs/reference/stablehlo.md
	}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		match := documentedImport.FindSubmatch(text)
		if match == nil {
			t.Fatalf("%s does not say which package it documents", page)
		}
		paths = append(paths, string(match[1]))
	}
	return paths
}

// TestGoAPI: the documented packages still have everything that the snapshot lists.
func TestGoAPI(t *testing.T) {
	config := &packages.Config{Mode: packages.NeedName | packages.NeedTypes}
	loaded, err := packages.Load(config, documentedPackages(t)...)
	if err != nil {
		t.Fatal(err)
	}
	var public []*types.Package
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			t.Fatal(p.Errors)
		}
		public = append(public, p.Types)
	}
	slices.SortFunc(public, func(a, b *types.Package) int { return strings.Compare(a.Path(), b.Path()) })
	s := newSurface(public)
	checkSnapshot(t, "go.txt", s.features, s.respell)
}

func surfaceOf(t *testing.T, source string) *surface {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "p.go", "package p\n"+source, 0)
	if err != nil {
		t.Fatal(err)
	}
	p, err := new(types.Config).Check(module+"/pkg/p", files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return newSurface([]*types.Package{p})
}

// TestBreaksAreFound plants changes of the kinds that break a program, and of kinds that don't.
func TestBreaksAreFound(t *testing.T) {
	for _, c := range []struct {
		name, before, after string
		breaks              bool
	}{
		{"type removed", "type T struct{}", "", true},
		{"alias removed", "type T struct{}; type U = T", "type T struct{}", true},
		{"alias becomes a type", "type T struct{}; type U = T", "type T struct{}; type U T", true},
		{"parameter becomes a pointer", "type T int; func F(T) {}", "type T int; func F(*T) {}", true},
		{"field retyped", "type T struct{ M map[int]bool }", "type T struct{ M map[string]bool }", true},
		{"field becomes promoted", "type T struct{ X int }", "type T struct{ E }; type E struct{ X int }", true},
		{"no longer comparable", "type T struct{ X int }", "type T struct{ X int; y []int }", true},
		{"receiver becomes a pointer", "type T int; func (T) M() {}", "type T int; func (*T) M() {}", true},
		{"interface grows", "type I interface{ A() }", "type I interface{ A(); B() }", true},
		{"member of a hidden type removed", "type t struct{ X int }; var F func() *t", "type t struct{}; var F func() *t", true},
		{"generic type becomes an instance", "type T[E any] struct{ X E }",
			"type U[E any] struct{ X E }; type T = U[int]", true},
		{"constant gets a type", "const C = 1", "const C int = 1", true},

		{"additions", "type T struct{ X int }", "type T struct{ X, Y int }; func (T) M() {}; func F() {}", false},
		{"parameter renamed", "func F(a int) {}", "func F(b int) {}", false},
		{"type renamed behind an alias", "type T struct{ X int }; func F([]T) {}",
			"type U struct{ X int }; type T = U; func F([]U) {}", false},
		{"generic type renamed behind an alias", "type T[E any] struct{ X E }; func F(T[int]) {}",
			"type U[E any] struct{ X E }; type T[E any] = U[E]; func F(U[int]) {}", false},
		{"type hidden behind an alias", "type T struct{ X int }; func F(T) {}",
			"type u struct{ X int }; type T = u; func F(u) {}", false},
		{"hidden type renamed", "type t struct{ X int }; var V t", "type u struct{ X int }; var V u", false},
		{"sealed interface grows", "type I interface{ a() }", "type I interface{ a(); B() }", false},
	} {
		before, after := surfaceOf(t, c.before), surfaceOf(t, c.after)
		if removed, _ := difference(before.features, after.features, after.respell); (len(removed) > 0) != c.breaks {
			t.Errorf("%s: reported %q, want a break: %t", c.name, removed, c.breaks)
		}
	}
}
