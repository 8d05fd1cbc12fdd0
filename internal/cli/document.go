package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/evidence"
	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/report"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// documented is what report was told.
type documented struct {
	to, title string
	sites     []string
	prob      float64
}

// document returns the command report; the method of that name prints summaries.
func (c *command) document() *cobra.Command {
	how, cluster := documented{prob: defaultProb}, c.cluster()
	cmd := &cobra.Command{
		Use: "report [DIR] [flags]", Short: "Write a run as one page to mail: question, answer, checks", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := errors.Join(probability(how.prob), how.check()); err != nil {
				return err
			}
			how.sites = whole(how.sites)
			return cluster.fetched(cmd.Context(), args, func(at place) error { return c.writeDocument(cmd.Context(), at, how) })
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringVar(&how.to, "to", "", "`file` to write, .html or .pdf (default: the run's name with .html; .pdf needs Chrome, Chromium or Edge)")
	cmd.Flags().StringVar(&how.title, "title", "", "`text` above the page (default: the model's name)")
	cmd.Flags().StringSliceVar(&how.sites, "sites", nil, "`sites` that answer the question, or elements of them (default: all that are not too many)")
	cmd.Flags().Float64Var(&how.prob, "prob", how.prob, "probability of the intervals")
	cluster.add(cmd.Flags())
	return cmd
}

func (how *documented) check() error {
	switch strings.ToLower(filepath.Ext(how.to)) {
	case ".html", ".htm", ".pdf":
		return nil
	case "":
		if how.to == "" {
			return nil
		}
	}
	return usage("--to %s: a name that ends in .html or .pdf is wanted", how.to)
}

func (c *command) writeDocument(ctx context.Context, at place, how documented) (err error) {
	d, err := results.Open(at.dir)
	if err != nil {
		return asUsage(err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if err := errors.Join(sampled(d.Run(), at), c.drawn(d, at)); err != nil {
		return err
	}
	if how.to == "" {
		how.to = filepath.Base(filepath.Clean(at.run)) + ".html"
		if at.run == "." {
			how.to = d.Run().Model + ".html"
		}
	}
	m, err := c.modelOfReport(at)
	if err != nil {
		return err
	}
	end := c.busy(outputFlags{}, "writing "+how.to)
	page, err := c.documentOf(ctx, d, m, at, how)
	if err == nil {
		page.Open = strings.EqualFold(filepath.Ext(how.to), ".pdf")
		if page.Open {
			err = c.writePDF(ctx, how.to, page.HTML())
		} else {
			err = export.WriteFile(how.to, func(w io.Writer) error { _, err := io.WriteString(w, page.HTML()); return err })
		}
	}
	end()
	if err != nil {
		return err
	}
	return say(c.Out, fmt.Sprintf("%s: open it in a browser, or mail it\n", how.to))
}

// modelOfReport opens the model of a run, for its graph and its predictions. Nil: it isn't here, and the page goes without.
func (c *command) modelOfReport(at place) (*plan.Model, error) {
	m, err := c.reopen("report", at)
	if err == nil {
		m.Notice = func(string) {}
		return &m, nil
	}
	if other := new(otherProgram); errors.As(err, &other) {
		if _, here := packageOfRun(other, nil); here { // its program writes the page
			return nil, err
		}
	}
	c.note("Note: the page has no graph of the model, which isn't here: " + err.Error())
	return nil, nil
}

// documentOf puts the page together.
func (c *command) documentOf(ctx context.Context, d results.Draws, m *plan.Model, at place, how documented) (*report.Document, error) {
	checked := c.host("summary").Wrap(d, plan.Model{})
	checked.Name = at.run
	checked.EnsurePriorCheck(ctx)
	evidence.Ensure(checked)
	s, err := summarised(d, at.dir, how.prob)
	if err != nil {
		return nil, err
	}
	if err := summary.Explain(s, d, func() summary.Data { return c.given(here(at.dir), d.Run()) }); err != nil {
		return nil, err
	}
	t, err := c.tableOf(here(at.dir))
	if err != nil {
		return nil, err
	}
	p := &reportPage{command: c, at: at, how: how, draws: d, summary: s, table: t, model: m}
	run := d.Run()
	out := &report.Document{Title: run.Model, Below: fmt.Sprintf("%s, %s", summary.About(s), strings.TrimSuffix(run.Created[:min(10, len(run.Created))], "T"))}
	if how.title != "" {
		out.Title = how.title
	}
	answer, err := p.answer(ctx)
	if err != nil {
		return nil, err
	}
	out.Parts = append(out.Parts, report.Part{Heading: "The question", Blocks: p.question()},
		report.Part{Heading: "The data", Blocks: []report.Block{{Text: strings.TrimSpace(t.sentence() + " " + summary.DroppedRows(s))}}},
		report.Part{Heading: "The answer", Blocks: answer})
	if fit := p.fit(ctx); len(fit) > 0 {
		out.Parts = append(out.Parts, report.Part{Heading: "Does the model fit?", Blocks: fit})
	}
	chains, err := p.chains(ctx)
	if err != nil {
		return nil, err
	}
	out.Parts = append(out.Parts, report.Part{Heading: "Can the answer be trusted?", Blocks: chains}, report.Part{Heading: "How to repeat it", Blocks: p.repeat()})
	return out, nil
}
