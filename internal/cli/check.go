package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

func (c *command) check() *cobra.Command {
	in, precision, cfg, graph, pedantic := modelFlags{}, string(c.Precision), check.Config{}, false, false
	var cmd *cobra.Command
	var asJSON bool
	cmd = c.modelCommand("check", "Check a model and its data: shapes, initial values, gradients, plan", func(ctx context.Context, m *Model) error {
		in.precision, in.precisionGiven = model.Precision(precision), cmd.Flags().Changed("precision")
		if pedantic {
			source, _ := m.from.(languageSource)
			if source.text == nil || source.text.Pedantic == nil {
				return usage("--warn-pedantic applies to a Stan program, and %s is not one", m.Name)
			}
			for _, line := range source.text.Pedantic() {
				c.note("Warning: " + line + ".")
			}
		}
		if graph && asJSON {
			return usage("--graph prints Graphviz, not JSON: omit --json")
		}
		if graph {
			return c.drawModel(m, in, "dot", plotFile{})
		}
		return c.checkModel(ctx, m, in, cfg, asJSON)
	})
	in.data.add(cmd.Flags(), "data `file`: csv, xlsx, json, parquet, npy, …")
	in.data.addMemory(cmd.Flags())
	c.addFormulaFlags(cmd.Flags())
	cmd.Flags().Var(&choiceFlag{&precision, model.Precisions()}, "precision", "floating-point precision; mixed uses f32 for the rows of data only")
	cmd.Flags().Uint64Var(&cfg.Seed, "seed", 0, "random seed of the initial values")
	cmd.Flags().BoolVar(&cfg.AllRows, "no-reduce", false, "check the model without sufficient statistics")
	cmd.Flags().BoolVar(&graph, "graph", false, "print the model's graph for Graphviz instead")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the verdict, the gradient's time and the plan as JSON")
	if len(c.Languages) > 0 {
		cmd.Flags().BoolVar(&pedantic, "warn-pedantic", false, "warn about likely mistakes in a Stan program")
	}
	return cmd
}

// density returns the hidden command with which the Python package checks its exports. It starts as a run does.
func (c *command) density() *cobra.Command {
	flags, request := &runFlags{command: "run"}, check.DensityRequest{}
	cmd := c.modelCommand("density", "Print the log density and gradient at a few points", func(ctx context.Context, m *Model) error {
		bound, err := c.bind(m, modelFlags{precision: model.F64})
		if err = errors.Join(err, flags.resolve()); err != nil {
			return err
		}
		return check.WriteDensities(ctx, c.Out, bound, flags.config, request)
	})
	ofRun := (&cobra.Command{}).Flags()
	flags.add(ofRun, c.Program)
	for _, name := range []string{"chains", "init", "init-strategy", "no-reduce", "seed"} {
		cmd.Flags().AddFlag(ofRun.Lookup(name))
	}
	cmd.Flags().StringVar(&request.Positions, "positions", "", "JSON `file` of unconstrained positions, instead of the initial points")
	cmd.Flags().BoolVar(&request.Sites, "by-site", false, "also print the log density of each site")
	cmd.Hidden = true
	return cmd
}

// errCheck reports a failed check, whose details have been printed.
var errCheck = errors.New("a gradient differs from finite differences")

func (c *command) checkModel(ctx context.Context, m *Model, in modelFlags, cfg check.Config, asJSON bool) error {
	model, err := c.bindModel(m, in, outputFlags{})
	if err != nil {
		return err
	}
	rows := model.Rows
	if rows != nil {
		if model, err = model.First(); err != nil {
			return err
		}
		c.note(fmt.Sprintf("the data do not fit in memory: %d of %d rows are checked now, and all when a run starts", model.Columns[0].Shape[0], rows.Len()))
	}
	end := c.busy(outputFlags{}, "checking the model")
	r, err := check.Model(ctx, model, cfg)
	end()
	if err != nil {
		return err
	}
	if rows != nil {
		r.Timing.Notes = append(r.Timing.Notes, fmt.Sprintf("the times are for %d of %d rows", model.Columns[0].Shape[0], rows.Len()))
	}
	if asJSON {
		err = jsonLine(c.Out, checkJSON{
			Model:      r.Model,
			Dimension:  r.Dimension,
			LogDensity: r.LogDensity,
			OK:         r.OK(),
			Gradient:   r.Timing,
			Plan:       r.Plan,
			Notes:      append([]string{}, r.Notes...),
		})
	} else {
		err = say(c.Out, checkText(r, model.Priors))
	}
	if err == nil && !r.OK() {
		return errCheck
	}
	return err
}

// checkJSON is the output of check --json.
type checkJSON struct {
	Model      string        `json:"model"`
	Dimension  int           `json:"dimension"`
	LogDensity float64       `json:"log_density"`
	OK         bool          `json:"ok"`
	Gradient   *check.Timing `json:"gradient"`
	Plan       *store.Plan   `json:"plan"`
	Notes      []string      `json:"notes"`
}

// checkText formats a report. priors may be nil.
func checkText(r *check.Report, priors func() []string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %d dimensions, log density %.6g at an initial point\n", r.Model, r.Dimension, r.LogDensity)
	for i := range r.Sites {
		fmt.Fprintf(&b, "  %s\n", r.Sites[i].String())
	}
	if priors != nil {
		fmt.Fprintf(&b, "Families and priors:\n  %s\n", strings.Join(priors(), "\n  "))
	}
	for _, s := range r.Sections {
		fmt.Fprintln(&b, s)
	}
	fmt.Fprintln(&b, r.Timing.Section())
	fmt.Fprintf(&b, "Plan of a run with the defaults:\n  %s\n", strings.Join(plan.Explain(r.Plan), "\n  "))
	for _, note := range r.Notes {
		fmt.Fprintf(&b, "Note: %s.\n", note)
	}
	return b.String()
}
