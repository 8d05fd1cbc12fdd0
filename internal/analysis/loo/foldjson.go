package loo

import (
	"encoding/json"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// refitCounts is the JSON form of the counts in Refits.
type refitCounts struct {
	Refits      int `json:"refits,omitempty"`
	Unconverged int `json:"unconverged_refits,omitempty"`
	Divergent   int `json:"divergent_refits,omitempty"`
}

func (e *Estimate) refitCounts() refitCounts {
	if r := e.Refits; r != nil {
		return refitCounts{r.Count, r.Unconverged, r.Divergent}
	}
	return refitCounts{}
}

// foldSummary holds the totals of K-fold or leave-future-out cross-validation.
type foldSummary struct {
	Method       Method      `json:"method"`
	Site         string      `json:"site"`
	Column       string      `json:"column,omitempty"`
	Observations int         `json:"n_data_points"`
	Draws        int         `json:"n_samples"`
	ELPD         store.Float `json:"elpd"`
	SE           store.Float `json:"se"`
	P            store.Float `json:"p"`
	Weighted     bool        `json:"weighted,omitempty"`
	GroupedBy    string      `json:"grouped_by,omitempty"`
	refitCounts
}

func (e *Estimate) foldSummary() foldSummary {
	return foldSummary{
		Method: e.Method(), Site: e.Site.Name, Column: e.Refits.Column, Observations: len(e.Elements), Draws: e.Draws,
		ELPD: store.Float(e.LOO.ELPD), SE: store.Float(e.LOO.SE), P: store.Float(e.LOO.EffectiveParameters),
		Weighted: e.Weighted, GroupedBy: e.GroupedBy(), refitCounts: e.refitCounts(),
	}
}

// foldJSON is MarshalJSON for the methods with folds.
func (e *Estimate) foldJSON() ([]byte, error) {
	type row struct {
		Name  string      `json:"name"`
		Label string      `json:"label,omitempty"` // if it differs from Name
		Fold  int         `json:"fold"`
		ELPD  store.Float `json:"elpd"`
	}
	rows, labels := make([]row, len(e.Elements)), e.Labels()
	for i, name := range e.Names() {
		if labels[i] == name {
			labels[i] = ""
		}
		rows[i] = row{name, labels[i], e.Refits.Fold[i], store.Float(e.LOO.Pointwise[i])}
	}
	return json.Marshal(struct {
		foldSummary
		Rows []row `json:"rows"`
	}{e.foldSummary(), rows})
}

// foldTable is Table for the methods with folds.
func foldTable(names []string, estimates []*Estimate, compared []diag.Comparison) any {
	type line struct {
		Run  string `json:"run"`
		Rank int    `json:"rank"`
		foldSummary
		difference
	}
	out := make([]line, len(names))
	for i, c := range compared {
		out[c.Rank] = line{names[i], c.Rank, estimates[i].foldSummary(), estimates[i].difference(c)}
	}
	return map[string]any{"models": out}
}
