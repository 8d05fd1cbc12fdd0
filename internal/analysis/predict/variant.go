package predict

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// Variant changes what a model predicts, such as expected values instead of observations. Its draws have the role
// store.Predictions even for the run's own rows, so that no predictive check takes them for replicated data.
type Variant struct {
	Handlers  []model.Handler   // are applied to the model with the predicted rows
	Sites     []RowSite         // deterministic sites of the handlers that are the predictions; nil for the observed sites
	AnyGroups bool              // the rows may be of unseen groups
	Ignored   map[string]string // columns that don't matter, each with one valid label to use in all rows; "" for numbers
}

// RowSite is a site with a value for each row, or for each row and category.
type RowSite struct {
	Name       string
	Categories []string
	Replaces   string // the observed site whose draws are these values; "" if the handlers declare the site
}

// fill replaces the ignored columns of a table, which may be absent or have missing values.
func (v *Variant) fill(data model.Data) model.Data {
	if v == nil || len(v.Ignored) == 0 {
		return data
	}
	data, rows := maps.Clone(data.Plain()), 0
	for name, x := range data {
		if gaps, ok := x.(*dataset.MissingError); ok {
			x = gaps.Known
		}
		rows = max(rows, lengthOf(x))
		for ignored := range v.Ignored {
			if formula.NormalisedName(ignored) == formula.NormalisedName(name) {
				delete(data, name)
			}
		}
	}
	for name, label := range v.Ignored {
		data[name] = dataset.Array{Shape: []int{rows}, Text: slices.Repeat([]string{label}, rows)}
		if label == "" {
			data[name] = make([]float64, rows)
		}
	}
	return data
}

// lengthOf returns the number of rows of a column of model.Data; 0 for anything else.
func lengthOf(column any) int {
	if a, ok := column.(dataset.Array); ok && len(a.Shape) > 0 {
		return a.Shape[0]
	}
	if v := reflect.ValueOf(column); v.Kind() == reflect.Slice {
		return v.Len()
	}
	return 0
}

// mark describes the variant's sites as predictions, in the plate of the rows.
func (v *Variant) mark(sites []store.Site) {
	for i := 0; v != nil && i < len(sites); i++ {
		k := slices.IndexFunc(v.Sites, func(s RowSite) bool { return cmp.Or(s.Replaces, s.Name) == sites[i].Name })
		if k < 0 {
			continue
		}
		s := &sites[i]
		s.Name = v.Sites[k].Name
		if s.Kind, s.Dims, s.Coords = store.Predictive, []string{"row"}, nil; v.Sites[k].Categories != nil {
			dim := s.Name + "_category"
			s.Dims, s.Coords = append(s.Dims, dim), map[string][]string{dim: v.Sites[k].Categories}
		}
	}
}

// rowSites returns the names of the sites that follow the rows, for RowSites: the model's, unless a variant of a
// formula has replaced its observed sites.
func (p *Predictions) rowSites(drawn *store.Run) []string {
	own := p.Fitted.RowSites()
	var replacements []string
	for _, s := range drawn.Schema.Sites {
		if s.Kind == store.Predictive && (p.Fitted.Terms == nil || slices.Contains(own, s.Name)) {
			return own
		} else if s.Kind == store.Predictive {
			replacements = append(replacements, s.Name)
		}
	}
	if replacements == nil {
		return own
	}
	return replacements
}

// read returns the new rows as a model takes them, and as a table shows them.
func (d *NewData) read() (model.Data, datafile.Columns, error) {
	if d.Read == nil {
		data := withDurationNotes(d.Data)
		return data, columnsOfData(data), nil
	}
	columns, err := d.Read()
	if err != nil {
		return nil, nil, err
	}
	data, err := fitted.DataOf(d.Name, columns)
	if err != nil {
		return nil, nil, fitted.Invalidf("--data: %w", err)
	}
	return data, columns, nil
}
