// Package report writes a run as a self-contained HTML page, or as a PDF of that page.
//
// The report is laid out as the appendix of a paper: the model with its priors, the data, the estimates, posterior
// predictive checks, convergence diagnostics, a methods paragraph, and how to reproduce the draws. Build collects these
// in a Document, whose plots become inline SVG. The page has no scripts and loads nothing.
package report

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
)

// Options say what a report shows.
type Options struct {
	Title string   // "" for the model's name
	Sites []string // sites or elements to show; nil for all that are not too large
	Prob  float64  // of the intervals
	// Rerun is the command line that reproduces the draws in the directory "result"; "" if there is none.
	Rerun string
	// Explain returns the data in which to look for the cause of poor diagnostics: see summary.Explain.
	Explain func() summary.Data
}

// builder has what the sections of a report are made from.
type builder struct {
	Options
	run     *fitted.Run
	summary *results.Summary
	data    *fitted.Table
	model   *model.Model // nil if it is not available
	source  string       // the formula or Stan program; "" for other models
	spec    model.Description

	rows      int         // of the run, of which data may have a sample
	sample    *fitted.Run // replicates of a sample of the rows; nil unless they are many
	sampleErr error       // why many rows have no sample
}

// Build returns the report of a posterior sample.
func Build(ctx context.Context, run *fitted.Run, o Options) (*Document, error) {
	if err := run.RequirePosterior(); err != nil {
		return nil, err
	}
	m, err := run.Traceable()
	if run.Delegated(err) {
		return nil, err
	} else if err != nil {
		m.Model = nil
		run.Notef("Note: the report has no priors or model graph, since the model is not available: %s", err)
	}
	b := &builder{Options: o, run: run, model: m.Model}
	if b.source, err = sourceOf(run, m); err != nil {
		return nil, err
	}
	if m.Model != nil && m.Describe != nil {
		b.spec = m.Describe()
	}
	ctx, end := run.Busy(ctx, "making the report")
	defer end()
	if b.summary, err = run.Summarise(o.Prob); err != nil {
		return nil, err
	}
	if err := summary.Explain(b.summary, run.Draws, o.Explain); err != nil {
		return nil, err
	}
	if err := b.readData(ctx, m); err != nil {
		return nil, err
	}
	estimates, err := b.estimates(ctx)
	if err != nil {
		return nil, err
	}
	date, _, _ := strings.Cut(run.Info.Created, "T")
	d := &Document{Title: cmp.Or(o.Title, run.Info.Model), Subtitle: summary.About(b.summary) + ", " + date, Sections: []Section{
		{"Model", b.specification()},
		{"Data", b.describeData()},
		{"Estimates", estimates},
		{"Effects and contrasts", b.computedTables()},
		{"Posterior predictive checks", b.predictiveChecks(ctx)},
		{"Diagnostics", append(diagnostics(b.summary), b.chainPlots(ctx)...)},
		{"Methods", b.methods()},
		{"Reproducibility", b.reproduction()},
	}}
	d.Sections = slices.DeleteFunc(d.Sections, func(s Section) bool { return len(s.Blocks) == 0 })
	return d, context.Cause(ctx) // sections omit what fails, which must not hide an interrupt
}

// CheckPath rejects the name of a file that Save cannot write.
func CheckPath(path string) error {
	if !slices.Contains([]string{".html", ".htm", ".pdf"}, strings.ToLower(filepath.Ext(path))) {
		return fitted.Invalidf("--to %s: the name must end in .html or .pdf", path)
	}
	return nil
}

// Save writes the report of a run to a file, as HTML or PDF according to its extension.
func Save(ctx context.Context, run *fitted.Run, path string, o Options) error {
	if err := CheckPath(path); err != nil {
		return err
	}
	d, err := Build(ctx, run, o)
	if err != nil {
		return err
	}
	if d.Expanded = strings.EqualFold(filepath.Ext(path), ".pdf"); !d.Expanded {
		return export.WriteFile(path, func(w io.Writer) error { _, err := io.WriteString(w, d.HTML()); return err })
	}
	ctx, end := run.Busy(ctx, "writing "+path)
	defer end()
	scratch, err := run.TempDir("drey-pdf-")
	if err != nil {
		return fmt.Errorf("creating a directory for the browser: %w", err)
	}
	return writePDF(ctx, path, d.HTML(), scratch)
}
