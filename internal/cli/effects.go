package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/model"
)

// effectFlags are the choices of effects.
type effectFlags struct {
	of, by     string
	values, at []string
	prob       float64
	fitted     bool // rows keep the effects of their own groups
	json       bool
	file       pictureFile
}

func (c *command) effects() *cobra.Command {
	f, cluster := effectFlags{prob: defaultProb}, c.cluster()
	cmd := &cobra.Command{
		Use: "effects [DIR] --of COLUMN [flags]", Short: "Say what a column of a formula does to the outcome", Args: optional("DIR"),
		Long: "Say what a column of a formula does to the outcome: what is expected on average over the run's rows, if all of them had a value in that column.\n" +
			"In a multilevel model this is the population-level effect: group-level effects are set to 0, as with re_formula = NA in brms.",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := errors.Join(probability(f.prob), f.file.check()); err != nil {
				return err
			}
			return cluster.fetched(cmd.Context(), args, func(at place) error { return c.effectsOf(cmd.Context(), at, f) })
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringVar(&f.of, "of", "", "the `column` that is changed")
	cmd.Flags().StringSliceVar(&f.values, "values", nil, "`values` that it gets (default: all its names, or numbers over its range)")
	cmd.Flags().StringVar(&f.by, "by", "", "another `column`: the effect for each of its names, or for its quartiles")
	cmd.Flags().StringArrayVar(&f.at, "at", nil, "a value that another column has in all rows: '`week=3`'; can be given several times")
	cmd.Flags().BoolVar(&f.fitted, "fitted-groups", false, "condition on the fitted groups: each row keeps the effects of its own")
	cmd.Flags().Float64Var(&f.prob, "prob", f.prob, "probability of the intervals")
	cmd.Flags().BoolVar(&f.json, "json", false, "print one JSON object")
	f.file.add(cmd.Flags())
	cmd.Flags().Lookup("to").Usage = "`file` for a picture, .svg or .png, or for the table, .csv"
	cluster.add(cmd.Flags())
	return cmd
}

// varied is a column with the values that it is given.
type varied struct {
	model.Column
	values []float64
}

func (v varied) isDate() bool { return v.Transform != nil && v.Transform.Date }

// label writes a value as the data have it.
func (v varied) label(x float64) string {
	switch {
	case v.Groups != nil:
		return v.Groups[int(x)]
	case v.isDate():
		return dates.Text(x)
	}
	return strconv.FormatFloat(x, 'g', 10, 64)
}

// read is the reverse of label.
func (v varied) read(text string) (float64, error) {
	x, err := strconv.ParseFloat(text, 64)
	switch {
	case v.Groups != nil && !slices.Contains(v.Groups, text):
		return 0, usage("%s has no %q%s: it has %s", v.Name, text, suggestion(text, v.Groups), phrase.Names(v.Groups))
	case v.Groups != nil:
		return float64(slices.Index(v.Groups, text)), nil
	case v.isDate():
		if x, err = dates.Days(text, ""); err != nil {
			return 0, usage("%s has dates, such as 2024-03-31, and %q is none", v.Name, text)
		}
	case err != nil || math.IsNaN(x) || math.IsInf(x, 0):
		return 0, usage("%s has numbers, and %q is none", v.Name, text)
	}
	return x, nil
}

// sorted returns the values that a column has.
func (v varied) sorted() []float64 {
	return slices.Sorted(slices.Values(slices.DeleteFunc(predict.Values(v.Column), math.IsNaN)))
}

// grid is what is asked: for each value of by, the values of the table, those of a curve between them, and the rows as they are and with a step more.
type grid struct {
	of, by varied // by has one value and no name where there is none
	curve  []float64
	step   float64 // 0 for names
	at     map[string]float64
}

// Sizes of a grid.
const (
	mostLevels = 30 // of names that are all shown
	curveSteps = 30
)

// termColumn returns the column of a name that the terms of a formula have.
func termColumn(m plan.Model, flag, name string) (varied, error) {
	names := m.Terms
	if i := slices.IndexFunc(m.Columns, func(c model.Column) bool { return strings.EqualFold(c.Name, name) && slices.Contains(names, c.Name) }); i >= 0 {
		return varied{Column: m.Columns[i]}, nil
	}
	if name == "" {
		return varied{}, usage("effects: of which column? %s names one of %s", flag, phrase.Names(names))
	}
	return varied{}, usage("%s: the formula's terms have no column %q%s (they have %s)", flag, name, suggestion(name, names), phrase.Names(names))
}

func gridOf(m plan.Model, f effectFlags) (g grid, err error) {
	if g.of, err = termColumn(m, "--of", f.of); err != nil {
		return g, err
	}
	if err := g.choose(f.values); err != nil {
		return g, err
	}
	if g.by.values = []float64{0}; f.by != "" {
		if g.by, err = termColumn(m, "--by", f.by); err != nil {
			return g, err
		}
		x := g.by.sorted()
		if g.by.values = slices.Compact(slices.Clone(x)); g.by.Groups == nil && len(g.by.values) > 3 {
			g.by.values = slices.Compact([]float64{x[len(x)/4], x[len(x)/2], x[3*len(x)/4]})
		}
		if len(g.by.values) > mostLevels || g.by.Name == g.of.Name {
			return g, usage("--by %s: want another column than --of, with at most %d names; --at '%[1]s=…' takes one of them", f.by, mostLevels)
		}
	}
	g.at = map[string]float64{}
	for _, text := range f.at {
		name, value, ok := strings.Cut(text, "=")
		col, err := termColumn(m, "--at", strings.TrimSpace(name))
		if !ok || err == nil && (col.Name == g.of.Name || col.Name == g.by.Name) {
			return g, usage("--at %s: want COLUMN=VALUE, of another column than --of and --by", text)
		} else if err != nil {
			return g, err
		}
		if g.at[col.Name], err = col.read(strings.TrimSpace(value)); err != nil {
			return g, err
		}
	}
	return g, nil
}

// choose finds the values of the column that is changed: those that were asked for, all that it has where these are few, or round ones.
func (g *grid) choose(asked []string) error {
	for _, text := range asked {
		x, err := g.of.read(text)
		if err != nil {
			return err
		}
		g.of.values = append(g.of.values, x)
	}
	x := slices.Compact(g.of.sorted())
	const few = 7
	switch low, high := x[0], x[len(x)-1]; {
	case asked != nil:
	case g.of.Groups != nil && len(x) > mostLevels:
		return usage("--of %s has %d names: choose some with --values", g.of.Name, len(x))
	case g.of.Groups != nil || len(x) <= few:
		g.of.values = x
	default:
		power := math.Pow10(int(math.Floor(math.Log10((high - low) / few))))
		steps := []float64{power, 2 * power, 5 * power, 10 * power}
		step := steps[slices.IndexFunc(steps, func(s float64) bool { return s >= (high-low)/few })]
		for k := math.Ceil(low / step); k*step <= high; k++ {
			g.of.values = append(g.of.values, k*step+0) // not -0
		}
		g.step = power
		if high-low >= 5 && high-low <= 200 || g.of.isDate() {
			g.step = 1
		}
		for k := range curveSteps + 1 {
			g.curve = append(g.curve, low+(high-low)*float64(k)/curveSteps)
		}
	}
	return nil
}

// changes returns what is done to the rows, in the grid's order. The curve is only for a picture.
func (g *grid) changes() (all []predict.Change) {
	for _, by := range g.by.values {
		base := maps.Clone(g.at)
		if g.by.Name != "" {
			base[g.by.Name] = by
		}
		for _, x := range slices.Concat(g.of.values, g.curve) {
			set := maps.Clone(base)
			set[g.of.Name] = x
			all = append(all, predict.Change{Set: set})
		}
		if g.step != 0 {
			all = append(all, predict.Change{Set: base}, predict.Change{Set: base, Add: map[string]float64{g.of.Name: g.step}})
		}
	}
	return all
}

func (c *command) effectsOf(ctx context.Context, at place, f effectFlags) (err error) {
	if err := c.predictable(at, false); err != nil {
		return err
	}
	d, err := results.Open(at.dir)
	if err != nil {
		return asUsage(err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if !ofFormula(d.Run()) {
		return usage("effects: %s is no run of a formula: %s predict --data FILE predicts the rows that you want to compare", at.run, c.call())
	}
	m, err := c.modelOf("effects", at, d.Run())
	if err != nil {
		return err
	}
	g, err := gridOf(m, f)
	if err != nil {
		return err
	}
	table := strings.EqualFold(filepath.Ext(f.file.to), ".csv")
	if table || f.file.to == "" && (f.json || lineLength(c.Out) == 0) {
		g.curve = nil
	}
	busy, end := c.busyWith(ctx, "computing effects")
	found, err := predict.Averages(busy, d, m, g.changes(), f.fitted)
	end()
	if errors.Is(err, predict.ErrChange) {
		return usage("effects: %w", err)
	} else if err != nil {
		return fmt.Errorf("effects: %w", err)
	}
	return c.showEffects(effects{g, found, m, f.prob}, f, table)
}
