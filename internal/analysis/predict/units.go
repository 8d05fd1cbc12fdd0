package predict

import (
	"context"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// A model may observe a transformed response, such as a standardised one. Its predictions are shown untransformed.

// coding has, by observed site, the transform or the factor levels of the column that the site observes.
type coding struct {
	transforms map[string]*model.Transform
	levels     map[string][]string
	unknown    []string // sites whose transform would depend on outcomes that the data lack
}

// responseCoding finds the column of each observed site by its values. Placeholders stand in for rows that are not in
// memory, and for absent outcomes.
func responseCoding(m modeldata.Model) (c coding, err error) {
	if m.Language == model.Stan && m.Partly() { // it has no transforms, and is specialised to its number of rows
		return c, nil
	}
	var absent []string
	if m.Partly() {
		m = m.Subset(placeholderRows(m.Columns))
	} else {
		m.Model, absent = withPlaceholderOutcomes(m.Model)
	}
	coded := slices.DeleteFunc(m.AllColumns(), func(col datafile.Column) bool { return col.Done == "" && col.Groups == nil })
	if len(coded) == 0 {
		return c, nil
	}
	observed, err := loo.ObservedFromDataCheck(m)
	if err != nil {
		return c, err
	}
	c.transforms, c.levels = map[string]*model.Transform{}, map[string][]string{}
	for _, o := range observed {
		for i := range coded {
			col := &coded[i]
			switch t := ResponseTransform(col); {
			case !fitted.IsObserved(col, []loo.Observation{o}):
			case t == nil:
				c.levels[o.Site.Name] = col.Groups
			case t.Shift != nil && slices.Contains(absent, col.Name):
				c.unknown = append(c.unknown, o.Site.Name)
			default:
				c.transforms[o.Site.Name] = t
			}
		}
	}
	return c, nil
}

// ResponseTransform returns the transform to undo in predictions of a column, or nil. Dates stay numbers of days, since
// a date has no standard deviation. col may be nil.
func ResponseTransform(col *datafile.Column) *model.Transform {
	if transform := fitted.TransformOf(col); transform != nil && !transform.Date {
		return transform
	}
	return nil
}

// InDataUnits returns draws whose Elements method undoes the given transforms, by site.
func InDataUnits(d results.Draws, transforms map[string]*model.Transform) results.Draws {
	return untransformed{d, transforms}
}

type untransformed struct {
	results.Draws
	transforms map[string]*model.Transform
}

func (d untransformed) Elements(ctx context.Context, phase store.Phase, n int, wanted []store.Element) ([][][]float64, error) {
	draws, err := d.Draws.Elements(ctx, phase, n, wanted)
	if err != nil {
		return nil, err
	}
	for i, element := range wanted {
		transform := d.transforms[element.Site]
		if transform == nil {
			continue
		}
		for _, chain := range draws[i] {
			for k, x := range chain {
				chain[k] = transform.Back(element.Index, x)
			}
		}
	}
	return draws, nil
}
