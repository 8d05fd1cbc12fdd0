package loo

import (
	"encoding/json"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// summary holds the totals over all observations, under ArviZ's names.
type summary struct {
	Site         string      `json:"site"`
	Observations int         `json:"n_data_points"`
	Draws        int         `json:"n_samples"`
	ELPD         store.Float `json:"elpd_loo"`
	SE           store.Float `json:"se"`
	P            store.Float `json:"p_loo"`
	GoodK        store.Float `json:"good_k"`
	Warning      bool        `json:"warning"`
	Weighted     bool        `json:"weighted,omitempty"`
	GroupedBy    string      `json:"grouped_by,omitempty"`
	refitCounts

	SubsampleSize int          `json:"subsample_size,omitempty"`
	SubsamplingSE *store.Float `json:"subsampling_se,omitempty"`
}

func (e *Estimate) summary() summary {
	l := &e.LOO
	out := summary{
		Site: e.Site.Name, Observations: e.Count(), Draws: e.Draws,
		ELPD: store.Float(l.ELPD), SE: store.Float(l.SE), P: store.Float(l.EffectiveParameters), GoodK: store.Float(l.GoodK), Warning: l.Unreliable,
		Weighted: e.Weighted, GroupedBy: e.GroupedBy(), refitCounts: e.refitCounts(),
	}
	if s := e.Subsample; s != nil {
		out.SubsampleSize, out.SubsamplingSE = s.Size, new(store.Float(s.SE))
	}
	return out
}

// MarshalJSON returns an object with the totals and, in rows, the pointwise estimates.
func (e *Estimate) MarshalJSON() ([]byte, error) {
	if e.Method() != LeaveOneOut {
		return e.foldJSON()
	}
	type row struct {
		Name    string      `json:"name"`
		Label   string      `json:"label,omitempty"` // if it differs from Name
		ELPD    store.Float `json:"elpd_loo"`
		ParetoK store.Float `json:"pareto_k"`
		WAIC    store.Float `json:"elpd_waic"`
		Refit   bool        `json:"refit,omitempty"`
	}
	rows := make([]row, len(e.Elements))
	labels := e.Labels()
	for i, name := range e.Names() {
		if labels[i] == name {
			labels[i] = ""
		}
		rows[i] = row{name, labels[i], store.Float(e.LOO.Pointwise[i]), store.Float(e.LOO.ParetoK[i]), store.Float(e.WAIC.Pointwise[i]), e.Refitted(i)}
	}
	return json.Marshal(struct {
		summary
		WAIC        store.Float `json:"elpd_waic"`
		WAICSE      store.Float `json:"waic_se"`
		WAICP       store.Float `json:"p_waic"`
		WAICWarning bool        `json:"waic_warning"`
		Rows        []row       `json:"rows"`
	}{e.summary(), store.Float(e.WAIC.ELPD), store.Float(e.WAIC.SE), store.Float(e.WAIC.EffectiveParameters), e.WAIC.Unreliable, rows})
}

// difference holds what a comparison adds to a model's totals.
type difference struct {
	Diff      store.Float `json:"elpd_diff"`
	DSE       store.Float `json:"dse"`
	Weight    store.Float `json:"weight"`
	PseudoBMA store.Float `json:"pseudo_bma"`
	Failed    string      `json:"failed_diagnostics,omitempty"`

	SubsamplingDSE *store.Float `json:"subsampling_dse,omitempty"`
}

func (e *Estimate) difference(c diag.Comparison) difference {
	out := difference{
		Diff: store.Float(c.ELPDDiff), DSE: store.Float(c.SEDiff), Weight: store.Float(c.Weight), PseudoBMA: store.Float(c.PseudoBMA), Failed: e.Failed,
	}
	if e.Subsample != nil {
		out.SubsamplingDSE = new(store.Float(e.Subsample.DiffSE))
	}
	return out
}

// Table returns a comparison in the form for JSON, the best model first.
func Table(names []string, estimates []*Estimate, compared []diag.Comparison) any {
	if len(estimates) > 0 && estimates[0].Method() != LeaveOneOut {
		return foldTable(names, estimates, compared)
	}
	type line struct {
		Run  string `json:"run"`
		Rank int    `json:"rank"`
		summary
		difference
	}
	out := make([]line, len(names))
	for i, c := range compared {
		out[c.Rank] = line{names[i], c.Rank, estimates[i].summary(), estimates[i].difference(c)}
	}
	return map[string]any{"models": out}
}
