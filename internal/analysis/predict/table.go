package predict

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile/verbatim"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Prediction tables: the rows of the data, each with a summary of its predictive distribution.

// Table has columns of equal length.
type Table struct {
	Rows    int
	Columns []Column
}

// Column is a column of the data, or one statistic of the predictions.
type Column struct {
	Name   string
	Values []float64 // NaN where missing; nil for text
	Text   []string  // factor levels, dates and other text; nil for numbers
	Cells  []string  // as CSV has them

	stored  *verbatim.Column // as its file has it; nil unless that declares its type
	integer bool             // Cells has the exact values
	median  bool
}

// WriteCSV writes the table with a header line.
func (t *Table) WriteCSV(w io.Writer) error { return (&csvWriter{w: w}).add(t) }

// Interval selects the intervals of a table.
type Interval struct {
	Prob float64
	HPDI bool // the shortest interval instead of the central one
}

// ErrNoRowSites is the error of Table for a model whose sites do not follow the rows of its data.
var ErrNoRowSites = errors.New("no site has a prediction for each row")

// Table returns the data with the predictions for each row. A numeric site gets its mean, standard deviation, median and
// interval in the units of the data, and a categorical site the probability of each category.
func (p *Predictions) Table(ctx context.Context, interval Interval) (*Table, error) {
	l, err := p.layout(p.Draws.Run())
	if err != nil {
		return nil, err
	}
	return p.table(ctx, l, interval)
}

// layout says which sites a table has, and how they are coded.
type layout struct {
	sites []store.Site
	coding
}

// layout chooses among the sites that were drawn, and notes those that the table omits or has in other units.
func (p *Predictions) layout(drawn *store.Run) (l layout, err error) {
	if _, l.sites = RowSites(drawn, p.rowSites(drawn)); l.sites == nil {
		return l, ErrNoRowSites
	}
	if l.coding, err = responseCoding(p.Fitted); err != nil {
		return l, err
	}
	var omitted []string
	unconverted := l.unknown
	for _, site := range drawn.Schema.Sites {
		switch {
		case site.Kind != store.Deterministic || p.Fitted.Terms != nil: // those of a formula are its coefficients
		case !hasSite(l.sites, site.Name):
			omitted = append(omitted, site.Name)
		case len(l.transforms) > 0:
			unconverted = append(unconverted, site.Name)
		}
	}
	if omitted != nil {
		p.notef("The table omits sites that do not have one value per row: %s.", phrase.Names(omitted))
	}
	if unconverted != nil {
		p.notef("The table has %s on the model's scale, not in the units of the data.", phrase.Names(unconverted))
	}
	return l, nil
}

func (p *Predictions) table(ctx context.Context, l layout, interval Interval) (*Table, error) {
	data, err := p.columns()
	if err != nil {
		return nil, fmt.Errorf("reading the predicted rows: %w", err)
	}
	var columns []Column
	rows := 0
	for _, chosen := range l.sites {
		site := *p.Draws.Run().Schema.Site(chosen.Name) // blocks differ in length
		var more []Column
		if len(site.Shape) == 1 && (site.Kind == store.Discrete || l.levels[site.Name] != nil) {
			more, err = probabilities(ctx, p.Draws, site, l.levels[site.Name])
		} else {
			more, err = statistics(ctx, InDataUnits(p.Draws, l.transforms), site, interval)
		}
		if err != nil {
			return nil, err
		}
		if len(site.Shape) == 2 {
			more = byComponent(more, site)
		}
		rows, columns = site.Shape[0], append(columns, more...)
	}
	for i := range columns {
		columns[i].fill(p.complete)
	}
	if p.complete.Rows != nil {
		rows = p.complete.Of
	}
	if k := p.inputs.keys; k != nil && p.stream == nil && k.rows != rows {
		return nil, fitted.Invalidf("--keep: the model makes %d predictions for the %d rows of its table", rows, k.rows)
	}
	leading, err := p.inputs.next(data, rows)
	p.inputs.noteNamesakes(leading, columns)
	return &Table{rows, append(leading, mediansLast(columns)...)}, err
}

// mediansLast moves the medians to the end, because scripts may read the other columns by position.
func mediansLast(columns []Column) []Column {
	medians := slices.DeleteFunc(slices.Clone(columns), func(c Column) bool { return !c.median })
	return append(slices.DeleteFunc(columns, func(c Column) bool { return c.median }), medians...)
}

// fill formats the cells of predictions, and leaves gaps for the incomplete rows, which were not predicted.
func (c *Column) fill(complete Complete) {
	c.Cells = fitted.Texts(len(c.Values), func(i int) string { return strconv.FormatFloat(c.Values[i], 'g', 6, 64) })
	if complete.Rows == nil {
		return
	}
	values, cells := slices.Repeat([]float64{math.NaN()}, complete.Of), make([]string, complete.Of)
	for i, row := range complete.Rows {
		values[row], cells[row] = c.Values[i], c.Cells[i]
	}
	c.Values, c.Cells = values, cells
}

// RowSites returns the number of rows and the sites with one element per row, observed sites first. If there are none
// it returns those with several elements per row, as in wide data. candidates are the sites known to follow the rows;
// if it is nil, their lengths decide.
func RowSites(run *store.Run, candidates []string) (rows int, sites []store.Site) {
	plates := map[string]bool{}
	for _, rank := range []int{1, 2} {
		for _, kind := range []store.Kind{store.Predictive, store.Deterministic, store.Discrete} {
			for _, site := range run.Schema.Sites {
				if site.Kind != kind || len(site.Shape) != rank || candidates != nil && !slices.Contains(candidates, site.Name) ||
					rows != site.Shape[0] && (rows > 0 || kind != store.Predictive) || rank == 2 && kind != store.Predictive {
					continue
				}
				if kind == store.Predictive && site.Dims != nil {
					plates[site.Dims[0]] = true
				}
				// Outside the observations' plates, a deterministic site may have their length by chance.
				if kind != store.Deterministic || candidates != nil || (site.Dims != nil && plates[site.Dims[0]]) {
					rows, sites = site.Shape[0], append(sites, site)
				}
			}
		}
		if len(sites) > 0 {
			break
		}
	}
	return rows, sites
}

// statistics returns the mean, standard deviation, median and interval of each element of a site.
func statistics(ctx context.Context, d results.Draws, site store.Site, interval Interval) ([]Column, error) {
	low, high := results.IntervalNames(interval.Prob, interval.HPDI)
	var out []Column
	for _, name := range []string{"mean", "sd", "median", low, high} {
		out = append(out, Column{Name: site.Name + "_" + name, Values: make([]float64, site.Size()), median: name == "median"})
	}
	spaces := make([]diag.Workspace, runtime.GOMAXPROCS(0))
	singles := make([][][]float64, len(spaces))
	return out, eachBatch(ctx, d, site, func(first int, batch [][][]float64) error {
		return concurrent.For(len(spaces), len(batch), func(thread, i int) error {
			// Chains of one draw get no convergence diagnostics, which would take most of the time.
			draws := singles[thread][:0]
			for _, chain := range batch[i] {
				for k := range chain {
					draws = append(draws, chain[k:k+1])
				}
			}
			singles[thread] = draws
			s := spaces[thread].Summarise(draws, interval.Prob)
			if interval.HPDI {
				s.QLow, s.QHigh = s.HPDILow, s.HPDIHigh
			}
			for k, x := range []float64{s.Mean, s.SD, s.Median, s.QLow, s.QHigh} {
				out[k].Values[first+i] = x
			}
			return nil
		})
	})
}

// eachBatch passes the draws of a site to visit, as [element][chain][draw]. first is the index of the first element.
func eachBatch(ctx context.Context, d results.Draws, site store.Site, visit func(first int, batch [][][]float64) error) error {
	return verdict.EachBatch(ctx, d, verdict.ElementsOf([]store.Site{site}), d.Len(store.Sampling), visit)
}

// byComponent splits the statistics of a matrix into a set for each of its columns.
func byComponent(all []Column, site store.Site) (out []Column) {
	row := store.Site{Name: site.Name, Shape: site.Shape[1:], Coords: site.Coords}
	if site.Dims != nil {
		row.Dims = site.Dims[1:]
	}
	for k, label := range store.Labels(row) {
		for _, statistic := range all {
			c := Column{Name: label + strings.TrimPrefix(statistic.Name, site.Name), median: statistic.median}
			for i := range site.Shape[0] {
				c.Values = append(c.Values, statistic.Values[i*site.Shape[1]+k])
			}
			out = append(out, c)
		}
	}
	return out
}

// maxCategories is the most values for which a site without level names still gets a column for each.
const maxCategories = 12

// errNoCategories ends the count of a site's values early. Each value takes a column, and a count may have millions.
var errNoCategories = errors.New("the values are not categories")

// probabilities returns a column for each category of a site: for all levels if it has names, else for the values that
// were drawn. It returns none if those are too many, or include NaN.
func probabilities(ctx context.Context, draws results.Draws, site store.Site, levels []string) ([]Column, error) {
	rows, n := site.Shape[0], draws.Len(store.Sampling)
	counts := map[float64][]float64{}
	for value := range levels {
		counts[float64(value)] = make([]float64, rows)
	}
	err := eachBatch(ctx, draws, site, func(first int, batch [][][]float64) error {
		for i := range batch {
			for _, x := range slices.Concat(batch[i]...) {
				if counts[x] == nil {
					if math.IsNaN(x) || (levels == nil && len(counts) == maxCategories) {
						return errNoCategories
					}
					counts[x] = make([]float64, rows)
				}
				counts[x][first+i]++
			}
		}
		return nil
	})
	if errors.Is(err, errNoCategories) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var out []Column
	for _, value := range slices.Sorted(maps.Keys(counts)) {
		name := strconv.FormatFloat(value, 'g', -1, 64)
		if value >= 0 && int(value) < len(levels) {
			name = levels[int(value)]
		}
		for i := range rows {
			counts[value][i] /= float64(draws.Run().Settings.Chains * n)
		}
		out = append(out, Column{Name: site.Name + "=" + name, Values: counts[value]})
	}
	return out, nil
}
