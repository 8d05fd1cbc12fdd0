package main

import (
	"cmp"
	"fmt"
	"go/doc"
	"slices"
	"strings"
)

const distributionInterface = "Distribution"

// isDistribution reports whether a type of package dist is a distribution. All are named so, as in NormalDist; a test
// of integration/manual checks the resulting list against the type checker.
func isDistribution(t *doc.Type) bool {
	return t.Name == distributionInterface || strings.HasSuffix(t.Name, "Dist")
}

const distributionsIntroduction = `# Distributions

These are the distributions of package dist, which [models in Go](../models/go.md) use. Their names and parameters
follow NumPyro's. Parameters broadcast: ` + "`dist.Normal(mu, 1)`" + ` with eight means is eight distributions.
[Package dist](go/dist.md) documents their methods, and the constraints and transforms.

Stan, PyMC and NumPyro models keep their own distributions, including those that the table lacks. The table is for
translating a model to Go. The entries below show how Stan's parameters map to drey's; note that categories count from 0
here. PyMC often has other parameters, or another order of them, so compare the definitions.

| drey | Stan | PyMC | NumPyro |
|---|---|---|---|
`

// distribution is a constructor in package dist, with the type that it returns.
type distribution struct {
	*doc.Func
	result *doc.Type
}

// distributionPages returns the page of distributions: a table of their names elsewhere, and an entry for each.
func distributionPages(root string) (pages, error) {
	p, err := loadPackage(root, "pkg/dist")
	if err != nil {
		return nil, err
	}
	stan, err := stanNames(root)
	if err != nil {
		return nil, err
	}
	numpyro, err := numpyroNames(root)
	if err != nil {
		return nil, err
	}
	var table, entries strings.Builder
	for _, d := range distributions(p) {
		var names, translations []string
		for _, s := range stan[d.Name] {
			names = append(names, s.name)
			translations = append(translations, s.translation())
		}
		fmt.Fprintf(&table, "| [`%s`](#%s) | %s | %s | %s |\n", d.call(), strings.ToLower(d.Name),
			codeList(names), codeList(strings.Fields(pymcNames[d.Name])), codeList(numpyro[d.Name]))
		p.entry(&entries, "## "+d.Name, d.Decl, d.text())
		if len(translations) > 0 {
			fmt.Fprintf(&entries, "\nFrom Stan: %s.\n", strings.Join(translations, "; "))
		}
	}
	return pages{"distributions.md": distributionsIntroduction + table.String() + entries.String()}, nil
}

// distributions returns the constructors of distributions, sorted by name.
func distributions(p *goPackage) (all []distribution) {
	for _, t := range p.Types {
		for _, f := range t.Funcs {
			if isDistribution(t) && !deprecated(f.Doc) {
				all = append(all, distribution{f, t})
			}
		}
	}
	slices.SortFunc(all, func(a, b distribution) int { return cmp.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)) })
	return all
}

// call returns the constructor's name with those of its parameters.
func (d distribution) call() string {
	var parameters []string
	for _, field := range d.Decl.Type.Params.List {
		for _, name := range field.Names {
			parameters = append(parameters, name.Name)
		}
	}
	return d.Name + "(" + strings.Join(parameters, ", ") + ")"
}

// text returns the constructor's doc comment. The one that its type is named after gets the type's comment too.
func (d distribution) text() string {
	if d.result.Name == d.Name+"Dist" {
		return d.Doc + "\n" + d.result.Doc
	}
	return d.Doc
}

func codeList(names []string) string {
	if len(names) == 0 {
		return "–"
	}
	return "`" + strings.Join(names, "`, `") + "`"
}
