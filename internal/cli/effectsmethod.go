package cli

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/pkg/store"
)

// Which marginal effect drey effects shows, in sentences and in JSON.

// What was done with group-level effects, as JSON and CSV say it.
const (
	noGroups        = "none"       // the model has none
	populationLevel = "population" // all are 0
	fittedGroups    = "fitted"     // all are included
	namedGroups     = "named"      // those of the groups that the flags name are included, the others are 0
)

func (e *effects) level() string {
	switch {
	case e.Zeroed != nil && e.Fitted != nil:
		return namedGroups
	case e.Zeroed != nil:
		return populationLevel
	case e.Fitted != nil:
		return fittedGroups
	}
	return noGroups
}

// method says what was computed.
func (e *effects) method() []string {
	out := []string{fmt.Sprintf("Averages over all %d rows. A change is from the first value of %s.", e.Rows, e.of.Name)}
	switch e.level() {
	case populationLevel:
		out = append(out, fmt.Sprintf("Population level: the group-level effects of %s are set to 0 (a typical group). "+
			"--fitted-groups keeps them.", join(e.Zeroed)))
	case fittedGroups:
		out = append(out, fmt.Sprintf("Conditional on the fitted groups of %s: "+
			"the intervals are for these groups, not for new ones.", join(e.Fitted)))
	case namedGroups:
		out = append(out, fmt.Sprintf("Conditional on the named groups of %s; the group-level effects of %s are set to 0.",
			join(e.Fitted), join(e.Zeroed)))
	}
	if e.Nested != nil {
		out = append(out, fmt.Sprintf("A named group keeps its own %s.", join(e.Nested)))
	}
	if e.Mediators != nil {
		out = append(out, fmt.Sprintf("Total effect: it includes the path through %s, simulated from the model. "+
			"--at holds a mediator fixed.", join(e.Mediators)))
	}
	if e.Draws < e.AllDraws {
		out = append(out, fmt.Sprintf("The draws are thinned to %d of %d, to save time.", e.Draws, e.AllDraws))
	}
	return out
}

// unaffected reports whether the changed column leaves every draw of an outcome as it is, in all of its categories. A
// table of zeros would look like an estimate.
func (e *effects) unaffected(of predict.Outcome) bool {
	for _, o := range e.Outcomes {
		for k := 0; k < len(e.by.values) && o.Column == of.Column; k++ {
			draws := e.block(o, k)[:len(e.of.values)]
			differs := func(other [][]float64) bool { return !slices.EqualFunc(other, draws[0], slices.Equal) }
			if slices.ContainsFunc(draws, differs) {
				return false
			}
		}
	}
	return len(slices.Compact(slices.Clone(e.of.values))) > 1
}

// noEffect says that the model gives the changed column no effect on an outcome.
func (e *effects) noEffect(o predict.Outcome) string {
	text := fmt.Sprintf("By the formula, the expected value of %s is the same for these values of %s", o.Column, e.of.Name)
	if e.Zeroed != nil {
		return text + ", at the population level."
	}
	return text + "."
}

// effectsJSON is what effects --json prints.
type effectsJSON struct {
	Of        string       `json:"of"`
	By        string       `json:"by,omitempty"`
	Prob      float64      `json:"prob"`
	Rows      int          `json:"rows"`
	Draws     int          `json:"draws"`
	Groups    string       `json:"groups"`
	Zeroed    []string     `json:"zeroed_groups,omitempty"`
	Fitted    []string     `json:"fitted_groups,omitempty"`
	Nested    []string     `json:"group_level_columns,omitempty"`
	Mediators []string     `json:"mediators,omitempty"`
	Values    []effectJSON `json:"values"`
	Slopes    []effectJSON `json:"slopes,omitempty"`
}

// effectJSON is a row of the table, or with Step the change for so much more.
type effectJSON struct {
	Outcome  string        `json:"outcome"`
	By       string        `json:"by,omitempty"`
	Value    string        `json:"value,omitempty"`
	Step     float64       `json:"step,omitempty"`
	Expected *intervalJSON `json:"expected,omitempty"`
	Change   *intervalJSON `json:"change,omitempty"`
}

type intervalJSON struct {
	Mean store.Float `json:"mean"`
	Low  store.Float `json:"low"`
	High store.Float `json:"high"`
}

func (e *effects) json() effectsJSON {
	out := effectsJSON{
		Of: e.of.Name, By: e.by.Name, Prob: e.prob, Rows: e.Rows, Draws: e.Draws,
		Groups: e.level(), Zeroed: e.Zeroed, Fitted: e.Fitted, Nested: e.Nested, Mediators: e.Mediators,
	}
	of := func(i plot.Interval) *intervalJSON {
		return &intervalJSON{store.Float(i.Middle), store.Float(i.Low), store.Float(i.High)}
	}
	for _, o := range e.Outcomes {
		for k, by := range e.by.values {
			draws, base := e.block(o, k), effectJSON{Outcome: e.name(o)}
			if e.by.Name != "" {
				base.By = e.by.label(by)
			}
			for i, x := range e.of.values {
				row := base
				if row.Value, row.Expected = e.of.label(x), of(e.interval(draws[i], nil)); i > 0 {
					row.Change = of(e.interval(draws[i], draws[0]))
				}
				out.Values = append(out.Values, row)
			}
			if e.step != 0 {
				base.Step, base.Change = e.step, of(e.interval(draws[len(draws)-1], draws[len(draws)-2]))
				out.Slopes = append(out.Slopes, base)
			}
		}
	}
	return out
}
