package predict

import (
	"context"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// A model may observe a transformed response, such as a standardised one. Its predictions are shown untransformed.

// responseCoding returns, by observed site, the transform or the factor levels of the column that the site observes.
func responseCoding(m prepared.Model) (transforms map[string]*model.Transform, levels map[string][]string, err error) {
	if m, err = m.First(); err != nil { // out of core, the first rows are enough
		return nil, nil, err
	}
	coded := slices.DeleteFunc(m.AllColumns(), func(col datafile.Column) bool { return col.Done == "" && col.Groups == nil })
	if len(coded) == 0 {
		return nil, nil, nil
	}
	observed, err := loo.ObservedFromDataCheck(m)
	if err != nil {
		return nil, nil, err
	}
	transforms, levels = map[string]*model.Transform{}, map[string][]string{}
	for _, o := range observed {
		for i := range coded {
			if fitted.IsObserved(&coded[i], []loo.Observation{o}) {
				transforms[o.Site.Name], levels[o.Site.Name] = ResponseTransform(&coded[i]), coded[i].Groups
			}
		}
	}
	return transforms, levels, nil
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
