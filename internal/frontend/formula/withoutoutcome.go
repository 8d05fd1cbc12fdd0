package formula

// The model of a formula for data without its response, from which only the prior can be drawn. It is built for two
// different placeholder responses, and is valid if both give the same priors.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// NewWithoutOutcome is New for data that lack the first response. The model has placeholders in that column, which
// Model.WithRows removes. It returns nil, and no error, if the data have the column or the response is not one column.
func (f *Formula) NewWithoutOutcome(p model.Precision, name string, data model.Data) (_ *model.Model, err error) {
	defer f.recovered(&err)
	response := f.statements[0].left
	for response.op == "|" || len(response.args) == 1 {
		response = response.args[0]
	}
	rows := 0
	for column, x := range data {
		if NormalisedName(column) == NormalisedName(response.name) {
			return nil, nil
		}
		rows = max(rows, lengthOf(x))
	}
	if response.op != "column" || rows == 0 {
		return nil, nil
	}
	var models []*model.Model
	for _, values := range f.placeholders(response, rows) {
		filled := maps.Clone(data)
		filled[response.name] = values
		m, err := f.New(p, name, filled)
		if err != nil {
			return nil, fmt.Errorf("with placeholders for %s, which the data lack: %w", response, err)
		}
		models = append(models, m)
	}
	var scaled []string
	others := models[1].Describe().Priors
	for _, prior := range models[0].Describe().Priors {
		if !slices.Contains(others, prior) {
			scaled = append(scaled, prior.Site)
		}
	}
	if scaled != nil {
		fail(response.at, "the data have no column %s, to which the default priors of %s are scaled: "+
			"add it, or append those priors to the formula, as in '; prior %s ~ Normal(0, 1)'", response, phrase.List(scaled), scaled[0])
	}
	return models[0], nil
}

// placeholders returns two columns in the support of the first response. They differ in location and, as far as the
// support allows, in spread on the scale of any link.
func (f *Formula) placeholders(response *node, rows int) []dataset.Array {
	spec := f.statements[0].family
	if len(f.families) > 0 {
		spec = cmp.Or(spec, f.families[0])
	}
	if spec == nil {
		fail(response.at, "the data have no column %s, from which the family is inferred: "+
			"add it, or append the family to the formula, as in '; family gaussian'", response)
	}
	numbers := func(x ...float64) dataset.Array { return dataset.Array{Shape: []int{rows}, F64: cycled(x, rows)} }
	words := func(x ...string) dataset.Array { return dataset.Array{Shape: []int{rows}, Text: cycled(x, rows)} }
	order := slices.IndexFunc(f.orders, func(o levelOrder) bool { return o.column == response.name })
	switch family := findFamily(spec); {
	case family.has("baseline"):
		fail(response.at, "the data have no column %s, which the baseline hazard of family cox needs", response)
	case order >= 0:
		levels := f.orders[order].levels
		return []dataset.Array{words(levels...), words(slices.Concat(levels, cycled(levels[len(levels)-1:], rows))...)}
	case family.support == categories:
		fail(response.at, "the data have no column %s: add it, or append its categories to the formula, as in '; levels %[1]s = a|b|c'", response)
	case family.support == binary || family.has("trials"):
		return []dataset.Array{numbers(0, 1), numbers(1, 1, 1, 0)}
	case family.support == counts:
		return []dataset.Array{numbers(1, 2), numbers(1, 1000)}
	}
	return []dataset.Array{numbers(0.25, 0.5), numbers(0.001, 0.9)}
}

// cycled repeats x up to the length n.
func cycled[T any](x []T, n int) []T { return slices.Repeat(x, n/len(x)+1)[:n] }
