package cli

import (
	"context"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// writePredictions writes the rows of the data with what is predicted for each: the mean, standard deviation and 90 % interval of a number, in the
// units of the data, and of a category how probable each value is.
func (c *command) writePredictions(ctx context.Context, at place, f predictFlags, draws results.Draws, m plan.Model) error {
	defer c.busy(outputFlags{}, "summarising predictions")()
	path := f.data.path
	if path == "" {
		path = filepath.Join(at.dir, store.DataFile)
	}
	columns, err := f.data.how.Read(path)
	if err != nil {
		return fmt.Errorf("--to: the rows that were predicted: %w", err)
	}
	rows, sites := forRows(draws.Run(), m.RowSites())
	if rows == 0 {
		return usage("--to: no site has a prediction for each row: %s export %s writes the draws", c.call(), at.run)
	}
	outcomes, err := outcomesOf(m)
	if err != nil {
		return err
	}
	s, err := results.Summarise(inUnits{draws, outcomes}, 0.9)
	if err != nil {
		return err
	}
	var table []column
	for _, site := range sites {
		groups := outcomes[site.Name].groups
		if len(site.Shape) == 2 {
			table = append(table, momentsOfEach(s, site)...)
			continue
		}
		if site.Kind != store.Discrete && groups == nil {
			table = append(table, moments(s, site.Name)...)
			continue
		}
		predicted, err := probabilities(ctx, draws, site, groups)
		if err != nil {
			return err
		}
		table = append(table, predicted...)
	}
	if f.complete.Rows != nil {
		rows = f.complete.Of
		spread(table, f.complete)
	}
	return os.WriteFile(f.to, []byte(csvOf(append(given(columns, rows), table...), rows)), 0o666)
}

// spread puts predictions in the rows that they belong to, and leaves the other cells empty.
func spread(table []column, complete predict.Complete) {
	for k := range table {
		cells := make([]string, complete.Of)
		for i, row := range complete.Rows {
			cells[row] = table[k].cells[i]
		}
		table[k].cells = cells
	}
}

// forRows returns the sites with an element for each row, those that are observed first, and how many rows there are; without any, those that have several
// for each row, as of a table with a column a year. of are the sites that belong to rows: nil where that isn't known, and their length has to tell.
func forRows(run *store.Run, of []string) (rows int, sites []store.Site) {
	plates := map[string]bool{}
	for _, rank := range []int{1, 2} {
		for _, kind := range []store.Kind{store.Predictive, store.Deterministic, store.Discrete} {
			for _, site := range run.Schema.Sites {
				if site.Kind != kind || len(site.Shape) != rank || of != nil && !slices.Contains(of, site.Name) ||
					rows != site.Shape[0] && (rows > 0 || kind != store.Predictive) || rank == 2 && kind != store.Predictive {
					continue
				}
				if kind == store.Predictive && site.Dims != nil {
					plates[site.Dims[0]] = true
				}
				if kind != store.Deterministic || site.Dims != nil && plates[site.Dims[0]] { // others may be steps on the way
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

// given returns the columns of the data that have an element for each row, as the data have them.
func given(columns datafile.Columns, rows int) (table []column) {
	for i := range columns {
		col := &columns[i]
		if col.Partial != nil {
			col = col.Partial
		}
		if len(col.Shape) != 1 || col.Shape[0] != rows || col.Err != nil || plan.Unnamed(col.Name) {
			continue
		}
		done, err := model.ParseTransform(col.Done)
		table = append(table, column{name: col.Name, cells: fitted.Texts(rows, func(i int) string {
			cell := col.Text(i)
			if done != nil && err == nil {
				cell = done.Original(i, col.F64[i])
			}
			if col.F64 != nil && col.Called == nil && math.IsNaN(col.F64[i]) {
				return "" // as the data have it
			}
			if col.Called != nil || col.F64 == nil && (col.I64 == nil || col.Groups != nil) {
				cell = store.CSVCell(cell) // a number may begin with a minus
			}
			return cell
		})})
	}
	return table
}

// outcome is what is known of the column that a site observes.
type outcome struct {
	done   *model.Transform // nil where the model has the numbers of the data
	groups []string         // nil for numbers
}

// outcomesOf returns the columns of a run's data that the sites of its model observe as they are, by site.
func outcomesOf(m plan.Model) (map[string]outcome, error) {
	m, err := m.First() // of more rows than fit in memory: they tell as much
	if err != nil {
		return nil, err
	}
	out := map[string]outcome{}
	columns := slices.DeleteFunc(m.AllColumns(), func(col datafile.Column) bool { return col.Done == "" && col.Groups == nil })
	if len(columns) == 0 {
		return out, nil
	}
	observed, err := loo.Checked(m)
	if err != nil {
		return nil, err
	}
	for _, site := range observed {
		for i := range columns {
			if !fitted.IsObserved(&columns[i], []loo.Observation{site}) {
				continue
			}
			done, err := model.ParseTransform(columns[i].Done)
			if err != nil {
				return nil, err
			}
			if done != nil && done.Date { // a date has no standard deviation: it stays a number of days
				done = nil
			}
			out[site.Site.Name] = outcome{done, columns[i].Groups}
		}
	}
	return out, nil
}

// inUnits are predictive draws in the units of the data.
type inUnits struct {
	results.Draws
	outcomes map[string]outcome
}

func (d inUnits) Elements(ctx context.Context, phase store.Phase, n int, wanted []store.Element) ([][][]float64, error) {
	draws, err := d.Draws.Elements(ctx, phase, n, wanted)
	if err != nil {
		return nil, err
	}
	for i, element := range wanted {
		done := d.outcomes[element.Site].done
		if done == nil {
			continue
		}
		for _, chain := range draws[i] {
			for k, x := range chain {
				chain[k] = done.Back(element.Index, x)
			}
		}
	}
	return draws, nil
}

// moments returns the mean, standard deviation and 90 % interval of each element of a site.
func moments(s *results.Summary, site string) []column {
	out := []column{{name: site + "_mean"}, {name: site + "_sd"}, {name: site + "_q5"}, {name: site + "_q95"}}
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if p.Site != site {
			continue
		}
		for k, x := range []float64{p.Mean, p.SD, p.QLow, p.QHigh} {
			out[k].cells = append(out[k].cells, fmt.Sprintf("%.6g", x))
		}
	}
	return out
}

// momentsOfEach returns the moments of a site with several elements a row, of one after another.
func momentsOfEach(s *results.Summary, site store.Site) []column {
	all := moments(s, site.Name)
	each := store.Site{Name: site.Name, Shape: site.Shape[1:], Coords: site.Coords}
	if site.Dims != nil {
		each.Dims = site.Dims[1:]
	}
	var out []column
	for i, label := range store.Labels(each) {
		for _, c := range all {
			c.name = label + strings.TrimPrefix(c.name, site.Name)
			c.cells = fitted.Texts(site.Shape[0], func(row int) string { return c.cells[row*site.Shape[1]+i] })
			out = append(out, c)
		}
	}
	return out
}

// rowsAtOnce is of how many rows the draws are in memory.
const rowsAtOnce = 256

// mostValues is of how many values without names a site may be, to have a column for each.
const mostValues = 12

// probabilities returns how probable each value of a site is in each row: of those with a name all, else those that were drawn, if they are few.
func probabilities(ctx context.Context, draws results.Draws, site store.Site, names []string) ([]column, error) {
	rows, n := site.Shape[0], draws.Len(store.Sampling)
	counts := map[float64][]int{}
	for value := range names {
		counts[float64(value)] = make([]int, rows)
	}
	for first := 0; first < rows; first += rowsAtOnce {
		some := make([]store.Element, min(rowsAtOnce, rows-first))
		for i := range some {
			some[i] = store.Element{Site: site.Name, Index: first + i}
		}
		all, err := draws.Elements(ctx, store.Sampling, n, some)
		if err != nil {
			return nil, err
		}
		for i := range some {
			for _, x := range slices.Concat(all[i]...) {
				if x != x {
					return nil, nil // no category
				}
				if counts[x] == nil {
					counts[x] = make([]int, rows)
				}
				counts[x][first+i]++
			}
		}
	}
	total := float64(draws.Run().Settings.Chains * n)
	var out []column
	if names == nil && len(counts) > mostValues {
		return nil, nil
	}
	for _, value := range slices.Sorted(maps.Keys(counts)) {
		name := strconv.FormatFloat(value, 'g', -1, 64)
		if int(value) < len(names) {
			name = names[int(value)]
		}
		out = append(out, column{name: site.Name + "=" + name, cells: fitted.Texts(rows, func(i int) string {
			return strconv.FormatFloat(float64(counts[value][i])/total, 'g', 6, 64)
		})})
	}
	return out, nil
}

// csvOf writes a table.
func csvOf(table []column, rows int) string {
	var b strings.Builder
	for row := -1; row < rows; row++ {
		for i, column := range table {
			if i > 0 {
				b.WriteByte(',')
			}
			if row < 0 {
				b.WriteString(store.CSVCell(column.name))
			} else {
				b.WriteString(column.cells[row])
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}
