package report

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/view/modelgraph"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
)

// The first section: what a reader needs to interpret the estimates.

// sourceOf returns the formula or Stan program of a run, whose model m may be zero. Other runs keep no source: "".
func sourceOf(run *fitted.Run, m modeldata.Model) (string, error) {
	file := m.File
	i := slices.IndexFunc(run.Info.Files, func(f store.Input) bool {
		return strings.HasPrefix(f.Name, store.ModelText) && f.Role == "program"
	})
	if i >= 0 && run.Dir != "" {
		var err error
		file.Name = run.Info.Files[i].Name
		if file.Text, err = os.ReadFile(filepath.Join(run.Dir, file.Name)); err != nil {
			return "", err
		}
	}
	switch {
	case file.Name == fitted.FormulaFile:
		return formula.AsWritten(string(file.Text)), nil
	case strings.HasPrefix(file.Name, store.ModelText):
		return strings.TrimSpace(string(file.Text)), nil
	}
	return "", nil
}

// specification has the model's source, family, coding and rows, then its priors and its graph.
func (b *builder) specification() []Block {
	out := []Block{{Code: b.source}, {Facts: b.facts()}}
	if b.model == nil {
		return out
	}
	graph, err := model.StructureOf(b.model)
	switch {
	case b.spec.Priors != nil:
		out = append(out, b.priorTable())
	case b.source == "":
		out = append(out, b.variableTable(graph))
	}
	if err == nil {
		b.namePriors(graph)
		out = append(out, figure(modelgraph.Draw(graph), "The model's graph. Arrows point from a variable to those that depend on it. "+
			"Observed variables are grey. A box (a plate) encloses variables that are repeated, once for each row or group."))
	}
	return out
}

// namePriors labels a formula's sites as the table of priors does, not by how they are implemented, such as Folded.
func (b *builder) namePriors(graph *model.Structure) {
	for _, p := range b.spec.Priors {
		if i := slices.IndexFunc(graph.Sites, func(s model.StructureSite) bool { return s.Name == p.Site }); i >= 0 {
			graph.Sites[i].Distribution, _, _ = strings.Cut(p.Distribution, "(")
		}
	}
}

func (b *builder) facts() (facts [][2]string) {
	add := func(name, value string) {
		if value != "" {
			facts = append(facts, [2]string{name, value})
		}
	}
	var observed []string
	for _, o := range b.data.Observed {
		observed = append(observed, o.Site.Name)
	}
	if !b.run.IsFormula() {
		add("Model", b.modelName())
		add("Observed", strings.Join(observed, ", "))
	}
	for _, f := range b.spec.Families {
		add("Response", f.Response)
		add("Family", f.Family)
		add("Link", f.Link)
	}
	add("Other links", strings.Join(b.parameterLinks(), ", "))
	add("Modelled event", assignments(b.run.Info.Events))
	add("Events", strings.Join(b.eventCounts(), "; "))
	add("Reference levels", assignments(b.run.Info.ReferenceLevels))
	add("Groups", strings.Join(b.groupingFactors(), ", "))
	if rows := b.rows; rows > 0 {
		text := fmt.Sprint(rows)
		if i := slices.IndexFunc(b.run.Info.Files, func(f store.Input) bool { return f.Role == "data" && f.Source != "" }); i >= 0 {
			text += ", from " + b.run.Info.Files[i].Source
		}
		if dropped := summary.DroppedRows(b.summary); dropped != "" {
			text += ". " + dropped
		}
		add("Rows used", text)
	}
	return facts
}

// parameterLinks names the link of each distributional parameter that has a formula.
func (b *builder) parameterLinks() (out []string) {
	for _, p := range b.spec.Links {
		out = append(out, p.Link+" for "+p.Parameter)
	}
	return out
}

// modelName returns the name and the language of a model that is not a formula.
func (b *builder) modelName() string {
	language := model.Language(b.run.Info.Language)
	if b.model != nil {
		language = cmp.Or(language, b.model.Language)
	} else if language == model.Go { // or not recorded
		return b.run.Info.Model
	}
	names := map[model.Language]string{model.Go: "Go", model.Stan: "Stan", model.NumPyro: "NumPyro", model.PyMC: "PyMC"}
	return b.run.Info.Model + " (written in " + cmp.Or(names[language], "Python") + ")"
}

// assignments lists levels by column: dose = "none", sex = "f".
func assignments(levels map[string]string) string {
	var pairs []string
	for _, column := range slices.Sorted(maps.Keys(levels)) {
		pairs = append(pairs, column+` = "`+levels[column]+`"`)
	}
	return strings.Join(pairs, ", ")
}

// groupingFactors names the grouping factors of a formula, each with its number of levels.
func (b *builder) groupingFactors() (out []string) {
	var sites []string
	for _, s := range b.run.Info.Schema.Sites {
		sites = append(sites, s.Name)
	}
	for _, s := range b.run.Info.Schema.Sites {
		if !b.run.IsFormula() || len(s.Dims) == 0 || formula.RoleOf(s.Name, sites, b.data.Columns.Names()) != formula.RoleGroupEffect {
			continue
		}
		if text := fmt.Sprintf("%s (%s)", s.Dims[0], summary.Count(s.Shape[0], "level")); !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	return out
}

func (b *builder) priorTable() Block {
	t := &Table{Header: []string{"Parameter", "Prior", "Central 90 %", "Meaning"}, Prose: true}
	caption := "Priors. Normal takes a mean and a standard deviation."
	for _, p := range b.spec.Priors {
		t.Rows = append(t.Rows, []string{p.Site, p.Distribution, p.Interval, p.Meaning})
	}
	if slices.ContainsFunc(b.spec.Priors, func(p model.PriorDescription) bool { return strings.Contains(p.Distribution, "[") }) {
		caption += " Numbers in brackets apply to a parameter's elements in order."
	}
	return Block{Table: t, Caption: caption}
}

// variableTable stands in for a source that the run does not keep. graph is nil for a model exported from Python.
func (b *builder) variableTable(graph *model.Structure) Block {
	t := &Table{Header: []string{"Variable", "Role", "Distribution", "Depends on"}, Prose: true}
	if graph != nil {
		for _, s := range graph.Sites {
			t.Rows = append(t.Rows, []string{s.Name, string(s.Kind), s.Distribution, phrase.List(s.Parents)})
		}
	} else if compiled, err := model.Compile(b.model, plan.OptionsOf(b.run.Info)); err == nil {
		t.Header = t.Header[:3]
		for _, s := range compiled.Manifest.Sites {
			if s.Kind != model.Auxiliary {
				t.Rows = append(t.Rows, []string{s.Name, string(s.Kind), s.Distribution})
			}
		}
	}
	if t.Rows == nil {
		return Block{}
	}
	return Block{Table: t, Caption: "The model's variables. The arguments of their distributions are in its source code."}
}
