package main

import (
	"fmt"
	"go/ast"
	"go/build"
	"go/doc"
	"go/doc/comment"
	"go/format"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

const module = "github.com/drey-sampler/drey"

// goPackage is the documentation of a package's exported names. It comes from the syntax alone, so nothing is compiled.
type goPackage struct {
	*doc.Package
	files *token.FileSet
}

// parseFiles parses the files that match a pattern, except tests and those that build constraints exclude.
func parseFiles(files *token.FileSet, pattern string) ([]*ast.File, error) {
	names, err := filepath.Glob(pattern)
	if err != nil {
		return nil, err
	}
	var parsed []*ast.File
	for _, name := range names {
		built, err := build.Default.MatchFile(filepath.Split(name))
		if err != nil {
			return nil, err
		}
		if !built || strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(files, name, nil, parser.ParseComments)
		if err != nil {
			return nil, err
		}
		parsed = append(parsed, f)
	}
	if len(parsed) == 0 {
		return nil, fmt.Errorf("no files match %s: run it from the repository's root", pattern)
	}
	return parsed, nil
}

// loadPackage reads the package in a folder of the module.
func loadPackage(root, dir string) (*goPackage, error) {
	p := &goPackage{files: token.NewFileSet()}
	parsed, err := parseFiles(p.files, filepath.Join(root, dir, "*.go"))
	if err != nil {
		return nil, err
	}
	p.Package, err = doc.NewFromFiles(p.files, parsed, path.Join(module, dir))
	return p, err
}

// markdown converts a doc comment. Links to Go names become plain text, because the module is not on pkg.go.dev.
func (p *goPackage) markdown(text string) string {
	out := p.Printer()
	out.HeadingLevel = 3
	out.HeadingID = func(*comment.Heading) string { return "" }
	out.DocLinkURL = func(*comment.DocLink) string { return "" }
	return string(out.Markdown(p.Parser().Parse(text)))
}

// source formats a declaration as gofmt does, with the comments of its fields.
func (p *goPackage) source(declaration ast.Decl) string {
	var b strings.Builder
	if err := format.Node(&b, p.files, declaration); err != nil {
		panic(err) // the declaration has just been parsed, and a Builder doesn't fail
	}
	return b.String()
}

// entry writes a declaration and its doc comment, under a heading unless that is empty. Deprecated names are left out.
func (p *goPackage) entry(b *strings.Builder, heading string, declaration ast.Decl, text string) {
	if deprecated(text) {
		return
	}
	if heading != "" {
		fmt.Fprintf(b, "\n%s\n", heading)
	}
	fmt.Fprintf(b, "\n```go\n%s\n```\n", p.source(declaration))
	if text != "" {
		fmt.Fprintf(b, "\n%s", p.markdown(text))
	}
}

func deprecated(text string) bool {
	return slices.ContainsFunc(strings.Split(text, "\n"), func(l string) bool { return strings.HasPrefix(l, "Deprecated: ") })
}
