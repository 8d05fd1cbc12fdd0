package predict

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/store"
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
}

// WriteCSV writes the table with a header line.
func (t *Table) WriteCSV(w io.Writer) error {
	var b strings.Builder
	for row := -1; row < t.Rows; row++ {
		for i, c := range t.Columns {
			if i > 0 {
				b.WriteByte(',')
			}
			if row < 0 {
				b.WriteString(store.CSVCell(c.Name))
			} else {
				b.WriteString(c.Cells[row])
			}
		}
		b.WriteByte('\n')
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// ErrNoRowSites is the error of Table for a model whose sites do not follow the rows of its data.
var ErrNoRowSites = errors.New("no site has a prediction for each row")

// Table returns the data with the predictions for each row. A numeric site gets its mean, standard deviation and central
// interval of probability prob in the units of the data, and a categorical site the probability of each category.
func (p *Predictions) Table(ctx context.Context, prob float64) (*Table, error) {
	data, err := p.columns()
	if err != nil {
		return nil, fmt.Errorf("reading the predicted rows: %w", err)
	}
	rows, sites := RowSites(p.Draws.Run(), p.rowSites())
	if rows == 0 {
		return nil, ErrNoRowSites
	}
	transforms, levels, err := responseCoding(p.Fitted)
	if err != nil {
		return nil, err
	}
	s, err := results.Summarise(InDataUnits(p.Draws, transforms), prob)
	if err != nil {
		return nil, err
	}
	var columns []Column
	for _, site := range sites {
		switch {
		case len(site.Shape) == 2:
			columns = append(columns, wideMoments(s, site)...)
		case site.Kind != store.Discrete && levels[site.Name] == nil:
			columns = append(columns, moments(s, site.Name)...)
		default:
			categories, err := probabilities(ctx, p.Draws, site, levels[site.Name])
			if err != nil {
				return nil, err
			}
			columns = append(columns, categories...)
		}
	}
	for i := range columns {
		columns[i].fill(p.complete)
	}
	if p.complete.Rows != nil {
		rows = p.complete.Of
	}
	return &Table{rows, append(DataColumns(data, rows), columns...)}, nil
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
				// Deterministic sites outside the observations' plates may be intermediate results.
				if kind != store.Deterministic || site.Dims != nil && plates[site.Dims[0]] {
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

// DataColumns returns the vectors of the data that have the given length, untransformed.
func DataColumns(data datafile.Columns, rows int) (out []Column) {
	for i := range data {
		col := cmp.Or(data[i].Partial, &data[i])
		if len(col.Shape) != 1 || col.Shape[0] != rows || col.Err != nil || prepared.Unnamed(col.Name) {
			continue
		}
		transform := fitted.TransformOf(col)
		// Only text is escaped: a number may begin with a minus sign.
		isText := col.Called != nil || col.F64 == nil && (col.I64 == nil || col.Groups != nil)
		c := Column{Name: col.Name, Cells: make([]string, rows), Text: make([]string, rows)}
		for row := range rows {
			switch {
			case col.F64 != nil && col.Called == nil && math.IsNaN(col.F64[row]):
			case transform != nil:
				c.Text[row] = transform.Original(row, col.F64[row])
			default:
				c.Text[row] = col.Text(row)
			}
			if c.Cells[row] = c.Text[row]; isText {
				c.Cells[row] = store.CSVCell(c.Text[row])
			}
		}
		if !isText && (transform == nil || !transform.Date) {
			c.Values, c.Text = fitted.Original(col), nil
		}
		out = append(out, c)
	}
	return out
}

// moments returns the mean, standard deviation and interval of each element of a site.
func moments(s *results.Summary, site string) []Column {
	low, high := results.QuantileNames(s.Prob)
	out := []Column{{Name: site + "_mean"}, {Name: site + "_sd"}, {Name: site + "_" + low}, {Name: site + "_" + high}}
	for i := range s.Parameters {
		if p := &s.Parameters[i]; p.Site == site {
			for k, x := range []float64{p.Mean, p.SD, p.QLow, p.QHigh} {
				out[k].Values = append(out[k].Values, x)
			}
		}
	}
	return out
}

// wideMoments is moments for a matrix: it returns a set of columns for each column of the site.
func wideMoments(s *results.Summary, site store.Site) (out []Column) {
	all := moments(s, site.Name)
	row := store.Site{Name: site.Name, Shape: site.Shape[1:], Coords: site.Coords}
	if site.Dims != nil {
		row.Dims = site.Dims[1:]
	}
	for k, label := range store.Labels(row) {
		for _, statistic := range all {
			c := Column{Name: label + strings.TrimPrefix(statistic.Name, site.Name)}
			for i := range site.Shape[0] {
				c.Values = append(c.Values, statistic.Values[i*site.Shape[1]+k])
			}
			out = append(out, c)
		}
	}
	return out
}

const (
	batchRows     = 256 // whose draws are in memory at a time
	maxCategories = 12  // of a site without level names that still gets a column for each
)

// probabilities returns a column for each category of a site: for all levels if it has names, else for the values that
// were drawn. It returns none if those are too many, or include NaN.
func probabilities(ctx context.Context, draws results.Draws, site store.Site, levels []string) ([]Column, error) {
	rows, n := site.Shape[0], draws.Len(store.Sampling)
	counts := map[float64][]float64{}
	for value := range levels {
		counts[float64(value)] = make([]float64, rows)
	}
	for first := 0; first < rows; first += batchRows {
		batch := make([]store.Element, min(batchRows, rows-first))
		for i := range batch {
			batch[i] = store.Element{Site: site.Name, Index: first + i}
		}
		all, err := draws.Elements(ctx, store.Sampling, n, batch)
		if err != nil {
			return nil, err
		}
		for i := range batch {
			for _, x := range slices.Concat(all[i]...) {
				if math.IsNaN(x) {
					return nil, nil
				}
				if counts[x] == nil {
					counts[x] = make([]float64, rows)
				}
				counts[x][first+i]++
			}
		}
	}
	if levels == nil && len(counts) > maxCategories {
		return nil, nil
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
