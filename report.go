//go:build !dreytrace

package drey

import (
	"cmp"
	"context"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/view/report"
)

// ReportOptions are the options of Posterior.Report.
type ReportOptions struct {
	Title string   // "" means the model's name
	Sites []string // sites or elements to report; by default all
	Prob  float64  // of the intervals; 0 means 0.9
	// Include are predictive draws of this posterior. The result of Forecast is shown, and that of Predict is used for
	// the posterior predictive checks, which otherwise make their own.
	Include []*Posterior
}

// Report writes a self-contained report, as drey report does: the model, the data, the posterior, posterior predictive
// checks and diagnostics. path must end in .html or .pdf; a PDF needs Chrome, Chromium or Edge.
func (p *Posterior) Report(ctx context.Context, path string, o ReportOptions) error {
	return p.analyse(func(run *fitted.Run) error {
		prob, err := probOrDefault(o.Prob)
		if err = cmp.Or(err, attach(run, o.Include)); err != nil {
			return err
		}
		return report.Save(ctx, run, path, report.Options{Title: o.Title, Sites: o.Sites, Prob: prob, Explain: p.given})
	})
}
