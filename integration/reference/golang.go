package main

import (
	"fmt"
	"go/doc"
	"slices"
	"strings"
)

// userPackages are the packages that are meant for users, besides the root package.
// integration/api reads this list from the pages.
var userPackages = []string{
	"pkg/model", "pkg/dist", "pkg/tensor", "pkg/tensor/linalg", "pkg/tensor/special", "pkg/tensor/solve", "pkg/dataset",
	"pkg/regress", "pkg/gp", "pkg/gmrf", "pkg/ode", "pkg/network", "pkg/rng", "pkg/records",
}

const goIntroduction = `# Go API reference

This page documents package drey, which samples a model and reads its draws. The packages in the table have a page each.
[Models in Go](../models/go.md) is the guide to the language.

These are all the packages that are meant for users. The others under pkg/, such as the kernels and the
cluster's messages, are drey's implementation, and may change in any release.

| package | contents |
|---|---|
`

// goPages returns go.md, for the root package, and a page in go/ for each other package for users.
func goPages(root string) (pages, error) {
	out := pages{}
	var index strings.Builder
	index.WriteString(goIntroduction)
	for _, dir := range userPackages {
		p, err := loadPackage(root, dir)
		if err != nil {
			return nil, err
		}
		name := "go/" + p.Name + ".md"
		fmt.Fprintf(&index, "| [%s](%s) | %s |\n", dir, name, strings.TrimSpace(p.markdown(p.Synopsis(p.Doc))))
		out[name] = "# Package " + p.Name + "\n" + p.reference()
	}
	p, err := loadPackage(root, ".")
	if err != nil {
		return nil, err
	}
	out["go.md"] = index.String() + "\n## Package drey\n" + p.reference()
	return out, nil
}

// reference returns the package's documentation in the order of go doc.
func (p *goPackage) reference() string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n```go\nimport %q\n```\n\n%s", p.ImportPath, p.markdown(p.Doc))
	if slices.ContainsFunc(p.Types, isDistribution) {
		b.WriteString("\nThe distributions themselves are in the [list of distributions](../distributions.md).\n")
	}
	if len(p.Consts)+len(p.Vars) > 0 {
		b.WriteString("\n## Constants and variables\n")
		p.values(&b, slices.Concat(p.Consts, p.Vars))
	}
	if len(p.Funcs) > 0 {
		b.WriteString("\n## Functions\n")
		p.functions(&b, p.Funcs)
	}
	for _, t := range p.Types {
		if deprecated(t.Doc) || isDistribution(t) && t.Name != distributionInterface {
			continue
		}
		p.entry(&b, "## type "+t.Name, t.Decl, t.Doc)
		p.values(&b, slices.Concat(t.Consts, t.Vars))
		if !isDistribution(t) {
			p.functions(&b, t.Funcs)
		}
		for _, m := range t.Methods {
			if m.Doc != "" { // methods without a comment implement a documented interface
				p.entry(&b, "### "+t.Name+"."+m.Name, m.Decl, m.Doc)
			}
		}
	}
	return b.String()
}

func (p *goPackage) values(b *strings.Builder, values []*doc.Value) {
	for _, v := range values {
		p.entry(b, "", v.Decl, v.Doc)
	}
}

func (p *goPackage) functions(b *strings.Builder, functions []*doc.Func) {
	for _, f := range functions {
		p.entry(b, "### "+f.Name, f.Decl, f.Doc)
	}
}
